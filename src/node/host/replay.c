/* replay.c - see replay.h: a read-only store, a state, nothing else.
 *
 * Entries are committed or will be replaced; whatever is stored is applied in order. If a run does
 * not finish and the log has not skipped it, a second pass ends before that entry. */
#include "node/host/replay_skips.h"
#include "node/proof/inquiry.h"
#include "group/files/offline.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/record.h"
#include "group/raft/fork.h"
#include "group/simplex/driver.h"
#include "state/requests.h"
#include "state/image.h"
#include "state/statements.h"
#include "store/snap_source.h"
#include "group/admin/described.h"
#include "group/core/written.h"
#include "base/assert.h"
#include "base/protocol.h"
#include "consensus/consensus.h"
#include "env/env.h"
#include "node/host/freed.h"
#include "state/retirement.h"
#include "state/revision.h"
#include "store/store.h"
#include <internal/trial.h>
#include <mosaik/cause.h>
#include <mosaik/replay.h>

#include <inttypes.h>
#include <string.h>

#define HASHED_PER_ENTRY (64u << 10)       /* bytes of state, on average */
#define REPLAY_PASSES_MAX MK_RUN_NOTES_MAX /* each further pass has learnt of one more run */

/** The commits of one surface that the log and its snapshot's history hold. */
struct made {
    uint64_t first; /* index of v[0] */
    struct mk_id *v;
    size_t n, cap;
};

/** The same as a run (dossier.h), or the entries. */
struct walked {
    struct mk_run run;
    struct mk_buf links;
};

struct mk_replay {
    struct mk_env *env;
    struct mk_id stable_id, deployment;
    struct made made[MK_SURFACES_MAX];
    struct walked commits[MK_SURFACES_MAX], entries;
    struct mk_buf conflicts; /* see mk_replay_conflicts() */
    struct mk_replay_cite *cites;
    size_t n_cites, cap_cites;
    struct mk_store *store;
    struct mk_store_group *group;
    struct mk_state *state;
    struct mk_store_state stored;
    uint64_t last_entry; /* the store has Simplex's records after it */
    uint64_t began;      /* index of the snapshot it began with */
    uint64_t until;      /* the first entry that is left out */
    struct mk_buf blank; /* the state before the first entry, if it may be needed again */
    struct mk_replay_skips skips;
    struct mk_recorded_result signed_result; /* the member's last; index 0: none */
    bool contradicts;                        /* that result */
    struct mk_replay_step *steps;
    size_t n_steps, cap_steps;
    uint64_t state_bytes; /* when it was last hashed */
    struct mk_fault *reterr;
};

static int replay_fill(void *arg, struct mk_bytes chunk, struct mk_fault *reterr)
{
    return mk_filling_put(arg, chunk, reterr);
}

static void replay_walk_commits(struct walked *w, const struct mk_surface *s)
{
    uint64_t at = w->run.index + w->links.n / sizeof(struct mk_chain_link);
    struct mk_commit c;

    if (w->links.n == 0 || at + 1 < mk_surface_oldest(s)) {
        at = mk_surface_oldest(s) - 1;
        w->run = (struct mk_run){s->id, at};
        (void)mk_surface_hash_at(s, at, &w->run.hash);
        mk_buf_clear(&w->links);
    }
    while (at < s->index && mk_surface_commit_at(s, ++at, &c) == 0)
        mk_buf_put(&w->links, &(struct mk_chain_link){c.digest, mk_commit_payload_hash(&c)},
                   sizeof(struct mk_chain_link));
}

/* e was applied, and the log hash was `before`. */
static void replay_walk_entry(struct mk_replay *r, const struct mk_store_entry *e,
                              const struct mk_id *before)
{
    struct mk_chain_link link = {0};

    /* At the change that brings the trust, the chain begins with the state hash. */
    if (!mk_state_tolerates_liars(r->state) || (e->index > 1 && mk_id_is_zero(before)))
        return;
    if (r->entries.links.n == 0)
        r->entries.run = (struct mk_run){mk_log_surface(), e->index - 1, *before};
    if (e->index <= r->entries.run.index + r->entries.links.n / sizeof link)
        return; /* an earlier pass has come this far */
    if (e->type == MK_ENTRY_COMMAND)
        link.payload = mk_hash(e->bytes);
    mk_buf_put(&r->entries.links, &link, sizeof link);
}

