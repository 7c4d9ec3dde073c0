/* notes.c - the organism of pairs.h. */
#include "pairs.h"

#include "host/code/parts.h"
#include "known_services.h"
#include "wasm/test/wasm_bed.h"

#include <coalition/organism.h>
#include <internal/calls.h>

#define NOTES_CONTENT(F, S) F(S, mk_u8, setting)
#define NOTES_INPUT(F, S) F(S, mk_u32, key)
COA_STRUCT(notes_content, "NotesContent", NOTES_CONTENT)
COA_STRUCT(notes_input, "Put", NOTES_INPUT)

#define NOTES_WAT                                                                            \
    "(module (import \"coalition\" \"read\" (func $read (param i32 i32 i32) (result i32)))"  \
    " (import \"coalition\" \"set\" (func $set (param i32 i32 i32 i32 i32)))"                \
    " (import \"coalition\" \"answer\" (func $answer (param i32 i32))) (memory 1)"           \
    " (func (export \"rule\") (param $kind i32) (param i32) (br_if 0 (local.get $kind))"     \
    "  (drop (call $read (i32.const 1) (i32.const 0) (i32.const 1)))"                        \
    "  (i32.store8 (i32.const 0) (i32.add (i32.load8_u (i32.const 0)) (i32.const %u)))"      \
    "  (call $set (i32.const 0) (i32.const 8)"                                               \
    "   (call $read (i32.const 0) (i32.const 8) (i32.const 8)) (i32.const 0) (i32.const 1))" \
    "  (call $answer (i32.const 0) (i32.const 1))))"

const struct mk_surface_spec notes_maps[1] = {{MK_SURFACE_MAP, "notes", &mk_u32_type, &mk_u8_type}};
static struct wasm_module *notes_modules[1 + CHANGES];

static int notes_put_rule(struct coa_context *c, const void *input)
{
    const struct notes_content *content = c->content;
    const struct notes_input *put = input;

    coa_set(c, 0, &put->key, &content->setting);
    return coa_answer(c, &content->setting);
}

/* Compiling takes real time, so it is done here. A node then finds the code in this process. */
static void notes_build(unsigned revision)
{
    const struct wasm_surface map = {MK_STR("notes"), MK_STR("u32>u8")};
    const struct wasm_handler put = {MK_STR("Put"), MK_STR("Put{key:u32}"), MK_STR("u8")};
    struct wasm_manifest m = bed_manifest();

    m.definition = (struct wasm_definition){MK_STR("notes"), .revision = (uint16_t)revision,
                                            .content = MK_STR("NotesContent{setting:u8}"),
                                            .surfaces = {&map, 1}, .commands = {&put, 1}};
    if (bed_seal(&notes_modules[revision], TEXT(NOTES_WAT, NOTES_ANSWER(0, revision)), &m) != 0)
        pairs_fail("%s", bed_fault.text);
    MUST(wasm_prepare(notes_modules[revision], &scene.fault));
}

struct mk_bytes notes_module(unsigned revision)
{
    return notes_modules[revision]->bytes;
}

/* Only the author's files lack a neutral form, so no node gets a module in this way. */
static int notes_find_first(const struct coa_service **ret, uint64_t *ret_size, const char *name,
                            const struct mk_id *hash, struct mk_fault *reterr)
{
    static struct host_io author;
    struct wasm_module *m;

    (void)name;
    MUST(code_adopt(&author, &m, notes_module(0), &scene.fault));
    *ret_size = m->id.size;
    return code_service(ret, &(struct code_places){&author}, (struct mk_ids){hash, 1},
                        /* link= */ false, reterr);
}

static const struct coa_service *notes_find_later(const char *name,
                                                  const struct coa_organism_file *f)
{
    (void)name, (void)f;
    return NULL;
}

bool notes_define(void)
{
    static const struct coa_handler commands[] = {
        {"Put", &notes_input_type, &mk_u8_type, notes_put_rule}};
    static const struct coa_organism notes = {.type = "notes",
                                              .about = "Sets keys.",
                                              .content = {&notes_content_type},
                                              COA_SURFACES(notes_maps),
                                              COA_COMMANDS(commands)};
    static const struct coa_code_finder finder = {notes_find_first, notes_find_later};
    static const struct coa_service *services[2];

    MUST(coa_organism_define(&services[0], &notes, &scene.fault));
    MUST(coa_add_services(services, &scene.fault));
    if (!bed_find_engine())
        return false;
    for (unsigned i = 0; i < MK_COUNT(notes_modules); i++)
        notes_build(i);
    coa_code_set_finder(&finder);
    return true;
}

int notes_put(struct mk_bond *b, uint32_t key, struct mk_fault *reterr)
{
    const struct coa_calls calls = coa_service_calls(coa_added_services()[0], &scene.arena);
    struct mk_outcome outcome;
    struct mk_bytes command;
    int rv = mk_bond_wait(b, REQUEST_MS, reterr);

    MUST(coa_call_encode(coa_call_find(calls, "Put", false), &command,
                         mk_str_of(TEXT("{\"key\":%u}", key)), &scene.arena, &scene.fault));
    if (rv == 0)
        rv = mk_execute_wait(b, &outcome, command, MK_STEP_RELIABLE, REQUEST_MS, &scene.arena,
                             reterr);
    return rv != 0 ? rv : outcome.answer.p[0];
}
