/* attest.c - see attest.h. */
#include "attest.h"

#include <mosaik/files.h>
#include <mosaik/loop.h>

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static int attest_make_directory(const char *path, struct mk_fault *reterr)
{
    if (mkdir_durably(path, 0700) == 0 || errno == EEXIST)
        return 0;
    return mk_fault(reterr, MK_EIO, "%s: %s", path, strerror(errno));
}

static const char *attest_path_in(struct mk_arena *arena, const char *dir, const char *name)
{
    return mk_files_join(arena, dir, mk_str_of(name));
}

static int attest_load_measured(const char *dir, struct mk_measurements *ret,
                                struct mk_fault *reterr)
{
    struct mk_env *loop = NULL;
    int rv = mk_loop_open(&loop, NULL, reterr);

    if (rv == 0)
        rv = credentials_emulator_measured(loop, ret, dir, reterr);
    mk_loop_free(loop);
    return rv;
}

static void attest_put_register(struct mk_buf *out, unsigned i, const struct mk_b48 *value)
{
    mk_buf_printf(out, "%s\n      \"%u\": { \"expected\": \"%s\" }", i > 0 ? "," : "", i,
                  MK_HEX(value));
}

static void attest_put_measured(struct mk_buf *out, const struct mk_measurements *m)
{
    const struct mk_opt_b48 *rtmrs[] = {&m->rtmr0, &m->rtmr1, &m->rtmr2, &m->rtmr3};

    mk_buf_put_str(out, "[\n  {\n    \"measurement_id\": \"tdx-emulator\",\n    "
                        "\"attestation_type\": \"dcap-tdx\",\n    \"measurements\": {");
    attest_put_register(out, 0, &m->mr_td);
    for (unsigned i = 0; i < 4; i++) {
        if (rtmrs[i]->some)
            attest_put_register(out, i + 1, &rtmrs[i]->v);
    }
    mk_buf_put_str(out, "\n    }\n  }\n]\n");
}

/* What an emulator measures when nobody says: no real image has it. */
static void attest_default_measured(struct mk_measurements *ret)
{
    struct mk_id h = mk_hash(MK_BYTES(MK_EMULATOR_NAME, sizeof MK_EMULATOR_NAME - 1));

    *ret = (struct mk_measurements){0};
    memset(ret->mr_td.b, 0xee, 16);
    memcpy(ret->mr_td.b + 16, h.b, 32);
}

static int attest_put_document(const char *dir, const char *name, const struct mk_buf *b,
                               struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    int rv = write_file(attest_path_in(&arena, dir, name), mk_buf_bytes(b), 0644, reterr);

    mk_arena_done(&arena);
    return rv;
}

static int attest_put_documents(const char *dir, struct mk_emulator *e,
                                const struct mk_measurements *m, uint64_t collateral_s,
                                struct mk_fault *reterr)
{
    uint64_t now = (uint64_t)time(NULL);
    struct mk_buf root = {0}, collateral = {0}, measured = {0}, toml = {0};
    int rv = mk_emulator_collateral(e, now - 60, now + collateral_s, &collateral, reterr);

    mk_emulator_root(e, &root);
    attest_put_measured(&measured, m);
    mk_buf_put_str(&toml,
                   "# The TDX emulator: it proves nothing.\nsource = \"emulator\"\nemulator = "
                   "\".\"\nroot = \"root.pem\"\ncollateral = \"collateral\"\n");
    if (rv == 0)
        rv = attest_put_document(dir, "root.pem", &root, reterr);
    if (rv == 0)
        rv = attest_put_document(dir, "collateral/emulator.json", &collateral, reterr);
    if (rv == 0)
        rv = attest_put_document(dir, "measured.json", &measured, reterr);
    mk_buf_clear(&measured);
    mk_encode(&measured, &mk_b48_type, &m->mr_config_id.v);
    if (rv == 0)
        rv = attest_put_document(dir, "mr_config_id", &measured, reterr);
    if (rv == 0)
        rv = attest_put_document(dir, "attest.toml", &toml, reterr);
    mk_buf_done(&root);
    mk_buf_done(&collateral);
    mk_buf_done(&measured);
    mk_buf_done(&toml);
    return rv;
}

bool emulator_is_there(const char *dir)
{
    struct mk_arena arena = {0};
    bool there = path_exists(attest_path_in(&arena, dir, "attest.toml"));

    mk_arena_done(&arena);
    return there;
}

int emulator_lay_out(const char *dir, const struct mk_measurements *measured, uint64_t collateral_s,
                     struct mk_measurements *ret_measured, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    const char *key_path = attest_path_in(&arena, dir, "emulator.key");
    struct mk_emulator *e = NULL;
    struct mk_key key = {0};
    int rv = attest_make_directory(dir, reterr);

    if (rv == 0)
        rv = attest_make_directory(attest_path_in(&arena, dir, "collateral"), reterr);
    if (rv == 0 && !path_exists(key_path))
        rv = make_key(&key, key_path, reterr);
    else if (rv == 0)
        rv = load_key(&key, key_path, reterr);
    if (measured != NULL)
        *ret_measured = *measured;
    else if (rv == 0 && !path_exists(attest_path_in(&arena, dir, "measured.json")))
        attest_default_measured(ret_measured);
    else if (rv == 0)
        rv = attest_load_measured(dir, ret_measured, reterr);
    if (rv == 0)
        rv = mk_emulator_new(&e, key.secret, ret_measured, reterr);
    if (rv == 0)
        rv = attest_put_documents(dir, e, ret_measured, collateral_s, reterr);
    mk_emulator_free(e);
    mk_key_done(&key);
    mk_arena_done(&arena);
    return rv;
}
