/* wallet.h - sends an order: seals it to unseal's key, and gives it to a zipnet client.
 *
 *     unseal_letter_init(&l, loop, &deployment, content, &order, &fault);
 *     l.letter.done = sent;
 *     zipnet_client_send(client, &l.letter);
 *
 * Each attempt is sealed afresh for its slot. The order then stands in that slot's pool, unless
 * unseal ends the slot Late; send the letter again in that case. */
#ifndef ORGANISMS_UNSEAL_WALLET_H
#define ORGANISMS_UNSEAL_WALLET_H

#include "unseal/unseal.h"
#include "zipnet/client.h"

#ifdef __cplusplus
extern "C" {
#endif

struct unseal_letter {
    struct zipnet_letter letter; /* for a zipnet with the same payload */
    /* private */
    struct mk_env *loop;
    struct mk_id deployment;
    struct mk_b32 key;
    struct mk_buf padded;
};
/** deployment and content are unseal's; all is copied. MK_ELIMIT: the order does not fit into a
 * message; MK_EMALFORMED: the content's key is none. */
MK_NODISCARD int unseal_letter_init(struct unseal_letter *ret, struct mk_env *loop,
                                    const struct mk_id *deployment, const struct unseal_content *c,
                                    const struct unseal_order *order, struct mk_fault *reterr);
/** Wipes and frees it, once it is done or cancelled. All zero is fine. */
void unseal_letter_done(struct unseal_letter *l);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_UNSEAL_WALLET_H */
