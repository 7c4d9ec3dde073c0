/* relay.c - a beacon's members bring its rounds to the Randomness module of their node file's
 * `coalition`. A round that the beacon missed is signed when the module waits for it. */
#include "randomness/supplier.h"
#include "signer/driver/driver.h"

#include <coalition/bind.h>
#include <mosaik/reference.h>

#define RELAY_GRACE_DIVISOR 2u /* a follower leaves the leader this part of a period */

struct signer_relay {
    struct randomness_supplier supplier;
    struct signer_driver *driver;
    struct mk_reference module;
    uint64_t successes; /* of the machine, when it last looked */
    uint64_t missed;    /* a round to reopen; 0: none */
};

static bool relay_is_ours(const struct signer_relay *r, const struct randomness_source *source)
{
    return source->scheme == RANDOMNESS_BLS && source->drand.bls == r->driver->key->bls &&
           mk_bytes_eq(source->params.chain.public_key, r->driver->key->content.key);
}

static void relay_wanted(struct randomness_supplier *s, uint64_t late_ms)
{
    struct signer_relay *r = mk_container_of(s, struct signer_relay, supplier);
    uint64_t round = randomness_chain_round(&s->sources, s->at.round);
    const struct signer_machine *m = r->driver->m;
    const struct signer_signed_round *made = coa_table_find(&m->rounds, &round);

    if (!relay_is_ours(r, randomness_source_of(&s->sources, s->at.round)) ||
        (!r->driver->leads && late_ms < s->sources.period_ms / RELAY_GRACE_DIVISOR))
        return;
    if (made != NULL) {
        randomness_supplier_send_bls(s, s->at.round,
                                     &(struct randomness_bls_proof){made->signature});
    } else if (round + 1 < m->state.round) {
        r->missed = round;
        signer_wake(r->driver);
    }
}

void signer_relay_speak(struct signer_relay *r)
{
    if (r == NULL)
        return;
    if (r->missed != 0)
        signer_say(r->driver, (struct signer_word){signer_word_Reopen, .u.reopen = {r->missed}});
    if (r->driver->leads && r->successes != r->driver->m->state.successes)
        randomness_supplier_poll(&r->supplier);
    r->successes = r->driver->m->state.successes;
    r->missed = 0;
}

/* The coalition file is only lent, and the bond opens later. */
static void relay_keep_reference(struct signer_relay *r, const struct coa_coalition_file *f,
                                 struct mk_arena *a)
{
    struct coa_coalition_ids ids;
    struct mk_reference lent;

    coa_coalition_derive(&f->config, &ids, NULL);
    coa_module_reference(f, &ids, COA_RANDOMNESS, &lent, a);
    mk_reference_copy(&r->module, &lent, a);
}

struct signer_relay *signer_relay_new(struct signer_driver *d,
                                      const struct coa_coalition_file *coalition)
{
    struct coa_start module = {0};
    struct signer_relay *r;
    bool listed = false;

    if (d->key->type != SIGNER_BEACON || coalition == NULL ||
        coa_module_start(&module, &coalition->config, COA_RANDOMNESS, &d->arena, NULL) != 0)
        return NULL;
    r = mk_alloc(sizeof *r);
    r->driver = d;
    r->supplier.wanted = relay_wanted;
    randomness_sources_init(&r->supplier.sources, &module, NULL);
    for (size_t i = 0; i < r->supplier.sources.n; i++)
        listed |= relay_is_ours(r, &r->supplier.sources.v[i]);
    if (!listed) {
        signer_relay_free(r);
        return NULL;
    }
    relay_keep_reference(r, coalition, &d->arena);
    return r;
}

int signer_relay_start(struct signer_relay *r, struct mk_fault *reterr)
{
    int rv;

    if (r == NULL)
        return 0;
    rv = mk_bond_open(mk_host_network(r->driver->host), &r->supplier.bond, &r->module, reterr);
    if (rv == 0)
        randomness_supplier_start(&r->supplier, r->driver->host);
    return rv;
}

void signer_relay_free(struct signer_relay *r)
{
    if (r == NULL)
        return;
    randomness_supplier_stop(&r->supplier);
    mk_bond_close(r->supplier.bond);
    mk_free(r);
}
