/* types.c - see types.h. Guests see these limits through the imports, so they must never change. */
#include "wasm/types.h"

#include <internal/growth.h>

#include <string.h>

#define TYPES_FIELDS_MAX 1024u
#define TYPES_STEPS_MAX 1024u /* for each byte of a list */
#define TYPES_VARIANTS_PER_STEP 4u
#define TYPES_DEFAULTS_MIB 64u

/* NOLINTBEGIN(misc-no-recursion): a layout has a limited depth */

static int types_check_fields(const struct mk_type *t, struct mk_fault *reterr)
{
    int rv = t->inner != NULL ? types_check_fields(t->inner, reterr) : 0;

    if (t->n_fields > TYPES_FIELDS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "a type has over %u fields or variants",
                        TYPES_FIELDS_MAX);
    for (size_t i = 0; rv == 0 && i < t->n_fields; i++) {
        for (size_t k = 0; k < i; k++)
            if (strcmp(t->fields[k].name, t->fields[i].name) == 0)
                return mk_fault(reterr, MK_EMALFORMED, "two fields or variants are named %.64s",
                                t->fields[i].name);
        rv = types_check_fields(t->fields[i].type, reterr);
    }
    return rv;
}

/* The most steps that one pass takes for a byte. The codec searches variants one by one, and visits
 * added fields that have no bytes. Outside of lists, the layout's own length bounds that. */
static size_t types_steps(const struct mk_type *t, bool in_list)
{
    size_t own = 1 + (t->kind == MK_KIND_ENUM ? t->n_fields / TYPES_VARIANTS_PER_STEP : 0);
    size_t most = t->inner != NULL ? types_steps(t->inner, in_list || t->kind == MK_KIND_SEQ) : 0;

    for (size_t i = 0; i < t->n_fields; i++) {
        const size_t steps = types_steps(t->fields[i].type, in_list);

        own += t->kind == MK_KIND_STRUCT && t->fields[i].since > 0;
        most = mk_max(most, steps);
    }
    return most + (in_list ? own : 0);
}

static size_t types_largest_item(const struct mk_type *t)
{
    size_t most = t->inner != NULL ? types_largest_item(t->inner) : 0;

    for (size_t i = 0; i < t->n_fields; i++) {
        const size_t size = types_largest_item(t->fields[i].type);

        most = mk_max(most, size);
    }
    return t->kind == MK_KIND_SEQ && t->inner != NULL ? mk_max(most, t->inner->size) : most;
}

/* NOLINTEND(misc-no-recursion) */

int wasm_type_check(const struct mk_type *t, struct mk_fault *reterr)
{
    const int rv = t != NULL ? types_check_fields(t, reterr) : 0;
    size_t passes = 1;

    if (t == NULL || rv != 0)
        return rv;
    for (uint16_t r = mk_type_grown_at(t, MK_REVISION_ANY); r > 0; r = mk_type_grown_at(t, r - 1))
        passes++;
    if (passes * types_steps(t, /* in_list= */ false) > TYPES_STEPS_MAX)
        return mk_fault(reterr, MK_ELIMIT,
                        "a list would be too slow to decode; give its items fewer added fields or "
                        "variants, or use a new type");
    return 0;
}

int wasm_content_check(struct mk_str layout, struct mk_str defaults, struct mk_fault *reterr)
{
    const struct mk_type *t = NULL;
    struct mk_arena arena = {0};
    int rv = 0;

    if (layout.n > 0 && mk_type_of_grown_layout(NULL, &t, layout, &arena, NULL) == 0) {
        const uint64_t items = defaults.n / 2; /* each has a character and a comma */

        rv = wasm_type_check(t, reterr);
        if (rv == 0 && items * types_largest_item(t) > (uint64_t)TYPES_DEFAULTS_MIB << 20)
            rv = mk_fault(reterr, MK_ELIMIT,
                          "the content's defaults could take over %u MiB of memory; shorten them",
                          TYPES_DEFAULTS_MIB);
    }
    mk_arena_done(&arena);
    return rv;
}
