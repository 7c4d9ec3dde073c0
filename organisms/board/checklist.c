/* checklist.c - see checklist.h. */
#include "board/checklist.h"

#include <string.h>

static bool checklist_has(struct mk_bytes line, size_t at, const char *any_of)
{
    return at < line.n && line.p[at] != '\0' && strchr(any_of, line.p[at]) != NULL;
}

static size_t checklist_skip(struct mk_bytes line, size_t at, const char *any_of)
{
    while (checklist_has(line, at, any_of))
        at++;
    return at;
}

/* The offset of the line's mark, or 0. */
static size_t checklist_mark(struct mk_bytes line, size_t indent)
{
    const size_t bullet = checklist_skip(line, indent, "0123456789");
    const size_t box = checklist_skip(line, bullet + 1, " \t");

    if (!checklist_has(line, bullet, bullet > indent ? ".)" : "-*+") || box == bullet + 1 ||
        !checklist_has(line, box, "[") || !checklist_has(line, box + 1, " xX") ||
        !checklist_has(line, box + 2, "]"))
        return 0;
    return box + 3 == line.n || checklist_has(line, box + 3, " \t\r") ? box + 1 : 0;
}

/* The offset of the next mark from the line at *io on, or 0. *io is outside any code block. */
static size_t checklist_next(struct mk_bytes text, size_t *io)
{
    const char *fence = NULL;

    while (*io < text.n) {
        const size_t start = *io;
        const uint8_t *end = memchr(text.p + start, '\n', text.n - start);
        const struct mk_bytes line = {text.p + start,
                                      (end != NULL ? (size_t)(end - text.p) : text.n) - start};
        const size_t indent = checklist_skip(line, 0, " \t>");
        const char *kind = fence != NULL ? fence : checklist_has(line, indent, "~") ? "~" : "`";
        const size_t mark = fence == NULL ? checklist_mark(line, indent) : 0;

        *io += line.n + 1;
        if (mark != 0)
            return start + mark;
        if (checklist_skip(line, indent, kind) >= indent + 3)
            fence = fence == NULL ? kind : NULL;
    }
    return 0;
}

struct board_checklist board_checklist_count(struct mk_bytes text)
{
    struct board_checklist items = {0};
    size_t line = 0, mark;

    while ((mark = checklist_next(text, &line)) != 0) {
        items.checked += text.p[mark] != ' ';
        items.total++;
    }
    return items;
}

size_t board_checklist_find(struct mk_bytes text, uint64_t item)
{
    size_t line = 0, mark = 0;

    while (item > 0 && (mark = checklist_next(text, &line)) != 0)
        item--;
    return mark;
}

bool board_checklist_only_differs(struct mk_bytes before, struct mk_bytes after)
{
    size_t line = 0, mark = checklist_next(before, &line);

    if (before.n != after.n)
        return false;
    for (size_t i = 0; i < before.n; i++) {
        const bool is_mark = mark != 0 && i == mark;

        if (is_mark ? !checklist_has(after, i, " xX") : before.p[i] != after.p[i])
            return false;
        if (is_mark)
            mark = checklist_next(before, &line);
    }
    return true;
}
