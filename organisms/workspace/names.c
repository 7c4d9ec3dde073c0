/* names.c - the spelling of held names, and whether two of them overlap (workspace.h).
 *
 * Two globs overlap if some path matches both. That is a search through the pairs of their
 * positions: first of their segments, and within two segments of their characters. Each pair is
 * visited once, so the work is at most the product of the lengths. */
#include "workspace/workspace.h"

#include <string.h>

#define SEGMENTS_MAX (WORKSPACE_NAME_MAX / 2 + 2)

/* --- spelling --------------------------------------------------------------------------------- */

static const char *names_fault(struct mk_str name)
{
    size_t braces = 0;
    bool bracket = false;

    if (mk_str_trim(name).n != name.n)
        return "a name does not begin with a space";
    if (name.n == 0 || name.n > WORKSPACE_NAME_MAX)
        return "a name has 1 to 200 bytes";
    if (name.p[0] == '/' || name.p[0] == '\\' || mk_str_starts(name, "~/") ||
        (name.n > 2 && name.p[1] == ':' && (name.p[2] == '/' || name.p[2] == '\\')))
        return "give paths from the project's root, since others keep it elsewhere";
    for (size_t i = 0; i < name.n; i++) {
        if ((uint8_t)name.p[i] < ' ' || name.p[i] == '\x7f')
            return "a name has no control characters";
        braces += name.p[i] == '{';
        braces -= name.p[i] == '}' && braces > 0;
        if (braces > 0 && (name.p[i] == '/' || name.p[i] == '\\'))
            return "give paths in braces as separate names";
        /* Some tools read "[^/]" as a set, and others as the border of two segments. */
        bracket = name.p[i] == '[' || (bracket && name.p[i] != ']');
        if (bracket && name.p[i] == '/' && memchr(name.p + i, ']', name.n - i) != NULL)
            return "no `/` stands in brackets; `*` keeps within one segment";
    }
    return NULL;
}

const char *workspace_name_normal(struct mk_str *ret, struct mk_str name, struct mk_arena *a)
{
    struct mk_str rest = mk_str_trim(name);
    const char *fault = names_fault(rest);
    char *out = mk_arena_take(a, rest.n + sizeof "/**");
    bool folder = false;
    size_t n = 0;

    if (fault != NULL)
        return fault;
    for (size_t i = 0; i < rest.n; i++)
        out[i] = (char)(rest.p[i] == '\\' ? '/' : rest.p[i]);
    for (rest = mk_arena_str(a, (struct mk_str){out, rest.n}); rest.p != NULL;) {
        struct mk_str segment = mk_str_cut(&rest, '/');

        folder = segment.n == 0 || mk_str_is(segment, ".") || mk_str_is(segment, "..");
        if (!folder) {
            memcpy(out + n, segment.p, segment.n);
            n += segment.n;
            out[n++] = '/';
        } else if (mk_str_is(segment, "..")) {
            if (n == 0 || out[n - 2] == '*')
                return "`..` neither leaves the project's root nor follows a `*`";
            for (n--; n > 0 && out[n - 1] != '/';)
                n--;
        }
    }
    if (folder && (n < 3 || memcmp(out + n - 3, "**/", 3) != 0)) {
        out[n++] = '*';
        out[n++] = '*';
        n++;
    }
    /* Its holder releases a name as it is listed, so that must be spelled as itself. */
    rest = (struct mk_str){out, n - 1};
    fault = names_fault(rest);
    if (fault == NULL)
        *ret = rest;
    return fault;
}

/* --- overlap ---------------------------------------------------------------------------------- */

/* A name's segments, in lower case and with `*` as their only wildcard. */
struct glob {
    char text[WORKSPACE_NAME_MAX];
    struct mk_str v[SEGMENTS_MAX];
    struct mk_str written[SEGMENTS_MAX];
    size_t n;
};

