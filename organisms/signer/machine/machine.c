/* machine.c - a signer's commands, its time and its queries (machine.h).
 *
 * The log only orders. Words, requests and orders count by their own signatures, whoever sent them.
 * Where a minority may lie the sender matters too, since a member writes without passing the ACL.
 */
#include "signer/machine/machine.h"

#include <internal/admitted.h>
#include <mosaik/handover.h>
#include <internal/apply.h>

#include <string.h>

static const char machine_unadmitted[] =
    "tickets: the ACL has not admitted this member as a writer; use a key that it admits";

const struct signer_record *signer_record_of(const struct signer_machine *m, enum signer_role role)
{
    const struct signer_kept_record *kept = coa_table_find(&m->records, &(uint8_t){role});

    return kept != NULL ? &kept->record : NULL;
}

bool signer_distrusts_members(const struct signer_machine *m)
{
    return m->base.machine.revision >= SIGNER_REVISION_DISTRUST &&
           mk_apply_tolerates_liars(m->apply);
}

bool signer_is_sender(const struct signer_machine *m, const struct mk_peer *peer)
{
    const struct mk_peer *sender = mk_apply_sender(m->apply);

    return sender != NULL && mk_peer_eq(sender, peer);
}

void signer_publish_event(struct signer_machine *m, struct signer_event event)
{
    mk_apply_append(m->apply, SIGNER_EVENTS, &event);
}

static struct signer_ordered machine_ordered(const struct signer_machine *m)
{
    return m->ordered.n > 0 ? *(struct signer_ordered *)coa_table_at(&m->ordered, 0)
                            : (struct signer_ordered){0};
}

struct signer_context signer_context_of(const struct signer_machine *m)
{
    const struct signer_ordered *o = m->ordered.n > 0 ? coa_table_at(&m->ordered, 0) : NULL;
    const struct mk_id *root = &m->key.content.chain.v;

    return (struct signer_context){
        root,
        o != NULL && o->chain.some ? &o->chain.v
                                   : signer_chain_builtin(root, m->base.machine.revision),
        m->state.time_ms, o != NULL && o->freed.some ? &o->freed.v : NULL};
}

/* --- commands --------------------------------------------------------------------------------- */

static const char *machine_describe_chain(struct signer_machine *m, const struct signer_chain *c)
{
    struct signer_ordered row = machine_ordered(m);
    const char *rule = m->key.type == SIGNER_ETH2
                           ? signer_chain_check_for(c, &m->key.content.chain.v)
                           : "chain: only a signer of eth2-validator.v1 has one";

    row.chain = (struct signer_opt_chain){true, *c};
    if (rule == NULL)
        coa_table_put(&m->ordered, &row);
    return rule;
}

static void machine_raise_guard(struct signer_machine *m, const struct signer_maxima *to)
{
    signer_guard_raise(&m->state.guard, to);
    signer_guard_raise(&m->state.imported, to);
    m->state.guarded = true;
}

static const char *machine_free_guard(struct signer_machine *m, const struct signer_history *h)
{
    struct signer_context c = signer_context_of(m);
    struct signer_moment horizon = signer_chain_horizon(c.chain, c.now_ms);
    struct signer_ordered row = machine_ordered(m);
    const char *rule = signer_guard_free(&row.freed, &m->state.guard, h, c.chain, c.now_ms);

    if (rule != NULL)
        return rule;
    signer_guard_lower(&m->state.guard, &row.freed.v, horizon);
    signer_guard_lower(&m->state.imported, &row.freed.v, horizon);
    machine_raise_guard(m, &h->near);
    coa_table_put(&m->ordered, &row);
    return NULL;
}

