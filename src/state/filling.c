/* filling.c - receives an image in pieces beside the present state, so that it can be judged before
 * anything is replaced (image.h). */
#include "base/protocol.h"
#include "collections/outline.h"
#include "collections/trim.h"
#include "state/image_int.h"
#include "state/revision.h"

#include <internal/checked.h>

#include <string.h>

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
static uint64_t filling_kept(const struct mk_filling *f, bool outline)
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
        mk_buf_put(&front, f->first.p, mk_min(f->first.n, filling_kept(f, f->outline)));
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
static uint64_t filling_machine_growth(const struct mk_filling *f)
{
    struct mk_blocks present = {0};
    uint64_t growth;

    if (f->seen <= IMAGE_KEPT)
        return 0;
    if (f->outline && !mk_state_is_partial(f->beside))
        mk_image_put_first_part(f->beside, &present);
    growth = mk_sub_sat(f->seen, present.bytes);
    mk_blocks_done(&present);
    return growth;
}

uint64_t mk_filling_memory(const struct mk_filling *f)
{
    return mk_min(f->seen, filling_kept(f, /* outline= */ false)) + filling_machine_growth(f) +
           mk_surfaces_fill_memory(f->filler);
}

const struct mk_surfaces *mk_filling_surfaces(const struct mk_filling *f)
{
    return &f->surfaces;
}

