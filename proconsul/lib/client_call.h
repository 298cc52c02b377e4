/* Declarations that only client.c and the files client_*.c share. */
#ifndef PROCONSUL_CLIENT_CALL_H
#define PROCONSUL_CLIENT_CALL_H

#include <netinet/in.h>
#include <sys/queue.h>
#include <sys/socket.h>

#include "client.h"
#include "client_target.h"
#include "common/base/ip.h"
#include "curl_library.h"

/* The servers that a client may still try (client_servers.h). */
struct other_servers {
	bool is_allowed;
	const char **hosts; /* in the target's arena */
	size_t count;
	bool has_moved; /* to a server that has not answered yet */
	const char *
	    *all; /* the same array from its start, with the first server */
	size_t all_count;
	bool has_left;	/* see call_leave_server() */
	struct ip left; /* the address of that call, if it had connected */
};

struct client {
	struct client_target target;
	struct other_servers others;
	const struct curl_library *curl; /* lent for good */
	CURLM *multi;			 /* owned */
	struct duration timeout;	 /* zero: none */
	int started_count;		 /* calls in `multi` */
	LIST_HEAD(, call) pausing;	 /* before they are sent again */
	bool has_streamed;		 /* in this client_wait() */
	bool has_answered;		 /* its target, to any call */
	bool is_reader;			 /* see client_count_as_reader() */
};

/* Where a call goes. It is the client's target until a redirect. */
struct call_place {
	bool is_https;
	const char *host; /* with the port */
};

struct call {
	struct arena arena; /* owns the texts */
	const char *method;
	const char *path; /* with the prefix and the query */
	struct call_place place;
	unsigned redirect_count;
	bool
	    is_misdirected; /* `why` tells of a redirect that is not followed */
	struct client *client;	    /* lent */
	CURL *easy;		    /* owned; NULL: failed before it was sent */
	struct curl_slist *headers; /* owned */
	struct curl_slist *connect_to; /* owned */
	struct curl_slist *addresses;  /* owned; see call_avoid_left() */
	client_data_fn *on_data;
	void *on_data_arg;
	FILE *body_file; /* lent, as is its name */
	const char *body_name;
	off_t body_start;
	struct buf body;
	struct buf reason;
	bool is_filtered;
	bool denies_by_default;
	bool lacks_leader;
	struct buf name; /* `Get "http://host/path"`, for errors */
	struct buf why;	 /* error from before the request was sent */
	struct sockaddr_storage peer; /* the address tried last */
	char curl_why[CURL_ERROR_SIZE];
	uint64_t index;
	unsigned repeats_left;
	struct instant repeat_at; /* 0: it is not pausing */
	LIST_ENTRY(call) link;	  /* while it is */
	CURLcode result;
	bool is_done;
};

/* Make the call use the certificates of its target, and the system's CAs for a
 * proxy. Calls by plain HTTP need this too, as their proxy may speak TLS. */
void call_use_tls(struct call *);
/* Take the new place from an answer that is a redirect. Returns true if the
 * call is to be sent there. */
bool call_redirect(struct call *);
/* Take the next server if a call has ended without reaching its own. Returns
 * true if the call is to be sent there. */
bool call_move_on(struct call *);
/* After call_leave_server(): make a new call open a connection of its own, and
 * try the address that was left last. */
void call_avoid_left(struct call *);
/* Stay with the server that has begun to answer. */
void client_settle(struct client *);
/* Returns the time that a connection may take; 0 for libcurl's default. */
long client_connect_ms(const struct client *);
void call_name(struct call *);
/* Why a call that is done has failed, in the words of Go's net/http. */
void call_put_why(const struct call *, struct buf *);

#endif
