/* jobs.c - the requests that Compute's machine keeps, and the passing of time (state.h).
 *
 * Nothing here walks all requests to serve a command. Each question has an index, and every change
 * of an entry takes it out of them before and puts it back afterwards. */
#include "compute/state.h"

#include <string.h>

#define JOBS_RECORD_DEPTH 4u /* the newest grants between two parties that count */
#define JOBS_DISTRUST_MS COA_DAY_MS

#define COMPUTE_PLACE_TABLE(F, S)                          \
    F(S, mk_b16, owner) /* the start of a key or a hash */ \
    F(S, mk_b16, time)  /* big-endian */                   \
    F(S, mk_id, id)
MK_STRUCT_DECLARE(compute_place, COMPUTE_PLACE_TABLE)
MK_STRUCT_DEFINE(compute_place, "ComputePlace", COMPUTE_PLACE_TABLE)
MK_STRUCT_DEFINE(compute_entry, "ComputeEntry", COMPUTE_ENTRY_TABLE)
MK_STRUCT_DEFINE(compute_waiting, "ComputeWaiting", COMPUTE_WAITING_TABLE)

void compute_jobs_init(struct compute *c)
{
    c->entries = (struct coa_table){&compute_entry_type, COA_KEY_SIZE(compute_entry, job.id)};
    c->waiting = (struct coa_table){&compute_waiting_type, COA_KEY_SIZE(compute_waiting, id)};
    for (unsigned i = 0; i < COMPUTE_INDEXES; i++)
        c->indexes[i] = (struct coa_table){&compute_place_type, COA_KEY_SIZE(compute_place, id)};
}

static void jobs_clear_indexes(struct compute *c)
{
    coa_table_clear(&c->waiting);
    for (unsigned i = 0; i < COMPUTE_INDEXES; i++)
        coa_table_clear(&c->indexes[i]);
    c->n_open = 0;
}

void compute_jobs_clear(struct compute *c)
{
    coa_table_clear(&c->entries);
    jobs_clear_indexes(c);
}

struct compute_entry *compute_entry_of(const struct compute *c, const struct mk_id *id)
{
    return coa_table_find(&c->entries, id);
}

/* --- indexes ---------------------------------------------------------------------------------- */

/* A request whose deadline has passed cannot be replayed, so it is safe to forget. */
static bool jobs_is_live(const struct compute *c, const struct compute_job *job)
{
    return job->deadline >= c->progress.now || job->phase == compute_phase_Granted ||
           job->phase == compute_phase_Open;
}

static uint64_t jobs_change_at(const struct compute_job *job)
{
    return job->phase == compute_phase_Granted ? job->valid_to : mk_add_sat(job->deadline, 1);
}

static struct mk_id jobs_parties(const struct mk_peer *requester, const struct mk_peer *provider)
{
    const struct mk_peer both[] = {*requester, *provider};

    return mk_hash(MK_BYTES(both, sizeof both));
}

/* owner has at least 16 bytes. */
static struct compute_place jobs_place(const void *owner, uint64_t time, const struct mk_id *id)
{
    struct compute_place place = {.id = *id};

    memcpy(&place.owner, owner, sizeof place.owner);
    for (unsigned i = 0; i < sizeof time; i++)
        place.time.b[i] = (uint8_t)(time >> (8 * (sizeof time - 1 - i)));
    return place;
}

/* Puts the entry into the indexes that it belongs in, or takes it out of all. */
static void jobs_index(struct compute *c, const struct compute_entry *e, bool present)
{
    const struct compute_job *job = &e->job;
    const struct mk_id parties = jobs_parties(&e->requester, &job->provider_key);
    const bool live = jobs_is_live(c, job), granted = job->phase >= compute_phase_Granted;
    const struct {
        bool belongs;
        const void *owner;
        uint64_t time;
    } rows[COMPUTE_INDEXES] = {
        [COMPUTE_BY_CHANGE] = {live, &MK_ZERO_ID, jobs_change_at(job)},
        [COMPUTE_BY_REQUESTER] = {live, &e->requester, job->deadline},
        [COMPUTE_BY_END] = {!live, &MK_ZERO_ID, mk_max(job->deadline, job->valid_to)},
        [COMPUTE_BY_PROVIDER] = {granted && job->phase != compute_phase_Closed, &job->provider_key,
                                 job->valid_from},
        [COMPUTE_BY_PARTIES] = {granted, &parties, job->valid_from},
    };

    for (unsigned i = 0; i < COMPUTE_INDEXES; i++) {
        const struct compute_place place = jobs_place(rows[i].owner, rows[i].time, &job->id);

        if (!present)
            coa_table_remove(&c->indexes[i], &place);
        else if (rows[i].belongs)
            coa_table_put(&c->indexes[i], &place);
    }
}

static struct compute_entry *jobs_at(const struct compute *c, enum compute_index index, size_t i)
{
    return compute_entry_of(c, &((struct compute_place *)coa_table_at(&c->indexes[index], i))->id);
}

