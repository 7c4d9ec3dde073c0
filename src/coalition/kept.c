/* kept.c - see internal/kept.h. */
#include <internal/kept.h>

#include <coalition/service.h>
#include <internal/vec.h>
#include <mosaik/retention.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

/* Only a service's code has the limits, so a file that is read without it shows the defaults. */
static struct mk_surface_spec kept_spec_of(const struct coa_organism_file *f,
                                           const struct coa_surface *surface, struct mk_arena *a)
{
    struct mk_surface_spec all[MK_SURFACES_MAX], spec = {.kind = MK_SURFACE_MAP};
    const unsigned n =
        f->content != NULL ? coa_service_surfaces(f->service, all, f->content, a) : 0;

    for (unsigned i = 0; i < n; i++) {
        if (mk_str_is(surface->name, all[i].name))
            return all[i];
    }
    (void)coa_surface_spec(&spec, surface, a, NULL); /* one of an unknown kind is no stream */
    return spec;
}

static const char *kept_limit(const struct mk_surface_spec *spec, struct mk_str promised,
                              struct mk_arena *a)
{
    struct mk_retention kept, more;

    mk_retention_declared(spec, &kept);
    if (promised.n > 0 && mk_retention_parse(&more, promised, NULL) == 0)
        mk_retention_raise(&kept, &more);
    return mk_arena_printf(
        a, "the newest %" PRIu64 " items%s, within %g MiB", kept.commits,
        kept.ms > 0 ? mk_arena_printf(a, " or %g hours", (double)kept.ms / COA_HOUR_MS) : "",
        (double)kept.bytes / (1 << 20));
}

const char *coa_kept_data(const struct coa_organism_file *f, const struct coa_service *module,
                          struct mk_str promised, struct mk_arena *a)
{
    struct kept_stream {
        const char *name, *limit;
    };
    MK_AUTO_VEC(struct kept_stream, streams);
    MK_AUTO_BUF(text);
    const size_t n = f != NULL ? f->surfaces.n : module != NULL ? module->n_specs : 0;

    for (size_t i = 0; i < n; i++) {
        const struct mk_surface_spec spec =
            f != NULL ? kept_spec_of(f, &f->surfaces.v[i], a) : module->specs[i];

        if (spec.kind == MK_SURFACE_STREAM)
            MK_VEC_PUSH(&streams, (struct kept_stream){spec.name, kept_limit(&spec, promised, a)});
    }
    for (size_t i = 0; i < streams.n; i++) {
        const struct kept_stream *s = &streams.v[i];

        mk_buf_printf(&text, "%s%s", i > 0 ? ", " : "", s->name);
        if (i + 1 == streams.n || strcmp(s->limit, s[1].limit) != 0)
            mk_buf_printf(&text, " (%s)", s->limit);
    }
    if (streams.n == 0)
        return "the present data";
    return mk_arena_printf(a, "the present data, and the stream%s %s", streams.n > 1 ? "s" : "",
                           mk_buf_text(&text));
}
