/* sections.c - see sections.h. The engine validates all that it compiles. This file must agree with
 * it on the signatures of the exports, which the host calls unchecked. */
#include "wasm/sections.h"

#include "wasm/module.h"

#include "wasm/abi.h"
#include "wasm/host.h"
#include "wasm/manifest.h"

#include <string.h>

#define SECTIONS_MAGIC MK_BYTES("\0asm\1\0\0\0", 8)
#define SECTIONS_PAGES_MAX 65536u
/* These bound the work of making an instance, which costs no fuel. */
#define SECTIONS_IMPORTS_MAX 256u
/* Wasmtime 48.0.10 and 51 have this limit. 48.0.0 lacks it, and on arm64 its jump over a much
 * larger table can be out of range. */
#define SECTIONS_BRANCH_TARGETS_MAX 65520u
#define SECTIONS_GLOBALS_MAX 10000u
#define SECTIONS_ELEMENT_BYTES_MAX (1u << 20)
#define SECTIONS_COUNTED_DATA_MAX 10000u
#define SECTIONS_TYPES_MAX 10000u
#define SECTIONS_IMAGE_GAP 64u /* so many zeros end a data segment */

enum sections_id {
    SECTIONS_CUSTOM,
    SECTIONS_TYPE,
    SECTIONS_IMPORT,
    SECTIONS_FUNCTION,
    SECTIONS_TABLE,
    SECTIONS_MEMORY,
    SECTIONS_GLOBAL,
    SECTIONS_EXPORT,
    SECTIONS_START,
    SECTIONS_ELEMENT,
    SECTIONS_CODE,
    SECTIONS_DATA,
    SECTIONS_DATA_COUNT,
};
enum { SECTIONS_KIND_FUNCTION = 0, SECTIONS_KIND_MEMORY = 2, SECTIONS_KIND_GLOBAL = 3 };
enum { SECTIONS_FUNCTYPE = 0x60 };
enum { SECTIONS_I32_CONST = 0x41, SECTIONS_END = 0x0b };
enum { SECTIONS_ACTIVE, SECTIONS_PASSIVE, SECTIONS_ACTIVE_INDEXED };

const char *const wasm_export_names[] = {"rule", "describe", "initialize"};

struct mk_str wasm_global_export(uint32_t i)
{
    static const char *const names[WASM_EFFECTS_GLOBALS_MAX] = {
        "coalition.0", "coalition.1", "coalition.2", "coalition.3",
        "coalition.4", "coalition.5", "coalition.6", "coalition.7"};

    return mk_str_of(names[i]);
}

/* --- pieces ----------------------------------------------------------------------------------- */

uint32_t wasm_read_u32(struct mk_reader *in)
{
    uint64_t v = 0;

    for (unsigned shift = 0; shift < 35; shift += 7) {
        const uint8_t byte = mk_read_u8(in);

        v |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80 && v <= UINT32_MAX)
            return (uint32_t)v;
        if (byte < 0x80)
            break;
    }
    in->failed = true;
    return 0;
}

/* A signed number. No memory is so large that a negative one would be an offset in it. */
static uint32_t sections_offset(struct mk_reader *in)
{
    const uint32_t v = wasm_read_u32(in);

    if (!in->failed && (in->p[-1] & 0x40) != 0)
        in->failed = true;
    return v;
}

static struct mk_bytes sections_vector(struct mk_reader *in)
{
    return mk_read_bytes(in, wasm_read_u32(in));
}

static void sections_expect(struct mk_reader *in, uint8_t byte)
{
    if (mk_read_u8(in) != byte)
        in->failed = true;
}

/* Shared and 64-bit memories have other flags. */
static void sections_limits(struct mk_reader *in, uint32_t *ret_min, uint32_t *io_max)
{
    const uint8_t flags = mk_read_u8(in);

    *ret_min = wasm_read_u32(in);
    if (flags == 1)
        *io_max = wasm_read_u32(in);
    if (flags > 1 || (flags == 1 && *ret_min > *io_max))
        in->failed = true;
}

struct sections_section {
    uint8_t id;
    struct mk_str name; /* of a custom one */
    struct mk_reader body;
    struct mk_bytes whole;
};

static struct mk_reader sections_begin(struct mk_bytes file)
{
    struct mk_reader in = {file.p, file.n};

