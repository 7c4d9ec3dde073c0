/* endpoint.h - the words that a worker exchanges with a server of OpenAI's chat completions API. */
#ifndef ORGANISMS_BROKER_ENDPOINT_H
#define ORGANISMS_BROKER_ENDPOINT_H

#include "web/retry.h"

#define BROKER_ENDPOINT "openai:"
/** Ends an answer that was cut short. As part of the text, the workers agree on it and every client
 * shows it. */
#define BROKER_TRUNCATED "\n[truncated]"
#define BROKER_REASONING_TOKENS 4096u

/** All zero is none. */
struct broker_endpoint {
    struct mk_buf model, url, authorization;
    uint32_t reasoning_tokens; /* besides the answer's, for a model that reasons */
    unsigned habits;           /* what broker_endpoint_adapt() has learned */
};

/** Judges a setting that begins with "openai:"; any other passes. MK_EMALFORMED. */
[[nodiscard]] int broker_endpoint_check(struct mk_str setting, struct mk_fault *reterr);
/** setting: "openai:MODEL@URL", where URL is the API's base. MK_EMALFORMED. */
int broker_endpoint_init(struct broker_endpoint *e, struct mk_str setting, struct mk_fault *reterr);
/** Reads the API key from a file that others cannot read. reterr never quotes it. */
int broker_endpoint_authorize(struct broker_endpoint *e, struct mk_env *loop, const char *path,
                              struct mk_fault *reterr);
/** Asks for the greedy completion of text, of about room bytes at most. Fails as web_send(). */
int broker_endpoint_ask(struct broker_endpoint *e, struct mk_env *loop, struct web_call *call,
                        struct mk_str text, size_t room, uint32_t timeout_ms,
                        struct mk_fault *reterr);
/** Learns from an answer that the server refuses a parameter, or that the model needs tokens for
 * reasoning. True: the request has changed, so ask again. At most four times in a row. */
bool broker_endpoint_adapt(struct broker_endpoint *e, const struct mk_http_message *answer);
/** As web_is_transient(), but an exhausted quota is final. */
bool broker_endpoint_is_transient(struct web_call *call, const struct mk_http_message *answer);
/** Appends the completion without its reasoning, in room bytes at most. MK_EIO if there is none. It
 * says what to fix, and quotes no message, since servers repeat the prompt in their errors. */
[[nodiscard]] int broker_endpoint_read(struct mk_buf *out, const struct mk_http_message *answer,
                                       size_t room, struct mk_fault *reterr);
void broker_endpoint_done(struct broker_endpoint *e);

#endif /* ORGANISMS_BROKER_ENDPOINT_H */