static struct coa_range jobs_owned(const struct compute *c, enum compute_index index,
                                   const void *owner)
{
    return coa_table_range(&c->indexes[index], owner, sizeof(struct mk_b16));
}

static void jobs_enter(struct compute *c, const struct compute_entry *e,
                       const struct compute_needs *needs)
{
    jobs_index(c, e, /* present= */ true);
    if (e->job.phase == compute_phase_Open)
        coa_table_put(&c->waiting, &(struct compute_waiting){e->requester, e->job.id, *needs});
    c->n_open = c->waiting.n;
}

void compute_entry_put(struct compute *c, const struct compute_entry *e,
                       const struct compute_needs *needs)
{
    jobs_enter(c, coa_table_put(&c->entries, e), needs);
}

/* --- room ------------------------------------------------------------------------------------- */

static struct mk_cap jobs_open_cap(const struct compute *c)
{
    return (struct mk_cap){"open_requests",
                           c->n_open,
                           COMPUTE_OPEN_MAX,
                           .remedy = "end some with `compute withdraw`",
                           .holders = coa_table_holders,
                           .of = &c->waiting};
}

static void jobs_live_holders(const void *of, struct mk_holders *io)
{
    const struct compute *c = of;
    const struct coa_table *live = &c->indexes[COMPUTE_BY_REQUESTER];

    for (struct coa_range own = {0}; own.end < live->n;) {
        own = jobs_owned(c, COMPUTE_BY_REQUESTER, coa_table_at(live, own.end));
        mk_holders_put(io, &jobs_at(c, COMPUTE_BY_REQUESTER, own.first)->requester,
                       own.end - own.first);
    }
}

static struct mk_cap jobs_live_cap(const struct compute *c)
{
    return (struct mk_cap){"live_requests",
                           c->indexes[COMPUTE_BY_CHANGE].n,
                           COMPUTE_JOBS_MAX,
                           .remedy = "wait for grants to end and deadlines to pass",
                           .holders = jobs_live_holders,
                           .of = c};
}

void compute_jobs_caps(const struct compute *c, struct mk_caps *io)
{
    mk_caps_put(io, jobs_open_cap(c));
    mk_caps_put(io, jobs_live_cap(c));
    mk_caps_put(io,
                (struct mk_cap){"kept_requests", c->entries.n, COMPUTE_JOBS_MAX, .rolls = true});
}

static void jobs_forget(struct compute *c, struct mk_apply *a, const struct compute_entry *e)
{
    jobs_index(c, e, /* present= */ false);
    mk_apply_set(a, COMPUTE_REQUESTS, &e->job.id, NULL);
    mk_apply_set(a, COMPUTE_GRANTS, &e->job.id, NULL);
    coa_table_remove(&c->entries, e);
}

/* Revision 0 has no shares, and forgets in commit order. */
static int jobs_make_room_unshared(struct compute *c, struct mk_apply *a)
{
    const struct compute_entry *e = coa_table_oldest(&c->entries);

    if (c->n_open < COMPUTE_OPEN_MAX && c->entries.n < COMPUTE_JOBS_MAX)
        return 0;
    if (c->n_open >= COMPUTE_OPEN_MAX || c->indexes[COMPUTE_BY_END].n == 0)
        return mk_refuse(a, "full: %zu requests are open of %zu kept; try again later", c->n_open,
                         c->entries.n);
    while (jobs_is_live(c, &e->job))
        e = coa_table_newer(e);
    jobs_forget(c, a, e);
    return 0;
}

int compute_jobs_make_room(struct compute *c, struct mk_apply *a, const struct mk_peer *requester)
{
    const struct coa_range open = coa_table_range(&c->waiting, requester, sizeof *requester),
                           live = jobs_owned(c, COMPUTE_BY_REQUESTER, requester);
    const struct mk_cap open_cap = jobs_open_cap(c), live_cap = jobs_live_cap(c);
    int rv;

    if (c->machine.revision == 0)
        return jobs_make_room_unshared(c, a);
    rv = mk_cap_admit(a, &open_cap, requester, open.end - open.first, 1);
    if (rv == 0)
        rv = mk_cap_admit(a, &live_cap, requester, live.end - live.first, 1);
    if (rv == 0 && c->entries.n >= COMPUTE_JOBS_MAX && c->indexes[COMPUTE_BY_END].n > 0)
        jobs_forget(c, a, jobs_at(c, COMPUTE_BY_END, 0));
    return rv;
}

/* --- changes ---------------------------------------------------------------------------------- */

void compute_job_move(struct compute *c, struct compute_entry *e, compute_phase_d phase)
{
    struct compute_job *job = &e->job;
    struct compute_account *p = compute_account_of(c, &job->provider_key);

    if (p != NULL && phase == compute_phase_Granted) {
        p->held_millicores += job->millicores;
        p->held_ram_mib += job->ram_mib;
    } else if (p != NULL && job->phase == compute_phase_Granted) {
        p->held_millicores -= job->millicores;
        p->held_ram_mib -= job->ram_mib;
        c->progress.changed = true;
    }
    c->progress.granted += phase == compute_phase_Granted;
    c->progress.expired += phase == compute_phase_Expired;
    coa_table_remove(&c->waiting, &(struct compute_waiting){e->requester, job->id});
    c->n_open = c->waiting.n;
    jobs_index(c, e, /* present= */ false);
    job->phase = phase;
    jobs_index(c, e, /* present= */ true);
}

