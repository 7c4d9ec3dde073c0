/* The state as bytes: what a snapshot file holds, what a member that was away installs,
 * and (except for the surfaces, which have hashes of their own) what the state hash covers.
 * Fixed-width integers, every part with its length; the order is the order below. First comes what
 * the surfaces do not hold, as one part (the numbers, the sessions, the machine's own), then the
 * surfaces, which are read and filled as they come. Nothing limits the size of either: whatever a
 * machine could write must be read again, and memory is only taken for bytes that have come. */
#include "state/image.h"
#include "base/protocol.h"
#include "collections/certificate.h"
#include "collections/outline.h"
#include "state/readings.h"
#include "state/revision.h"
#include "state/capacity.h"
#include "state/headroom.h"
#include "state/state_int.h"

#include <mosaik/blocks.h>
#include <string.h>

/* The form of protocol 1; the one that says first which protocol its group works at; and the same
 * with a version for each key. */
#define IMAGE_MAGIC "mosaik.state.v3\n"
#define IMAGE_MAGIC_LEVEL "mosaik.state.v4\n"
#define IMAGE_MAGIC_VERSIONED "mosaik.state.v5\n"
#define IMAGE_MAGIC_N (sizeof IMAGE_MAGIC - 1)
#define IMAGE_HEAD (IMAGE_MAGIC_N + 8) /* the magic, and the length of the first part */
#define IMAGE_KEPT (256u << 10)        /* bytes of a first part that can be read again */
#define IMAGE_OUTLINED (4u << 20)      /* and of an outline's, whose front alone is read */
/* Set in the protocol's word where a minority may lie. Trust and log hash follow the revisions. */
#define IMAGE_SEALED (1u << 16)
/* Set there once the operator has changed. The hand-overs follow the Founding. */
#define IMAGE_HANDED (1u << 17)
/* Set there once a member has corrected its clock. The counts follow the hand-overs. */
#define IMAGE_CORRECTED (1u << 19)
/* Set there in a state that was carried from another deployment. Its ancestry follows. */
#define IMAGE_CARRIED (1u << 20)
/* Set there after a marker that carries the state. What that has fixed follows. */
#define IMAGE_FIXED (1u << 21)
/* Set there once a member has voted to skip an input. The tally follows the Founding. */
#define IMAGE_TALLY (1u << 22)
/* Set there while a member votes to stop growth. The votes follow what a marker has fixed. */
#define IMAGE_ROOM (1u << 23)
/* Set there once the machine has called mk_apply_save_memory(). */
#define IMAGE_LEAN (1u << 24)
/* Set there once something was erased. The erasures follow the votes. */
#define IMAGE_ERASED (1u << 25)
/* Set there once a quorum has changed the writers or the operator. That follows the tally. */
#define IMAGE_ACCESS (1u << 26)
/* Set there once a member's statement has counted in this epoch. They follow the access changes. */
#define IMAGE_STATEMENTS (1u << 27)
/* Set there if Simplex orders the log. */
#define IMAGE_UNTRUSTED (1u << 28)
/* Set there once a member has stated its capacity. The statements come directly after the votes. */
#define IMAGE_CAPACITIES (1u << 29)
#define IMAGE_FLAGS                                                                           \
    ((uint64_t)IMAGE_SEALED | IMAGE_CORRECTED | IMAGE_HANDED | IMAGE_CARRIED | IMAGE_FIXED |  \
     IMAGE_TALLY | IMAGE_ROOM | IMAGE_LEAN | IMAGE_ERASED | IMAGE_ACCESS | IMAGE_STATEMENTS | \
     IMAGE_UNTRUSTED | IMAGE_CAPACITIES)
#define IMAGE_SEALED_TAG "mosaik.state.sealed.v1"

static void image_put_part(struct mk_buf *out, struct mk_bytes part)
{
    mk_buf_put_u64le(out, part.n);
    mk_buf_put(out, part.p, part.n);
}

