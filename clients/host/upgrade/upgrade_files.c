/* upgrade_files.c - see upgrade.h. A file's mark is the empty file <hash>.proposed. It is written
 * first and deleted last, so that a crash leaves no proposed file without one. */
#include "host/upgrade/upgrade.h"
#include "host/deleting.h"

#include "wasm/rollback.h"

#include <internal/assert.h>
#include <mosaik/text.h>

#include <string.h>

#define PROPOSED_SUFFIX ".proposed"

static int proposed_link(struct wasm_module *m, const struct code_places *at,
                         struct mk_fault *reterr)
{
    struct wasm_module *interpreter = NULL;
    struct mk_buf file = {0};
    int rv = code_find(&file, at, &m->interpreter_id.hash, reterr);

    if (rv == 0)
        rv = wasm_interpreter_read(&interpreter, mk_buf_bytes(&file), reterr);
    if (rv == 0)
        rv = wasm_module_link(m, interpreter, reterr);
    wasm_module_release(interpreter);
    mk_buf_done(&file);
    return rv;
}

int upgrade_load(struct wasm_module **ret, const struct code_places *at, const struct mk_id *hash,
                 bool linked, struct mk_fault *reterr)
{
    struct wasm_module *m = NULL;
    struct mk_buf file = {0};
    int rv = code_find(&file, at, hash, reterr);

    if (rv == 0)
        rv = wasm_module_read(&m, mk_buf_bytes(&file), reterr);
    mk_buf_done(&file);
    if (rv == 0 && linked && m->interpreter_id.size > 0)
        rv = proposed_link(m, at, reterr);
    if (rv == 0)
        *ret = m;
    else
        wasm_module_release(m);
    return rv;
}

static const char *proposed_mark(struct mk_arena *a, const char *config, const struct mk_id *hash)
{
    return mk_files_beside(
        a, config, mk_str_of(mk_arena_printf(a, CODE_FOLDER "/%s" PROPOSED_SUFFIX, MK_HEX(hash))));
}

int upgrade_keep_proposed(struct host_io *io, const char *config, struct mk_bytes file,
                          struct mk_fault *reterr)
{
    const struct mk_id hash = mk_hash(file);
    struct mk_arena a = {0};
    int rv = 0;

    if (file.n == 0)
        return 0;
    if (!io_has(io, code_path(&a, config, &hash)))
        rv = io_write(io, proposed_mark(&a, config, &hash), MK_BYTES("", 0), reterr);
    mk_arena_done(&a);
    return rv != 0 ? rv : code_keep(io, config, file, reterr);
}

/* --- deleting --------------------------------------------------------------------------------- */

static bool proposed_is_mark(const char *name)
{
    return strlen(name) == MK_ID_HEX - 1 + strlen(PROPOSED_SUFFIX) &&
           strcmp(name + MK_ID_HEX - 1, PROPOSED_SUFFIX) == 0;
}

/* The marks of code_offer(), for any deployment. */
static void proposed_remove_offers(struct host_io *io, const char *config, const struct mk_id *hash,
                                   struct mk_arena *a)
{
    const char *folder = mk_files_beside(a, config, MK_STR(CODE_FOLDER));
    const char *ending = mk_arena_printf(a, "-%s.offered", MK_HEX(hash));
    const struct mk_files_entries all = mk_files_list(io->files, folder, a);

    for (size_t i = 0; i < all.n; i++) {
        if (strstr(all.v[i].name, ending) != NULL)
            mk_files_remove(io->files, mk_files_join(a, folder, mk_str_of(all.v[i].name)), 0);
    }
}

static bool proposed_is_needed_by(const struct code_places *at, const struct mk_id *hash,
                                  struct mk_ids modules)
{
    return mk_id_among(hash, modules.v, modules.n) || code_is_interpreter_of(at, hash, modules);
}

static void proposed_remove(struct host_io *io, const char *config, const struct mk_id *hash,
                            const struct deleting_module *f, struct mk_arena *a)
{
    MK_ASSERT(deleting_check_module(f) == DELETING_SAFE);
    proposed_remove_offers(io, config, hash, a);
    mk_files_remove(io->files, code_path(a, config, hash), 0);
}

static void proposed_sweep_one(struct host_io *io, const char *config, const struct mk_id *hash,
                               const struct upgrade_needs *needs)
{
    const struct code_places at = {io, .node_file = config};
    struct deleting_module f = {.is_in_force = proposed_is_needed_by(&at, hash, needs->in_force),
                                .knows_all = needs->is_complete};
    enum deleting_verdict verdict;
    struct mk_arena a = {0};

    f.is_wanted = !f.is_in_force && proposed_is_needed_by(&at, hash, needs->wanted);
    verdict = deleting_check_module(&f);
    if (verdict == DELETING_SAFE)
        proposed_remove(io, config, hash, &f, &a);
    if (verdict == DELETING_SAFE || verdict == DELETING_IN_FORCE)
        mk_files_remove(io->files, proposed_mark(&a, config, hash), 0);
    mk_arena_done(&a);
}

void upgrade_sweep(struct host_io *io, const char *config, const struct upgrade_needs *needs)
{
    struct mk_arena a = {0};
    const struct mk_files_entries all =
        mk_files_list(io->files, mk_files_beside(&a, config, MK_STR(CODE_FOLDER)), &a);

    for (size_t i = 0; i < all.n; i++) {
        struct mk_id hash;

        if (proposed_is_mark(all.v[i].name) &&
            mk_id_unhex(&hash, (struct mk_str){all.v[i].name, MK_ID_HEX - 1}) == 0)
            proposed_sweep_one(io, config, &hash, needs);
    }
    mk_arena_done(&a);
}

/* --- what may follow -------------------------------------------------------------------------- */

int upgrade_check_fit(const struct wasm_module *older, const struct wasm_module *newer,
                      struct mk_ids history, struct mk_fault *reterr)
{
    const struct wasm_definition *was = &older->manifest.definition;
    const struct wasm_definition *is = &newer->manifest.definition;
    const struct wasm_origin origin = wasm_origin_of(newer);

    if (wasm_is_rollback(newer) && !mk_id_among(&origin.hash, history.v, history.n))
        return mk_fault(reterr, MK_EINVALID,
                        "it is a rollback to the module %.16s, which this organism has never run",
                        MK_HEX(&origin.hash));
    if (mk_str_eq(was->type, is->type) && is->revision == was->revision)
        return mk_fault(reterr, MK_EINVALID,
                        "its revision %u is taken by the module in force, %.16s; raise `revision` "
                        "to %u, and build it again",
                        is->revision, MK_HEX(&older->id.hash), was->revision + 1u);
    return wasm_module_follows(older, newer, reterr);
}
