/* attest.c - from the keys of [attest] to a witness's options (credentials.h).
 *
 * The collateral's directory is read whole each time: it is small, and a file that was replaced
 * needs no other sign. A file that is no collateral is an error that the status shows; what was
 * good before stays. */
#include "credentials/credentials.h"
#include "disk.h"

#include <mosaik/files.h>
#include <mosaik/pins.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdlib.h>

#define FILES_MAX 256u
#define DOCUMENT_MAX (16u << 20)

/* The file as it is now, and the published measurements that it names. */
struct reading {
    struct coa_attest keys;
    struct mk_measurements *published;
    size_t n_published;
    struct mk_str warning; /* about the first entry that needs one */
    struct coa_node_file node;
};

static int attest_read_file(struct mk_env *loop, struct mk_bytes *ret, const char *path,
                            struct mk_arena *arena, struct mk_fault *reterr)
{
    return coa_disk_read(loop, ret, path, DOCUMENT_MAX, arena, reterr) == 0 ? 0 : MK_EINVALID;
}

/* --- measurements and policy ------------------------------------------------------------------ */

static int attest_read_measurements(struct mk_env *loop, struct mk_published **ret, size_t *ret_n,
                                    const char *path, struct mk_arena *arena,
                                    struct mk_fault *reterr)
{
    struct mk_bytes json;
    struct mk_fault why;
    int rv = attest_read_file(loop, &json, path, arena, reterr);

    if (rv == 0 && mk_published_parse(ret, ret_n, arena, json, &why) != 0)
        rv = mk_fault_from(reterr, MK_EINVALID, &why, "%s: %s", path, why.text);
    return rv;
}

static int attest_read_published(const struct credentials_attest *a, struct reading *io,
                                 struct mk_arena *arena, struct mk_fault *reterr)
{
    size_t most = io->keys.n_published * MK_PUBLISHED_MAX;
    int rv = 0;

    io->published = mk_arena_take(arena, (most + 1) * sizeof *io->published);
    for (size_t i = 0; rv == 0 && i < io->keys.n_published; i++) {
        const char *path = mk_files_beside(arena, a->file, io->keys.published[i]);
        struct mk_published *v = NULL;
        size_t n = 0;

        rv = attest_read_measurements(a->loop, &v, &n, path, arena, reterr);
        for (size_t k = 0; rv == 0 && k < n; k++) {
            const char *unpinned = mk_measurements_unpinned(&v[k].pins);

            if (v[k].any) /* what pins nothing shows no build */
                continue;
            io->published[io->n_published++] = v[k].pins;
            if (unpinned != NULL && io->warning.p == NULL)
                io->warning = mk_str_of(mk_arena_printf(arena, "%s: %s", path, unpinned));
        }
    }
    return rv;
}

