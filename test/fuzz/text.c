/* text.c - other people's text: made safe to show, as held names, and as a task's title. */
#include "targets.h"

#include "board/listing.h"
#include "workspace/workspace.h"

#include <mosaik/display.h>
#include <mosaik/text.h>

#include <fnmatch.h>
#include <string.h>

/* What is shown is UTF-8 that a terminal does not obey. Only unsafe text is changed. */
bool fuzz_display(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    const struct mk_str shown = mk_display_text(&arena, mk_bytes_str(MK_BYTES(p, n)));

    FUZZ_CHECK(mk_utf8_valid(shown.p, shown.n) && strlen(shown.p) == shown.n);
    FUZZ_CHECK(strpbrk(shown.p, "\a\b\r\033\177") == NULL);
    FUZZ_CHECK(strstr(shown.p, "\xc2\x9b") == NULL && strstr(shown.p, "\u2028") == NULL);
    FUZZ_CHECK(mk_str_eq(mk_display_text(&arena, shown), shown));
    FUZZ_CHECK(mk_bytes_eq(mk_str_bytes(shown), MK_BYTES(p, n)) || strstr(shown.p, "\\u{") != NULL);
    mk_arena_done(&arena);
    return true;
}

void fuzz_make_display(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const pieces[] = {"a",      "\n",     "\033[2J", "\xc2\x9b",   "\u2028",
                                         "\u200d", "\ufe0f", "\xff",    "\U0001f468", "\U000e0041"};

    for (uint64_t i = fuzz_below(r, 12); i > 0; i--)
        mk_buf_put_str(out, pieces[fuzz_below(r, MK_COUNT(pieces))]);
}

/* The door spells a name and the workspace spells it again, so the second time changes nothing. */
static const char *text_spell(struct mk_str name, struct mk_arena *a)
{
    struct mk_str once, twice;

    if (workspace_name_normal(&once, name, a) != NULL)
        return NULL;
    FUZZ_CHECK(workspace_name_normal(&twice, once, a) == NULL && mk_str_eq(once, twice));
    FUZZ_CHECK(strstr(mk_arena_printf(a, "/%.*s/", (int)once.n, once.p), "/../") == NULL);
    FUZZ_CHECK(workspace_names_overlap(once, once));
    return mk_arena_str(a, once).p;
}

/* Segment by segment, as POSIX has it: with FNM_PATHNAME, glibc lets a bracket span a slash. */
static bool text_matches(struct mk_str glob, struct mk_str path, struct mk_arena *a)
{
    while (glob.p != NULL && path.p != NULL) {
        if (fnmatch(mk_arena_str(a, mk_str_cut(&glob, '/')).p,
                    mk_arena_str(a, mk_str_cut(&path, '/')).p, 0) != 0)
            return false;
    }
    return glob.p == NULL;
}

/* Two names, a line each. They overlap at least where libc finds that one matches the other. */
bool fuzz_held_name(const uint8_t *p, size_t n)
{
    struct mk_str rest = mk_bytes_str(MK_BYTES(p, n));
    struct mk_arena arena = {0};
    const char *x = text_spell(mk_str_cut(&rest, '\n'), &arena), *y = text_spell(rest, &arena);
    const bool accepted = x != NULL && y != NULL;

    if (accepted) {
        const bool overlap = workspace_names_overlap(mk_str_of(x), mk_str_of(y));
        const bool conflict = workspace_names_conflict(mk_str_of(x), mk_str_of(y));

        FUZZ_CHECK(conflict == workspace_names_conflict(mk_str_of(y), mk_str_of(x)));
        FUZZ_CHECK(overlap || !conflict);
        FUZZ_CHECK(workspace_name_covers(mk_str_of(x), mk_str_of(x)));
        FUZZ_CHECK(overlap == workspace_names_overlap(mk_str_of(y), mk_str_of(x)));
        FUZZ_CHECK(overlap || strpbrk(y, "*?[{") != NULL ||
                   !text_matches(mk_str_of(x), mk_str_of(y), &arena));
    }
    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_held_name(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const segments[] = {"src", "a.c",    "A.c",   "*.c", "**",
                                           "?.c", "[ab].c", "{a,b}", ".",   "x/.."};

    for (unsigned name = 0; name < 2; name++) {
        for (uint64_t left = 1 + fuzz_below(r, 3); left > 0; left--) {
            mk_buf_put_str(out, segments[fuzz_below(r, MK_COUNT(segments))]);
            mk_buf_put_u8(out, left > 1 ? '/' : '\n');
        }
    }
}

/* A title is one line of UTF-8 that begins the body, and says so if it was cut. */
bool fuzz_task_title(const uint8_t *p, size_t n)
{
    char room[BOARD_TITLE_MAX];
    const struct mk_str title = board_title_of(MK_BYTES(p, n), room);
    struct mk_str rest = mk_str_trim(mk_bytes_str(MK_BYTES(p, n)));
    const struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));
    const size_t mark = strlen("…");

    if (title.n == 0)
        return false;
    FUZZ_CHECK(title.n <= sizeof room && mk_utf8_valid(title.p, title.n));
    if (line.n <= sizeof room)
        FUZZ_CHECK(mk_str_eq(title, line));
    else
        FUZZ_CHECK(title.n > mark && memcmp(title.p, line.p, title.n - mark) == 0 &&
                   memcmp(title.p + title.n - mark, "…", mark) == 0);
    return true;
}

void fuzz_make_task_title(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const pieces[] = {"word", " ", "é", "€", "\U0001f468"};

    mk_buf_put_str(out, "\n a");
    for (uint64_t left = fuzz_below(r, 60); left > 0; left--)
        mk_buf_put_str(out, pieces[fuzz_below(r, MK_COUNT(pieces))]);
    mk_buf_put_str(out, "\r\nmore");
}
