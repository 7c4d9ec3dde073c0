/* code_files.c - finds WebAssembly modules on the disk by their hashes, and keeps copies (code.h).
 */
#include "host/code/parts.h"
#include "host/code/withdrawn.h"

#include <internal/stored_files.h>
#include <mosaik/text.h>

#include <string.h>

#define FILES_SCANNED_MAX 64 /* modules in one folder, each of which is hashed */

struct code_search {
    struct host_io *io;
    const struct mk_id *hash;
    struct mk_buf found;
    struct mk_fault other; /* about the first file that was expected to have the hash */
    struct mk_arena arena;
};

bool code_is_module_path(const char *path)
{
    const char *dot = strrchr(path, '.');

    return dot != NULL && strcmp(dot, CODE_EXTENSION) == 0;
}

bool code_is_kept_name(const char *name)
{
    const char *end = name + strspn(name, "0123456789abcdef-");

    return end - name >= MK_ID_HEX - 1 &&
           (strcmp(end, CODE_EXTENSION) == 0 || strcmp(end, CODE_RECORD_EXTENSION) == 0 ||
            strcmp(end, CODE_WITHDRAWN_EXTENSION) == 0 || strcmp(end, CODE_HISTORY_EXTENSION) == 0);
}

const char *code_path(struct mk_arena *a, const char *beside, const struct mk_id *hash)
{
    const char *name = mk_arena_printf(a, CODE_FOLDER "/%s" CODE_EXTENSION, MK_HEX(hash));

    return mk_files_beside(a, beside, mk_str_of(name));
}

/* --- reading ---------------------------------------------------------------------------------- */

/* The user may have a file of the name CODE_FOLDER. */
static bool files_is_below_file(struct host_io *io, const char *path)
{
    struct mk_buf nothing = {0};
    struct mk_arena a = {0};
    const int rv = mk_files_read(io->files, &nothing, io_folder_of(&a, path), 0, 0, NULL);

    mk_buf_done(&nothing);
    mk_arena_done(&a);
    return rv == 0 || rv == MK_ELIMIT;
}

int code_read_file(struct host_io *io, struct mk_buf *out, const char *path,
                   struct mk_fault *reterr)
{
    const int rv = mk_files_read(io->files, out, path, 0, WASM_FILE_MAX, reterr);

    if (rv == MK_EINVALID)
        return mk_fault(reterr, rv, "%s is not a regular file", path);
    if (rv == MK_ELIMIT)
        return mk_fault(reterr, rv, "%s is larger than %u MiB, the limit of a module", path,
                        WASM_FILE_MAX >> 20);
    return rv == MK_EIO && files_is_below_file(io, path) ? MK_ENOTFOUND : rv;
}

/* --- searching -------------------------------------------------------------------------------- */

static bool files_try(struct code_search *s, const char *path)
{
    struct mk_fault why = {{0}};
    struct mk_id hash;
    int rv;

    mk_buf_clear(&s->found);
    rv = code_read_file(s->io, &s->found, path, &why);
    if (rv == 0) {
        hash = mk_hash(mk_buf_bytes(&s->found));
        if (mk_id_eq(&hash, s->hash))
            return true;
        mk_fault(&why, 0, "%s has another hash, %.16s: it was changed, or is another module", path,
                 MK_HEX(&hash));
    }
    if (rv != MK_ENOTFOUND && s->other.text[0] == '\0')
        s->other = why;
    return false;
}

static bool files_try_folder(struct code_search *s, const char *beside)
{
    const struct mk_files_entries all =
        mk_files_list(s->io->files, io_folder_of(&s->arena, beside), &s->arena);

    for (size_t i = 0, tried = 0; i < all.n && tried < FILES_SCANNED_MAX; i++) {
        if (!code_is_module_path(all.v[i].name))
            continue;
        if (files_try(s, mk_files_beside(&s->arena, beside, mk_str_of(all.v[i].name))))
            return true;
        tried++;
    }
    return false;
}

/* The store names a file by its hash and its size, and only the hash is known here. */
static bool files_try_store(struct code_search *s, const struct code_places *at)
{
    mk_buf_clear(&s->found);
    return at->loop != NULL &&
           mk_filestore_load_hash(at->loop, &s->found, &at->deployment, s->hash) == 0;
}

static bool files_search(struct code_search *s, const struct code_places *at)
{
    const char *const kept[] = {at->node_file, at->file};
    const char *const *given = at->io->modules;
    bool found = false;

    for (size_t i = 0; !found && i < at->io->n_modules; i++)
        found = files_try(s, given[i]) || files_try(s, code_path(&s->arena, given[i], s->hash));
    for (size_t i = 0; !found && i < MK_COUNT(kept); i++)
        found = kept[i] != NULL && files_try(s, code_path(&s->arena, kept[i], s->hash));
    found = found || files_try_store(s, at) || (at->file != NULL && files_try_folder(s, at->file));
    for (size_t i = 0; !found && i < at->io->n_modules; i++)
        found = files_try_folder(s, given[i]);
    return found;
}

