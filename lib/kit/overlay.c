/* overlay.c - see overlay.h. */
#include "overlay.h"

#include <mosaik/text.h>

#include <string.h>

struct overlay {
    const struct overlay *next;
    const char *path;
    struct mk_bytes text;
};

static const struct overlay *overlay_all;
static struct mk_arena overlay_arena;

static const struct overlay *overlay_find(const char *path)
{
    const struct overlay *x = overlay_all;

    while (x != NULL && strcmp(x->path, path) != 0)
        x = x->next;
    return x;
}

const char *coa_overlay_add(const char *path, struct mk_bytes text)
{
    struct overlay *x = mk_arena_take(&overlay_arena, sizeof *x);

    /* Twice, because users and files write a single "./" too. */
    do {
        const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;

        path = mk_arena_printf(&overlay_arena, "%.*s././%s", (int)(name - path), path, name);
    } while (overlay_find(path) != NULL);
    *x = (struct overlay){overlay_all, path, mk_arena_bytes(&overlay_arena, text)};
    overlay_all = x;
    return path;
}

bool coa_overlay_read(const char *path, struct mk_buf *out)
{
    const struct overlay *x = overlay_find(path);

    if (x != NULL)
        mk_buf_put(out, x->text.p, x->text.n);
    return x != NULL;
}