static void image_put_magic(const struct mk_state *s, struct mk_buf *out)
{
    if (s->surfaces.versioned)
        mk_buf_put_str(out, IMAGE_MAGIC_VERSIONED);
    else
        mk_buf_put_str(out,
                       s->level >= MK_PROTOCOL_SNAPSHOT_LEVEL ? IMAGE_MAGIC_LEVEL : IMAGE_MAGIC);
}

static void image_put_erasures(const struct mk_state *s, struct mk_buf *out)
{
    struct mk_buf part = {0};

    mk_surfaces_snapshot_erasures(&s->surfaces, &part);
    image_put_part(out, mk_buf_bytes(&part));
    mk_buf_done(&part);
}

static void image_put_scalars(const struct mk_state *s, struct mk_buf *out)
{
    bool sealed = mk_state_tolerates_liars(s);

    if (s->level >= MK_PROTOCOL_SNAPSHOT_LEVEL)
        mk_buf_put_u64le(out, s->level | (sealed ? IMAGE_SEALED : 0) |
                                  (s->corrections.n > 0 ? IMAGE_CORRECTED : 0) |
                                  (s->n_handovers > 0 ? IMAGE_HANDED : 0) |
                                  (s->ancestry.steps.n > 0 ? IMAGE_CARRIED : 0) |
                                  (s->retirement.fixed.n > 0 ? IMAGE_FIXED : 0) |
                                  (s->room_votes.n > 0 ? IMAGE_ROOM : 0) |
                                  (s->capacities.n > 0 ? IMAGE_CAPACITIES : 0) |
                                  (mk_state_log_is_untrusted(s) ? IMAGE_UNTRUSTED : 0) |
                                  (s->surfaces.lean ? IMAGE_LEAN : 0) |
                                  (s->access.version > 0 ? IMAGE_ACCESS : 0) |
                                  (s->statements.rows != NULL ? IMAGE_STATEMENTS : 0) |
                                  (s->surfaces.erased_at != 0 ? IMAGE_ERASED : 0) |
                                  (mk_tally_is_empty(&s->tally) ? 0 : IMAGE_TALLY));
    mk_revisions_snapshot(s, out);
    if (sealed) {
        mk_buf_put_u8(out, mk_trust_stated(&s->trust, s->raised).rule);
        mk_buf_put_u64le(out, s->trust.since);
        mk_buf_put(out, s->log.b, sizeof s->log.b);
    }
    mk_buf_put_u64le(out, s->index);
    mk_buf_put_u64le(out, s->time_ms);
    mk_rosters_snapshot(s, out);
    image_put_part(out, s->founded ? mk_buf_bytes(&s->founding_pc) : MK_BYTES(NULL, 0));
    if (!mk_tally_is_empty(&s->tally))
        mk_tally_snapshot(&s->tally, out);
    if (s->access.version > 0)
        mk_access_snapshot(&s->access, out);
    if (s->statements.rows != NULL)
        mk_statements_snapshot(s, out);
    if (s->n_handovers > 0) {
        const struct mk_handovers all = mk_state_handovers(s);

        mk_buf_put_u64le(out, mk_encoded_len(&mk_handovers_type, &all));
        mk_encode(out, &mk_handovers_type, &all);
    }
    if (s->corrections.n > 0)
        image_put_part(out, mk_buf_bytes(&s->corrections));
    if (s->ancestry.steps.n > 0) {
        mk_buf_put_u64le(out, mk_encoded_len(&mk_carry_steps_type, &s->ancestry.steps));
        mk_encode(out, &mk_carry_steps_type, &s->ancestry.steps);
    }
    if (s->retirement.fixed.n > 0)
        image_put_part(out, mk_buf_bytes(&s->retirement.fixed));
    if (s->room_votes.n > 0)
        image_put_part(out, mk_buf_bytes(&s->room_votes));
    if (s->capacities.n > 0)
        image_put_part(out, mk_buf_bytes(&s->capacities));
    if (s->surfaces.erased_at != 0)
        image_put_erasures(s, out);
    mk_buf_put_u64le(out, mk_surfaces_live(&s->surfaces));
    for (unsigned i = 0; i < mk_surfaces_live(&s->surfaces); i++) {
        mk_buf_put_u64le(out, s->surfaces.v[i].head_index);
        mk_buf_put_u64le(out, s->surfaces.v[i].head_time_ms);
    }
}

