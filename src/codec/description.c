/* description.c - compares two descriptions (internal/description.h).
 *
 * It works on the texts, so that it can name a change in any layout that mk_layout_at() writes. The
 * surfaces, the commands, a struct's fields and an enum's variants are all lists that a revision
 * can only extend, and one function compares them. */
#include <internal/description.h>
#include <internal/logical.h>

#include <mosaik/text.h>

#include <string.h>

#define DESCRIPTION_DEPTH_MAX 64u
#define DESCRIPTION_SHOWN 44u /* bytes of a name or a layout, so that the advice fits */
#define DESCRIPTION_PATH_SHOWN 80u

enum description_group { IN_SURFACES, IN_COMMANDS, IN_SOURCES, IN_QUERIES, IN_FIELDS, IN_VARIANTS };

struct description_list {
    enum description_group group;
    struct mk_str rest;
};

struct description_member {
    const char *noun;
    struct mk_str name, tag, layout, answer;
    uint64_t since;
};

/** Where in an item the comparison is. */
struct description_place {
    const char *item; /* "the map accounts"; NULL above the items */
    const char *path; /* "owner.name"; "" for the item's whole type */
    const char *part; /* "value", "key", "answer" or "arguments" */
    enum description_group group;
    bool names_count; /* they are part of an id, or of the machine's signature */
    unsigned depth;
};

struct description_comparison {
    uint64_t revision; /* in force */
    bool unmarked;     /* the older one does not say which revision added an item */
    struct mk_buf *warnings;
    struct mk_fault *reterr;
    struct mk_arena arena;
    int rv;
};

/* --- reading ---------------------------------------------------------------------------------- */

static struct mk_str description_cut(struct mk_str *text, char separator)
{
    return text->n > 0 && text->p != NULL ? mk_str_cut(text, separator) : MK_STR("");
}

static uint64_t description_number(struct mk_str digits)
{
    uint64_t n = 0;

    return mk_str_u64(&n, digits, UINT16_MAX) == 0 ? n : 0;
}

/* Removes the text before the first of these characters that is outside all brackets. */
static struct mk_str description_take_until(struct mk_str *text, const char *ends)
{
    struct mk_str taken = {text->p, 0};

    for (size_t depth = 0; taken.n < text->n; taken.n++) {
        const char c = text->p[taken.n];

        if (depth == 0 && c != '\0' && strchr(ends, c) != NULL)
            break;
        depth += c == '{' || c == '(';
        depth -= depth > 0 && (c == '}' || c == ')');
    }
    if (taken.n > 0)
        *text = (struct mk_str){text->p + taken.n, text->n - taken.n};
    return taken;
}

static bool description_next_item(struct description_list *l, struct description_member *ret)
{
    static const struct {
        const char *kind, *noun;
        enum description_group group;
    } kinds[] = {
        {"map", "map", IN_SURFACES},       {"ordered", "ordered map", IN_SURFACES},
        {"stream", "stream", IN_SURFACES}, {"command", "command", IN_COMMANDS},
        {"source", "source", IN_SOURCES},  {"ordered source", "ordered source", IN_SOURCES},
        {"query", "query", IN_QUERIES}};

    while (l->rest.n > 0 && l->rest.p != NULL) {
        struct mk_str line = description_cut(&l->rest, '\n');
        const struct mk_str kind = description_cut(&line, '\t');

        for (size_t i = 0; i < MK_COUNT(kinds); i++) {
            if (kinds[i].group != l->group || !mk_str_is(kind, kinds[i].kind))
                continue;
            ret->noun = kinds[i].noun;
            ret->name = description_cut(&line, '\t');
            ret->since = description_number(description_cut(&line, '\t'));
            ret->tag = description_cut(&line, '\t');
            ret->layout = description_cut(&line, '\t');
            ret->answer = description_cut(&line, '\t');
            return true;
        }
    }
    return false;
}

/* A field is NAME[@SINCE]:LAYOUT, and a variant NAME[@SINCE]=TAG[{FIELDS}]. */
static bool description_next(struct description_list *l, struct description_member *ret)
{
    struct mk_str text;

    if (l->group < IN_FIELDS)
        return description_next_item(l, ret);
    if (l->rest.n == 0)
        return false;
    text = description_take_until(&l->rest, ",");
    mk_str_skip(&l->rest, ",");
    *ret = (struct description_member){l->group == IN_FIELDS ? "field" : "variant",
                                       description_take_until(&text, "@:=")};
    if (mk_str_skip(&text, "@"))
        ret->since = description_number(description_take_until(&text, ":="));
    if (mk_str_skip(&text, "="))
        ret->tag = description_take_until(&text, "{");
    mk_str_skip(&text, ":");
    ret->layout = text.n > 0 ? text : MK_STR("{}");
    return true;
}

