/* test_backlog_formats.c - each tracker's files become records, or an error with the right line. */
#include "unit.h"

#include "backlog/backlog.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* In the samples, ' stands for a double quote. */
static struct mk_bytes quoted(const char *text, struct mk_arena *a)
{
    char *copy = mk_arena_printf(a, "%s", text);

    for (char *c = copy; (c = strchr(c, '\'')) != NULL;)
        *c = '"';
    return MK_BYTES(copy, strlen(copy));
}

static void add(struct backlog *b, const char *text)
{
    struct mk_arena arena = {0};
    struct mk_fault fault = {""};

    /* The fault says more than the code. */
    (void)backlog_read(b, "f", quoted(text, &arena), NULL, &fault);
    assert_string_equal(fault.text, "");
    mk_arena_done(&arena);
}

static void expect(const struct backlog *b, const char *id, const char *field, const char *value)
{
    struct mk_arena arena = {0};
    struct mk_buf text = {0};

    assert_true(web_has(json_object_get(b->records, id), field));
    web_dump(&text, json_object_get(json_object_get(b->records, id), field), JSON_SORT_KEYS);
    assert_string_equal(mk_buf_text(&text), (const char *)quoted(value, &arena).p);
    mk_buf_done(&text);
    mk_arena_done(&arena);
}

#define LINK(id, type) "{'depends_on_id':'" id "','type':'" type "'}"

static void test_beads(void **state)
{
    struct backlog b = backlog_new();

    (void)state;
    add(&b, "{'id':'a','title':'New','created_at':'1','updated_at':'3','priority':0}\n\n"
            "{'id':'a','title':'Old','created_at':'1','updated_at':'2'}\n"
            "{'id':'a','title':'Other','created_at':'2','priority':-1}\n"
            "{'_type':'memory','key':'k'}\n"
            "[{'id':7,'title':'T','priority':'P1','dependencies':['a'],'parent':'b','x':[1]}]");
    assert_int_equal(json_object_size(b.records), 3);
    assert_int_equal(json_object_size(b.unmapped), 4);
    expect(&b, "a", "title", "'New'");
    expect(&b, "a", "priority", "0");
    expect(&b, "a~2", "source_priority", "-1");
    expect(&b, "7", "priority", "1");
    expect(&b, "7", "x", "[1]");
    expect(&b, "7", "dependencies", "[" LINK("a", "blocks") "," LINK("b", "parent-child") "]");
    backlog_done(&b);
}

static void test_beads_fields_under_other_names(void **state)
{
    struct backlog b = backlog_new();

    (void)state;
    add(&b, "{'id':'a','title':'A','status':'open','body':'Words','dependencies':['b'],"
            "'blockedBy':['b',7,7],'depends_on':{'x':1}}\n"
            "{'id':'b','title':'B','description':'Own','body':'Other'}");
    expect(&b, "a", "description", "'Words'");
    expect(&b, "a", "dependencies", "[" LINK("b", "blocks") "," LINK("7", "blocks") "]");
    expect(&b, "a", "depends_on", "{'x':1}");
    expect(&b, "b", "description", "'Own'");
    expect(&b, "b", "body", "'Other'");
    backlog_done(&b);
}

static void test_task_master(void **state)
{
    struct backlog b = backlog_new();

    (void)state;
    add(&b, "{'master':{'tasks':[{'id':'1','title':'A','priority':'high','subtasks':["
            "{'id':1,'title':'B','dependencies':[2,9,3.1],'status':'cancelled'},"
            "{'id':'1.2','title':'C','details':"
            "'How\\n<info added on 2026>\\nTried\\n</info added on 2026>'}]}]},"
            "'ui':{'tasks':[{'id':1,'title':'D','dependencies':[2]}]}}"
            "{'meta':{},'tasks':[{'id':5,'title':'Legacy','status':'done'}]}");
    expect(&b, "tm-1.1", "dependencies",
           "[{'depends_on_id':'tm-1','type':'parent-child'},"
           "{'depends_on_id':'tm-1.2','type':'blocks'},{'depends_on_id':'tm-9','type':'blocks'},"
           "{'depends_on_id':'tm-3.1','type':'blocks'}]");
    expect(&b, "tm-1.1", "priority", "1");
    expect(&b, "tm-1.1", "resolution", "'cancelled'");
    expect(&b, "tm-1.2", "design", "'How'");
    expect(&b, "tm-1.2", "comments", "[{'created_at':'2026','text':'Tried'}]");
    expect(&b, "tm-ui-1", "dependencies", "[" LINK("tm-ui-2", "blocks") "]");
    expect(&b, "tm-5", "status", "'closed'");
    backlog_done(&b);
}