static void replay_read_conflicts(struct mk_replay *r, struct mk_env *e, const struct mk_id *of)
{
    struct mk_buf file = {0};

    for (unsigned i = 0; i < 2 * MK_CONFLICTS_MAX; i++) {
        mk_buf_clear(&file);
        if (mk_conflicts_read(e, &file, of, i / 2, i % 2 != 0, NULL) != 0)
            continue;
        mk_buf_put_u32le(&r->conflicts, (uint32_t)file.n);
        mk_buf_put(&r->conflicts, file.p, file.n);
    }
    mk_buf_done(&file);
}

/** Notes the commits of every surface that were not noted yet. */
static void replay_note_made(struct mk_replay *r)
{
    const struct mk_surfaces *s = mk_state_surfaces(r->state);

    for (unsigned i = 0; i < mk_state_n_signed(r->state); i++)
        replay_walk_commits(&r->commits[i], mk_state_surface(r->state, i));
    for (unsigned i = 0; i < s->n; i++) {
        const struct mk_surface *x = &s->v[i];
        struct made *m = &r->made[i];

        if (m->n == 0)
            m->first = mk_surface_oldest(x);
        for (uint64_t at = m->first + m->n; at <= x->index; at++) {
            struct mk_id hash;

            if (m->n == m->cap) {
                m->cap = m->cap == 0 ? 64 : 2 * m->cap;
                m->v = mk_realloc(m->v, m->cap * sizeof *m->v);
            }
            hash = mk_surface_hash_at(x, at, &hash) == 0 ? hash : MK_ZERO_ID;
            m->v[m->n++] = hash;
        }
    }
}

static void replay_note_cites(struct mk_replay *r, uint64_t entry, const struct mk_applied *a)
{
    for (unsigned i = 0; i < a->n_cited; i++) {
        struct mk_replay_cite *c;

        if (r->n_cites == r->cap_cites) {
            r->cap_cites = r->cap_cites == 0 ? 64 : 2 * r->cap_cites;
            r->cites = mk_realloc(r->cites, r->cap_cites * sizeof *r->cites);
        }
        c = &r->cites[r->n_cites++];
        *c = (struct mk_replay_cite){
            .entry = entry, .pointer = a->cited[i].pointer, .resolved = a->cited[i].resolved};
        memcpy(c->why, a->cited[i].why, sizeof c->why);
    }
}

static int replay_begin_with_snapshot(struct mk_replay *r)
{
    struct mk_snap_source file = mk_snap_source_of(r->group, r->stored.snapshot_index);
    struct mk_filling *f = mk_state_fill(r->state);
    int rv =
        mk_snap_each(r->group, r->stored.snapshot_index, MK_SNAP_MAX, replay_fill, f, r->reterr);

    r->began = r->stored.snapshot_index;
    if (rv == 0)
        rv = mk_filling_take(f, r->state, &file.source, r->reterr);
    else
        mk_filling_free(f);
    mk_snap_source_done(&file);
    if (rv == MK_ENOTFOUND)
        rv = mk_fault(r->reterr, MK_ECORRUPT, "the snapshot of entry %" PRIu64 ": it is missing",
                      r->stored.snapshot_index);
    return rv;
}

/* A large state is hashed less often, or a replay would take hours. The distances are powers of
 * two, so members that began at different snapshots still hash at the same indexes. */
static struct mk_id replay_state_hash(struct mk_replay *r, uint64_t index)
{
    uint64_t every = MK_REPLAY_STATE_EVERY;

    while (r->state_bytes / every > HASHED_PER_ENTRY)
        every *= 2;
    return index % every == 0 ? mk_image_hash(r->state, &r->state_bytes) : MK_ZERO_ID;
}

static bool replay_states_differ(const struct mk_replay_step *x, const struct mk_replay_step *y)
{
    return !mk_id_is_zero(&x->state) && !mk_id_is_zero(&y->state) &&
           !mk_id_eq(&x->state, &y->state);
}

