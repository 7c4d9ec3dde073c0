/* reply.h - the answer to an HTTP request of the door, whose head grows on the way, and downloads.
 */
#ifndef DOOR_REPLY_H
#define DOOR_REPLY_H

#include "gateway/calls/call.h"

#include <mosaik/http.h>

#define DOOR_REPLY_FIELDS 12u
#define DOOR_DOWNLOADS_MAX 16u

/** All zero but for `asked`. Its owner ends the arena. */
struct door_reply {
    struct mk_http_asked *asked;
    struct mk_http_field fields[DOOR_REPLY_FIELDS];
    size_t n;
    bool cached;  /* for a minute */
    bool goes_on; /* with mk_http_part() */
    struct mk_arena arena;
};

/** name is borrowed, value copied. */
void door_reply_field(struct door_reply *r, const char *name, const char *value);
/** Each of these answers. type NULL: there is no body. */
void door_reply_send(struct door_reply *r, unsigned status, const char *type, struct mk_bytes body);
void door_reply_json(struct door_reply *r, unsigned status, json_t *taken);
void door_reply_refuse(struct door_reply *r, unsigned status, const char *why);

/** Answers with the artifact of that hash, which the tool `fetch` gets under the mandate
 * (download.c). It may take *io_reply and leave it zero; the download is then one of the list. */
void door_download(struct door *d, struct mk_list *downloads, struct door_reply *io_reply,
                   struct mk_str hash);
/** The same for a client of the door, which has the answer of `fetch`. */
void door_download_fetched(struct mk_env *loop, struct mk_list *downloads,
                           struct door_reply *io_reply, const json_t *fetched);
/** Ends the download for that request, if there is one. a NULL: all of them. */
void door_downloads_end(struct mk_list *downloads, const struct mk_http_asked *a);

#endif