/* Appends the sessions to the front, and makes the rest of the first part. The machine's bytes are
 * blocks of their own, so that they are never copied whole. */
static void image_put_machine(const struct mk_state *s, struct mk_buf *front, struct mk_blocks *ret)
{
    const struct mk_machine_ops *ops = s->machine->ops;
    struct mk_buf own = {0}, back = {0};
    struct mk_blocks shared = {0};

    mk_sessions_snapshot(&s->sessions, front);
    mk_writes_snapshot(s, front);
    if (ops->share != NULL)
        ops->share(s->machine, &own, &shared);
    else if (ops->snapshot != NULL)
        ops->snapshot(s->machine, &own);
    mk_buf_put_u64le(front, own.n + shared.bytes);
    mk_retirement_snapshot(s, &back);
    mk_blocks_take(ret, front);
    mk_blocks_take(ret, &own);
    for (size_t k = 0; k < shared.n; k++)
        mk_blocks_add(ret, shared.v[k]);
    mk_blocks_take(ret, &back);
    mk_blocks_done(&shared);
}

/* --- freezing and reading ---------------------------------------------------------------- */

struct mk_image {
    struct mk_blocks first;
    size_t block, offset; /* where reading is */
    struct mk_surfaces_frozen *surfaces;
};

static void image_put_first_part(const struct mk_state *s, struct mk_blocks *ret)
{
    struct mk_buf front = {0};
    uint64_t length;

    image_put_magic(s, &front);
    mk_buf_put_u64le(&front, 0);
    image_put_scalars(s, &front);
    image_put_machine(s, &front, ret);
    length = ret->bytes - IMAGE_HEAD;
    for (unsigned k = 0; k < 8; k++)
        ret->v[0]->bytes.p[IMAGE_MAGIC_N + k] = (uint8_t)(length >> (8 * k));
}

struct mk_image *mk_state_freeze_with(const struct mk_state *s, struct mk_surfaces_frozen *surfaces)
{
    struct mk_image *i = mk_alloc(sizeof *i);

    MK_ASSERT(!mk_state_is_partial(s));
    image_put_first_part(s, &i->first);
    i->surfaces = surfaces;
    return i;
}

struct mk_image *mk_state_freeze(struct mk_state *s)
{
    return mk_state_freeze_with(s, mk_surfaces_freeze(&s->surfaces));
}

bool mk_image_read(struct mk_image *i, struct mk_buf *out, size_t full)
{
    for (; i->block < i->first.n; i->block++, i->offset = 0) {
        const struct mk_buf *bytes = &i->first.v[i->block]->bytes;
        size_t n = mk_min(bytes->n - i->offset, mk_sub_sat(full, out->n));

        if (n > 0)
            mk_buf_put(out, bytes->p + i->offset, n);
        i->offset += n;
        if (i->offset < bytes->n)
            return true;
    }
    return mk_surfaces_frozen_read(i->surfaces, out, full);
}

uint64_t mk_image_first_bytes(const struct mk_image *i)
{
    return i->first.bytes;
}

void mk_image_free(struct mk_image *i)
{
    if (i == NULL)
        return;
    mk_blocks_done(&i->first);
    mk_surfaces_thaw(i->surfaces);
    mk_free(i);
}

void mk_state_snapshot(struct mk_state *s, struct mk_buf *out)
{
    struct mk_image *i = mk_state_freeze(s);

    while (mk_image_read(i, out, SIZE_MAX))
        ;
    mk_image_free(i);
}

/* Where a minority may lie, the first part is hashed as the file has it, so that a snapshot can be
 * judged before any of it is given to the machine. */
