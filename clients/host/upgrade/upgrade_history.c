/* upgrade_history.c - see upgrade.h. After a comment, the file has a hash on each line, and may
 * end with the line "failed HASH TIME". */
#include "host/code/withdrawn.h"
#include "host/upgrade/upgrade.h"

#include <mosaik/text.h>

#include <inttypes.h>

/* A private file with a single hash would look like a key, and never be replaced. */
#define HISTORY_COMMENT "# The WebAssembly modules that have been in force, oldest first.\n"
#define HISTORY_FAILED "failed "

static const char *history_path(const char *config, const struct mk_id *deployment,
                                struct mk_arena *a)
{
    return mk_files_beside(a, config,
                           mk_str_of(mk_arena_printf(a, CODE_FOLDER "/%s" CODE_HISTORY_EXTENSION,
                                                     MK_HEX(deployment))));
}

struct upgrade_history upgrade_history_of(const struct code_map *map, struct mk_arena *a)
{
    struct mk_id *v = mk_arena_take(a, (map->n_periods + 1) * sizeof *v);
    struct upgrade_history h = {{v, map->n_periods}};

    for (size_t i = 0; i < map->n_periods; i++)
        v[i] = map->periods[i].module.file.hash;
    if (map->failure.some) {
        h.failed = map->failure.v.module.file.hash;
        h.failed_ms = map->failure.v.time_ms;
    }
    return h;
}

struct upgrade_history upgrade_history_read(struct host_io *io, const char *config,
                                            const struct mk_id *deployment, struct mk_arena *a)
{
    struct upgrade_history h = {0};
    struct mk_bytes text;
    struct mk_id *v;
    int rv = 0;

    if (io_load(io, a, history_path(config, deployment, a), &text, NULL) != 0)
        return h;
    h.modules.v = v = mk_arena_take(a, (text.n / MK_ID_HEX + 2) * sizeof *v);
    for (struct mk_str rest = mk_bytes_str(text); rv == 0 && rest.n > 0;) {
        struct mk_str line = mk_str_cut(&rest, '\n');

        if (mk_str_starts(line, "#"))
            continue;
        if (!mk_str_skip(&line, HISTORY_FAILED))
            rv = mk_id_unhex(&v[h.modules.n++], line);
        else if ((rv = mk_id_unhex(&h.failed, mk_str_cut(&line, ' '))) == 0)
            rv = mk_str_u64(&h.failed_ms, line, UINT64_MAX);
    }
    return rv == 0 ? h : (struct upgrade_history){0};
}

int upgrade_history_write(struct host_io *io, const char *config, const struct mk_id *deployment,
                          const struct upgrade_history *h, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    int rv;

    mk_buf_put_str(&text, HISTORY_COMMENT);
    for (size_t i = 0; i < h->modules.n; i++)
        mk_buf_printf(&text, "%s\n", MK_HEX(&h->modules.v[i]));
    if (!mk_id_is_zero(&h->failed))
        mk_buf_printf(&text, HISTORY_FAILED "%s %" PRIu64 "\n", MK_HEX(&h->failed), h->failed_ms);
    rv = io_write(io, history_path(config, deployment, &a), mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    mk_arena_done(&a);
    return rv;
}

size_t upgrade_common(struct mk_ids a, struct mk_ids b)
{
    size_t n = 0;

    while (n < a.n && n < b.n && mk_id_eq(&a.v[n], &b.v[n]))
        n++;
    return n;
}

bool upgrade_history_eq(const struct upgrade_history *a, const struct upgrade_history *b)
{
    return a->modules.n == b->modules.n && upgrade_common(a->modules, b->modules) == a->modules.n &&
           mk_id_eq(&a->failed, &b->failed) && a->failed_ms == b->failed_ms;
}
