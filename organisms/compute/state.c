/* state.c - the providers that Compute's machine keeps, its caps, and snapshots (state.h). */
#include "compute/state.h"

/* The operator's reserve lies beyond a cap. */
#define STATE_WITH_RESERVE(cap) ((cap) + (cap) / 16)
#define STATE_STALE_MS (30 * COA_DAY_MS) /* for which a stale card is still shown */

MK_STRUCT_DEFINE(compute_account, "ComputeAccount", COMPUTE_ACCOUNT_TABLE)
MK_STRUCT_DEFINE(compute_progress, "ComputeProgress", COMPUTE_PROGRESS_TABLE)
MK_STRUCT_DECLARE(compute_first_entry, COMPUTE_FIRST_ENTRY_TABLE)
MK_STRUCT_DEFINE(compute_first_entry, "ComputeFirstEntry", COMPUTE_FIRST_ENTRY_TABLE)
MK_SEQ_DECLARE(compute_entries, compute_first_entry)
MK_SEQ_DEFINE(compute_entries, compute_first_entry, STATE_WITH_RESERVE(COMPUTE_JOBS_MAX), 0)
MK_SEQ_DECLARE(compute_accounts, compute_account)
MK_SEQ_DEFINE(compute_accounts, compute_account, STATE_WITH_RESERVE(COMPUTE_PROVIDERS_MAX),
              MK_SEQ_KEYED)
/* The snapshot of revision 0. */
#define COMPUTE_STATE_TABLE(F, S)    \
    F(S, compute_progress, progress) \
    F(S, compute_entries, entries)   \
    F(S, compute_accounts, accounts) \
    F(S, mk_blob, book)
MK_STRUCT_DECLARE(compute_state, COMPUTE_STATE_TABLE)
MK_STRUCT_DEFINE(compute_state, "ComputeState", COMPUTE_STATE_TABLE)

/* Revision 1 appends one of these for each entry. */
#define COMPUTE_TERMS_TABLE(F, S)                     \
    F(S, mk_peer, requester)                          \
    F(S, mk_id, needs_hash)                           \
    F(S, compute_needs, needs) /* while it is open */ \
    F(S, compute_opt_registers, registers)
MK_STRUCT_DECLARE(compute_terms, COMPUTE_TERMS_TABLE)
MK_STRUCT_DEFINE(compute_terms, "ComputeTerms", COMPUTE_TERMS_TABLE)
MK_SEQ_DECLARE(compute_all_terms, compute_terms)
MK_SEQ_DEFINE(compute_all_terms, compute_terms, STATE_WITH_RESERVE(COMPUTE_JOBS_MAX), 0)
MK_SEQ_DECLARE(compute_batches, coa_batch)
MK_SEQ_DEFINE(compute_batches, coa_batch, COA_VERIFIER_BATCHES_MAX, 0)
#define COMPUTE_REVISED_STATE_TABLE(F, S) \
    F(S, compute_state, first)            \
    F(S, compute_all_terms, terms)        \
    F(S, compute_trust, trust)            \
    F(S, compute_batches, batches)
MK_STRUCT_DECLARE(compute_revised_state, COMPUTE_REVISED_STATE_TABLE)
MK_STRUCT_DEFINE(compute_revised_state, "ComputeRevisedState", COMPUTE_REVISED_STATE_TABLE)

/* Revision 2 appends the limits of each entry. */
MK_SEQ_DECLARE(compute_all_limits, compute_limits)
MK_SEQ_DEFINE(compute_all_limits, compute_limits, STATE_WITH_RESERVE(COMPUTE_JOBS_MAX), 0)
#define COMPUTE_LIMITED_STATE_TABLE(F, S) \
    F(S, compute_revised_state, revised)  \
    F(S, compute_all_limits, limits)
MK_STRUCT_DECLARE(compute_limited_state, COMPUTE_LIMITED_STATE_TABLE)
MK_STRUCT_DEFINE(compute_limited_state, "ComputeLimitedState", COMPUTE_LIMITED_STATE_TABLE)

/* --- providers -------------------------------------------------------------------------------- */

struct compute_account *compute_account_of(const struct compute *c, const struct mk_peer *key)
{
    return coa_table_find(&c->accounts, key);
}

struct compute_account *compute_account_at(const struct compute *c, size_t i)
{
    return coa_table_at(&c->accounts, i);
}

bool compute_fresh(const struct compute *c, const struct compute_account *p)
{
    return c->progress.now - p->refreshed_at <= c->content.card_max_age;
}

bool compute_uses_scores(const struct compute *c)
{
    return c->content.provider_reputation.some &&
           (c->content.reputation_floor_bps > 0 ||
            c->content.clearing.tag == coa_clearing_ReputationWeighted);
}

