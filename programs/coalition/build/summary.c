/* summary.c - see code_summary.h. */
#include "code_summary.h"

#include "organism/guard.h"

#include <inttypes.h>

#define SUMMARY_FUEL_PER_S 1e9 /* of typical code; a plain loop is several times faster */

static void summary_put_limits(struct mk_buf *out, const struct wasm_limits *limits)
{
    mk_buf_printf(out, "%" PRIu64 " fuel for each rule, %u MiB of memory, %u MiB of state",
                  limits->fuel, limits->memory_mib, limits->state_mib);
}

void code_summary_put(struct mk_buf *out, const struct wasm_module *m, const char *indent)
{
    const struct wasm_manifest *manifest = &m->manifest;

    mk_buf_printf(out, "%shash         %s\n", indent, MK_HEX(&m->id.hash));
    mk_buf_printf(out, "%stype         %s, revision %u\n", indent, manifest->definition.type.p,
                  manifest->definition.revision);
    mk_buf_printf(out, "%ssize         %zu bytes\n", indent, m->bytes.n);
    mk_buf_printf(out, "%slimits       ", indent);
    summary_put_limits(out, &manifest->limits);
    if (wasm_has_fixed_fuel(manifest))
        mk_buf_put_str(out, "; the fuel is fixed");
    mk_buf_printf(out, "\n%sbuilt from   %s, with %s\n", indent, manifest->language.p,
                  manifest->compiler.p);
    if (manifest->interpreter.some)
        mk_buf_printf(out, "%sinterpreter  %s, %" PRIu64 " bytes\n", indent,
                      MK_HEX(&manifest->interpreter.v.hash), manifest->interpreter.v.size);
}

void code_summary_put_run_time(struct mk_buf *out, const struct wasm_module *m, const char *indent)
{
    if (wasm_has_fixed_fuel(&m->manifest))
        mk_buf_printf(out, "%sThe fuel is fixed, and typically lasts a rule up to %.2g s.\n",
                      indent, (double)m->manifest.limits.fuel / SUMMARY_FUEL_PER_S);
    else
        mk_buf_printf(out,
                      "%sThe fuel is not fixed: each stored entry that a rule iterates over adds "
                      "%u or more.\n",
                      indent, WASM_SCAN_FUEL);
    mk_buf_printf(out,
                  "%sA rule may run for up to %u s, or the time_ms of your node file; an upgrade "
                  "gets 1 ms more\n"
                  "%sfor each entry. If members disagree on a run, or replay it, its limits are 10 "
                  "or more times higher.\n",
                  indent, ORGANISM_TIME_MS / 1000, indent);
}

static void summary_end_line(struct mk_buf *out, uint16_t since)
{
    if (since > 0)
        mk_buf_printf(out, " (since revision %u)", since);
    mk_buf_put_u8(out, '\n');
}

static void summary_put_handlers(struct mk_buf *out, const char *indent, const char *kind,
                                 const struct wasm_handlers *handlers)
{
    for (size_t i = 0; i < handlers->n; i++) {
        const struct wasm_handler *h = &handlers->v[i];

        mk_buf_printf(out, "%s%-12s %s", indent, kind, h->name.p);
        if (h->input.n > 0)
            mk_buf_printf(out, ": %s", h->input.p);
        if (h->answer.n > 0)
            mk_buf_printf(out, " -> %s", h->answer.p);
        summary_end_line(out, h->since);
    }
}

static const char *summary_kind(const struct wasm_surface *s)
{
    struct mk_str rest = s->layout;

    mk_str_cut(&rest, '>');
    if (rest.p == NULL)
        return "stream";
    return s->ordered ? "ordered map" : "map";
}

void code_summary_put_layouts(struct mk_buf *out, const struct wasm_module *m, const char *indent)
{
    const struct wasm_definition *d = &m->manifest.definition;

    if (d->about.n > 0)
        mk_buf_printf(out, "%sabout        %s\n", indent, d->about.p);
    if (d->content.n > 0)
        mk_buf_printf(out, "%scontent      %s\n", indent, d->content.p);
    for (size_t i = 0; i < d->surfaces.n; i++) {
        const struct wasm_surface *s = &d->surfaces.v[i];

        mk_buf_printf(out, "%s%-12s %s: %s", indent, summary_kind(s), s->name.p, s->layout.p);
        summary_end_line(out, s->since);
    }
    summary_put_handlers(out, indent, "command", &d->commands);
    summary_put_handlers(out, indent, "query", &d->queries);
    for (size_t i = 0; i < d->sources.n; i++) {
        const struct wasm_surface *s = &d->sources.v[i].surface;

        mk_buf_printf(out, "%ssource       %s of %s: %s", indent, s->name.p, d->sources.v[i].role.p,
                      s->layout.p);
        summary_end_line(out, s->since);
    }
}

json_t *code_summary_json(const struct wasm_module *m)
{
    const struct wasm_manifest *manifest = &m->manifest;
    const struct wasm_definition *d = &manifest->definition;

    return json_pack(
        "{s:o, s:I, s:s, s:s, s:i, s:{s:I, s:I, s:I}, s:s, s:s, s:o, s:o*}", "hash",
        json_id(&m->id.hash), "size", (json_int_t)m->bytes.n, "type", d->type.p, "about",
        d->about.p, "revision", d->revision, "limits", "fuel", (json_int_t)manifest->limits.fuel,
        "memory_mib", (json_int_t)manifest->limits.memory_mib, "state_mib",
        (json_int_t)manifest->limits.state_mib, "language", manifest->language.p, "compiler",
        manifest->compiler.p, "interpreter",
        manifest->interpreter.some ? json_id(&manifest->interpreter.v.hash) : json_null(),
        "fixed_fuel", wasm_has_fixed_fuel(manifest) ? json_true() : NULL);
}
