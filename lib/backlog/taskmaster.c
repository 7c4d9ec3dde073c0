/* taskmaster.c - Task Master's tasks.json: one list of tasks, or one for each tag.
 *
 * Subtask 2 of task 7 becomes tm-7.2, or tm-TAG-7.2 under a tag other than `master`. */
#include "backlog/formats.h"

#include <string.h>

#define INFO_BEGIN "<info added on "
#define INFO_END "</info added on "

/* A list of tasks or of subtasks. */
struct level {
    const char *tag;      /* NULL: master */
    const char *prefix;   /* of all ids under the tag */
    const json_t *parent; /* its record, or NULL */
    json_t *siblings;     /* a set of ids */
    bool lacks_id;        /* one of them has none */
};

bool backlog_is_taskmaster(json_t *file)
{
    bool has_tasks = web_has(file, "tasks");
    const char *tag;
    json_t *list;

    json_object_foreach(file, tag, list)
    {
        has_tasks |= web_has(list, "tasks");
    }
    return has_tasks && !web_has(file, "id") && !web_has(file, "number");
}

/* `update-subtask` appends dated blocks to the details. They become comments. */
static void taskmaster_details(json_t *record, struct mk_str details)
{
    const char *at = details.p, *begin, *body, *end, *close;
    struct mk_buf rest = {0};

    while ((begin = strstr(at, INFO_BEGIN)) != NULL && (body = strchr(begin, '>')) != NULL &&
           (end = strstr(body, INFO_END)) != NULL && (close = strchr(end, '>')) != NULL) {
        const char *date = begin + strlen(INFO_BEGIN);
        const struct mk_str text = mk_str_trim((struct mk_str){body + 1, (size_t)(end - body) - 1});

        mk_buf_put(&rest, at, (size_t)(begin - at) - (begin > at && begin[-1] == '\n'));
        backlog_append(record, "comments",
                       json_pack("{s:s%,s:s%}", "created_at", date, (size_t)(body - date), "text",
                                 text.p, text.n));
        at = close + 1;
    }
    mk_buf_put(&rest, at, details.n - (size_t)(at - details.p));
    if (rest.n > 0)
        json_object_set_new(record, "details", web_json_string(&rest));
    else
        json_object_del(record, "details");
    mk_buf_done(&rest);
}

/* `local` says whether an id without a dot is relative to the parent. NULL: it is no id. */
static json_t *taskmaster_id(const struct level *l, const json_t *value, bool local)
{
    json_t *own = backlog_id(value), *id = NULL;
    const char *text = web_str(own).p;

    if (own == NULL)
        return NULL;
    if (!local || l->parent == NULL || strchr(text, '.') != NULL)
        id = json_sprintf("%s%s", l->prefix, text);
    else if (web_has(l->parent, "id"))
        id = json_sprintf("%s.%s", web_get_text(l->parent, "id"), text);
    json_decref(own);
    own = backlog_id(id);
    json_decref(id);
    return own;
}

/* A subtask's plain number means a sibling if there is one, and otherwise a task. */
static void taskmaster_link(struct backlog_reader *r, const struct level *l, json_t *record,
                            const json_t *value)
{
    json_t *id = taskmaster_id(l, value, true);

    if (!web_has(l->siblings, web_str(id).p) || web_is(record, "id", web_str(id).p)) {
        json_decref(id);
        id = taskmaster_id(l, value, false);
        if (l->parent != NULL && l->lacks_id)
            backlog_expected(r, BACKLOG_INCOMPLETE, "the other subtasks' ids",
                             "readable, since a dependency may mean one of them");
    }
    if (id == NULL)
        id = backlog_target(r, "each dependency", value);
    backlog_link(record, "blocks", id);
}

static json_t *taskmaster_record(struct backlog_reader *r, const struct level *l, json_t *task)
{
    const json_t *links = backlog_list(r, task, "dependencies");
    json_t *record = json_deep_copy(task);

    json_object_del(record, "subtasks");
    json_object_del(record, "dependencies");
    if (l->parent != NULL && !web_has(l->parent, "id"))
        backlog_expected(r, BACKLOG_UNUSABLE, "its parent's id", "readable");
    if (json_object_set_new(record, "id", taskmaster_id(l, json_object_get(task, "id"), true)) != 0)
        json_object_del(record, "id");
    taskmaster_details(record, backlog_string(r, task, "details"));
    backlog_string(r, task, "testStrategy");
    backlog_rename(record, "details", "design");
    backlog_rename(record, "testStrategy", "acceptance_criteria");
    backlog_rename(record, "createdAt", "created_at");
    backlog_rename(record, "updatedAt", "updated_at");
    if (json_is_array(json_object_get(record, "tags")))
        backlog_rename(record, "tags", "labels");
    backlog_translate_status(record);
    if (l->tag != NULL)
        backlog_append(record, "labels", json_string(l->tag));
    if (l->parent != NULL)
        backlog_link(record, "parent-child", json_incref(json_object_get(l->parent, "id")));
    if (!web_has(record, "priority"))
        json_object_set(record, "priority", json_object_get(l->parent, "priority"));
    for (size_t i = 0; i < json_array_size(links); i++)
        taskmaster_link(r, l, record, json_array_get(links, i));
    return record;
}

static void taskmaster_list(struct backlog_reader *r, struct level l, const json_t *owner)
{
    const char *key = l.parent != NULL ? "subtasks" : "tasks";
    const json_t *tasks = json_object_get(owner, key);

    r->at = owner;
    if (web_has(owner, key) && !json_is_array(tasks)) {
        backlog_expected(r, BACKLOG_UNUSABLE, key, "a list");
        backlog_end_record(r, "");
    }
    l.siblings = json_object();
    for (size_t i = 0; i < json_array_size(tasks); i++) {
        json_t *id = taskmaster_id(&l, json_object_get(json_array_get(tasks, i), "id"), true);

        l.lacks_id |= id == NULL;
        json_object_set_new(l.siblings, web_str(id).p, id);
    }
    for (size_t i = 0; r->error == 0 && i < json_array_size(tasks); i++) {
        json_t *task = json_array_get(tasks, i), *record;

        if (!backlog_begin_record(r, task))
            continue;
        record = taskmaster_record(r, &l, task);
        backlog_add(r, "Task Master", json_incref(record));
        taskmaster_list(r, (struct level){l.tag, l.prefix, record}, task);
        json_decref(record);
    }
    json_decref(l.siblings);
}

void backlog_read_taskmaster(struct backlog_reader *r, json_t *file)
{
    struct mk_arena arena = {0};
    const char *tag;
    json_t *list;

    json_object_foreach(file, tag, list)
    {
        struct level l = {NULL, "tm-"};

        if (web_has(list, "tasks") && strcmp(tag, "master") != 0)
            l = (struct level){tag, mk_arena_printf(&arena, "tm-%s-", tag)};
        if (web_has(list, "tasks"))
            taskmaster_list(r, l, list);
        else if (strcmp(tag, "tasks") == 0)
            taskmaster_list(r, l, file);
    }
    mk_arena_done(&arena);
}
