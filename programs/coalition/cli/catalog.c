/* catalog.c - see catalog.h. The texts come first and so fix the order; the commands are then
 * attached, and entries of services that this build lacks are dropped. */
#include "catalog.h"
#include "commands.h"
#include "known_services.h"

#include <internal/assert.h>
#include <mosaik/text.h>

#include <string.h>

extern const char *const help_files[][2]; /* name and text, embedded by meson.build */

static const char catalog_purpose[] = "Run a service together with people whom you need not trust. "
                                      "Each keeps a copy, and anybody can verify the data";
static const struct catalog_group other = {"other", "Other", .rank = CATALOG_SERVICE};
static struct catalog_entry catalog_top = {"", catalog_purpose, "", "", "", &other, .featured = ""};
static struct catalog_entry placeholders = {""};
static struct mk_arena catalog_arena;

const char *catalog_name_in(const struct catalog_entry *ancestor, const struct catalog_entry *e)
{
    const char *rest = e->name + strlen(ancestor->name);

    return rest + (*rest == ' ');
}

const struct catalog_entry *catalog_child(const struct catalog_entry *family, struct mk_str verb)
{
    const struct catalog_entry *e = family->children;

    while (e != NULL && !mk_str_is(verb, catalog_name_in(family, e)))
        e = e->sibling;
    return e;
}

const struct catalog_entry *catalog_next(const struct catalog_entry *family,
                                         const struct catalog_entry *e)
{
    if (e->children != NULL)
        return e->children;
    while (e != family && e->sibling == NULL)
        e = e->parent;
    return e != family ? e->sibling : NULL;
}

const char *catalog_rank_name(enum catalog_rank rank)
{
    static const char *const names[] = {
        [CATALOG_CORE] = "core", [CATALOG_ADVANCED] = "advanced", [CATALOG_SERVICE] = "service"};

    return names[rank];
}

struct catalog_option catalog_option_of(const struct catalog_entry *e, const char *name)
{
    const struct catalog_option *o = e != NULL && name != NULL ? e->ranked_options : NULL;

    while (o != NULL && strcmp(o->name, name) != 0)
        o = o->next;
    return o != NULL ? *o : (struct catalog_option){name, CATALOG_UNRANKED};
}

bool catalog_is_apart(const struct catalog_entry *family, const struct catalog_entry *e,
                      enum catalog_rank rank)
{
    return e->rank == rank && family->rank != rank;
}

/** Finds the entry of that name below e, or creates it with its families. */
static struct catalog_entry *catalog_add(struct catalog_entry *e, struct mk_str name)
{
    for (struct mk_str rest = name; rest.n > 0;) {
        const struct mk_str verb = mk_str_cut(&rest, ' ');
        const struct mk_str prefix = {name.p, (size_t)(verb.p - name.p) + verb.n};
        struct catalog_entry **link = &e->children;

        while (*link != NULL && !mk_str_is(prefix, (*link)->name))
            link = &(*link)->sibling;
        if (*link == NULL) {
            *link = mk_arena_take(&catalog_arena, sizeof **link);
            **link = (struct catalog_entry){
                mk_arena_str(&catalog_arena, prefix).p, "", "", "", "", e->group, .parent = e};
        }
        e = *link;
    }
    return e;
}

static void catalog_append(const char **io, const char *separator, struct mk_str more)
{
    struct mk_buf text = {0};

    if (more.n == 0)
        return;
    mk_buf_put_str(&text, *io);
    mk_buf_put_str(&text, text.n > 0 ? separator : "");
    mk_buf_put(&text, more.p, more.n);
    *io = mk_arena_keep(&catalog_arena, &text).p;
}

/** Adds a line of an entry's body, and returns whether the next line may continue its paragraph. */
static bool catalog_read_line(struct catalog_entry *e, struct mk_str line, bool in_paragraph)
{
    const bool is_prose = line.n > 0 && line.p[0] != ' ';

    if (mk_str_skip(&line, "$ ")) {
        catalog_append(&e->examples, "\n", line);
    } else if (mk_str_skip(&line, "~ ")) {
        catalog_append(&e->synonyms, " ", line);
    } else {
        catalog_append(&e->text, is_prose && in_paragraph ? " " : "\n", line);
        return is_prose;
    }
    return false;
}

static enum catalog_rank catalog_rank_named(struct mk_str name)
{
    enum catalog_rank rank = CATALOG_SERVICE;

    while (rank != CATALOG_UNRANKED && !mk_str_is(name, catalog_rank_name(rank)))
        rank--;
    MK_ASSERT(rank != CATALOG_UNRANKED);
    return rank;
}

