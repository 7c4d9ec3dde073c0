/* github.c - an issue of `gh issue list --json`, with any choice of fields, or of GitHub's REST
 * API.
 */
#include "backlog/formats.h"

#include <string.h>
#include <strings.h>

static const char *github_url(const json_t *issue)
{
    return web_get_text(issue, web_has(issue, "html_url") ? "html_url" : "url");
}

/* NULL: it has no number, which does that damage to the current record. */
static json_t *github_id(struct backlog_reader *r, const json_t *issue, enum backlog_damage damage)
{
    const char *last = strrchr(github_url(issue), '/');
    uint64_t number = 0;

    if (!web_get_u64(&number, issue, "number") &&
        (last == NULL || mk_str_u64(&number, mk_str_of(last + 1), UINT64_MAX) != 0)) {
        backlog_expected(r, damage, "number", "the issue's number; add it to the fields of --json");
        return NULL;
    }
    return json_sprintf("gh-%llu", (unsigned long long)number);
}

/* A number in another repository must not be mistaken for one in this. */
static void github_link(struct backlog_reader *r, json_t *record, const char *type,
                        const json_t *other)
{
    const char *own = github_url(r->at), *last = strrchr(own, '/'), *url = github_url(other);
    const bool foreign = last != NULL && *url != '\0' && strncmp(own, url, last + 1 - own) != 0;

    backlog_link(record, type,
                 foreign ? json_sprintf("%.200s", url) : github_id(r, other, BACKLOG_INCOMPLETE));
}

static json_t *github_nodes(struct backlog_reader *r, const json_t *issue, const char *key)
{
    const json_t *value = json_object_get(issue, key);

    return json_is_object(value) ? backlog_list(r, value, "nodes") : backlog_list(r, issue, key);
}

/* Replaces an object by the member that names it. */
static void github_flatten(json_t *o, const char *key, const char *name)
{
    json_object_set(o, key, json_object_get(json_object_get(o, key), name));
}

static void github_comments(struct backlog_reader *r, json_t *record, const json_t *issue)
{
    const json_t *comments;

    if (json_is_integer(json_object_get(issue, "comments"))) {
        if (web_get_number(issue, "comments") > 0)
            backlog_count(r->backlog, "issues whose comments are not in the file",
                          web_get_text(record, "id"));
        backlog_rename(record, "comments", "comment_count");
        return;
    }
    comments = github_nodes(r, issue, "comments");
    json_object_del(record, "comments");
    for (size_t i = 0; i < json_array_size(comments); i++) {
        json_t *comment = json_copy(json_array_get(comments, i));

        backlog_rename(comment, "body", "text");
        backlog_rename(comment, "createdAt", "created_at");
        backlog_rename(comment, "id", "github_id");
        github_flatten(comment, "author", "login");
        backlog_append(record, "comments", comment);
    }
}

static void github_status(struct backlog_reader *r, json_t *record)
{
    const char *reason = web_get_text(record, "stateReason");

    if (backlog_string(r, record, "state").n > 0)
        backlog_rename(record, "state", "status");
    else if (json_is_true(json_object_get(record, "closed")) || web_has(record, "closed_at"))
        backlog_set_status(record, BACKLOG_DONE);
    else if (!web_has(record, "closed"))
        backlog_count(r->backlog, "issues without the field `state`, imported as open",
                      web_get_text(record, "id"));
    backlog_translate_status(record);
    if (backlog_status_of(record) == BACKLOG_DONE &&
        (strcasecmp(reason, "not_planned") == 0 || strcasecmp(reason, "duplicate") == 0))
        backlog_set_status(record, BACKLOG_CANCELLED);
}

static void github_note_fields(struct backlog *b, const json_t *issue)
{
    static const struct {
        const char *key;
        unsigned bit;
    } fields[] = {{"body", BACKLOG_FIELD_BODY},
                  {"state", BACKLOG_FIELD_STATE},
                  {"closed", BACKLOG_FIELD_STATE},
                  {"closedAt", BACKLOG_FIELD_STATE},
                  {"stateReason", BACKLOG_FIELD_STATE_REASON},
                  {"state_reason", BACKLOG_FIELD_STATE_REASON},
                  {"labels", BACKLOG_FIELD_LABELS},
                  {"assignees", BACKLOG_FIELD_ASSIGNEE},
                  {"parent", BACKLOG_FIELD_PARENT},
                  {"blockedBy", BACKLOG_FIELD_BLOCKERS},
                  {"url", BACKLOG_FIELD_URL}};

    for (size_t i = 0; i < MK_COUNT(fields); i++) {
        if (json_object_get(issue, fields[i].key) != NULL)
            b->has |= fields[i].bit;
    }
}

void backlog_read_github(struct backlog_reader *r, json_t *issue)
{
    static const char *const names[][2] = {{"id", "github_id"},
                                           {"body", "description"},
                                           {"createdAt", "created_at"},
                                           {"updatedAt", "updated_at"},
                                           {"closedAt", "closed_at"},
                                           {"author", "created_by"},
                                           {"user", "created_by"},
                                           {"state_reason", "stateReason"},
                                           {"html_url", "external_ref"},
                                           {"url", "external_ref"},
                                           {"dependencies", "github_dependencies"}};
    const json_t *labels = github_nodes(r, issue, "labels");
    const json_t *blockers = github_nodes(r, issue, "blockedBy");
    json_t *record = json_copy(issue);

    github_note_fields(r->backlog, issue);
    backlog_string(r, issue, "body");
    for (size_t i = 0; i < MK_COUNT(names); i++)
        backlog_rename(record, names[i][0], names[i][1]);
    json_object_set_new(record, "id", github_id(r, issue, BACKLOG_UNUSABLE));
    github_flatten(record, "created_by", "login");
    json_object_set(record, "assignee", json_array_get(github_nodes(r, issue, "assignees"), 0));
    github_flatten(record, "assignee", "login");
    json_object_del(record, "labels");
    for (size_t i = 0; i < json_array_size(labels); i++) {
        json_t *label = json_array_get(labels, i);

        backlog_append(
            record, "labels",
            json_incref(web_has(label, "name") ? json_object_get(label, "name") : label));
    }
    json_object_del(record, "dependencies");
    if (web_has(issue, "parent"))
        github_link(r, record, "parent-child", json_object_get(issue, "parent"));
    for (size_t i = 0; i < json_array_size(blockers); i++)
        github_link(r, record, "blocks", json_array_get(blockers, i));
    json_object_del(record, "parent");
    json_object_del(record, "blockedBy");
    github_comments(r, record, issue);
    github_status(r, record);
    backlog_add(r, "GitHub", record);
}
