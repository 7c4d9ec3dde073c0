/* lines.c - plans changes to files that consist of lines (plan.h). */
#include "setup/plan.h"

#include "gateway/data/folder.h"

#include <string.h>

void setup_insert_line(struct setup_file *f, size_t at, const char *line)
{
    setup_replace(&f->after, at, at, line);
    mk_buf_printf(&f->summary, "  + %s", line);
}

void setup_remove_line(struct setup_file *f, const char *ending)
{
    const char *text = mk_buf_text(&f->after), *found = strstr(text, ending), *start = found;

    if (found == NULL)
        return;
    while (start > text && start[-1] != '\n')
        start--;
    mk_buf_printf(&f->summary, "  - %s%s", start < found ? "..." : "", ending);
    setup_replace(&f->after, (size_t)(start - text), (size_t)(found - text) + strlen(ending), "");
}

size_t setup_list_folder(struct setup_plan *p, struct setup_file *f, size_t at, const char *prefix,
                         const char *folder)
{
    struct mk_arena *a = &p->tool->arena;
    const char *own = mk_arena_printf(a, "%s%s\n", prefix, folder);
    struct mk_buf kept = {0}, dropped = {0};
    bool listed = false;
    size_t others = 0;

    mk_buf_put(&kept, f->after.p, at);
    if (!p->undo)
        mk_buf_put_str(&kept, own);
    for (const char *line = mk_buf_text(&f->after) + at, *next; *line != '\0'; line = next) {
        struct mk_str path = {line, strcspn(line, "\n")};

        next = line + path.n + (line[path.n] == '\n');
        if (!mk_str_skip(&path, prefix) || !mk_str_starts(path, "/")) {
            mk_buf_put(&kept, line, (size_t)(next - line));
        } else if (mk_str_is(path, folder)) {
            listed = true;
        } else if (door_path_exists(mk_arena_str(a, path).p)) {
            mk_buf_put(&kept, line, (size_t)(next - line));
            others++;
        } else {
            mk_buf_printf(&dropped, "  - %s%.*s\n", prefix, (int)path.n, path.p);
        }
    }
    if (listed == p->undo) {
        mk_buf_printf(&f->summary, "  %c %s%s", p->undo ? '-' : '+', own, mk_buf_text(&dropped));
        mk_buf_clear(&f->after);
        mk_buf_put(&f->after, kept.p, kept.n);
    }
    mk_buf_done(&kept);
    mk_buf_done(&dropped);
    return others + !p->undo;
}
