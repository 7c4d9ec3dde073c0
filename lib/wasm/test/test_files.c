/* test_files.c - which modules a host accepts, how they are built, and the cache of their code. */
#include "unit.h"
#include "wasm_bed.h"

#include "wasm/cache.h"

#include <mosaik/files.h>
#include <mosaik/text.h>

#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define C(n) "(i32.const " #n ")"
#define RULE "(func (export \"rule\") (param i32 i32))"

static struct mk_arena arena;

static void unsafe_declarations_are_refused_without_the_engine(void **state)
{
    static const char *const cases[][2] = {
        {"(import \"wasi_snapshot_preview1\" \"fd_write\" (func)) (memory 1)" RULE,
         "imports wasi_snapshot_preview1.fd_write, which"},
        {"(import \"coalition\" \"\\1b[2J\" (func)) (memory 1)" RULE, "coalition.\\u{1b}"},
        {"(import \"coalition\" \"get\" (func (param i32))) (memory 1)" RULE, "another signature"},
        {"(import \"env\" \"memory\" (memory 1))" RULE, "no other module may"},
        {"(memory 1) (func (export \"rule\") (param i32 i32 i32))", "export rule must be"},
        {"(memory 1) (func (export \"rule\") (param i32 funcref))", "export rule must be"},
        {"(memory (export \"rule\") 1)", "export rule must be"},
        {"(memory 1)", "does not export rule"},
        {"(memory 1) (func $f) (start $f)" RULE, "start function"},
        {"(memory 1) (memory 1)" RULE, "one memory"},
        {"(memory i64 1)" RULE, "one memory"},
        {"(memory 1 1 shared)" RULE, "one memory"},
        {"(memory 33)" RULE, "over its limit of 2 MiB"},
        {"(memory 1) (table 100001 funcref)" RULE, "4 tables of"},
        {"(memory 1) (data " C(65535) "\"ab\")" RULE, "outside of its memory"},
        {"(memory 1) (data " C(-1) "\"ab\")" RULE, "malformed"},
        {"(memory 1) (tag)" RULE, "unknown or misplaced"},
    };
    const struct wasm_manifest manifest = bed_manifest();

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        struct wasm_module *m;

        assert_int_not_equal(
            bed_seal(&m, mk_arena_printf(&arena, "(module %s)", cases[i][0]), &manifest), 0);
        if (i == 1)
            assert_null(strchr(bed_fault.text, 0x1b));
        else
            BED_SAYS(cases[i][1]);
    }
}

static void later_features_do_not_compile(void **state)
{
    static const char *const bodies[] = {
        "(drop (v128.const i64x2 0 0))",
        "(drop (i32.atomic.load " C(0) "))",
        "(return_call $rule " C(0) C(0) ")",
        "(drop (ref.null extern))",
        "(drop (ref.i31 " C(0) "))",
        "(try_table)",
        "(drop)",
    };
    const struct wasm_manifest manifest = bed_manifest();

    (void)state;
    for (size_t i = 0; i < MK_COUNT(bodies); i++) {
        struct wasm_module *m = NULL;

        assert_int_equal(bed_seal(&m, bed_text(NULL, bodies[i]), &manifest), 0);
        assert_int_equal(wasm_prepare(m, &bed_fault), MK_EMALFORMED);
        BED_SAYS("not valid WebAssembly 2.0");
        wasm_module_release(m);
    }
}

static int seal_branch_table(const char *before, unsigned targets)
{
    const struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    struct mk_buf text = {0};
    int rv;

    mk_buf_printf(&text,
                  "(module (memory (export \"memory\") 1) (table 1 funcref) (elem func) "
                  "(func (export \"rule\") (param i32 i32) unreachable %s br_table",
                  before);
    for (unsigned i = 0; i <= targets; i++)
        mk_buf_put_str(&text, " 0");
    mk_buf_put_str(&text, "))");
    rv = bed_seal(&m, mk_buf_text(&text), &manifest);
    wasm_module_release(m);
    mk_buf_done(&text);
    return rv;
}

