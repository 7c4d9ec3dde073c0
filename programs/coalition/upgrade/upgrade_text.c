/* upgrade_text.c - see upgrade.h. The texts that it takes from a manifest have no line breaks, and
 * each stands at the end of a line or is a name, so none can pass for a line of this program. */
#include "code_engine.h"
#include "code_summary.h"
#include "upgrade/upgrade.h"

#include "wasm/rollback.h"

#include <internal/growth.h>
#include <mosaik/text.h>

#include <inttypes.h>

static void difference_put_limit(struct mk_buf *out, const char *label, uint64_t was, uint64_t is,
                                 const char *unit)
{
    mk_buf_printf(out, "%-10s%" PRIu64 " %s", label, is, unit);
    if (was != is)
        mk_buf_printf(out, " (CHANGED from %" PRIu64 ")", was);
    mk_buf_put_u8(out, '\n');
}

static void difference_put_interpreter(struct mk_buf *out, const struct mk_file_id *was,
                                       const struct mk_file_id *is)
{
    if (was->size == 0 && is->size == 0)
        return;
    mk_buf_printf(out, "interpreter: %s", is->size > 0 ? MK_HEX(&is->hash) : "none");
    if (mk_id_eq(&was->hash, &is->hash))
        mk_buf_put_str(out, " (as before)\n");
    else
        mk_buf_printf(out, " (CHANGED from %.16s)\n", was->size > 0 ? MK_HEX(&was->hash) : "none");
}

static void difference_put_item(struct mk_buf *out, bool is_new, const char *kind,
                                struct mk_str name)
{
    mk_buf_printf(out, "%-10sthe %s %s\n", is_new ? "adds:" : "extends:", kind, name.p);
}

static void difference_put_handlers(struct mk_buf *out, const char *kind, struct wasm_handlers was,
                                    struct wasm_handlers is)
{
    for (size_t i = 0; i < is.n; i++) {
        if (i >= was.n || !mk_str_eq(was.v[i].input, is.v[i].input) ||
            !mk_str_eq(was.v[i].answer, is.v[i].answer))
            difference_put_item(out, i >= was.n, kind, is.v[i].name);
    }
}

static const char *difference_kind_of(const struct wasm_surface *s)
{
    const struct mk_type *key = NULL, *value;
    struct mk_arena a = {0};
    const bool is_map =
        mk_type_of_grown_layout(&key, &value, s->layout, &a, NULL) == 0 && key != NULL;

    mk_arena_done(&a);
    return is_map ? "map" : "stream";
}

static void difference_put_definition(struct mk_buf *out, const struct wasm_definition *was,
                                      const struct wasm_definition *is)
{
    for (size_t i = 0; i < is->surfaces.n; i++) {
        const struct wasm_surface *s = &is->surfaces.v[i];

        if (i >= was->surfaces.n || !mk_str_eq(was->surfaces.v[i].layout, s->layout))
            difference_put_item(out, i >= was->surfaces.n, difference_kind_of(s), s->name);
    }
    difference_put_handlers(out, "command", was->commands, is->commands);
    difference_put_handlers(out, "query", was->queries, is->queries);
    for (size_t i = was->sources.n; i < is->sources.n; i++)
        mk_buf_printf(out, "adds:     the source %s of the role %s\n",
                      is->sources.v[i].surface.name.p, is->sources.v[i].role.p);
}

bool upgrade_adds_layouts(const struct wasm_module *older, const struct wasm_module *newer)
{
    struct mk_buf text = {0};
    bool adds;

    difference_put_definition(&text, &older->manifest.definition, &newer->manifest.definition);
    adds = text.n > 0;
    mk_buf_done(&text);
    return adds;
}

static void difference_put_origin(struct mk_buf *out, const struct wasm_module *m)
{
    const struct wasm_origin o = wasm_origin_of(m);

    if (wasm_is_rollback(m))
        mk_buf_printf(out, "rollback: to the rules of %s, revision %u; the data stays as it is\n",
                      MK_HEX(&o.hash), o.revision);
}

/* A manifest does not say whether the module has an `upgrade` rule, so any revision may. */
static void difference_put_conversions(struct mk_buf *out, const struct wasm_module *older,
                                       const struct wasm_module *newer)
{
    if (wasm_is_rollback(newer))
        mk_buf_put_str(
            out,
            "WARNING:  a rollback neither undoes nor repeats an `upgrade` rule. If one has "
            "converted\n"
            "          values, these rules may misread them, and leave data in both formats.\n");
    else if (wasm_is_rollback(older))
        mk_buf_printf(
            out,
            "WARNING:  the old module is a rollback to revision %u. If a later `upgrade` rule has\n"
            "          converted values, the new rules must handle data in both formats.\n",
            wasm_origin_of(older).revision);
}

void upgrade_put_difference(struct mk_buf *out, const struct wasm_module *older,
                            const struct wasm_module *newer)
{
    const struct wasm_manifest *was = &older->manifest, *is = &newer->manifest;

    mk_buf_printf(out, "old:      %s, revision %u\n", MK_HEX(&older->id.hash),
                  was->definition.revision);
    mk_buf_printf(out, "new:      %s, revision %u\n", MK_HEX(&newer->id.hash),
                  is->definition.revision);
    difference_put_origin(out, newer);
    difference_put_conversions(out, older, newer);
    difference_put_limit(out, "fuel:", was->limits.fuel, is->limits.fuel, "for each rule");
    difference_put_limit(out, "memory:", was->limits.memory_mib, is->limits.memory_mib, "MiB");
    difference_put_limit(out, "state:", was->limits.state_mib, is->limits.state_mib, "MiB");
    difference_put_interpreter(out, &older->interpreter_id, &newer->interpreter_id);
    difference_put_definition(out, &was->definition, &is->definition);
    code_summary_put_run_time(out, newer, "");
    mk_buf_printf(out, "its author says that it was built with: %s, %s\n", is->language.p,
                  is->compiler.p);
    if (!mk_str_eq(was->definition.about, is->definition.about))
        mk_buf_printf(out, "its author describes it as: %s\n", is->definition.about.p);
}

void upgrade_put_caution(struct mk_buf *out, const char *config)
{
    mk_buf_put_str(
        out, "The new rules can change or delete all of the organism's data. They cannot "
             "reach your files,\nkeys or network. To compare the module with its source, run\n"
             "`coalition build PROJECT --check FILE`.\n");
    code_engine_put_warning(out, config);
}