static bool description_has(struct description_list l, struct mk_str name)
{
    struct description_member m;

    while (description_next(&l, &m))
        if (mk_str_eq(m.name, name))
            return true;
    return false;
}

/* --- reporting -------------------------------------------------------------------------------- */

/* A handshake may be a stranger's, so the text is made printable. */
static const char *description_show(struct description_comparison *c, struct mk_str text)
{
    const size_t n = mk_min(text.n, DESCRIPTION_SHOWN);
    const bool valid = mk_utf8_valid(text.p, n);
    char *shown = mk_arena_take(&c->arena, n + sizeof "...");

    for (size_t i = 0; i < n; i++)
        shown[i] =
            (char)((uint8_t)text.p[i] < ' ' || (text.p[i] & 0x80 && !valid) ? '?' : text.p[i]);
    if (n < text.n)
        memcpy(shown + n, "...", sizeof "...");
    return text.n > 0 ? shown : "nothing";
}

static void description_report(struct description_comparison *c, const struct description_place *at,
                               const char *change, const char *advice, bool harmless)
{
    const char *text =
        at->item != NULL ? mk_arena_printf(&c->arena, "in %s, %s", at->item, change) : change;

    if (harmless || at->group == IN_QUERIES)
        mk_buf_printf(c->warnings, "%s; publish the handshake again, and update the clients\n",
                      text);
    else if (c->rv == 0)
        c->rv = mk_fault(c->reterr, MK_ENOTSUP, "%s; %s", text, advice);
}

static const char *description_path(struct description_comparison *c,
                                    const struct description_place *at, struct mk_str name)
{
    const size_t n = strlen(at->path);

    return mk_arena_printf(&c->arena, "%s%s%s", n > DESCRIPTION_PATH_SHOWN ? "..." : at->path,
                           n > 0 && n <= DESCRIPTION_PATH_SHOWN ? "." : "",
                           description_show(c, name));
}

/* "the field owner.name (str)", or "the map accounts". */
static const char *description_name(struct description_comparison *c,
                                    const struct description_place *at,
                                    const struct description_member *m)
{
    const char *name = description_path(c, at, m->name);

    if (strcmp(m->noun, "field") != 0)
        return mk_arena_printf(&c->arena, "the %s %s", m->noun, name);
    return mk_arena_printf(&c->arena, "the %s's field %s (%s)", at->part, name,
                           description_show(c, m->layout));
}

static const char *description_replace(struct description_comparison *c,
                                       const struct description_place *at)
{
    return mk_arena_printf(&c->arena, "change it back, and add a new %s in revision %u instead",
                           at->group == IN_SURFACES   ? "map or stream"
                           : at->group == IN_COMMANDS ? "command"
                                                      : "source",
                           (unsigned)c->revision + 1);
}

/* As Python writes it; C has `.since` for all. */
static const char *description_mark(struct description_comparison *c,
                                    const struct description_member *m, unsigned revision)
{
    const struct mk_str noun = mk_str_of(m->noun);

    if (mk_str_is(noun, "variant"))
        return mk_arena_printf(&c->arena, "AddedIn(%u) or @added (since = %u)", revision, revision);
    if (mk_str_is(noun, "field"))
        return mk_arena_printf(&c->arena, "AddedIn(%u) (since = %u)", revision, revision);
    if (mk_str_is(noun, "map") || mk_str_is(noun, "ordered map") || mk_str_is(noun, "stream"))
        return mk_arena_printf(&c->arena, "Since(%u) (since = %u)", revision, revision);
    return mk_arena_printf(&c->arena, "with since = %u", revision);
}

static void description_report_new(struct description_comparison *c,
                                   const struct description_place *at,
                                   const struct description_member *m, bool is_last)
{
    const bool is_field = strcmp(m->noun, "field") == 0;
    const unsigned next = (unsigned)c->revision + 1;
    const char *advice =
        mk_arena_printf(&c->arena, "%s%smark it %s, and set the revision to %u",
                        is_last ? "" : "move it to the end, ",
                        is_field && !mk_str_starts(m->layout, "?") ? "make it optional, " : "",
                        description_mark(c, m, next), next);

    if (is_field && strcmp(at->part, "key") == 0)
        advice = description_replace(c, at);
    else if (c->unmarked)
        advice = "append it, optional if it is a field, and mark it with a new revision";
    description_report(c, at, mk_arena_printf(&c->arena, "%s is new", description_name(c, at, m)),
                       advice, false);
}

/* --- comparing -------------------------------------------------------------------------------- */

/* NOLINTBEGIN(misc-no-recursion): bounded by DESCRIPTION_DEPTH_MAX */

static void description_compare_lists(struct description_comparison *c,
                                      const struct description_place *at,
                                      struct description_list was, struct description_list is);