static void branch_tables_have_one_limit_on_every_engine(void **state)
{
    static const char *const before[] = {"",
                                         "table.set 0",
                                         "table.copy",
                                         "table.init 0",
                                         "elem.drop 0",
                                         "table.grow 0",
                                         "table.fill 0",
                                         "ref.null extern) (func"};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(before); i++) {
        assert_int_equal(seal_branch_table(before[i], 65520), 0);
        assert_int_equal(seal_branch_table(before[i], 65521), MK_ELIMIT);
    }
    assert_int_equal(seal_branch_table("ref.null extern", 65521), MK_ELIMIT);
}

static void manifests_are_checked(void **state)
{
    struct wasm_manifest cases[6];
    struct wasm_module *m;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++)
        cases[i] = bed_manifest();
    cases[0].abi = WASM_ABI_NEWEST + 1;
    cases[1].limits.fuel = WASM_FUEL_MAX + 1;
    cases[2].limits.memory_mib = WASM_MEMORY_MIB_MAX + 1;
    cases[3].definition.about = MK_STR("harmless\nfuel: 1");
    cases[4].definition.content = MK_STR("Content{type:u8}");
    cases[5].interpreter = (struct wasm_opt_file){true, {.size = 1}};
    for (size_t i = 0; i < MK_COUNT(cases); i++)
        assert_int_not_equal(bed_seal(&m, bed_text(NULL, ""), &cases[i]), 0);
}

static void a_changed_byte_is_refused_or_gives_another_id(void **state)
{
    const struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    uint8_t *bytes;

    (void)state;
    assert_int_equal(bed_seal(&m, "(module (memory 1)" RULE ")", &manifest), 0);
    bytes = mk_arena_copy(&arena, m->bytes.p, m->bytes.n);
    for (size_t i = 0; i < m->bytes.n; i++) {
        struct wasm_module *other = NULL;

        assert_int_not_equal(wasm_module_read(&other, MK_BYTES(bytes, i), NULL), 0);
        bytes[i] ^= 1;
        if (wasm_module_read(&other, MK_BYTES(bytes, m->bytes.n), NULL) == 0)
            assert_false(mk_id_eq(&other->id.hash, &m->id.hash));
        bytes[i] ^= 1;
        wasm_module_release(other);
    }
    wasm_module_release(m);
}

static int files_follows(const struct wasm_manifest *older, const struct wasm_manifest *newer)
{
    struct wasm_module *a = NULL, *b = NULL;
    int rv;

    assert_int_equal(bed_seal(&a, "(module (memory 1)" RULE ")", older), 0);
    assert_int_equal(bed_seal(&b, "(module (memory 1)" RULE ")", newer), 0);
    rv = wasm_module_follows(a, b, &bed_fault);
    wasm_module_release(a);
    wasm_module_release(b);
    return rv;
}

static void a_later_module_may_only_append(void **state)
{
    struct wasm_surface surfaces[] = {{MK_STR("m"), MK_STR("u8>V{a:u8}")},
                                      {MK_STR("m"), MK_STR("u8>V{a:u8,b@1:?u8}")},
                                      {MK_STR("more"), MK_STR("u8"), .since = 2}};
    struct wasm_manifest older = bed_manifest(), newer;

    (void)state;
    older.definition.surfaces = (struct wasm_surfaces){surfaces, 1};
    older.definition.content = MK_STR("C{a:u8}");
    older.definition.defaults = MK_STR("{\"a\":1}");
    assert_int_equal(files_follows(&older, &older), MK_EINVALID);
    newer = older;
    newer.definition.revision = 2;
    newer.definition.surfaces = (struct wasm_surfaces){surfaces + 1, 2};
    newer.definition.content = MK_STR("C{a:u8,b:?u8}");
    newer.definition.n_added = 1;
    assert_int_equal(files_follows(&older, &newer), 0);
    newer.definition.commands.n--;
    assert_int_equal(files_follows(&older, &newer), MK_EINVALID);
    BED_SAYS("the command Try");
    surfaces[2].since = 0;
    assert_int_equal(files_follows(&older, &newer), MK_EINVALID);
    BED_SAYS("more, so that needs `since = 2`");
    surfaces[1].layout = MK_STR("u8>V{a:u16}");
    assert_int_equal(files_follows(&older, &newer), MK_EINVALID);
    BED_SAYS("the map or stream m ");
    BED_SAYS("`a:u8}` became `a:u16}`");
    newer.definition.defaults = MK_STR("{\"a\":2}");
    assert_int_equal(files_follows(&older, &newer), MK_EINVALID);
    BED_SAYS("default a ");
}

