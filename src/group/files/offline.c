/* offline.c - verifies and copies the files of a state without a member: for backups, replays and
 * forks. It holds one slice of a file at a time. */
#include "group/files/offline.h"

#include "group/files/disk.h"
#include "group/files/wire.h"
#include "state/revision.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <inttypes.h>

struct offline_name {
    struct mk_file_id id;
    bool committed;
};

/* Among equal ids a committed name comes first. */
static int offline_order(const void *a, const void *b)
{
    const struct offline_name *x = a, *y = b;
    const int order = mk_id_cmp(&x->id.hash, &y->id.hash);

    if (order != 0)
        return order;
    if (x->id.size != y->id.size)
        return x->id.size < y->id.size ? -1 : 1;
    return (int)y->committed - (int)x->committed;
}

/* Appends an offline_name for each entry that names a file. */
static void offline_list(struct mk_buf *out, struct mk_state *st, uint64_t left_out)
{
    const struct mk_file_hooks *hooks = mk_state_own_machine(st)->ops->file_hooks;
    const struct mk_surfaces *all = mk_state_surfaces(st);

    for (unsigned i = 0; hooks != NULL && i < all->n; i++) {
        struct mk_bytes key, value;
        struct mk_trie_walk walk;

        if (((hooks->surfaces & ~left_out) >> i & 1) == 0)
            continue;
        mk_trie_walk_begin(&walk, &all->v[i].map);
        while (mk_trie_walk_next(&walk, &key, &value)) {
            struct mk_named_file name = {0};

            if (hooks->name(&name, i, key, value) && name.id.size <= MK_FILE_MAX)
                mk_buf_put(out, &(struct offline_name){name.id, name.committed},
                           sizeof(struct offline_name));
        }
    }
}

/* Writes it to `copy`, unless that is NULL. MK_ECORRUPT: the source is at fault. */
static int offline_read(struct mk_file_place from, const struct mk_file_id *id,
                        struct mk_file *copy, struct mk_env *copy_env)
{
    struct mk_buf slice = {0}, stored = {0};
    struct mk_hasher hasher;
    struct mk_id hash;
    uint64_t at = 0;
    int rv = 0;

    mk_hasher_init(&hasher);
    do {
        const size_t n = mk_min(id->size - at, MK_FILE_PIECE_MAX);

        mk_buf_clear(&slice);
        mk_buf_clear(&stored);
        if (mk_file_read_piece(from.env, &slice, from.deployment, id, at, n) != 0)
            rv = MK_ECORRUPT;
        if (rv == 0 && n > 0)
            mk_hasher_put(&hasher, slice.p, n);
        if (rv == 0 && n > 0 && copy != NULL) {
            mk_file_put_blocks(copy_env, &stored, id, at, mk_buf_bytes(&slice));
            rv = mk_file_write(copy, stored.p, stored.n, mk_file_position(copy_env, at));
        }
        at += n;
    } while (rv == 0 && at < id->size);
    hash = mk_hasher_end(&hasher);
    mk_buf_done(&slice);
    mk_buf_done(&stored);
    return rv == 0 && !mk_id_eq(&hash, &id->hash) ? MK_ECORRUPT : rv;
}

static int offline_copy(struct mk_file_place from, struct mk_file_place to,
                        const struct mk_file_id *id)
{
    const struct mk_file_path partial = mk_file_path(to.deployment, id, &(struct mk_peer){{0}});
    struct mk_file *copy = NULL;
    int rv = mk_file_open(to.env, &copy, partial.text, MK_OPEN_CREATE);

    if (rv == 0)
        rv = offline_read(from, id, copy, to.env);
    if (rv == 0)
        rv = mk_file_sync(copy);
    mk_file_close(copy);
    if (rv == 0)
        rv = mk_rename(to.env, partial.text, mk_file_path(to.deployment, id, NULL).text);
    if (rv != 0)
        (void)mk_unlink(to.env, partial.text);
    return rv;
}

static void offline_count(struct mk_stored_files *io, const struct mk_file_id *id, bool missing)
{
    io->files++;
    io->bytes += id->size;
    if (missing && io->missing < MK_FILES_LISTED)
        io->listed[io->missing] = *id;
    io->missing += missing;
}

int mk_files_visit(struct mk_state *st, struct mk_stored_files *ret, struct mk_file_place from,
                   struct mk_file_place to, uint64_t left_out)
{
    struct mk_stored_files counts = {0};
    struct mk_buf names = {0};
    struct offline_name *v;
    size_t n;
    int rv = 0;

    offline_list(&names, st, left_out);
    v = (struct offline_name *)(void *)names.p;
    n = names.n / sizeof *v;
    if (n > 0)
        mk_sort(v, n, sizeof *v, offline_order);
    if (n > 0 && to.env != NULL)
        rv = mk_file_make_folder(to.env, to.deployment);
    for (size_t i = 0; i < n && rv == 0; i++) {
        if (i > 0 && mk_file_id_eq(&v[i].id, &v[i - 1].id))
            continue;
        rv = to.env != NULL ? offline_copy(from, to, &v[i].id)
                            : offline_read(from, &v[i].id, NULL, NULL);
        if (v[i].committed)
            offline_count(&counts, &v[i].id, rv != 0);
        rv = rv == MK_ECORRUPT ? 0 : rv;
    }
    if (rv == 0 && n > 0 && to.env != NULL)
        rv = mk_dir_sync(to.env, mk_file_folder(to.deployment).text);
    if (rv == 0)
        *ret = counts;
    mk_buf_done(&names);
    return rv;
}

const char *mk_stored_files_text(const struct mk_stored_files *f, struct mk_arena *a)
{
    struct mk_buf text = {0};

    mk_buf_printf(&text, "%" PRIu64 " of %" PRIu64 " files %s missing or damaged:", f->missing,
                  f->files, f->missing == 1 ? "is" : "are");
    for (size_t i = 0; i < mk_min(f->missing, MK_FILES_LISTED); i++)
        mk_buf_printf(&text, "%s %s-%" PRIu64, i > 0 ? "," : "", MK_HEX(&f->listed[i].hash),
                      f->listed[i].size);
    mk_buf_put_str(&text, f->missing > MK_FILES_LISTED ? ", ..." : "");
    return mk_arena_keep(a, &text).p;
}
