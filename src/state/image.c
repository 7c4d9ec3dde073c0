/* The state as bytes: what a snapshot file holds, what a member that was away installs,
 * and (except for the surfaces, which have hashes of their own) what the state hash covers.
 * Fixed-width integers, every part with its length; the order is the order below. First comes what
 * the surfaces do not hold, as one part (the numbers, the sessions, the machine's own), then the
 * surfaces, which are read and filled as they come. Nothing limits the size of either: whatever a
 * machine could write must be read again, and memory is only taken for bytes that have come. */
#include "base/protocol.h"
#include "collections/certificate.h"
#include "state/image_int.h"
#include "state/revision.h"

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
                                  (mk_id_is_zero(&s->entropy) ? 0 : IMAGE_ENTROPY) |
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
    if (!mk_id_is_zero(&s->entropy))
        image_put_part(out, MK_ID_BYTES(&s->entropy));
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

void mk_image_put_first_part(const struct mk_state *s, struct mk_blocks *ret)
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
    mk_image_put_first_part(s, &i->first);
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
struct mk_id mk_image_sealed_hash(const struct mk_id *first, struct mk_surfaces *surfaces)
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
        mk_image_put_first_part(s, &first);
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
    return mk_state_tolerates_liars(s) ? mk_image_sealed_hash(&hash, &s->surfaces) : hash;
}

struct mk_id mk_state_hash(struct mk_state *s)
{
    uint64_t bytes;

    return mk_image_hash(s, &bytes);
}