    if (!mk_bytes_eq(mk_read_bytes(&in, SECTIONS_MAGIC.n), SECTIONS_MAGIC))
        in.failed = true;
    return in;
}

static bool sections_next(struct mk_reader *in, struct sections_section *ret)
{
    const struct mk_reader before = *in;
    struct mk_bytes body;

    if (in->failed || in->n == 0)
        return false;
    *ret = (struct sections_section){mk_read_u8(in)};
    body = sections_vector(in);
    ret->body = (struct mk_reader){body.p, body.n};
    ret->whole = MK_BYTES(before.p, before.n - in->n);
    if (ret->id == SECTIONS_CUSTOM)
        ret->name = mk_bytes_str(sections_vector(&ret->body));
    in->failed |= ret->body.failed;
    return !in->failed;
}

bool wasm_custom_section(struct mk_bytes *ret, struct mk_bytes file, const char *name)
{
    struct mk_reader in = sections_begin(file);
    struct sections_section x;

    while (sections_next(&in, &x)) {
        if (x.id == SECTIONS_CUSTOM && mk_str_is(x.name, name)) {
            *ret = MK_BYTES(x.body.p, x.body.n);
            return true;
        }
    }
    return false;
}

struct sections_segment {
    bool is_active;
    uint32_t offset;
    struct mk_bytes bytes;
};

static struct sections_segment sections_segment(struct mk_reader *in)
{
    const uint32_t kind = wasm_read_u32(in);
    struct sections_segment s = {kind != SECTIONS_PASSIVE};

    if (kind > SECTIONS_ACTIVE_INDEXED ||
        (kind == SECTIONS_ACTIVE_INDEXED && wasm_read_u32(in) != 0))
        in->failed = true;
    if (s.is_active) {
        sections_expect(in, SECTIONS_I32_CONST);
        s.offset = sections_offset(in);
        sections_expect(in, SECTIONS_END);
    }
    s.bytes = sections_vector(in);
    return s;
}

/* --- reading ---------------------------------------------------------------------------------- */

struct sections_scan {
    struct wasm_outline outline;
    struct mk_buf types;        /* of struct sections_type */
    struct mk_reader functions; /* the type of each that it defines */
    uint32_t n_imported, n_functions;
    bool has_our_name; /* it exports one of wasm_global_export() */
};

struct sections_type {
    struct mk_bytes parameters, results;
};

static bool sections_are_plain(struct mk_bytes types)
{
    for (size_t i = 0; i < types.n; i++)
        if ((types.p[i] < WASM_F64 || types.p[i] > WASM_I32) && types.p[i] != WASM_FUNCREF)
            return false;
    return true;
}

static int sections_read_types(struct sections_scan *s, struct mk_reader *in,
                               struct mk_fault *reterr)
{
    uint32_t n = wasm_read_u32(in);

    if (n > SECTIONS_TYPES_MAX)
        return mk_fault(reterr, MK_ELIMIT, "it has over %u types", SECTIONS_TYPES_MAX);
    for (; n > 0 && !in->failed; n--) {
        struct sections_type t;

        sections_expect(in, SECTIONS_FUNCTYPE);
        t.parameters = sections_vector(in);
        t.results = sections_vector(in);
        if (!sections_are_plain(t.parameters) || !sections_are_plain(t.results))
            return mk_fault(reterr, MK_EMALFORMED, "it uses SIMD, externref or garbage collection");
        mk_buf_put(&s->types, &t, sizeof t);
    }
    return 0;
}

static bool sections_type_is(const struct sections_scan *s, uint32_t index,
                             const struct wasm_signature *expected)
{
    const struct sections_type *v = (const void *)s->types.p;

    return index < s->types.n / sizeof *v &&
           mk_bytes_eq(v[index].parameters, MK_BYTES(expected->parameters, expected->n)) &&
           mk_bytes_eq(v[index].results, MK_BYTES(&expected->result, expected->result != 0));
}

static int sections_read_memory(struct wasm_outline *o, struct mk_reader *in,
                                struct mk_fault *reterr)
{
    const struct mk_reader before = *in;
    uint32_t min, max = SECTIONS_PAGES_MAX;

    sections_limits(in, &min, &max);
    if (o->memory_type.p != NULL || in->failed || min > max || max > SECTIONS_PAGES_MAX)
        return mk_fault(reterr, MK_EMALFORMED,
                        "it must have one memory, of 32 bits and not shared");
    o->memory_type = MK_BYTES(before.p, before.n - in->n);
    o->memory_min = (uint64_t)min * WASM_PAGE_BYTES;
    o->memory_max = (uint64_t)max * WASM_PAGE_BYTES;
    return 0;
}

