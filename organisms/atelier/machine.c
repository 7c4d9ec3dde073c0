/* machine.c - atelier's rules: take the pool, the legs and the outcome, fix the list, and commit
 * the block that a majority has built from it. */
#include "atelier/internal.h"
#include "lattice/payload.h"
#include "offer/bid.h"

#include <mosaik/roster.h>

#include <inttypes.h>

#define ATELIER_OF(m) mk_container_of(m, struct atelier, base)

#define ROUTED_TABLE(F, S)           \
    F(S, mk_u64, slot)               \
    F(S, mk_evidence_pointer, input) \
    F(S, lattice_legs, legs)
MK_STRUCT_DECLARE(atelier_routed, ROUTED_TABLE)
MK_STRUCT_DEFINE(atelier_routed, "AtelierRouted", ROUTED_TABLE)

bool atelier_wants_legs(const struct atelier *m)
{
    return m->content.routed && lattice_is_revised(&m->base) && m->routed.n == 0;
}

struct atelier_list atelier_list_of(const struct atelier *m)
{
    const struct atelier_list *l = coa_table_find(&m->list, &m->base.slot);

    return l != NULL ? *l : (struct atelier_list){m->base.slot};
}

static void machine_finish(struct atelier *m, struct mk_apply *a, const struct atelier_candidate *c)
{
    lattice_finish(&m->base, a, c);
    coa_table_clear(&m->list);
    coa_table_clear(&m->votes);
    coa_table_clear(&m->routed);
}

static void machine_abandon(struct lattice_machine *base, struct mk_apply *a,
                            enum lattice_cause_tag cause)
{
    const struct atelier_list l = atelier_list_of(ATELIER_OF(base));

    machine_finish(
        ATELIER_OF(base), a,
        &(struct atelier_candidate){l.slot, {cause}, .pool = l.pool, .outcome = l.outcome});
}

/* --- the list --------------------------------------------------------------------------------- */

static struct atelier_entries machine_bundle(struct atelier *m, struct mk_apply *a,
                                             const struct offer_winner *w)
{
    struct atelier_entry *v = mk_arena_take(mk_apply_arena(a), w->bundle.txs.n * sizeof *v);
    bool valid = w->price <= w->offered && w->offered < OFFER_AMOUNT_LIMIT;

    for (size_t i = 0; valid && i < w->bundle.txs.n; i++) {
        valid = atelier_entry_decode(&v[i], w->bundle.txs.v[i], m->content.chain_id);
        m->invalid += !valid;
    }
    return (struct atelier_entries){v, valid ? w->bundle.txs.n : 0};
}

static bool machine_bundle_repeats(const struct atelier_list *l)
{
    for (size_t i = l->orders.n; i < atelier_list_len(l); i++) {
        for (size_t k = 0; k < i; k++) {
            if (evm_word_eq(&atelier_list_at(l, i)->hash, &atelier_list_at(l, k)->hash))
                return true;
        }
    }
    return false;
}

static void machine_fix(struct lattice_machine *base, struct mk_apply *a, unsigned stage)
{
    struct atelier *m = ATELIER_OF(base);
    const struct atelier_routed *routed = coa_table_oldest(&m->routed);
    struct atelier_list *l = coa_table_find(&m->list, &base->slot);

    (void)stage;
    if (m->content.routed && (l == NULL || !l->fixed)) {
        struct atelier_list all = atelier_list_of(m);

        all.orders = atelier_list_with_legs(
            all.orders, routed != NULL ? routed->legs : (struct lattice_legs){0}, &m->content,
            mk_apply_arena(a));
        l = coa_table_put(&m->list, &all);
    }
    if (l != NULL && machine_bundle_repeats(l))
        l->bundle.n = 0;
    if (l == NULL || atelier_list_len(l) == 0)
        machine_abandon(base, a, lattice_cause_NoInput);
    else
        l->fixed = true;
}

static void machine_fix_if_complete(struct atelier *m, struct mk_apply *a)
{
    const struct atelier_list l = atelier_list_of(m);

    if (l.pool.some && l.outcome.some && !atelier_wants_legs(m))
        machine_fix(&m->base, a, 0);
}

