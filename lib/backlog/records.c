/* records.c - builds and checks records, whatever format they came from. */
#include "backlog/formats.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define ID_MAX 256u /* bytes */
#define ID_EXPECTED "a number, or a string of 1 to 256 bytes"
#define ID_STEM_MAX 200u /* before ~2 */
#define RECORDS_NESTING_MAX 64u

struct backlog backlog_new(void)
{
    return (struct backlog){NULL,         json_object(), json_object(), json_object(),
                            json_array(), json_array(),  json_object(), json_object()};
}

void backlog_done(struct backlog *b)
{
    json_decref(b->records);
    json_decref(b->unmapped);
    json_decref(b->repeats);
    json_decref(b->skipped);
    json_decref(b->damaged);
    json_decref(b->damage);
    json_decref(b->unread);
    json_decref(b->last_status);
}

bool backlog_lacks(const struct backlog *b, unsigned field)
{
    return b->format != NULL && strcmp(b->format, "GitHub") == 0 && (b->has & field) == 0;
}

void backlog_tally(json_t *io, const char *what, const char *where)
{
    json_t *entry = json_object_get(io, what);

    if (entry != NULL)
        web_set_number(entry, "count", web_get_number(entry, "count") + 1);
    else
        json_object_set_new(io, what, json_pack("{s:i,s:s}", "count", 1, "first", where));
}

void backlog_count(struct backlog *b, const char *what, const char *where)
{
    backlog_tally(b->unmapped, what, where);
}

/* --- fields ----------------------------------------------------------------------------------- */

json_t *backlog_list(struct backlog_reader *r, const json_t *o, const char *key)
{
    if (web_has(o, key) && !json_is_array(json_object_get(o, key)))
        backlog_expected(r, BACKLOG_INCOMPLETE, key, "a list");
    return json_object_get(o, key);
}

struct mk_str backlog_string(struct backlog_reader *r, const json_t *o, const char *key)
{
    if (web_has(o, key) && !json_is_string(json_object_get(o, key)))
        backlog_expected(r, BACKLOG_INCOMPLETE, key, "a string");
    return web_get_str(o, key);
}

bool backlog_is_blank(const json_t *value)
{
    return value == NULL || json_is_null(value) || (json_is_string(value) && web_str(value).n == 0);
}