/* --- building --------------------------------------------------------------------------------- */

#define DESCRIBE                                                                                 \
    "(data " C(100) "\"bedu8>u8PutTry\") (func (export \"describe\")"                            \
                    "(call $define_organism " C(100) C(3) C(0) C(0)                              \
                        C(0) ")"                                                                 \
                             "(call $define_surface " C(100) C(3) C(103) C(5) C(0)               \
                                 C(0) ")"                                                        \
                                      "(call $define_command " C(108) C(3) C(0) C(0) C(103) C(2) \
                                          C(0) ")"                                               \
                                               "(call $define_command " C(111) C(3) C(0) C(0)    \
                                                   C(103) C(2) C(0) "))"

static void describe_becomes_the_manifest(void **state)
{
    const struct wasm_build b = {.language = "wat", .compiler = "none"};
    struct mk_buf code = {0}, sealed = {0};
    struct wasm_module *m = NULL;
    struct coa_test *t;

    (void)state;
    bed_assemble(&code, bed_text("(memory 1) (data $p \"\\07\")" DESCRIBE,
                                 "(memory.init $p " C(0) C(0) C(1) ") (data.drop $p)"));
    assert_int_equal(wasm_build_module(&sealed, mk_buf_bytes(&code), &b, &bed_fault), 0);
    assert_int_equal(wasm_module_read(&m, mk_buf_bytes(&sealed), NULL), 0);
    assert_string_equal(m->manifest.definition.commands.v[1].name.p, "Try");
    assert_int_equal(m->manifest.limits.fuel, WASM_FUEL_DEFAULT);
    t = bed_start(m);
    assert_int_equal(bed_run(t, BED_TRY), 7);
    assert_int_equal(bed_run(t, BED_TRY), 7);
    bed_close(t);

    mk_buf_clear(&code);
    bed_assemble(&code,
                 bed_text("(memory 1) (func (export \"describe\") (call $define_driver))", ""));
    assert_int_equal(wasm_build_module(&sealed, mk_buf_bytes(&code), &b, &bed_fault), MK_EINVALID);
    BED_SAYS("no driver");
    mk_buf_done(&code);
    mk_buf_done(&sealed);
}

static bool files_program(void *arg, struct mk_buf *out, struct mk_str name)
{
    mk_buf_put(out, arg, 1);
    return mk_str_is(name, "bed");
}

