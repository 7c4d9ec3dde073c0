/* index.c - the maps that say where each archived record is, and what they count (archiving.h).
 *
 * An entry of a map costs a member about 180 bytes, which is twice what it says here about a task.
 * So tasks share pages, and a bucket gains a page when its others are full. */
#include "board/state.h"

#include <mosaik/cause.h>

#include <string.h>

static const struct mk_peer index_everybody;

/* A copy, so that it outlasts changes. */
static void *index_get(const struct mk_surfaces *s, unsigned surface, const void *key,
                       struct mk_arena *arena)
{
    const struct mk_surface_spec *spec = &board_surfaces_v5[surface];
    struct mk_bytes value;

    if (mk_map_get(s, surface, mk_encode_in(arena, spec->key, key), &value) != 0)
        return NULL;
    return mk_decode_in(arena, spec->value, mk_arena_bytes(arena, value));
}

/* --- reading ---------------------------------------------------------------------------------- */

struct board_places board_bucket_of(const struct mk_surfaces *s, const struct mk_id *id,
                                    struct mk_arena *arena)
{
    struct board_page_key key = board_index_key(id);
    const struct board_index_page *page = index_get(s, BOARD_INDEX, &key, arena);
    struct mk_buf all = {0};
    struct board_places places;

    if (page == NULL || !page->more)
        return page != NULL ? page->places : (struct board_places){0};
    for (; page != NULL; page = index_get(s, BOARD_INDEX, &key, arena)) {
        mk_buf_put(&all, page->places.v, page->places.n * sizeof *page->places.v);
        key.page++;
    }
    places = (struct board_places){mk_arena_copy(arena, all.p, all.n), all.n / sizeof *places.v};
    mk_buf_done(&all);
    return places;
}

const struct board_place *board_place_of_record(const struct mk_surfaces *s,
                                                const struct mk_id *task, const struct mk_id *hash,
                                                struct mk_arena *arena)
{
    struct mk_arena scratch = {0}; /* a bucket has no limit, and one command makes many lookups */
    const struct board_places all = board_bucket_of(s, task, &scratch);
    const struct board_place *found = NULL;

    for (size_t i = 0; i < all.n && found == NULL; i++)
        if (mk_id_eq(&all.v[i].hash, hash))
            found = mk_arena_copy(arena, &all.v[i], sizeof *found);
    mk_arena_done(&scratch);
    return found;
}

struct board_segment *board_segment_at(const struct mk_surfaces *s, uint32_t number,
                                       struct mk_arena *arena)
{
    return index_get(s, BOARD_SEGMENTS, &number, arena);
}

struct board_archive_tally board_archive_tally_of(const struct mk_surfaces *s,
                                                  const struct mk_peer *author)
{
    struct board_archive_tally tally = {0};
    struct mk_bytes value;

    /* A malformed value counts as a missing one. */
    if (mk_map_get(s, BOARD_ARCHIVE_TALLIES, MK_ID_BYTES(author), &value) == 0)
        (void)mk_decode(&tally, &board_archive_tally_type, value, NULL, NULL);
    return tally;
}

struct board_key_changes board_key_changes_of(const struct mk_surfaces *s, struct mk_arena *arena)
{
    const size_t n = mk_map_count(s, BOARD_TRANSFERS);
    struct board_key_change *v = mk_arena_take(arena, (n + 1) * sizeof *v);

    for (uint32_t i = 0; i < n; i++)
        v[i] = *(const struct board_key_change *)index_get(s, BOARD_TRANSFERS, &i, arena);
    return (struct board_key_changes){v, n};
}

bool board_is_archived(const struct board_machine *b, const struct mk_surfaces *s,
                       struct board_place *ret, const struct mk_id *task)
{
    struct mk_arena arena = {0};
    struct board_places all;
    bool found = false;

    if (!board_archives(b))
        return false;
    all = board_bucket_of(s, task, &arena);
    for (size_t i = 0; i < all.n && !found; i++) {
        found = all.v[i].standing.tag == board_standing_Certified && mk_id_eq(&all.v[i].task, task);
        if (found && ret != NULL)
            *ret = all.v[i];
    }
    mk_arena_done(&arena);
    return found;
}

