/* help.c - lays out help pages for a terminal of 80 columns; see help.h.
 *
 * Scripts read this output, so option lines keep their indentation of two spaces, and the width
 * does not depend on the terminal. Examples are never wrapped, so that they can be copied. */
#include "help.h"
#include "arguments.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WIDTH 80
#define COLUMN_OVERVIEW 14
#define COLUMN_NAMES 16
#define COLUMN_GROUPS 26
#define COLUMN_OPTIONS 26
#define USAGE_INDENT 11

/** The length of the first word. A short part in brackets or backquotes counts as one word. */
static int help_word_length(const char *text)
{
    const size_t bracket = text[0] == '[' || text[0] == '`' ? 1 + strcspn(text + 1, "]`") : 0;
    const size_t n = bracket < WIDTH / 2 ? bracket : 0;

    return (int)(n + strcspn(text + n, " "));
}

/** Prints text from the column at which the cursor is, and ends the line. */
static void help_wrap(int column, int indent, const char *text)
{
    for (bool first = true; *text != '\0'; first = false) {
        const int n = help_word_length(text);

        if (!first && column + 1 + n > WIDTH)
            column = printf("\n%*s", indent, "") - 1;
        else if (!first)
            column += printf(" ");
        column += printf("%.*s", n, text);
        text += n + strspn(text + n, " ");
    }
    putchar('\n');
}

static void help_row(const char *name, int column, const char *text)
{
    const int used = printf("%*s%s", strncmp(name, "--", 2) == 0 ? 6 : 2, "", name);

    if (used + 2 > column)
        printf("\n%*s", column, "");
    else
        printf("%*s", column - used, "");
    help_wrap(column, column, text);
}

static void help_rows(const char *title, json_t *rows, int column)
{
    if (title != NULL && json_array_size(rows) > 0)
        printf("\n%s:\n", title);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);

        help_row(text_at(row, "name"), column, text_at(row, "summary"));
    }
}

/** NULL past the last. */
static const char *help_line(json_t *page, const char *key, size_t i)
{
    return json_string_value(json_array_get(json_object_get(page, key), i));
}

static void help_usage(json_t *page)
{
    const char *line;

    for (size_t i = 0; (line = help_line(page, "usage", i)) != NULL; i++)
        help_wrap(printf("%s", i == 0 ? "Usage: " : "   or: "), USAGE_INDENT, line);
}

static void help_text(json_t *page, size_t first)
{
    const char *line;

    for (size_t i = first; (line = help_line(page, "text", i)) != NULL; i++) {
        if (line[0] == ' ') {
            puts(line);
        } else {
            putchar('\n');
            help_wrap(0, 0, line);
        }
    }
}

static void help_examples(json_t *page, const char *heading)
{
    const char *line;

    for (size_t i = 0; (line = help_line(page, "examples", i)) != NULL; i++)
        printf("%s  %s\n", i == 0 ? heading : "", line);
}

static void help_featured(const struct catalog_entry *root)
{
    printf("\nCommands to start with:\n");
    for (struct mk_str rest = mk_str_of(root->featured); rest.n > 0;) {
        const struct catalog_entry *e = catalog_child(root, mk_str_cut(&rest, ' '));

        if (e != NULL) /* a build may lack its service */
            help_row(e->name, COLUMN_OVERVIEW, e->summary);
    }
}

static bool help_is_featured(const struct catalog_entry *e)
{
    for (struct mk_str rest = mk_str_of(e->parent->featured); rest.n > 0;) {
        if (mk_str_is(mk_str_cut(&rest, ' '), e->name))
            return true;
    }
    return false;
}

/** Adds the name of a top-level command to a list, if it has that rank and is not described. */
static void help_add_name(struct mk_buf *names, const struct catalog_entry *e,
                          enum catalog_rank rank)
{
    if (e->rank == rank && !help_is_featured(e))
        mk_buf_printf(names, "%s%s", names->n > 0 ? ", " : "", e->name);
}

static void help_core(const struct catalog_entry *root)
{
    struct mk_buf names = {0};

    for (const struct catalog_entry *e = root->children; e != NULL; e = e->sibling)
        help_add_name(&names, e, CATALOG_CORE);
    printf("\nOther core commands:\n  ");
    help_wrap(2, 2, mk_buf_text(&names));
    mk_buf_done(&names);
}

