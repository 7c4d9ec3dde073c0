/* machine.c - relay's rules: commit the first proof that a proposer took a candidate. */
#include "relay/internal.h"
#include "relay/roots.h"

#include <mosaik/roster.h>
#include <mosaik/text.h>

MK_STRUCT_DEFINE(relay_open, "RelayOpen", RELAY_OPEN_TABLE)
MK_STRUCT_DEFINE(relay_claim, "RelayClaim", RELAY_CLAIM_TABLE)

#define RELAY_OF(m) mk_container_of(m, struct relay, base)

static void machine_forget_claims(struct relay *m)
{
    for (size_t i = m->claims.n; i-- > 0;) {
        const struct relay_claim *c = coa_table_at(&m->claims, i);

        if (coa_table_find(&m->slots.open, &c->slot) == NULL)
            coa_table_remove_range(&m->claims, (struct coa_range){i, i + 1});
    }
}

static int machine_take(struct relay *m, struct mk_apply *a, const struct relay_take *t)
{
    struct atelier_candidate c;
    int rv = lattice_cited(&m->base, a, &c, 0, &atelier_evidence, "candidate");

    if (rv != 0)
        return rv;
    if (c.cause.tag != lattice_cause_Done)
        return mk_refuse(a, "candidate: it is empty");
    rv = lattice_backlog_take(&m->slots, a, &(struct relay_open){c.slot, t->candidate, c.block});
    machine_forget_claims(m);
    return rv;
}

static void machine_accept(struct relay *m, struct mk_apply *a, struct relay_accepted accepted)
{
    lattice_finish(&m->base, a, &accepted);
    lattice_backlog_close(&m->slots, accepted.slot);
    machine_forget_claims(m);
}

static int machine_ack(struct relay *m, struct mk_apply *a, const struct relay_open *o,
                       const struct relay_ack *ack)
{
    struct evm_address proposer;
    const char *broken = relay_ack_check(&m->content, &proposer, ack, &o->candidate.commit);

    if (broken != NULL)
        return mk_refuse(a, "%s", broken);
    machine_accept(m, a,
                   (struct relay_accepted){o->slot, o->candidate, MK_ID_BYTES(&proposer),
                                           ack->payee, MK_ID_BYTES(&ack->signature)});
    return 0;
}

/** Counts a member's word that the block was taken; *ret says whether a majority has said it. */
static int machine_vote(struct relay *m, struct mk_apply *a, bool *ret, const struct relay_open *o,
                        const struct evm_word *block, const struct mk_type *t, const void *record)
{
    int rv;

    if (m->content.policy.tag != relay_policy_MevBoost)
        return mk_refuse(a, "delivered: the policy is another");
    if (!o->block.some || !evm_word_eq(&o->block.v, block))
        return mk_refuse(a, "block: not the candidate's");
    rv = lattice_check_member(&m->base, a, t, record);
    if (rv == 0)
        *ret =
            lattice_vote(&m->slots.votes, a, t, record) >= mk_roster_majority(mk_apply_roster(a));
    return rv;
}

static int machine_delivered(struct relay *m, struct mk_apply *a, const struct relay_open *o,
                             const struct relay_delivered *d)
{
    bool agreed = false;
    const int rv = machine_vote(m, a, &agreed, o, &d->block, &relay_delivered_type, d);

    if (agreed)
        machine_accept(
            m, a,
            (struct relay_accepted){o->slot, o->candidate, MK_ID_BYTES(&d->proposer), d->payee});
    return rv;
}

/** The SSZ bytes of its SignedBeaconBlockHeader. */
static struct mk_bytes machine_signed_header(const struct relay_proposal *p, struct mk_arena *a)
{
    const struct mk_id body_root = relay_body_root(&p->body);
    struct mk_buf b = {0};

