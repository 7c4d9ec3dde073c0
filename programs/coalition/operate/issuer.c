/* issuer.c - see issuer.h. */
#include "issuer.h"

#include <mosaik/roster.h>

int issuer_open(struct issuer *i, const char *path)
{
    int status = load_bindable(&i->f, path);

    i->arena = (struct mk_arena){0};
    if (status != 0)
        return status;
    coa_coalition_derive(&i->f.config, &i->ids, NULL);
    if (i->f.config.ticket_issuer == NULL)
        status = complain(STATUS_CHECK,
                          "%s: it ships no ticket issuer; add [ticket_issuer], or give the "
                          "issuer's coalition file",
                          path);
    else if (!coa_first_roster(&i->f, &i->ids, COA_ANCHOR_ISSUER, &i->roster, &i->arena))
        status = complain(STATUS_USAGE,
                          "%s: ticket_issuer has no committee; its roster must be stated", path);
    if (status != 0)
        issuer_done(i);
    return status;
}

void issuer_done(struct issuer *i)
{
    mk_arena_done(&i->arena);
    coa_coalition_file_done(&i->f);
}

int issuer_sign(const struct issuer *i, struct mk_peer_signature *shares, const char *const *keys,
                unsigned n_keys,
                void (*sign)(const struct mk_key *key, const struct issuer *i, struct mk_bytes what,
                             struct mk_signature *ret),
                struct mk_bytes what)
{
    size_t majority = mk_trust_quorum(&i->f.issuer.trust, &i->roster);

    for (unsigned k = 0; k < n_keys; k++) {
        struct mk_fault fault = {{0}};
        struct mk_key key;
        int rv = load_key(&key, keys[k], &fault);

        if (rv != 0)
            return complain_of(rv, &fault);
        shares[k].peer = key.peer;
        sign(&key, i, what, &shares[k].signature);
        mk_key_done(&key);
        if (!mk_roster_has(&i->roster, &shares[k].peer))
            return complain(
                STATUS_CHECK,
                "%s: %s is not on the issuer's roster; give the keys of its `committee`", keys[k],
                MK_HEX(&shares[k].peer));
        for (unsigned j = 0; j < k; j++) {
            if (mk_peer_eq(&shares[j].peer, &shares[k].peer))
                return complain(STATUS_USAGE, "%s and %s are the same key; each signer counts once",
                                keys[j], keys[k]);
        }
    }
    if (n_keys >= majority)
        return 0;
    return complain(STATUS_CHECK,
                    "%u of %zu signers; a majority of the issuer's roster is %zu, so add --key",
                    n_keys, i->roster.peers.n, majority);
}

static void issuer_sign_claims(const struct mk_key *key, const struct issuer *i,
                               struct mk_bytes claims, struct mk_signature *ret)
{
    mk_ticket_sign(key, &i->ids.tickets_root, i->roster.epoch, claims, ret);
}

int issuer_ticket(const struct issuer *i, struct mk_buf *out, const struct mk_claims *c,
                  const char *const *keys, unsigned n_keys)
{
    struct mk_peer_signature shares[MK_ROSTER_MAX];
    struct mk_fault fault = {{0}};
    struct mk_buf claims = {0};
    int status, rv = 0;

    mk_claims_format(c, &claims);
    status = issuer_sign(i, shares, keys, n_keys, issuer_sign_claims, mk_buf_bytes(&claims));
    if (status == 0)
        rv = mk_ticket_build(out, &i->ids.tickets_root, i->roster.epoch, mk_buf_bytes(&claims),
                             shares, n_keys, &fault);
    mk_buf_done(&claims);
    return status != 0 ? status : complain_of(rv, &fault);
}
