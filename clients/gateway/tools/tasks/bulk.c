/* bulk.c - see bulk.h. The gateway only passes pages and batches; the command does the rest. */
#include "gateway/tools/tasks/bulk.h"

#include "gateway/calls/names.h"
#include "gateway/calls/surfaces.h"
#include "gateway/directory/home.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/workspace.h"

#include <mosaik/base64.h>
#include <internal/cause.h>

#include <string.h>

#define PAGE_BYTES (512u << 10)

MK_STRUCT_DEFINE(door_bulk_task, "BulkTask", DOOR_BULK_TASK_TABLE)
MK_STRUCT_DEFINE(door_bulk_archived, "BulkArchived", DOOR_BULK_ARCHIVED_TABLE)
MK_ENUM_DEFINE(door_bulk_row, "BulkRow", DOOR_BULK_ROW_TABLE)
MK_SEQ_DEFINE(door_bulk_rows, door_bulk_row, DOOR_BULK_ROWS_MAX, 0)

/* --- export ----------------------------------------------------------------------------------- */

struct page {
    struct mk_arena *arena;
    const struct mk_archive_state *maps[BOARD_SURFACES_V3];
    struct mk_id cursor;          /* in `details` */
    struct board_note_key record; /* the next one of the current task */
    uint32_t records;             /* of that task */
    struct door_bulk_row *rows;
    size_t n, bytes;
    uint64_t seq; /* the maps have all that happened up to this trace */
    bool ended;
    size_t open_max, archived;
    const struct mk_archive_state *roles; /* if they were asked for */
    uint64_t now_ms;
};

static bool bulk_get(struct page *p, void *ret, unsigned map, const void *key)
{
    const struct mk_surface_spec *spec = &board_surfaces_v3[map];
    struct mk_bytes value;

    if (mk_archive_get(p->maps[map], mk_encode_in(p->arena, spec->key, key), &value) != 0)
        return false;
    p->bytes += value.n;
    return mk_decode(ret, spec->value, value, p->arena, NULL) == 0;
}

/* False: the copies are of different moments, and the next certificate will settle that. */
static bool bulk_add_row(struct page *p)
{
    struct door_bulk_row *row = &p->rows[p->n];
    struct door_bulk_task *t = &row->u.task;
    struct mk_bytes key, value;

    /* It was archived after the last page. */
    if (p->record.index < p->records &&
        mk_archive_get(p->maps[BOARD_DETAILS], MK_ID_BYTES(&p->record.task), &value) != 0)
        p->records = 0;
    if (p->record.index < p->records) {
        row->tag = door_bulk_row_Record;
        if (!bulk_get(p, &row->u.record, BOARD_TIMELINE, &p->record))
            return false;
        p->record.index++;
        p->n++;
        return true;
    }
    p->ended = !mk_archive_each(p->maps[BOARD_DETAILS], &p->cursor, &key, &value);
    if (p->ended)
        return true;
    if (mk_decode(&t->detail, &board_detail_type, value, p->arena, NULL) != 0 ||
        (!bulk_get(p, &t->card, BOARD_BACKLOG, &t->detail.id) &&
         !bulk_get(p, &t->card, BOARD_FINISHED, &t->detail.id)))
        return false;
    t->text.some = bulk_get(p, &t->text.v, BOARD_TEXTS, &t->detail.id);
    p->record = (struct board_note_key){t->detail.id};
    p->records = t->detail.records;
    p->n++;
    /* Only a task from before revision 3 can have lost its text. */
    return t->text.some || t->detail.created_ms == 0;
}

static json_t *bulk_names(struct door *d)
{
    json_t *all = door_names_all(d), *names = json_object(), *name;
    struct mk_peer peer;
    size_t i;

    json_array_foreach(all, i, name)
    {
        if (door_peer_named(d, &peer, web_str(name)))
            json_object_set(names, MK_HEX(&peer), name);
    }
    json_decref(all);
    return names;
}

/* The board does not count the tasks that it removes, but their traces name them. So the number is
 * exact while the stream retains its first trace, and a lower bound afterwards. False: wait. */
static bool bulk_count_archived(struct door_call *c, json_t **ret, const struct page *p)
{
    struct door_board v = {c, door_board_traces(c->door)};
    bool coming = false;
    const struct mk_archive_status *held = door_peek(c->door, v.traces, &coming);
    struct board_trace trace;
    struct mk_bytes value;
    json_t *gone;

    if (held == NULL || held->last < p->seq) /* the export does not fail for lack of the number */
        return !((coming || held != NULL) && door_before(c, c->timeout_ms * 3ULL / 4));
    gone = json_object();
    for (uint64_t i = p->seq; i > 0 && door_board_trace(&v, &trace, i); i--) {
        if (!mk_archive_is_erased(v.traces->archive, i) &&
            mk_archive_get(p->maps[BOARD_DETAILS], MK_ID_BYTES(&trace.task), &value) != 0)
            json_object_set_new(gone, MK_HEX(&trace.task), json_true());
    }
    *ret = json_pack("{s:I,s:b}", "tasks", (json_int_t)json_object_size(gone), "exact",
                     held->first <= 1);
    json_decref(gone);
    return true;
}