static void replay_note_step(struct mk_replay *r, const struct mk_store_entry *e)
{
    if (r->n_steps == r->cap_steps) {
        r->cap_steps = r->cap_steps == 0 ? 256 : 2 * r->cap_steps;
        r->steps = mk_realloc(r->steps, r->cap_steps * sizeof *r->steps);
    }
    r->steps[r->n_steps++] = (struct mk_replay_step){
        .index = e->index,
        .term = e->term,
        .hash = mk_surfaces_hash(mk_state_surfaces(r->state)),
        .state = replay_state_hash(r, e->index),
    };
}

static int replay_apply_entry(void *arg, const struct mk_store_entry *e)
{
    struct mk_replay *r = arg;
    const struct mk_id before = *mk_state_log_hash(r->state);
    struct mk_applied a;

    if (e->index <= mk_state_index(r->state))
        return 0; /* kept behind the snapshot, for followers */
    if (e->type == MK_SX_RECORD)
        return 0;
    r->last_entry = e->index;
    if (e->index >= r->until)
        return 0;
    if (mk_state_log_is_untrusted(r->state) && !mk_written_by_simplex(r->group))
        return 0; /* what Raft has logged after the switch is void */
    if (e->index != mk_state_index(r->state) + 1)
        return mk_fault(r->reterr, MK_ECORRUPT, "entry %" PRIu64 " is missing",
                        mk_state_index(r->state) + 1);
    if (e->type == MK_ENTRY_COMMAND) {
        mk_replay_skips_foresee(&r->skips, r->state);
        mk_state_apply(r->state, e->index, e->bytes, &a);
        if (a.beyond != NULL)
            return mk_fault_from(r->reterr, MK_ENOTSUP, mk_state_beyond(r->state),
                                 "entry %" PRIu64 ": %s", e->index, a.beyond);
        mk_replay_skips_applied(&r->skips, r->state);
        replay_note_made(r);
        replay_note_cites(r, e->index, &a);
        for (unsigned i = 0; i < a.n_commands; i++)
            replay_note_cites(r, e->index, &a.commands[i]);
    } else {
        mk_state_skip(r->state, e->index);
    }
    replay_walk_entry(r, e, &before);
    replay_note_step(r, e);
    r->contradicts |=
        !mk_state_in_doubt(r->state) && mk_recorded_result_differs(&r->signed_result, r->state);
    return 0;
}

static int replay_pass(struct mk_replay *r, bool again)
{
    int rv = 0;

    if (r->stored.snapshot_index > 0)
        rv = replay_begin_with_snapshot(r);
    else if (again)
        rv = mk_state_restore(r->state, mk_buf_bytes(&r->blank), r->reterr);
    else if (mk_state_skips_inputs(r->state))
        mk_state_snapshot(r->state, &r->blank);
    if (rv != 0)
        return rv;
    r->n_steps = r->n_cites = 0;
    r->contradicts = false;
    for (unsigned i = 0; i < MK_SURFACES_MAX; i++) {
        r->made[i].n = 0;
        mk_buf_clear(&r->commits[i].links);
    }
    mk_replay_skips_begin(&r->skips, r->state);
    replay_note_made(r);
    return mk_store_each_entry(r->group, replay_apply_entry, r);
}

/* A skip whose decision is among the entries that were left out is decided all the same. */
static const struct mk_doubt *replay_open_doubt(const struct mk_replay *r)
{
    const struct mk_doubt *d;

    for (size_t i = 0; (d = mk_state_doubt(r->state, i)) != NULL; i++)
        if (d->foreseen == 0)
            break;
    return d;
}

static int replay_passes(struct mk_replay *r)
{
    mk_replay_skips_open(&r->skips, r->group, r->state, r->signed_result.index);
    r->until = UINT64_MAX;
    for (unsigned pass = 0; pass < REPLAY_PASSES_MAX; pass++) {
        int rv = replay_pass(r, /* again= */ pass > 0);
        const struct mk_doubt *d = rv == 0 ? replay_open_doubt(r) : NULL;

        if (d != NULL) {
            r->until = d->place.index;
            rv = mk_replay_skips_give_up(&r->skips, r->state, &d->place, r->reterr);
            mk_json_u64(r->skips.undecided, "left_out", r->last_entry + 1 - r->until);
        }
        if (rv != 0 || (d == NULL && !mk_state_must_rewind(r->state)))
            return rv;
    }
    return mk_fault(r->reterr, MK_ECORRUPT,
                    "the votes to skip entry %" PRIu64 " do not fit the entries before them",
                    mk_state_doubt_index(r->state));
}