/* Integers of 16 bits and more are varints, so a wider one reads the same bytes. */
static bool description_is_widened(struct mk_str was, struct mk_str is)
{
    const bool alike = (mk_str_skip(&was, "u") && mk_str_skip(&is, "u")) ||
                       (mk_str_skip(&was, "i") && mk_str_skip(&is, "i"));

    return alike && description_number(was) >= 16 &&
           description_number(is) > description_number(was);
}

static void description_compare_layouts(struct description_comparison *c,
                                        struct description_place at, struct mk_str was,
                                        struct mk_str is)
{
    struct mk_str a = was, b = is, name_a, name_b;
    bool nested;

    if (mk_str_eq(was, is))
        return;
    while (a.n > 0 && b.n > 0 && a.p[0] == b.p[0] && (a.p[0] == '?' || a.p[0] == '*')) {
        a = (struct mk_str){a.p + 1, a.n - 1};
        b = (struct mk_str){b.p + 1, b.n - 1};
    }
    name_a = description_take_until(&a, "{(?*");
    name_b = description_take_until(&b, "{(?*");
    nested = a.n >= 2 && b.n >= 2 && a.p[0] == b.p[0] && (a.p[0] == '{' || a.p[0] == '(');
    if (nested && at.names_count && at.group != IN_COMMANDS && !mk_str_eq(name_a, name_b)) {
        description_report(c, &at,
                           mk_arena_printf(&c->arena, "the %s's type %s is now named %s", at.part,
                                           description_show(c, name_a),
                                           description_show(c, name_b)),
                           "keep its name, which is part of the surface's id", false);
    } else if (nested && at.depth++ < DESCRIPTION_DEPTH_MAX) {
        const enum description_group group = a.p[0] == '{' ? IN_FIELDS : IN_VARIANTS;

        description_compare_lists(c, &at, (struct description_list){group, {a.p + 1, a.n - 2}},
                                  (struct description_list){group, {b.p + 1, b.n - 2}});
    } else {
        description_report(c, &at,
                           mk_arena_printf(&c->arena, "the %s%s%s was %s, and is now %s", at.part,
                                           at.path[0] != '\0' ? "'s field " : "", at.path,
                                           description_show(c, was), description_show(c, is)),
                           description_replace(c, &at),
                           !at.names_count && a.n + b.n == 0 &&
                               description_is_widened(name_a, name_b));
    }
}

static void description_compare_items(struct description_comparison *c, struct description_place at,
                                      struct description_member was, struct description_member is)
{
    const bool is_call = at.group == IN_COMMANDS || at.group == IN_QUERIES;
    struct mk_str value_was = was.layout, value_is = is.layout;
    const struct mk_str key_was = description_take_until(&value_was, ">");
    const struct mk_str key_is = description_take_until(&value_is, ">");

    at.item = description_name(c, &at, &is);
    if (mk_str_skip(&value_was, ">") && mk_str_skip(&value_is, ">")) {
        at.part = "key";
        description_compare_layouts(c, at, key_was, key_is);
        was.layout = value_was;
        is.layout = value_is;
    }
    at.part = is_call ? "input" : "value";
    description_compare_layouts(c, at, was.layout, is.layout);
    at.part = "answer";
    at.names_count = false;
    if (!c->unmarked || was.answer.n > 0) /* a handshake leaves out some */
        description_compare_layouts(c, at, was.answer, is.answer);
}

static bool description_is_ordered(const struct description_member *m)
{
    return mk_str_starts(mk_str_of(m->noun), "ordered");
}

/* A surface is closed, or a command becomes a report, only by a revision. */
static void description_compare_marks(struct description_comparison *c,
                                      const struct description_place *at, const char *name,
                                      struct mk_str was, struct mk_str is)
{
    const unsigned next = (unsigned)c->revision + 1;
    struct mk_str since = is;

    (void)description_cut(&since, '@');
    if (mk_str_eq(was, is) || c->unmarked || (was.n == 0 && description_number(since) >= next))
        return;
    if (was.n == 0 && at->group == IN_COMMANDS)
        description_report(c, at, mk_arena_printf(&c->arena, "%s was not a report", name),
                           mk_arena_printf(&c->arena,
                                           "give the report since = %u, and set the revision to %u",
                                           next, next),
                           false);
    else if (was.n == 0)
        description_report(c, at, mk_arena_printf(&c->arena, "%s was open", name),
                           mk_arena_printf(&c->arena,
                                           "mark it Closed(%u) or OwnKey(%u) (closed_since = %u), "
                                           "and set the revision to %u",
                                           next, next, next, next),
                           false);
    else
        description_report(c, at,
                           mk_arena_printf(&c->arena, "%s had the mark %s, and now has %s", name,
                                           description_show(c, was), description_show(c, is)),
                           "keep the mark and its revision", false);
}