/* As board_cap_of_tasks(). No map says whether the board retains its tasks, but a society's does.
 * 0: unknown. */
static size_t bulk_open_max(const struct door_board *v, const struct board_archive_tally *archive)
{
    const struct board_content *usual = board_service.content.defaults;

    if (v->terms->open != usual->open)
        return v->terms->open;
    return v->call->door->member != NULL || archive->segments > 0 ? BOARD_OPEN_MAX : 0;
}

static bool bulk_need_maps(struct door_call *c, struct page *p)
{
    static const unsigned maps[] = {BOARD_BACKLOG, BOARD_FINISHED, BOARD_DETAILS, BOARD_TEXTS,
                                    BOARD_TIMELINE};
    struct board_archive_tally archive;
    struct door_board v;

    if (!door_board_view(&v, c) || !door_need_names(c) ||
        door_archived_tally(&v, &archive, NULL) != 0)
        return false;
    for (size_t i = 0; i < MK_COUNT(maps); i++) {
        const struct door_surface *s = door_board_need(&v, maps[i]);

        if (s == NULL)
            return false;
        p->maps[maps[i]] = door_present(s);
    }
    if (web_has(c->arguments, "roles")) {
        const struct door_surface *admins = door_board_need(&v, BOARD_ADMINS);
        const struct door_surface *roles = door_board_need(&v, BOARD_ROLES);

        if (admins == NULL || roles == NULL)
            return false;
        p->maps[BOARD_ADMINS] = door_present(admins);
        p->roles = door_present(roles);
    }
    p->now_ms = v.copy.now_ms;
    p->seq = v.seq;
    p->open_max = bulk_open_max(&v, &archive);
    p->archived = (size_t)archive.done + archive.cancelled;
    return true;
}

/* They only tell an import what to attempt; the board enforces them. */
static void bulk_put_roles(json_t *io, const struct page *p, const struct mk_peer *me)
{
    json_t *readers = json_object();
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    bool is_editor = false;
    struct board_role role;
    struct mk_peer peer;

    while (p->roles != NULL && mk_archive_each(p->roles, &cursor, &key, &value)) {
        if (mk_decode(&peer, &mk_peer_type, key, NULL, NULL) != 0 ||
            mk_decode(&role, &board_role_type, value, NULL, NULL) != 0)
            continue;
        if (role.tag == board_role_Reader)
            json_object_set_new(readers, MK_HEX(&peer), json_true());
        is_editor |= role.tag == board_role_Editor && mk_peer_eq(&peer, me);
    }
    json_object_update_new(
        io, json_pack("{s:b,s:b,s:o,s:b,s:I}", "admin",
                      mk_archive_get(p->maps[BOARD_ADMINS], MK_ID_BYTES(me), &value) == 0, "editor",
                      is_editor, "readers", readers, "takes_revisions", true, "now_ms",
                      (json_int_t)p->now_ms));
}

static void bulk_export_page(struct door_call *c)
{
    const json_t *from = json_object_get(c->arguments, "next");
    struct page p = {&c->arena, .cursor = web_get_id(from, "cursor"),
                     .record = {web_get_id(from, "task"), (uint32_t)web_get_number(from, "record")},
                     .records = (uint32_t)web_get_number(from, "records")};
    json_t *archived = NULL;

    if (!bulk_need_maps(c, &p))
        return;
    p.rows = mk_arena_take(&c->arena, DOOR_BULK_ROWS_MAX * sizeof *p.rows);
    while (!p.ended && p.n < DOOR_BULK_ROWS_MAX && p.bytes < PAGE_BYTES) {
        if (!bulk_add_row(&p))
            return;
    }
    if (p.archived > 0)
        archived = json_pack("{s:I,s:b}", "tasks",
                             web_has(c->arguments, "reads_archive") ? 0 : (json_int_t)p.archived,
                             "exact", true);
    else if (p.ended && web_has(c->arguments, "count_archived") &&
             !bulk_count_archived(c, &archived, &p))
        return;
    c->result =
        json_pack("{s:o*,s:o,s:o,s:o,s:o}", "archived", archived, "rows",
                  door_base64(mk_encode_in(&c->arena, &door_bulk_rows_type,
                                           &(struct door_bulk_rows){p.rows, p.n})),
                  "deployment", json_id(&mk_archive_head(p.maps[BOARD_DETAILS])->deployment),
                  "peer", json_id(&c->door->key.peer), "names", bulk_names(c->door));
    web_set_number(c->result, "open_max", p.open_max);
    if (p.ended && web_has(c->arguments, "roles"))
        bulk_put_roles(c->result, &p, &c->door->key.peer);
    if (!p.ended)
        json_object_set_new(c->result, "next",
                            json_pack("{s:o,s:o,s:i,s:i}", "cursor", json_id(&p.cursor), "task",
                                      json_id(&p.record.task), "record", (int)p.record.index,
                                      "records", (int)p.records));
}

const struct door_tool door_export_page = {"export_page", bulk_export_page};

/* --- import ----------------------------------------------------------------------------------- */

