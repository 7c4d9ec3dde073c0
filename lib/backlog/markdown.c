/* markdown.c - a task file of Backlog.md: front matter, and then sections under `## ` headings.
 *
 * Newer files enclose each section in markers such as <!-- AC:BEGIN -->. Headings between markers
 * or in fenced code are text. A section that has no field of its own stays in the description. */
#include "backlog/formats.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

static const struct {
    const char *heading, *field;
} sections[] = {{"Description", "description"},    {"Acceptance Criteria", "acceptance_criteria"},
                {"Implementation Plan", "design"}, {"Implementation Notes", "notes"},
                {"Final Summary", "close_reason"}, {"Comments", "comments"}};
#define SECTIONS MK_COUNT(sections)
#define COMMENTS (SECTIONS - 1)

static size_t markdown_section(struct mk_str heading)
{
    size_t i = 0;

    while (i < SECTIONS && (heading.n != strlen(sections[i].heading) ||
                            strncasecmp(heading.p, sections[i].heading, heading.n) != 0))
        i++;
    return i;
}

/* The NAME of a line `<!-- NAME` + suffix; else empty. */
static struct mk_str markdown_marker(struct mk_str line, const char *suffix)
{
    const size_t n = strlen(suffix);

    if (mk_str_skip(&line, "<!-- ") && line.n > n && memcmp(line.p + line.n - n, suffix, n) == 0)
        return (struct mk_str){line.p, line.n - n};
    return MK_STR("");
}

static void markdown_split(struct mk_buf parts[SECTIONS], struct mk_str body)
{
    struct mk_str marker = {0}, fence = {0};
    size_t section = 0;

    while (body.n > 0) {
        const struct mk_str line = mk_str_cut(&body, '\n'), bare = mk_str_trim(line);
        struct mk_str heading = line;

        if (marker.n > 0) {
            if (mk_str_eq(markdown_marker(bare, ":END -->"), marker)) {
                marker.n = 0;
                continue;
            }
        } else if (fence.n > 0) {
            if (bare.n >= fence.n && memcmp(bare.p, fence.p, fence.n) == 0)
                fence.n = 0;
        } else if (mk_str_starts(bare, "```") || mk_str_starts(bare, "~~~")) {
            fence = (struct mk_str){bare.p, strspn(bare.p, "`~")};
        } else if (mk_str_skip(&heading, "## ")) {
            section = markdown_section(mk_str_trim(heading));
            if (section < SECTIONS)
                continue;
            section = 0;
        } else {
            marker = markdown_marker(bare, ":BEGIN -->");
            if (marker.n > 0)
                continue;
        }
        mk_buf_put(&parts[section], line.p, line.n);
        mk_buf_put_u8(&parts[section], '\n');
    }
}

/* Without blank lines around it. Indentation stays, since it has a meaning. */
static struct mk_str markdown_trim(struct mk_str text)
{
    struct mk_str bare = mk_str_trim(text);

    while (bare.n > 0 && bare.p > text.p && bare.p[-1] != '\n')
        bare = (struct mk_str){bare.p - 1, bare.n + 1};
    return bare;
}

/* Removes the text up to a line `---`, and that line. False: there is none, and *ret has it all. */
static bool markdown_cut_at_rule(struct mk_str *io, struct mk_str *ret)
{
    *ret = *io;
    while (io->n > 0) {
        const struct mk_str line = mk_str_cut(io, '\n');

        if (mk_str_starts(line, "---") && mk_str_trim(line).n == 3) {
            ret->n = (size_t)(line.p - ret->p);
            return true;
        }
    }
    return false;
}

/* "2026-01-31" and "2026-01-31 23:59", which are in UTC, as RFC 3339. Others keep their key. */
static void markdown_date(json_t *record, const char *from, const char *to)
{
    const struct mk_str date = web_get_str(record, from);

    if (date.n > 16 && date.p[10] == 'T')
        backlog_rename(record, from, to);
    if ((date.n != 10 && date.n != 16) || date.p[4] != '-' ||
        strspn(date.p, "0123456789-: T") != date.n || web_has(record, to))
        return;
    json_object_set_new(record, to,
                        json_sprintf("%.10sT%s:00Z", date.p, date.n == 16 ? date.p + 11 : "00:00"));
    json_object_del(record, from);
}

