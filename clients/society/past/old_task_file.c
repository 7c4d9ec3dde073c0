/* old_task_file.c - reads a file archive/tasks/ID.json (adoption.h). */
#include "society/adoption.h"

#include "gateway/data/text.h"

#include <mosaik/text.h>
#include <mosaik/values.h>

struct old_task {
    const struct society_local *local;
    json_t *file;
    struct board_archived record;
    struct mk_arena *arena;
};

static bool old_task_datum(struct old_task *x, void *ret, const struct mk_type *type,
                           const json_t *value)
{
    struct mk_buf text = {0};

    if (!json_is_object(value))
        return false;
    web_dump(&text, value, 0);
    return coa_read_json(ret, type, "", mk_arena_keep(x->arena, &text), x->arena, NULL) == 0;
}

/* The reverse of society_archive_text(). */
static bool old_task_text(struct old_task *x, struct mk_bytes *ret, const json_t *value)
{
    const struct mk_str hex = web_str(json_object_get(value, "hex"));
    uint8_t *bytes;

    if (json_is_string(value)) {
        *ret = mk_arena_bytes(x->arena, mk_str_bytes(web_str(value)));
        return true;
    }
    bytes = mk_arena_take(x->arena, hex.n / 2 + 1);
    *ret = MK_BYTES(bytes, hex.n / 2);
    return hex.n > 0 && mk_unhex(bytes, ret->n, hex.p, hex.n) == 0;
}

/* The history names members. The card has the keys of two of them as they were then. Any other
 * name gets its present key, or the zero key if nobody has it. */
static struct mk_peer old_task_key(struct old_task *x, const json_t *by)
{
    const struct board_card *card = &x->record.card;
    const struct mk_str name = web_str(by);
    struct mk_peer key = {{0}};
    struct mk_bytes value;

    if (json_equal(by, json_object_get(x->file, "by")))
        return card->author;
    if (card->worker.some && json_equal(by, json_object_get(x->file, "worker")))
        return card->worker.v;
    if (mk_map_get(x->local->names.surfaces, 0, mk_encode_in(x->arena, &mk_text_type, &name),
                   &value) == 0 &&
        mk_decode(&key, &mk_peer_type, value, NULL, NULL) == 0)
        return key;
    return mk_unhex(key.b, sizeof key.b, name.p, name.n) == 0 ? key : (struct mk_peer){{0}};
}

/* Before revision 3 the history had notes, which become what board_timeline_adopt() made of them.
 */
static bool old_task_entry(struct old_task *x, struct board_record *ret, json_t *row, bool detailed)
{
    const struct mk_peer by = old_task_key(x, json_object_get(row, "by"));
    struct mk_bytes text;
    struct board_note note;

    if (!old_task_text(x, &text,
                       web_has(row, "text") ? json_object_get(row, "text")
                                            : json_object_get(x->file, "result")))
        return false;
    json_object_set_new(row, "by", json_id(&by));
    json_object_set_new(row, "text", json_string(""));
    if (detailed ? !old_task_datum(x, ret, &board_record_type, row)
                 : !old_task_datum(x, &note, &board_note_type, row))
        return false;
    if (!detailed)
        *ret =
            (struct board_record){.seq = note.seq,
                                  .by = by,
                                  .version = 1,
                                  .kind = {note.cause.some ? board_kind_Outcome : board_kind_Result,
                                           .u.outcome.cause = note.cause.v},
                                  .cites = note.cites,
                                  .attachments = note.attachments};
    ret->text = text;
    return true;
}

static bool old_task_history(struct old_task *x)
{
    struct board_archived *r = &x->record;
    const json_t *rows = json_object_get(x->file, "history");
    const bool detailed = web_has(x->file, "detail");
    const size_t n = json_array_size(rows);
    struct board_record *timeline = mk_arena_take(x->arena, (n + 1) * sizeof *timeline);

    r->timeline = (struct board_timeline){timeline, n};
    r->detail = (struct board_detail){r->card.id,
                                      BOARD_PRIORITY_DEFAULT,
                                      .version = 1,
                                      .text_version = 1,
                                      .worked_version = r->card.fence > 0,
                                      .records = (uint32_t)n};
    for (size_t i = 0; i < n; i++)
        if (!old_task_entry(x, &timeline[i], json_array_get(rows, i), detailed))
            return false;
    return !detailed ||
           old_task_datum(x, &r->detail, &board_detail_type, json_object_get(x->file, "detail"));
}

static bool old_task_texts(struct old_task *x)
{
    struct board_archived *r = &x->record;
    const struct mk_id of_nothing = mk_hash(MK_BYTES("", 0));

    if (!old_task_text(x, &r->text.v, json_object_get(x->file, "text")))
        return false;
    r->text.some = r->text.v.n > 0 || mk_id_eq(&r->card.text, &of_nothing);
    return r->detail.result != 0 || !web_has(x->file, "result") ||
           old_task_text(x, &r->result, json_object_get(x->file, "result"));
}

/* It drops what depends on other tasks, and so on the moment at which the file was written. The
 * board counts the children again. A failed task that the old time limits deleted has ended for
 * good, so it counts as cancelled. */
static void old_task_complete(struct board_archived *io)
{
    struct board_card *card = &io->card;
    const bool done = card->stage.tag == board_stage_Done;

    card->older.some = card->older_own.some = false;
    card->waiting = card->stuck = 0;
    io->detail.children = io->detail.open_children = 0;
    if (card->stage.tag == board_stage_Failed)
        card->stage.tag = board_stage_Cancelled;
    io->task = (struct board_task){.seq = done              ? card->result.v.seq
                                          : card->last.some ? card->last.v.seq
                                                            : card->posted,
                                   .author = card->author,
                                   .state = {done ? board_state_Done : board_state_Parked,
                                             .u.done = {card->worker.v, card->result.v.hash}},
                                   .fence = card->fence,
                                   .lapsed = card->lapsed,
                                   .strength = card->strength,
                                   .at_ms = card->at_ms};
}

int society_old_task_parse(struct board_archived *ret, const struct society_local *l,
                           struct mk_bytes file, struct mk_arena *a)
{
    struct old_task x = {l, door_parse(file), .arena = a};
    const bool read =
        old_task_datum(&x, &x.record.card, &board_card_type, json_object_get(x.file, "card")) &&
        old_task_history(&x) && old_task_texts(&x);

    json_decref(x.file);
    if (!read)
        return MK_ECORRUPT;
    old_task_complete(&x.record);
    return board_archived_decode(ret, mk_encode_in(a, &board_archived_type, &x.record), a, NULL) ==
                   0
               ? 0
               : MK_ECORRUPT;
}
