/* wasm_bed.c - see wasm_bed.h. */
#include "wasm_bed.h"

#include "unit.h"

#include "wasm/host.h"

#include <ftw.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

struct mk_fault bed_fault;
static char bed_folder[] = "/tmp/coalition-wasm-XXXXXX";

static int bed_remove_one(const char *path, const struct stat *st, int kind, struct FTW *walk)
{
    (void)st;
    (void)kind;
    (void)walk;
    return remove(path);
}

static void bed_remove(void)
{
    (void)nftw(bed_folder, bed_remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

bool bed_find_engine(void)
{
    glob_t installed = {0};

    if (glob(WASM_BED_ROOT "/build-deps/outside/wasmtime/wasmtime/*/_libwasmtime.*", 0, NULL,
             &installed) == 0)
        setenv("COALITION_WASMTIME", installed.gl_pathv[0], 0);
    globfree(&installed);
    if (getenv("COALITION_WASMTIME") == NULL || mkdtemp(bed_folder) == NULL)
        return false;
    (void)atexit(bed_remove);
    setenv("COALITION_CODE_CACHE", bed_folder, 1);
    return true;
}

bool bed_begin(void)
{
    if (bed_find_engine())
        return true;
    puts("1..0 # SKIP needs Wasmtime: tools/outside install wasmtime");
    return false;
}

const char *bed_cache(void)
{
    return bed_folder;
}

struct wasm_manifest bed_manifest(void)
{
    static const struct wasm_surface surfaces[] = {
        {MK_STR_INIT("plain"), MK_STR_INIT("u8>u8")},
        {MK_STR_INIT("sorted"), MK_STR_INIT("u64>u8"), true},
        {MK_STR_INIT("items"), MK_STR_INIT("bytes")}};
    static const struct wasm_handler handlers[] = {
        {MK_STR_INIT("Put"), .answer = MK_STR_INIT("u8")},
        {MK_STR_INIT("Try"), .answer = MK_STR_INIT("u8")}};

    return (struct wasm_manifest){WASM_ABI_VERSION,
                                  {MK_STR("bed"), .surfaces = {surfaces, MK_COUNT(surfaces)},
                                   .commands = {handlers, 2}, .queries = {handlers, 2}},
                                  {10 * WASM_FUEL_MIN, 2, WASM_STATE_MIB_DEFAULT},
                                  MK_STR("wat"),
                                  MK_STR("none")};
}

static void bed_put_import(struct mk_buf *out, const struct wasm_import *import)
{
    const struct wasm_signature s = wasm_import_signature(import);

    mk_buf_printf(out, "(import \"coalition\" \"%s\" (func $%s (param", import->name, import->name);
    for (size_t i = 0; i < s.n; i++)
        mk_buf_put_str(out, s.parameters[i] == WASM_I64 ? " i64" : " i32");
    mk_buf_printf(out, ") (result %s)))\n",
                  s.result == 0          ? ""
                  : s.result == WASM_I64 ? "i64"
                                         : "i32");
}

const char *bed_text(const char *more, const char *body)
{
    static struct mk_buf text;

    mk_buf_clear(&text);
    mk_buf_put_str(&text, "(module\n");
    for (size_t i = 0; wasm_import_at(i) != NULL; i++)
        bed_put_import(&text, wasm_import_at(i));
    mk_buf_printf(
        &text,
        "%s (func $rule (export \"rule\") (param $kind i32) (param $index i32)"
        " (local $i i32)"
        " (if (i32.eqz (i32.or (local.get $kind) (local.get $index))) (then"
        "  (i32.store16 (i32.const 0) (i32.const 1))"
        "  (call $set (i32.const 0) (i32.const 1) (i32.const 1) (i32.const 0) (i32.const 1))))"
        " (if (i32.or (local.get $index) (i32.eq (local.get $kind) (i32.const 4))) (then %s))"
        " (if (i32.lt_u (local.get $kind) (i32.const 2))"
        "  (then (call $answer (i32.const 0) (i32.const 1))))))",
        more != NULL ? more : "(memory 1)", body);
    return mk_buf_text(&text);
}

void bed_assemble(struct mk_buf *out, const char *text)
{
    if (wasm_from_text(out, mk_str_of(text), &bed_fault) != 0)
        fail_msg("%s", bed_fault.text);
}

int bed_seal(struct wasm_module **ret, const char *text, const struct wasm_manifest *manifest)
{
    struct mk_buf code = {0}, sealed = {0};
    int rv;

    bed_assemble(&code, text);
    rv = wasm_seal(&sealed, mk_buf_bytes(&code), manifest, &bed_fault);
    if (rv == 0)
        assert_int_equal(wasm_module_read(ret, mk_buf_bytes(&sealed), NULL), 0);
    mk_buf_done(&code);
    mk_buf_done(&sealed);
    return rv;
}

struct coa_test *bed_start(struct wasm_module *m)
{
    static const max_align_t no_content;
    const struct coa_service *service = NULL;
    struct coa_test *t;

    if (wasm_service_new(&service, &m, 1, &bed_fault) != 0 ||
        wasm_service_prepare(service, &bed_fault) != 0)
        fail_msg("%s", bed_fault.text);
    wasm_module_release(m);
    t = organism_test_new(organism_of(service), &no_content);
    bed_fault.text[0] = '\0';
    (void)coa_test_advance(t, COA_TEST_START_MS, &bed_fault);
    return t;
}

struct coa_test *bed_open(const char *more, const char *body)
{
    const struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;

    if (bed_seal(&m, bed_text(more, body), &manifest) != 0)
        fail_msg("%s", bed_fault.text);
    return bed_start(m);
}

void bed_close(struct coa_test *t)
{
    const struct coa_service *service = &t->organism->service;

    coa_test_close(t);
    wasm_service_free(service);
}

int bed_run(struct coa_test *t, unsigned command)
{
    uint8_t answer = 0;
    const int rv = coa_test_execute(t, &answer, "alice", command, NULL, &bed_fault);

    return rv != 0 ? rv : answer;
}
