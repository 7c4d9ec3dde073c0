/* status_results.c - see status_results.h. */
#include "status_results.h"

#include <mosaik/text.h>

#include <string.h>

/* The row of that peer, which is added if it has none. */
static json_t *results_row(json_t *rows, const char *peer)
{
    json_t *row;
    size_t i;

    json_array_foreach(rows, i, row)
    {
        if (strcmp(text_at(row, "peer"), peer) == 0)
            return row;
    }
    row = json_pack("{s:s, s:{}, s:[]}", "peer", peer, "code", "differs_from");
    json_array_append_new(rows, row);
    return row;
}

static void results_set_code(json_t *row, const json_t *source)
{
    json_t *code = json_object_get(source, "code");

    if (json_is_object(code))
        json_object_set(row, "code", code);
}

static json_t *results_among(const struct health_member *v, size_t n)
{
    json_t *rows = json_array();
    const json_t *first = NULL, *d;
    size_t k;

    for (const struct health_member *m = v; m < v + n; m++)
        if (m->component != NULL)
            results_set_code(results_row(rows, text_at(m->node, "peer")), m->node);
    for (const struct health_member *m = v; m < v + n; m++) {
        json_array_foreach(json_object_get(m->component, "results_differ"), k, d)
        {
            json_t *other = results_row(rows, text_at(d, "peer"));

            if (json_object_size(json_object_get(other, "code")) == 0)
                results_set_code(other, d);
            json_array_append_new(json_object_get(other, "differs_from"),
                                  json_string(text_at(m->node, "peer")));
            if (first == NULL || number_of(d, "index") < number_of(first, "index"))
                first = d;
        }
    }
    if (first != NULL)
        return json_pack("{s:s, s:o}", "at", text_at(first, "at"), "members", rows);
    json_decref(rows);
    return NULL;
}

json_t *status_results_of(const struct health *h)
{
    return mk_reports_deny(&h->reports, "results_differ") ? NULL : results_among(h->members, h->n);
}

json_t *status_results_at(const json_t *node, const json_t *component)
{
    const struct health_member only = {.node = (json_t *)node, .component = component};

    return results_among(&only, 1);
}

/* The texts come from other owners' nodes. */
static void results_put_printable(struct mk_buf *out, const char *text)
{
    for (; *text != '\0'; text++)
        mk_buf_put_u8(out, (uint8_t)(*text >= ' ' && *text <= '~' ? *text : '?'));
}

void status_results_text(struct mk_buf *out, const json_t *results, const char *separator)
{
    struct mk_buf part = {0};
    const json_t *row;
    size_t i;

    mk_buf_put_str(out, "the members' results differ at ");
    results_put_printable(out, text_at(results, "at"));
    json_array_foreach(json_object_get(results, "members"), i, row)
    {
        const json_t *code = json_object_get(row, "code");
        const size_t against = json_array_size(json_object_get(row, "differs_from"));

        mk_buf_clear(&part);
        mk_buf_printf(&part, "%.16s runs code %.16s%s%.32s", text_at(row, "peer"),
                      text_at(code, "hash")[0] != '\0' ? text_at(code, "hash") : "unknown",
                      text_at(code, "runtime")[0] != '\0' ? ", " : "", text_at(code, "runtime"));
        if (against > 0)
            mk_buf_printf(&part, " (differs from %zu member%s)", against, against == 1 ? "" : "s");
        mk_buf_put_u8(&part, 0);
        mk_buf_put_str(out, separator);
        results_put_printable(out, (const char *)part.p);
    }
    mk_buf_done(&part);
}
