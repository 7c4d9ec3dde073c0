/* rest.h - the plain HTTP routes (docs/reference/http.md). http.c admits their requests. */
#ifndef DOOR_PROTOCOLS_REST_H
#define DOOR_PROTOCOLS_REST_H

#include "gateway/data/route.h"
#include "gateway/protocols/reply.h"
#include "gateway/protocols/rpc.h"

#define REST_REQUESTS_MAX 256u /* at a time, and as many watches besides */

/** A request, from its arrival to the end of its answer. */
struct door_rest {
    struct mk_list node;
    struct door_reply reply; /* `asked` is NULL once the client has left */
    struct door_route route; /* lent from the reply's arena, as the selection is */
    struct door_component *component;
    struct door_surface *surface;
    struct door_selection selection;
    struct door_request request;
    struct mk_buf body;        /* of a read's answer */
    struct door_call *watcher; /* runs a watch; else NULL */
};

/** Takes *io_reply and leaves it zero. The request is one of the list until it ends. */
void door_rest_receive(struct mk_list *requests, const struct door_client *who,
                       struct door_reply *io_reply, const struct mk_http_message *m);
/** The client of that request, if there is one, has left. a NULL: the server closes. */
void door_rest_gone(struct mk_list *requests, const struct mk_http_asked *a);
/** Answers with an error in the form of these routes. */
void door_rest_refuse(struct door_reply *r, unsigned status, const char *code, const char *message);
/** Is the method among these, which are as in the header Allow? If not, it answers with 405. */
bool door_rest_allows(struct door_reply *r, const char *methods, struct mk_str method);

/* --- between their files ---------------------------------------------------------------------- */

/** A tool's error as {code, message, ...}; given. */
json_t *door_rest_error(const json_t *error);
/** Answers with a tool's error, and frees x. */
void door_rest_fail(struct door_rest *x, const json_t *error);
/** These set `body` of the door_rest whose request they serve. */
extern const struct door_tool door_rest_read, door_rest_transaction, door_rest_history;
/** Begins a watch, and sets `watcher` (rest_watch.c). False: that is no id of this watch. */
bool door_rest_watch(struct door *d, struct door_rest *x, struct mk_str last_event_id);

#endif
