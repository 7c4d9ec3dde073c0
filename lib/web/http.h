/* http.h - the usual answers of a server, and its end. */
#ifndef ORGANISMS_WEB_HTTP_H
#define ORGANISMS_WEB_HTTP_H

#include "web/json.h"

#include <mosaik/http.h>

#define WEB_EVENTS "text/event-stream"
#define WEB_FIELD(name, value) (&(struct mk_http_field){MK_STR(name), mk_str_of(value)})

/** Answers with a body of that type, which browsers neither store nor take for another type. extra
 * is one more field, or NULL. An answer of the type WEB_EVENTS goes on with mk_http_part(). */
void web_answer(struct mk_http_asked *a, unsigned status, const char *type, const char *body,
                const struct mk_http_field *extra);
void web_answer_text(struct mk_http_asked *a, unsigned status, const char *text);
/** Is the method GET or HEAD? The server leaves out the body of an answer to HEAD. */
bool web_is_read(const struct mk_http_message *m);
/** Answers with 405. allowed is the value of the header Allow. */
void web_refuse_method(struct mk_http_asked *a, const char *allowed, const char *text);
void web_answer_json(struct mk_http_asked *a, unsigned status, json_t *taken,
                     const struct mk_http_field *extra);

/** The fields of a server-sent event besides its data; those that are zero are left out. */
struct web_event {
    uint64_t id;
    const char *kind;
    bool no_space; /* after "data:" */
};
/** Appends an event whose data is a value, which is taken. web_send_event() sends it as the next
 * part of an answer of the type WEB_EVENTS. */
void web_put_event(struct mk_buf *out, struct web_event e, json_t *taken);
void web_send_event(struct mk_http_asked *a, struct web_event e, json_t *taken);

#endif