static void description_compare_members(struct description_comparison *c,
                                        struct description_place at,
                                        const struct description_member *was,
                                        const struct description_member *is)
{
    const bool is_item = at.item == NULL;
    const char *name = description_name(c, &at, was);

    if (is_item)
        at.names_count = at.group != IN_QUERIES && (at.group != IN_COMMANDS || is->since == 0);
    else if (was->since > 0)
        at.names_count = false; /* no id covers an addition */
    if (!mk_str_eq(was->name, is->name) && mk_str_starts(was->name, MK_DECIMAL_FIELD))
        description_report(c, &at,
                           mk_arena_printf(&c->arena, "the places of the %s%s%s have changed",
                                           at.part, at.path[0] != '\0' ? "'s field " : "", at.path),
                           "change them back, since that would change every amount", false);
    else if (!mk_str_eq(was->name, is->name))
        description_report(
            c, &at,
            mk_arena_printf(&c->arena, "%s is now named %s", name, description_show(c, is->name)),
            "keep its name", !at.names_count);
    if (was->since != is->since && !(is_item && c->unmarked))
        description_report(c, &at,
                           mk_arena_printf(&c->arena, "%s came with revision %u, and now has %u",
                                           name, (unsigned)was->since, (unsigned)is->since),
                           "keep the revision that it had", false);
    if (is_item && (at.group == IN_SURFACES || at.group == IN_COMMANDS))
        description_compare_marks(c, &at, name, was->tag, is->tag);
    else if (!mk_str_eq(was->tag, is->tag))
        description_report(c, &at,
                           mk_arena_printf(&c->arena, "%s had the %s %s, and now has %s", name,
                                           is_item ? "role number" : "number",
                                           description_show(c, was->tag),
                                           description_show(c, is->tag)),
                           "change it back", false);
    if (description_is_ordered(was) != description_is_ordered(is))
        description_report(c, &at,
                           mk_arena_printf(&c->arena, "%s is %s ordered", name,
                                           description_is_ordered(is) ? "now" : "no longer"),
                           description_replace(c, &at), false);
    if (is_item) {
        description_compare_items(c, at, *was, *is);
        return;
    }
    at.path = description_path(c, &at, is->name);
    description_compare_layouts(c, at, was->layout, is->layout);
}

static void description_compare_lists(struct description_comparison *c,
                                      const struct description_place *at,
                                      struct description_list was, struct description_list is)
{
    const struct description_list all_was = was, all_is = is;
    struct description_member a, b;

    while (c->rv == 0 && description_next(&was, &a)) {
        const bool has_b = description_next(&is, &b), same = has_b && mk_str_eq(a.name, b.name);
        const bool stays = same || description_has(all_is, a.name);
        const bool b_is_old = has_b && (same || description_has(all_was, b.name));

        if (same || (has_b && !stays && !b_is_old && b.since <= c->revision)) {
            description_compare_members(c, *at, &a, &b);
            continue;
        }
        if (stays && has_b && !b_is_old)
            description_report_new(c, at, &b, /* is_last= */ false);
        else
            description_report(c, at,
                               mk_arena_printf(&c->arena, "%s %s", description_name(c, at, &a),
                                               stays ? "has moved" : "is gone"),
                               stays ? "restore the earlier order" : "put it back, even if unused",
                               false);
        return;
    }
    /* No client and no log depends on a query being unknown. */
    if (c->rv == 0 && is.group != IN_QUERIES && description_next(&is, &b) && b.since <= c->revision)
        description_report_new(c, at, &b, /* is_last= */ true);
}

/* NOLINTEND(misc-no-recursion) */

uint16_t mk_description_revision(struct mk_str description)
{
    struct mk_str line = description_cut(&description, '\n');

    return mk_str_skip(&line, "revision\t") ? (uint16_t)description_number(line) : 0;
}

int mk_description_compare(struct mk_str in_force, struct mk_str program, struct mk_buf *warnings,
                           struct mk_fault *reterr)
{
    struct description_comparison c = {mk_description_revision(in_force),
                                       mk_str_starts(in_force, "revision\t?"), warnings, reterr};

    if (mk_description_revision(program) < c.revision)
        return 0;
    for (enum description_group g = IN_SURFACES; g <= IN_QUERIES; g++)
        if (g != IN_SOURCES || !c.unmarked)
            description_compare_lists(&c, &(struct description_place){NULL, "", "", g},
                                      (struct description_list){g, in_force},
                                      (struct description_list){g, program});
    mk_arena_done(&c.arena);
    return c.rv;
}

bool mk_description_of(struct mk_buf *out, const struct mk_machine *m, uint16_t revision)
{
    while (m->inner != NULL)
        m = m->inner;
    if (m->ops->describe != NULL)
        m->ops->describe(m, (uint16_t)mk_min(revision, m->ops->revision), out);
    return m->ops->describe != NULL;
}
