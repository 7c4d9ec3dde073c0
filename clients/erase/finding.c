/* finding.c - see finding.h. */
#include "erase/finding.h"

#include "gateway/tools/tasks/erase.h"
#include "import/reading.h"

#include <mosaik/base64.h>

struct finder {
    struct import_session *session;
    const struct erase_secret *secret;
    json_t *findings;
    struct import_snapshot board;
    struct mk_buf traces; /* those that contain the secret */
    json_t *by_task;      /* the findings by id; null: the task was read, and has none */
    struct mk_buf old;    /* the rows of tasks whose result takes another call, as in a segment */
    struct mk_arena arena;
};

/* What was found in one task. */
struct finding {
    struct mk_buf cuts;
    json_t *texts;
};

void erase_add_gap(json_t *io_findings, json_t *sentence)
{
    json_array_append_new(io_findings, json_pack("{s:o?}", "gap", sentence));
}

void erase_add_remark(json_t *io_findings, json_t *sentence)
{
    json_array_append_new(io_findings, json_pack("{s:o?}", "remark", sentence));
}

bool erase_list(struct import_session *s, json_t *io_findings, int *ret_status, const char *tool,
                json_t *arguments, const char *searched)
{
    const json_t *error;

    *ret_status = import_session_try(s, tool, arguments);
    error = json_object_get(s->value, "error");
    if (*ret_status != 0 || (error == NULL && s->value != NULL))
        return *ret_status == 0;
    /* The `not_found` of a gateway that lacks the tool does not mean that there is nothing to
     * search. */
    if (searched == NULL || s->value == NULL || import_session_lacks_tool(s))
        *ret_status = import_session_report(s);
    else if (!web_is(error, "code", "not_found"))
        erase_add_gap(io_findings, json_sprintf("not all %s were searched: %s", searched,
                                                import_session_refusal(s)));
    return false;
}

/* --- one task --------------------------------------------------------------------------------- */

static void finding_search(const struct finder *f, struct finding *io,
                           const struct board_slot *slot, const struct board_archived *task,
                           struct mk_arena *a)
{
    struct board_cut cut = {{slot->kind}, slot->index};
    const size_t before = io->cuts.n;
    struct mk_bytes hit = erase_secret_find(f->secret, slot->text);

    while (hit.n > 0) {
        cut.offset = (uint32_t)(hit.p - slot->text.p);
        cut.length = (uint32_t)hit.n;
        mk_buf_put(&io->cuts, &cut, sizeof cut);
        hit = erase_secret_find(f->secret,
                                MK_BYTES(hit.p + hit.n, slot->text.n - cut.offset - cut.length));
    }
    if (io->cuts.n > before)
        json_array_append_new(io->texts,
                              json_pack("{s:s,s:s}", "what", board_slot_name(slot, task, a), "by",
                                        MK_HEX(&slot->by)));
}

/* task is NULL if the board has only traces of it. A statement can only be erased as a whole. */
static void finding_record(struct finder *f, const struct mk_id *id,
                           const struct board_archived *task, bool stated, struct mk_arena *a)
{
    const struct board_slots slots =
        task != NULL ? board_slots_of(task, a) : (struct board_slots){0};
    const struct board_trace *traces = (const void *)f->traces.p;
    struct board_erase x = {*id, .version = task != NULL ? task->detail.version : 0};
    const struct board_name name =
        board_name(id, task != NULL ? task->card.name_bytes : BOARD_NAME_BYTES);
    struct finding found = {.texts = json_array()};
    struct board_slot slot;

    for (size_t i = 0; i < slots.n; i++)
        finding_search(f, &found, &slots.v[i], task, a);
    for (size_t i = 0; i < f->traces.n / sizeof *traces; i++)
        if (mk_id_eq(&traces[i].task, id) && board_slot_of_trace(&slot, &traces[i], slots))
            finding_search(f, &found, &slot, NULL, a);
    x.records = task != NULL ? task->detail.records : 0;
    x.everything = stated;
    if (!stated)
        x.cuts = (struct board_cuts){(const void *)found.cuts.p,
                                     mk_min(found.cuts.n / sizeof *x.cuts.v, BOARD_CUTS_MAX)};
    json_object_set_new(
        f->by_task, MK_HEX(id),
        found.cuts.n == 0
            ? json_null()
            : json_pack("{s:o,s:O,s:s,s:{s:o}}", "subject",
                        json_sprintf("%s%s", name.text,
                                     stated ? " (uncertified, so all of it is erased)" : ""),
                        "texts", found.texts, "tool", "erase", "arguments", "command",
                        door_base64(mk_encode_in(a, &board_erase_type, &x))));
    if (found.cuts.n / sizeof *x.cuts.v > BOARD_CUTS_MAX)
        json_object_set_new(json_object_get(f->by_task, MK_HEX(id)), "more", json_true());
    json_decref(found.texts);
    mk_buf_done(&found.cuts);
}