static void replay_read_signed_result(struct mk_replay *r)
{
    struct mk_recorded_result x;
    struct mk_arena none = {0};
    struct mk_bytes pc;

    if (mk_store_get(r->group, &pc, FACT_SIGNED) == 0 &&
        mk_decode(&x, &mk_recorded_result_type, pc, &none, NULL) == 0)
        r->signed_result = (struct mk_recorded_result){x.index, x.result, x.with_receipts};
}

static int replay_run(struct mk_replay *r, struct mk_env *e, const struct mk_replay_options *o)
{
    struct mk_store_options so = {.read_only = true};
    int rv = mk_store_open(e, &r->store, &so, r->reterr);

    if (rv != 0)
        return rv;
    if (mk_store_has_deleted(r->store, &o->deployment))
        return mk_fault_for(r->reterr, MK_ENOTFOUND, MK_CAUSE_FREED, MK_PHRASE_FREED);
    r->group = mk_store_find(r->store, &o->deployment);
    if (r->group != NULL)
        mk_store_state(r->group, &r->stored);
    if (r->group != NULL &&
        mk_store_damage(r->group)[0] != 0) /* then none of its entries is read */
        return mk_fault(r->reterr, MK_ECORRUPT, "%s", mk_store_damage(r->group));
    if (r->group == NULL || (r->stored.last_index == 0 && r->stored.snapshot_index == 0))
        return mk_fault(r->reterr, MK_ENOTFOUND, "nothing of this component is stored here");
    rv = mk_described_check(r->group, o->machine, NULL, r->reterr);
    if (rv == 0)
        rv = mk_written_check(r->group, o->machine->ops, r->reterr);
    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    replay_read_conflicts(r, e, &o->deployment);
    replay_read_signed_result(r);
    return replay_passes(r);
}

int mk_replay_open(struct mk_env *e, struct mk_replay **ret, const struct mk_replay_options *o,
                   struct mk_fault *reterr)
{
    struct mk_replay *r = mk_alloc(sizeof *r);
    struct mk_state_options so = {.deployment = o->deployment,
                                  .stable_id = o->stable_id,
                                  .roster = o->roster,
                                  .trust = o->trust,
                                  .acl = o->acl,
                                  .only_replays = true,
                                  .machine = o->machine};
    int rv;

    r->reterr = reterr;
    r->env = e;
    r->stable_id = o->stable_id;
    r->deployment = o->deployment;
    r->state = mk_state_new(&so);
    rv = replay_run(r, e, o);
    if (r->group != NULL)
        mk_store_forget(r->group);
    r->reterr = NULL;
    if (rv != 0) {
        mk_replay_close(r);
        return rv;
    }
    *ret = r;
    return 0;
}

void mk_replay_close(struct mk_replay *r)
{
    if (r == NULL)
        return;
    mk_state_free(r->state);
    mk_store_close(r->store, NULL, NULL);
    mk_free(r->steps);
    for (unsigned i = 0; i < MK_SURFACES_MAX; i++) {
        mk_free(r->made[i].v);
        mk_buf_done(&r->commits[i].links);
    }
    mk_buf_done(&r->entries.links);
    mk_buf_done(&r->conflicts);
    mk_buf_done(&r->blank);
    mk_replay_skips_done(&r->skips);
    mk_free(r->cites);
    mk_free(r);
}

const struct mk_surfaces *mk_replay_content(struct mk_replay *r)
{
    return mk_state_surfaces(r->state);
}

void mk_replay_position(struct mk_replay *r, uint64_t *ret_index, struct mk_id *ret_state)
{
    *ret_index = mk_state_index(r->state);
    *ret_state = mk_image_hash(r->state, &r->state_bytes);
}

int mk_replay_fork(struct mk_replay *r, struct mk_env *e, const struct mk_fork_options *o,
                   struct mk_fault *reterr)
{
    struct mk_stored_files unread;
    const int rv = mk_files_visit(r->state, o->ret_files != NULL ? o->ret_files : &unread,
                                  (struct mk_file_place){r->env, &r->deployment},
                                  (struct mk_file_place){e, &o->founding.deployment}, o->emptied);