/* It loads one byte over its own data, and into memory that it has grown. */
static void images_share_an_interpreter(void **state)
{
    struct wasm_module *interpreter = NULL;
    struct coa_test *replicas[2];
    struct mk_buf code = {0};

    (void)state;
    bed_assemble(
        &code,
        bed_text("(import \"env\" \"memory\" (memory 1)) (data " C(
                     200) "\"\\63\")" DESCRIBE
                          "(func (export \"initialize\") (drop (memory.grow " C(
                              9) "))"
                                 "(drop (call $build_file " C(100)
                                     C(3) "))"
                                          "(drop (call $read " C(3) C(200) C(
                                              1) ")) (drop (call $read " C(3) C(600000) C(1) ")))",
                 "(i32.store8 " C(0) "(i32.add (memory.grow " C(1) ") (i32.add (i32.load8_u " C(
                     200) ") (i32.load8_u " C(600000) "))))"
                                                      "(i32.store8 " C(600000) C(0) ")"));
    assert_int_equal(wasm_interpreter_read(&interpreter, mk_buf_bytes(&code), &bed_fault), 0);
    for (uint8_t program = 1; program <= 2; program++) {
        const struct wasm_build b = {
            .language = "wat", .compiler = "none", .file = files_program, .arg = &program};
        struct wasm_module *m = NULL;

        mk_buf_clear(&code);
        assert_int_equal(wasm_build_image(&code, interpreter, &b, &bed_fault), 0);
        assert_int_equal(wasm_module_read(&m, mk_buf_bytes(&code), NULL), 0);
        assert_int_equal(wasm_prepare(m, NULL), MK_ENOTFOUND);
        assert_int_equal(wasm_module_link(m, m, NULL), MK_EINVALID);
        assert_int_equal(wasm_module_link(m, interpreter, NULL), 0);
        assert_true(wasm_is_prepared(m));
        replicas[program - 1] = bed_start(m);
    }
    wasm_module_release(interpreter);
    for (int i = 0; i < 4; i++)
        assert_int_equal(bed_run(replicas[i % 2], BED_TRY), 12 + i % 2 * 2);
    bed_close(replicas[0]);
    bed_close(replicas[1]);
    mk_buf_done(&code);
}

/* --- the cache and the engine ----------------------------------------------------------------- */

static const char *files_use_cache(const char *name)
{
    const char *path = mk_arena_printf(&arena, "%s/%s", bed_cache(), name);

    setenv("COALITION_CODE_CACHE", path, 1);
    return path;
}

static bool files_needs_compiling(void)
{
    const struct wasm_manifest manifest = bed_manifest();
    struct wasm_preparation *p;
    struct wasm_module *m = NULL;
    bool compiles;

    assert_int_equal(bed_seal(&m, "(module (memory 1)" RULE ")", &manifest), 0);
    p = wasm_prepare_begin(m);
    compiles = !wasm_is_prepared(m);
    assert_int_equal(wasm_prepare(m, &bed_fault), 0);
    wasm_prepare_end(p);
    wasm_module_release(m);
    return compiles;
}

static void files_copy(const char *from, const char *to, bool damages)
{
    const int fd = open(from, O_RDONLY | O_CLOEXEC);
    struct mk_buf bytes = {0};

    assert_true(wasm_read_descriptor(&bytes, fd, SIZE_MAX));
    close(fd);
    bytes.p[bytes.n / 2] ^= damages;
    assert_int_equal(mk_files_store(to, 0, 0600, mk_buf_bytes(&bytes), NULL), 0);
    mk_buf_done(&bytes);
}

static void only_this_users_own_entries_are_loaded(void **state)
{
    const char *own = files_use_cache("own"), *copy;
    glob_t files = {0};

    (void)state;
    assert_true(files_needs_compiling());
    assert_false(files_needs_compiling());
    assert_int_equal(glob(mk_arena_printf(&arena, "%s/*.code", own), 0, NULL, &files), 0);
    files_copy(files.gl_pathv[0], files.gl_pathv[0], /* damages= */ true);
    assert_true(files_needs_compiling());
    assert_false(files_needs_compiling());
    globfree(&files);

    copy = files_use_cache("copy");
    assert_int_equal(mkdir(copy, 0700), 0);
    assert_int_equal(glob(mk_arena_printf(&arena, "%s/[!l]*", own), 0, NULL, &files), 0);
    assert_true(files.gl_pathc >= 2); /* with the key */
    for (size_t i = 0; i < files.gl_pathc; i++)
        files_copy(files.gl_pathv[i],
                   mk_arena_printf(&arena, "%s%s", copy, strrchr(files.gl_pathv[i], '/')), false);
    assert_true(files_needs_compiling());
    globfree(&files);
}