bool board_is_known(const struct board_machine *b, const struct mk_apply *a,
                    const struct mk_id *task)
{
    return board_find(b, task) != NULL || board_is_archived(b, mk_apply_surfaces(a), NULL, task);
}

int board_explain_absence(const struct board_machine *b, const struct mk_surfaces *s,
                          const struct mk_id *task, struct mk_fault *reterr)
{
    if (!board_is_archived(b, s, NULL, task))
        return mk_fault(reterr, MK_EREFUSED, "task: this board has none of that id");
    return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_ARCHIVED,
                        BOARD_ARCHIVED " (%s); a newer release can show it and bring it back",
                        MK_HEX(task));
}

unsigned board_archive_name_bytes(const struct board_machine *b, const struct mk_surfaces *s,
                                  const struct mk_id *task)
{
    unsigned bytes = BOARD_NAME_BYTES;
    struct mk_arena arena = {0};
    struct board_places all;

    if (!board_archives(b))
        return bytes;
    all = board_bucket_of(s, task, &arena);
    for (size_t i = 0; i < all.n; i++)
        while (memcmp(&all.v[i].task, task, bytes) == 0 && !mk_id_eq(&all.v[i].task, task))
            bytes++;
    mk_arena_done(&arena);
    return bytes;
}

/* --- pages ------------------------------------------------------------------------------------ */

/* A page of either map, whose entries have `size` bytes. */
struct index_page {
    unsigned surface;
    size_t size;
    struct board_page_key key;
    union {
        struct board_place places[BOARD_PAGE_ENTRIES];
        struct mk_b16 aliases[BOARD_PAGE_ENTRIES];
        uint8_t bytes[BOARD_PAGE_ENTRIES * sizeof(struct board_place)];
    } u;
    size_t n;
    bool more;
};

static void index_read_page(struct index_page *io, const struct mk_apply *a)
{
    struct mk_arena arena = {0};
    const void *value = index_get(mk_apply_surfaces(a), io->surface, &io->key, &arena);
    const struct board_sources_page *sources = value;
    const struct board_index_page *index = value;
    const bool of_index = io->surface == BOARD_INDEX;

    io->n = value == NULL ? 0 : of_index ? index->places.n : sources->aliases.n;
    io->more = value != NULL && (of_index ? index->more : sources->more);
    if (io->n > 0)
        memcpy(&io->u, of_index ? (const void *)index->places.v : sources->aliases.v,
               io->n * io->size);
    mk_arena_done(&arena);
}

/* An empty page stays, since the one before it may say that there is more. */
static void index_write_page(const struct index_page *p, struct mk_apply *a)
{
    if (p->surface == BOARD_INDEX)
        mk_apply_set(a, p->surface, &p->key,
                     &(struct board_index_page){{p->u.places, p->n}, p->more});
    else
        mk_apply_set(a, p->surface, &p->key,
                     &(struct board_sources_page){{p->u.aliases, p->n}, p->more});
}

static void index_append(struct index_page *p, struct mk_apply *a, const void *entry)
{
    for (index_read_page(p, a); p->n == BOARD_PAGE_ENTRIES; index_read_page(p, a)) {
        if (!p->more) {
            p->more = true;
            index_write_page(p, a);
        }
        p->key.page++;
    }
    memcpy(p->u.bytes + p->n++ * p->size, entry, p->size);
    index_write_page(p, a);
}

/* Replaces the entry that begins with the same `compared` bytes, or else removes it. */
static void index_change(struct index_page *p, struct mk_apply *a, const void *entry,
                         size_t compared, bool removes)
{
    for (p->more = true; p->more; p->key.page++) {
        index_read_page(p, a);
        for (size_t i = 0; i < p->n; i++) {
            uint8_t *at = p->u.bytes + i * p->size;

            if (memcmp(at, entry, compared) != 0)
                continue;
            memmove(at, removes ? p->u.bytes + --p->n * p->size : entry, p->size);
            index_write_page(p, a);
            return;
        }
    }
    MK_ASSERT(!"each record has its entries");
}

