/* machine.c - tally's rules: take an accepted candidate, divide what a majority has seen its block
 * earn, and collect the signatures that the contract wants. */
#include "tally/internal.h"

#include <mosaik/roster.h>

#include <inttypes.h>

MK_STRUCT_DEFINE(tally_open, "TallyOpen", TALLY_OPEN_TABLE)

#define TALLY_OF(m) mk_container_of(m, struct tally, base)
#define ORDERS_MAX 1024u /* so that a refund fits into a commit */

/** legs: those of the candidate, or NULL. */
static int machine_take(struct tally *m, struct mk_apply *a, const struct tally_take *t,
                        const struct atelier_included *legs)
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
    if (tally_has_legs(&m->content, &o.candidate) != (legs != NULL))
        return mk_refuse(a,
                         "candidate: one that pays the escrow takes TakeLegs, and no other does");
    o.proposer = accepted.payee;
    return lattice_backlog_take(&m->slots, a, &o);
}

static int machine_take_legs(struct tally *m, struct mk_apply *a, const struct tally_take_legs *t)
{
    struct atelier_included legs = {0};
    struct tally_release release;
    int rv = lattice_cited(&m->base, a, &legs, 2, &atelier_legs_evidence, "legs");

    if (rv == 0 && legs.slot != t->candidate.clock)
        rv = mk_refuse(a, "legs: not of this candidate");
    if (rv == 0)
        rv = machine_take(m, a, &(struct tally_take){t->candidate, t->accepted}, &legs);
    if (rv != 0)
        return rv;
    release = tally_release_of(&m->content, &legs, mk_apply_arena(a));
    coa_table_put(&m->releases, &release);
    /* The backlog gives up its earliest slots. */
    for (size_t i = m->releases.n; i-- > 0;) {
        const struct tally_release *r = coa_table_at(&m->releases, i);

        if (coa_table_find(&m->slots.open, &r->slot) == NULL)
            coa_table_remove(&m->releases, r);
    }
    return 0;
}

static int machine_seen(struct tally *m, struct mk_apply *a, struct tally_open *o,
                        const struct tally_seen *s)
{
    struct tally_refund refund = {s->slot, s->number, s->block, .candidate = o->take.candidate,
                                  .accepted = o->take.accepted};
    const struct tally_release *legs = coa_table_find(&m->releases, &s->slot);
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
    if (legs != NULL) {
        struct tally_release release = *legs;

        tally_divide_legs(&m->content, &refund, &release, mk_apply_arena(a));
        coa_table_put(&m->releases, &release);
    }
    mk_apply_append(a, TALLY_REFUNDS, &refund);
    o->digest = (struct lattice_opt_hash){true, tally_refund_digest(&m->content, &refund)};
    coa_table_put(&m->divided, &s->block);
    coa_table_trim(&m->divided, LATTICE_BACKLOG_MAX);
    m->earned += s->earned;
    return 0;
}

/** release: the same signer's signature of the slot's release, or NULL. */
static int machine_attest(struct tally *m, struct mk_apply *a, struct tally_open o,
                          const struct lattice_ecdsa *signature,
                          const struct lattice_ecdsa *release)
{
    const struct tally_release *known = coa_table_find(&m->releases, &o.slot);
    uint64_t bit;

    if (!o.digest.some)
        return mk_refuse(a, "slot: %" PRIu64 " has no refund yet", o.slot);
    bit = tally_signature_bit(m->content.signers, &o.digest.v, signature);
    if (tally_signature_check(a, o.signers, bit) != 0)
        return MK_EREFUSED;
    if ((known != NULL) != (release != NULL))
        return mk_refuse(a, "attest: a slot with legs takes AttestLegs, and no other does");
    if (known != NULL) {
        const struct evm_word digest = tally_release_digest(known);
        struct tally_release r = *known;

        if (tally_signature_bit(m->content.signers, &digest, release) != bit)
            return mk_refuse(a, "release: not signed by the same signer");
        r.signatures =
            tally_signatures_with(r.signatures, o.signers, bit, release, mk_apply_arena(a));
        known = coa_table_put(&m->releases, &r);
    }
    o.signatures =
        tally_signatures_with(o.signatures, o.signers, bit, signature, mk_apply_arena(a));
    o.signers |= bit;
    if (o.signatures.n < m->content.threshold) {
        coa_table_put(&m->slots.open, &o);
        return 0;
    }
    if (known != NULL)
        mk_apply_append(a, TALLY_CREDITS, known);
    lattice_finish(&m->base, a, &(struct tally_attestation){o.slot, o.digest.v, o.signatures});
    coa_table_remove(&m->releases, &o.slot);
    lattice_backlog_close(&m->slots, o.slot);
    return 0;
}

static int machine_apply(struct lattice_machine *base, struct mk_apply *a, const void *command)
{
    const struct tally_command *c = command;
    const struct tally_attest_legs *both = &c->u.attest_legs;
    struct tally *m = TALLY_OF(base);
    struct tally_open *o;
    uint64_t slot;

    if (c->tag == tally_command_Take)
        return machine_take(m, a, &c->u.take, NULL);
    if (c->tag == tally_command_TakeLegs)
        return machine_take_legs(m, a, &c->u.take_legs);
    slot = c->tag == tally_command_Seen     ? c->u.seen.slot
           : c->tag == tally_command_Attest ? c->u.attest.slot
                                            : both->slot;
    o = coa_table_find(&m->slots.open, &slot);
    if (o == NULL)
        return lattice_backlog_refuse(&m->slots, a, slot, "was not accepted");
    if (c->tag == tally_command_Seen)
        return machine_seen(m, a, o, &c->u.seen);
    return c->tag == tally_command_Attest
               ? machine_attest(m, a, *o, &c->u.attest.signature, NULL)
               : machine_attest(m, a, *o, &both->signature, &both->release);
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
                                               .surfaces = tally_all_surfaces,
                                               .n_surfaces = TALLY_ALL_SURFACES,
                                               .result = TALLY_ATTESTATIONS,
                                               .command = &tally_command_type,
                                               .apply = machine_apply,
                                               .caps = machine_caps,
                                               .describe = machine_describe,
                                               .revision = 1,
                                               .baseline = 1,
                                               .last_unrevised = tally_command_Attest};
    struct tally *m = lattice_machine_new(sizeof *m, &rules, s);

    (void)reterr;
    mk_datum_copy(&m->content, &tally_content_type, s->content, &m->base.state.arena);
    lattice_backlog_init(&m->base, &m->slots, &tally_open_type);
    society_machine_table(&m->base.state, &m->divided, &lattice_hash_type, sizeof(struct evm_word));
    society_machine_since(&m->base.state, 1, NULL, NULL);
    society_machine_table(&m->base.state, &m->releases, &tally_release_type, sizeof(uint64_t));
    lattice_machine_reads(&m->base, &m->content.atelier, &atelier_evidence);
    if (m->content.escrow.some)
        lattice_machine_reads_also(&m->base, &atelier_legs_evidence);
    lattice_machine_reads(&m->base, &m->content.relay, &relay_evidence);
    *ret = lattice_machine_ready(&m->base);
    return 0;
}