static int attest_read_keys(const struct credentials_attest *a, struct reading *ret,
                            struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_bytes text;
    int rv = attest_read_file(a->loop, &text, a->file, arena, reterr);

    if (rv == 0)
        rv = a->of_node ? coa_node_file_parse(&ret->node, a->file, text, reterr)
                        : coa_attest_file_parse(&ret->keys, a->file, text, arena, reterr);
    if (rv != 0)
        return MK_EINVALID;
    if (a->of_node && ret->node.attest == NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: [attest] was removed; restart the node to apply that", a->file);
    if (a->of_node)
        ret->keys = *ret->node.attest;
    return attest_read_published(a, ret, arena, reterr);
}

/* --- collateral ------------------------------------------------------------------------------- */

/* A folder or a pipe would fail, and hide the files that are sorted behind it. */
static int attest_is_document(const struct dirent *e)
{
    return e->d_name[0] != '.' &&
           (e->d_type == DT_REG || e->d_type == DT_LNK || e->d_type == DT_UNKNOWN);
}

static int attest_put_file(const struct credentials_attest *a, struct mk_collateral_put *p,
                           const char *name, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    const char *path = mk_files_join(&arena, a->collateral, mk_str_of(name));
    struct mk_bytes document;
    int rv = attest_read_file(a->loop, &document, path, &arena, reterr);

    if (rv == 0)
        p->put(p, document);
    mk_arena_done(&arena);
    return rv;
}

static int attest_put_directory(const struct credentials_attest *a, struct mk_collateral_put *p,
                                struct mk_fault *reterr)
{
    struct dirent **v = NULL;
    int n = scandir(a->collateral, &v, attest_is_document, alphasort), rv = 0;

    if (n < 0)
        return mk_fault(reterr, MK_ENOTFOUND,
                        "%s: the directory cannot be read; check its path and permissions",
                        a->collateral);
    if (n > (int)FILES_MAX)
        rv = mk_fault(reterr, MK_ELIMIT, "%s: more than %u files", a->collateral, FILES_MAX);
    for (int i = 0; i < n; i++) {
        if (rv == 0)
            rv = attest_put_file(a, p, v[i]->d_name, reterr);
        free(v[i]); /* tidy: ok, the C library made them */
    }
    free(v); /* tidy: ok, the C library made it */
    return rv;
}

static int attest_reload(void *arg, struct mk_collateral_put *p, struct mk_fault *reterr)
{
    const struct credentials_attest *a = arg;
    struct mk_arena arena = {0};
    struct reading r = {0};
    int rv = attest_read_keys(a, &r, &arena, reterr);

    if (rv == 0)
        p->policy(p, &(struct mk_quote_policy){.statuses = r.keys.statuses}, r.published,
                  r.n_published);
    if (a->collateral != NULL && rv == 0)
        rv = attest_put_directory(a, p, reterr);
    else if (a->collateral != NULL)
        attest_put_directory(a, p, NULL); /* the first fault is told */
    coa_node_file_done(&r.node);
    mk_arena_done(&arena);
    return rv;
}

/* --- the emulator ----------------------------------------------------------------------------- */

/* The host sets this register, so the format of published measurements has no place for it. */
static int attest_read_config_id(struct mk_env *loop, struct mk_opt_b48 *ret, const char *path,
                                 struct mk_fault *reterr)
{
    struct mk_buf b = {0};
    int rv = mk_files_read(loop, &b, path, 0, sizeof ret->v, reterr);

    if (rv == 0 && mk_decode(&ret->v, &mk_b48_type, mk_buf_bytes(&b), NULL, NULL) != 0)
        rv = mk_fault(reterr, MK_EINVALID, "%s: expected 48 bytes", path);
    ret->some = rv == 0;
    mk_buf_done(&b);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

int credentials_emulator_measured(struct mk_env *loop, struct mk_measurements *ret, const char *dir,
                                  struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    const char *path = mk_files_join(&arena, dir, MK_STR("measured.json"));
    struct mk_published *v = NULL;
    size_t n = 0;
    int rv = attest_read_measurements(loop, &v, &n, path, &arena, reterr);

    if (rv == 0 && n == 1 && !v[0].any)
        *ret = v[0].pins;
    else if (rv == 0)
        rv = mk_fault(reterr, MK_EINVALID, "%s: expected the measurements of exactly one TD", path);
    if (rv == 0)
        rv = attest_read_config_id(loop, &ret->mr_config_id,
                                   mk_files_join(&arena, dir, MK_STR("mr_config_id")), reterr);
    mk_arena_done(&arena);
    return rv;
}

/* The seed is a secret like a peer's key, and kept like one. */
static int attest_open_emulator(struct credentials_attest *a, const char *dir,
                                struct mk_fault *reterr)
{
    const char *path = mk_files_join(&a->arena, dir, MK_STR("emulator.key"));
    struct mk_measurements measured;
    struct mk_key key = {0};
    int rv = credentials_key_read(a->loop, &key, path, reterr);

    a->options.source = MK_SOURCE_EMULATOR;
    if (rv == 0)
        rv = credentials_emulator_measured(a->loop, &measured, dir, reterr);
    if (rv == 0)
        rv = mk_emulator_new(&a->options.emulator, key.secret, &measured, reterr);
    mk_key_done(&key);
    return rv;
}

/* --- opening ---------------------------------------------------------------------------------- */

/* NULL for a key that was left out. */
static const char *attest_path(struct credentials_attest *a, struct mk_str stated)
{
    return stated.p != NULL ? mk_files_beside(&a->arena, a->file, stated) : NULL;
}

static int attest_configure(struct credentials_attest *a, const struct reading *r,
                            struct mk_fault *reterr)
{
    const struct coa_attest *keys = &r->keys;
    int rv = 0;

    a->collateral = attest_path(a, keys->collateral);
    a->options = (struct mk_witness_options){.tsm_dir = attest_path(a, keys->tsm),
                                             .verifies = true,
                                             .policy = {.statuses = keys->statuses},
                                             .published = r->published,
                                             .n_published = r->n_published,
                                             .load = attest_reload,
                                             .load_arg = a,
                                             .reload_ms = keys->reload_s * 1000};
    if (keys->fetch.p != NULL)
        a->options.fetch = mk_arena_str(&a->arena, keys->fetch).p;
    if (keys->root.p != NULL)
        rv = attest_read_file(a->loop, &a->options.root, attest_path(a, keys->root), &a->arena,
                              reterr);
    if (rv != 0 || keys->source.p == NULL)
        return rv;
    if (mk_str_is(keys->source, "emulator"))
        return attest_open_emulator(a, attest_path(a, keys->emulator), reterr);
    a->options.source = MK_SOURCE_TSM;
    return 0;
}

int credentials_attest_read(struct credentials_attest *a, struct mk_env *loop, const char *file,
                            bool of_node, struct mk_fault *reterr)
{
    static const bool is_unpinned = true;
    struct reading r = {0};
    int rv;

    *a = (struct credentials_attest){.loop = loop, .of_node = of_node};
    a->file = mk_arena_str(&a->arena, mk_str_of(file)).p;
    rv = attest_read_keys(a, &r, &a->arena, reterr);
    if (rv == 0)
        rv = attest_configure(a, &r, reterr);
    if (rv == 0 && r.warning.p != NULL)
        a->warnings = (struct coa_warnings){mk_arena_copy(&a->arena, &r.warning, sizeof r.warning),
                                            1, &is_unpinned};
    coa_node_file_done(&r.node);
    return rv;
}

void credentials_attest_done(struct credentials_attest *a)
{
    mk_emulator_free(a->options.emulator);
    mk_arena_done(&a->arena);
    *a = (struct credentials_attest){0};
}