#define PAGE_OF_PLACE(place) \
    (&(struct index_page){BOARD_INDEX, sizeof *(place), board_index_key(&(place)->task)})
#define PAGE_OF_SOURCE(id) \
    (&(struct index_page){BOARD_SOURCES, sizeof(struct mk_b16), board_sources_key(id)})
#define PLACE_IDENTITY COA_KEY_SIZE(board_place, segment) /* with the task and the hash */

static bool index_has_alias(const struct board_archived *r)
{
    return r->detail.source.some && r->detail.source.v.id.n > 0;
}

/* --- counts ----------------------------------------------------------------------------------- */

static bool index_is_empty(struct board_archive_tally t)
{
    return t.done == 0 && t.cancelled == 0 && t.segments == 0;
}

static void index_count(struct mk_apply *a, const struct mk_peer *author,
                        struct board_archive_tally by, bool adds)
{
    struct board_archive_tally t = board_archive_tally_of(mk_apply_surfaces(a), author);

    t.done = adds ? t.done + by.done : (uint32_t)mk_sub_sat(t.done, by.done);
    t.cancelled =
        adds ? t.cancelled + by.cancelled : (uint32_t)mk_sub_sat(t.cancelled, by.cancelled);
    t.stated = adds ? t.stated + by.stated : (uint32_t)mk_sub_sat(t.stated, by.stated);
    t.segments += by.segments;
    mk_apply_set(a, BOARD_ARCHIVE_TALLIES, author, index_is_empty(t) ? NULL : &t);
}

static void index_uncount(struct mk_apply *a, const struct board_place *place,
                          const struct board_segment *segment, struct board_archive_tally by)
{
    const struct mk_peer author =
        board_present_key(board_key_changes_of(mk_apply_surfaces(a), mk_apply_arena(a)),
                          place->segment, &segment->authors.v[place->author]);

    index_count(a, &author, by, /* adds= */ false);
    index_count(a, &index_everybody, by, /* adds= */ false);
}

static struct board_archive_tally index_weight(const struct board_place *place)
{
    if (place->standing.tag == board_standing_Replaced)
        return (struct board_archive_tally){0};
    return (struct board_archive_tally){!place->cancelled, place->cancelled,
                                        place->standing.tag == board_standing_Stated};
}

static void index_mark_superseded(struct board_segment *io, unsigned position)
{
    io->superseded.b[position / 8] |= (uint8_t)(1u << position % 8);
}

/* --- adding a segment ------------------------------------------------------------------------- */

void board_filing_begin(struct board_filing *ret, const struct mk_apply *a,
                        const struct board_sealed *sealed)
{
    *ret = (struct board_filing){
        sealed,
        board_archive_tally_of(mk_apply_surfaces(a), &index_everybody).segments,
        {{sealed->hash, (uint32_t)sealed->bytes.n},
         .authors = {ret->authors, 0},
         .hosts = {&sealed->host.v, sealed->host.some}}};
}

static uint8_t index_author_number(struct board_filing *f, const struct mk_peer *author)
{
    size_t i = 0;

    while (i < f->segment.authors.n && !mk_peer_eq(&f->authors[i], author))
        i++;
    if (i == f->segment.authors.n)
        f->authors[f->segment.authors.n++] = *author;
    return (uint8_t)i;
}

void board_filing_add(struct board_filing *f, struct mk_apply *a, const struct board_archived *r,
                      struct mk_bytes bytes, unsigned name_bytes, enum board_standing_tag standing)
{
    const struct board_place place = {r->card.id,
                                      mk_hash(bytes),
                                      f->number,
                                      (uint32_t)(bytes.p - f->sealed->bytes.p),
                                      (uint32_t)bytes.n,
                                      (uint8_t)f->segment.records,
                                      index_author_number(f, &r->card.author),
                                      (uint8_t)name_bytes,
                                      r->card.stage.tag == board_stage_Cancelled,
                                      {standing}};
    const struct board_archive_tally weight = index_weight(&place);
    struct board_archive_tally *own = &f->tallies[place.author];

