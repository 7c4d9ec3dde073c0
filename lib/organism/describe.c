/* describe.c - an organism's layouts as text (internal/description.h). */
#include "organism/growth.h"
#include "organism/reports.h"

#include <internal/closed.h>

#include <string.h>

static void describe_begin(struct mk_buf *out, const char *kind, const char *name, unsigned since)
{
    mk_buf_printf(out, "%s\t%.*s\t%u\t", kind, (int)strcspn(name, "\t\n"), name, since);
}

static void describe_surface(struct mk_buf *out, const struct mk_surface_spec *s, uint16_t revision)
{
    mk_buf_put_u8(out, '\t');
    if (s->key != NULL) {
        mk_layout_at(out, s->key, revision);
        mk_buf_put_u8(out, '>');
    }
    mk_layout_at(out, s->value, revision);
    mk_buf_put_str(out, "\t\n");
}

static void describe_handlers(struct mk_buf *out, const struct organism *o, enum organism_kind kind,
                              uint16_t revision)
{
    const bool is_query = kind == ORGANISM_QUERY;
    const struct coa_handler *h = is_query ? o->author->queries : o->author->commands;
    unsigned n = is_query ? o->author->n_queries : o->author->n_commands;

    for (; n > 0 && h->since <= revision; h++, n--) {
        const uint32_t reported =
            is_query ? ORGANISM_NO_REPORT : organism_report_since(o->author, h);

        describe_begin(out, is_query ? "query" : "command", h->name, h->since);
        if (reported <= revision)
            mk_buf_printf(out, "Report@%u", (unsigned)reported);
        mk_buf_put_u8(out, '\t');
        mk_layout_at(out, organism_type_or_empty(h->input), revision);
        mk_buf_put_u8(out, '\t');
        if (h->answer != NULL)
            mk_layout_at(out, h->answer, revision);
        mk_buf_put_u8(out, '\n');
    }
}

static uint16_t describe_adopted_since(const struct coa_observed *s, unsigned source_revision)
{
    const struct coa_adoption *first = s->adopts;

    while (first->source_revision < source_revision)
        first++;
    return first->since;
}

/* Each addition is marked with the observer's revision that adopted it, not with the source's. */
static void describe_observed(struct mk_buf *out, const struct coa_observed *s, uint16_t revision)
{
    struct mk_buf text = {0};
    const char *rest;

    describe_surface(&text, &s->surface, organism_adopted(s, revision));
    rest = mk_buf_text(&text);
    for (const char *mark; (mark = strchr(rest, '@')) != NULL;) {
        unsigned source_revision = 0;
        uint16_t since;

        mk_buf_put(out, rest, (size_t)(mark - rest));
        for (rest = mark + 1; *rest >= '0' && *rest <= '9'; rest++)
            source_revision = source_revision * 10 + (unsigned)(*rest - '0');
        since = describe_adopted_since(s, source_revision);
        if (since > 0)
            mk_buf_printf(out, "@%u", since);
    }
    mk_buf_put_str(out, rest);
    mk_buf_done(&text);
}

/* In the framework's order, which is the one that the log and the snapshots depend on. */
static void describe_sources(struct mk_buf *out, const struct organism *o, unsigned since,
                             uint16_t revision)
{
    for (unsigned role = 0; role < MK_COUNT(o->span.cited); role++) {
        for (unsigned i = 0; i < SPAN_CITED_MAX; i++) {
            const struct mk_surface_spec *s = o->span.cited[role][i].spec;

            if (s == NULL || o->span.since[role][i] != since)
                continue;
            describe_begin(out, s->kind == MK_SURFACE_ORDERED ? "ordered source" : "source",
                           s->name, since);
            mk_buf_printf(out, "%u", role);
            describe_observed(out, mk_container_of(s, struct coa_observed, surface), revision);
        }
    }
}

void organism_describe(const struct mk_machine *m, uint16_t revision, struct mk_buf *out)
{
    const struct organism *o = organism_machine_of(m)->organism;
    const struct coa_organism *a = o->author;

    mk_buf_printf(out, "revision\t%u\n", revision);
    for (unsigned i = 0; i < a->n_specs && a->specs[i].since <= revision; i++) {
        describe_begin(out, mk_surface_kind_name(a->specs[i].kind), a->specs[i].name,
                       a->specs[i].since);
        if (mk_closure_at(&a->specs[i], revision) != MK_OPEN)
            mk_buf_printf(out, "%s@%u", a->specs[i].closed == MK_CLOSED ? "Closed" : "OwnKey",
                          mk_closing_revision(&a->specs[i]));
        describe_surface(out, &a->specs[i], revision);
    }
    describe_handlers(out, o, ORGANISM_COMMAND, revision);
    describe_handlers(out, o, ORGANISM_QUERY, revision);
    for (unsigned since = 0; a->n_sources > 0 && since <= revision; since++)
        describe_sources(out, o, since, revision);
}
