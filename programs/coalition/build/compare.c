/* compare.c - `coalition build --check`: is a module what this source gives, and if not, why? */
#include "build.h"
#include "code_summary.h"

#include <inttypes.h>

enum compare_part {
    COMPARE_CODE,
    COMPARE_DEFINITION,
    COMPARE_INTERPRETER,
    COMPARE_LIMITS,
    COMPARE_COMPILER,
    COMPARE_PARTS
};

static bool compare_values(const struct mk_type *t, const void *a, const void *b)
{
    struct mk_arena arena = {0};
    const bool equal = mk_bytes_eq(mk_encode_in(&arena, t, a), mk_encode_in(&arena, t, b));

    mk_arena_done(&arena);
    return equal;
}

/* Is everything outside the manifest equal? */
static bool compare_code(const struct wasm_module *built, const struct wasm_module *other)
{
    struct mk_buf resealed = {0};
    struct mk_fault fault;
    const bool equal = wasm_seal(&resealed, built->bytes, &other->manifest, &fault) == 0 &&
                       mk_bytes_eq(mk_buf_bytes(&resealed), other->bytes);

    mk_buf_done(&resealed);
    return equal;
}

static void compare_parts(bool differs[COMPARE_PARTS], const struct wasm_module *built,
                          const struct wasm_module *other)
{
    const struct wasm_manifest *a = &built->manifest, *b = &other->manifest;

    differs[COMPARE_CODE] = !compare_code(built, other);
    differs[COMPARE_DEFINITION] =
        !compare_values(&wasm_definition_type, &a->definition, &b->definition);
    differs[COMPARE_INTERPRETER] =
        !compare_values(&wasm_opt_file_type, &a->interpreter, &b->interpreter);
    differs[COMPARE_LIMITS] = !compare_values(&wasm_limits_type, &a->limits, &b->limits) ||
                              wasm_has_fixed_fuel(a) != wasm_has_fixed_fuel(b);
    differs[COMPARE_COMPILER] =
        !mk_str_eq(a->compiler, b->compiler) || !mk_str_eq(a->language, b->language);
}

static void compare_print_parts(const bool differs[COMPARE_PARTS], const struct wasm_manifest *a,
                                const struct wasm_manifest *b)
{
    if (differs[COMPARE_CODE])
        printf("The code differs. %s\n",
               differs[COMPARE_COMPILER]
                   ? "Another compiler can cause that, so repeat this check with the module's."
                   : "It was built from another source, or with other settings. The names of "
                     "the source files count too.");
    if (differs[COMPARE_DEFINITION])
        printf("The definition differs; `coalition build --show FILE` prints the module's.\n");
    if (differs[COMPARE_INTERPRETER])
        printf("The module names another interpreter.\n");
    if (differs[COMPARE_LIMITS])
        printf("The limits differ. To accept the module's, add --fuel %" PRIu64
               " --memory-mib %u --state-mib %u%s.\n",
               b->limits.fuel, b->limits.memory_mib, b->limits.state_mib,
               wasm_has_fixed_fuel(b)   ? " --fixed-fuel"
               : wasm_has_fixed_fuel(a) ? ", and remove fixed_fuel"
                                        : "");
    if (differs[COMPARE_COMPILER])
        printf("The module states that it was built from %s with %s. This build used %s with %s.\n",
               b->language.p, b->compiler.p, a->language.p, a->compiler.p);
}

static void compare_print_json(const struct wasm_module *built, bool matches,
                               const bool differs[COMPARE_PARTS])
{
    static const char *const names[COMPARE_PARTS] = {"code", "definition", "interpreter", "limits",
                                                     "compiler"};
    json_t *o = code_summary_json(built), *differences = json_array();

    for (size_t i = 0; i < COMPARE_PARTS; i++)
        if (differs[i])
            json_array_append_new(differences, json_string(names[i]));
    json_object_set_new(o, "matches", json_boolean(matches));
    json_object_set_new(o, "differences", differences);
    print_report(o);
}

int build_compare(const struct wasm_module *built, const struct mk_id *hash,
                  const struct wasm_module *other, bool json)
{
    bool differs[COMPARE_PARTS] = {false}, matches = mk_id_eq(&built->id.hash, hash);

    /* The compiler's name has no effect, so a later release can confirm an earlier one's module. */
    if (!matches && other != NULL) {
        compare_parts(differs, built, other);
        matches = !differs[COMPARE_CODE] && !differs[COMPARE_DEFINITION] &&
                  !differs[COMPARE_INTERPRETER] && !differs[COMPARE_LIMITS];
    }
    if (json) {
        compare_print_json(built, matches, differs);
    } else if (matches) {
        printf("The module %s matches this source.\n", MK_HEX(hash));
        if (differs[COMPARE_COMPILER])
            printf("Its code, definition and limits are equal; it only names another compiler.\n");
    } else {
        printf("The module %s does not match this source, which gives %s.\n", MK_HEX(hash),
               MK_HEX(&built->id.hash));
        if (other != NULL)
            compare_print_parts(differs, &built->manifest, &other->manifest);
        else
            printf("To see what differs, give --check the module's file. A rollback can only be "
                   "checked in that way.\n");
    }
    return matches ? STATUS_DONE : STATUS_CHECK;
}