static const char *machine_apply_order(struct signer_machine *m, const struct signer_order *o)
{
    switch ((enum signer_order_tag)o->tag) {
    case signer_order_Elect:
        signer_market_elect(m, o->u.elect.round);
        break;
    case signer_order_Import:
        return signer_ceremony_import(m, &o->u.import);
    case signer_order_Guard:
        if (m->key.type != SIGNER_ETH2)
            return "guard: only a signer of eth2-validator.v1 has one";
        machine_raise_guard(m, &o->u.guard);
        break;
    case signer_order_Chain:
        return machine_describe_chain(m, &o->u.chain);
    case signer_order_Free:
        return machine_free_guard(m, &o->u.free);
    case signer_order_Grow:
        return signer_pages_grow(m, &o->u.grow);
    case signer_order_ImportPage:
        return signer_ceremony_page_import(m, &o->u.import_page);
    case signer_order_CarryPage:
        return signer_pages_source(m, &o->u.carry_page);
    case signer_order_Guards:
        return signer_validators_raise(m, o->u.guards.list);
    case signer_order_FreeKey:
        return signer_validators_free(m, &o->u.free_key);
    case signer_order_Reshare:
        if (m->key.content.key.n == 0)
            return "key: a twin makes one key and nothing else";
        if (signer_distrusts_members(m))
            signer_ceremony_forget_source(m);
        m->state.ordered = true;
        break;
    }
    return NULL;
}

static const char *machine_order(struct signer_machine *m, const struct signer_signed_order *o)
{
    const struct mk_opt_peer present = mk_apply_operator(m->apply), *operator_ = &present;
    struct mk_buf text = {0};
    const char *rule;

    signer_numbered(&text, o->number, &signer_order_type, &o->order);
    if (!operator_->some || mk_verify_record(&operator_->v, SIGNER_TAG_ORDER, &m->key.deployment,
                                             mk_buf_bytes(&text), &o->signature) != 0)
        rule = "signature: an order needs the key of the file's operator";
    else if (o->number <= m->state.orders)
        rule = "number: a later order was given meanwhile";
    else if ((rule = machine_apply_order(m, &o->order)) == NULL)
        m->state.orders = o->number;
    if (rule == NULL && o->order.tag == signer_order_Guard)
        m->last_import = o->number;
    mk_buf_done(&text);
    return rule;
}

static void machine_apply_words(struct signer_machine *m, struct signer_word_list words)
{
    const char *first = NULL;

    signer_follow_roster(m);
    for (size_t i = 0; i < words.n; i++) {
        const char *rule;

        signer_settle(m);
        rule = signer_apply_word(m, &words.v[i], /* spend= */ true);
        first = first != NULL ? first : rule;
    }
    if (first != NULL)
        mk_answer(m->apply, MK_BYTES(first, strlen(first)));
}

/* These raise guards and fill caps before any holder has checked a ticket. */
static bool machine_asks_to_sign(const struct signer_command *c)
{
    return c->tag == signer_command_Request || c->tag == signer_command_LeafRequest ||
           c->tag == signer_command_Duties;
}

static const char *machine_dispatch(struct signer_machine *m, const struct signer_command *c)
{
    if (machine_asks_to_sign(c) && signer_distrusts_members(m) &&
        !mk_apply_sender_is_admitted(m->apply))
        return machine_unadmitted;
    switch ((enum signer_command_tag)c->tag) {
    case signer_command_Card:
        return signer_market_card(m, &c->u.card);
    case signer_command_Request:
        return signer_jobs_request(m, &c->u.request, (struct signer_path){0});
    case signer_command_LeafRequest:
        return signer_jobs_request(m, &c->u.leaf.request, c->u.leaf.path);
    case signer_command_Word:
        return signer_apply_word(m, &c->u.word, /* spend= */ false);
    case signer_command_Order:
        return machine_order(m, &c->u.order);
    case signer_command_Adopt:
        return signer_ceremony_adopt(m, &c->u.adopt);
    case signer_command_Duties:
        return signer_validators_commit(m, c->u.duties.list);
    case signer_command_Words:
        machine_apply_words(m, c->u.words.list);
        break;
    }
    return NULL;
}

