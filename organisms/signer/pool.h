/* pool.h - a client for all validators of one or several signers, as a remote signer needs it.
 *
 * Duties that come together travel together. Blocks and votes are first committed, in one command;
 * then `threshold` members are called for partials, which are combined and verified here. Blocks
 * and randao go first, then votes, then the rest. No outcome is published. A signer that still
 * works by revision 0 is asked as client.h does. */
#ifndef ORGANISMS_SIGNER_POOL_H
#define ORGANISMS_SIGNER_POOL_H

#include "signer/client.h"

#ifdef __cplusplus
extern "C" {
#endif

struct signer_pool;

/** Given; free it before its clients are closed. Calls that are under way get no callback. */
struct signer_pool *signer_pool_new(struct mk_env *loop);
void signer_pool_free(struct signer_pool *p);
/** Serves the keys of a signer of eth2-validator.v1, also those that it gets later. c is borrowed.
 * Of two signers whose files state one key, the one that was added first is asked. */
void signer_pool_add(struct signer_pool *p, struct signer_client *c);

/** Is a signer's table still unknown, so that keys may be missing? */
bool signer_pool_is_loading(const struct signer_pool *p);
/** The i-th key in the order of their bytes, lent until the loop is entered again; or NULL. */
const struct mk_b48 *signer_pool_key(const struct signer_pool *p, size_t i);
/** The signer that holds a key, or NULL. */
struct signer_client *signer_pool_find(const struct signer_pool *p, struct mk_bytes key);
/** NULL, or the rule by which a key that it knows must not be asked for: it is in one signer's
 * table and a second holds it too. Which of them is found depends on whose table has arrived. */
MK_NODISCARD const char *signer_pool_check(const struct signer_pool *p, const struct mk_b48 *key);

/** One duty; memory of the caller. `call` is filled in and ends as for signer_call_start(), and its
 * body is an Eth2Duty. Its `request` stays zero, and its `level` is the floor. */
struct signer_pool_call {
    struct signer_call call;
    struct mk_b48 key; /* one that signer_pool_find() knows and signer_pool_check() passes */
    void *impl;
};
void signer_pool_start(struct signer_pool *p, struct signer_pool_call *c);
/** No callback follows. Safe on one that has ended. */
void signer_pool_cancel(struct signer_pool_call *c);

#ifdef __cplusplus
}
#endif

#endif