static bool markdown_comment_header(json_t *io, struct mk_str block)
{
    while (block.n > 0) {
        struct mk_str line = mk_str_trim(mk_str_cut(&block, '\n'));

        if (mk_str_skip(&line, "author:"))
            json_object_set_new(io, "author", json_text(mk_str_trim(line)));
        else if (mk_str_skip(&line, "created:"))
            json_object_set_new(io, "created", json_text(mk_str_trim(line)));
        else if (line.n > 0 && !mk_str_starts(line, "index:") &&
                 !mk_str_starts(line, "<!-- COMMENT:"))
            return false;
    }
    return true;
}

/* Headers and texts alternate, and each ends with `---`. A text may lack its header. */
static void markdown_comments(json_t *record, struct mk_str text)
{
    while (text.n > 0) {
        json_t *comment = json_object();
        struct mk_str block;

        markdown_cut_at_rule(&text, &block);
        if (markdown_comment_header(comment, block))
            markdown_cut_at_rule(&text, &block);
        else
            json_object_clear(comment);
        markdown_date(comment, "created", "created_at");
        block = markdown_trim(block);
        json_object_set_new(comment, "text", json_text(block));
        if (block.n > 0)
            backlog_append(record, "comments", json_incref(comment));
        json_decref(comment);
    }
}

static void markdown_body(struct backlog_reader *r, json_t *record, struct mk_str body)
{
    struct mk_buf parts[SECTIONS] = {0};

    for (size_t i = 0; i < COMMENTS; i++) {
        if (backlog_string(r, record, sections[i].field).n > 0)
            mk_buf_printf(&parts[i], "%s\n", web_get_text(record, sections[i].field));
    }
    markdown_split(parts, body);
    for (size_t i = 0; i < SECTIONS; i++) {
        const struct mk_str text = markdown_trim(mk_buf_str(&parts[i]));

        if (i == COMMENTS)
            markdown_comments(record, text);
        else if (text.n > 0)
            json_object_set_new(record, sections[i].field, json_text(text));
        mk_buf_done(&parts[i]);
    }
}

/* Removes a member, and gives it as a list even if it was a single value. */
static json_t *markdown_take_list(json_t *record, const char *key)
{
    json_t *value = json_object_get(record, key);
    json_t *list = json_is_array(value) ? json_incref(value) : json_array();

    if (!json_is_array(value) && !backlog_is_blank(value))
        json_array_append(list, value);
    json_object_del(record, key);
    return list;
}

static void markdown_fields(struct backlog_reader *r, json_t *record)
{
    static const char *const beads_types[] = {"task", "bug", "feature", "epic", "chore"};
    json_t *blockers = markdown_take_list(record, "dependencies");
    json_t *assignees = markdown_take_list(record, "assignee"), *parents, *id;
    size_t i;

    backlog_rename(record, "parent", "parent_task_id");
    backlog_rename(record, "parent", "source_parent");
    parents = markdown_take_list(record, "parent_task_id");
    json_array_foreach(parents, i, id)
    {
        backlog_link(record, "parent-child", backlog_target(r, "parent_task_id", id));
    }
    json_array_foreach(blockers, i, id)
    {
        backlog_link(record, "blocks", backlog_target(r, "dependencies", id));
    }
    json_object_set(record, "assignee", json_array_get(assignees, 0));
    if (json_array_size(assignees) > 1)
        json_object_set(record, "assignees", assignees);
    json_object_set_new(record, "labels", markdown_take_list(record, "labels"));
    markdown_date(record, "created_date", "created_at");
    markdown_date(record, "updated_date", "updated_at");
    backlog_rename(record, "reporter", "created_by");
    for (i = 0; i < MK_COUNT(beads_types); i++) { /* beads refuses any other */
        if (web_is(record, "type", beads_types[i]))
            backlog_rename(record, "type", "issue_type");
    }
    json_decref(blockers);
    json_decref(assignees);
    json_decref(parents);
}

