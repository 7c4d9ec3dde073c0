/* suggest.c - see suggest.h. Each candidate gets a rank, and those of the best rank are shown. */
#include "suggest.h"
#include "arguments.h"
#include "commands.h"
#include "spelling.h"

#include <mosaik/text.h>

#include <string.h>

#define SHOWN_MAX 4u

enum rank { RANK_SAME, RANK_ELSEWHERE, RANK_PREFIX, RANK_ONE_EDIT, RANK_TWO_EDITS, RANK_NONE };

struct best {
    enum rank rank;
    const char *names[SHOWN_MAX];
    unsigned n;
};

/* Short words get fewer edits, or they would resemble everything. */
static enum rank suggest_rank(struct mk_str typed, const char *name)
{
    const uint64_t edits = coa_edit_distance(typed, mk_str_of(name));

    if (edits == 0)
        return RANK_SAME;
    if (typed.n > 0 && strncmp(name, typed.p, typed.n) == 0)
        return RANK_PREFIX;
    if (edits == 1 && typed.n >= 2)
        return RANK_ONE_EDIT;
    return edits == 2 && typed.n >= 5 ? RANK_TWO_EDITS : RANK_NONE;
}

static void suggest_offer(struct best *best, enum rank rank, const char *name)
{
    if (rank < best->rank)
        *best = (struct best){rank};
    if (rank == best->rank && rank != RANK_NONE && best->n < SHOWN_MAX)
        best->names[best->n++] = name;
}

static const char *suggest_text(struct mk_arena *a, const struct best *best, const char *prefix)
{
    struct mk_buf text = {0};

    if (best->n == 0)
        return "";
    for (unsigned i = 0; i < best->n; i++) {
        const char *separator = i + 1 < best->n ? ", " : " or ";

        mk_buf_printf(&text, "%s`%s%s`", i == 0 ? " (did you mean " : separator, prefix,
                      best->names[i]);
    }
    mk_buf_put_str(&text, "?)");
    return mk_arena_keep(a, &text).p;
}

static bool suggest_is_called(const struct catalog_entry *e, const char *typed)
{
    for (struct mk_str rest = mk_str_of(e->synonyms); rest.n > 0;) {
        if (mk_str_is(mk_str_cut(&rest, ' '), typed))
            return true;
    }
    return strcmp(catalog_name_in(e->parent, e), typed) == 0;
}

/* The right word may be in the wrong place: `join`, `society backup`, `society join`. */
static bool suggest_is_near(const struct catalog_entry *family, const struct catalog_entry *e)
{
    return family->parent == NULL || e->parent->parent == NULL || e->parent->parent == family ||
           (e->group == family->group && e->group->related);
}

static enum rank suggest_rank_entry(const struct catalog_entry *family,
                                    const struct catalog_entry *e, const char *typed)
{
    const bool is_verb = e->parent == family && family->parent != NULL;

    if (is_verb && suggest_is_called(e, commands_spelled_out(typed)))
        return RANK_SAME;
    if (suggest_is_called(e, typed) && (e->parent == family || suggest_is_near(family, e)))
        return is_verb ? RANK_SAME : RANK_ELSEWHERE;
    return e->parent == family ? suggest_rank(mk_str_of(typed), catalog_name_in(family, e))
                               : RANK_NONE;
}

const char *suggest_command(struct mk_arena *a, const struct catalog_entry *family,
                            const char *typed)
{
    const struct catalog_entry *root = catalog_root();
    struct best best = {RANK_NONE}, services = {RANK_NONE};

    for (const struct catalog_entry *e = root->children; e != NULL; e = catalog_next(root, e)) {
        suggest_offer(catalog_is_apart(family, e, CATALOG_SERVICE) ? &services : &best,
                      suggest_rank_entry(family, e, typed), e->name);
    }
    return suggest_text(a, services.rank < best.rank ? &services : &best, "coalition ");
}

const char *suggest_option(struct mk_arena *a, const struct cli_option *table, const char *typed)
{
    const char *start = typed + strspn(typed, "-");
    const struct mk_str name = {start, strcspn(start, "=")};
    struct best best = {RANK_NONE};

    for (const struct cli_option *o = table; option_exists(o); o++) {
        const char *known = option_long_name(o);

        if (known != NULL && !o->hidden)
            suggest_offer(&best, suggest_rank(name, known), known);
    }
    suggest_offer(&best, suggest_rank(name, "help"), "help");
    return suggest_text(a, &best, "--");
}
