/* segments.c - the archive's types, and how its segments and its index are read (archive.h). */
#include "board/archive.h"

#include <internal/checked.h>

#include <string.h>

MK_OPTION_DEFINE(board_opt_long_text, board_long_text)
/* A result that board_timeline_save_result() adds may pass BOARD_RECORDS_MAX. */
MK_SEQ_DEFINE(board_timeline, board_record, UINT16_MAX, 0)
MK_STRUCT_DEFINE(board_archived, "BoardArchived", BOARD_ARCHIVED_TABLE)
MK_STRUCT_DEFINE(board_file, "BoardFile", BOARD_FILE_TABLE)
MK_SEQ_DEFINE(board_segment_peers, mk_peer, BOARD_SEGMENT_TASKS, 0)
MK_SEQ_DEFINE(board_segment_masks, mk_u32, BOARD_SEGMENT_TASKS, 0)
MK_STRUCT_DEFINE(board_segment, "BoardSegment", BOARD_SEGMENT_TABLE)
MK_ENUM_DEFINE(board_standing, "BoardStanding", BOARD_STANDING_TABLE)
MK_STRUCT_DEFINE(board_place, "BoardPlace", BOARD_PLACE_TABLE)
MK_SEQ_DEFINE(board_places, board_place, BOARD_PAGE_ENTRIES, 0)
MK_STRUCT_DEFINE(board_page_key, "BoardPageKey", BOARD_PAGE_KEY_TABLE)
MK_STRUCT_DEFINE(board_index_page, "BoardIndexPage", BOARD_INDEX_PAGE_TABLE)
MK_SEQ_DEFINE(board_aliases, mk_b16, BOARD_PAGE_ENTRIES, 0)
MK_STRUCT_DEFINE(board_sources_page, "BoardSourcesPage", BOARD_SOURCES_PAGE_TABLE)
MK_STRUCT_DEFINE(board_archive_tally, "BoardArchiveTally", BOARD_ARCHIVE_TALLY_TABLE)
MK_STRUCT_DEFINE(board_children, "BoardChildren", BOARD_CHILDREN_TABLE)
MK_STRUCT_DEFINE(board_key_change, "BoardKeyChange", BOARD_KEY_CHANGE_TABLE)
MK_STRUCT_DEFINE(board_heads_v5, "BoardHeadsV5", BOARD_HEADS_V5_TABLE)
MK_BLOB_DEFINE(board_part_bytes, BOARD_PART_BYTES)
MK_STRUCT_DEFINE(board_part, "BoardPart", BOARD_PART_TABLE)
MK_STRUCT_DEFINE(board_stored, "BoardStored", BOARD_STORED_TABLE)

/* --- records and segments --------------------------------------------------------------------- */

void board_segment_put(struct mk_buf *segment, const struct board_archived *r)
{
    mk_put_varint(segment, mk_encoded_len(&board_archived_type, r));
    mk_encode(segment, &board_archived_type, r);
}

bool board_segment_next(struct mk_reader *rest, struct mk_bytes *ret)
{
    struct mk_bytes record;

    if (rest->n == 0 || rest->failed)
        return false;
    record = mk_read_stated(rest, mk_read_varint(rest));
    if (!rest->failed)
        *ret = record;
    return !rest->failed;
}

static bool segments_has_ended(const struct board_archived *r)
{
    const struct board_card *card = &r->card;

    if (card->stage.tag == board_stage_Cancelled)
        return r->task.state.tag == board_state_Parked && !card->result.some &&
               r->detail.result == 0 && r->result.n == 0;
    return card->stage.tag == board_stage_Done && r->task.state.tag == board_state_Done &&
           card->worker.some && card->result.some && card->result.v.seq == r->task.seq &&
           card->waiting == 0 && card->stuck == 0;
}

/* Clients show labels without escaping them. */
static bool segments_has_valid_labels(const struct board_archived *r)
{
    const struct board_detail *d = &r->detail;

    for (size_t i = 0; i < r->timeline.n; i++)
        if (!board_label_is_valid(r->timeline.v[i].worker))
            return false;
    return board_label_is_valid(d->author) &&
           (!d->worker.some || board_label_is_valid(d->worker.v)) &&
           (!d->former.some || board_label_is_valid(d->former.v));
}

int board_archived_decode(struct board_archived *ret, struct mk_bytes in, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    struct board_archived r = {0};

    if (mk_decode(&r, &board_archived_type, in, a, reterr) != 0)
        return MK_EMALFORMED;
    if (!segments_has_ended(&r) || !segments_has_valid_labels(&r) ||
        !mk_id_eq(&r.card.id, &r.detail.id) || !mk_peer_eq(&r.card.author, &r.task.author) ||
        mk_peer_eq(&r.card.author, &(struct mk_peer){{0}}) || r.card.older.some ||
        r.card.older_own.some || r.card.name_bytes < BOARD_NAME_BYTES ||
        r.card.name_bytes > sizeof r.card.id || r.detail.priority > BOARD_PRIORITY_MAX ||
        r.detail.records != r.timeline.n || r.detail.result > r.timeline.n)
        return mk_fault(reterr, MK_EMALFORMED, "record: it is not that of one ended task");
    *ret = r;
    return 0;
}

