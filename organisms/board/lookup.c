/* lookup.c - see lookup.h. */
#include "board/lookup.h"

#include <mosaik/text.h>

#define LOOKUP_CURSOR "a"

/* --- the maps --------------------------------------------------------------------------------- */

int board_copy_read(const struct board_copy *c, void *ret, unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &board_surfaces_v5[surface];
    struct mk_bytes value;
    const int rv = c->get != NULL
                       ? c->get(c->arg, surface, mk_encode_in(c->arena, spec->key, key), &value)
                       : MK_ENOTFOUND;

    if (rv != 0)
        return rv;
    return mk_decode(ret, spec->value, value, c->arena, NULL) == 0 ? 0 : MK_ENOTFOUND;
}

int board_copy_archive_tally(const struct board_copy *c, struct board_archive_tally *ret,
                             const struct mk_peer *author)
{
    const int rv = board_copy_read(c, ret, BOARD_ARCHIVE_TALLIES,
                                   author != NULL ? author : &(struct mk_peer){{0}});

    if (rv != 0)
        *ret = (struct board_archive_tally){0};
    return rv == MK_ENOTFOUND ? 0 : rv;
}

int board_copy_key_changes(const struct board_copy *c, struct board_key_changes *ret)
{
    struct board_key_change change;
    struct mk_buf all = {0};
    uint32_t n = 0;
    int rv;

    for (; (rv = board_copy_read(c, &change, BOARD_TRANSFERS, &n)) == 0; n++)
        mk_buf_put(&all, &change, sizeof change);
    *ret = (struct board_key_changes){mk_arena_copy(c->arena, all.p, all.n), n};
    mk_buf_done(&all);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

int board_copy_locate(const struct board_copy *c, struct board_place *ret, const struct mk_id *id,
                      unsigned bytes)
{
    struct board_page_key key = board_index_key(id);
    struct board_index_page page = {.more = true};
    int rv = 0;

    *ret = (struct board_place){0};
    for (; page.more && (rv = board_copy_read(c, &page, BOARD_INDEX, &key)) == 0; key.page++)
        board_index_consider(ret, &page, id, bytes);
    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    return ret->size > 0 ? 0 : MK_ENOTFOUND;
}

/* --- records and segments --------------------------------------------------------------------- */

bool board_archived_open(struct board_archived *ret, struct mk_bytes bytes,
                         const struct board_place *place, struct board_key_changes changes,
                         const struct board_children *children, struct mk_arena *a)
{
    if (board_archived_decode(ret, bytes, a, NULL) != 0 || !mk_id_eq(&ret->card.id, &place->task))
        return false;
    board_archived_update(ret, place->segment, changes, children);
    ret->card.name_bytes = place->name_bytes;
    return true;
}

bool board_archived_passes(const struct board_filter *f, const struct board_archived *r)
{
    return f->worker == NULL && (f->author == NULL || mk_peer_eq(f->author, &r->card.author)) &&
           board_has_listed_tag(&r->card, f->tag) &&
           board_filter_passes_detail(f, &r->card, &r->detail);
}

size_t board_segment_wanted(const struct board_segment *s, uint32_t number,
                            struct board_key_changes changes, unsigned stages,
                            const struct mk_peer *author)
{
    bool has_author = author == NULL;

    for (size_t i = 0; !has_author && i < s->authors.n; i++) {
        const struct mk_peer key = board_present_key(changes, number, &s->authors.v[i]);

        has_author = mk_peer_eq(&key, author);
    }
    if (!has_author)
        return 0;
    return (size_t)((stages & BOARD_STAGE(Done)) != 0 ? s->done : 0) +
           ((stages & BOARD_STAGE(Cancelled)) != 0 ? s->cancelled : 0);
}

unsigned board_segment_split(struct mk_bytes ret[BOARD_SEGMENT_TASKS], struct mk_bytes content)
{
    struct mk_reader rest = {content.p, content.n};
    unsigned n = 0;

    while (n < BOARD_SEGMENT_TASKS && board_segment_next(&rest, &ret[n]))
        n++;
    return n;
}

/* --- cursors ---------------------------------------------------------------------------------- */

uint64_t board_archive_order(uint64_t segment, uint64_t position)
{
    return segment * BOARD_SEGMENT_TASKS + position;
}

const char *board_archive_cursor(uint64_t order, struct mk_arena *a)
{
    return mk_arena_printf(a, LOOKUP_CURSOR "%u.%u", (unsigned)(order / BOARD_SEGMENT_TASKS),
                           (unsigned)(order % BOARD_SEGMENT_TASKS));
}

bool board_is_archive_cursor(struct mk_str after)
{
    return mk_str_skip(&after, LOOKUP_CURSOR) && mk_str_cut(&after, '.').n > 0 && after.n > 0;
}

bool board_parse_archive_cursor(uint64_t *ret_order, struct mk_str after)
{
    uint64_t segment, position;

    if (!mk_str_skip(&after, LOOKUP_CURSOR) ||
        mk_str_u64(&segment, mk_str_cut(&after, '.'), UINT32_MAX) != 0 ||
        mk_str_u64(&position, after, BOARD_SEGMENT_TASKS - 1) != 0)
        return false;
    *ret_order = board_archive_order(segment, position);
    return true;
}