bool mk_filling_trim(struct mk_filling *f, uint64_t bytes)
{
    const uint64_t held = mk_surfaces_history_memory(&f->surfaces);
    struct mk_buf sizes = {0};
    uint64_t share;

    mk_surfaces_list_histories(&f->surfaces, &sizes);
    share = mk_trim_share(&sizes, mk_sub_sat(held, bytes));
    mk_buf_done(&sizes);
    for (unsigned i = 0; i < f->surfaces.n; i++)
        mk_surface_trim(&f->surfaces.v[i], share, UINT64_MAX);
    return mk_surfaces_history_memory(&f->surfaces) < held;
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

static bool filling_is_versioned(const uint8_t *magic)
{
    return memcmp(magic, IMAGE_MAGIC_VERSIONED, IMAGE_MAGIC_N) == 0;
}

bool mk_image_is_leveled(const uint8_t *magic)
{
    _Static_assert(sizeof IMAGE_MAGIC == sizeof IMAGE_MAGIC_LEVEL, "forms are told by one length");
    return memcmp(magic, IMAGE_MAGIC_LEVEL, IMAGE_MAGIC_N) == 0 || filling_is_versioned(magic);
}

/* The number of a form that another build writes; 0: it is none. */
static char filling_other_form(const uint8_t *magic)
{
    const size_t at = IMAGE_MAGIC_N - 2;
    bool is_form = memcmp(magic, IMAGE_MAGIC, at) == 0 && magic[at + 1] == '\n';

    return (char)(is_form && magic[at] >= '0' && magic[at] <= '9' ? magic[at] : 0);
}

/* How many bytes magic, length and part have together; 0: not known yet. */
static int filling_first_size(const struct mk_buf *b, uint64_t *ret)
{
    size_t head = IMAGE_MAGIC_N;
    struct mk_reader r = {b->p + head, b->n - head, false};
    uint64_t n;

    *ret = 0;
    if (b->n < head + 8)
        return 0;
    n = mk_read_u64le(&r);
    if (memcmp(b->p, IMAGE_MAGIC, head) != 0 && !mk_image_is_leveled(b->p))
        return filling_other_form(b->p) != 0 ? MK_ENOTSUP : MK_EMALFORMED;
    if (ckd_add(&n, n, head + 8))
        return MK_EMALFORMED;
    *ret = n;
    return 0;
}

/* The protocol's word, as far as it has come; in stands behind it then. */
static uint64_t filling_peek_level(const struct mk_filling *f, struct mk_reader *in)
{
    *in = (struct mk_reader){f->first.p, f->first.n, false};
    (void)mk_read_bytes(in, IMAGE_HEAD);
    return !in->failed && mk_image_is_leveled(f->first.p) ? mk_read_u64le(in) : MK_PROTOCOL_FIRST;
}

static uint64_t filling_level(const struct mk_filling *f)
{
    struct mk_reader in;

    return filling_peek_level(f, &in) & ~IMAGE_FLAGS;
}

static bool filling_may_be_sealed(const struct mk_filling *f)
{
    struct mk_reader in;

    return (filling_peek_level(f, &in) & IMAGE_SEALED) != 0 || in.failed;
}

static bool filling_is_carried(const struct mk_filling *f)
{
    struct mk_reader in;

    return (filling_peek_level(f, &in) & IMAGE_CARRIED) != 0;
}

static bool filling_is_lean(const struct mk_filling *f)
{
    struct mk_reader in;

    return (filling_peek_level(f, &in) & IMAGE_LEAN) != 0;
}

/* A snapshot of a later revision may have surfaces that are not known here. It is refused as soon
 * as its first part is whole, so that the reason is the revision and not those surfaces. */
static int filling_check_revisions(const struct mk_filling *f, struct mk_fault *reterr)
{
    struct mk_reader in;
    uint64_t level = filling_peek_level(f, &in) & ~IMAGE_FLAGS;

    if (level < MK_PROTOCOL_REVISIONS || level > f->beside->newest)
        return 0;
    return mk_revisions_check(f->beside, in, reterr);
}

/* Takes what belongs to the first part off the front of *piece. */
static int filling_put_first(struct mk_filling *f, struct mk_bytes *piece, struct mk_fault *reterr)
{
    const uint64_t kept = filling_kept(f, f->outline);
    int rv;

    while (piece->n > 0 && !f->have_first) {
        uint64_t n = mk_min((f->whole > 0 ? f->whole : IMAGE_HEAD) - f->seen, piece->n);

        mk_buf_put(&f->first, piece->p, mk_min(n, kept - f->first.n));
        if (filling_may_be_sealed(f) || filling_is_carried(f))
            mk_hasher_put(&f->hasher, piece->p, n);
        f->seen += n;
        *piece = MK_BYTES(piece->p + n, piece->n - n);
        rv = filling_first_size(&f->first, &f->whole);
        if (rv == MK_ENOTSUP)
            return mk_fault(
                reterr, rv,
                "snapshot: it is of form %c, %s build's; this build understands forms 3 "
                "to 5: start that build, or give this member an empty directory, "
                "which it fills from the others",
                filling_other_form(f->first.p),
                filling_other_form(f->first.p) < '3' ? "an earlier" : "a later");
        if (rv != 0)
            return mk_fault(reterr, rv, "snapshot: not a state of this component");
        f->have_first = f->seen == f->whole;
        f->surfaces.versioned = f->have_first && filling_is_versioned(f->first.p);
        f->surfaces.carried = f->have_first && filling_is_carried(f);
        if (f->have_first && filling_is_lean(f))
            mk_surfaces_make_lean(&f->surfaces, &f->beside->retain, &f->beside->time_ms);
        if (f->have_first && filling_level(f) >= MK_PROTOCOL_TRIMMING)
            mk_surfaces_allow_trimming(&f->surfaces);
    }
    return f->have_first ? filling_check_revisions(f, reterr) : 0;
}

int mk_filling_put(struct mk_filling *f, struct mk_bytes piece, struct mk_fault *reterr)
{
    int rv = f->have_first ? 0 : filling_put_first(f, &piece, reterr);

    return rv != 0 || piece.n == 0 ? rv : mk_surfaces_fill_put(f->filler, piece, reterr);
}

struct mk_bytes mk_image_get_part(struct mk_reader *in)
{
    return mk_read_stated(in, mk_read_u64le(in));
}

bool mk_filling_hash(struct mk_filling *f, struct mk_id *ret)
{
    struct mk_hasher h = f->hasher;
    struct mk_id first;

    if (!f->have_first || !filling_may_be_sealed(f))
        return false;
    first = mk_hasher_end(&h);
    *ret = mk_image_sealed_hash(&first, &f->surfaces);
    return true;
}

struct mk_id mk_filling_hash_carried(struct mk_filling *f)
{
    struct mk_hasher h = f->hasher;
    struct mk_id first;

    MK_ASSERT(f->surfaces.carried);
    first = mk_hasher_end(&h);
    return mk_image_sealed_hash(&first, &f->surfaces);
}

bool mk_filling_is_whole(const struct mk_filling *f)
{
    return f->have_first && mk_surfaces_fill_is_whole(f->filler);
}

void mk_image_get_trust(struct mk_reader *in, struct mk_trust *trust, struct mk_id *log)
{
    struct mk_bytes hash;

    trust->rule = mk_read_u8(in);
    trust->since = mk_read_u64le(in);
    hash = mk_read_bytes(in, sizeof log->b);
    if (!in->failed)
        memcpy(log->b, hash.p, sizeof log->b);
}

/* Returns the state's index. ret_rest stands behind the Founding. */
static uint64_t filling_peek_founding(const struct mk_filling *f, struct mk_bytes *ret,
                                      struct mk_reader *ret_rest)
{
    struct mk_reader in;
    uint64_t level = filling_peek_level(f, &in), index;
    struct mk_trust trust;
    struct mk_id log;

    if (level >= MK_PROTOCOL_REVISIONS)
        (void)mk_read_stated(&in, mk_read_varint(&in));
    if ((level & IMAGE_SEALED) != 0)
        mk_image_get_trust(&in, &trust, &log);
    index = mk_read_u64le(&in);
    (void)mk_read_u64le(&in);
    mk_rosters_skip(&in);
    *ret = mk_image_get_part(&in);
    *ret_rest = in;
    return index;
}

bool mk_filling_founding(const struct mk_filling *f, struct mk_bytes *ret)
{
    struct mk_reader rest;

    return filling_peek_founding(f, ret, &rest) > 1 && !rest.failed; /* the Founding is entry 2 */
}

bool mk_filling_voids(const struct mk_filling *f, uint64_t index)
{
    struct mk_bytes founding;
    struct mk_reader in;
    struct mk_tally tally = {0};
    bool voids;

    if ((filling_peek_level(f, &in) & IMAGE_TALLY) == 0)
        return false;
    (void)filling_peek_founding(f, &founding, &in);
    voids = mk_tally_restore(&tally, mk_image_get_part(&in)) && mk_tally_voids(&tally, index);
    mk_tally_done(&tally);
    return voids;
}