    mk_buf_put_u64le(&b, p->slot);
    mk_buf_put_u64le(&b, p->proposer_index);
    mk_buf_put(&b, &p->parent_root, sizeof p->parent_root);
    mk_buf_put(&b, &p->state_root, sizeof p->state_root);
    mk_buf_put(&b, &body_root, sizeof body_root);
    mk_buf_put(&b, &p->proposer_signature, sizeof p->proposer_signature);
    return mk_str_bytes(mk_arena_keep(a, &b));
}

/* Only a beacon node knows whose slot it is, so members check the signature, and the machine counts
 * them. */
static int machine_proposal(struct relay *m, struct mk_apply *a, const struct relay_open *o,
                            const struct relay_proposal *p)
{
    bool agreed = false;
    const int rv = machine_vote(m, a, &agreed, o, &p->block, &relay_proposal_type, p);

    if (agreed)
        machine_accept(m, a,
                       (struct relay_accepted){o->slot, o->candidate, MK_ID_BYTES(&p->proposer),
                                               p->payee,
                                               machine_signed_header(p, mk_apply_arena(a))});
    else if (rv == 0)
        coa_table_put(&m->claims, &(struct relay_claim){p->slot, p->peer, *p});
    return rv;
}

static int machine_apply(struct lattice_machine *base, struct mk_apply *a, const void *command)
{
    const struct relay_command *c = command;
    struct relay *m = RELAY_OF(base);
    const struct relay_open *o;
    uint64_t slot;

    if (c->tag == relay_command_Take)
        return machine_take(m, a, &c->u.take);
    slot = c->tag == relay_command_Ack        ? c->u.ack.slot
           : c->tag == relay_command_Proposal ? c->u.proposal.slot
                                              : c->u.delivered.slot;
    o = coa_table_find(&m->slots.open, &slot);
    if (o == NULL)
        return lattice_backlog_refuse(&m->slots, a, slot, "has no candidate");
    if (c->tag == relay_command_Proposal)
        return machine_proposal(m, a, o, &c->u.proposal);
    return c->tag == relay_command_Ack ? machine_ack(m, a, o, &c->u.ack)
                                       : machine_delivered(m, a, o, &c->u.delivered);
}

static void machine_describe(const struct lattice_machine *base, struct mk_buf *text, uint64_t slot,
                             const void *item)
{
    const struct lattice_backlog *slots = &RELAY_OF(base)->slots;
    const struct relay_accepted *accepted = item;
    char payee[EVM_ADDRESS_TEXT];

    if (accepted != NULL)
        mk_buf_printf(text, "taken, payee %s", evm_address_text(&accepted->payee, payee));
    else if (coa_table_find(&slots->open, &slot) != NULL)
        mk_buf_put_str(text, "waits for the proposer to take the block");
    else
        mk_buf_put_str(text, lattice_backlog_is_new(slots, slot) ? "waits for a candidate"
                                                                 : "the slot is too old");
}

static void machine_caps(const struct lattice_machine *base, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    (void)s;
    mk_caps_put(io, lattice_backlog_cap(&RELAY_OF(base)->slots));
}

int relay_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_rules rules = {.name = "relay",
                                               .version = 1,
                                               .surfaces = relay_surfaces,
                                               .n_surfaces = RELAY_SURFACES,
                                               .result = RELAY_ACCEPTED,
                                               .command = &relay_command_type,
                                               .apply = machine_apply,
                                               .caps = machine_caps,
                                               .describe = machine_describe,
                                               .revision = 1,
                                               .baseline = 1,
                                               .last_unrevised = relay_command_Delivered};
    struct relay *m = lattice_machine_new(sizeof *m, &rules, s);

    (void)reterr;
    mk_datum_copy(&m->content, &relay_content_type, s->content, &m->base.state.arena);
    lattice_backlog_init(&m->base, &m->slots, &relay_open_type);
    society_machine_since(&m->base.state, 1, NULL, NULL);
    society_machine_table(&m->base.state, &m->claims, &relay_claim_type,
                          sizeof(uint64_t) + sizeof(struct mk_peer));
    lattice_machine_reads(&m->base, &m->content.atelier, &atelier_evidence);
    *ret = lattice_machine_ready(&m->base);
    return 0;
}