static void test_github(void **state)
{
    struct backlog b = backlog_new();

    (void)state;
    add(&b, "[{'number':4,'id':'I_x','title':'A','body':'a\\r\\nb','url':'o/r/issues/4',"
            "'state':'CLOSED','stateReason':'NOT_PLANNED','labels':[{'name':'bug'}],"
            "'assignees':[{'login':'bob'}],'parent':{'number':5,'url':'o/r/issues/5'},"
            "'blockedBy':{'nodes':[{'number':5,'url':'o/x/issues/5'}]},"
            "'comments':[{'author':{'login':'bob'},'body':'Hi'},{'author':null,'body':''}]}]\n"
            "[{'number':5,'title':'B','body':null,'state':'open','comments':2}]");
    expect(&b, "gh-4", "description", "'a\\r\\nb'");
    expect(&b, "gh-4", "resolution", "'cancelled'");
    expect(&b, "gh-4", "labels", "['bug']");
    expect(&b, "gh-4", "assignee", "'bob'");
    expect(&b, "gh-4", "comments", "[{'author':'bob','text':'Hi'},{'author':null,'text':''}]");
    expect(&b, "gh-4", "dependencies",
           "[" LINK("gh-5", "parent-child") "," LINK("o/x/issues/5", "blocks") "]");
    assert_true(web_has(b.unmapped, "issues whose comments are not in the file"));
    backlog_done(&b);
}

static void test_backlog_md(void **state)
{
    struct backlog b = backlog_new();

    (void)state;
    add(&b,
        "---\nid: WEB-1.10\ntitle: >-\n  Grüße\n  @all\nassignee: [@alice, @bob]\nlabels: no\n"
        "created_date: &d 2026-01-31 10:00\nupdated_date: *d\n---\n\n## Description\n"
        "<!-- SECTION:DESCRIPTION:BEGIN -->\n  a\n## Comments\n<!-- SECTION:DESCRIPTION:END -->\n"
        "## Implementation Notes\n```\n## Description\n```\n## Risks\nb\n"
        "## Comments\n<!-- COMMENTS:BEGIN -->\nauthor: bob\n"
        "created: 2026-02-01 09:00\n---\nHi\n---\n<!-- COMMENTS:END -->\n");
    add(&b, "---\nid: WEB-2\ntitle: B\ntype: spike\ndependencies: [task-01.10, 1.1]\n---");
    backlog_finish(&b);
    expect(&b, "WEB-1.10", "title", "'Grüße @all'");
    expect(&b, "WEB-1.10", "assignees", "['@alice','@bob']");
    expect(&b, "WEB-1.10", "labels", "['no']");
    expect(&b, "WEB-1.10", "updated_at", "'2026-01-31T10:00:00Z'");
    expect(&b, "WEB-1.10", "description", "'  a\\n## Comments\\n## Risks\\nb'");
    expect(&b, "WEB-1.10", "notes", "'```\\n## Description\\n```'");
    expect(&b, "WEB-1.10", "comments",
           "[{'author':'bob','created_at':'2026-02-01T09:00:00Z','text':'Hi'}]");
    expect(&b, "WEB-2", "type", "'spike'");
    expect(&b, "WEB-2", "dependencies",
           "[" LINK("WEB-1.10", "blocks") "," LINK("1.1", "blocks") "]");
    backlog_done(&b);
}

