/* test_archive.h - twin boards with an archive, and the hosts' files in memory. */
#ifndef BOARD_TEST_ARCHIVE_H
#define BOARD_TEST_ARCHIVE_H

#include "unit.h"

#include "board/archiving.h"
#include "state/state.h"
#include "twins.h"

#include <mosaik/text.h>
#include <mosaik/values.h>

/* 32 ended tasks or 128 KiB stay, and a segment has 2 tasks. */
#define SMALL_BOARD                                                                  \
    "schema_version = 1\nkind = 'organism'\nname = 'b'\n[content]\ntype = 'board'\n" \
    "results_mib = 1"
#define KEPT 32u
#define TEXT(s) MK_BYTES(s, sizeof(s) - 1)
#define COMMAND(Tag, member, ...) \
    ((struct board_command){board_command_##Tag, .u.member = {__VA_ARGS__}})

static const struct mk_peer everybody;

struct bed {
    struct twins *t;
    struct coa_table files; /* of board_sealed, by hash */
};

static inline int bed_send(struct bed *b, const struct mk_key *by, struct board_command c)
{
    return twins_send(b->t, by, &board_command_type, &c);
}

static inline bool bed_refused_with(const struct bed *b, const char *start)
{
    const struct mk_str rule = b->t->outcome.rule;

    return rule.n >= strlen(start) && memcmp(rule.p, start, strlen(start)) == 0;
}

static inline void bed_begin_archive(struct bed *b)
{
    assert_int_equal(bed_send(b, &b->t->members[0], (struct board_command){board_command_Stored}),
                     0);
}

static inline struct bed bed_open(const char *content)
{
    struct bed b = {twins_open(&board_service, content),
                    {&board_sealed_type, sizeof(struct mk_id)}};

    twins_advance(b.t, 1000);
    assert_int_equal(bed_send(&b, &b.t->operator_, (struct board_command){board_command_Retain}),
                     0);
    return b;
}

static inline bool bed_close(struct bed *b)
{
    coa_table_clear(&b->files);
    return twins_close(b->t);
}

static inline void *bed_get(struct bed *b, unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &board_surfaces_v5[surface];
    struct mk_arena *a = &b->t->arena;
    struct mk_bytes value;

    if (mk_map_get(twins_surfaces(b->t), surface, mk_encode_in(a, spec->key, key), &value) != 0)
        return NULL;
    return mk_decode_in(a, spec->value, mk_arena_bytes(a, value));
}

static inline const struct board_archive *bed_archive(struct bed *b)
{
    return board_archive_of(mk_state_machine(b->t->plain));
}

/** A key writes all segments that wait, and reports them. Returns as twins_send(). */
static inline int bed_store_as(struct bed *b, const struct mk_key *by)
{
    struct mk_id keys[BOARD_BATCH_MAX];
    size_t n = 0;

    for (const struct board_sealed *s = coa_table_oldest(&bed_archive(b)->sealed); s != NULL;
         s = coa_table_newer(s)) {
        if (!s->stored) {
            coa_table_put(&b->files, &(struct board_sealed){mk_hash(s->bytes), .bytes = s->bytes});
            keys[n++] = s->key;
        }
    }
    return bed_send(b, by, COMMAND(Stored, stored, {keys, n}));
}

static inline void bed_settle(struct bed *b)
{
    for (unsigned i = 0; mk_map_count(twins_surfaces(b->t), BOARD_SEALED) > 0; i++)
        assert_int_equal(bed_store_as(b, &b->t->members[i % 2]), 0);
}

/** As a reader finds it. Its size is 0 if there is none. */
static inline struct board_place bed_place(struct bed *b, const struct mk_id *id, unsigned bytes)
{
    struct board_page_key key = board_index_key(id);
    const struct board_index_page *page;
    struct board_place place = {0};

    do {
        page = bed_get(b, BOARD_INDEX, &key);
        if (page != NULL)
            board_index_consider(&place, page, id, bytes);
        key.page++;
    } while (page != NULL && page->more);
    return place;
}

static inline struct mk_bytes bed_file(struct bed *b, const struct board_segment *segment)
{
    const struct board_sealed *file = coa_table_find(&b->files, &segment->file.hash);

    assert_true(file != NULL && file->bytes.n == segment->file.size);
    return file->bytes;
}

/** The verified bytes of an archived task's record. */
static inline struct mk_bytes bed_record(struct bed *b, const struct mk_id *id)
{
    const struct board_place place = bed_place(b, id, sizeof *id);
    struct mk_bytes record;
    struct mk_id hash;

    assert_true(place.size > 0);
    record = MK_BYTES(bed_file(b, bed_get(b, BOARD_SEGMENTS, &place.segment)).p + place.offset,
                      place.size);
    hash = mk_hash(record);
    assert_true(mk_id_eq(&hash, &place.hash));
    return mk_arena_bytes(&b->t->arena, record);
}

/** Sends all parts of a Restore or an Adopt, up to the first refusal. */
static inline int bed_send_parts(struct bed *b, const struct mk_key *by, enum board_command_tag tag,
                                 const struct mk_id *subject, struct mk_bytes whole)
{
    int rv = 0;

    for (uint32_t i = 0; rv == 0 && i < board_part_count(whole.n); i++)
        rv = bed_send(b, by,
                      (struct board_command){tag, .u.restore = board_part_of(subject, whole, i)});
    return rv;
}

static inline int bed_restore(struct bed *b, const struct mk_id *id)
{
    return bed_send_parts(b, &b->t->stranger, board_command_Restore, id, bed_record(b, id));
}

/** A task from the board's maps, or else from the archive, without its origin and its links to
 * older tasks. */
static inline struct board_archived bed_task(struct bed *b, const struct mk_id *id)
{
    const struct board_task *task = bed_get(b, BOARD_TASKS, id);
    const struct board_place place = bed_place(b, id, sizeof *id);
    struct mk_arena *a = &b->t->arena;
    struct board_record *timeline;
    struct board_archived r = {0};

    assert_true((task != NULL) != (place.size > 0));
    if (task == NULL) {
        assert_int_equal(board_archived_decode(&r, bed_record(b, id), a, NULL), 0);
        board_archived_update(&r, place.segment, board_key_changes_of(twins_surfaces(b->t), a),
                              bed_get(b, BOARD_CHILDREN, id));
        r.origin.some = false;
        return r;
    }
    r.task = *task;
    r.card = *(struct board_card *)bed_get(
        b, task->state.tag == board_state_Done ? BOARD_FINISHED : BOARD_BACKLOG, id);
    r.card.older.some = r.card.older_own.some = false;
    r.detail = *(struct board_detail *)bed_get(b, BOARD_DETAILS, id);
    r.text = (struct board_opt_long_text){true, *(struct mk_bytes *)bed_get(b, BOARD_TEXTS, id)};
    timeline = mk_arena_take(a, (r.detail.records + 1) * sizeof *timeline);
    for (struct board_note_key key = {*id}; key.index < r.detail.records; key.index++)
        timeline[key.index] = *(struct board_record *)bed_get(b, BOARD_TIMELINE, &key);
    r.timeline = (struct board_timeline){timeline, r.detail.records};
    return r;
}

static inline struct board_archive_tally bed_tally(struct bed *b, const struct mk_peer *author)
{
    return board_archive_tally_of(twins_surfaces(b->t), author);
}

#endif