static int files_explain(struct code_search *s, const struct code_places *at,
                         struct mk_fault *reterr)
{
    const char *home = at->file != NULL ? at->file : at->node_file;
    const char *other =
        s->other.text[0] != '\0' ? mk_arena_printf(&s->arena, " (%s)", s->other.text) : "";

    if (home == NULL)
        return mk_fault(
            reterr, MK_ENOTFOUND,
            "no file has the hash %s%s; name the module with --program NAME" CODE_EXTENSION,
            MK_HEX(s->hash), other);
    return mk_fault(reterr, MK_ENOTFOUND, "no file has the hash %s%s; put the module beside %s%s",
                    MK_HEX(s->hash), other, home,
                    s->other.text[0] != '\0' && at->node_file == NULL
                        ? ", or compose that again if you have rebuilt a module that has never run"
                        : "");
}

int code_find(struct mk_buf *out, const struct code_places *at, const struct mk_id *hash,
              struct mk_fault *reterr)
{
    struct code_search s = {at->io, hash};
    const int rv = files_search(&s, at) ? 0 : files_explain(&s, at, reterr);

    if (rv == 0)
        mk_buf_put(out, s.found.p, s.found.n);
    mk_buf_done(&s.found);
    mk_arena_done(&s.arena);
    return rv;
}

bool code_is_interpreter_of(const struct code_places *at, const struct mk_id *hash,
                            struct mk_ids modules)
{
    bool found = false;

    for (size_t i = modules.n; !found && i-- > 0;) {
        struct wasm_module *m = NULL;
        struct mk_buf bytes = {0};
        struct mk_fault unused;

        found = code_find(&bytes, at, &modules.v[i], &unused) == 0 &&
                wasm_module_read(&m, mk_buf_bytes(&bytes), &unused) == 0 &&
                m->interpreter_id.size > 0 && mk_id_eq(&m->interpreter_id.hash, hash);
        wasm_module_release(m);
        mk_buf_done(&bytes);
    }
    return found;
}

/* --- keeping ---------------------------------------------------------------------------------- */

int code_keep(struct host_io *io, const char *beside, struct mk_bytes module,
              struct mk_fault *reterr)
{
    const struct mk_id hash = mk_hash(module);
    struct mk_arena a = {0};
    struct mk_buf kept = {0};
    const char *path = code_path(&a, beside, &hash);
    int rv = 0;

    if (code_read_file(io, &kept, path, NULL) != 0 || !mk_bytes_eq(mk_buf_bytes(&kept), module))
        rv = io_write(io, path, module, reterr);
    mk_buf_done(&kept);
    mk_arena_done(&a);
    return rv;
}

int code_keep_module(struct host_io *io, const char *beside, const struct wasm_module *m,
                     struct mk_fault *reterr)
{
    const int rv =
        m->interpreter != NULL ? code_keep(io, beside, m->interpreter->bytes, reterr) : 0;

    return rv != 0 ? rv : code_keep(io, beside, m->bytes, reterr);
}

int code_copy(const char *beside, const struct code_places *from, const struct mk_id *hash,
              struct mk_fault *reterr)
{
    struct wasm_module *m;
    const int rv = code_load(&m, from, hash, reterr);

    return rv != 0 ? rv : code_keep_module(from->io, beside, m, reterr);
}

int code_keep_chain(struct host_io *io, const char *beside, const struct coa_service *service,
                    struct mk_fault *reterr)
{
    struct wasm_module *const *chain;
    const size_t n = wasm_service_chain(service, &chain);
    int rv = 0;

    for (size_t i = 0; i < n && rv == 0; i++)
        rv = code_keep_module(io, beside, chain[i], reterr);
    return rv;
}

static int files_store_one(struct mk_env *loop, const struct mk_id *deployment,
                           const struct wasm_module *m)
{
    struct mk_buf stored = {0};
    const int rv = mk_filestore_load(loop, &stored, deployment, &m->id);

    mk_buf_done(&stored);
    return rv == 0 ? 0 : mk_filestore_save(loop, deployment, m->bytes);
}

int code_store_chain(struct mk_env *loop, const struct mk_id *deployment,
                     const struct coa_service *service, struct mk_fault *reterr)
{
    struct wasm_module *const *chain;
    const size_t n = wasm_service_chain(service, &chain);
    int rv = 0;

    for (size_t i = 0; i < n && rv == 0; i++) {
        rv = files_store_one(loop, deployment, chain[i]);
        if (rv == 0 && chain[i]->interpreter != NULL)
            rv = files_store_one(loop, deployment, chain[i]->interpreter);
    }
    return rv == 0 ? 0 : mk_fault(reterr, rv, "its module cannot be stored: %s", mk_strerror(rv));
}
