/* fork.c - see fork.h. */
#include "state/fork.h"
#include "collections/trim.h"
#include "state/state_int.h"

/* The index of the last commit that is not a retirement marker. */
static uint64_t fork_last_index(const struct mk_surface *s)
{
    return s->index - (s->retired ? 1 : 0);
}

/* Releases up to 0.4.0 let the marker displace older commits, and a snapshot needs the last one. */
static int fork_check_history(const struct mk_state *s, uint64_t emptied, struct mk_fault *reterr)
{
    for (unsigned i = 0; i < mk_surfaces_live(&s->surfaces); i++) {
        const struct mk_surface *x = &s->surfaces.v[i];

        if ((emptied >> i & 1) == 0 && fork_last_index(x) > 0 &&
            fork_last_index(x) < mk_surface_oldest(x))
            return mk_fault(reterr, MK_ERETIRED,
                            "this copy of %s retains only its retirement marker; use a backup from "
                            "before the retirement",
                            x->spec->name);
    }
    return 0;
}

/* The retained commits are chained again, since a chain starts from its deployment's id. */
static void fork_move_surface(struct mk_surface *to, struct mk_surface *from)
{
    const struct mk_trie empty = to->map;
    struct mk_commit c;

    to->map = from->map;
    from->map = empty;
    mk_view_rebuild(&to->view);
    to->versions_from = from->versions_from;
    to->index = mk_surface_oldest(from) - 1;
    while (to->index < fork_last_index(from) &&
           mk_surface_commit_at(from, to->index + 1, &c) == 0) {
        if (c.erased != NULL)
            mk_surface_commit_erased(to, c.erased, c.size);
        else
            mk_surface_commit(to, &c.digest, c.payload);
    }
    to->erasures = from->erasures;
    from->erasures = (struct mk_erasures){.highest = 0};
    MK_ASSERT(to->index == fork_last_index(from));
}

static void fork_surfaces(struct mk_state *s, uint64_t emptied)
{
    const struct mk_machine_ops *ops = s->machine->ops;
    struct mk_surfaces old = s->surfaces;

    mk_surfaces_init(&s->surfaces, ops->surfaces, ops->n_surfaces, &s->stable_id, &s->deployment);
    mk_surfaces_retain(&s->surfaces, &s->retain, &s->time_ms);
    if (old.trims)
        mk_surfaces_allow_trimming(&s->surfaces);
    s->surfaces.versioned = old.versioned;
    s->surfaces.dormant = old.dormant;
    s->surfaces.erased_at = old.erased_at;
    for (unsigned i = 0; i < mk_surfaces_live(&old); i++) {
        if ((emptied >> i & 1) == 0)
            fork_move_surface(&s->surfaces.v[i], &old.v[i]);
    }
    mk_surfaces_done(&old);
}

int mk_state_fork(struct mk_state *s, const struct mk_fork_options *o, struct mk_fault *reterr)
{
    const uint64_t seed = s->sessions.table.seed;
    struct mk_buf founding = {0};
    int rv = fork_check_history(s, o->emptied, reterr);

    if (rv != 0)
        return rv;
    mk_buf_done(&s->retirement.marker);
    mk_buf_done(&s->retirement.fixed);
    s->retirement = (struct mk_retirement){0};
    (void)mk_ancestry_restore(s, MK_BYTES(NULL, 0)); /* no bytes are an empty ancestry */
    s->deployment = o->founding.deployment;
    s->stable_id = o->stable_id;
    s->index = mk_max(s->index, 2); /* a log starts with its configuration and its Founding */
    s->trust = (struct mk_trust){0};
    s->raised = 0;
    s->untrusted_log = false;
    s->log = MK_ZERO_ID;
    s->n_handovers = 0;
    mk_access_fork(&s->access);
    mk_buf_clear(&s->corrections);
    mk_sessions_done(&s->sessions);
    mk_sessions_init(&s->sessions, seed);
    mk_writes_done(s);
    s->writes = (struct mk_writes){0};
    mk_writes_init(s);
    mk_rosters_init(s, &o->founding.roster);
    mk_rosters_reset(s);
    mk_encode(&founding, &mk_founding_type, &o->founding);
    rv = mk_state_found(s, mk_buf_bytes(&founding));
    MK_ASSERT(rv == 0);
    mk_buf_done(&founding);
    mk_rosters_founded(s);
    fork_surfaces(s, o->emptied);
    return 0;
}
