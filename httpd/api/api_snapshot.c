/*
 * /v1/snapshot: saves or restores the servers' whole state as an archive;
 * docs/consul/http.md 13.
 *
 * The archive passes through in pieces and is never held as a whole. The next
 * piece is read when the last one has left, so a slow client delays only
 * itself.
 */
#include <stdlib.h>
#include <string.h>

#include "api.h"
#include "common/base/xmalloc.h"
#include "common/ipc/ipc.h"
#include "common/ipc/mark.h"
#include "common/model/errors.h"
#include "common/model/outage_texts.h"
#include "common/model/raft_types.h"
#include "httpd/ask/ask.h"
#include "httpd/conn/conn.h"
#include "httpd/httpd.h"

#define PIECE_BYTES (256 * 1024)
/* Saving or restoring a large state takes minutes. */
#define DEADLINE SECONDS(660)

struct transfer {
	struct httpd *httpd; /* lent */
	struct conn *conn;   /* lent */
	bool is_save;
	bool wants_gzip; /* for errors; an archive is compressed already */
	bool is_last;	 /* the whole body has been written */
	uint64_t ask;	 /* the open request to catalogd; 0: none */
	uint64_t handle; /* of the open archive; 0: none */
};

static struct edge *
catalogd(const struct transfer *transfer)
{
	return (httpd_catalogd(transfer->httpd));
}

/* --- The end. --- */

static void
on_closed(void *, const struct answer *)
{
}

static void
transfer_free(struct transfer *transfer)
{
	const struct snapshot_handle handle = { .handle = transfer->handle };

	if (transfer->ask != 0)
		edge_cancel(catalogd(transfer), transfer->ask);
	else if (transfer->handle != 0)
		edge_ask(catalogd(transfer), METHOD_Snapshot_Close,
		    &snapshot_handle_type, &handle, SECONDS(10), on_closed,
		    NULL);
	free(transfer);
}

/* The connection has closed. */
static void
on_close(void *arg)
{
	transfer_free(arg);
}

static void
finish(struct transfer *transfer, struct response *out)
{
	struct conn *conn = transfer->conn;
	const struct render_options options = {
		.wants_gzip = transfer->wants_gzip,
		.gzip = transfer->httpd->gzip,
		.extra_headers = policy_api_headers(&transfer->httpd->policy),
	};
	struct blob *blob;

	out->is_api = true;
	blob = blob_new(out, &options);
	transfer->handle = 0; /* catalogd has closed it already */
	transfer_free(transfer);
	conn_finish(conn, blob);
	blob_release(blob);
}

static void
fail(struct transfer *transfer, struct slice text)
{
	struct response out = {};

	out.acl_reason = mark_take_reason(&text);
	/* A cut archive has the same error as a broken connection. */
	conn_log_refusal(transfer->conn, text);
	response_text_slice(&out, error_is_denial(text) ? 403 : 500, text);
	finish(transfer, &out);
}

/* --- Saving: the next piece is read when the client has taken the last. --- */

static void read_on(struct transfer *);

static void
on_read(void *arg, const struct answer *answer)
{
	struct transfer *transfer = arg;
	struct conn *conn = transfer->conn;
	struct snapshot_bytes piece;
	struct arena *arena = &transfer->httpd->arena;

	transfer->ask = 0;
	arena_reset(arena);
	if (answer->err != ERR_OK ||
	    type_decode_all(
		&snapshot_bytes_type, answer->body, arena, &piece) != ERR_OK) {
		/* The status has been sent, so closing the connection is the
		 * only way to report the error. */
		conn_log_error(conn, answer->text);
		transfer_free(transfer);
		conn_abort(conn);
		return;
	}
	if (piece.data.size > 0)
		(void)conn_chunk(
		    conn, piece.data); /* fits: the last piece has left */
	if (piece.is_last) {
		transfer->handle = 0;
		transfer_free(transfer);
		conn_stream_end(conn);
	} else if (piece.data.size == 0)
		read_on(transfer);
}

static void
read_on(struct transfer *transfer)
{
	const struct snapshot_handle wanted = { .handle = transfer->handle };

	transfer->ask = edge_ask(catalogd(transfer), METHOD_Snapshot_Read,
	    &snapshot_handle_type, &wanted, DEADLINE, on_read, transfer);
}