static void test_utf16_in_both_byte_orders_with_and_without_a_mark(void **state)
{
    static const uint_least16_t text[] = u"\ufeff---\r\nid: 1\r\ntitle: é🙂\r\n---\r\na\r\nb\r\n";

    (void)state;
    for (unsigned form = 0; form < 4; form++) {
        struct backlog b = backlog_new();
        struct mk_buf file = {0};

        for (size_t i = form / 2; text[i] != 0; i++) {
            mk_buf_put_u8(&file, (uint8_t)(text[i] >> 8 * (form % 2)));
            mk_buf_put_u8(&file, (uint8_t)(text[i] >> 8 * (1 - form % 2)));
        }
        assert_int_equal(backlog_read(&b, "f", mk_buf_bytes(&file), NULL, NULL), 0);
        expect(&b, "1", "title", "'é🙂'");
        expect(&b, "1", "description", "'a\\nb'");
        mk_buf_done(&file);
        backlog_done(&b);
    }
}

#define GOOD "{'id':1,'title':'{ \\' {'}"

static void test_a_bad_record_is_named_and_the_others_are_read(void **state)
{
    static const char *const cases[][3] = {
        {GOOD "\r\n{'id':2,'title':'b'\r\n" GOOD, "skipped", "f:2: invalid JSON"},
        {"Warning: x\n" GOOD, "skipped", "f:1: expected the JSON"},
        {GOOD "\n\n{'id':2}", "skipped", "f:3: title must"},
        {GOOD "\n{'id':2,'title':'\xe9'}", "skipped", "f:2: the text is neither"},
        {"[" GOOD ",\n{'id':2,\n'id':3}]", "skipped", "f:3: invalid JSON"},
        {"[{'id':2,'title':'\\ud83d'}," GOOD "]", "skipped", "f:1: invalid JSON"},
        {"[" GOOD ",null]", "skipped", "f:1: each record"},
        {"{'tasks':[\n{'id':2,'x':[{'y':}]},\n" GOOD "]}", "skipped", "f:2: invalid JSON"},
        {"{'tasks':[\n{'id':2,'title':'{','subtasks':[\n{'title':'c'}]}]}", "skipped",
         "f:3: id must"},
        {"{'id':2,'title':'b','comments':[1]}", "repaired", "f:1: comments must"},
        {"{'id':2,'title':'b','dependencies':['']}", "repaired", "f:1: depends_on_id must"},
        {"---\nid: 1\ntitle: a\n---## Description\nb\n---\n", "repaired", "f:4: a line break"},
        {"---\nid: 1\ntitle: a\nlabels: {a: b}\n---\n", "repaired", "f:4: labels must"}};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        struct backlog b = backlog_new();
        const json_t *entry;

        add(&b, cases[i][0]);
        entry = json_array_get(b.damaged, 0);
        if (!mk_str_starts(web_get_str(entry, "why"), cases[i][2]))
            assert_string_equal(web_get_text(entry, "why"), cases[i][2]);
        assert_string_equal(web_get_text(entry, "action"), cases[i][1]);
        assert_int_equal(json_array_size(b.damaged), 1);
        assert_int_equal(json_object_size(b.records), 1);
        backlog_done(&b);
    }
}

static void test_errors_name_the_line(void **state)
{
    static const char *const cases[][2] = {
        {GOOD "\n<<<<<<< HEAD\n", "f:2: resolve"},
        {"[" GOOD ",\n{'id':2,'title':'b'," GOOD "]", "f:2: invalid JSON"},
        {"[\n {'number':1,\n'title':}]", "f:3: invalid JSON"},
        {"[\n{'title':'a','body':''}]", "f:2: number must"},
        {"---\nid: 1\ntitle: a: b\n---\n", "f:3: invalid YAML"},
        {"---\nid: 1\ntitle: &a [*a]\n---\n", "f:3: invalid YAML"},
        {"---\nid: 1\n", "f:1: the front matter"},
        {"id,title\n", "f:1: expected the JSON"}};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        struct backlog b = backlog_new();
        struct mk_arena arena = {0};
        struct mk_fault fault = {""};

        assert_int_equal(backlog_read(&b, "f", quoted(cases[i][0], &arena), NULL, &fault),
                         MK_EMALFORMED);
        fault.text[strlen(cases[i][1])] = '\0';
        assert_string_equal(fault.text, cases[i][1]);
        mk_arena_done(&arena);
        backlog_done(&b);
    }
}