/** Makes the input's slot the present one, if that can still take it. */
static int machine_enter(struct atelier *m, struct mk_apply *a, uint64_t slot, bool taken)
{
    if (slot == m->base.slot && (taken || atelier_list_of(m).fixed))
        return mk_refuse(a, taken ? "input: it is taken already" : "input: the list is fixed");
    return lattice_enter(&m->base, a, slot);
}

static int machine_take_legs(struct atelier *m, struct mk_apply *a,
                             const struct mk_evidence_pointer *input)
{
    struct offer_routed routed = {0};
    int rv = lattice_is_revised(&m->base)
                 ? lattice_cited(&m->base, a, &routed, 0, &offer_routed_evidence, "input")
                 : mk_refuse(a, "input: legs need revision 1; start every member");

    if (rv == 0)
        rv = machine_enter(m, a, input->clock, m->routed.n > 0);
    if (rv != 0)
        return rv;
    coa_table_put(&m->routed, &(struct atelier_routed){input->clock, *input, routed.legs});
    machine_fix_if_complete(m, a);
    return 0;
}

static int machine_take(struct atelier *m, struct mk_apply *a,
                        const struct mk_evidence_pointer *input)
{
    size_t n;
    const struct mk_resolved *cited = mk_apply_evidence(a, &n);
    const bool is_pool = n > 0 && cited->spec == unseal_evidence.spec;
    struct atelier_list l = atelier_list_of(m);
    struct mk_opt_evidence_pointer *taken = is_pool ? &l.pool : &l.outcome;
    struct offer_outcome outcome = {0};
    struct unseal_pool pool = {0};
    int rv = is_pool ? lattice_cited(&m->base, a, &pool, 0, &unseal_evidence, "input")
                     : lattice_cited(&m->base, a, &outcome, 0, &offer_evidence, "input");

    if (rv == 0)
        rv = machine_enter(m, a, input->clock, taken->some);
    if (rv != 0)
        return rv;
    l = atelier_list_of(m);
    *taken = (struct mk_opt_evidence_pointer){true, *input};
    if (is_pool) {
        l.orders = atelier_list_orders(pool.orders, m->content.chain_id, mk_apply_arena(a));
        m->invalid += pool.orders.n - l.orders.n;
    }
    if (outcome.winner.some) {
        l.winner = outcome.winner.v;
        l.bundle = machine_bundle(m, a, &l.winner);
    }
    coa_table_put(&m->list, &l);
    machine_fix_if_complete(m, a);
    return 0;
}

/* --- the block -------------------------------------------------------------------------------- */

static int machine_check_kept(struct mk_apply *a, const struct atelier_list *l,
                              struct mk_bytes kept)
{
    const bool bundled = lattice_bit(kept, l->orders.n);

    if (!l->fixed)
        return mk_refuse(a, "built: the list is not fixed");
    if (!lattice_bitmap_fits(kept, atelier_list_len(l)))
        return mk_refuse(a, "kept: not of a list of %zu", atelier_list_len(l));
    for (size_t i = l->orders.n; i < atelier_list_len(l); i++) {
        if (lattice_bit(kept, i) != bundled)
            return mk_refuse(a, "kept: half a bundle");
    }
    return bundled && !atelier_list_satisfies(l, kept)
               ? mk_refuse(a, "kept: a depends_on is missing")
               : 0;
}

/** Decodes the payer's two transfers. False if they are anything else. */
static bool machine_read_tail(const struct atelier_content *c, struct evm_tx ret[ATELIER_TAIL],
                              struct lattice_blobs tail, evm_wei earned)
{
    const struct evm_tx *first = &ret[ATELIER_TAIL_SETTLEMENT];
    struct evm_address sender;

    if (tail.n != ATELIER_TAIL)
        return false;
    for (size_t i = 0; i < ATELIER_TAIL; i++) {
        if (evm_tx_decode(&ret[i], &sender, tail.v[i], NULL) != 0 ||
            !evm_address_eq(&sender, &c->fee_recipient) || ret[i].chain_id != c->chain_id ||
            ret[i].type != EVM_TX_DYNAMIC_FEE || ret[i].creates || ret[i].data.n > 0 ||
            ret[i].max_priority_fee > 0 || ret[i].nonce != first->nonce + i)
            return false;
    }
    return evm_address_eq(&first->to, &c->settlement) && first->value == earned;
}

