/* code_engine.c - see code_engine.h. */
#include "code_engine.h"
#include "node/host.h"
#include "program.h"

#include "wasm/locate.h"

#include <internal/node_program.h>
#include <mosaik/text.h>

#include <string.h>
#include <time.h>

static bool engine_is_supported(const struct wasm_engine_line *line)
{
    char now[MK_DATE_TEXT];

    return strncmp(mk_date_text((uint64_t)time(NULL), now), line->supported_until,
                   strlen(line->supported_until)) <= 0;
}

/* It does not name pip, whose package has had only the first release of the line. */
static const char *engine_remedy(struct mk_arena *a)
{
    const struct wasm_engine_line *line = wasm_engine_line_at(0);

    if (!engine_is_supported(line))
        return "upgrade coalition, and install the engine that it names";
    return mk_arena_printf(a,
                           "download or build Wasmtime %u.0.%u or a later %u.0.x, set `wasmtime` "
                           "in the node file to its library, and restart the node; see "
                           "docs/how-to/webassembly.md#update-the-engine",
                           line->major, line->fixed_patch, line->major);
}

/* A host of another release may report no version, or a line that this one does not know. */
bool code_engine_warning(struct code_engine_warning *ret, const char *version, struct mk_arena *a)
{
    const struct wasm_engine_line *line = wasm_engine_line_of(version);
    struct wasm_engine_version v;

    if (line == NULL || !wasm_engine_version_parse(&v, mk_str_of(version), '.'))
        return false;
    if (!engine_is_supported(line))
        ret->engine = mk_arena_printf(a, "Wasmtime %u, whose security support ended on %s",
                                      line->major, line->supported_until);
    else if (v.patch < line->fixed_patch)
        ret->engine = mk_arena_printf(a, "Wasmtime %s, which lacks the security fixes of %u.0.%u",
                                      v.text, line->major, line->fixed_patch);
    else
        return false;
    ret->remedy = engine_remedy(a);
    return true;
}

const char *code_engine_named(const char *config, struct mk_arena *a)
{
    struct coa_node_program file = {0};
    struct mk_bytes text;

    if (load_kept(a, config, &text, NULL) != 0 || !coa_node_program_read(&file, text, a) ||
        file.engine == NULL)
        return NULL;
    return host_absolute(a, mk_files_beside(a, config, mk_str_of(file.engine)));
}

const char *code_engine_version(const char *config, struct mk_arena *a)
{
    const char *named = code_engine_named(config, a);
    struct wasm_engine_version v;
    struct mk_fault unused;
    char path[PATH_MAX];

    if (wasm_locate(path, named != NULL ? named : "", &unused) != 0 ||
        !wasm_engine_version_of_file(&v, path))
        return "";
    return mk_arena_printf(a, "%s", v.text);
}

void code_engine_put_warning(struct mk_buf *out, const char *config)
{
    struct code_engine_warning w;
    struct mk_arena a = {0};

    if (code_engine_warning(&w, code_engine_version(config, &a), &a))
        mk_buf_printf(out,
                      "WARNING: your node uses %s.\n"
                      "A hostile module might escape its sandbox. Unless you trust the author, "
                      "first do this:\n  %s\n",
                      w.engine, w.remedy);
    mk_arena_done(&a);
}
