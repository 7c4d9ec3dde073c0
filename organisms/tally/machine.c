/* machine.c - tally's rules: take an accepted candidate, divide what a majority has seen its block
 * earn, and collect the signatures that the contract wants. */
#include "tally/internal.h"

#include <mosaik/roster.h>

#include <inttypes.h>

MK_STRUCT_DEFINE(tally_open, "TallyOpen", TALLY_OPEN_TABLE)
_Static_assert(MK_ROSTER_MAX <= 64, "each signer has a bit of a u64");

#define TALLY_OF(m) mk_container_of(m, struct tally, base)
#define ORDERS_MAX 1024u /* so that a refund fits into a commit */

uint64_t tally_signer_bit(const struct tally_content *c, const struct evm_address *who)
{
    for (size_t i = 0; i < c->signers.n; i++) {
        if (evm_address_eq(&c->signers.v[i], who))
            return 1ull << i;
    }
    return 0;
}

static int machine_take(struct tally *m, struct mk_apply *a, const struct tally_take *t)
{
    struct tally_open o = {t->candidate.clock, *t};
    struct relay_accepted accepted;
    int rv = lattice_cited(&m->base, a, &o.candidate, 0, &atelier_evidence, "candidate");

    if (rv == 0)
        rv = lattice_cited(&m->base, a, &accepted, 1, &relay_evidence, "accepted");
    if (rv != 0)
        return rv;
    if (accepted.slot != o.slot || !mk_id_eq(&accepted.candidate.commit, &t->candidate.commit))
        return mk_refuse(a, "accepted: not of this candidate");
    if (o.candidate.orders.n > ORDERS_MAX)
        return mk_refuse(a, "candidate: more than %u orders", ORDERS_MAX);
    o.proposer = accepted.payee;
    return lattice_backlog_take(&m->slots, a, &o);
}

static int machine_seen(struct tally *m, struct mk_apply *a, struct tally_open *o,
                        const struct tally_seen *s)
{
    struct tally_refund refund = {s->slot, s->number, s->block, .candidate = o->take.candidate,
                                  .accepted = o->take.accepted};
    struct mk_fault fault;
    int rv = o->digest.some ? lattice_refuse_over(a, s->slot)
                            : lattice_check_member(&m->base, a, &tally_seen_type, s);

    if (rv != 0)
        return rv;
    if (tally_seen_check(s, &o->candidate, &fault) != 0)
        return mk_refuse(a, "%.150s", fault.text);
    /* After a missed slot, the next candidate can have the same parent and transactions. */
    if (coa_table_find(&m->divided, &s->block) != NULL)
        return mk_refuse(a, "block: another slot has divided it");
    if (lattice_vote(&m->slots.votes, a, &tally_seen_type, s) <
        mk_roster_majority(mk_apply_roster(a)))
        return 0;
    refund.payments = tally_divide(s, &o->candidate, &o->proposer, mk_apply_arena(a));
    mk_apply_append(a, TALLY_REFUNDS, &refund);
    o->digest = (struct lattice_opt_hash){true, tally_refund_digest(&m->content, &refund)};
    coa_table_put(&m->divided, &s->block);
    coa_table_trim(&m->divided, LATTICE_BACKLOG_MAX);
    m->earned += s->earned;
    return 0;
}

static int machine_attest(struct tally *m, struct mk_apply *a, struct tally_open o,
                          const struct lattice_ecdsa *signature)
{
    struct lattice_ecdsa *v = mk_arena_take(mk_apply_arena(a), (o.signatures.n + 1) * sizeof *v);
    struct evm_address signer;
    uint64_t bit = 0;
    size_t rank;

    if (!o.digest.some)
        return mk_refuse(a, "slot: %" PRIu64 " has no refund yet", o.slot);
    if (mk_evm_recover(signer.b, o.digest.v.b, signature->b) == 0)
        bit = tally_signer_bit(&m->content, &signer);
    if (bit == 0 || (o.signers & bit) != 0)
        return mk_refuse(a, bit == 0 ? "attest: by no signer" : "attest: this signer has signed");
    /* The contract wants them in the order of `signers`. */
    rank = (size_t)__builtin_popcountll(o.signers & (bit - 1));
    for (size_t i = 0, old = 0; i <= o.signatures.n; i++)
        v[i] = i == rank || old == o.signatures.n ? *signature : o.signatures.v[old++];
    o.signers |= bit;
    o.signatures = (struct tally_signatures){v, o.signatures.n + 1};
    if (o.signatures.n < m->content.threshold) {
        coa_table_put(&m->slots.open, &o);
    } else {
        lattice_finish(&m->base, a, &(struct tally_attestation){o.slot, o.digest.v, o.signatures});
        lattice_backlog_close(&m->slots, o.slot);
    }
    return 0;
}

static int machine_apply(struct lattice_machine *base, struct mk_apply *a, const void *command)
{
    const struct tally_command *c = command;
    struct tally *m = TALLY_OF(base);
    struct tally_open *o;
    uint64_t slot;

    if (c->tag == tally_command_Take)
        return machine_take(m, a, &c->u.take);
    slot = c->tag == tally_command_Seen ? c->u.seen.slot : c->u.attest.slot;
    o = coa_table_find(&m->slots.open, &slot);
    if (o == NULL)
        return lattice_backlog_refuse(&m->slots, a, slot, "was not accepted");
    return c->tag == tally_command_Seen ? machine_seen(m, a, o, &c->u.seen)
                                        : machine_attest(m, a, *o, &c->u.attest.signature);
}

static void machine_describe(const struct lattice_machine *base, struct mk_buf *text, uint64_t slot,
                             const void *item)
{
    const struct tally *m = TALLY_OF(base);
    const struct tally_open *o = coa_table_find(&m->slots.open, &slot);

    if (item != NULL)
        mk_buf_printf(text, "the refund has its %u signatures", m->content.threshold);
    else if (o == NULL)
        mk_buf_put_str(text, lattice_backlog_is_new(&m->slots, slot) ? "waits for an accepted block"
                                                                     : "the slot is too old");
    else if (o->digest.some)
        mk_buf_printf(text, "waits for signatures, %zu of %u", o->signatures.n,
                      m->content.threshold);
    else
        mk_buf_printf(text, "waits for block %" PRIu64 " and %u more on the chain; seen by %zu",
                      o->candidate.number, m->content.confirmations,
                      lattice_votes_count(&m->slots.votes, slot));
}

static void machine_caps(const struct lattice_machine *base, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    (void)s;
    mk_caps_put(io, lattice_backlog_cap(&TALLY_OF(base)->slots));
}

int tally_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_rules rules = {.name = "tally",
                                               .version = 1,
                                               .surfaces = tally_surfaces,
                                               .n_surfaces = TALLY_SURFACES,
                                               .result = TALLY_ATTESTATIONS,
                                               .command = &tally_command_type,
                                               .apply = machine_apply,
                                               .caps = machine_caps,
                                               .describe = machine_describe};
    struct tally *m = lattice_machine_new(sizeof *m, &rules, s);

    (void)reterr;
    mk_datum_copy(&m->content, &tally_content_type, s->content, &m->base.state.arena);
    lattice_backlog_init(&m->base, &m->slots, &tally_open_type);
    society_machine_table(&m->base.state, &m->divided, &lattice_hash_type, sizeof(struct evm_word));
    lattice_machine_reads(&m->base, &m->content.atelier, &atelier_evidence);
    lattice_machine_reads(&m->base, &m->content.relay, &relay_evidence);
    *ret = lattice_machine_ready(&m->base);
    return 0;
}