static int sections_read_import(struct sections_scan *s, struct mk_reader *in,
                                struct mk_fault *reterr)
{
    const struct mk_str from = mk_bytes_str(sections_vector(in));
    const struct mk_str name = mk_bytes_str(sections_vector(in));
    const uint8_t kind = mk_read_u8(in);
    const struct wasm_import *offered = wasm_import_named(name);
    struct wasm_signature signature;

    if (in->failed)
        return 0;
    if (kind == SECTIONS_KIND_MEMORY && mk_str_is(from, "env") && mk_str_is(name, "memory")) {
        s->outline.imports_memory = true;
        return sections_read_memory(&s->outline, in, reterr);
    }
    if (kind != SECTIONS_KIND_FUNCTION || !mk_str_is(from, WASM_IMPORT_MODULE) || offered == NULL)
        return mk_fault(reterr, MK_EMALFORMED,
                        "it imports %.*s.%.*s, which hosts do not offer; rules have no files, "
                        "network, clock or entropy",
                        (int)mk_min(from.n, 64), from.p, (int)mk_min(name.n, 64), name.p);
    signature = wasm_import_signature(offered);
    if (!sections_type_is(s, wasm_read_u32(in), &signature))
        return mk_fault(reterr, MK_EMALFORMED, "it imports %s with another signature",
                        offered->name);
    if (++s->n_imported > SECTIONS_IMPORTS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "it has over %u imports", SECTIONS_IMPORTS_MAX);
    return 0;
}

static int sections_read_tables(struct mk_reader *in, struct mk_fault *reterr)
{
    uint32_t n = wasm_read_u32(in), min = 0, max = 0;

    for (; n > 0 && n <= WASM_TABLES_MAX && min <= WASM_TABLE_MAX; n--) {
        sections_expect(in, WASM_FUNCREF);
        sections_limits(in, &min, &max);
    }
    if (n > 0 || min > WASM_TABLE_MAX)
        return mk_fault(reterr, MK_ELIMIT, "it may have %u tables of %u functions", WASM_TABLES_MAX,
                        WASM_TABLE_MAX);
    return 0;
}

static bool sections_function_is(const struct sections_scan *s, uint32_t index,
                                 const struct wasm_signature *expected)
{
    struct mk_reader in = s->functions;
    uint32_t type = 0;

    if (index < s->n_imported || index - s->n_imported >= s->n_functions)
        return false;
    for (uint32_t i = s->n_imported; i <= index && !in.failed; i++)
        type = wasm_read_u32(&in);
    return !in.failed && sections_type_is(s, type, expected);
}

static int sections_read_export(struct sections_scan *s, struct mk_reader *in,
                                struct mk_fault *reterr)
{
    static const struct wasm_signature signatures[WASM_EXPORTS] = {{{WASM_I32, WASM_I32}, 2}};
    const struct mk_str name = mk_bytes_str(sections_vector(in));
    const uint8_t kind = mk_read_u8(in);
    const uint32_t index = wasm_read_u32(in);

    for (uint32_t i = 0; i < WASM_EFFECTS_GLOBALS_MAX; i++)
        s->has_our_name |= mk_str_eq(name, wasm_global_export(i));
    for (unsigned i = 0; i < WASM_EXPORTS; i++) {
        if (!mk_str_is(name, wasm_export_names[i]))
            continue;
        if (s->outline.exports[i] || kind != SECTIONS_KIND_FUNCTION ||
            !sections_function_is(s, index, &signatures[i]))
            return mk_fault(reterr, MK_EMALFORMED,
                            "its export %s must be a function with %zu i32 and no result",
                            wasm_export_names[i], signatures[i].n);
        s->outline.exports[i] = true;
    }
    return 0;
}

static int sections_read_data(struct wasm_outline *o, struct mk_reader *in, struct mk_fault *reterr)
{
    uint32_t n;

    o->data = MK_BYTES(in->p, in->n);
    n = wasm_read_u32(in);
    if (o->counts_data && n > SECTIONS_COUNTED_DATA_MAX)
        return mk_fault(reterr, MK_ELIMIT, "it has over %u data segments",
                        SECTIONS_COUNTED_DATA_MAX);
    for (; n > 0 && !in->failed; n--) {
        const struct sections_segment d = sections_segment(in);

        if (d.is_active && d.offset + (uint64_t)d.bytes.n > o->memory_min)
            return mk_fault(reterr, MK_EMALFORMED, "it has data outside of its memory");
    }
    return 0;
}

