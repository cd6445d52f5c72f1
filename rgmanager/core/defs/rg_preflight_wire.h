/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Between rgmanager and hawser-preflight. Each line of the program's standard input is the letter of a question, and its
 * arguments behind tabs. Each line of its output is the letter of an answer, in the same order.
 */
#ifndef RG_PREFLIGHT_WIRE_H
#define RG_PREFLIGHT_WIRE_H

enum rg_question {
	RG_Q_MOUNTPOINT = 'm', /* of a service: nothing at or below it is looked at. It gets no answer */
	RG_Q_PROGRAM = 'x', /* names, paths or patterns; one is enough */
	RG_Q_FILE = 'f', /* paths or patterns; one is enough */
	RG_Q_SAME_FILE = 'c', /* a path; eight hexadecimal digits of a digest follow RG_A_PRESENT */
	RG_Q_KEY = 'k', /* the same, if corosync uses that file */
	RG_Q_DEVICE = 'd', /* as <fs> names it */
	RG_Q_VACANT = 'v', /* a mount point: a mount there would hide the data of no server */
	RG_Q_FSTYPE = 't',
	RG_Q_VOLUME_GROUP = 'g',
	RG_Q_DRBD = 'r', /* the name of a resource */
	RG_Q_ADDRESS = 'a', /* the parameters of <ip>, as NAME=VALUE */
	RG_Q_ROUTER_FILE = 'L', /* the path of an lvs.cf, and the director */
	RG_Q_USER = 'u',
	RG_Q_UNIT = 's',
	RG_Q_PORTS = 'p', /* the configuration file of a web server; the first that exists counts */
	/* These get RG_A_AT_BOOT if the node starts the resource by itself. */
	RG_Q_BOOT_UNIT = 'B', /* with a device behind it: only if /etc/fstab names that */
	RG_Q_BOOT_MOUNT = 'F', /* a device */
	/* These get RG_A_ACTIVE if the resource is active on this node. */
	RG_Q_IDLE_UNIT = 'S',
	RG_Q_IDLE_DEVICE = 'D', /* and its mount point; "00000001" follows if it is mounted only in other places */
	RG_Q_IDLE_ADDRESS = 'A', /* as RG_Q_ADDRESS */
};

enum rg_answer {
	RG_A_PRESENT = '+',
	RG_A_UNKNOWN = '?', /* only a start would tell */
	RG_A_MISSING = 'm',
	RG_A_NOT_EXECUTABLE = 'x',
	RG_A_NO_INTERPRETER = 'i',
	RG_A_MASKED = 'k',
	RG_A_ROUTER_REFUSES = 'L',
	RG_A_LINK_DOWN = 'd',
	RG_A_NO_CARRIER = 'c',
	RG_A_IN_USE = 'u',
	RG_A_OWN_ADDRESS = 'o',
	RG_A_ACTIVE = 'a',
	RG_A_PORT_TAKEN = 'p', /* eight hexadecimal digits of the port follow */
	RG_A_AT_BOOT = 'b',
	RG_A_HANGS = 'h', /* never printed: the deadline passed at this question */
};

#define RG_PREFLIGHT_URGENT "--urgent" /* its only option: somebody waits, so it keeps its priority */

/* The program ends after so many bytes, since rgmanager gets only the end of a long output. It is asked again for the rest. */
#define RG_PREFLIGHT_OUTPUT_MAX 3500

#endif
