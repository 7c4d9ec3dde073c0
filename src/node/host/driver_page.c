/* driver_page.c - which driver a path of the node's `http` belongs to (mk_driver_page of node.h).
 *
 * /TYPE is the first component of that type. Where a node runs several, /TYPE@LABEL and
 * /TYPE@<16 digits of the deployment> name one, and the driver is given what follows that. */
#include "group/group.h"
#include "group/readers/serve.h"
#include "node/node.h"

#include <mosaik/audience.h>
#include <mosaik/member.h>

#include <string.h>

bool mk_path_take(struct mk_str *path, struct mk_str word)
{
    if (path->n < word.n || !mk_str_eq((struct mk_str){path->p, word.n}, word))
        return false;
    *path = (struct mk_str){path->p + word.n, path->n - word.n};
    return true;
}

/** Is the path below this host's name? Then the name is taken off. */
static bool page_belongs(const struct mk_host *h, struct mk_str *path)
{
    char hex[17];

    if (h->type == NULL || !mk_path_take(path, MK_STR("/")))
        return false;
    if (!mk_path_take(path, mk_str_of(h->type)) &&
        (h->page_alias == NULL || !mk_path_take(path, mk_str_of(h->page_alias))))
        return false;
    mk_hex(hex, h->deployment.b, 8);
    if (mk_path_take(path, MK_STR("@")) && !mk_path_take(path, mk_str_of(hex)) &&
        !mk_path_take(path, h->label))
        return false;
    return path->n == 0 || path->p[0] == '/' || path->p[0] == '.' || path->p[0] == '?';
}

const char *mk_path_media_type(struct mk_str path)
{
    static const char *const types[][2] = {{".json", "application/json"},
                                           {".txt", "text/plain; charset=utf-8"},
                                           {".css", "text/css; charset=utf-8"},
                                           {".js", "text/javascript; charset=utf-8"},
                                           {".svg", "image/svg+xml"}};
    const char *query = memchr(path.p, '?', path.n);
    size_t end = query != NULL ? (size_t)(query - path.p) : path.n;

    for (size_t i = 0; i < MK_COUNT(types); i++) {
        size_t n = strlen(types[i][0]);

        if (end >= n && memcmp(path.p + end - n, types[i][0], n) == 0)
            return types[i][1];
    }
    return "text/html; charset=utf-8";
}

static const char *page_among(struct mk_node *n, bool retired, struct mk_str target,
                              struct mk_buf *ret)
{
    mk_list_each_of (struct mk_host, h, &n->driven, driven) {
        struct mk_str path = target;

        if (h->driver->ops->page == NULL || (mk_host_marker(h).n > 0) != retired ||
            !page_belongs(h, &path))
            continue;
        h->page_type = mk_path_media_type(path);
        if (h->driver->ops->page(h->driver, path, ret))
            return h->page_type;
        mk_buf_clear(ret);
    }
    return NULL;
}

/* After a rotation the retired deployment still runs beside its successor. */
const char *mk_drivers_page(struct mk_node *n, struct mk_str target, struct mk_buf *ret)
{
    const char *type = page_among(n, /* retired= */ false, target, ret);

    return type != NULL ? type : page_among(n, /* retired= */ true, target, ret);
}

void mk_host_page_type(struct mk_host *h, const char *media_type)
{
    h->page_type = media_type;
}

void mk_host_page_alias(struct mk_host *h, const char *alias)
{
    h->page_alias = alias;
}

unsigned mk_host_readers(const struct mk_host *h, unsigned surface)
{
    struct mk_serve_stats stats;

    if (h->group == NULL || surface >= MK_SURFACES_MAX)
        return 0;
    mk_group_serve_stats(h->group, &stats);
    return stats.readers_of[surface];
}

bool mk_host_gates_readers(const struct mk_host *h)
{
    return h->gates_readers;
}