static void finding_add_task(struct finder *f, const struct import_task *t)
{
    const struct board_archived task = {t->card, .detail = t->detail,
                                        .text = {t->text.some, t->text.v}, .result = t->old_result,
                                        .timeline = {t->records, t->n_records}};
    struct mk_arena a = {0};

    if (erase_secret_find(f->secret, mk_str_bytes(t->detail.source.v.id)).n > 0)
        erase_add_gap(f->findings,
                      json_sprintf("the imported id of %s contains it, and cannot be erased",
                                   board_name(&t->card.id, t->card.name_bytes).text));
    finding_record(f, &t->card.id, &task, t->stated_by.some, &a);
    mk_arena_done(&a);
}

/* --- all tasks -------------------------------------------------------------------------------- */

static int finding_visit(void *arg, const struct import_task *t, struct mk_bytes rows)
{
    struct finder *f = arg;

    if (t->rank != IMPORT_CURRENT &&
        (t->rank == IMPORT_REPLACED || web_has(f->by_task, MK_HEX(&t->card.id))))
        return 0;
    finding_add_task(f, t);
    if (!t->archived && t->card.result.some && t->detail.result == 0) {
        mk_put_varint(&f->old, rows.n);
        mk_buf_put(&f->old, rows.p, rows.n);
    }
    return 0;
}

/* An export's rows lack a result that the task's timeline does not have. */
static int finding_add_old_results(struct finder *f)
{
    struct import_session *s = f->session;
    struct mk_reader rest = {f->old.p, f->old.n};
    struct mk_bytes rows;
    int status = 0;

    while (status == 0 && board_segment_next(&rest, &rows)) {
        struct mk_arena a = {0};
        struct import_task t;

        if (import_task_decode(&t, rows, &a)) {
            status = import_session_call(s, "tasks",
                                         json_pack("{s:o}", "task", json_id(&t.card.id)), NULL);
            t.old_result =
                mk_str_bytes(web_get_str(json_object_get(s->value, "untrusted"), "result"));
            finding_add_task(f, &t);
        }
        mk_arena_done(&a);
    }
    return status;
}

static int finding_read_traces(struct finder *f)
{
    struct import_session *s = f->session;
    uint64_t after = 0;
    int status;

    do {
        struct door_erase_trace_rows page = {0};
        struct mk_arena a = {0};

        status = import_session_call(s, "erase_traces",
                                     json_pack("{s:I}", "after", (json_int_t)after), NULL);
        if (status == 0)
            status = import_session_decode(s, &page, &door_erase_trace_rows_type, "rows", &a);
        for (size_t i = 0; status == 0 && i < page.n; i++) {
            struct board_trace hit = page.v[i];

            if (erase_secret_find(f->secret, hit.body).n == 0)
                continue;
            hit.body = mk_arena_bytes(&f->arena, hit.body);
            hit.cites = (struct voice_cites){0};
            mk_buf_put(&f->traces, &hit, sizeof hit);
        }
        after = web_get_number(s->value, "next");
        mk_arena_done(&a);
    } while (status == 0 && after > 0);
    return status;
}

static void finding_collect(const struct finder *f)
{
    json_t *finding, *text;
    const char *id;
    size_t i;

    json_object_foreach(f->by_task, id, finding)
    {
        json_array_foreach(json_object_get(finding, "texts"), i, text)
        {
            json_t *name = json_object_get(f->board.names, web_get_text(text, "by"));

            if (name != NULL)
                json_object_set(text, "by", name);
        }
        if (json_is_object(finding))
            json_array_append(f->findings, finding);
    }
}

int erase_find_in_tasks(struct import_session *s, json_t *io_findings,
                        const struct erase_secret *secret)
{
    struct finder f = {s, secret, io_findings, .by_task = json_object()};
    const struct import_reading reading = {finding_visit, &f, .ignore_lost = true};
    int status = finding_read_traces(&f);
    const struct board_trace *traces = (const void *)f.traces.p;

    if (status == 0)
        status = import_read(s, &f.board, &reading);
    if (status == 0)
        status = finding_add_old_results(&f);
    for (size_t i = 0; status == 0 && traces != NULL && i < f.traces.n / sizeof *traces; i++)
        if (!web_has(f.by_task, MK_HEX(&traces[i].task)))
            finding_record(&f, &traces[i].task, NULL, /* stated= */ false, &f.arena);
    if (status == 0 && f.board.lost > 0)
        erase_add_gap(
            io_findings,
            json_sprintf("%zu archived tasks were not searched, since no host that answers "
                         "has them; run this again when all hosts are up",
                         f.board.lost));
    if (status == 0)
        finding_collect(&f);
    json_decref(f.board.names);
    json_decref(f.by_task);
    mk_buf_done(&f.traces);
    mk_buf_done(&f.old);
    mk_arena_done(&f.arena);
    return status;
}