static void help_groups(const struct catalog_entry *root, const char *title, enum catalog_rank rank)
{
    printf("\n%s:\n", title);
    for (const struct catalog_entry *e = root->children; e != NULL;) {
        const struct catalog_group *group = e->group;
        struct mk_buf names = {0};

        for (; e != NULL && e->group == group; e = e->sibling)
            help_add_name(&names, e, rank);
        if (names.n > 0)
            help_row(group->title, COLUMN_GROUPS, mk_buf_text(&names));
        mk_buf_done(&names);
    }
}

static void help_summary(const struct catalog_entry *e)
{
    struct mk_arena arena = {0};

    help_wrap(0, 0, mk_arena_printf(&arena, "%s.", e->summary));
    mk_arena_done(&arena);
}

/** The top-level help. The first paragraph of its text introduces the examples. */
static void help_overview(const struct catalog_entry *root, json_t *page)
{
    help_summary(root);
    putchar('\n');
    help_usage(page);
    putchar('\n');
    help_wrap(0, 0, help_line(page, "text", 0));
    help_examples(page, "");
    help_featured(root);
    help_core(root);
    help_groups(root, "Advanced commands", CATALOG_ADVANCED);
    help_groups(root, "Commands of included services", CATALOG_SERVICE);
    help_text(page, 1);
}

static void help_own_options(json_t *page, const char *title, bool advanced)
{
    json_t *all = json_object_get(page, "options"), *rows = json_array();

    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *row = json_array_get(all, i);

        if ((strcmp(text_at(row, "rank"), catalog_rank_name(CATALOG_ADVANCED)) == 0) == advanced)
            json_array_append(rows, row);
    }
    help_rows(title, rows, COLUMN_OPTIONS);
    json_decref(rows);
}

static void help_options(json_t *page)
{
    printf("\nOptions:\n");
    help_own_options(page, NULL, /* advanced= */ false);
    help_row("-h, --help", COLUMN_OPTIONS, "Print this help");
    help_row("--usage", COLUMN_OPTIONS, "Print only the usage");
    help_own_options(page, "Advanced options", /* advanced= */ true);
    help_rows("Connection options", json_object_get(page, "connection_options"), COLUMN_OPTIONS);
    help_rows("Options of related commands", json_object_get(page, "other_options"),
              COLUMN_OPTIONS);
}

static void help_whole(const struct catalog_entry *e, json_t *page, bool has_options)
{
    help_usage(page);
    help_summary(e);
    help_rows("Commands", json_object_get(page, "commands"), COLUMN_NAMES);
    help_examples(page, "\nExamples:\n");
    help_text(page, 0);
    if (has_options)
        help_options(page);
    help_rows("Values", json_object_get(page, "placeholders"), COLUMN_OVERVIEW);
    if (e->children != NULL)
        printf("\nSee `coalition %s COMMAND --help` for details.\n", e->name);
}

static void help_option_names(const struct syntax *s)
{
    puts("--help");
    for (size_t i = 0; s != NULL && option_exists(&s->options[i]); i++) {
        const char *name = option_long_name(&s->options[i]);

        if (name != NULL && !s->options[i].hidden)
            printf("--%s\n", name);
    }
}

/* stdio forgets why a write failed, unless that write is the final flush. */
static void help_buffer_output(void)
{
    static char whole[64u << 10];

    setvbuf(stdout, whole, _IOFBF, sizeof whole);
}

void help_print(enum purpose purpose, const struct catalog_entry *e, const struct syntax *s)
{
    json_t *page = help_page(e, s);

    help_buffer_output();
    if (purpose == PURPOSE_JSON)
        print_json(json_incref(page));
    else if (purpose == PURPOSE_OPTION_NAMES)
        help_option_names(s);
    else if (purpose == PURPOSE_USAGE)
        help_usage(page);
    else if (e->parent == NULL)
        help_overview(e, page);
    else
        help_whole(e, page, s != NULL);
    json_decref(page);
    flush_output();
    exit(STATUS_DONE);
}

static int help_compare(const void *a, const void *b)
{
    return strcmp(((const struct catalog_entry *)a)->name, ((const struct catalog_entry *)b)->name);
}

void help_print_all(void)
{
    const struct catalog_entry *root = catalog_root(), *sorted;
    struct mk_buf all = {0};

    help_buffer_output();
    mk_buf_reserve(&all, sizeof *root);
    for (const struct catalog_entry *e = root->children; e != NULL; e = catalog_next(root, e))
        mk_buf_put(&all, e, sizeof *e);
    mk_sort(all.p, all.n / sizeof *root, sizeof *root, help_compare);
    sorted = (const void *)all.p;
    for (size_t i = 0; i < all.n / sizeof *root; i++)
        printf("  %-22s  %s\n", sorted[i].name, sorted[i].summary);
    mk_buf_done(&all);
}