/* A stale card wins nothing even if it is replayed, so its provider is safe to forget. */
static bool state_is_spent(const struct compute *c, const struct compute_account *p)
{
    return !compute_fresh(c, p) && p->held_millicores == 0 && p->held_ram_mib == 0;
}

/* From revision 1 on, a withdrawn card gives up its place too, or withdrawing would make no room.
 */
static bool state_is_active(const struct compute *c, const struct compute_account *p)
{
    return p->held_millicores > 0 || p->held_ram_mib > 0 ||
           (compute_fresh(c, p) && (p->registration != 0 || c->machine.revision == 0));
}

static struct mk_cap state_provider_cap(const struct compute *c)
{
    struct mk_cap cap = {"providers", 0, COMPUTE_PROVIDERS_MAX,
                         .remedy = "withdraw cards with `compute deregister`"};

    for (size_t i = 0; i < c->accounts.n; i++)
        cap.used += state_is_active(c, compute_account_at(c, i));
    return cap;
}

/* The first that is spent, else one that is not active, else NULL. */
static const struct compute_account *state_forgettable(const struct compute *c)
{
    const struct compute_account *found = NULL;

    for (size_t i = 0; i < c->accounts.n; i++) {
        const struct compute_account *p = compute_account_at(c, i);

        if (state_is_spent(c, p))
            return p;
        if (!state_is_active(c, p))
            found = p;
    }
    return found;
}

static void state_forget(struct compute *c, struct mk_apply *a, const struct compute_account *p)
{
    const struct mk_id id = compute_provider_id(&p->key);

    mk_apply_set(a, COMPUTE_PROVIDERS, &id, NULL);
    compute_attestation_forget(c, a, &id);
    coa_table_remove(&c->accounts, p);
}

void compute_accounts_sweep(struct compute *c, struct mk_apply *a)
{
    const uint64_t kept = mk_add_sat(
        c->content.card_max_age, compute_units(STATE_STALE_MS, compute_unit_ms(&c->content.clock)));

    for (size_t i = c->accounts.n; i-- > 0;) {
        const struct compute_account *p = compute_account_at(c, i);

        if (state_is_spent(c, p) && c->progress.now - p->refreshed_at > kept)
            state_forget(c, a, p);
    }
}

/* A key has one card, so that is its share. */
static int state_make_room(struct compute *c, struct mk_apply *a, const struct mk_peer *key)
{
    const struct compute_account *p = state_forgettable(c);
    const struct mk_cap cap = state_provider_cap(c);

    if (c->machine.revision == 0 && p == NULL)
        return mk_refuse(a, "full: %u providers are active; try again later",
                         COMPUTE_PROVIDERS_MAX);
    if (c->machine.revision >= 1 && mk_cap_admit(a, &cap, key, 0, 1) != 0)
        return MK_EREFUSED;
    if (p != NULL)
        state_forget(c, a, p);
    return 0;
}

struct compute_account *compute_account_add(struct compute *c, struct mk_apply *a,
                                            const struct mk_peer *key)
{
    if (c->accounts.n >= COMPUTE_PROVIDERS_MAX && state_make_room(c, a, key) != 0)
        return NULL;
    return coa_table_put(&c->accounts, &(struct compute_account){.key = *key});
}

void compute_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    (void)s;
    compute_jobs_caps(COMPUTE_OF(m), io);
    mk_caps_put(io, state_provider_cap(COMPUTE_OF(m)));
    if (COMPUTE_OF(m)->verifier.batches.n > 0)
        mk_caps_put(io, (struct mk_cap){"collateral_batches", COMPUTE_OF(m)->verifier.batches.n,
                                        COA_VERIFIER_BATCHES_MAX, .rolls = true});
}

/* --- snapshots -------------------------------------------------------------------------------- */

struct compute compute_empty(const struct mk_machine_ops *ops,
                             const struct coa_compute_content *content)
{
    struct compute c = {
        {ops}, *content, .accounts = {&compute_account_type, COA_KEY_SIZE(compute_account, key)}};

    compute_jobs_init(&c);
    coa_verifier_init(&c.verifier, c.trust.root, c.trust.statuses, NULL);
    return c;
}

static void state_put_terms(const struct compute *c, struct mk_buf *out)
{
    mk_put_varint(out, c->entries.n);
    for (const struct compute_entry *e = coa_table_oldest(&c->entries); e != NULL;
         e = coa_table_newer(e)) {
        const struct compute_waiting *w =
            coa_table_find(&c->waiting, &(struct compute_waiting){e->requester, e->job.id});
        struct compute_terms terms = {e->requester, e->needs_hash, .registers = e->registers};

        if (w != NULL)
            terms.needs = w->needs;
        mk_encode(out, &compute_terms_type, &terms);
    }
}

