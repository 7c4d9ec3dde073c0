/* bounds.c - finds where a record begins and ends in JSON that does not parse. */
#include "backlog/formats.h"

#include <string.h>

#define BOUNDS_DEPTH_MAX 128u

size_t backlog_find_unquoted(struct mk_str text, size_t from, const char *wanted)
{
    bool quoted = false;

    for (size_t i = from; i < text.n; i++) {
        const char c = text.p[i];

        if (c == '\\')
            i++;
        else if (c == '"' || c == '\n')
            quoted = !quoted && c == '"';
        else if (!quoted && strchr(wanted, c) != NULL)
            return i;
    }
    return text.n;
}

bool backlog_has_record_lines(struct mk_str text)
{
    size_t lines = 0, whole = 0;

    if (mk_str_starts(text, "{\n") && !mk_str_starts(text, "{\n{"))
        return false;
    while (text.n > 0) {
        const struct mk_str line = mk_str_trim(mk_str_cut(&text, '\n'));

        lines += line.n > 0;
        whole += line.n > 0 && line.p[0] == '{' && line.p[line.n - 1] == '}';
        if (lines == 1 && whole == 1)
            return true;
    }
    return lines > 1 && 2 * whole >= lines;
}

/* Is the bracket at that offset the outermost list, or Task Master's `tasks` or `subtasks`? */
static bool bounds_opens_records(struct mk_str text, size_t at)
{
    const struct mk_str key = MK_STR("tasks\"");

    if (text.p[at] != '[')
        return false;
    while (at > 0 && strchr(": \t\n", text.p[at - 1]) != NULL)
        at--;
    return at == 0 || (at >= key.n && memcmp(text.p + at - key.n, key.p, key.n) == 0);
}

bool backlog_begins_document(struct mk_str line)
{
    const size_t list = backlog_find_unquoted(line, 0, "[");

    return list < line.n && bounds_opens_records(line, list);
}

struct mk_str backlog_record_around(struct mk_str text, size_t offset)
{
    size_t open[BOUNDS_DEPTH_MAX], depth = 0;
    struct mk_str record = {0};

    for (size_t i = backlog_find_unquoted(text, 0, "{}[]"); i < text.n && depth < BOUNDS_DEPTH_MAX;
         i = backlog_find_unquoted(text, i + 1, "{}[]")) {
        if (text.p[i] == '{' || text.p[i] == '[') {
            open[depth++] = i;
            continue;
        }
        if (depth == 0 || text.p[open[depth - 1]] != (text.p[i] == '}' ? '{' : '['))
            break;
        if (--depth == 0)
            return record;
        if (record.n == 0 && text.p[i] == '}' && open[depth] < offset && offset <= i &&
            bounds_opens_records(text, open[depth - 1]))
            record = (struct mk_str){text.p + open[depth], i + 1 - open[depth]};
    }
    return (struct mk_str){0};
}