static struct mk_id image_sealed_hash(const struct mk_id *first, struct mk_surfaces *surfaces)
{
    struct mk_id rest = mk_surfaces_hash_whole(surfaces);
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, IMAGE_SEALED_TAG, sizeof IMAGE_SEALED_TAG - 1);
    mk_hasher_put(&h, first->b, sizeof first->b);
    mk_hasher_put(&h, rest.b, sizeof rest.b);
    return mk_hasher_end(&h);
}

/* Otherwise the surfaces' hash stands inside it. */
static void image_put_hashed(struct mk_state *s, struct mk_blocks *ret)
{
    struct mk_id surfaces = mk_surfaces_hash(&s->surfaces);
    struct mk_buf front = {0};

    image_put_magic(s, &front);
    image_put_scalars(s, &front);
    mk_buf_put(&front, surfaces.b, sizeof surfaces.b);
    image_put_machine(s, &front, ret);
}

struct mk_id mk_image_hash(struct mk_state *s, uint64_t *ret_bytes)
{
    struct mk_blocks first = {0};
    struct mk_hasher h;
    struct mk_id hash;

    MK_ASSERT(!mk_state_is_partial(s));
    if (mk_state_tolerates_liars(s))
        image_put_first_part(s, &first);
    else
        image_put_hashed(s, &first);
    mk_hasher_init(&h);
    for (size_t k = 0; k < first.n; k++) {
        if (first.v[k]->bytes.n > 0)
            mk_hasher_put(&h, first.v[k]->bytes.p, first.v[k]->bytes.n);
    }
    *ret_bytes = first.bytes;
    mk_blocks_done(&first);
    hash = mk_hasher_end(&h);
    return mk_state_tolerates_liars(s) ? image_sealed_hash(&hash, &s->surfaces) : hash;
}

struct mk_id mk_state_hash(struct mk_state *s)
{
    uint64_t bytes;

    return mk_image_hash(s, &bytes);
}

/* --- filling -------------------------------------------------------------------------------- */

struct mk_filling {
    const struct mk_state *beside;
    struct mk_buf first;  /* magic, length, part, as far as they came and are kept */
    uint64_t seen, whole; /* bytes of these: that came; all, or 0 while that is not known */
    bool have_first, outline;
    struct mk_hasher hasher; /* of the first part, where a minority may lie */
    struct mk_surfaces surfaces;
    struct mk_surfaces_filler *filler;
};

struct mk_filling *mk_state_fill(const struct mk_state *s)
{
    const struct mk_machine_ops *ops = s->machine->ops;
    struct mk_filling *f = mk_alloc(sizeof *f);

    f->beside = s;
    mk_hasher_init(&f->hasher);
    mk_surfaces_init(&f->surfaces, ops->surfaces, ops->n_surfaces, &s->stable_id, &s->deployment);
    mk_surfaces_retain(&f->surfaces, &s->retain, &s->time_ms);
    f->filler = mk_surfaces_fill(&f->surfaces);
    return f;
}

/* How many bytes of the first part stay in memory. */
static uint64_t image_kept(const struct mk_filling *f, bool outline)
{
    if (f->beside->machine->ops->restore_from != NULL)
        return IMAGE_KEPT;
    return outline ? IMAGE_OUTLINED : UINT64_MAX;
}

void mk_filling_outline(struct mk_filling *f)
{
    struct mk_buf front = {0};

    f->outline = true;
    if (f->first.n > 0)
        mk_buf_put(&front, f->first.p, mk_min(f->first.n, image_kept(f, f->outline)));
    mk_buf_done(&f->first);
    f->first = front;
    mk_surfaces_fill_outline(f->filler);
}

bool mk_filling_is_outline(const struct mk_filling *f)
{
    return f->outline;
}

/* By how much the machine grows when it is restored. Measuring its present size costs as much as
 * freezing it, so only an outline, which is asked once, gets credit for that. */
static uint64_t image_machine_growth(const struct mk_filling *f)
{
    struct mk_blocks present = {0};
    uint64_t growth;

    if (f->seen <= IMAGE_KEPT)
        return 0;
    if (f->outline && !mk_state_is_partial(f->beside))
        image_put_first_part(f->beside, &present);
    growth = mk_sub_sat(f->seen, present.bytes);
    mk_blocks_done(&present);
    return growth;
}