static void
save_begin(struct transfer *transfer, const struct query_meta *meta)
{
	const struct render_options options = {
		.extra_headers = policy_api_headers(&transfer->httpd->policy),
	};
	struct response out = {
		.status = 200,
		.is_api = true,
		.is_stream = true,
		.content_type = SLICE("application/x-gzip"),
	};
	struct blob *head;

	response_meta(&out, meta);
	head = blob_new(&out, &options);
	conn_stream_begin(transfer->conn, head);
	blob_release(head);
	read_on(transfer);
}

/* --- Restoring: each piece is written as the client sends it. --- */

static void write_on(struct transfer *);

/* The body says what the restore has left out. */
static void
restore_finish(struct transfer *transfer, struct slice reply)
{
	struct response out = { .status = 200 };
	struct arena *arena = &transfer->httpd->arena;
	struct snapshot_bytes lines;

	arena_reset(arena);
	if (type_decode_all(&snapshot_bytes_type, reply, arena, &lines) ==
		ERR_OK &&
	    lines.data.size > 0)
		response_text_slice(&out, 200, lines.data);
	finish(transfer, &out);
}

static void
on_written(void *arg, const struct answer *answer)
{
	struct transfer *transfer = arg;

	transfer->ask = 0;
	if (answer->err != ERR_OK)
		fail(transfer, answer->text);
	else if (transfer->is_last)
		restore_finish(transfer, answer->body);
	else
		write_on(transfer);
}

static void
write_on(struct transfer *transfer)
{
	struct snapshot_write piece = { .handle = transfer->handle };
	struct conn *conn = transfer->conn;
	struct buf bytes = {};
	enum conn_body body = conn_body(conn, PIECE_BYTES, &bytes);

	if (body == CONN_BODY_BROKEN) {
		transfer_free(transfer);
		conn_abort(conn);
	} else if (bytes.size > 0 || body == CONN_BODY_OVER) {
		piece.data = buf_slice(&bytes);
		piece.is_last = transfer->is_last = body == CONN_BODY_OVER;
		transfer->ask = edge_ask(catalogd(transfer),
		    METHOD_Snapshot_Write, &snapshot_write_type, &piece,
		    DEADLINE, on_written, transfer);
	}
	buf_deinit(&bytes);
}

/* --- Saving and restoring. --- */

static void
on_event(void *arg)
{
	struct transfer *transfer = arg;

	if (transfer->ask != 0 || transfer->handle == 0)
		return;
	if (transfer->is_save)
		read_on(transfer);
	else
		write_on(transfer);
}

static void
on_opened(void *arg, const struct answer *answer)
{
	struct transfer *transfer = arg;
	struct snapshot_opened opened;
	struct arena *arena = &transfer->httpd->arena;

	transfer->ask = 0;
	arena_reset(arena);
	if (answer->err != ERR_OK) {
		fail(transfer, answer->text);
		return;
	}
	if (type_decode_all(&snapshot_opened_type, answer->body, arena,
		&opened) != ERR_OK) {
		fail(transfer, SLICE(OUTAGE_BAD_DAEMON_REPLY));
		return;
	}
	transfer->handle = opened.handle;
	if (transfer->is_save)
		save_begin(transfer, &opened.meta);
	else
		write_on(transfer);
}

void
api_snapshot(struct request *r)
{
	struct snapshot_request wanted = {
		.datacenter = request_datacenter(r),
		.token = r->token,
		.allow_stale = query_has(&r->query, "stale"),
	};
	struct transfer *transfer;
	struct buf wire = {};

	wanted.op =
	    r->head->method == HTTP_PUT ? SNAPSHOT_RESTORE : SNAPSHOT_SAVE;
	transfer = xcalloc(1, sizeof(*transfer));
	transfer->httpd = r->httpd;
	transfer->conn = r->conn;
	transfer->wants_gzip = r->head->accepts_gzip;
	transfer->is_save = wanted.op == SNAPSHOT_SAVE;
	conn_own(r->conn, on_event, on_close, transfer);
	type_encode(&snapshot_request_type, &wanted, &wire);
	transfer->ask = ask_for(r->httpd, r->conn, METHOD_Snapshot_Open,
	    buf_slice(&wire), DEADLINE, on_opened, transfer);
	buf_deinit(&wire);
}
