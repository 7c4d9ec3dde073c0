/* backlog.c - other trackers' files, and the `extra` that any member can give an imported task. */
#include "targets.h"

#include "gateway/tools/tasks/source_fields.h"
#include "import/export.h"
#include "import/plan.h"
#include "import/texts.h"

/* Every item must be a valid datum, and may name only the tasks before it. */
static void check_plan(struct backlog *b)
{
    const struct import_snapshot empty = {0};
    const struct import_knowledge nothing = {0};
    struct import_plan plan = {b, &empty, &nothing};
    const bool made = import_plan_make(&plan, NULL) == 0;
    const struct import_node *node = plan.first;
    json_t *posted = json_object();
    struct board_import batch, again;

    for (size_t next = 0;
         made && (batch = import_plan_batch(&plan, &next, &plan.arena)).items.n > 0;) {
        FUZZ_CHECK(mk_decode(&again, &board_import_type,
                             mk_encode_in(&plan.arena, &board_import_type, &batch), &plan.arena,
                             NULL) == 0);
        for (size_t i = 0; i < batch.items.n; i++) {
            const struct board_import_item *item = &batch.items.v[i];
            const bool is_task = item->tag == board_import_item_Task;
            const struct board_fields *f =
                is_task ? &item->u.task.create.fields : &item->u.update.update.fields;

            FUZZ_CHECK(!f->parent.some || web_has(posted, MK_HEX(&f->parent.v)));
            for (size_t k = 0; k < f->after.n; k++)
                FUZZ_CHECK(web_has(posted, MK_HEX(&f->after.v[k])));
            if (is_task) {
                json_object_set_new(posted, MK_HEX(&node->id), json_true());
                node = node->next;
            }
        }
    }
    FUZZ_CHECK(!made || json_object_size(posted) == json_object_size(b->records));
    json_decref(posted);
    import_plan_done(&plan);
}

bool fuzz_backlog(const uint8_t *p, size_t n)
{
    struct backlog b = backlog_new();
    const bool accepted = backlog_read(&b, "file", MK_BYTES(p, n), NULL, NULL) == 0;

    if (accepted) {
        backlog_finish(&b);
        check_plan(&b);
    }
    backlog_done(&b);
    return accepted;
}

void fuzz_make_backlog(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const samples[] = {
        "{'ui':{'tasks':[{'id':1,'title':$4,'status':'deferred','subtasks':[{'id':1,'title':'b',"
        "'dependencies':[1,'1.2'],'details':'<info added on 2026-01-31>c</info added on x>'}]}]}}",
        "[{'number':1,'title':$4,'body':$9,'state':'CLOSED','url':'a/1','labels':[{'name':'b'}],"
        "'parent':{'number':2},'blockedBy':{'nodes':[]},'comments':[{'body':'c','author':{}}]}]",
        "---\r\nid: task-01\ntitle: &t $4\nassignee: [@a, *t]\ncreated_date: 2026-01-31\n"
        "dependencies:\n  - 1\n---\n<!-- AC:BEGIN -->\na\n<!-- AC:END -->\n```\nb\n```\n"};
    const size_t kind = fuzz_below(r, MK_COUNT(samples) + 1), tasks = 1 + fuzz_below(r, 6);

    if (kind < MK_COUNT(samples))
        fuzz_put_json(r, out, samples[kind]);
    if (kind == MK_COUNT(samples) - 1)
        mk_buf_put_str(out, "## Comments\nauthor: a\n---\nc\n---\n## Final Summary\nd");
    for (size_t i = 0; kind == MK_COUNT(samples) && i < tasks; i++) {
        const int blocker = (int)fuzz_below(r, tasks + 1), parent = (int)fuzz_below(r, tasks + 1);

        mk_buf_printf(out, "{\"id\":%zu,\"title\":\"a\",\"dependencies\":[%d],\"parent\":\"%d\"}\n",
                      i, blocker, parent);
    }
}

/* Whatever one member stores, the others can import their export. */
bool fuzz_backlog_extra(const uint8_t *p, size_t n)
{
    struct board_record record = {.kind = {board_kind_Imported}, .text = {p, n}};
    struct import_task task = {.card.name_bytes = BOARD_NAME_BYTES,
                               .text = {true, mk_str_bytes(MK_STR("Title\n\nText"))},
                               .records = &record,
                               .n_records = 1};
    const struct import_snapshot empty = {0};
    struct import_export board = {&empty};
    struct backlog b = backlog_new();
    struct mk_buf out = {0};

    import_task_read_origin(&task);
    json_decref(door_source_fields_of(&record));
    if (task.origin != NULL) {
        const struct import_state *state =
            import_state_of(&task, (struct mk_ids){0}, true, &board.arena);

        FUZZ_CHECK(mk_validate(&import_version_type, &state->base, NULL) == 0);
    }
    /* A fuzzer would never find the hashes that a member simply computes. */
    json_object_set_new(task.origin, "rest", json_string(import_key(task.rest, &board.arena)));
    json_object_set_new(task.origin, "text",
                        json_string(import_key(mk_bytes_str(task.text.v), &board.arena)));
    import_export_add(&board, &task, 0, 0);
    import_export_order(&board);
    import_export_line(&out, &board, &task);
    FUZZ_CHECK(backlog_read(&b, "export", mk_buf_bytes(&out), NULL, NULL) == 0);
    FUZZ_CHECK(json_object_size(b.records) == 1);
    FUZZ_CHECK(
        mk_str_eq(import_text_of(json_object_iter_value(json_object_iter(b.records)), &board.arena),
                  mk_bytes_str(task.text.v)));
    mk_buf_done(&out);
    backlog_done(&b);
    json_decref(task.origin);
    import_export_done(&board);
    return true;
}

void fuzz_make_backlog_extra(struct fuzz_random *r, struct mk_buf *out)
{
    fuzz_put_json(
        r, out,
        "{'source':'a','lengths':[5,4,0,0],'tags':['a'],'links':[null],'comments':[$8],"
        "'stage':0,'priority':2}\n{'!shown':{'external_ref':'https://"
        "a','links':[$4]},'id':'a','status':'open',"
        "'priority':1,'labels':['a','b'],"
        "'comments':[{}],'dependencies':[{'depends_on_id':'b'}],'coalition':{'earlier':[]}}");
}
