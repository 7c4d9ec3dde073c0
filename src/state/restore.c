/* restore.c - replaces a state by an image that has arrived whole (image.h). */
#include "base/protocol.h"
#include "collections/certificate.h"
#include "state/capacity.h"
#include "state/headroom.h"
#include "state/image_int.h"
#include "state/readings.h"
#include "state/revision.h"

struct heads {
    struct mk_surfaces *surfaces; /* that were filled; they get the erasures at once */
    unsigned n;
    uint64_t index[MK_SURFACES_MAX], time_ms[MK_SURFACES_MAX];
};

/* Which protocol the image is of. */
static int restore_get_level(struct mk_state *s, struct mk_reader *in, bool leveled,
                             uint64_t *ret_flags, struct mk_fault *reterr)
{
    uint64_t word = leveled ? mk_read_u64le(in) : MK_PROTOCOL_FIRST, level = word & ~IMAGE_FLAGS;

    *ret_flags = word & IMAGE_FLAGS;
    if (in->failed || level < (leveled ? MK_PROTOCOL_SNAPSHOT_LEVEL : MK_PROTOCOL_FIRST) ||
        level > UINT16_MAX || (*ret_flags != 0 && level < MK_PROTOCOL_TRUST))
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: no protocol");
    if (level > s->newest)
        return mk_fault(reterr, MK_ENOTSUP,
                        "snapshot: the group works at protocol %u; this build knows protocols up "
                        "to %u: upgrade it",
                        (unsigned)level, s->newest);
    s->level = (uint16_t)level;
    return 0;
}

static bool restore_get_carry(struct mk_state *s, struct mk_reader *in, uint64_t flags)
{
    struct mk_bytes ancestry = {0}, fixed = {0};

    if ((flags & (IMAGE_CARRIED | IMAGE_FIXED)) != 0 && s->level < MK_PROTOCOL_CARRY)
        return false;
    if ((flags & IMAGE_CARRIED) != 0 && (ancestry = mk_image_get_part(in)).n == 0)
        return false;
    if ((flags & IMAGE_FIXED) != 0 && (fixed = mk_image_get_part(in)).n == 0)
        return false;
    mk_buf_clear(&s->retirement.fixed);
    if (fixed.n > 0)
        mk_buf_put(&s->retirement.fixed, fixed.p, fixed.n);
    return mk_ancestry_restore(s, ancestry) == 0;
}

static bool restore_get_room(struct mk_state *s, struct mk_reader *in, uint64_t flags)
{
    struct mk_bytes votes = {0}, capacities = {0};

    if (((flags & IMAGE_ROOM) != 0 && (votes = mk_image_get_part(in)).n == 0) ||
        ((flags & IMAGE_CAPACITIES) != 0 && (capacities = mk_image_get_part(in)).n == 0))
        return false;
    return mk_headroom_restore(s, votes) && mk_capacity_restore(s, capacities);
}

static bool restore_get_entropy(struct mk_state *s, struct mk_reader *in, uint64_t flags)
{
    s->entropy = MK_ZERO_ID;
    return (flags & IMAGE_ENTROPY) == 0 ||
           (s->level >= MK_PROTOCOL_CLOSED &&
            mk_decode(&s->entropy, &mk_id_type, mk_image_get_part(in), NULL, NULL) == 0 &&
            !mk_id_is_zero(&s->entropy));
}

static int restore_get_scalars(struct mk_state *s, struct mk_reader *in, uint64_t flags,
                               struct heads *heads)
{
    const bool sealed = (flags & IMAGE_SEALED) != 0;
    struct mk_bytes founding, changes = {0}, handovers = {0}, corrections = {0};