static char names_lower(char c)
{
    return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

/* Some file systems ignore case. `?` becomes `*`, which covers a character of several bytes, and so
 * does all from a bracket or brace to the last that closes. */
static struct mk_str names_simplify(char *out, struct mk_str segment)
{
    size_t n = 0, closed = segment.n;

    while (closed > 0 && segment.p[closed - 1] != ']' && segment.p[closed - 1] != '}')
        closed--;
    for (size_t i = 0; i < segment.n; i++) {
        char c = segment.p[i];
        bool opens = (c == '[' || c == '{') && i < closed;

        if (opens)
            i = closed - 1;
        if (opens || c == '?')
            c = '*';
        if (c != '*' || n == 0 || out[n - 1] != '*')
            out[n++] = names_lower(c);
    }
    return (struct mk_str){out, n};
}

/* Tools differ in what "**.c" means, so it may mean any path. */
static bool names_has_two_stars(struct mk_str segment)
{
    for (size_t i = 1; i < segment.n; i++) {
        if (segment.p[i - 1] == '*' && segment.p[i] == '*')
            return true;
    }
    return false;
}

static bool names_is_deep(const struct glob *g, size_t i)
{
    return i < g->n && g->v[i].p == NULL;
}

/* A last segment without an extension may be a folder, so it covers what is beneath it. */
static void names_parse(struct glob *ret, struct mk_str name)
{
    struct mk_str segment = {0};
    char *out = ret->text;

    name.n = mk_min(name.n, WORKSPACE_NAME_MAX);
    for (ret->n = 0; name.p != NULL && ret->n < SEGMENTS_MAX - 1; out += segment.n) {
        segment = mk_str_cut(&name, '/');
        ret->written[ret->n] = segment;
        ret->v[ret->n++] =
            names_has_two_stars(segment) ? (struct mk_str){0} : names_simplify(out, segment);
    }
    if (segment.n < 2 || memchr(segment.p + 1, '.', segment.n - 1) == NULL)
        ret->v[ret->n++] = (struct mk_str){0};
}

/* With a star in each, only what stands before the first and after the last must agree. */
static bool names_ends_agree(struct mk_str x, struct mk_str y)
{
    for (size_t i = 0; x.p[i] != '*' && y.p[i] != '*'; i++) {
        if (x.p[i] != y.p[i])
            return false;
    }
    for (size_t i = 1; x.p[x.n - i] != '*' && y.p[y.n - i] != '*'; i++) {
        if (x.p[x.n - i] != y.p[y.n - i])
            return false;
    }
    return true;
}

static bool names_match(struct mk_str pattern, struct mk_str text)
{
    size_t p = 0, t = 0, after_star = 0, covered = 0;

    while (t < text.n) {
        if (p < pattern.n && pattern.p[p] == '*') {
            after_star = ++p;
            covered = t;
        } else if (p < pattern.n && pattern.p[p] == names_lower(text.p[t])) {
            p++;
            t++;
        } else if (after_star > 0) {
            p = after_star;
            t = ++covered;
        } else {
            return false;
        }
    }
    return p == pattern.n || (p + 1 == pattern.n && pattern.p[p] == '*');
}

static bool names_segments_overlap(struct mk_str x, struct mk_str y)
{
    if (memchr(x.p, '*', x.n) == NULL)
        return names_match(y, x);
    return memchr(y.p, '*', y.n) == NULL ? names_match(x, y) : names_ends_agree(x, y);
}

/* Has the segment no wildcards but plain sets of ASCII characters? */
static bool names_has_only_sets(struct mk_str s)
{
    bool inside = false;

    for (size_t i = 0; i < s.n; i++) {
        if (strchr("*?{", s.p[i]) != NULL || (inside && (uint8_t)s.p[i] >= 0x80) ||
            (i > 0 && s.p[i - 1] == '[' && strchr("!^]:=", s.p[i]) != NULL))
            return false;
        inside = s.p[i] == '[' || (inside && s.p[i] != ']');
    }
    return true;
}

struct byte_set {
    uint64_t bits[4];
};

/* Takes one byte off a segment, or with `sets` a pair of brackets, and returns what it matches. */
static struct byte_set names_take_element(struct mk_str *io, bool sets)
{
    const char *close = sets && io->p[0] == '[' ? memchr(io->p, ']', io->n) : NULL;
    const size_t end = close != NULL ? (size_t)(close - io->p) : 1, taken = end + (close != NULL);
    struct byte_set set = {{0}};

    for (size_t i = close != NULL; i < end; i++) {
        const unsigned first = (uint8_t)io->p[i];

        if (i + 2 < end && io->p[i + 1] == '-')
            i += 2;
        for (unsigned c = first; c <= (uint8_t)io->p[i]; c++) {
            const uint8_t lower = (uint8_t)names_lower((char)c);

            set.bits[lower / 64] |= (uint64_t)1 << lower % 64;
        }
    }
    *io = (struct mk_str){io->p + taken, io->n - taken};
    return set;
}

static bool names_readings_agree(struct mk_str x, bool x_sets, struct mk_str y, bool y_sets)
{
    while (x.n > 0 && y.n > 0) {
        const struct byte_set a = names_take_element(&x, x_sets),
                              b = names_take_element(&y, y_sets);
        uint64_t common = 0;

        for (size_t i = 0; i < MK_COUNT(a.bits); i++)
            common |= a.bits[i] & b.bits[i];
        if (common == 0)
            return false;
    }
    return x.n == y.n;
}

/* Brackets are a set in a glob, and part of a folder's name in web frameworks. Both readings count.
 */
static bool names_brackets_allow(struct mk_str x, struct mk_str y, bool y_sets)
{
    return !names_has_only_sets(x) || (y_sets && !names_has_only_sets(y)) ||
           names_readings_agree(x, false, y, y_sets) || names_readings_agree(x, true, y, y_sets);
}

static bool names_segments_conflict(struct mk_str x, struct mk_str y)
{
    return names_brackets_allow(x, y, /* y_sets= */ false) ||
           names_brackets_allow(x, y, /* y_sets= */ true);
}

static bool names_overlap(struct mk_str x, struct mk_str y, bool exact_brackets)
{
    bool rows[2][SEGMENTS_MAX + 2] = {{true}}; /* [j]: i segments of a can match j of b */
    struct glob a, b;

    names_parse(&a, x);
    names_parse(&b, y);
    for (size_t i = 0; i <= a.n; i++) {
        bool *row = rows[i % 2], *next = memset(rows[(i + 1) % 2], 0, sizeof rows[0]);

        for (size_t j = 0; j <= b.n; j++) {
            if (!row[j])
                continue;
            if (names_is_deep(&a, i) || names_is_deep(&b, j)) {
                row[j + 1] = next[j] = true;
            } else if (i < a.n && j < b.n && names_segments_overlap(a.v[i], b.v[j]) &&
                       (!exact_brackets || names_segments_conflict(a.written[i], b.written[j]))) {
                if (i + 1 == a.n || j + 1 == b.n)
                    return true; /* the same, or one is a folder of the other */
                next[j + 1] = true;
            }
        }
    }
    return rows[a.n % 2][b.n];
}

bool workspace_names_overlap(struct mk_str x, struct mk_str y)
{
    return names_overlap(x, y, /* exact_brackets= */ false);
}

bool workspace_names_conflict(struct mk_str x, struct mk_str y)
{
    return names_overlap(x, y, /* exact_brackets= */ true);
}

bool workspace_name_covers(struct mk_str name, struct mk_str path)
{
    bool reached[SEGMENTS_MAX + 1] = {true}; /* [i]: i segments match the path so far */
    struct mk_str segment;
    struct glob g;

    names_parse(&g, name);
    for (;;) {
        for (size_t i = 0; i < g.n; i++)
            reached[i + 1] |= reached[i] && names_is_deep(&g, i);
        if (reached[g.n] || path.p == NULL)
            return reached[g.n];
        segment = mk_str_cut(&path, '/');
        for (size_t i = g.n; i-- > 0;) {
            if (!reached[i] || names_is_deep(&g, i))
                continue;
            reached[i] = false;
            reached[i + 1] |= names_match(g.v[i], segment) &&
                              names_brackets_allow(g.written[i], segment, /* y_sets= */ false);
        }
    }
}