/* Writes the state field by field, since the rows are in no array. */
void compute_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct compute *c = COMPUTE_OF(m);
    struct mk_buf book = {0};

    mk_encode(out, &compute_progress_type, &c->progress);
    mk_put_varint(out, c->entries.n);
    for (const struct compute_entry *e = coa_table_oldest(&c->entries); e != NULL;
         e = coa_table_newer(e))
        mk_encode(
            out, &compute_first_entry_type,
            &(struct compute_first_entry){e->job, e->duration_sec, e->content_hash, e->workload});
    mk_put_varint(out, c->accounts.n);
    for (size_t i = 0; i < c->accounts.n; i++)
        mk_encode(out, &compute_account_type, compute_account_at(c, i));
    mk_evidence_book_snapshot(&c->book, &book);
    mk_encode(out, &mk_blob_type, &MK_BYTES(book.p, book.n));
    mk_buf_done(&book);
    if (m->revision == 0)
        return;
    state_put_terms(c, out);
    mk_encode(out, &compute_trust_type, &c->trust);
    mk_put_varint(out, c->verifier.batches.n);
    for (const struct coa_batch *b = coa_table_oldest(&c->verifier.batches); b != NULL;
         b = coa_table_newer(b))
        mk_encode(out, &coa_batch_type, b);
    if (m->revision == 1)
        return;
    mk_put_varint(out, c->entries.n);
    for (const struct compute_entry *e = coa_table_oldest(&c->entries); e != NULL;
         e = coa_table_newer(e))
        mk_encode(out, &compute_limits_type, &e->limits);
}

static void state_release(struct compute *c)
{
    compute_jobs_clear(c);
    coa_table_clear(&c->accounts);
    mk_evidence_book_done(&c->book);
    coa_verifier_done(&c->verifier);
    mk_arena_done(&c->trust_arena);
}

static int state_load(struct compute *c, const struct compute_revised_state *all,
                      struct compute_all_limits limits, struct mk_fault *reterr)
{
    static const struct compute_terms none;
    const struct compute_state *s = &all->first;

    if ((c->machine.revision >= 1 && all->terms.n != s->entries.n) ||
        (c->machine.revision >= 2 && limits.n != s->entries.n))
        return mk_fault(reterr, MK_EMALFORMED, "compute: the snapshot lacks a request's terms");
    if (compute_trust_adopt(c, &all->trust, reterr) != 0)
        return MK_EMALFORMED;
    for (size_t i = 0; i < all->batches.n; i++)
        coa_table_put(&c->verifier.batches, &all->batches.v[i]);
    coa_verifier_rebuild(&c->verifier);
    c->progress = s->progress;
    for (size_t i = 0; i < s->accounts.n; i++)
        coa_table_put(&c->accounts, &s->accounts.v[i]);
    for (size_t i = 0; i < s->entries.n; i++) {
        const struct compute_first_entry *e = &s->entries.v[i];
        const struct compute_terms *t = i < all->terms.n ? &all->terms.v[i] : &none;
        const struct compute_limits limit = i < limits.n ? limits.v[i] : (struct compute_limits){0};

        if (compute_entry_of(c, &e->job.id) != NULL)
            return mk_fault(reterr, MK_EMALFORMED, "compute: the snapshot has a request twice");
        compute_entry_put(c,
                          &(struct compute_entry){e->job, e->duration_sec, e->content_hash,
                                                  e->workload, t->requester, t->needs_hash,
                                                  t->registers, limit},
                          &t->needs);
    }
    return mk_evidence_book_restore(&c->book, s->book, reterr);
}

int compute_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    /* By revision. Each is the first field of the next. */
    static const struct mk_type *const types[] = {&compute_state_type, &compute_revised_state_type,
                                                  &compute_limited_state_type};
    struct compute *c = COMPUTE_OF(m);
    struct compute next = compute_empty(m->ops, &c->content);
    struct compute_limited_state s = {0};
    struct mk_arena arena = {0};
    int rv =
        mk_decode(&s, types[mk_min(m->revision, MK_COUNT(types) - 1)], snapshot, &arena, reterr);

    next.machine = *m;
    if (rv == 0)
        rv = state_load(&next, &s.revised, s.limits, reterr);
    state_release(rv == 0 ? c : &next);
    if (rv == 0)
        *c = next;
    mk_arena_done(&arena);
    return rv;
}

void compute_free(struct mk_machine *m)
{
    struct compute *c = COMPUTE_OF(m);

    state_release(c);
    mk_free(c);
}