    if (!sealed && mk_trust_tolerates_liars(&s->trust, s->first.epoch))
        return MK_EMALFORMED;
    s->trust = (struct mk_trust){0};
    s->raised = 0;
    s->untrusted_log = (flags & IMAGE_UNTRUSTED) != 0;
    if (s->untrusted_log && (!sealed || s->level < MK_PROTOCOL_STATEMENTS))
        return MK_EMALFORMED;
    s->log = MK_ZERO_ID;
    if (sealed)
        mk_image_get_trust(in, &s->trust, &s->log);
    s->index = mk_read_u64le(in);
    s->time_ms = mk_read_u64le(in);
    if (s->trust.rule > MK_TRUST_TWO_THIRDS || mk_rosters_restore(s, in) != 0 ||
        sealed != mk_state_tolerates_liars(s))
        return MK_EMALFORMED;
    founding = mk_image_get_part(in);
    if (in->failed || (founding.n > 0 && mk_state_found(s, founding) != 0))
        return MK_EMALFORMED;
    s->tally = (struct mk_tally){s->tally.recent, s->tally.ballots};
    if ((flags & IMAGE_TALLY) != 0 &&
        (s->level < MK_PROTOCOL_SKIPS || !mk_tally_restore(&s->tally, mk_image_get_part(in))))
        return MK_EMALFORMED;
    if (((flags & IMAGE_ACCESS) != 0 && (changes = mk_image_get_part(in)).n == 0) ||
        !mk_access_restore(&s->access, changes))
        return MK_EMALFORMED;
    if ((flags & IMAGE_STATEMENTS) != 0 && !mk_statements_restore(s, mk_image_get_part(in)))
        return MK_EMALFORMED;
    if ((flags & IMAGE_HANDED) != 0 && (handovers = mk_image_get_part(in)).n == 0)
        return MK_EMALFORMED;
    if ((flags & IMAGE_CORRECTED) != 0 && (corrections = mk_image_get_part(in)).n == 0)
        return MK_EMALFORMED;
    if (mk_handovers_restore(s, handovers) != 0 || !mk_readings_restore(s, corrections) ||
        !restore_get_carry(s, in, flags))
        return MK_EMALFORMED;
    if (!restore_get_room(s, in, flags))
        return MK_EMALFORMED;
    if ((flags & IMAGE_ERASED) != 0 &&
        (s->level < MK_PROTOCOL_ERASURE ||
         !mk_surfaces_restore_erasures(heads->surfaces, mk_image_get_part(in))))
        return MK_EMALFORMED;
    if (!restore_get_entropy(s, in, flags))
        return MK_EMALFORMED;
    heads->n = mk_revision_surfaces(s->machine);
    if (mk_read_u64le(in) != heads->n)
        return MK_EMALFORMED;
    for (unsigned i = 0; i < heads->n; i++) {
        heads->index[i] = mk_read_u64le(in);
        heads->time_ms[i] = mk_read_u64le(in);
    }
    return in->failed ? MK_EMALFORMED : 0;
}

static int restore_bad_end(struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EMALFORMED, "snapshot: bad end of its first part");
}

/* The first part, while it is read into a state. */
struct first {
    struct mk_state *s;
    bool leveled;
    struct heads heads;
    uint64_t own;  /* bytes that are the machine's */
    uint64_t back; /* and that follow them */
};