/* In Backlog.md the last column means done. One that says that the work was not done, such as
 * "Won't do" or "Blocked", keeps its meaning. */
static void markdown_apply_last_status(const struct backlog *b, json_t *record)
{
    const enum backlog_status status = backlog_status_of(record);
    const struct mk_str last = web_str(b->last_status);

    if (last.n > 0 && strcasecmp(web_get_text(record, "source_status"), last.p) == 0 &&
        (status == BACKLOG_UNKNOWN || status == BACKLOG_STARTED))
        backlog_set_status(record, BACKLOG_DONE);
}

/* As in Backlog.md, any line that begins with --- ends the front matter. False: there is none. */
static bool markdown_cut_front(struct backlog_reader *r, struct mk_str *io, struct mk_str *ret)
{
    struct mk_str rest;

    *ret = *io;
    while (io->n > 0 && !mk_str_starts(*io, "---"))
        mk_str_cut(io, '\n');
    ret->n -= io->n;
    if (!mk_str_skip(io, "---"))
        return false;
    rest = *io;
    if (mk_str_trim(mk_str_cut(&rest, '\n')).n == 0)
        *io = rest;
    else
        backlog_flaw_at(r, BACKLOG_MINOR, backlog_line_at(r, (size_t)(io->p - r->text.p)),
                        "a line break must follow the --- that ends the front matter");
    return true;
}

void backlog_read_markdown(struct backlog_reader *r, const char *status)
{
    struct mk_str body = mk_str_trim(r->text), yaml;
    json_t *record;

    mk_str_cut(&body, '\n');
    if (!markdown_cut_front(r, &body, &yaml)) {
        backlog_fail_at(r, 1, "the front matter must end with a line ---");
        return;
    }
    record = backlog_read_yaml(r, yaml);
    if (record == NULL)
        return;
    markdown_fields(r, record);
    markdown_body(r, record, body);
    backlog_translate_status(record);
    markdown_apply_last_status(r->backlog, record);
    if (status != NULL && !web_is(record, "status", "closed")) {
        json_object_set_new(record, "status", json_string(status));
        backlog_translate_status(record);
    }
    backlog_add(r, BACKLOG_MARKDOWN, record);
}

/* --- references ------------------------------------------------------------------------------- */

const char *backlog_spelling(const char *id, struct mk_arena *a)
{
    char *key = mk_arena_take(a, strlen(id) + 1);

    for (size_t n = 0; *id != '\0'; id++) {
        if (*id != '0' || !isdigit((unsigned char)id[1]) ||
            (n > 0 && isdigit((unsigned char)key[n - 1])))
            key[n++] = (char)tolower((unsigned char)*id);
    }
    return key;
}

/* A reference may be a bare number, or still say task-7 after the project has changed its prefix.
 */
static void markdown_resolve(json_t *link, const json_t *spellings, struct mk_arena *a)
{
    struct mk_str key = mk_str_of(backlog_spelling(web_get_text(link, "depends_on_id"), a));

    if (!web_has(spellings, key.p))
        mk_str_skip(&key, "task-");
    json_object_set(link, "depends_on_id", json_object_get(spellings, key.p));
}

void backlog_finish(struct backlog *b)
{
    struct mk_arena arena = {0};
    json_t *spellings, *record, *link;
    const char *id;
    size_t i;

    if (b->format == NULL || strcmp(b->format, BACKLOG_MARKDOWN) != 0)
        return;
    spellings = json_object();
    json_object_foreach(b->records, id, record)
    {
        const char *key = backlog_spelling(id, &arena), *dash = strrchr(key, '-');

        if (!web_has(spellings, key))
            json_object_set_new(spellings, key, json_string(id));
        if (dash != NULL && strncmp(key, "draft-", 6) != 0 && !web_has(spellings, dash + 1))
            json_object_set_new(spellings, dash + 1, json_string(id));
    }
    json_object_foreach(b->records, id, record)
    {
        json_array_foreach(json_object_get(record, "dependencies"), i, link)
        {
            markdown_resolve(link, spellings, &arena);
        }
    }
    json_decref(spellings);
    mk_arena_done(&arena);
}
