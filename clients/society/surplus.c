/* surplus.c - see surplus.h. */
#include "surplus.h"

#include "kit/retention.h"

#include <internal/libc.h>
#include <mosaik/values.h>
#include <mosaik/world.h>

#include <stdlib.h>
#include <string.h>

enum need { UNNAMED, OF_ENDED_TASK, STAYS };

struct owner {
    struct mk_peer peer;
    uint64_t bytes;
};

struct stored {
    struct workspace_forget which; /* it begins with the hash */
    uint32_t bytes;
    enum need need;
    struct owner *owner;
};

struct inventory {
    const struct workspace_content *terms;
    struct stored *v;
    struct owner *owners;
    size_t n, n_owners;
    uint64_t count, bytes; /* without what has been chosen */
};

static struct owner *surplus_owner(struct inventory *all, const struct mk_peer *peer)
{
    for (size_t i = 0; i < all->n_owners; i++)
        if (mk_peer_eq(&all->owners[i].peer, peer))
            return &all->owners[i];
    all->owners[all->n_owners] = (struct owner){*peer};
    return &all->owners[all->n_owners++];
}

static void surplus_read(struct inventory *all, const struct society_local *l, struct mk_arena *a)
{
    const uint64_t old_ms = mk_wall_ms(l->loop) + SOCIETY_CENTURY_MS;
    struct mk_id cursor = MK_ZERO_ID;
    struct workspace_artifact artifact;
    struct workspace_copy copy;
    struct mk_bytes key, value;

    all->count = mk_map_count(l->workspace.surfaces, WORKSPACE_ARTIFACTS);
    all->v = mk_arena_take(a, (all->count + 1) * sizeof *all->v);
    all->owners = mk_arena_take(a, (all->count + 1) * sizeof *all->owners);
    while (mk_map_next(l->workspace.surfaces, WORKSPACE_ARTIFACTS, &cursor, &key, &value)) {
        if (mk_decode(&copy, &workspace_copy_type, key, NULL, NULL) != 0 ||
            mk_decode(&artifact, &workspace_artifact_type, value, NULL, NULL) != 0)
            continue;
        all->v[all->n] =
            (struct stored){{copy, artifact.until_ms},
                            artifact.bytes,
                            artifact.whole && artifact.until_ms <= old_ms ? UNNAMED : STAYS,
                            surplus_owner(all, &copy.owner)};
        all->v[all->n++].owner->bytes += artifact.bytes;
        all->bytes += artifact.bytes;
    }
}

static bool surplus_is_half(uint64_t used, uint64_t allowed)
{
    return used > allowed / 2;
}

/* Does a cap or the quota that this artifact counts against pass a mark? */
static bool surplus_passes(const struct inventory *all, const struct stored *x,
                           bool (*mark)(uint64_t used, uint64_t allowed))
{
    return mark(all->count, WORKSPACE_ARTIFACTS_MAX) ||
           mark(all->bytes, (uint64_t)all->terms->artifacts_mib << 20) ||
           mark(x->owner->bytes, (uint64_t)all->terms->quota_mib << 20);
}

/* --- what tasks need -------------------------------------------------------------------------- */

static int surplus_by_hash(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct mk_id));
}

static void surplus_mark(struct inventory *all, struct board_attachments ids, enum need need)
{
    for (size_t i = 0; i < ids.n; i++) {
        struct stored *x = bsearch(&ids.v[i], all->v, all->n, sizeof *x, surplus_by_hash);

        while (x != NULL && x > all->v && surplus_by_hash(x - 1, x) == 0)
            x--; /* several keys may have a copy */
        for (; x != NULL && x < all->v + all->n && surplus_by_hash(x, &ids.v[i]) == 0; x++)
            x->need = need > x->need ? need : x->need;
    }
}

static void surplus_mark_task(struct inventory *all, const struct society_local *l,
                              const struct board_card *card, enum need need, struct mk_arena *a)
{
    const struct board_record *record;
    const struct board_note *note;

    if (card == NULL)
        return;
    surplus_mark(all, card->attachments, need);
    if (card->result.some)
        surplus_mark(all, card->result.v.attachments, need);
    for (struct board_note_key key = {card->id};
         (note = society_local_get(&l->board, BOARD_HISTORY, &key, a)) != NULL; key.index++)
        surplus_mark(all, note->attachments, need);
    for (struct board_note_key key = {card->id};
         (record = society_local_get(&l->board, BOARD_TIMELINE, &key, a)) != NULL; key.index++)
        surplus_mark(all, record->attachments, need);
}

static void surplus_mark_map(struct inventory *all, const struct society_local *l, unsigned surface)
{
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;

    while (mk_map_next(l->board.surfaces, surface, &cursor, &key, &value)) {
        struct mk_arena a = {0};
        const struct board_card *card = mk_decode_in(&a, &board_card_type, value);
        const bool unfinished = card != NULL && card->stage.tag != board_stage_Done &&
                                card->stage.tag != board_stage_Cancelled;

        surplus_mark_task(all, l, card, unfinished ? STAYS : OF_ENDED_TASK, &a);
        for (size_t i = 0; unfinished && i < card->after.n; i++)
            surplus_mark_task(all, l,
                              society_local_get(&l->board, BOARD_FINISHED, &card->after.v[i], &a),
                              STAYS, &a);
        mk_arena_done(&a);
    }
}

/* --- choosing --------------------------------------------------------------------------------- */

static int surplus_by_need(const void *x, const void *y)
{
    const struct stored *a = x, *b = y;

    if (a->need != b->need)
        return a->need < b->need ? -1 : 1;
    return (a->which.until_ms > b->which.until_ms) - (a->which.until_ms < b->which.until_ms);
}

static bool surplus_may_go(const struct inventory *all, const struct stored *x)
{
    return x->need != STAYS && surplus_passes(all, x, society_needs_archiving);
}

static void surplus_choose(struct society_surplus *io, struct inventory *all,
                           const struct society_local *l)
{
    mk_sort(all->v, all->n, sizeof *all->v, surplus_by_hash);
    surplus_mark_map(all, l, BOARD_BACKLOG);
    surplus_mark_map(all, l, BOARD_FINISHED);
    mk_sort(all->v, all->n, sizeof *all->v, surplus_by_need);
    for (const struct stored *x = all->v; x < all->v + all->n && io->n < MK_COUNT(io->v); x++) {
        if (!surplus_may_go(all, x))
            continue;
        io->v[io->n++] = x->which;
        all->count--;
        all->bytes -= x->bytes;
        x->owner->bytes -= x->bytes;
    }
}

struct society_surplus society_surplus_artifacts(const struct society_local *l,
                                                 const struct workspace_content *terms)
{
    struct society_surplus surplus = {0};
    struct inventory all = {terms};
    struct mk_arena a = {0};
    bool any = false;

    surplus_read(&all, l, &a);
    for (size_t i = 0; i < all.n; i++) {
        surplus.half_full |= surplus_passes(&all, &all.v[i], surplus_is_half);
        any |= surplus_may_go(&all, &all.v[i]);
    }
    if (any)
        surplus_choose(&surplus, &all, l);
    mk_arena_done(&a);
    return surplus;
}