static int restore_parse_front(void *arg, struct mk_reader *in, struct mk_fault *reterr)
{
    struct first *x = arg;
    struct mk_state *s = x->s;
    uint64_t seed = s->sessions.table.seed, flags;
    int rv;

    s->founded = false;
    (void)mk_read_bytes(in, IMAGE_HEAD);
    rv = restore_get_level(s, in, x->leveled, &flags, reterr);
    if (rv == 0)
        rv = mk_revisions_restore(s, in, reterr);
    if (rv != 0)
        return rv;
    if (restore_get_scalars(s, in, flags, &x->heads) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: not a state of this component");
    mk_sessions_done(&s->sessions);
    mk_sessions_init(&s->sessions, seed);
    if (!mk_sessions_restore(&s->sessions, in) || !mk_writes_restore(s, in))
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: bad sessions");
    x->own = mk_read_u64le(in);
    return in->failed ? restore_bad_end(reterr) : 0;
}

static int restore_parse_back(void *arg, struct mk_reader *in, struct mk_fault *reterr)
{
    const struct first *x = arg;

    return in->n < x->back || mk_retirement_restore(x->s, in) != 0 ? restore_bad_end(reterr) : 0;
}

/* For a machine without `restore_from`. Its first part was kept, so the window has all of it. */
static int restore_parse_own(void *arg, struct mk_reader *in, struct mk_fault *reterr)
{
    struct mk_machine *m = arg;
    struct mk_bytes own = mk_read_bytes(in, in->n);

    if (m->ops->restore == NULL)
        return own.n == 0 ? 0 : mk_fault(reterr, MK_EMALFORMED, "snapshot: the machine keeps none");
    return m->ops->restore(m, own, reterr);
}

static int restore_take_first(struct first *x, struct mk_source *in, struct mk_fault *reterr)
{
    struct mk_machine *m = x->s->machine;
    int rv = mk_source_parse(in, restore_parse_front, x, reterr);

    if (rv != 0)
        return rv;
    if (x->own > in->left)
        return restore_bad_end(reterr);
    x->back = in->left - x->own;
    in->left = x->own;
    rv = m->ops->restore_from != NULL ? m->ops->restore_from(m, in, reterr)
                                      : mk_source_parse(in, restore_parse_own, m, reterr);
    if (rv != 0)
        return rv;
    if (in->left > 0)
        return restore_bad_end(reterr);
    in->left = x->back;
    return mk_source_parse(in, restore_parse_back, x, reterr);
}

static int restore_take(struct mk_filling *f, struct mk_state *s, struct mk_source *again,
                        struct mk_fault *reterr)
{
    struct mk_source kept = mk_source_of(mk_buf_bytes(&f->first));
    struct mk_source *in = f->first.n == f->whole ? &kept : again;
    struct mk_surfaces_filler *filler = f->filler;
    struct mk_surfaces old = s->surfaces;
    struct first x = {s, f->have_first && mk_image_is_leveled(f->first.p), {&f->surfaces}};
    int rv;

    MK_ASSERT(!f->outline);
    f->filler = NULL;
    rv = mk_surfaces_fill_end(filler, reterr);
    if (rv == 0 && !f->have_first)
        rv = mk_fault(reterr, MK_EMALFORMED, "snapshot: cut short");
    if (rv == 0) {
        in->left = f->whole;
        rv = restore_take_first(&x, in, reterr);
    }
    if (rv == 0 && x.heads.n != mk_surfaces_live(&f->surfaces))
        rv = mk_fault(reterr, MK_EMALFORMED, "snapshot: its surfaces are of another revision");
    if (rv != 0)
        return rv;
    s->surfaces = f->surfaces;
    f->surfaces = old;
    for (unsigned i = 0; i < x.heads.n; i++) {
        s->surfaces.v[i].head_index = x.heads.index[i];
        s->surfaces.v[i].head_time_ms = x.heads.time_ms[i];
        mk_surface_drop_unaccounted(&s->surfaces.v[i]);
    }
    mk_points_complete(s);
    mk_runs_restored(s);
    return 0;
}

int mk_filling_take(struct mk_filling *f, struct mk_state *s, struct mk_source *again,
                    struct mk_fault *reterr)
{
    int rv;

    mk_state_cancel(s);
    rv = restore_take(f, s, again, reterr);
    s->sliced.is_partial &= rv != 0;
    mk_filling_free(f);
    return rv;
}

int mk_state_restore(struct mk_state *s, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct mk_filling *f = mk_state_fill(s);
    struct mk_source again = mk_source_of(snapshot);
    int rv = mk_filling_put(f, snapshot, reterr);

    if (rv == 0)
        return mk_filling_take(f, s, &again, reterr);
    mk_filling_free(f);
    return rv;
}