json_t *backlog_id(const json_t *value)
{
    const struct mk_str text = mk_str_trim(web_str(value));
    struct mk_buf number = {0};

    if (json_is_number(value)) {
        web_dump(&number, value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
        if (json_is_real(value) && memcmp(number.p + number.n - 2, ".0", 2) == 0)
            number.n -= 2;
        return web_json_string(&number);
    }
    if (text.n > 0 && text.n <= ID_MAX && memchr(text.p, 0, text.n) == NULL)
        return json_text(text);
    return NULL;
}

json_t *backlog_target(struct backlog_reader *r, const char *field, const json_t *value)
{
    json_t *id = backlog_id(value);

    if (id == NULL)
        backlog_expected(r, backlog_is_blank(value) ? BACKLOG_EMPTY_LINK : BACKLOG_INCOMPLETE,
                         field, ID_EXPECTED);
    return id;
}

void backlog_rename(json_t *o, const char *from, const char *to)
{
    if (web_has(o, from) && !web_has(o, to)) {
        json_object_set(o, to, json_object_get(o, from));
        json_object_del(o, from);
    }
}

void backlog_append(json_t *o, const char *key, json_t *taken)
{
    if (!web_has(o, key))
        json_object_set_new(o, key, json_array());
    json_array_append_new(json_object_get(o, key), taken);
}

void backlog_link(json_t *record, const char *type, json_t *id)
{
    if (id != NULL)
        backlog_append(record, "dependencies",
                       json_pack("{s:o,s:s}", "depends_on_id", id, "type", type));
}

/* --- statuses, relations and priorities ------------------------------------------------------- */

/* The index of the row that has the word, without regard to case and punctuation; else n. */
static size_t records_look_up(const char *const *rows, size_t n, const char *word)
{
    struct mk_buf key = {0};
    size_t i = 0;

    mk_buf_put_u8(&key, ' ');
    for (; *word != '\0'; word++) {
        if (isalnum((unsigned char)*word))
            mk_buf_put_u8(&key, (uint8_t)tolower((unsigned char)*word));
    }
    mk_buf_put_u8(&key, ' ');
    while (i < n && strstr(rows[i], mk_buf_text(&key)) == NULL)
        i++;
    mk_buf_done(&key);
    return i;
}

enum backlog_status backlog_status_of(const json_t *record)
{
    static const char *const words[BACKLOG_UNKNOWN] = {
        [BACKLOG_OPEN] = " open todo pending new ready backlog planned notstarted blocked ",
        [BACKLOG_STARTED] = (" inprogress doing started hooked review inreview testing wip "
                             "underreview codereview qa inqa "),
        [BACKLOG_DEFERRED] = " deferred draft pinned onhold icebox ",
        [BACKLOG_DONE] = " closed done completed complete finished resolved merged ",
        [BACKLOG_CANCELLED] = " cancelled canceled tombstone wontdo wontfix archived rejected "};
    const char *word = web_get_text(record, "status");
    const enum backlog_status status =
        *word == '\0' ? BACKLOG_OPEN : records_look_up(words, BACKLOG_UNKNOWN, word);

    return status == BACKLOG_DONE && web_is(record, "resolution", "cancelled") ? BACKLOG_CANCELLED
                                                                               : status;
}

bool backlog_is_marked_blocked(const json_t *record)
{
    return strcasecmp(web_get_text(record, "status"), "blocked") == 0 ||
           (web_is(record, "status", "open") &&
            strcasecmp(web_get_text(record, "source_status"), "blocked") == 0);
}

enum backlog_relation backlog_relation_of(const json_t *dependency)
{
    static const char *const words[BACKLOG_RELATED] = {[BACKLOG_BLOCKER] =
                                                           " blocks blockedby dependson ",
                                                       [BACKLOG_PARENT] = " parentchild parent ",
                                                       [BACKLOG_FALLBACK] = " conditionalblocks ",
                                                       [BACKLOG_AFTER_CHILDREN] = " waitsfor "};

    return records_look_up(words, BACKLOG_RELATED, web_get_text(dependency, "type"));
}

void backlog_set_status(json_t *record, enum backlog_status status)
{
    static const char *const names[] = {"open", "in_progress", "deferred", "closed", "closed"};

    if (status == BACKLOG_UNKNOWN)
        return;
    json_object_set_new(record, "status", json_string(names[status]));
    if (status == BACKLOG_CANCELLED)
        json_object_set_new(record, "resolution", json_string("cancelled"));
    else if (web_is(record, "resolution", "cancelled"))
        json_object_del(record, "resolution");
}

void backlog_translate_status(json_t *record)
{
    if (!json_is_string(json_object_get(record, "status")))
        return;
    if (!web_has(record, "source_status"))
        json_object_set(record, "source_status", json_object_get(record, "status"));
    backlog_set_status(record, backlog_status_of(record));
}

size_t backlog_close_all(struct backlog *b, const char *status)
{
    const char *id;
    json_t *record;
    size_t n = 0;

    json_object_foreach(b->records, id, record)
    {
        if (strcasecmp(web_get_text(record, "status"), status) == 0 ||
            strcasecmp(web_get_text(record, "source_status"), status) == 0) {
            backlog_rename(record, "status", "source_status");
            backlog_set_status(record, BACKLOG_DONE);
            n++;
        }
    }
    return n;
}

static void records_priority(struct backlog *b, json_t *record)
{
    static const char *const words[] = {" 0 p0 critical urgent highest ", " 1 p1 high ",
                                        " 2 p2 medium normal ", " 3 p3 low ", " 4 p4 lowest "};
    const json_t *value = json_object_get(record, "priority");
    size_t priority = records_look_up(words, MK_COUNT(words), web_str(value).p);

    for (int i = 0; json_is_number(value) && i < (int)MK_COUNT(words); i++) {
        if (json_number_value(value) == i)
            priority = (size_t)i;
    }
    if (priority < MK_COUNT(words)) {
        web_set_number(record, "priority", priority);
        return;
    }
    if (!backlog_is_blank(value)) {
        backlog_count(b, "unknown priorities, imported as 2", web_get_text(record, "id"));
        backlog_rename(record, "priority", "source_priority");
    }
    web_set_number(record, "priority", 2);
}

/* --- adding a record -------------------------------------------------------------------------- */

static bool records_is_shallow(json_t *value, unsigned levels)
{
    bool shallow = levels > 0;
    const char *key;
    json_t *member;

    json_object_foreach(value, key, member)
    {
        shallow = shallow && records_is_shallow(member, levels - 1);
    }
    for (size_t i = 0; shallow && i < json_array_size(value); i++)
        shallow = records_is_shallow(json_array_get(value, i), levels - 1);
    return shallow;
}

/* Keeps the items that are strings, or that have one as `member` if that is not NULL. */
static void records_repair_list(struct backlog_reader *r, json_t *record, const char *key,
                                const char *member, enum backlog_damage damage)
{
    json_t *list = json_object_get(record, key), *kept = json_array(), *item;
    size_t i;

    json_array_foreach(list, i, item)
    {
        if (json_is_string(member != NULL ? json_object_get(item, member) : item))
            json_array_append(kept, item);
    }
    if (web_has(record, key) && (!json_is_array(list) || json_array_size(kept) < i)) {
        backlog_expected(r, damage, key,
                         member != NULL ? "a list of objects, each with a text"
                                        : "a list of strings");
        json_object_set(record, key, kept);
    }
    json_decref(kept);
}

static void records_repair(struct backlog_reader *r, json_t *record)
{
    static const char *const strings[] = {"description", "design",       "acceptance_criteria",
                                          "notes",       "close_reason", "status"};
    const char *key;
    json_t *value;
    void *next;

    if (json_is_number(json_object_get(record, "title"))) {
        backlog_expected(r, BACKLOG_MINOR, "title", "a string");
        json_object_set_new(record, "title", backlog_id(json_object_get(record, "title")));
    }
    if (mk_str_trim(web_get_str(record, "title")).n == 0)
        backlog_expected(r, BACKLOG_UNUSABLE, "title", "a string that is not empty");
    for (size_t i = 0; i < MK_COUNT(strings); i++) {
        if (backlog_string(r, record, strings[i]).n == 0 &&
            !backlog_is_blank(json_object_get(record, strings[i])))
            json_object_del(record, strings[i]);
    }
    records_repair_list(r, record, "labels", NULL, BACKLOG_INCOMPLETE);
    records_repair_list(r, record, "comments", "text", BACKLOG_MINOR);
    json_object_foreach_safe(record, next, key, value)
    {
        if (!records_is_shallow(value, RECORDS_NESTING_MAX - 1)) {
            backlog_expected(r, BACKLOG_INCOMPLETE, "a record", "nested at most 64 levels deep");
            json_object_del(record, key);
        }
    }
}

static void records_check_id(struct backlog_reader *r, json_t *record)
{
    const enum backlog_status status = backlog_status_of(record);

    if (json_object_set_new(record, "id", backlog_id(json_object_get(record, "id"))) != 0) {
        backlog_expected(r, BACKLOG_UNUSABLE, "id", ID_EXPECTED);
        json_object_del(record, "id");
    }
    /* It would take the other's place, and so end that task and release those that wait for it. */
    if ((status == BACKLOG_DONE || status == BACKLOG_CANCELLED) &&
        json_is_true(backlog_unread(r->backlog, web_get_text(record, "id"))))
        backlog_expected(r, BACKLOG_UNUSABLE, "id", "different from that of a skipped record");
}

/* Backlog.md reuses the ids of archived tasks, and merges leave two tasks with one id. */
static void records_renumber(struct backlog *b, json_t *record)
{
    json_t *id = json_incref(json_object_get(record, "id"));
    uint64_t repeats = web_get_number(b->repeats, web_str(id).p);
    size_t stem = mk_min(web_str(id).n, ID_STEM_MAX);

    while ((web_str(id).p[stem] & 0xc0) == 0x80)
        stem--;
    backlog_count(b, "repeated ids, imported as ID~2 and so on", web_str(id).p);
    while (web_has(b->records, web_get_text(record, "id")))
        json_object_set_new(
            record, "id",
            json_sprintf("%.*s~%zu", (int)stem, web_str(id).p, (size_t)++repeats + 1));
    web_set_number(b->repeats, web_str(id).p, repeats);
    json_decref(id);
}

void backlog_add(struct backlog_reader *r, const char *format, json_t *record)
{
    struct backlog *b = r->backlog;

    if (record == NULL)
        backlog_fail_at(r, backlog_line(r->text, r->offset), BACKLOG_NO_MEMORY);
    records_check_id(r, record);
    records_repair(r, record);
    /* The file has no other record. Its folder decides whether it was meant to be a task. */
    if (r->error == 0 && r->damage == BACKLOG_UNUSABLE && strcmp(format, BACKLOG_MARKDOWN) == 0)
        r->error = mk_fault(r->fault, MK_EMALFORMED, "%s", r->flaw);
    if (r->error == 0 && r->damage != BACKLOG_UNUSABLE) {
        const json_t *twin = json_object_get(b->records, web_get_text(record, "id"));

        b->format = format;
        records_priority(b, record);
        if (json_equal(twin, record))
            backlog_count(b, "exact copies of a record, skipped", web_get_text(record, "id"));
        else if (twin != NULL)
            records_renumber(b, record);
        json_object_set(b->records, web_get_text(record, "id"), record);
    }
    if (r->error == 0)
        backlog_end_record(r, web_get_text(record, "id"));
    json_decref(record);
}