static void test_any_number_of_unquoted_mentions(void **state)
{
    struct backlog b = backlog_new();
    struct mk_buf file = {0};

    (void)state;
    mk_buf_put_str(&file, "---\nid: 1\ntitle: 'a@b, @c'\nlabels:\n");
    for (unsigned i = 0; i < 1000; i++)
        mk_buf_printf(&file, "  - @name%u\n", i);
    mk_buf_put_str(&file, "assignee: @bob@home\n---\n");
    add(&b, mk_buf_text(&file));
    expect(&b, "1", "title", "'a@b, @c'");
    expect(&b, "1", "assignee", "'@bob@home'");
    assert_int_equal(json_array_size(json_object_get(json_object_get(b.records, "1"), "labels")),
                     1000);
    mk_buf_done(&file);
    backlog_done(&b);
}

/* Loads a file of `start`, `n` times `middle` with its number in place of %u, and `end`. Then come
 * zeros up to `size`, which take no room on the disk. Returns the number of records. */
static size_t load(const char *start, const char *middle, unsigned n, const char *end, off_t size,
                   const char *error)
{
    char path[] = "/tmp/backlog-XXXXXX";
    FILE *file = fdopen(mkstemp(path), "w");
    const char *number = strstr(middle, "%u");
    struct backlog b = backlog_new();
    struct mk_fault fault = {""};
    size_t records;

    assert_non_null(file);
    fputs(start, file);
    for (unsigned i = 0; i < n; i++) {
        if (number != NULL)
            fprintf(file, "%.*s%u", (int)(number - middle), middle, i);
        fputs(number != NULL ? number + 2 : middle, file);
    }
    fputs(end, file);
    assert_int_equal(fclose(file), 0);
    assert_true(size == 0 || truncate(path, size) == 0);
    if (backlog_load(&b, path, &fault) == 0)
        snprintf(fault.text, sizeof fault.text, "%s",
                 web_get_text(json_array_get(b.damaged, 0), "why"));
    unlink(path);
    if (error == NULL || strstr(fault.text, error) == NULL)
        assert_string_equal(fault.text, error != NULL ? error : "");
    records = json_object_size(b.records);
    backlog_done(&b);
    return records;
}

static void test_large_files_are_read_in_parts_or_refused_by_their_start(void **state)
{
    static const char line[] = "{\"id\":%u,\"title\":\"A title of some length, which has an é and "
                               "is followed by a line end of Windows\"}\r\n";
    const off_t mib = 1 << 20;

    (void)state;
    assert_int_equal(load("", line, 25000, "", 0, NULL), 25000);
    load("", line, 25000, "{\"id\":1}\n", 0, ":25001: title must");
    load("", line, 12000, "", 2049 * mib, "larger than 2 GiB");
    load("[", "", 0, "", 513 * mib, "larger than 512 MiB");
    load("", "Some text\n", 10, "", 600 * mib, ":1: expected the JSON");
    load("{\"id\":1,\"title\":\"a\",\n\"x\":[", "[],", 400000, "[]]}", 0,
         ":2: there are too many tiny JSON values");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_beads),
        cmocka_unit_test(test_beads_fields_under_other_names),
        cmocka_unit_test(test_task_master),
        cmocka_unit_test(test_github),
        cmocka_unit_test(test_backlog_md),
        cmocka_unit_test(test_utf16_in_both_byte_orders_with_and_without_a_mark),
        cmocka_unit_test(test_a_bad_record_is_named_and_the_others_are_read),
        cmocka_unit_test(test_errors_name_the_line),
        cmocka_unit_test(test_any_number_of_unquoted_mentions),
        cmocka_unit_test(test_large_files_are_read_in_parts_or_refused_by_their_start),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