/* A copy of a type whose enums end where they did in the first release; lent from a. */
static const struct mk_type *machine_first_type(const struct mk_type *t, struct mk_arena *a)
{
    struct mk_type *copy;
    struct mk_field *fields;

    if (t->inner == NULL && t->n_fields == 0)
        return t;
    copy = mk_arena_copy(a, t, sizeof *t);
    if (t->inner != NULL) {
        copy->inner = machine_first_type(t->inner, a);
        return copy;
    }
    if (t == &signer_command_type)
        copy->n_fields = signer_command_Words + 1;
    else if (t == &signer_order_type)
        copy->n_fields = signer_order_Reshare + 1;
    else if (t == &signer_word_type)
        copy->n_fields = signer_word_Reopen + 1;
    copy->fields = fields = mk_arena_copy(a, t->fields, copy->n_fields * sizeof *fields);
    for (size_t i = 0; i < copy->n_fields; i++)
        fields[i].type = fields[i].type != NULL ? machine_first_type(fields[i].type, a) : NULL;
    return copy;
}

/* Revision 0 refuses later commands, orders and words as a build that lacks them does. */
static int machine_decode(struct signer_machine *m, struct signer_command *ret,
                          struct mk_bytes command, struct mk_fault *reterr)
{
    if (m->base.machine.revision == 0 && m->first_command == NULL)
        m->first_command = machine_first_type(&signer_command_type, &m->base.arena);
    return mk_decode(ret, m->base.machine.revision > 0 ? &signer_command_type : m->first_command,
                     command, mk_apply_arena(m->apply), reterr);
}

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    struct signer_machine *m = SIGNER_MACHINE_OF(base);
    struct signer_command c;
    struct mk_fault fault;
    const char *rule = fault.text;

    m->apply = a;
    if (machine_decode(m, &c, command, &fault) == 0)
        rule = machine_dispatch(m, &c);
    if (rule != NULL) {
        if (rule == signer_rule_card_not_newer)
            mk_refuse_for(a, MK_CAUSE_STALE, "%s", rule);
        else if (rule == fault.text)
            mk_refuse_for(a, mk_cause_of_undecoded(&fault), "%.150s", rule);
        else
            mk_refuse(a, "%.150s", rule);
        return rule == signer_rule_too_early || rule == machine_unadmitted ? MK_ESTALE
                                                                           : MK_EREFUSED;
    }
    signer_follow_roster(m);
    signer_settle(m);
    return 0;
}

/* --- time ------------------------------------------------------------------------------------- */

static void machine_advanced(struct mk_machine *base, struct mk_apply *a)
{
    struct signer_machine *m = SIGNER_MACHINE_OF(base);

    m->apply = a;
    m->state.time_ms = mk_apply_time_ms(a);
    m->unsettled = true; /* vouchers expire */
    signer_follow_roster(m);
    signer_ceremony_advance(m);
    signer_market_advance(m);
    signer_batches_advance(m);
    signer_jobs_advance(m);
    signer_settle(m);
}

/* A validator's committee that awaits nothing needs its time only to bound the future, which an
 * epoch's lag leaves room for. Each tick wakes all members and costs as much as several duties. */
static uint64_t machine_next_tick_ms(const struct signer_machine *m)
{
    const struct signer_chain *chain = signer_context_of(m).chain;
    uint64_t rest_ms = SIGNER_REST_MS, soon = m->state.time_ms + SIGNER_HEARTBEAT_MS;

    if (!signer_has_table(m) || m->state.attempt.running ||
        m->jobs.n + m->vouchers.n + m->listings.n > 0)
        return soon;
    if (chain != NULL)
        rest_ms = mk_min(rest_ms, chain->seconds_per_slot * chain->slots_per_epoch * 1000);
    return mk_max(soon, mk_min(m->state.time_ms + rest_ms,
                               m->state.refreshed_ms + m->key.content.refresh_ms));
}