uint64_t mk_filling_memory(const struct mk_filling *f)
{
    return mk_min(f->seen, image_kept(f, /* outline= */ false)) + image_machine_growth(f) +
           mk_surfaces_fill_memory(f->filler);
}

const struct mk_surfaces *mk_filling_surfaces(const struct mk_filling *f)
{
    return &f->surfaces;
}

void mk_filling_free(struct mk_filling *f)
{
    if (f == NULL)
        return;
    mk_buf_done(&f->first);
    mk_surfaces_fill_free(f->filler);
    mk_surfaces_done(&f->surfaces);
    mk_free(f);
}

static bool image_is_versioned(const uint8_t *magic)
{
    return memcmp(magic, IMAGE_MAGIC_VERSIONED, IMAGE_MAGIC_N) == 0;
}

static bool image_is_leveled(const uint8_t *magic)
{
    _Static_assert(sizeof IMAGE_MAGIC == sizeof IMAGE_MAGIC_LEVEL, "forms are told by one length");
    return memcmp(magic, IMAGE_MAGIC_LEVEL, IMAGE_MAGIC_N) == 0 || image_is_versioned(magic);
}

/* The number of a form that another build writes; 0: it is none. */
static char image_other_form(const uint8_t *magic)
{
    const size_t at = IMAGE_MAGIC_N - 2;
    bool is_form = memcmp(magic, IMAGE_MAGIC, at) == 0 && magic[at + 1] == '\n';

    return is_form && magic[at] >= '0' && magic[at] <= '9' ? (char)magic[at] : 0;
}

/* How many bytes magic, length and part have together; 0: not known yet. */
static int image_first_size(const struct mk_buf *b, uint64_t *ret)
{
    size_t head = IMAGE_MAGIC_N;
    struct mk_reader r = {b->p + head, b->n - head, false};
    uint64_t n;

    *ret = 0;
    if (b->n < head + 8)
        return 0;
    n = mk_read_u64le(&r);
    if (memcmp(b->p, IMAGE_MAGIC, head) != 0 && !image_is_leveled(b->p))
        return image_other_form(b->p) != 0 ? MK_ENOTSUP : MK_EMALFORMED;
    if (n > UINT64_MAX - head - 8)
        return MK_EMALFORMED;
    *ret = head + 8 + n;
    return 0;
}

/* The protocol's word, as far as it has come; in stands behind it then. */
static uint64_t image_peek_level(const struct mk_filling *f, struct mk_reader *in)
{
    *in = (struct mk_reader){f->first.p, f->first.n, false};
    (void)mk_read_bytes(in, IMAGE_HEAD);
    return !in->failed && image_is_leveled(f->first.p) ? mk_read_u64le(in) : MK_PROTOCOL_FIRST;
}

static bool image_may_be_sealed(const struct mk_filling *f)
{
    struct mk_reader in;

    return (image_peek_level(f, &in) & IMAGE_SEALED) != 0 || in.failed;
}

static bool image_is_carried(const struct mk_filling *f)
{
    struct mk_reader in;

    return (image_peek_level(f, &in) & IMAGE_CARRIED) != 0;
}

static bool image_is_lean(const struct mk_filling *f)
{
    struct mk_reader in;

    return (image_peek_level(f, &in) & IMAGE_LEAN) != 0;
}

/* A snapshot of a later revision may have surfaces that are not known here. It is refused as soon
 * as its first part is whole, so that the reason is the revision and not those surfaces. */
static int image_check_revisions(const struct mk_filling *f, struct mk_fault *reterr)
{
    struct mk_reader in;
    uint64_t level = image_peek_level(f, &in) & ~IMAGE_FLAGS;

    if (level < MK_PROTOCOL_REVISIONS || level > f->beside->newest)
        return 0;
    return mk_revisions_check(f->beside, in, reterr);
}

