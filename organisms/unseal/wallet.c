/* wallet.c - see wallet.h. */
#include "unseal/wallet.h"
#include "lattice/seal.h"
#include "threshold/threshold.h"

#include <string.h>

static void wallet_compose(struct zipnet_letter *letter, uint64_t slot, uint8_t *message)
{
    const struct unseal_letter *l = mk_container_of(letter, struct unseal_letter, letter);
    const struct lattice_label label = {l->deployment, LATTICE_ORDER, slot};
    struct mk_buf sealed = {0};

    if (lattice_seal(l->loop, &sealed, &l->key, &label, mk_buf_bytes(&l->padded)) == 0)
        memcpy(message, sealed.p, sealed.n);
    mk_buf_wipe(&sealed);
}

int unseal_letter_init(struct unseal_letter *ret, struct mk_env *loop,
                       const struct mk_id *deployment, const struct unseal_content *c,
                       const struct unseal_order *order, struct mk_fault *reterr)
{
    const size_t needed =
        mk_encoded_len(&unseal_order_type, order) + LATTICE_PAD_MORE + LATTICE_SEAL_MORE;
    int rv = lattice_key_check(&c->key, reterr);

    if (rv != 0)
        return rv;
    if (needed > c->payload)
        return mk_fault(reterr, MK_ELIMIT,
                        "an order of %zu bytes needs a payload of %zu, and this zipnet has %u",
                        order->tx.n, needed, c->payload);
    *ret = (struct unseal_letter){
        {.compose = wallet_compose, .size = c->payload}, loop, *deployment, c->key.public};
    return lattice_pad(&ret->padded, c->payload - LATTICE_SEAL_MORE, &unseal_order_type, order);
}

void unseal_letter_done(struct unseal_letter *l)
{
    mk_buf_wipe(&l->padded);
}
