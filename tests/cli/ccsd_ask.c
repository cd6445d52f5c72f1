/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccsd_ask admin|reader VERB BASE_VERSION VERSION [FILE]: prints ccsd's answer, and exits with its errno. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccsd.pb-c.h"
#include "clu_client.h"

int main(int argc, char **argv)
{
	static uint8_t document[65536];
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	Hawser__CcsdAnswer *a = NULL;
	int r;

	if (argc < 5 || (argc > 5 && !freopen(argv[5], "r", stdin)))
		return 255;
	q.as_reader = !strcmp(argv[1], "reader");
	q.verb = argv[2];
	q.base_version = strtoull(argv[3], NULL, 10);
	q.version = strtoull(argv[4], NULL, 10);
	q.force = 1;
	q.document = (ProtobufCBinaryData){ argc > 5 ? fread(document, 1, sizeof(document), stdin) : 0, document };
	r = clu_client_once_pb("ccsd", &q.base, 13000, &hawser__ccsd_answer__descriptor, (struct ProtobufCMessage **)&a);
	if (a) {
		printf("%s%s%.*s\n", a->why, a->json, (int)a->document.len, a->document.len ? (char *)a->document.data : "");
		hawser__ccsd_answer__free_unpacked(a, NULL);
	}
	return -r;
}