/* Takes what belongs to the first part off the front of *piece. */
static int image_put_first(struct mk_filling *f, struct mk_bytes *piece, struct mk_fault *reterr)
{
    const uint64_t kept = image_kept(f, f->outline);
    int rv;

    while (piece->n > 0 && !f->have_first) {
        uint64_t n = mk_min((f->whole > 0 ? f->whole : IMAGE_HEAD) - f->seen, piece->n);

        mk_buf_put(&f->first, piece->p, mk_min(n, kept - f->first.n));
        if (image_may_be_sealed(f) || image_is_carried(f))
            mk_hasher_put(&f->hasher, piece->p, n);
        f->seen += n;
        *piece = MK_BYTES(piece->p + n, piece->n - n);
        rv = image_first_size(&f->first, &f->whole);
        if (rv == MK_ENOTSUP)
            return mk_fault(
                reterr, rv,
                "snapshot: it is of form %c, %s build's; this build understands forms 3 "
                "to 5: start that build, or give this member an empty directory, "
                "which it fills from the others",
                image_other_form(f->first.p),
                image_other_form(f->first.p) < '3' ? "an earlier" : "a later");
        if (rv != 0)
            return mk_fault(reterr, rv, "snapshot: not a state of this component");
        f->have_first = f->seen == f->whole;
        f->surfaces.versioned = f->have_first && image_is_versioned(f->first.p);
        f->surfaces.carried = f->have_first && image_is_carried(f);
        if (f->have_first && image_is_lean(f))
            mk_surfaces_make_lean(&f->surfaces, &f->beside->retain, &f->beside->time_ms);
    }
    return f->have_first ? image_check_revisions(f, reterr) : 0;
}

int mk_filling_put(struct mk_filling *f, struct mk_bytes piece, struct mk_fault *reterr)
{
    int rv = f->have_first ? 0 : image_put_first(f, &piece, reterr);

    return rv != 0 || piece.n == 0 ? rv : mk_surfaces_fill_put(f->filler, piece, reterr);
}

static struct mk_bytes image_get_part(struct mk_reader *in)
{
    uint64_t n = mk_read_u64le(in);

    return mk_read_bytes(in, n > in->n ? in->n + 1 : n);
}

bool mk_filling_hash(struct mk_filling *f, struct mk_id *ret)
{
    struct mk_hasher h = f->hasher;
    struct mk_id first;

    if (!f->have_first || !image_may_be_sealed(f))
        return false;
    first = mk_hasher_end(&h);
    *ret = image_sealed_hash(&first, &f->surfaces);
    return true;
}

struct mk_id mk_filling_hash_carried(struct mk_filling *f)
{
    struct mk_hasher h = f->hasher;
    struct mk_id first;

    MK_ASSERT(f->surfaces.carried);
    first = mk_hasher_end(&h);
    return image_sealed_hash(&first, &f->surfaces);
}

bool mk_filling_is_whole(const struct mk_filling *f)
{
    return f->have_first && mk_surfaces_fill_is_whole(f->filler);
}

static void image_get_trust(struct mk_reader *in, struct mk_trust *trust, struct mk_id *log)
{
    struct mk_bytes hash;

    trust->rule = mk_read_u8(in);
    trust->since = mk_read_u64le(in);
    hash = mk_read_bytes(in, sizeof log->b);
    if (!in->failed)
        memcpy(log->b, hash.p, sizeof log->b);
}

/* Returns the state's index. ret_rest stands behind the Founding. */
static uint64_t image_peek_founding(const struct mk_filling *f, struct mk_bytes *ret,
                                    struct mk_reader *ret_rest)
{
    struct mk_reader in;
    uint64_t level = image_peek_level(f, &in), index;
    struct mk_trust trust;
    struct mk_id log;

    if (level >= MK_PROTOCOL_REVISIONS)
        (void)mk_read_bytes(&in, mk_read_varint(&in));
    if ((level & IMAGE_SEALED) != 0)
        image_get_trust(&in, &trust, &log);
    index = mk_read_u64le(&in);
    (void)mk_read_u64le(&in);
    mk_rosters_skip(&in);
    *ret = image_get_part(&in);
    *ret_rest = in;
    return index;
}

