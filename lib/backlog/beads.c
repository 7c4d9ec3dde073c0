/* beads.c - an issue of .beads/issues.jsonl, `bd export` or `bd list --json`. */
#include "backlog/formats.h"

#include <string.h>

/* Files that agents wrote by hand have bare ids, and `bd show` has whole issues.
 * NULL: it has no target. */
static json_t *beads_dependency(struct backlog_reader *r, json_t *value)
{
    json_t *link =
        json_is_object(value) ? json_copy(value) : json_pack("{s:O}", "depends_on_id", value);

    backlog_rename(link, "id", "depends_on_id");
    backlog_rename(link, "dependency_type", "type");
    json_object_del(link, "issue_id");
    if (json_object_set_new(
            link, "depends_on_id",
            backlog_target(r, "depends_on_id", json_object_get(link, "depends_on_id"))) != 0) {
        json_decref(link);
        return NULL;
    }
    if (backlog_string(r, link, "type").n == 0)
        json_object_set_new(link, "type", json_string("blocks"));
    return link;
}

/* A merge can leave two versions of one issue. As in beads, the newer one counts. */
static bool beads_is_outdated(struct backlog *b, const json_t *issue)
{
    const char *id = web_get_text(issue, "id");
    const json_t *twin = json_object_get(b->records, id);
    const int age = strcmp(web_get_text(twin, "updated_at"), web_get_text(issue, "updated_at"));

    if (age == 0 ||
        !json_equal(json_object_get(twin, "created_at"), json_object_get(issue, "created_at")))
        return false;
    backlog_count(b, "older versions of a record, skipped", id);
    if (age < 0) {
        json_object_del(b->records, id);
        json_object_del(b->damage, id);
    }
    return age > 0;
}

/* Scripts that write the file themselves use other names. A field of another shape stays as it is.
 */
static void beads_add_blockers(struct backlog_reader *r, json_t *record, const char *key)
{
    json_t *list = json_object_get(record, key), *seen, *item;
    size_t i;

    json_array_foreach(list, i, item)
    {
        if (!json_is_integer(item) && mk_str_trim(web_str(item)).n == 0)
            return;
    }
    if (json_array_size(list) == 0)
        return;
    seen = json_object();
    json_array_foreach(json_object_get(record, "dependencies"), i, item)
    {
        if (backlog_relation_of(item) == BACKLOG_BLOCKER)
            json_object_set_new(seen, web_get_text(item, "depends_on_id"), json_true());
    }
    json_array_foreach(list, i, item)
    {
        json_t *id = backlog_target(r, key, item);

        if (!web_has(seen, web_str(id).p))
            backlog_link(record, "blocks", json_incref(id));
        json_object_set_new(seen, web_str(id).p, id);
    }
    json_decref(seen);
    json_object_del(record, key);
}

static void beads_map_other_names(struct backlog_reader *r, json_t *record)
{
    static const char *const blockers[] = {"blockedBy", "blocked_by", "dependsOn", "depends_on"};

    if (web_get_str(record, "body").n > 0 &&
        backlog_is_blank(json_object_get(record, "description"))) {
        json_object_del(record, "description");
        backlog_rename(record, "body", "description");
    }
    for (size_t i = 0; i < MK_COUNT(blockers); i++)
        beads_add_blockers(r, record, blockers[i]);
}

bool backlog_is_record(json_t *value)
{
    struct backlog b = backlog_new();
    bool accepted;

    if (json_is_object(value))
        backlog_read_beads(&(struct backlog_reader){&b, ""}, value);
    accepted = json_object_size(b.records) == 1 && json_array_size(b.damaged) == 0;
    backlog_done(&b);
    return accepted;
}

void backlog_read_beads(struct backlog_reader *r, json_t *issue)
{
    const json_t *links;
    bool has_parent = false;
    json_t *record, *comment;
    size_t i;

    if ((web_has(issue, "_type") && !web_is(issue, "_type", "issue")) ||
        (web_has(issue, "_schema") && !web_has(issue, "id"))) {
        backlog_count(r->backlog, "records that are not issues, skipped",
                      web_has(issue, "_type") ? web_get_text(issue, "_type") : "_schema");
        return;
    }
    if (beads_is_outdated(r->backlog, issue))
        return;
    links = backlog_list(r, issue, "dependencies");
    record = json_deep_copy(issue);
    json_object_del(record, "dependencies");
    for (i = 0; i < json_array_size(links); i++) {
        json_t *link = beads_dependency(r, json_array_get(links, i));

        if (link == NULL)
            continue;
        has_parent |= backlog_relation_of(link) == BACKLOG_PARENT;
        backlog_append(record, "dependencies", link);
    }
    if (web_get_str(issue, "parent").n > 0) {
        if (!has_parent)
            backlog_link(record, "parent-child",
                         backlog_target(r, "parent", json_object_get(issue, "parent")));
        json_object_del(record, "parent");
    }
    json_array_foreach(json_object_get(record, "comments"), i, comment)
    {
        backlog_rename(comment, "body", "text");
        backlog_rename(comment, "content", "text");
    }
    beads_map_other_names(r, record);
    backlog_add(r, "beads", record);
}