void compute_job_withdraw(struct compute *c, struct mk_apply *a, struct compute_entry *e,
                          bool remember)
{
    if (!remember) {
        jobs_index(c, e, /* present= */ false);
        e->job.deadline = mk_sub_sat(c->progress.now, 1);
    }
    compute_job_move(c, e, compute_phase_Expired);
    mk_apply_set(a, COMPUTE_REQUESTS, &e->job.id, NULL);
}

uint64_t compute_next_change(const struct compute *c)
{
    return c->indexes[COMPUTE_BY_CHANGE].n > 0
               ? jobs_change_at(&jobs_at(c, COMPUTE_BY_CHANGE, 0)->job)
               : UINT64_MAX;
}

void compute_advance(struct compute *c, uint64_t now)
{
    c->progress.now = now;
    while (compute_next_change(c) <= mk_min(now, UINT64_MAX - 1)) {
        struct compute_entry *e = jobs_at(c, COMPUTE_BY_CHANGE, 0);

        if (e->job.phase == compute_phase_Open) {
            compute_job_move(c, e, compute_phase_Expired);
        } else if (e->job.phase == compute_phase_Granted) {
            compute_job_move(c, e, compute_phase_Ended);
        } else { /* it was live only for its deadline */
            jobs_index(c, e, /* present= */ false);
            jobs_index(c, e, /* present= */ true);
        }
    }
}

uint64_t compute_deadline_max(const struct compute *c)
{
    return mk_add_sat(c->progress.now,
                      compute_units(COMPUTE_PATIENCE_MS_MAX, compute_unit_ms(&c->content.clock)));
}

/* Deadlines from before there was a limit are cut to it, or a module that they fill stays full. */
void compute_revised(struct mk_machine *m, struct mk_apply *a)
{
    struct compute *c = COMPUTE_OF(m);

    if (m->revision != 1) /* only that one adds state */
        return;
    jobs_clear_indexes(c);
    for (struct compute_entry *e = coa_table_oldest(&c->entries); e != NULL;
         e = coa_table_newer(e)) {
        struct compute_request request;
        struct mk_bytes stored;

        if (mk_map_get(mk_apply_surfaces(a), COMPUTE_REQUESTS, MK_ID_BYTES(&e->job.id), &stored) ==
                0 &&
            mk_decode(&request, &compute_request_type, stored, NULL, NULL) == 0)
            e->requester = request.requester_key;
        e->job.deadline = mk_min(e->job.deadline, compute_deadline_max(c));
        jobs_enter(c, e, &(struct compute_needs){0});
    }
}

/* --- questions -------------------------------------------------------------------------------- */

bool compute_round_due(const struct compute *c)
{
    return c->progress.changed && c->n_open > 0;
}

size_t compute_jobs_of(const struct compute *c, struct compute_job ret[COMPUTE_REPORT_JOBS_MAX],
                       const struct mk_peer *provider)
{
    const struct coa_range range = jobs_owned(c, COMPUTE_BY_PROVIDER, provider);
    const size_t n = mk_min(range.end - range.first, COMPUTE_REPORT_JOBS_MAX);

    for (size_t i = 0; i < n; i++)
        ret[i] = jobs_at(c, COMPUTE_BY_PROVIDER, range.first + i)->job;
    return n;
}

enum compute_record compute_record_of(const struct compute *c, const struct mk_peer *requester,
                                      const struct mk_peer *provider)
{
    const struct mk_id parties = jobs_parties(requester, provider);
    const struct coa_range range = jobs_owned(c, COMPUTE_BY_PARTIES, &parties);
    const uint64_t distrust = compute_units(JOBS_DISTRUST_MS, compute_unit_ms(&c->content.clock));
    enum compute_record record = COMPUTE_RECORD_CLEAN;

    for (size_t i = range.end; i > range.first && range.end - i < JOBS_RECORD_DEPTH; i--) {
        const struct compute_job *job = &jobs_at(c, COMPUTE_BY_PARTIES, i - 1)->job;
        const uint64_t ended = job->phase == compute_phase_Closed ? job->logged_to : job->valid_to;

        if (job->used.cpu_core_seconds > 0 || job->used.ram_mib_seconds > 0 ||
            job->used.net_bytes > 0)
            return COMPUTE_RECORD_CLEAN;
        if (job->phase == compute_phase_Granted)
            record = COMPUTE_RECORD_PENDING;
        else if (c->progress.now < mk_add_sat(ended, distrust))
            return COMPUTE_RECORD_UNSERVED;
    }
    return record;
}