/* A section that is read only in part is emptied, so that nothing seems to be left over. */
static int sections_read_one(struct sections_scan *s, enum sections_id id, struct mk_reader *in,
                             struct mk_fault *reterr)
{
    int rv = 0;

    switch (id) {
    case SECTIONS_TYPE:
        return sections_read_types(s, in, reterr);
    case SECTIONS_IMPORT:
    case SECTIONS_MEMORY:
    case SECTIONS_EXPORT:
        for (uint32_t n = wasm_read_u32(in); rv == 0 && n > 0 && !in->failed; n--)
            rv = id == SECTIONS_IMPORT   ? sections_read_import(s, in, reterr)
                 : id == SECTIONS_EXPORT ? sections_read_export(s, in, reterr)
                                         : sections_read_memory(&s->outline, in, reterr);
        return rv;
    case SECTIONS_TABLE:
        return sections_read_tables(in, reterr);
    case SECTIONS_DATA:
        return sections_read_data(&s->outline, in, reterr);
    case SECTIONS_START:
        return mk_fault(reterr, MK_EMALFORMED, "it has a start function");
    case SECTIONS_FUNCTION:
        s->n_functions = wasm_read_u32(in);
        s->functions = *in;
        break;
    case SECTIONS_GLOBAL:
        if (wasm_read_u32(in) > SECTIONS_GLOBALS_MAX || in->n > SECTIONS_ELEMENT_BYTES_MAX)
            return mk_fault(reterr, MK_ELIMIT, "it has over %u globals", SECTIONS_GLOBALS_MAX);
        break;
    case SECTIONS_ELEMENT:
        if (in->n > SECTIONS_ELEMENT_BYTES_MAX)
            return mk_fault(reterr, MK_ELIMIT, "its element segments have over 1 MiB");
        break;
    case SECTIONS_DATA_COUNT:
        s->outline.counts_data = true;
        break;
    case SECTIONS_CODE:
        s->outline.effects = wasm_effects_of(MK_BYTES(in->p, in->n));
        if (s->outline.effects.branch_targets > SECTIONS_BRANCH_TARGETS_MAX)
            return mk_fault(reterr, MK_ELIMIT,
                            "it has a br_table with over %u targets, or is not valid WebAssembly "
                            "2.0 without SIMD",
                            SECTIONS_BRANCH_TARGETS_MAX);
        if (s->has_our_name)
            s->outline.effects = (struct wasm_effects){0};
        break;
    case SECTIONS_CUSTOM:
        break;
    }
    in->n = 0;
    return 0;
}

/* The section that counts the data comes before the code. */
static unsigned sections_rank(uint8_t id)
{
    return id == SECTIONS_DATA_COUNT ? 2 * SECTIONS_CODE - 1 : 2u * id;
}

static int sections_read_all(struct sections_scan *s, struct mk_fault *reterr)
{
    struct wasm_outline *o = &s->outline;
    struct mk_reader in = sections_begin(o->file);
    struct sections_section x;
    unsigned rank = 0;
    int rv = 0;

    if (in.failed)
        return mk_fault(reterr, MK_EMALFORMED, "it is not a WebAssembly module");
    while (rv == 0 && sections_next(&in, &x)) {
        if (o->manifest.p != NULL)
            return mk_fault(reterr, MK_EMALFORMED, "its manifest is not its last section");
        if (mk_str_is(x.name, WASM_MANIFEST_SECTION))
            o->manifest = MK_BYTES(x.body.p, x.body.n);
        if (x.id == SECTIONS_CUSTOM)
            continue;
        if (x.id > SECTIONS_DATA_COUNT || sections_rank(x.id) <= rank)
            return mk_fault(reterr, MK_EMALFORMED, "its section %u is unknown or misplaced", x.id);
        rank = sections_rank(x.id);
        o->has_code |= x.id != SECTIONS_MEMORY && x.id != SECTIONS_DATA;
        rv = sections_read_one(s, x.id, &x.body, reterr);
        if (rv == 0 && (x.body.failed || x.body.n > 0))
            rv = mk_fault(reterr, MK_EMALFORMED, "its section %u is malformed", x.id);
    }
    if (rv == 0 && in.failed)
        return mk_fault(reterr, MK_EMALFORMED, "it is truncated or damaged");
    if (rv == 0 && o->memory_type.p == NULL)
        return mk_fault(reterr, MK_EMALFORMED, "it has no memory");
    return rv;
}