struct mk_bytes board_archived_result(const struct board_archived *r)
{
    return r->detail.result > 0 ? r->timeline.v[r->detail.result - 1].text : r->result;
}

bool board_segment_is_superseded(const struct board_segment *s, unsigned position)
{
    return position >= BOARD_SEGMENT_TASKS || (s->superseded.b[position / 8] >> position % 8 & 1);
}

const struct mk_peer *board_segment_stated_by(const struct board_segment *s, unsigned position)
{
    const uint32_t mask = position < s->stated.n ? s->stated.v[position] : 0;

    for (size_t i = 0; i < mk_min(s->hosts.n, BOARD_SEGMENT_HOSTS); i++)
        if ((mask >> i & 1) != 0)
            return &s->hosts.v[i];
    return NULL;
}

/* --- the index -------------------------------------------------------------------------------- */

struct board_page_key board_index_key(const struct mk_id *id)
{
    return (struct board_page_key){
        (uint16_t)((id->b[0] << 8 | id->b[1]) >> (16 - BOARD_INDEX_BITS))};
}

void board_index_consider(struct board_place *io, const struct board_index_page *page,
                          const struct mk_id *id, unsigned bytes)
{
    for (size_t i = 0; i < page->places.n; i++) {
        const struct board_place *p = &page->places.v[i];

        if (p->standing.tag != board_standing_Replaced && p->name_bytes <= bytes &&
            memcmp(&p->task, id, mk_min(bytes, sizeof *id)) == 0 &&
            (io->size == 0 || io->name_bytes < p->name_bytes))
            *io = *p;
    }
}

/* People type an imported id in any case, such as TASK-7 for task-7. */
static struct mk_id segments_alias_hash(struct mk_str imported_id)
{
    uint8_t lower[BOARD_SOURCE_MAX];
    const size_t n = mk_min(imported_id.n, sizeof lower);

    for (size_t i = 0; i < n; i++) {
        const uint8_t c = (uint8_t)imported_id.p[i];

        lower[i] = c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
    }
    return mk_hash(MK_BYTES(lower, n));
}

struct board_page_key board_sources_key(struct mk_str imported_id)
{
    const struct mk_id hash = segments_alias_hash(imported_id);

    return board_index_key(&hash);
}

struct mk_b16 board_alias_of(struct mk_str imported_id, const struct mk_id *task)
{
    const struct mk_id hash = segments_alias_hash(imported_id);
    struct mk_b16 alias;

    memcpy(alias.b, hash.b, BOARD_ALIAS_BYTES);
    memcpy(alias.b + BOARD_ALIAS_BYTES, task->b, BOARD_ALIAS_BYTES);
    return alias;
}

bool board_sources_next(const struct board_sources_page *page, size_t *io, struct mk_id *ret,
                        struct mk_str imported_id)
{
    const struct mk_id hash = segments_alias_hash(imported_id);

    while (*io < page->aliases.n) {
        const struct mk_b16 *alias = &page->aliases.v[(*io)++];

        if (memcmp(alias->b, hash.b, BOARD_ALIAS_BYTES) == 0) {
            *ret = MK_ZERO_ID;
            memcpy(ret->b, alias->b + BOARD_ALIAS_BYTES, BOARD_ALIAS_BYTES);
            return true;
        }
    }
    return false;
}

/* --- later changes ---------------------------------------------------------------------------- */

struct mk_peer board_present_key(struct board_key_changes all, uint32_t segment,
                                 const struct mk_peer *key)
{
    for (size_t i = 0; i < all.n; i++)
        if (segment < all.v[i].segments && mk_peer_eq(&all.v[i].from, key))
            key = &all.v[i].to;
    return *key;
}

void board_archived_update(struct board_archived *io, uint32_t segment,
                           struct board_key_changes all, const struct board_children *children)
{
    struct board_detail *d = &io->detail;

    io->task.author = io->card.author = board_present_key(all, segment, &io->card.author);
    if (d->assignee.some)
        d->assignee.v = board_present_key(all, segment, &d->assignee.v);
    if (d->reviewer.some)
        d->reviewer.v = board_present_key(all, segment, &d->reviewer.v);
    if (children != NULL) {
        d->children += (uint32_t)children->children;
        d->open_children += (uint32_t)children->open_children;
    }
}

/* --- parts ------------------------------------------------------------------------------------ */

uint32_t board_part_count(size_t bytes)
{
    return (uint32_t)((bytes + BOARD_PART_BYTES - 1) / BOARD_PART_BYTES);
}

struct board_part board_part_of(const struct mk_id *subject, struct mk_bytes whole, uint32_t index)
{
    const size_t offset = (size_t)index * BOARD_PART_BYTES;

    return (struct board_part){
        *subject, (uint32_t)whole.n, index,
        MK_BYTES(whole.p + offset, mk_min(whole.n - offset, BOARD_PART_BYTES))};
}