static void bulk_import(struct door_call *c)
{
    char key[MK_ID_HEX];

    if (door_act_begin(c,
                       json_pack("{s:s,s:I}", "digest", web_get_text(c->arguments, "digest"),
                                 "tasks", (json_int_t)web_get_number(c->arguments, "tasks")),
                       NULL))
        c->result = json_pack("{s:s}", "import", door_once_key(key, c->tool->name, c->arguments));
}

const struct door_tool door_import = {"import", bulk_import, door_board_traces};

/* A group must be all hex. Else an allowed command could pass for one, and its texts name others.
 */
static bool bulk_is_listed(const json_t *arguments, struct mk_bytes command)
{
    const struct mk_str group = web_get_str(arguments, "group");
    const char *batches = web_get_text(arguments, "batches");
    const struct mk_id hash = mk_hash(command), group_hash = mk_hash(mk_str_bytes(group));

    if (group.n == 0)
        return strstr(batches, MK_HEX(&hash)) != NULL;
    return strspn(group.p, "0123456789abcdef") == group.n &&
           strstr(group.p, MK_HEX(&hash)) != NULL && strstr(batches, MK_HEX(&group_hash)) != NULL;
}

/* The mandate is read again, so that an owner can stop an import by editing it. */
static bool bulk_is_allowed(struct door_call *c, struct mk_bytes command)
{
    const json_t *record =
        json_object_get(c->door->home.acts, web_get_text(c->arguments, "import"));
    const struct mk_str batches = web_get_str(c->arguments, "batches");
    const struct mk_id digest = mk_hash(mk_str_bytes(batches));
    const struct door_deed deed = {door_import.name, mk_wall_ms(c->door->loop)};
    json_t *mandate = door_mandate(c->door, NULL);
    const bool permitted =
        door_mandate_judge(mandate, &(struct door_deeds){0}, &deed).refused == NULL;
    struct board_command decoded;

    json_decref(mandate);
    if (!permitted || !web_is(record, "tool", door_import.name) ||
        !web_is(record, "digest", MK_HEX(&digest)) || !bulk_is_listed(c->arguments, command))
        return door_fail(c, "mandate", "this is not part of an import that the mandate allows");
    return (mk_decode(&decoded, &board_command_type, command, &c->arena, NULL) == 0 &&
            decoded.tag == board_command_Import) ||
           door_fail(c, "argument", "command: expected an Import");
}

/* Asks for the archived tasks to be restored that the board has refused a note or a link for. */
static bool bulk_needs_restore(struct door_call *c)
{
    struct board_import_results results;
    struct board_command sent;
    struct mk_buf command = {0};

    if (c->status == 0 && mk_decode(&results, &board_import_results_type, mk_buf_bytes(&c->answer),
                                    &c->arena, NULL) == 0) {
        for (size_t i = 0; i < results.n; i++) {
            if (results.v[i].tag != board_import_result_Refused ||
                mk_cause_of_older(MK_OLDER_IMPORT, results.v[i].u.refused.reason) !=
                    MK_CAUSE_ARCHIVED)
                continue;
            if (command.n == 0 &&
                (mk_base64_get(&command, web_get_str(c->arguments, "command")) != 0 ||
                 mk_decode(&sent, &board_command_type, mk_buf_bytes(&command), &c->arena, NULL) !=
                     0))
                break;
            if (i < sent.u.import.items.n &&
                sent.u.import.items.v[i].tag == board_import_item_Revise)
                door_restore_add(c, &sent.u.import.items.v[i].u.revise.update.task);
            if (i < sent.u.import.items.n &&
                sent.u.import.items.v[i].tag == board_import_item_Update)
                door_restore_add(c, &sent.u.import.items.v[i].u.update.update.task);
        }
    }
    mk_buf_done(&command);
    return door_restore_is_running(c);
}

static void bulk_send_batch(struct door_call *c, struct door_surface *traces)
{
    struct mk_buf command = {0};

    if (mk_base64_get(&command, web_get_str(c->arguments, "command")) != 0) {
        door_fail(c, "argument", "command: expected base64");
    } else if (bulk_is_allowed(c, mk_buf_bytes(&command)) &&
               (traces->component->bond != NULL || door_need(c, traces))) {
        door_restore_keep(c, mk_buf_bytes(&command));
        door_send_bytes(c, traces->component, mk_buf_bytes(&command));
    }
    mk_buf_done(&command);
}

static void bulk_import_batch(struct door_call *c)
{
    struct door_surface *traces = door_board_traces(c->door);
    struct door_board v;

    if (traces == NULL) {
        door_fail(c, "not_found", "the coalition has no board");
    } else if (door_restore_is_running(c)) {
        if (door_board_view(&v, c))
            door_restore_step(&v);
    } else if (c->sent && bulk_needs_restore(c)) {
        door_board_ask_again(c);
    } else if (door_was_sent(c, traces->component)) {
        if (c->status == 0)
            json_object_set_new(c->result, "results", door_base64(mk_buf_bytes(&c->answer)));
    } else {
        bulk_send_batch(c, traces);
    }
}

const struct door_tool door_import_batch = {"import_batch", bulk_import_batch};