/* Deadlines are judged by machine time, so it keeps moving while nothing happens. */
static uint64_t machine_waits_for(const struct mk_machine *base)
{
    const struct signer_machine *m = SIGNER_MACHINE_OF(base);
    uint64_t next = machine_next_tick_ms(m);
    bool has_shares = signer_record_of(m, SIGNER_CURRENT) != NULL;

    if (m->key.content.key.n == 0 && has_shares)
        return UINT64_MAX;
    if (m->key.type == SIGNER_BEACON && has_shares) {
        struct randomness_chain chain = signer_beacon_chain(&m->key);
        uint64_t due = m->state.round > 0 ? randomness_drand_time_ms(&chain, m->state.round) : 0;

        next = mk_min(next, due);
    }
    for (size_t i = 0; i < m->jobs.n; i++) {
        const struct signer_job *job = coa_table_at(&m->jobs, i);

        next = mk_min(next, job->request.deadline_ms);
    }
    return mk_max(next, m->state.time_ms + 1);
}

/* --- queries ---------------------------------------------------------------------------------- */

struct signer_view signer_view_of(const struct signer_machine *m, struct mk_arena *a)
{
    const struct signer_record *current = signer_record_of(m, SIGNER_CURRENT);
    struct signer_seat *seats = mk_arena_take(a, (m->seats.n + 1) * sizeof *seats);
    struct signer_view v = {m->state.time_ms,
                            m->state.orders,
                            m->state.created_ms,
                            .ordered = m->state.ordered,
                            .attempt = m->state.attempt,
                            .seats = {seats, m->seats.n}};

    for (size_t i = 0; i < m->seats.n; i++)
        seats[i] = *(struct signer_seat *)coa_table_at(&m->seats, i);
    if (current != NULL)
        v.record = (struct signer_opt_record){true, *current};
    return v;
}

static void machine_view_chain(const struct signer_machine *m, struct mk_buf *answer)
{
    const struct signer_chain *chain = signer_context_of(m).chain;
    struct signer_chain_view v = {m->base.machine.revision, .highest = m->state.guard.highest,
                                  .freed = machine_ordered(m).freed};

    if (chain != NULL)
        v.chain = (struct signer_opt_chain){true, *chain};
    mk_encode(answer, &signer_chain_view_type, &v);
}

static void machine_view_table(const struct signer_machine *m, const struct signer_view *view,
                               struct mk_buf *answer)
{
    const struct signer_page_row *origin = signer_page_of(m, SIGNER_PAGE_CURRENT, m->paging.page);
    struct signer_table_view v = {*view, m->paging, (uint32_t)m->validators.n};

    if (!view->record.some)
        v.digest = signer_pages_digest(m);
    if (origin != NULL)
        v.origin = (struct signer_opt_page_row){true, *origin};
    mk_encode(answer, &signer_table_view_type, &v);
}

static int machine_query(struct mk_machine *base, const struct mk_surfaces *s,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct signer_machine *m = SIGNER_MACHINE_OF(base);
    const struct signer_signed_round *round;
    const struct signer_finished *finished;
    struct mk_arena arena = {0};
    struct signer_query q;
    struct signer_view view;

    if (mk_decode(&q, &signer_query_type, query, NULL, reterr) != 0)
        return MK_EMALFORMED;
    switch ((enum signer_query_tag)q.tag) {
    case signer_query_Deliver:
        finished = coa_table_find(&m->finished, &q.u.deliver.request);
        if (finished == NULL || finished->signature.n == 0)
            return mk_fault(reterr, MK_EREFUSED, "request: it was not signed within the last hour");
        signer_envelope_seal(answer, &finished->id, &finished->reply, finished->signature);
        break;
    case signer_query_Round:
        round = coa_table_find(&m->rounds, &q.u.round.round);
        if (round != NULL)
            mk_buf_put(answer, round->signature.p, round->signature.n);
        break;
    case signer_query_Chain:
        machine_view_chain(m, answer);
        break;
    case signer_query_Quotes:
        mk_encode(answer, &mk_u64_type, &(uint64_t){mk_surface_index(s, SIGNER_QUOTES)});
        break;
    case signer_query_Table:
    case signer_query_View:
        if (q.tag == signer_query_Table && !signer_has_table(m))
            return mk_fault(reterr, MK_EREFUSED,
                            "table: a validator's signer has one, from revision 1");
        view = signer_view_of(m, &arena);
        view.events = mk_surface_index(s, SIGNER_EVENTS);
        view.outcomes = mk_surface_index(s, SIGNER_OUTCOMES);
        if (q.tag == signer_query_Table)
            machine_view_table(m, &view, answer);
        else
            mk_encode(answer, &signer_view_type, &view);
        mk_arena_done(&arena);
        break;
    }
    return 0;
}

