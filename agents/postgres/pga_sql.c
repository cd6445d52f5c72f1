/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sessions with a deadline. The agent waits between statements, so it holds no snapshot or lock meanwhile. */
#include "config.h"

#include "pga.h"

#include <ctype.h>
#include <poll.h>

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

#define MAX_PAUSE_MS 100

/*
 * These replace the site's defaults. A standby refuses a serializable transaction, for example.
 * Unlike an option of the connection, SET leaves the site's value in pg_settings.reset_val.
 */
static const char session_settings[] =
	"SET statement_timeout = 0; SET lock_timeout = 0; SET idle_session_timeout = 0; SET search_path = pg_catalog; "
	"SET client_connection_check_interval = 100; SET default_transaction_isolation = 'read committed'; "
	"SET default_transaction_read_only = off; SET standard_conforming_strings = on; SET jit = off";

static bool lost(struct pga_session *s)
{
	return pga_fail(s->agent, "%s", PQerrorMessage(s->conn));
}

static bool await_socket(struct pga_session *s, short events)
{
	struct pollfd socket = { .fd = PQsocket(s->conn), .events = events };
	uint64_t now = pga_now();

	s->timed_out = poll(&socket, 1, now < s->deadline ? (int)(s->deadline - now) : 0) == 0;
	return !s->timed_out || pga_fail(s->agent, "the server does not answer in time");
}

void pga_allow(struct pga_session *s, unsigned seconds)
{
	s->deadline = pga_now() + seconds * UINT64_C(1000);
}

void pga_disconnect(struct pga_session *s)
{
	PQclear(s->result);
	PQfinish(s->conn);
	*s = (struct pga_session){ 0 };
}

static bool open_session(struct pga_session *s, const char *conninfo, const char *name, const char *replication)
{
	PostgresPollingStatusType step = PGRES_POLLING_WRITING;

	PQfinish(s->conn);
	s->conn = PQconnectStartParams(ARGV("dbname", "application_name", "options", "replication"),
		ARGV(conninfo, name, "-c client_min_messages=error", replication), true);
	while (step != PGRES_POLLING_OK) {
		if (step == PGRES_POLLING_FAILED || PQstatus(s->conn) == CONNECTION_BAD)
			return lost(s);
		if (!await_socket(s, step == PGRES_POLLING_READING ? POLLIN : POLLOUT))
			return false;
		step = PQconnectPoll(s->conn);
	}
	PQsetErrorVerbosity(s->conn, PQERRORS_TERSE);
	return pga_ask(s, session_settings);
}

/* Clients may have used up max_connections or max_wal_senders, so both kinds of connection are tried. */
bool pga_connect_to(struct pga *a, struct pga_session *s, const char *conninfo, const char *name, unsigned seconds)
{
	pga_disconnect(s);
	s->agent = a;
	pga_allow(s, seconds);
	return open_session(s, conninfo, name, "database") || (!s->timed_out && open_session(s, conninfo, name, "false"));
}

bool pga_local_conninfo(struct pga *a, char ret[PATH_MAX])
{
	PGA_BUF(file);
	char socket[256];
	unsigned port;

	pga_read(TEXT("%s/postmaster.pid", a->data), &file);
	if (sscanf(clu_buf_text(&file), "%*d %*[^\n] %*d %5u%*c%255[^\n'\\]", &port, socket) != 2)
		return pga_fail(a, "the server does not run, or has no local socket");
	pga_format(ret, "host='%s' port=%u dbname=postgres", socket, port);
	return true;
}

bool pga_connect(struct pga *a, struct pga_session *s, unsigned seconds)
{
	char conninfo[PATH_MAX];

	if (!pga_local_conninfo(a, conninfo))
		return false;
	if (pga_connect_to(a, s, conninfo, "hawser", seconds))
		return true;
	if (PQconnectionUsedPassword(s->conn) || strstr(a->why, "pg_hba.conf"))
		pga_fail(a, "pg_hba.conf locks the agent out: begin it with \"local all %s peer\", and reload", a->user);
	return false;
}

bool pga_ask(struct pga_session *s, const char *sql)
{
	if (s->timed_out)
		return false;
	if (!PQsendQuery(s->conn, sql))
		return lost(s);
	for (;;) {
		PGresult *next;

		while (PQisBusy(s->conn))
			if (!await_socket(s, POLLIN) || !(PQconsumeInput(s->conn) || lost(s)))
				return false;
		next = PQgetResult(s->conn);
		if (!next)
			return PQresultStatus(s->result) != PGRES_FATAL_ERROR || lost(s);
		PQclear(s->result);
		s->result = next;
		if (PQresultStatus(next) == PGRES_COPY_BOTH)
			return true;
	}
}

int pga_rows(const struct pga_session *s)
{
	return PQntuples(s->result);
}

const char *pga_value(const struct pga_session *s, int row, int column)
{
	return row < pga_rows(s) && column < PQnfields(s->result) ? PQgetvalue(s->result, row, column) : "";
}

uint64_t pga_number(const struct pga_session *s, int row, int column)
{
	const char *value = pga_value(s, row, column);

	return strchr(value, '/') ? pga_lsn_parse(value) : strtoull(value, NULL, 10);
}

bool pga_is_true(const struct pga_session *s, int row, int column)
{
	return !strcmp(pga_value(s, row, column), "t");
}

bool pga_holds(struct pga_session *s, const char *condition)
{
	return pga_ask(s, TEXT("SELECT %s", condition)) && pga_is_true(s, 0, 0);
}

/* PostgreSQL announces none of the changes that the agent waits for. Most take milliseconds, so the pauses begin short. */
bool pga_pause(struct pga_session *s)
{
	if (s->timed_out || PQstatus(s->conn) != CONNECTION_OK)
		return false;
	s->pauses++;
	(void)poll(NULL, 0, s->pauses < MAX_PAUSE_MS ? (int)s->pauses : MAX_PAUSE_MS);
	return pga_now() < s->deadline || pga_fail(s->agent, "the time is up");
}

bool pga_await(struct pga_session *s, const char *condition)
{
	s->pauses = 0;
	while (!pga_holds(s, condition))
		if (PQresultStatus(s->result) == PGRES_FATAL_ERROR || !pga_pause(s))
			return false;
	return true;
}

/* Slots allow fewer characters than nodes, so a digest keeps names apart. It protects nothing, which FIPS mode permits. */
const char *pga_slot_name(const char *node, char ret[PGA_NAME_MAX])
{
	uint8_t digest[16] = { 0 };

	GNUTLS_FIPS140_SET_LAX_MODE();
	(void)gnutls_hash_fast(GNUTLS_DIG_MD5, node, strlen(node), digest);
	GNUTLS_FIPS140_SET_STRICT_MODE();
	snprintf(ret, PGA_NAME_MAX, "hawser_%.40s_%02x%02x%02x%02x", node, digest[0], digest[1], digest[2], digest[3]);
	for (char *c = ret; *c; c++)
		if (!islower((unsigned char)*c) && !isdigit((unsigned char)*c))
			*c = '_';
	return ret;
}
