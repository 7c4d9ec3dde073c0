/* prompt.h - prompts sealed to the workers, and answers sealed to the client. All is pure.
 *
 * An answer's digest is an ed25519 key whose secret follows from the text and the prompt's key. So
 * only a worker that has the text can sign its name with it, and outsiders cannot guess the text.
 */
#ifndef ORGANISMS_BROKER_PROMPT_H
#define ORGANISMS_BROKER_PROMPT_H

#include "broker/coupon.h"

#ifdef __cplusplus
extern "C" {
#endif

MK_SEQ_DECLARE(broker_keys, mk_b48)
#define BROKER_PROMPT_TABLE(F, S) \
    F(S, mk_b16, seed)            \
    F(S, mk_b16, word)            \
    F(S, mk_b32, e)               \
    F(S, broker_keys, keys)       \
    F(S, mk_blob, body)
MK_STRUCT_DECLARE(broker_prompt, BROKER_PROMPT_TABLE)

/** Random, and never used for two different texts. */
struct broker_secrets {
    struct mk_id k, e;
};
/** What the client and one worker share about one prompt. Wipe it. */
struct broker_channel {
    struct mk_id k, shared, request;
    struct mk_b32 e; /* public */
};

/** The longest prompt and answer that fit a zipnet of this payload, and of so many places. */
size_t broker_prompt_room(size_t payload, size_t workers);
size_t broker_answer_room(size_t places);
/** MK_EINVALID: the text is too long, is not UTF-8, or has a zero byte. reterr never quotes it. */
MK_NODISCARD int broker_text_check(struct mk_str text, size_t room, struct mk_fault *reterr);

/** Appends an order's tx, and writes a channel for each worker. Errors as broker_text_check(). */
int broker_prompt_seal(const struct broker_content *c, struct mk_buf *ret_tx,
                       struct broker_channel *ret_channels, struct mk_str text,
                       const struct broker_coupon *coupon, const struct broker_secrets *secrets,
                       struct mk_fault *reterr);
/** ret is lent from tx and arena. MK_ENOTFOUND: the order is no prompt; MK_EMALFORMED: it is none
 * for this content. */
MK_NODISCARD int broker_prompt_decode(const struct broker_content *c, struct broker_prompt *ret,
                                      struct mk_bytes tx, struct mk_arena *arena);
/** Opens it with the X25519 secret of the worker at that place. ret_text must be empty; the
 * channel's `request` is left as it is. MK_ESIGNATURE. */
MK_NODISCARD int broker_prompt_open(const struct broker_prompt *p, struct mk_buf *ret_text,
                                    struct broker_channel *ret_channel, size_t worker,
                                    const uint8_t secret[32]);

/** Fills in all of *io but `prompt`. The text has at most room bytes; `sealed` is lent from arena.
 */
void broker_answer_seal(const struct broker_channel *c, struct voice_said *io, struct mk_str text,
                        size_t room, const struct mk_peer *worker, struct mk_arena *arena);
/** The secret of the key that is this text's digest. Wipe it. */
struct mk_id broker_digest_seed(const struct broker_channel *c, struct mk_str text);
/** Did whoever knows the text sign it as this worker's answer to this request? */
MK_NODISCARD bool broker_answer_verify(const struct voice_said *said, const struct mk_id *request,
                                       const struct mk_peer *worker);
/** ret_text must be empty. MK_ESIGNATURE: it answers another prompt, or its digest is not the
 * text's. */
MK_NODISCARD int broker_answer_open(const struct broker_channel *c, struct mk_buf *ret_text,
                                    const struct voice_said *said);

/** A buffer's bytes as a text; lent. */
struct mk_str broker_text_of(const struct mk_buf *b);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BROKER_PROMPT_H */