    if (rv != 0)
        return mk_fault(reterr, rv, "its files cannot be copied: %s", mk_strerror(rv));
    return mk_fork_store(e, r->state, o, reterr);
}

void mk_replay_check_files(struct mk_replay *r, struct mk_stored_files *ret)
{
    const int rv = mk_files_visit(r->state, ret, (struct mk_file_place){r->env, &r->deployment},
                                  (struct mk_file_place){0}, 0);

    MK_ASSERT(rv == 0);
}

static int replay_append(struct mk_replay *r, struct mk_logged e, struct mk_fault *reterr)
{
    struct mk_buf entry = {0};
    struct mk_applied a;

    mk_buf_put_u8(&entry, 0);
    mk_encode(&entry, &mk_logged_type, &e);
    mk_state_apply(r->state, mk_state_index(r->state) + 1, mk_buf_bytes(&entry), &a);
    mk_buf_done(&entry);
    if (a.beyond == NULL && !a.refused)
        return 0;
    return mk_fault(reterr, MK_EREFUSED, "%s", a.beyond != NULL ? a.beyond : "it did not begin");
}

int mk_replay_revise(struct mk_replay *r, struct mk_fault *reterr)
{
    const struct mk_machine *m = mk_state_own_machine(r->state);
    const struct mk_revise next = {mk_str_of(m->ops->name), (uint16_t)(m->revision + 1)};
    int rv = 0;

    MK_ASSERT(m->revision < m->ops->revision);
    mk_state_begin_trial(r->state);
    for (unsigned level = mk_state_level(r->state) + 1u; rv == 0 && level <= MK_PROTOCOL_REVISIONS;
         level++)
        rv = replay_append(r, (struct mk_logged){mk_logged_Level, .u.level = {(uint16_t)level}},
                           reterr);
    if (rv != 0)
        return rv;
    return replay_append(r, (struct mk_logged){mk_logged_Revise, .u.revise = next}, reterr);
}

uint64_t mk_replay_contradicted(const struct mk_replay *r)
{
    return r->contradicts ? r->signed_result.index : 0;
}

uint64_t mk_replay_snapshot(const struct mk_replay *r)
{
    return r->began;
}

size_t mk_replay_steps(const struct mk_replay *r, const struct mk_replay_step **ret)
{
    *ret = r->steps;
    return r->n_steps;
}

unsigned mk_replay_surfaces(const struct mk_replay *r)
{
    return mk_surfaces_live(mk_state_surfaces(r->state));
}

void mk_replay_surface(struct mk_replay *r, struct mk_replay_surface *ret, unsigned i)
{
    const struct mk_surface *s;
    struct mk_head head;

    MK_ASSERT(i < mk_replay_surfaces(r));
    s = &mk_state_surfaces(r->state)->v[i];
    mk_state_head(r->state, i, &head);
    *ret = (struct mk_replay_surface){.kind = mk_surface_kind_name(s->spec->kind),
                                      .name = s->spec->name,
                                      .index = head.index,
                                      .commit = head.commit,
                                      .state = head.state};
}

json_t *mk_replay_skipped(const struct mk_replay *r)
{
    return r->skips.skipped;
}

json_t *mk_replay_undecided(const struct mk_replay *r)
{
    return r->skips.undecided;
}

/* The last entry that both logs have; 0: there is none. */
static uint64_t replay_last_shared(const struct mk_replay *a, const struct mk_replay *b)
{
    for (size_t i = a->n_steps; i > 0; i--) {
        const struct mk_replay_step *x = &a->steps[i - 1];

        if (x->index > b->began && x->index - b->began <= b->n_steps &&
            b->steps[x->index - b->began - 1].term == x->term)
            return x->index;
    }
    return 0;
}

bool mk_replay_differ(const struct mk_replay *a, const struct mk_replay *b,
                      struct mk_replay_step *ret_a, struct mk_replay_step *ret_b)
{
    /* A log that ends before a decision may have run the input that the other one skips. */
    const uint64_t shared = replay_last_shared(a, b);
    const uint64_t end = mk_min(mk_replay_skips_beyond(&a->skips, shared),
                                mk_replay_skips_beyond(&b->skips, shared));
    size_t i = 0, k = 0;

