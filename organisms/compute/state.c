/* state.c - the tables of Compute's machine, the passing of time, and snapshots (state.h). */
#include "compute/state.h"

MK_STRUCT_DEFINE(compute_entry, "ComputeEntry", COMPUTE_ENTRY_TABLE)
MK_STRUCT_DEFINE(compute_account, "ComputeAccount", COMPUTE_ACCOUNT_TABLE)
MK_STRUCT_DEFINE(compute_progress, "ComputeProgress", COMPUTE_PROGRESS_TABLE)
MK_SEQ_DECLARE(compute_entries, compute_entry)
MK_SEQ_DEFINE(compute_entries, compute_entry, COMPUTE_JOBS_MAX, 0)
MK_SEQ_DECLARE(compute_accounts, compute_account)
MK_SEQ_DEFINE(compute_accounts, compute_account, COMPUTE_PROVIDERS_MAX, MK_SEQ_KEYED)
#define COMPUTE_STATE_TABLE(F, S)    \
    F(S, compute_progress, progress) \
    F(S, compute_entries, entries)   \
    F(S, compute_accounts, accounts) \
    F(S, mk_blob, book)
MK_STRUCT_DECLARE(compute_state, COMPUTE_STATE_TABLE)
MK_STRUCT_DEFINE(compute_state, "ComputeState", COMPUTE_STATE_TABLE)

/* --- requests --------------------------------------------------------------------------------- */

struct compute_entry *compute_entry_of(const struct compute *c, const struct mk_id *id)
{
    return coa_table_find(&c->entries, id);
}

static uint64_t state_expiry(const struct compute_job *job)
{
    if (job->phase == compute_phase_Open && job->deadline < UINT64_MAX)
        return job->deadline + 1;
    return job->phase == compute_phase_Granted ? job->valid_to : UINT64_MAX;
}

static void state_schedule(struct compute *c, const struct compute_job *job)
{
    c->next_expiry = mk_min(c->next_expiry, state_expiry(job));
}

void compute_reschedule(struct compute *c)
{
    c->next_expiry = UINT64_MAX;
    for (size_t i = 0; i < c->entries.n; i++)
        state_schedule(c, coa_table_at(&c->entries, i));
}

static struct compute_entry *state_append(struct compute *c, const struct compute_entry *from)
{
    struct compute_entry *e = coa_table_put(&c->entries, from);

    c->n_open += e->job.phase == compute_phase_Open;
    state_schedule(c, &e->job);
    return e;
}

/* A request whose deadline has passed cannot be replayed, so it is safe to forget. */
static bool state_forget_entry(struct compute *c, struct mk_apply *a)
{
    for (const struct compute_entry *e = coa_table_oldest(&c->entries); e != NULL;
         e = coa_table_newer(e)) {
        if (e->job.deadline >= c->progress.now || e->job.phase == compute_phase_Granted)
            continue;
        mk_apply_set(a, COMPUTE_REQUESTS, &e->job.id, NULL);
        mk_apply_set(a, COMPUTE_GRANTS, &e->job.id, NULL);
        coa_table_remove(&c->entries, e);
        return true;
    }
    return false;
}

struct compute_entry *compute_entry_add(struct compute *c, struct mk_apply *a,
                                        const struct compute_entry *e)
{
    if (c->n_open >= COMPUTE_OPEN_MAX ||
        (c->entries.n == COMPUTE_JOBS_MAX && !state_forget_entry(c, a)))
        return NULL;
    return state_append(c, e);
}

void compute_job_move(struct compute *c, struct compute_job *job, compute_phase_d phase)
{
    struct compute_account *p = compute_account_of(c, &job->provider_key);

    if (p != NULL && phase == compute_phase_Granted) {
        p->held_millicores += job->millicores;
        p->held_ram_mib += job->ram_mib;
    } else if (p != NULL && job->phase == compute_phase_Granted) {
        p->held_millicores -= job->millicores;
        p->held_ram_mib -= job->ram_mib;
        c->progress.changed = true;
    }
    c->n_open -= job->phase == compute_phase_Open;
    c->progress.granted += phase == compute_phase_Granted;
    c->progress.expired += phase == compute_phase_Expired;
    job->phase = phase;
}