int wasm_outline_read(struct wasm_outline *ret, struct mk_bytes file, struct mk_fault *reterr)
{
    struct sections_scan s = {{file}};
    const int rv = sections_read_all(&s, reterr);

    mk_buf_done(&s.types);
    if (rv == 0)
        *ret = s.outline;
    return rv;
}

void wasm_outline_load_data(const struct wasm_outline *o, uint8_t *memory)
{
    struct mk_reader in = {o->data.p, o->data.n};

    for (uint32_t n = wasm_read_u32(&in); n > 0; n--) {
        const struct sections_segment d = sections_segment(&in);

        if (d.is_active && d.bytes.n > 0)
            memcpy(memory + d.offset, d.bytes.p, d.bytes.n);
    }
}

/* --- writing ---------------------------------------------------------------------------------- */

static void sections_put_vector(struct mk_buf *out, struct mk_bytes bytes)
{
    mk_put_varint(out, bytes.n);
    mk_buf_put(out, bytes.p, bytes.n);
}

/* Its body is a count and the items, which are taken. */
static void sections_put_list(struct mk_buf *out, enum sections_id id, uint32_t n,
                              struct mk_buf *items)
{
    struct mk_buf count = {0};

    mk_put_varint(&count, n);
    mk_buf_put_u8(out, id);
    mk_put_varint(out, count.n + items->n);
    mk_buf_put(out, count.p, count.n);
    mk_buf_put(out, items->p, items->n);
    mk_buf_done(&count);
    mk_buf_done(items);
}

static void sections_put_function_imports(struct mk_buf *out, struct mk_reader in)
{
    struct mk_buf items = {0};
    uint32_t kept = 0, min, max = 0;

    for (uint32_t n = wasm_read_u32(&in); n > 0; n--) {
        const uint8_t *start = in.p;

        sections_vector(&in);
        sections_vector(&in);
        if (mk_read_u8(&in) == SECTIONS_KIND_MEMORY) {
            sections_limits(&in, &min, &max);
            continue;
        }
        wasm_read_u32(&in);
        mk_buf_put(&items, start, (size_t)(in.p - start));
        kept++;
    }
    sections_put_list(out, SECTIONS_IMPORT, kept, &items);
}

static void sections_put_exports(struct mk_buf *out, struct mk_reader in,
                                 const struct wasm_effects *e)
{
    const uint32_t n = wasm_read_u32(&in);
    struct mk_buf items = {0};

    mk_buf_put(&items, in.p, in.n);
    for (uint32_t i = 0; i < e->n_globals; i++) {
        sections_put_vector(&items, mk_str_bytes(wasm_global_export(i)));
        mk_buf_put_u8(&items, SECTIONS_KIND_GLOBAL);
        mk_put_varint(&items, e->globals[i]);
    }
    sections_put_list(out, SECTIONS_EXPORT, n + e->n_globals, &items);
}

/* To the code, an active segment that has been applied is an empty passive one. */
static void sections_put_passive_data(struct mk_buf *out, struct mk_reader in)
{
    const uint32_t n = wasm_read_u32(&in);
    struct mk_buf items = {0};

    for (uint32_t i = 0; i < n; i++) {
        const struct sections_segment d = sections_segment(&in);

        mk_buf_put_u8(&items, SECTIONS_PASSIVE);
        sections_put_vector(&items, d.is_active ? MK_BYTES(NULL, 0) : d.bytes);
    }
    sections_put_list(out, SECTIONS_DATA, n, &items);
}

static bool sections_is_kept(const struct sections_section *x)
{
    return x->id != SECTIONS_CUSTOM || mk_str_is(x->name, "name");
}

