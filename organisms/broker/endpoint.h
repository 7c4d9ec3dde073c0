/* endpoint.h - the words that a worker exchanges with a server of OpenAI's chat completions API. */
#ifndef ORGANISMS_BROKER_ENDPOINT_H
#define ORGANISMS_BROKER_ENDPOINT_H

#include <mosaik/http.h>

#define BROKER_ENDPOINT "openai:"

/** All zero is none. */
struct broker_endpoint {
    struct mk_buf model, url, authorization;
};

/** Judges a setting that begins with "openai:"; any other passes. MK_EMALFORMED. */
int broker_endpoint_check(struct mk_str setting, struct mk_fault *reterr);
/** setting: "openai:MODEL@URL", where URL is the API's base. MK_EMALFORMED. */
int broker_endpoint_init(struct broker_endpoint *e, struct mk_str setting, struct mk_fault *reterr);
/** Reads the API key from a file that others cannot read. reterr never quotes it. */
int broker_endpoint_authorize(struct broker_endpoint *e, struct mk_env *loop, const char *path,
                              struct mk_fault *reterr);
/** Asks for the greedy completion of text, of about room bytes at most. Fails as mk_http_send(). */
int broker_endpoint_ask(struct broker_endpoint *e, struct mk_env *loop, struct mk_http_call *call,
                        struct mk_str text, size_t room, uint32_t timeout_ms,
                        struct mk_fault *reterr);
/** Appends the completion, cut to room bytes between two characters. MK_EIO says what to mend, and
 * never quotes the answer, since servers repeat the prompt in their errors. */
int broker_endpoint_read(struct mk_buf *out, const struct mk_http_message *answer, size_t room,
                         struct mk_fault *reterr);
void broker_endpoint_done(struct broker_endpoint *e);

#endif /* ORGANISMS_BROKER_ENDPOINT_H */
