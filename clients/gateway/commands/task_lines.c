/* task_lines.c - see task_lines.h. */
#include "gateway/commands/task_lines.h"

#include "gateway/tools/tasks/tasks.h"

#include <stdio.h>
#include <utf8proc.h>

/* Appends one line. Tags may contain line breaks, which must not begin what looks like a row. */
static void lines_put_cut(struct mk_buf *out, struct mk_bytes line, unsigned columns)
{
    unsigned used = 0;

    while (line.n > 0) {
        int32_t c;
        const utf8proc_ssize_t size = utf8proc_iterate(line.p, (utf8proc_ssize_t)line.n, &c);

        used += c < ' ' ? 1u : (unsigned)utf8proc_charwidth(c);
        if (size <= 0 || used >= columns) {
            mk_buf_put_str(out, "…");
            break;
        }
        mk_buf_put(out, c < ' ' ? (const uint8_t *)" " : line.p, (size_t)size);
        line = MK_BYTES(line.p + size, line.n - (size_t)size);
    }
    mk_buf_put_u8(out, '\n');
}

static const json_t *lines_mark(const json_t *row, const char *field, const char *mark)
{
    char key[MK_NAME_MAX];

    snprintf(key, sizeof key, "%s_%s", field, mark);
    return json_object_get(row, key);
}

void door_put_marks(struct mk_buf *out, const json_t *row, const char *field)
{
    const json_t *sponsor = lines_mark(row, field, "sponsor");
    const json_t *state = lines_mark(row, field, "state");
    const size_t begin = out->n;

    if (sponsor != NULL)
        mk_buf_printf(out, " (agent of %s", web_str(sponsor).p);
    if (state != NULL)
        mk_buf_printf(out, "%s%s", out->n > begin ? ", " : " (", web_str(state).p);
    if (lines_mark(row, field, "key_changed") != NULL)
        mk_buf_printf(out, "%skey changed", out->n > begin ? ", " : " (");
    if (out->n > begin)
        mk_buf_put_u8(out, ')');
}

/* The author is named only as a warning. That stands before the title, where it is never cut. */
static void lines_put_author(struct mk_buf *out, const json_t *row)
{
    if (!web_has(row, "by_state") && !web_has(row, "by_key_changed"))
        return;
    mk_buf_printf(out, "%sby %s", out->n > 0 ? ", " : "", web_get_text(row, "by"));
    door_put_marks(out, row, "by");
}

static void lines_put_who(struct mk_buf *out, const json_t *row)
{
    if (web_has(row, "worker"))
        mk_buf_printf(out, "%s%s%s", web_get_text(row, "worker"),
                      web_has(row, "worker_label") ? "/" : "", web_get_text(row, "worker_label"));
    else if (web_has(row, "assignee"))
        mk_buf_printf(out, "for %s", web_get_text(row, "assignee"));
    door_put_marks(out, row, web_has(row, "worker") ? "worker" : "assignee");
    lines_put_author(out, row);
}

static void lines_put_list(struct mk_buf *out, const char *title, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        mk_buf_printf(out, "%s%s", i > 0 ? ", " : title, web_str(json_array_get(list, i)).p);
}

static void lines_put_row(struct mk_buf *out, const json_t *row, size_t who_width, unsigned columns)
{
    const json_t *words = json_object_get(row, "untrusted");
    struct mk_buf line = {0}, who = {0};

    lines_put_who(&who, row);
    mk_buf_printf(&line, "%s  P%u  %-9s  %-*s%s%s%s", web_get_text(row, "task"),
                  web_has(row, "priority") ? (unsigned)web_get_number(row, "priority")
                                           : BOARD_PRIORITY_DEFAULT,
                  web_get_text(row, "state"), who_width > 0 ? (int)who_width + 2 : 0,
                  mk_buf_text(&who), web_get_text(words, "source_id"),
                  web_has(words, "source_id") ? ": " : "", web_get_text(words, "title"));
    if (web_has(row, "open_children"))
        mk_buf_printf(&line, "  open subtasks: %u", (unsigned)web_get_number(row, "open_children"));
    if (web_has(row, "withheld"))
        mk_buf_printf(&line, "  (%s)", web_get_text(row, "withheld"));
    lines_put_list(&line, "  waits for: ", json_object_get(row, "waits_for"));
    lines_put_list(&line, "  tags: ", json_object_get(words, "tags"));
    if (web_has(row, "date"))
        mk_buf_printf(&line, "  %s", web_get_text(row, "date"));
    lines_put_cut(out, mk_buf_bytes(&line), columns);
    mk_buf_done(&line);
    mk_buf_done(&who);
}

void door_task_lines(struct mk_buf *out, const json_t *page, unsigned columns)
{
    const json_t *rows = json_object_get(page, "items");
    size_t who_width = 0;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        struct mk_buf who = {0};

        lines_put_who(&who, json_array_get(rows, i));
        who_width = mk_max(who_width, who.n);
        mk_buf_done(&who);
    }
    for (size_t i = 0; i < json_array_size(rows); i++)
        lines_put_row(out, json_array_get(rows, i), who_width, columns);
    mk_buf_printf(out, "%zu of %u", json_array_size(rows), (unsigned)web_get_number(page, "total"));
    if (web_has(page, "next"))
        mk_buf_printf(out, "; for the next page, add --after %s", web_get_text(page, "next"));
    if (web_has(page, "left_out"))
        mk_buf_printf(out, "; to search %u older tasks too, add --archive",
                      (unsigned)web_get_number(page, "left_out"));
    if (web_has(page, "unavailable"))
        mk_buf_printf(out, "; archived tasks that no host has: %u",
                      (unsigned)web_get_number(page, "unavailable"));
    if (web_has(page, "offline"))
        mk_buf_printf(out, "; offline, as of %s", web_get_text(page, "as_of"));
    if (web_has(page, "news"))
        mk_buf_printf(out, "; unread news: %u", (unsigned)web_get_number(page, "news"));
    mk_buf_put_u8(out, '\n');
}
