/* usage.c - see usage.h. */
#include "usage.h"

#include <string.h>

bool usage_is_option(const struct usage_item *item)
{
    return item->mark == 0 && item->name[0] == '-';
}

int usage_find(const struct usage *u, const char *name)
{
    for (unsigned i = 0; i < u->n; i++) {
        if (u->v[i].mark == 0 && strcmp(u->v[i].name, name) == 0)
            return (int)i;
    }
    return -1;
}

/* --- the text -------------------------------------------------------------------------------- */

/** A token may have brackets of its own, as in "zipnet[,unseal]". */
static size_t usage_token_length(const char *p)
{
    size_t n = 0;

    for (unsigned inner = 0; p[n] != '\0' && p[n] != ' ' && p[n] != ')'; n++) {
        inner += p[n] == '[';
        if (p[n] == ']' && inner-- == 0)
            break;
    }
    return n;
}

static void usage_add_token(struct usage *u, struct mk_str token, unsigned depth)
{
    struct usage_item *item = u->n > 0 ? &u->v[u->n - 1] : NULL;
    bool repeats = token.n > 3 && (memcmp(token.p + token.n - 3, "...", 3) == 0 ||
                                   memcmp(token.p + token.n - 3, "…", 3) == 0);
    const char *text = mk_arena_str(u->arena, (struct mk_str){token.p, token.n - 3 * repeats}).p;

    if (text[0] != '-' && item != NULL && usage_is_option(item) && item->value == NULL) {
        item->value = text;
    } else {
        item = &u->v[u->n++];
        *item = (struct usage_item){.name = text, .depth = depth};
        if (text[0] == '-' && text[1] != '-' && text[1] != '\0') {
            item->letter = text[1];
            item->name = text[2] == '/' ? text + 3 : text;
        }
    }
    item->repeats = repeats;
}

int usage_parse(struct usage *u, const char *text, struct mk_fault *reterr)
{
    char closers[USAGE_ITEMS_MAX];
    unsigned depth = 0;

    for (const char *p = text + strspn(text, " "); *p != '\0'; p += strspn(p, " ")) {
        if (u->n == USAGE_ITEMS_MAX)
            return mk_fault(reterr, MK_EMALFORMED, "more than %u parts", USAGE_ITEMS_MAX);
        if (strchr("[]()|", *p) == NULL) {
            size_t n = usage_token_length(p);

            usage_add_token(u, (struct mk_str){p, n}, depth);
            p += n;
            continue;
        }
        if ((*p == ']' || *p == ')') && (depth == 0 || closers[--depth] != *p))
            return mk_fault(reterr, MK_EMALFORMED, "a %c closes nothing", *p);
        if (*p == '|' && depth == 0)
            return mk_fault(reterr, MK_EMALFORMED, "alternatives belong in ( ) or [ ]");
        u->v[u->n++] = (struct usage_item){.mark = *p, .depth = depth};
        if (*p == '[' || *p == '(')
            closers[depth++] = *p == '[' ? ']' : ')';
        p++;
    }
    return depth == 0 ? 0 : mk_fault(reterr, MK_EMALFORMED, "a %c is missing", closers[depth - 1]);
}

/* --- a command line -------------------------------------------------------------------------- */

void usage_give(struct usage *u, struct usage_item *item, const char *value)
{
    unsigned n = item->repeats ? item->n_given : 0;

    if ((n & (n - 1)) == 0) { /* full at each power of two */
        const char **more = mk_arena_take(u->arena, (2 * n + 1) * sizeof *more);

        for (unsigned i = 0; i < n; i++)
            more[i] = item->given[i];
        item->given = more;
    }
    item->given[n] = value;
    item->n_given = n + 1;
}

/** The end of the alternative that begins at i inside of depth brackets. */
static unsigned usage_branch_end(const struct usage *u, unsigned i, unsigned depth)
{
    while (i < u->n && u->v[i].depth >= depth && !(u->v[i].depth == depth && u->v[i].mark == '|'))
        i++;
    return i;
}

static const char *usage_first(const struct usage *u, unsigned i, unsigned end, bool given)
{
    for (; i < end; i++) {
        if (u->v[i].mark == 0 && (!given || u->v[i].n_given > 0))
            return u->v[i].name;
    }
    return NULL;
}

static int usage_check_branch(const struct usage *u, unsigned i, unsigned depth,
                              struct mk_fault *reterr);

/** Of the alternatives in the bracket at `start` at most one is used, and that one whole. */
static int usage_check_group(const struct usage *u, unsigned start, struct mk_fault *reterr)
{
    unsigned depth = u->v[start].depth + 1, end = start;
    struct mk_buf choices = {0};
    const char *chosen = NULL;
    int rv = 0;

    do {
        unsigned i = end + 1;
        const char *used, *first;

        end = usage_branch_end(u, i, depth);
        used = usage_first(u, i, end, true);
        first = usage_first(u, i, end, false);
        mk_buf_printf(&choices, "%s%s", choices.n > 0 ? " or " : "", first != NULL ? first : "?");
        if (used == NULL)
            continue;
        rv = chosen != NULL
                 ? mk_fault(reterr, MK_EINVALID, "%s and %s exclude each other", chosen, used)
                 : usage_check_branch(u, i, depth, reterr);
        chosen = used;
    } while (rv == 0 && u->v[end].mark == '|');
    if (chosen == NULL && u->v[start].mark == '(')
        rv = mk_fault(reterr, MK_EINVALID, "%.*s is missing", (int)choices.n, (char *)choices.p);
    mk_buf_done(&choices);
    return rv;
}

static int usage_check_branch(const struct usage *u, unsigned i, unsigned depth,
                              struct mk_fault *reterr)
{
    int rv = 0;

    for (unsigned end = usage_branch_end(u, i, depth); i < end && rv == 0; i++) {
        const struct usage_item *item = &u->v[i];

        if (item->depth != depth)
            continue;
        if (item->mark == '[' || item->mark == '(')
            rv = usage_check_group(u, i, reterr);
        else if (item->mark == 0 && item->n_given == 0)
            rv = mk_fault(reterr, MK_EINVALID, "%s%s%s is missing", item->name,
                          item->value != NULL ? " " : "", item->value != NULL ? item->value : "");
    }
    return rv;
}

bool usage_takes_more(const struct usage *u, const struct usage_item *option, unsigned n)
{
    unsigned required = 0;

    for (const struct usage_item *item = u->v; item < u->v + u->n; item++) {
        if (item->mark != 0 || usage_is_option(item))
            continue;
        if (item->repeats)
            return false;
        required += item->depth == 0;
    }
    return option->repeats && n >= required;
}

int usage_match(struct usage *u, const char **words, unsigned n, struct mk_fault *reterr)
{
    unsigned spare = n, at = 0; /* spare: words beyond those that must be there */

    for (const struct usage_item *item = u->v; item < u->v + u->n; item++)
        spare -= spare > 0 && item->mark == 0 && !usage_is_option(item) && item->depth == 0;
    for (struct usage_item *item = u->v; item < u->v + u->n && at < n; item++) {
        unsigned extra = item->repeats ? spare : item->depth > 0 && spare > 0;

        if (item->mark != 0 || usage_is_option(item))
            continue;
        item->given = words + at;
        item->n_given = (item->depth == 0) + extra;
        at += item->n_given;
        spare -= extra;
    }
    if (at < n)
        return mk_fault(reterr, MK_EINVALID, "%s: one argument too many", words[at]);
    return usage_check_branch(u, 0, 0, reterr);
}