    while (i < a->n_steps && k < b->n_steps && a->steps[i].index < end) {
        const struct mk_replay_step *x = &a->steps[i], *y = &b->steps[k];

        i += x->index <= y->index;
        k += y->index <= x->index;
        if (x->index != y->index || x->term != y->term ||
            (mk_id_eq(&x->hash, &y->hash) && !replay_states_differ(x, y)))
            continue; /* another term: one of the two was never committed */
        *ret_a = *x;
        *ret_b = *y;
        return true;
    }
    return false;
}

struct mk_bytes mk_replay_marker(const struct mk_replay *r)
{
    return mk_state_marker(r->state);
}

size_t mk_replay_cites(const struct mk_replay *r, const struct mk_replay_cite **ret)
{
    *ret = r->cites;
    return r->n_cites;
}

const struct mk_id *mk_replay_stable_id(const struct mk_replay *r)
{
    return &r->stable_id;
}

int mk_replay_commit(const struct mk_replay *r, struct mk_id *ret, const struct mk_id *surface,
                     uint64_t index)
{
    const struct mk_surfaces *s = mk_state_surfaces(r->state);

    for (unsigned i = 0; i < s->n; i++) {
        const struct made *m = &r->made[i];

        if (mk_id_eq(&s->v[i].id, surface) && index >= m->first && index - m->first < m->n &&
            !mk_id_is_zero(&m->v[index - m->first])) {
            *ret = m->v[index - m->first];
            return 0;
        }
    }
    return MK_ENOTFOUND;
}

int mk_replay_find(const struct mk_replay *r, const struct mk_id *surface,
                   const struct mk_id *commit, uint64_t *ret_index)
{
    const struct mk_surfaces *s = mk_state_surfaces(r->state);

    for (unsigned i = 0; i < s->n; i++) {
        const struct made *m = &r->made[i];

        if (!mk_id_eq(&s->v[i].id, surface))
            continue;
        for (size_t k = 0; k < m->n; k++)
            if (mk_id_eq(&m->v[k], commit)) {
                *ret_index = m->first + k;
                return 0;
            }
        if (m->first <= 1)
            return MK_ENOTFOUND;
        *ret_index = m->first;
        return MK_ESTALE;
    }
    return MK_EINVALID;
}

struct mk_bytes mk_replay_conflicts(const struct mk_replay *r)
{
    return mk_buf_bytes(&r->conflicts);
}

static struct mk_dossier_chain replay_chain(const struct mk_replay *r, struct mk_arena *arena)
{
    uint64_t epochs = mk_state_roster(r->state)->epoch;
    struct mk_roster_change *v = mk_arena_take(arena, epochs * sizeof *v);
    struct mk_buf pc = {0};
    size_t n = 0;

    for (uint64_t epoch = 2; epoch <= epochs; epoch++) {
        const struct mk_roster_change *c = mk_state_change(r->state, epoch);

        if (c == NULL)
            continue;
        mk_buf_clear(&pc);
        mk_encode(&pc, &mk_roster_change_type, c);
        n += mk_decode(&v[n], &mk_roster_change_type, mk_arena_bytes(arena, mk_buf_bytes(&pc)),
                       arena, NULL) == 0;
    }
    mk_buf_done(&pc);
    return (struct mk_dossier_chain){v, n};
}

struct mk_dossier mk_replay_dossier(const struct mk_replay *r, struct mk_arena *arena)
{
    struct mk_dossier d = mk_testimony_stored(r->group, arena);
    struct mk_run *v = mk_arena_take(arena, (MK_SURFACES_MAX + 1) * sizeof *v);
    size_t n = 0;

    for (unsigned i = 0; i <= MK_SURFACES_MAX; i++) {
        const struct walked *w = i < MK_SURFACES_MAX ? &r->commits[i] : &r->entries;

        if (w->links.n == 0)
            continue;
        v[n] = w->run;
        v[n++].links = (struct mk_run_links){mk_arena_copy(arena, w->links.p, w->links.n),
                                             w->links.n / sizeof(struct mk_chain_link)};
    }
    d.runs = (struct mk_runs){v, n};
    d.chain = replay_chain(r, arena);
    return d;
}