bool mk_filling_founding(const struct mk_filling *f, struct mk_bytes *ret)
{
    struct mk_reader rest;

    return image_peek_founding(f, ret, &rest) > 1 && !rest.failed; /* the Founding is entry 2 */
}

bool mk_filling_voids(const struct mk_filling *f, uint64_t index)
{
    struct mk_bytes founding;
    struct mk_reader in;
    struct mk_tally tally = {0};
    bool voids;

    if ((image_peek_level(f, &in) & IMAGE_TALLY) == 0)
        return false;
    (void)image_peek_founding(f, &founding, &in);
    voids = mk_tally_restore(&tally, image_get_part(&in)) && mk_tally_voids(&tally, index);
    mk_tally_done(&tally);
    return voids;
}

struct heads {
    struct mk_surfaces *surfaces; /* that were filled; they get the erasures at once */
    unsigned n;
    uint64_t index[MK_SURFACES_MAX], time_ms[MK_SURFACES_MAX];
};

/* Which protocol the image is of. */
static int image_get_level(struct mk_state *s, struct mk_reader *in, bool leveled,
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
                        "to %u",
                        (unsigned)level, s->newest);
    s->level = (uint16_t)level;
    return 0;
}

static bool image_get_carry(struct mk_state *s, struct mk_reader *in, uint64_t flags)
{
    struct mk_bytes ancestry = {0}, fixed = {0};

    if ((flags & (IMAGE_CARRIED | IMAGE_FIXED)) != 0 && s->level < MK_PROTOCOL_CARRY)
        return false;
    if ((flags & IMAGE_CARRIED) != 0 && (ancestry = image_get_part(in)).n == 0)
        return false;
    if ((flags & IMAGE_FIXED) != 0 && (fixed = image_get_part(in)).n == 0)
        return false;
    mk_buf_clear(&s->retirement.fixed);
    if (fixed.n > 0)
        mk_buf_put(&s->retirement.fixed, fixed.p, fixed.n);
    return mk_ancestry_restore(s, ancestry) == 0;
}

static bool image_get_room(struct mk_state *s, struct mk_reader *in, uint64_t flags)
{
    struct mk_bytes votes = {0}, capacities = {0};

    if (((flags & IMAGE_ROOM) != 0 && (votes = image_get_part(in)).n == 0) ||
        ((flags & IMAGE_CAPACITIES) != 0 && (capacities = image_get_part(in)).n == 0))
        return false;
    return mk_headroom_restore(s, votes) && mk_capacity_restore(s, capacities);
}