/** Reads "RANK [--OPTION...]". */
static void catalog_read_rank(struct catalog_entry *e, struct mk_str options)
{
    const enum catalog_rank rank = catalog_rank_named(mk_str_cut(&options, ' '));

    if (options.n == 0)
        e->rank = rank;
    while (mk_str_skip(&options, "--")) {
        struct catalog_option *o = mk_arena_take(&catalog_arena, sizeof *o);

        *o = (struct catalog_option){mk_arena_str(&catalog_arena, mk_str_cut(&options, ' ')).p,
                                     rank, e->ranked_options};
        e->ranked_options = o;
    }
}

static void catalog_read_file(struct mk_str name, struct mk_str text)
{
    struct catalog_group *group = mk_arena_take(&catalog_arena, sizeof *group);
    struct mk_str heading = mk_str_cut(&text, '\n');
    struct catalog_entry *e = &catalog_top;
    bool in_paragraph = false;

    group->id = mk_arena_str(&catalog_arena, mk_str_cut(&name, '.')).p;
    group->title = mk_arena_str(&catalog_arena, mk_str_cut(&heading, ':')).p;
    group->related = mk_str_is(heading, " related");
    group->rank = CATALOG_UNRANKED;
    while (text.n > 0) {
        struct mk_str line = mk_str_cut(&text, '\n');

        if (mk_str_skip(&line, "# ")) {
            e = catalog_add(&catalog_top, mk_str_cut(&line, ':'));
            e->group = group;
            catalog_append(&e->summary, " ", mk_str_trim(line));
        } else if (mk_str_skip(&line, "@ ")) {
            e = catalog_add(&placeholders, line);
        } else if (e == &catalog_top && mk_str_skip(&line, "* ")) {
            catalog_append(&e->featured, " ", line);
        } else if (e == &catalog_top && mk_str_skip(&line, "! ")) {
            group->rank = catalog_rank_named(line);
        } else if (mk_str_skip(&line, "! ")) {
            catalog_read_rank(e, line);
        } else {
            in_paragraph = catalog_read_line(e, line, in_paragraph);
        }
    }
}

static const char *catalog_summary(struct mk_str sentence)
{
    sentence.n -= sentence.n > 0 && sentence.p[sentence.n - 1] == '.';
    return mk_arena_str(&catalog_arena, sentence).p;
}

static void catalog_attach(const struct coa_service *s, const struct coa_command *c)
{
    struct catalog_entry *e = catalog_add(&catalog_top, mk_str_of(c->name));
    const struct mk_str from_file = mk_str_of(e->text);
    struct mk_str about = mk_str_of(c->about);

    if (e->service != NULL) /* several services may list one command */
        return;
    e->service = c;
    e->summary = catalog_summary(mk_str_cut(&about, '\n'));
    e->text = "";
    while (about.n > 0)
        catalog_read_line(e, mk_str_cut(&about, '\n'), false);
    catalog_append(&e->text, "\n", from_file);
    if (c->keys != NULL)
        catalog_append(&e->text, "\n",
                       mk_str_of(mk_arena_printf(&catalog_arena, "Keys of --json: %s.", c->keys)));
    for (e = e->parent; e != NULL && *e->summary == '\0'; e = e->parent)
        e->summary = catalog_summary(mk_str_of(s->about));
}

/** Passes a built-in command and a rank on to the verbs, and drops the entries that nothing runs.
 */
static void catalog_prune(struct catalog_entry *family)
{
    for (struct catalog_entry **link = &family->children; *link != NULL;) {
        struct catalog_entry *e = *link;

        if (e->builtin == NULL && e->service == NULL)
            e->builtin = family->builtin;
        if (e->rank == CATALOG_UNRANKED)
            e->rank = family->parent != NULL ? family->rank : e->group->rank;
        catalog_prune(e);
        if (e->builtin == NULL && e->service == NULL && e->children == NULL)
            *link = e->sibling;
        else
            link = &e->sibling;
    }
}

const struct catalog_entry *catalog_root(void)
{
    if (catalog_top.children != NULL)
        return &catalog_top;
    for (size_t i = 0; help_files[i][0] != NULL; i++)
        catalog_read_file(mk_str_of(help_files[i][0]), mk_str_of(help_files[i][1]));
    for (const struct command *c = builtin_commands; c->name != NULL; c++)
        catalog_add(&catalog_top, mk_str_of(c->name))->builtin = c;
    for (const struct coa_service *const *s = coa_known_services(); *s != NULL; s++) {
        for (const struct coa_command *c = (*s)->commands; c != NULL && c->name != NULL; c++)
            catalog_attach(*s, c);
    }
    catalog_prune(&catalog_top);
    return &catalog_top;
}

const struct catalog_entry *catalog_placeholders(void)
{
    catalog_root();
    return placeholders.children;
}
