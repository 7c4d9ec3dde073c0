/* code.c - the checks of organisms whose rules are a WebAssembly module. They compile nothing. */
#include "code_engine.h"
#include "doctor.h"
#include "host/code/hosted_code.h"
#include "present.h"

#include "wasm/module.h"

#include <internal/code_status.h>
#include <mosaik/text.h>

static void code_check_version(struct doctor *d, const char *version, const char *host)
{
    struct code_engine_warning w;

    if (code_engine_warning(&w, version, &d->arena))
        doctor_note(d, DOCTOR_CODE, DOCTOR_WARNING,
                    mk_arena_printf(&d->arena, "its owner should %s", w.remedy), "%s uses %s", host,
                    w.engine);
}

/* A running node reports its own engine. A library that the node file names is not loaded, since
 * the directory may have come from somebody else. */
static void code_check_engine(struct doctor *d)
{
    struct mk_fault why = {{0}};

    if (d->running)
        return;
    code_check_version(d, code_engine_version(d->config, &d->arena), "this node");
    if (wasm_engine_load(NULL, &why) == 0)
        return;
    const char *named = code_engine_named(d->config, &d->arena);

    if (named == NULL)
        doctor_note(d, DOCTOR_CODE, DOCTOR_PROBLEM, NULL, "%s", why.text);
    else if (!path_exists(named))
        doctor_note(d, DOCTOR_CODE, DOCTOR_PROBLEM, "correct `wasmtime` in the node file",
                    "the WebAssembly engine %s does not exist", named);
}

/** Appends the file, or reports that the node's folder lacks it. */
static bool code_check_file(struct doctor *d, struct mk_buf *out, const struct hosted_code *code,
                            const struct mk_id *hash)
{
    const char *path = code_path(&d->arena, d->config, hash);
    struct mk_fault unused;

    if (code_find(out, &(struct code_places){program_io(), d->config, code->file}, hash, &unused) ==
        0)
        return true;
    doctor_note(d, DOCTOR_CODE, DOCTOR_WARNING,
                "when the node starts, it gets the file again from its data or from another host",
                "%s, a part of the code of %s, is %s", path, code->name,
                path_exists(path) ? "damaged" : "missing");
    return false;
}

static void code_check_module(struct doctor *d, const struct hosted_code *code,
                              const struct mk_id *hash)
{
    struct mk_buf module = {0}, interpreter = {0};
    struct wasm_module *m = NULL;
    struct mk_fault why = {{0}};

    if (code_check_file(d, &module, code, hash) &&
        wasm_module_read(&m, mk_buf_bytes(&module), &why) != 0)
        doctor_note(d, DOCTOR_CODE, DOCTOR_PROBLEM, "tell its author",
                    "the module %.16s of %s is not valid: %s", MK_HEX(hash), code->name, why.text);
    if (m != NULL && m->interpreter_id.size > 0)
        (void)code_check_file(d, &interpreter, code, &m->interpreter_id.hash);
    wasm_module_release(m);
    mk_buf_done(&module);
    mk_buf_done(&interpreter);
}

void doctor_check_code_files(struct doctor *d)
{
    struct present p;

    (void)present_read(&p, d->config, NULL); /* a file that does not open has been reported */
    for (const struct present_component *c = p.v; c < p.v + p.n; c++) {
        struct mk_fault why = {{0}};
        struct mk_ids chain = {0};
        struct hosted_code code;

        if (c->kind != NULL ||
            !hosted_code_read(program_io(), &code, d->config, c->file, &d->arena))
            continue;
        code_check_engine(d);
        if (hosted_code_chain(&chain, &code, c->release != NULL, &d->arena, &why) != 0)
            doctor_note(d, DOCTOR_CODE, DOCTOR_PROBLEM, "copy it from a backup", "%s", why.text);
        else if (chain.n == 0)
            doctor_note(d, DOCTOR_CODE, DOCTOR_PROBLEM, "see it with `coalition host agree @`",
                        "you have not agreed to the module %.16s of %s",
                        MK_HEX(&code.subject.first), code.name);
        for (size_t i = 0; i < chain.n; i++)
            code_check_module(d, &code, &chain.v[i]);
    }
    present_done(&p);
}

void doctor_check_code_of(struct doctor *d, const json_t *node, const char *host)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(json_object_get(node, "wasm"), i, entry)
    {
        const struct mk_code_problem *problem = mk_code_problem_of(entry);
        const char *why = text_at(entry, "why");

        code_check_version(d, text_at(entry, "engine"), host);
        if (problem != NULL)
            doctor_note(d, DOCTOR_CODE, problem->lasts ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                        problem->advice, "%s: %s %s%s%s", shown_at(entry, "component"), host,
                        problem->text, why[0] != '\0' ? ": " : "", why);
        else if (why[0] != '\0')
            doctor_note(d, DOCTOR_CODE, DOCTOR_WARNING, NULL, "%s at %s: %s",
                        shown_at(entry, "component"), host, why);
        else if (json_is_integer(json_object_get(entry, "revision")))
            doctor_note(d, DOCTOR_CODE, DOCTOR_OK, NULL,
                        "the committee of %s runs the WebAssembly module %.16s, of revision %lld",
                        shown_at(entry, "component"), shown_at(entry, "module"),
                        number_of(entry, "revision"));
    }
}