    MK_ASSERT(f->segment.records < BOARD_SEGMENT_TASKS);
    f->stated[f->segment.records++] = standing != board_standing_Certified;
    own->done += weight.done;
    own->cancelled += weight.cancelled;
    own->stated += weight.stated;
    index_append(PAGE_OF_PLACE(&place), a, &place);
    if (standing == board_standing_Replaced) {
        index_mark_superseded(&f->segment, place.position);
    } else if (index_has_alias(r)) {
        const struct mk_b16 alias = board_alias_of(r->detail.source.v.id, &place.task);

        index_append(PAGE_OF_SOURCE(r->detail.source.v.id), a, &alias);
    }
}

void board_filing_skip(struct board_filing *f, const struct mk_id *task)
{
    MK_ASSERT(f->segment.records < BOARD_SEGMENT_TASKS);
    f->skipped[f->segment.records] = (struct mk_opt_id){true, *task};
    index_mark_superseded(&f->segment, f->segment.records++);
}

bool board_filing_end(struct board_filing *f, struct board_machine *b, struct mk_apply *a)
{
    struct board_archive_tally all = {.segments = 1};

    if (f->segment.authors.n == 0)
        return false;
    for (size_t i = 0; i < f->segment.authors.n; i++) {
        index_count(a, &f->authors[i], f->tallies[i], /* adds= */ true);
        all.done += f->tallies[i].done;
        all.cancelled += f->tallies[i].cancelled;
        all.stated += f->tallies[i].stated;
    }
    for (unsigned i = 0; i < f->segment.records; i++)
        if (f->skipped[i].some)
            board_leftover_add(b, &f->skipped[i].v, f->number, i);
    f->segment.done = (uint16_t)all.done;
    f->segment.cancelled = (uint16_t)all.cancelled;
    if (f->sealed->host.some)
        f->segment.stated = (struct board_segment_masks){f->stated, f->segment.records};
    mk_apply_set(a, BOARD_SEGMENTS, &f->number, &f->segment);
    index_count(a, &index_everybody, all, /* adds= */ true);
    return true;
}

/* --- changing a record's standing ------------------------------------------------------------- */

static void index_supersede(struct mk_apply *a, const struct board_place *place)
{
    struct board_segment *segment = mk_apply_get(a, BOARD_SEGMENTS, &place->segment);

    MK_ASSERT(!board_segment_is_superseded(segment, place->position));
    index_mark_superseded(segment, place->position);
    segment->done -= !place->cancelled;
    segment->cancelled -= place->cancelled;
    mk_apply_set(a, BOARD_SEGMENTS, &place->segment, segment);
    index_uncount(a, place, segment, index_weight(place));
}

static void index_set_standing(struct mk_apply *a, struct board_place place,
                               enum board_standing_tag standing)
{
    place.standing.tag = standing;
    index_change(PAGE_OF_PLACE(&place), a, &place, PLACE_IDENTITY, /* removes= */ false);
}

void board_index_withdraw(struct mk_apply *a, const struct board_place *place,
                          const struct board_archived *r)
{
    index_supersede(a, place);
    index_change(PAGE_OF_PLACE(place), a, place, PLACE_IDENTITY, /* removes= */ true);
    if (index_has_alias(r)) {
        const struct mk_b16 alias = board_alias_of(r->detail.source.v.id, &place->task);

        index_change(PAGE_OF_SOURCE(r->detail.source.v.id), a, &alias, sizeof alias,
                     /* removes= */ true);
    }
}