void compute_advance(struct compute *c, uint64_t now)
{
    c->progress.now = now;
    if (now < c->next_expiry)
        return;
    for (size_t i = 0; i < c->entries.n; i++) {
        struct compute_job *job = coa_table_at(&c->entries, i);

        if (state_expiry(job) <= now)
            compute_job_move(c, job,
                             job->phase == compute_phase_Open ? compute_phase_Expired
                                                              : compute_phase_Ended);
    }
    compute_reschedule(c);
}

bool compute_round_due(const struct compute *c)
{
    return c->progress.changed && c->n_open > 0;
}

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
static bool state_forget_account(struct compute *c, struct mk_apply *a)
{
    for (size_t i = 0; i < c->accounts.n; i++) {
        const struct compute_account *p = compute_account_at(c, i);
        struct mk_id id;

        if (compute_fresh(c, p) || p->held_millicores > 0 || p->held_ram_mib > 0)
            continue;
        id = compute_provider_id(&p->key);
        mk_apply_set(a, COMPUTE_PROVIDERS, &id, NULL);
        coa_table_remove(&c->accounts, p);
        return true;
    }
    return false;
}

struct compute_account *compute_account_add(struct compute *c, struct mk_apply *a,
                                            const struct mk_peer *key)
{
    if (c->accounts.n == COMPUTE_PROVIDERS_MAX && !state_forget_account(c, a))
        return NULL;
    return coa_table_put(&c->accounts, &(struct compute_account){.key = *key});
}

/* --- snapshots -------------------------------------------------------------------------------- */

struct compute compute_empty(const struct mk_machine_ops *ops,
                             const struct coa_compute_content *content)
{
    return (struct compute){{ops},
                            *content,
                            .entries = {&compute_entry_type, COA_KEY_SIZE(compute_entry, job.id)},
                            .accounts = {&compute_account_type, COA_KEY_SIZE(compute_account, key)},
                            .next_expiry = UINT64_MAX};
}

/* Writes pc(ComputeState) field by field, since the rows are in no array. */
void compute_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct compute *c = COMPUTE_OF(m);
    struct mk_buf book = {0};

    mk_encode(out, &compute_progress_type, &c->progress);
    mk_put_varint(out, c->entries.n);
    for (const void *e = coa_table_oldest(&c->entries); e != NULL; e = coa_table_newer(e))
        mk_encode(out, &compute_entry_type, e);
    mk_put_varint(out, c->accounts.n);
    for (size_t i = 0; i < c->accounts.n; i++)
        mk_encode(out, &compute_account_type, compute_account_at(c, i));
    mk_evidence_book_snapshot(&c->book, &book);
    mk_encode(out, &mk_blob_type, &MK_BYTES(book.p, book.n));
    mk_buf_done(&book);
}

static void state_release(struct compute *c)
{
    coa_table_clear(&c->entries);
    coa_table_clear(&c->accounts);
    mk_evidence_book_done(&c->book);
}

static int state_load(struct compute *c, const struct compute_state *s, struct mk_fault *reterr)
{
    c->progress = s->progress;
    for (size_t i = 0; i < s->accounts.n; i++)
        coa_table_put(&c->accounts, &s->accounts.v[i]);
    for (size_t i = 0; i < s->entries.n; i++) {
        if (compute_entry_of(c, &s->entries.v[i].job.id) != NULL)
            return mk_fault(reterr, MK_EMALFORMED, "compute: the snapshot has a request twice");
        state_append(c, &s->entries.v[i]);
    }
    return mk_evidence_book_restore(&c->book, s->book, reterr);
}

int compute_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct compute *c = COMPUTE_OF(m);
    struct compute next = compute_empty(m->ops, &c->content);
    struct mk_arena arena = {0};
    struct compute_state s;
    int rv = mk_decode(&s, &compute_state_type, snapshot, &arena, reterr);

    if (rv == 0)
        rv = state_load(&next, &s, reterr);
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
