/* help_page.c - joins a catalog entry and its parser's syntax into the content of a help page.
 *
 * The verbs of a command such as `tickets` share one syntax. A verb's page keeps its own usage
 * lines, and lists the other verbs' options last, since it accepts them too. */
#include "arguments.h"
#include "help.h"
#include "usage.h"

#include <mosaik/text.h>

#include <ctype.h>
#include <string.h>

enum section { SECTION_OWN, SECTION_CONNECTION, SECTION_OTHER, SECTIONS };

struct page {
    const struct catalog_entry *entry;
    const struct syntax *syntax;
    const char *verb;    /* within a built-in command; "" if there is none */
    struct mk_buf shown; /* usage lines and names of values, in which to look for placeholders */
    struct mk_arena arena;
};

const char *help_full_name(struct mk_arena *a, const struct catalog_entry *e)
{
    return mk_arena_printf(a, "coalition%s%s", e->parent != NULL ? " " : "", e->name);
}

static json_t *page_lines(const char *text)
{
    json_t *lines = json_array();

    for (struct mk_str rest = mk_str_of(text); rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        json_array_append_new(lines, json_stringn(line.p, line.n));
    }
    return lines;
}

static json_t *page_usage(struct page *p)
{
    const struct catalog_entry *e = p->entry;
    const char *name = help_full_name(&p->arena, e);

    if (e->service != NULL) {
        mk_buf_printf(&p->shown, "%s%s%s\n", name, *e->service->usage != '\0' ? " " : "",
                      e->service->usage);
    } else if (p->syntax == NULL) {
        mk_buf_printf(&p->shown, "%s COMMAND [ARGUMENT...]\n", name);
    } else {
        for (struct mk_str rest = mk_str_of(p->syntax->usage); rest.n > 0;) {
            struct mk_str form = mk_str_cut(&rest, '\n');

            if (*p->verb == '\0' || mk_str_is(mk_str_cut(&form, ' '), p->verb))
                mk_buf_printf(&p->shown, "%s%s%.*s\n", name, form.n > 0 ? " " : "", (int)form.n,
                              form.p);
        }
    }
    return page_lines(mk_arena_str(&p->arena, mk_buf_str(&p->shown)).p);
}

static json_t *page_commands(const struct catalog_entry *family)
{
    json_t *all = json_array();

    for (const struct catalog_entry *e = family->children; e != NULL; e = e->sibling)
        json_array_append_new(all, json_pack("{s:s, s:s}", "name", catalog_name_in(family, e),
                                             "summary", e->summary));
    return all;
}

/** Whether an option's help begins with a list of verbs, "issue, request: ", that lacks ours. If it
 * has ours, the list is cut off. */
static bool page_is_for_other_verbs(struct page *p, const char **io_help)
{
    const char *end = strstr(*io_help, ": ");
    bool ours = false;

    if (*p->verb == '\0' || end == NULL)
        return false;
    for (struct mk_str list = {*io_help, (size_t)(end - *io_help)}; list.n > 0;) {
        const struct catalog_entry *verb =
            catalog_child(p->entry->parent, mk_str_trim(mk_str_cut(&list, ',')));

        if (verb == NULL)
            return false;
        ours |= verb == p->entry;
    }
    if (ours && end[2] != '\0')
        *io_help = mk_arena_printf(&p->arena, "%c%s", toupper((unsigned char)end[2]), end + 3);
    return !ours;
}

static bool page_usage_names(struct page *p, const char *name)
{
    struct usage usage = {.arena = &p->arena};

    return usage_parse(&usage, p->entry->service->usage, NULL) == 0 &&
           usage_find(&usage, mk_arena_printf(&p->arena, "--%s", name)) >= 0;
}

static enum section page_section(struct page *p, const struct cli_option *o, const char **io_help)
{
    static const struct cli_option connection[] = {{"ticket"}, {"attest"}, {"through"}, {0}};
    const struct coa_command *c = p->entry->service;