static void machine_caps(const struct mk_machine *base, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    (void)s;
    signer_jobs_caps(SIGNER_MACHINE_OF(base), io);
    mk_caps_put(io, signer_market_cap(SIGNER_MACHINE_OF(base)));
    if (signer_has_table(SIGNER_MACHINE_OF(base)))
        mk_caps_put(io, signer_validators_cap(SIGNER_MACHINE_OF(base)));
}

static void machine_revised(struct mk_machine *base, struct mk_apply *a)
{
    struct signer_machine *m = SIGNER_MACHINE_OF(base);

    if (base->revision != 1)
        return;
    m->apply = a;
    signer_market_revised(m);
    signer_pages_publish(m, 0);
}

static void machine_free(struct mk_machine *base)
{
    coa_table_clear(&SIGNER_MACHINE_OF(base)->notices);
    society_machine_free(base);
}

static const struct mk_machine_ops machine_ops = {
    .name = "signer",
    .version = 1,
    .surfaces = signer_all_surfaces,
    .n_surfaces = SIGNER_ALL_SURFACES,
    .apply = machine_apply,
    .query = machine_query,
    .snapshot = signer_snapshot,
    .restore = signer_restore,
    .advanced = machine_advanced,
    .waits_for = machine_waits_for,
    .free = machine_free,
    /* Revision 1 gave an operator a share of the providers, and a validator its chain and table. */
    .revision = SIGNER_REVISION_NEWEST,
    .baseline = 2,
    .revised = machine_revised,
    .caps = machine_caps,
};

/* A table whose key ends with that field. */
#define MACHINE_TABLE(m, table, row, last)                      \
    society_machine_table(&(m)->base, &(m)->table, &row##_type, \
                          offsetof(struct row, last) + sizeof(((struct row *)0)->last))

struct mk_machine *signer_machine_new(const struct signer_key *k)
{
    struct signer_machine *m = mk_alloc(sizeof *m);
    struct signer_key twin;

    m->base = (struct society_machine){{&machine_ops}, &signer_state_type, &m->state};
    signer_key_with(&m->key, k, k->content.key, NULL);
    signer_key_with(&twin, k, MK_BYTES(NULL, 0), NULL);
    m->twin = twin.deployment;
    MACHINE_TABLE(m, speakers, signer_speaker, peer);
    MACHINE_TABLE(m, pairs, signer_pair, number);
    MACHINE_TABLE(m, records, signer_kept_record, role);
    MACHINE_TABLE(m, seats, signer_seat, peer);
    MACHINE_TABLE(m, deals, signer_dealt, dealer);
    MACHINE_TABLE(m, jobs, signer_job, id);
    MACHINE_TABLE(m, finished, signer_finished, id);
    MACHINE_TABLE(m, rounds, signer_signed_round, round);
    MACHINE_TABLE(m, batches, signer_batch, context);
    MACHINE_TABLE(m, said, signer_said, holder);
    MACHINE_TABLE(m, listings, signer_listing, id);
    MACHINE_TABLE(m, vouchers, signer_voucher, judge);
    MACHINE_TABLE(m, tallies, signer_tally, key);
    society_machine_since(&m->base, 1, &signer_paging_type, &m->paging);
    MACHINE_TABLE(m, ordered, signer_ordered, zero);
    MACHINE_TABLE(m, validators, signer_validator, key);
    MACHINE_TABLE(m, pages, signer_page_row, number);
    MACHINE_TABLE(m, paths, signer_job_path, id);
    m->notices = (struct coa_table){&signer_notice_type, COA_KEY_SIZE(signer_notice, peer)};
    return &m->base.machine;
}