/** Checks `header`, and finds the block's hash. */
static int machine_read_header(struct atelier *m, struct mk_apply *a, struct evm_word *ret,
                               const struct atelier_built *b, uint64_t time)
{
    const bool empty = lattice_bit_count(b->kept) == 0;
    struct lattice_payload p;
    const struct lattice_execution *e = &p.execution_payload;

    if (!lattice_is_revised(&m->base) || !lattice_is_payload(b->header)) {
        *ret = evm_keccak(b->header);
        return (m->content.payer && !empty) == (b->header.n > 0)
                   ? 0
                   : mk_refuse(a, "header: a payer's block has one, and no other");
    }
    if (empty || lattice_payload_decode(&p, b->header, mk_apply_arena(a)) != 0 ||
        !evm_word_eq(&e->parent_hash, &b->parent) || e->block_number != b->number ||
        e->timestamp != time || !evm_address_eq(&e->fee_recipient, &m->content.fee_recipient))
        return mk_refuse(a, "header: not this block's payload");
    *ret = e->block_hash;
    return 0;
}

static int machine_assemble(struct atelier *m, struct mk_apply *a, struct atelier_candidate *ret,
                            struct atelier_block *ret_block, const struct atelier_built *b)
{
    const struct atelier_list l = atelier_list_of(m);
    struct mk_bytes *txs =
        mk_arena_take(mk_apply_arena(a), (atelier_list_len(&l) + ATELIER_TAIL) * sizeof *txs);
    const bool pays = m->content.payer && lattice_bit_count(b->kept) > 0;
    struct evm_tx tail[ATELIER_TAIL] = {0};
    struct evm_word hash;
    mk_u128_d gas = 0;
    size_t n = 0;

    *ret = atelier_list_candidate(&l, &m->content, b->kept, mk_apply_arena(a));
    if (pays ? !machine_read_tail(&m->content, tail, b->tail, ret->earned) : b->tail.n > 0)
        return mk_refuse(a, "tail: not the payer's");
    if (machine_read_header(m, a, &hash, b, ret->time) != 0)
        return MK_EREFUSED;
    for (size_t i = 0; i < atelier_list_len(&l); i++) {
        if (lattice_bit(b->kept, i)) {
            txs[n++] = atelier_list_at(&l, i)->raw;
            gas += atelier_list_at(&l, i)->gas;
        }
    }
    for (size_t i = 0; pays && i < ATELIER_TAIL; i++) {
        txs[n++] = b->tail.v[i];
        gas += tail[i].gas;
    }
    *ret_block = (struct atelier_block){l.slot, {txs, n}, b->header};
    if (gas > m->content.gas_limit)
        return mk_refuse(a, "kept: it may use more than %" PRIu64 " gas", m->content.gas_limit);
    if (mk_encoded_len(&atelier_block_type, ret_block) > MK_VALUE_MAX)
        return mk_refuse(a, "built: the block has more than %u bytes", MK_VALUE_MAX);
    ret->parent = b->parent;
    ret->number = b->number;
    ret->gas = (uint64_t)gas;
    ret->body = atelier_block_id(ret_block);
    if (pays) {
        ret->value = tail[ATELIER_TAIL_PROPOSER].value;
        ret->block = (struct lattice_opt_hash){true, hash};
    }
    return 0;
}

static void machine_publish_legs(struct atelier *m, struct mk_apply *a, struct mk_bytes kept)
{
    const struct atelier_routed *routed = coa_table_oldest(&m->routed);
    const struct atelier_list l = atelier_list_of(m);
    struct atelier_leg v[LATTICE_LEGS_MAX];
    size_t n = 0;

    for (size_t i = 0; routed != NULL && i < l.orders.n && n < LATTICE_LEGS_MAX; i++) {
        const struct atelier_entry *order = &l.orders.v[i];

        for (size_t k = 0; lattice_bit(kept, i) && k < routed->legs.n; k++) {
            const struct lattice_leg *leg = &routed->legs.v[k];

            if (mk_bytes_eq(leg->tx, order->raw) &&
                evm_address_eq(&leg->origin.user, &order->sender)) {
                v[n++] = (struct atelier_leg){order->hash, leg->origin};
                break;
            }
        }
    }
    if (n > 0)
        mk_apply_append(a, ATELIER_LEGS, &(struct atelier_included){l.slot, {v, n}, routed->input});
}