    if (page_is_for_other_verbs(p, io_help))
        return SECTION_OTHER;
    if (o->name == NULL)
        return SECTION_OWN;
    if (c != NULL && c->offline && p->entry->children != NULL && !page_usage_names(p, o->name) &&
        (c->keys == NULL || strcmp(o->name, "json") != 0))
        return SECTION_OTHER;
    if (option_find(connection, o->name, 0) != NULL || strcmp(*io_help, HELP_FRESH_KEY) == 0 ||
        strcmp(*io_help, HELP_EXPECT) == 0)
        return SECTION_CONNECTION;
    return SECTION_OWN;
}

static json_t *page_option(struct page *p, const struct cli_option *o, const char *help)
{
    const char *name = option_long_name(o);
    struct catalog_option ranked;
    struct mk_buf flags = {0};

    if (o->letter != 0)
        mk_buf_printf(&flags, "-%c%s", o->letter, name != NULL ? ", " : "");
    if (name != NULL)
        mk_buf_printf(&flags, "--%s", name);
    if (o->value != NULL) {
        mk_buf_printf(&flags, o->is_value != NULL ? " [%s]" : " %s", o->value);
        mk_buf_printf(&p->shown, " %s", o->value);
    }
    if (o->required)
        help = mk_arena_printf(&p->arena, "%s (required)", help);
    ranked = catalog_option_of(p->entry, name);
    return json_pack("{s:s, s:s, s:s*}", "name", mk_arena_keep(&p->arena, &flags).p, "summary",
                     help, "rank", catalog_rank_name(ranked.rank));
}

static void page_add_options(struct page *p, json_t *page)
{
    static const char *const keys[SECTIONS] = {"options", "connection_options", "other_options"};

    for (size_t i = 0; i < SECTIONS; i++)
        json_object_set_new(page, keys[i], json_array());
    if (p->syntax == NULL)
        return;
    for (const struct cli_option *o = p->syntax->options; option_exists(o); o++) {
        const char *help = o->help != NULL ? o->help : "";
        const enum section section = page_section(p, o, &help);

        if (!o->hidden)
            json_array_append_new(json_object_get(page, keys[section]), page_option(p, o, help));
    }
}

static json_t *page_placeholders(const char *shown)
{
    json_t *all = json_array();

    for (const struct catalog_entry *e = catalog_placeholders(); e != NULL; e = e->sibling) {
        const char *at = strstr(shown, e->name);

        while (at != NULL && ((at > shown && isupper((unsigned char)at[-1])) ||
                              isupper((unsigned char)at[strlen(e->name)])))
            at = strstr(at + 1, e->name);
        if (at != NULL)
            json_array_append_new(all,
                                  json_pack("{s:s, s:s}", "name", e->name, "summary", e->text));
    }
    return all;
}

json_t *help_page(const struct catalog_entry *e, const struct syntax *s)
{
    const bool is_verb = e->builtin != NULL && e->builtin == e->parent->builtin;
    struct page p = {e, s, is_verb ? catalog_name_in(e->parent, e) : ""};
    const struct catalog_entry *sample = e;
    json_t *page;

    while (*sample->examples == '\0' && sample->children != NULL)
        sample = sample->children;
    page = json_pack("{s:s, s:s, s:s, s:s, s:o, s:o, s:o, s:o}", "name", e->name, "group",
                     e->group->id, "group_title", e->group->title, "summary", e->summary, "usage",
                     page_usage(&p), "text", page_lines(e->text), "examples",
                     page_lines(sample->examples), "commands", page_commands(e));
    page_add_options(&p, page);
    json_object_set_new(page, "placeholders",
                        page_placeholders(mk_arena_keep(&p.arena, &p.shown).p));
    json_object_update_new(page, json_pack("{s:s?}", "rank", catalog_rank_name(e->rank)));
    mk_arena_done(&p.arena);
    return page;
}
