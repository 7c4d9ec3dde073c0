/* parser.h - one HTTP/1 message from bytes, however they are cut. It calls nobody back. */
#ifndef HTTP_PARSER_H
#define HTTP_PARSER_H

#include <mosaik/http.h>

enum mk_http_expect {
    MK_HTTP_REQUEST,
    MK_HTTP_ANSWER,
    MK_HTTP_ANSWER_TO_HEAD, /* has no body, whatever its fields say */
};

struct mk_http_parser {
    bool begun, has_head, complete;
    /* With has_head: */
    struct mk_http_message message; /* its body is what has come since mk_http_parser_drain() */
    bool keep_alive, http_1_0;
};

/** Given: mk_http_parser_free(), for which NULL is fine. */
struct mk_http_parser *mk_http_parser_new(enum mk_http_expect expect, size_t body_max);
void mk_http_parser_free(struct mk_http_parser *p);
/** Takes bytes from the front of in: all, or up to the end of the message. MK_EMALFORMED;
 * MK_ELIMIT: of the body with has_head, else of the head. After an error p is not fed again. */
[[nodiscard]] int mk_http_parse(struct mk_http_parser *p, struct mk_bytes *in,
                                struct mk_fault *reterr);
/** The bytes of memory that it holds; 0 for NULL. */
size_t mk_http_parser_size(struct mk_http_parser *p);
/** The connection ended cleanly, which completes an answer that has no length. */
void mk_http_parser_eof(struct mk_http_parser *p);
/** Takes the body so far out of the message; lent until p is fed again. */
struct mk_bytes mk_http_parser_drain(struct mk_http_parser *p);

#endif
