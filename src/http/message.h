/* message.h - the grammar that client and server share, and the heads that they write. */
#ifndef HTTP_MESSAGE_H
#define HTTP_MESSAGE_H

#include "http/url.h"
#include <mosaik/http.h>

/** Equal but for the case of ASCII letters, whatever the locale. */
bool mk_http_is(struct mk_str text, const char *word);
/** Fit to be a method or a field's name. */
bool mk_http_is_token(struct mk_str text);
/** Fit to be a request's path and query. */
bool mk_http_is_target(struct mk_str text);
#define MK_HTTP_BAD_TARGET "the path or query has a blank or a special character: write it as %XX"
/** Not allowed in a field's value. */
bool mk_http_is_control(uint8_t c);
bool mk_http_status_has_body(unsigned status);

/** Appends a whole request, as mk_http_send() describes it. MK_EINVALID. */
int mk_http_put_request(struct mk_buf *out, const struct mk_url *url,
                        const struct mk_http_message *m, struct mk_fault *reterr);

/** How an answer's body is delimited, and what becomes of the connection. */
struct mk_http_framing {
    bool streamed, chunked, close;
};
/** Whether status and fields can be written. */
[[nodiscard]] bool mk_http_answer_is_valid(const struct mk_http_message *m);
/** Appends a 101. MK_EINVALID. */
int mk_http_put_upgrade(struct mk_buf *out, const struct mk_http_field *fields, size_t n_fields);
/** Appends the head of a valid answer. */
void mk_http_put_answer_head(struct mk_buf *out, const struct mk_http_message *m,
                             struct mk_http_framing framing, uint64_t wall_ms);

#endif
