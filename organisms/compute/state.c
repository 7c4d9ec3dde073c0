/* state.c - the tables of Compute's machine, the passing of time, and snapshots (state.h). */
#include "compute/state.h"

#include <stdlib.h>
#include <string.h>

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

/* Opens a gap at place `at` of an array of n items, and returns the array. */
static void *state_widen(void *array, size_t n, size_t size, size_t at)
{
    char *v = mk_realloc(array, (n + 1) * size);

    memmove(v + (at + 1) * size, v + at * size, (n - at) * size);
    return v;
}

static void state_narrow(void *array, size_t n, size_t size, size_t at)
{
    char *v = array;

    memmove(v + at * size, v + (at + 1) * size, (n - at - 1) * size);
}

/* --- requests --------------------------------------------------------------------------------- */

/* Where that id is, or belongs, in by_id. */
static size_t state_place(const struct compute *c, const struct mk_id *id)
{
    size_t low = 0, high = c->n_entries;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (mk_id_cmp(&c->by_id[middle]->job.id, id) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct compute_entry *compute_entry_of(const struct compute *c, const struct mk_id *id)
{
    size_t at = state_place(c, id);

    return at < c->n_entries && mk_id_eq(&c->by_id[at]->job.id, id) ? c->by_id[at] : NULL;
}

static uint64_t state_expiry(const struct compute_job *job)
{
    if (job->phase == compute_phase_Open && job->deadline < UINT64_MAX)
        return job->deadline + 1;
    return job->phase == compute_phase_Granted ? job->valid_to : UINT64_MAX;
}

static void state_schedule(struct compute *c, const struct compute_job *job)
{
    if (state_expiry(job) < c->next_expiry)
        c->next_expiry = state_expiry(job);
}

void compute_reschedule(struct compute *c)
{
    c->next_expiry = UINT64_MAX;
    for (size_t i = 0; i < c->n_entries; i++)
        state_schedule(c, &c->entries[i]->job);
}

static struct compute_entry *state_append(struct compute *c, const struct compute_entry *from)
{
    struct mk_str region = from->workload.region.some ? from->workload.region.v : MK_STR("");
    struct compute_entry *e = mk_alloc(sizeof *e + region.n);
    size_t at = state_place(c, &from->job.id), n = c->n_entries++;

    *e = *from;
    e->workload.region.v.p = memcpy(e + 1, region.p, region.n);
    c->by_id = state_widen(c->by_id, n, sizeof *c->by_id, at);
    c->entries = state_widen(c->entries, n, sizeof *c->entries, n);
    c->by_id[at] = c->entries[n] = e;
    c->n_open += e->job.phase == compute_phase_Open;
    state_schedule(c, &e->job);
    return e;
}

/* A request whose deadline has passed cannot be replayed, so it is safe to forget. */
static bool state_forget_entry(struct compute *c, struct mk_apply *a)
{
    for (size_t i = 0; i < c->n_entries; i++) {
        struct compute_entry *e = c->entries[i];
        bool changed;

        if (e->job.deadline >= c->progress.now || e->job.phase == compute_phase_Granted)
            continue;
        mk_map_remove(a, COMPUTE_REQUESTS, MK_ID_BYTES(&e->job.id), &changed);
        mk_map_remove(a, COMPUTE_GRANTS, MK_ID_BYTES(&e->job.id), &changed);
        state_narrow(c->by_id, c->n_entries, sizeof *c->by_id, state_place(c, &e->job.id));
        state_narrow(c->entries, c->n_entries--, sizeof *c->entries, i);
        mk_free(e);
        return true;
    }
    return false;
}

struct compute_entry *compute_entry_add(struct compute *c, struct mk_apply *a,
                                        const struct compute_entry *e)
{
    if (c->n_open >= COMPUTE_OPEN_MAX ||
        (c->n_entries == COMPUTE_JOBS_MAX && !state_forget_entry(c, a)))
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
    for (size_t i = 0; i < c->n_entries; i++) {
        struct compute_job *job = &c->entries[i]->job;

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

static int state_by_key(const void *key, const void *account)
{
    return mk_peer_cmp(key, &((const struct compute_account *)account)->key);
}

struct compute_account *compute_account_of(const struct compute *c, const struct mk_peer *key)
{
    return c->n_accounts > 0
               ? bsearch(key, c->accounts, c->n_accounts, sizeof *c->accounts, state_by_key)
               : NULL;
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
    for (size_t i = 0; i < c->n_accounts; i++) {
        const struct compute_account *p = &c->accounts[i];
        struct mk_id id;
        bool changed;

        if (compute_fresh(c, p) || p->held_millicores > 0 || p->held_ram_mib > 0)
            continue;
        id = compute_provider_id(&p->key);
        mk_map_remove(a, COMPUTE_PROVIDERS, MK_ID_BYTES(&id), &changed);
        state_narrow(c->accounts, c->n_accounts--, sizeof *p, i);
        return true;
    }
    return false;
}

struct compute_account *compute_account_add(struct compute *c, struct mk_apply *a,
                                            const struct mk_peer *key)
{
    size_t at = 0;

    if (c->n_accounts == COMPUTE_PROVIDERS_MAX && !state_forget_account(c, a))
        return NULL;
    while (at < c->n_accounts && state_by_key(key, &c->accounts[at]) > 0)
        at++;
    c->accounts = state_widen(c->accounts, c->n_accounts++, sizeof *c->accounts, at);
    c->accounts[at] = (struct compute_account){.key = *key};
    return &c->accounts[at];
}

/* --- snapshots -------------------------------------------------------------------------------- */

void compute_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct compute *c = COMPUTE_OF(m);
    struct compute_entry *entries = mk_alloc((c->n_entries + 1) * sizeof *entries);
    struct compute_state s = {c->progress, {entries, c->n_entries}, {c->accounts, c->n_accounts}};
    struct mk_buf book = {0};

    for (size_t i = 0; i < c->n_entries; i++)
        entries[i] = *c->entries[i];
    mk_evidence_book_snapshot(&c->book, &book);
    s.book = mk_buf_bytes(&book);
    mk_encode(out, &compute_state_type, &s);
    mk_buf_done(&book);
    mk_free(entries);
}

static void state_release(struct compute *c)
{
    for (size_t i = 0; i < c->n_entries; i++)
        mk_free(c->entries[i]);
    mk_free(c->entries);
    mk_free(c->by_id);
    mk_free(c->accounts);
    mk_evidence_book_done(&c->book);
}

static int state_load(struct compute *c, const struct compute_state *s, struct mk_fault *reterr)
{
    c->progress = s->progress;
    c->n_accounts = s->accounts.n;
    if (c->n_accounts > 0)
        c->accounts = mk_memdup(s->accounts.v, c->n_accounts * sizeof *c->accounts);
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
    struct compute next = {*m, c->content, .next_expiry = UINT64_MAX};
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
