/* wasm_file.c - a stranger's WebAssembly module and its manifest, as read without the engine. */
#include "targets.h"

#include "wasm/loaded.h"

/* It imports get(), and has a table, a page, rule() and two data segments. */
static const char file_code[] = "\0asm\1\0\0\0"
                                "\1\15\2\x60\3\x7f\x7f\x7f\1\x7f\x60\2\x7f\x7f\0"
                                "\2\21\1\11coalition\3get\0\0"
                                "\3\2\1\1"
                                "\4\4\1\x70\0\1"
                                "\5\3\1\0\1"
                                "\7\10\1\4rule\0\1"
                                "\14\1\2"
                                "\12\4\1\2\0\13"
                                "\13\13\2\0\x41\10\13\2hi\1\1!";

static void file_put_sealed(struct mk_buf *out, struct mk_bytes manifest)
{
    struct wasm_outline o;

    FUZZ_CHECK(wasm_outline_read(&o, MK_BYTES(file_code, sizeof file_code - 1), NULL) == 0);
    wasm_put_sealed(out, &o, manifest);
}

static void file_check_memory(const struct wasm_outline *o)
{
    uint8_t *memory = mk_alloc(o->memory_min), *again = mk_alloc(o->memory_min);
    struct mk_buf image = {0};
    struct wasm_outline copy;

    wasm_outline_load_data(o, memory);
    wasm_put_image(&image, MK_BYTES(memory, o->memory_min));
    FUZZ_CHECK(wasm_outline_read(&copy, mk_buf_bytes(&image), NULL) == 0);
    FUZZ_CHECK(copy.memory_min == o->memory_min && !copy.has_code);
    wasm_outline_load_data(&copy, again);
    FUZZ_CHECK(mk_bytes_eq(MK_BYTES(memory, o->memory_min), MK_BYTES(again, o->memory_min)));
    mk_buf_done(&image);
    mk_free(memory);
    mk_free(again);
}

/* The engine gets the exports that were checked, and a memory of its own. */
static void file_check_code(const struct wasm_outline *o)
{
    struct mk_buf code = {0};
    struct wasm_outline compiled;

    wasm_put_code(&code, o);
    FUZZ_CHECK(wasm_outline_read(&compiled, mk_buf_bytes(&code), NULL) == 0);
    FUZZ_CHECK(!compiled.imports_memory && compiled.memory_min == o->memory_min);
    for (unsigned i = 0; i < WASM_EXPORTS; i++)
        FUZZ_CHECK(compiled.exports[i] == o->exports[i]);
    mk_buf_done(&code);
}

static struct wasm_module *file_earlier(void)
{
    static struct wasm_module *m;
    struct mk_buf file = {0};

    if (m == NULL) {
        fuzz_make_wasm_file(&(struct fuzz_random){1}, &file);
        FUZZ_CHECK(wasm_module_read(&m, mk_buf_bytes(&file), NULL) == 0);
        mk_buf_done(&file);
    }
    return m;
}

static bool file_read(struct mk_bytes file)
{
    struct wasm_module *m = NULL;
    struct mk_arena a = {0};
    struct mk_fault why;

    if (wasm_module_read(&m, file, &why) != 0) {
        for (const char *p = why.text; *p != '\0'; p++)
            FUZZ_CHECK((uint8_t)*p >= ' ');
        return false;
    }
    FUZZ_CHECK(mk_bytes_eq(mk_encode_in(&a, &wasm_manifest_type, &m->manifest),
                           wasm_loaded_of(m)->outline.manifest));
    FUZZ_CHECK(wasm_module_follows(m, m, NULL) == MK_EINVALID);
    (void)wasm_module_follows(file_earlier(), m, NULL);
    (void)wasm_module_follows(m, file_earlier(), NULL);
    wasm_module_release(m);
    mk_arena_done(&a);
    return true;
}

bool fuzz_wasm_file(const uint8_t *p, size_t n)
{
    struct wasm_outline o;

    if (wasm_outline_read(&o, MK_BYTES(p, n), NULL) != 0)
        return false;
    if (o.exports[WASM_EXPORT_RULE])
        file_check_code(&o);
    if (o.memory_min <= WASM_PAGE_BYTES)
        file_check_memory(&o);
    return file_read(MK_BYTES(p, n));
}

bool fuzz_wasm_manifest(const uint8_t *p, size_t n)
{
    struct mk_buf file = {0};
    bool accepted;

    file_put_sealed(&file, MK_BYTES(p, n));
    accepted = file_read(mk_buf_bytes(&file));
    mk_buf_done(&file);
    return accepted;
}

void fuzz_make_wasm_manifest(struct fuzz_random *r, struct mk_buf *out)
{
    static const struct wasm_surface surfaces[] = {
        {MK_STR_INIT("a"), MK_STR_INIT("str>V{n:u64,memo@1:?str}")},
        {MK_STR_INIT("b"), MK_STR_INIT("K{x:i32,y:id}>*bytes"), true},
        {MK_STR_INIT("c"), MK_STR_INIT("E(A=0,B=1{x:[4]u8},C@1=2)"), .since = 1}};
    static const struct wasm_handler handlers[] = {
        {MK_STR_INIT("Add"), MK_STR_INIT("Add{n:u64}"), MK_STR_INIT("u64")}, {MK_STR_INIT("Nop")}};
    static const struct wasm_adoption adoption = {1, 1};
    static const struct wasm_source source = {
        MK_STR_INIT("feed"),
        {MK_STR_INIT("ticks"), MK_STR_INIT("T{p:u64,q@1:?u8}")},
        {&adoption, 1}};
    const struct wasm_manifest m = {WASM_ABI_VERSION,
                                    {MK_STR("poll"),
                                     MK_STR("A poll."),
                                     (uint16_t)(1 + fuzz_below(r, 3)),
                                     MK_STR("C{most:u32,names:*str,to:?peer}"),
                                     MK_STR("{\"most\":3,\"names\":[\"x\"]}"),
                                     (uint16_t)fuzz_below(r, 2),
                                     {surfaces, 1 + fuzz_below(r, 3)},
                                     {handlers, fuzz_below(r, 3)},
                                     {handlers, fuzz_below(r, 3)},
                                     {&source, fuzz_below(r, 2)},
                                     fuzz_below(r, 2)},
                                    WASM_LIMITS_DEFAULT,
                                    MK_STR("c"),
                                    MK_STR("clang")};

    mk_encode(out, &wasm_manifest_type, &m);
}

void fuzz_make_wasm_file(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_buf manifest = {0};

    fuzz_make_wasm_manifest(r, &manifest);
    file_put_sealed(out, mk_buf_bytes(&manifest));
    mk_buf_done(&manifest);
}