static int image_get_scalars(struct mk_state *s, struct mk_reader *in, uint64_t flags,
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
        image_get_trust(in, &s->trust, &s->log);
    s->index = mk_read_u64le(in);
    s->time_ms = mk_read_u64le(in);
    if (s->trust.rule > MK_TRUST_TWO_THIRDS || mk_rosters_restore(s, in) != 0 ||
        sealed != mk_state_tolerates_liars(s))
        return MK_EMALFORMED;
    founding = image_get_part(in);
    if (in->failed || (founding.n > 0 && mk_state_found(s, founding) != 0))
        return MK_EMALFORMED;
    s->tally = (struct mk_tally){s->tally.recent, s->tally.ballots};
    if ((flags & IMAGE_TALLY) != 0 &&
        (s->level < MK_PROTOCOL_SKIPS || !mk_tally_restore(&s->tally, image_get_part(in))))
        return MK_EMALFORMED;
    if (((flags & IMAGE_ACCESS) != 0 && (changes = image_get_part(in)).n == 0) ||
        !mk_access_restore(&s->access, changes))
        return MK_EMALFORMED;
    if ((flags & IMAGE_STATEMENTS) != 0 && !mk_statements_restore(s, image_get_part(in)))
        return MK_EMALFORMED;
    if ((flags & IMAGE_HANDED) != 0 && (handovers = image_get_part(in)).n == 0)
        return MK_EMALFORMED;
    if ((flags & IMAGE_CORRECTED) != 0 && (corrections = image_get_part(in)).n == 0)
        return MK_EMALFORMED;
    if (mk_handovers_restore(s, handovers) != 0 || !mk_readings_restore(s, corrections) ||
        !image_get_carry(s, in, flags))
        return MK_EMALFORMED;
    if (!image_get_room(s, in, flags))
        return MK_EMALFORMED;
    if ((flags & IMAGE_ERASED) != 0 &&
        (s->level < MK_PROTOCOL_ERASURE ||
         !mk_surfaces_restore_erasures(heads->surfaces, image_get_part(in))))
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

static int image_bad_end(struct mk_fault *reterr)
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

static int image_parse_front(void *arg, struct mk_reader *in, struct mk_fault *reterr)
{
    struct first *x = arg;
    struct mk_state *s = x->s;
    uint64_t seed = s->sessions.table.seed, flags;
    int rv;

    s->founded = false;
    (void)mk_read_bytes(in, IMAGE_HEAD);
    rv = image_get_level(s, in, x->leveled, &flags, reterr);
    if (rv == 0)
        rv = mk_revisions_restore(s, in, reterr);
    if (rv != 0)
        return rv;
    if (image_get_scalars(s, in, flags, &x->heads) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: not a state of this component");
    mk_sessions_done(&s->sessions);
    mk_sessions_init(&s->sessions, seed);
    if (!mk_sessions_restore(&s->sessions, in) || !mk_writes_restore(s, in))
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: bad sessions");
    x->own = mk_read_u64le(in);
    return in->failed ? image_bad_end(reterr) : 0;
}

static int image_parse_back(void *arg, struct mk_reader *in, struct mk_fault *reterr)
{
    const struct first *x = arg;

    return in->n < x->back || mk_retirement_restore(x->s, in) != 0 ? image_bad_end(reterr) : 0;
}

/* For a machine without `restore_from`. Its first part was kept, so the window has all of it. */
static int image_parse_own(void *arg, struct mk_reader *in, struct mk_fault *reterr)
{
    struct mk_machine *m = arg;
    struct mk_bytes own = mk_read_bytes(in, in->n);

    if (m->ops->restore == NULL)
        return own.n == 0 ? 0 : mk_fault(reterr, MK_EMALFORMED, "snapshot: the machine keeps none");
    return m->ops->restore(m, own, reterr);
}

static int image_take_first(struct first *x, struct mk_source *in, struct mk_fault *reterr)
{
    struct mk_machine *m = x->s->machine;
    int rv = mk_source_parse(in, image_parse_front, x, reterr);

    if (rv != 0)
        return rv;
    if (x->own > in->left)
        return image_bad_end(reterr);
    x->back = in->left - x->own;
    in->left = x->own;
    rv = m->ops->restore_from != NULL ? m->ops->restore_from(m, in, reterr)
                                      : mk_source_parse(in, image_parse_own, m, reterr);
    if (rv != 0)
        return rv;
    if (in->left > 0)
        return image_bad_end(reterr);
    in->left = x->back;
    return mk_source_parse(in, image_parse_back, x, reterr);
}

static int image_take(struct mk_filling *f, struct mk_state *s, struct mk_source *again,
                      struct mk_fault *reterr)
{
    struct mk_source kept = mk_source_of(mk_buf_bytes(&f->first));
    struct mk_source *in = f->first.n == f->whole ? &kept : again;
    struct mk_surfaces_filler *filler = f->filler;
    struct mk_surfaces old = s->surfaces;
    struct first x = {s, f->have_first && image_is_leveled(f->first.p), {&f->surfaces}};
    int rv;

    MK_ASSERT(!f->outline);
    f->filler = NULL;
    rv = mk_surfaces_fill_end(filler, reterr);
    if (rv == 0 && !f->have_first)
        rv = mk_fault(reterr, MK_EMALFORMED, "snapshot: cut short");
    if (rv == 0) {
        in->left = f->whole;
        rv = image_take_first(&x, in, reterr);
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
    rv = image_take(f, s, again, reterr);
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