static void old_entries_make_room(void **state)
{
    const char *old = mk_arena_printf(&arena, "%s/%064d.code", files_use_cache("full"), 0);
    int fd;

    (void)state;
    assert_int_equal(mkdir(files_use_cache("full"), 0700), 0);
    fd = open(old, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(ftruncate(fd, 1 << 30), 0);
    close(fd);
    assert_true(files_needs_compiling());
    assert_int_not_equal(access(old, F_OK), 0);
    assert_false(files_needs_compiling());
}

/* The compiler gets no more than the process that starts it. */
static void files_expect_limit(struct wasm_module *m, int resource, struct rlimit limit,
                               const char *says)
{
    const pid_t child = fork();
    int status = -1;

    if (child == 0) {
        setrlimit(resource, &limit);
        _exit(wasm_prepare(m, &bed_fault) != MK_ELIMIT || strstr(bed_fault.text, says) == NULL);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

/* It has 50,000 loops, one inside another. */
static void a_slow_compilation_is_ended(void **state)
{
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_preparation *p;
    struct wasm_module *m = NULL;
    struct mk_buf body = {0};

    (void)state;
    for (unsigned i = 0; i < 100000; i++)
        mk_buf_put_str(&body, i < 50000 ? "loop " : "local.get $kind br_if 0 end ");
    assert_int_equal(bed_seal(&m, bed_text(NULL, mk_buf_text(&body)), &manifest), 0);
    p = wasm_prepare_begin(m);
    assert_int_equal(wasm_prepare_poll(p, NULL), WASM_PREPARING);
    wasm_prepare_end(p);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
    files_expect_limit(m, RLIMIT_CPU, (struct rlimit){1, 100}, "1 s of CPU");
#ifdef __linux__ /* elsewhere this limit may be that of the address space */
    files_expect_limit(m, RLIMIT_RSS, (struct rlimit){8u << 20, 8u << 20}, "over 8 MiB of memory");
#endif
    wasm_module_release(m);
    mk_buf_done(&body);
}

/* It comes first, since a process keeps the engine once it has loaded it. */
static void a_missing_or_wrong_engine_says_what_to_install(void **state)
{
    static const char *const cases[][2] = {
        {"/nonexistent/libwasmtime.so", "pip install 'wasmtime==48.*'"},
        {"libwasmtime.so", "absolute path"}};
    const char *real = mk_arena_printf(&arena, "%s", getenv("COALITION_WASMTIME"));

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        setenv("COALITION_WASMTIME", cases[i][0], 1);
        assert_int_equal(wasm_engine_load(NULL, &bed_fault), MK_ENOTSUP);
        BED_SAYS(cases[i][1]);
    }
    unsetenv("COALITION_WASMTIME");
    wasm_engine_set_library(real);
    assert_int_equal(wasm_engine_load(NULL, &bed_fault), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_or_wrong_engine_says_what_to_install),
        cmocka_unit_test(unsafe_declarations_are_refused_without_the_engine),
        cmocka_unit_test(later_features_do_not_compile),
        cmocka_unit_test(branch_tables_have_one_limit_on_every_engine),
        cmocka_unit_test(manifests_are_checked),
        cmocka_unit_test(a_changed_byte_is_refused_or_gives_another_id),
        cmocka_unit_test(a_later_module_may_only_append),
        cmocka_unit_test(describe_becomes_the_manifest),
        cmocka_unit_test(images_share_an_interpreter),
        cmocka_unit_test(only_this_users_own_entries_are_loaded),
        cmocka_unit_test(old_entries_make_room),
        cmocka_unit_test(a_slow_compilation_is_ended),
    };

    return bed_begin() ? cmocka_run_group_tests(tests, NULL, NULL) : 0;
}