void wasm_put_code(struct mk_buf *out, const struct wasm_outline *o)
{
    struct mk_reader in = sections_begin(o->file);
    struct sections_section x;
    struct mk_buf memory = {0};

    mk_buf_put(out, SECTIONS_MAGIC.p, SECTIONS_MAGIC.n);
    mk_buf_put(&memory, o->memory_type.p, o->memory_type.n);
    while (sections_next(&in, &x)) {
        if (x.id >= SECTIONS_MEMORY && memory.n > 0)
            sections_put_list(out, SECTIONS_MEMORY, 1, &memory);
        if (x.id == SECTIONS_IMPORT)
            sections_put_function_imports(out, x.body);
        else if (x.id == SECTIONS_EXPORT)
            sections_put_exports(out, x.body, &o->effects);
        else if (x.id == SECTIONS_DATA && o->counts_data)
            sections_put_passive_data(out, x.body);
        else if (x.id != SECTIONS_MEMORY && x.id != SECTIONS_DATA && sections_is_kept(&x))
            mk_buf_put(out, x.whole.p, x.whole.n);
    }
    mk_buf_done(&memory);
}

void wasm_put_custom(struct mk_buf *out, const char *name, struct mk_bytes content)
{
    struct mk_buf body = {0};

    sections_put_vector(&body, mk_str_bytes(mk_str_of(name)));
    mk_buf_put(&body, content.p, content.n);
    mk_buf_put_u8(out, SECTIONS_CUSTOM);
    sections_put_vector(out, mk_buf_bytes(&body));
    mk_buf_done(&body);
}

void wasm_put_sealed(struct mk_buf *out, const struct wasm_outline *o, struct mk_bytes manifest)
{
    struct mk_reader in = sections_begin(o->file);
    struct sections_section x;

    mk_buf_put(out, SECTIONS_MAGIC.p, SECTIONS_MAGIC.n);
    while (sections_next(&in, &x))
        if (sections_is_kept(&x) || mk_str_is(x.name, WASM_DESCRIPTIONS_SECTION))
            mk_buf_put(out, x.whole.p, x.whole.n);
    wasm_put_custom(out, WASM_MANIFEST_SECTION, manifest);
}

static void sections_put_segment(struct mk_buf *out, size_t offset, struct mk_bytes bytes)
{
    mk_buf_put_u8(out, SECTIONS_ACTIVE);
    mk_buf_put_u8(out, SECTIONS_I32_CONST);
    for (; offset >= 0x40; offset >>= 7) /* bit 6 of the last byte is the sign */
        mk_buf_put_u8(out, (uint8_t)(offset | 0x80));
    mk_buf_put_u8(out, (uint8_t)offset);
    mk_buf_put_u8(out, SECTIONS_END);
    sections_put_vector(out, bytes);
}

static void sections_put_memory(struct mk_buf *out, size_t size)
{
    struct mk_buf items = {0};

    mk_buf_put_u8(&items, 0); /* it has no maximum */
    mk_put_varint(&items, size / WASM_PAGE_BYTES);
    sections_put_list(out, SECTIONS_MEMORY, 1, &items);
}

static void sections_put_data(struct mk_buf *out, struct mk_bytes memory)
{
    struct mk_buf items = {0};
    uint32_t n = 0;

    for (size_t start = 0, end; start < memory.n; start = end) {
        end = start + 1;
        if (memory.p[start] == 0)
            continue;
        for (size_t i = end; i < memory.n && i - end < SECTIONS_IMAGE_GAP; i++)
            if (memory.p[i] != 0)
                end = i + 1;
        sections_put_segment(&items, start, MK_BYTES(memory.p + start, end - start));
        n++;
    }
    sections_put_list(out, SECTIONS_DATA, n, &items);
}

void wasm_put_image(struct mk_buf *out, struct mk_bytes memory)
{
    mk_buf_put(out, SECTIONS_MAGIC.p, SECTIONS_MAGIC.n);
    sections_put_memory(out, memory.n);
    sections_put_data(out, memory);
}

void wasm_put_initialized(struct mk_buf *out, const struct wasm_outline *o, struct mk_bytes memory)
{
    struct mk_reader in = sections_begin(o->file);
    struct sections_section x;

    mk_buf_put(out, SECTIONS_MAGIC.p, SECTIONS_MAGIC.n);
    while (sections_next(&in, &x)) {
        if (x.id == SECTIONS_MEMORY)
            sections_put_memory(out, memory.n);
        else if (x.id != SECTIONS_DATA)
            mk_buf_put(out, x.whole.p, x.whole.n);
        if (x.id == SECTIONS_CODE)
            sections_put_data(out, memory);
    }
}