void board_index_certify(struct mk_apply *a, const struct board_place *place)
{
    struct board_segment *segment = mk_apply_get(a, BOARD_SEGMENTS, &place->segment);
    uint32_t stated[BOARD_SEGMENT_TASKS];

    MK_ASSERT(place->standing.tag == board_standing_Stated && place->position < segment->stated.n);
    memcpy(stated, segment->stated.v, segment->stated.n * sizeof *stated);
    stated[place->position] = 0;
    segment->stated.v = stated;
    mk_apply_set(a, BOARD_SEGMENTS, &place->segment, segment);
    index_uncount(a, place, segment, (struct board_archive_tally){.stated = 1});
    index_set_standing(a, *place, board_standing_Certified);
}

void board_index_overrule(const struct board_machine *b, struct mk_apply *a,
                          const struct mk_id *task)
{
    struct mk_arena arena = {0};
    struct board_places all;

    if (!board_archives(b) ||
        board_archive_tally_of(mk_apply_surfaces(a), &index_everybody).stated == 0)
        return;
    all = board_bucket_of(mk_apply_surfaces(a), task, &arena);
    for (size_t i = 0; i < all.n; i++) {
        if (all.v[i].standing.tag != board_standing_Stated || !mk_id_eq(&all.v[i].task, task))
            continue;
        index_supersede(a, &all.v[i]);
        index_set_standing(a, all.v[i], board_standing_Replaced);
    }
    mk_arena_done(&arena);
}

/* --- what changes while a task is archived ---------------------------------------------------- */

void board_children_add(struct mk_apply *a, const struct mk_id *parent, struct board_children more)
{
    const struct board_children *was = mk_apply_get(a, BOARD_CHILDREN, parent);

    if (was != NULL) {
        more.children += was->children;
        more.open_children += was->open_children;
    }
    mk_apply_set(a, BOARD_CHILDREN, parent,
                 more.children != 0 || more.open_children != 0 ? &more : NULL);
}

struct board_children board_children_take(const struct board_machine *b, struct mk_apply *a,
                                          const struct mk_id *parent)
{
    const struct board_children *was =
        board_archives(b) ? mk_apply_get(a, BOARD_CHILDREN, parent) : NULL;

    if (was == NULL)
        return (struct board_children){0};
    mk_apply_set(a, BOARD_CHILDREN, parent, NULL);
    return *was;
}

static void index_record_transfer(struct mk_apply *a, uint32_t number, const struct mk_peer *from,
                                  const struct mk_peer *to)
{
    const struct mk_surfaces *s = mk_apply_surfaces(a);

    mk_apply_set(a, BOARD_TRANSFERS, &number,
                 &(struct board_key_change){*from, *to,
                                            board_archive_tally_of(s, &index_everybody).segments});
    index_count(a, to, board_archive_tally_of(s, from), /* adds= */ true);
    mk_apply_set(a, BOARD_ARCHIVE_TALLIES, from, NULL);
}

void board_archive_transfer(struct mk_apply *a, const struct board_transfer *x)
{
    const struct mk_surfaces *s = mk_apply_surfaces(a);
    const struct board_key_changes all = board_key_changes_of(s, mk_apply_arena(a));
    bool repeats = false;

    /* Hosts send it again whenever they start. */
    for (size_t i = 0; i < all.n; i++)
        if (mk_peer_eq(&all.v[i].from, &x->from) || mk_peer_eq(&all.v[i].to, &x->from))
            repeats = mk_peer_eq(&all.v[i].from, &x->from);
    if (!repeats || !index_is_empty(board_archive_tally_of(s, &x->from)))
        index_record_transfer(a, (uint32_t)all.n, &x->from, &x->to);
}

void board_archive_repeat_transfers(struct mk_apply *a, struct board_segment_peers authors)
{
    const struct board_key_changes all =
        board_key_changes_of(mk_apply_surfaces(a), mk_apply_arena(a));
    bool applies = false;

    for (size_t i = 0; i < all.n; i++)
        applies |= mk_peer_among(&all.v[i].from, authors.v, authors.n);
    for (uint32_t i = 0; applies && i < all.n; i++)
        index_record_transfer(a, i, &all.v[i].from, &all.v[i].to);
}