static int machine_built(struct atelier *m, struct mk_apply *a, const struct atelier_built *b)
{
    const struct atelier_list l = atelier_list_of(m);
    struct atelier_candidate candidate;
    struct atelier_block block = {0};
    size_t alike;
    int rv = lattice_check_slot(&m->base, a, b->slot);

    if (rv == 0)
        rv = lattice_check_member(&m->base, a, &atelier_built_type, b);
    if (rv == 0)
        rv = machine_check_kept(a, &l, b->kept);
    if (rv == 0)
        rv = machine_assemble(m, a, &candidate, &block, b);
    if (rv != 0)
        return rv;
    alike = lattice_vote(&m->votes, a, &atelier_built_type, b);
    m->disagreed += alike < m->votes.n;
    if (alike < mk_roster_majority(mk_apply_roster(a)))
        return 0;
    if (block.txs.n == 0) {
        machine_abandon(&m->base, a, lattice_cause_NoInput);
    } else {
        mk_apply_append(a, ATELIER_BLOCKS, &block);
        machine_publish_legs(m, a, b->kept);
        machine_finish(m, a, &candidate);
    }
    return 0;
}

static int machine_apply(struct lattice_machine *base, struct mk_apply *a, const void *command)
{
    const struct atelier_command *c = command;
    size_t n;
    const struct mk_resolved *cited = mk_apply_evidence(a, &n);

    if (c->tag == atelier_command_Take && n > 0 && cited->spec == offer_routed_evidence.spec)
        return machine_take_legs(ATELIER_OF(base), a, &c->u.take.input);
    if (c->tag == atelier_command_Take)
        return machine_take(ATELIER_OF(base), a, &c->u.take.input);
    return machine_built(ATELIER_OF(base), a, &c->u.built);
}

static void machine_describe(const struct lattice_machine *base, struct mk_buf *text, uint64_t slot,
                             const void *item)
{
    const struct atelier_list l = atelier_list_of(ATELIER_OF(base));
    const struct atelier_candidate *c = item;
    char ether[EVM_AMOUNT_TEXT];

    if (c == NULL && !l.fixed)
        mk_buf_printf(text, "waits for the %s",
                      !l.pool.some     ? "pool"
                      : l.outcome.some ? "routed legs"
                                       : "auction's outcome");
    else if (c == NULL)
        mk_buf_printf(text, "waits for a majority to build the same block; %zu have built one",
                      lattice_votes_count(&ATELIER_OF(base)->votes, slot));
    else if (c->cause.tag == lattice_cause_Done)
        mk_buf_printf(text, "block %" PRIu64 ", orders %zu, %s bundle, earns %s ether", c->number,
                      c->orders.n, c->bid.some ? "a" : "no", evm_ether_text(c->earned, ether));
    else if (c->cause.tag == lattice_cause_NoInput)
        mk_buf_put_str(text, "no transaction that can run");
    else
        mk_buf_put_str(text, "no majority built the same block in time");
}

int atelier_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_rules rules = {.name = "atelier",
                                               .version = 1,
                                               .surfaces = atelier_all_surfaces,
                                               .n_surfaces = ATELIER_ALL_SURFACES,
                                               .result = ATELIER_CANDIDATES,
                                               .command = &atelier_command_type,
                                               .apply = machine_apply,
                                               .describe = machine_describe,
                                               .n_stages = 2,
                                               .stage = machine_fix,
                                               .abandon = machine_abandon,
                                               .revision = 1,
                                               .baseline = 1,
                                               .last_unrevised = atelier_command_Built};
    struct atelier *m = lattice_machine_new(sizeof *m, &rules, s);

    (void)reterr;
    m->content = *(const struct atelier_content *)s->content;
    society_machine_table(&m->base.state, &m->list, &atelier_list_type, sizeof m->base.slot);
    lattice_votes_init(&m->base, &m->votes);
    society_machine_since(&m->base.state, 1, NULL, NULL);
    society_machine_table(&m->base.state, &m->routed, &atelier_routed_type, sizeof m->base.slot);
    lattice_machine_reads(&m->base, &m->content.unseal, &unseal_evidence);
    lattice_machine_reads(&m->base, &m->content.offer, &offer_evidence);
    if (m->content.routed)
        lattice_machine_reads_also(&m->base, &offer_routed_evidence);
    *ret = lattice_machine_ready(&m->base);
    return 0;
}
