/* series.c - see series.h. Namesakes are found by sorting, since a node may run thousands of
 * components. */
#include "node/series.h"

#include <internal/libc.h>

#include <stdlib.h>

static void series_escape(struct mk_buf *out, struct mk_str text, bool quoted)
{
    for (size_t i = 0; i < text.n; i++) {
        char c = text.p[i];

        if (c == '\n' || c == '\\' || (quoted && c == '"'))
            mk_buf_put_u8(out, '\\');
        mk_buf_put_u8(out, (uint8_t)(c == '\n' ? 'n' : c));
    }
}

void mk_series_head(struct mk_buf *out, const char *name, const char *type, const char *help)
{
    mk_buf_printf(out, "# HELP " MK_SERIES_PREFIX "%s ", name);
    series_escape(out, mk_str_of(help), /* quoted= */ false);
    mk_buf_printf(out, "\n# TYPE " MK_SERIES_PREFIX "%s %s\n", name, type);
}

void mk_series_label(struct mk_buf *out, struct mk_str name, struct mk_str value)
{
    mk_buf_printf(out, "%.*s=\"", (int)name.n, name.p);
    /* One value that is no text would make Prometheus refuse the whole scrape. */
    series_escape(out, mk_utf8_valid(value.p, value.n) ? value : MK_STR("(not UTF-8)"),
                  /* quoted= */ true);
    mk_buf_put_u8(out, '"');
}

struct mk_subject *mk_subjects_add(struct mk_subjects *s, const void *of, const struct mk_id *id)
{
    if (s->n == s->cap) {
        s->cap = 2 * s->cap + 8;
        s->v = mk_realloc(s->v, s->cap * sizeof *s->v);
    }
    s->v[s->n] = (struct mk_subject){.of = of, .id = id};
    return &s->v[s->n++];
}

void mk_subject_label(struct mk_subject *s, const char *name, struct mk_str value)
{
    if (s->labels.n > 0)
        mk_buf_put_u8(&s->labels, ',');
    mk_series_label(&s->labels, mk_str_of(name), value);
}

void mk_subject_label_id(struct mk_subject *s, const char *name, const uint8_t *id)
{
    char hex[17];

    mk_hex(hex, id, 8);
    mk_subject_label(s, name, mk_str_of(hex));
}

static int series_subject_compare(const struct mk_subject *a, const struct mk_subject *b)
{
    return mk_bytes_cmp(mk_buf_bytes(&a->labels), mk_buf_bytes(&b->labels));
}

/* Equals stay in the order in which they were added, so `copy` is the same in every scrape. */
static int series_subject_order(const void *x, const void *y)
{
    const struct mk_subject *const *a = x, *const *b = y;
    int order = series_subject_compare(*a, *b);

    return order != 0 ? order : (*a > *b) - (*a < *b);
}

/** Labels each run of equals by its ids or, where id_label is NULL, by number. */
static void series_subjects_split(struct mk_subject **v, size_t n, const char *id_label)
{
    mk_sort(v, n, sizeof *v, series_subject_order);
    for (size_t first = 0, end = 0; first < n; first = end) {
        while (end < n && series_subject_compare(v[first], v[end]) == 0)
            end++;
        for (size_t i = first; end - first > 1 && i < end; i++) {
            if (id_label != NULL)
                mk_subject_label_id(v[i], id_label, v[i]->id->b);
            else
                mk_buf_printf(&v[i]->labels, ",copy=\"%zu\"", i - first + 1);
        }
    }
}

void mk_subjects_distinguish(struct mk_subjects *s, const char *id_label)
{
    struct mk_subject **sorted = mk_alloc((s->n + 1) * sizeof *sorted);

    for (size_t i = 0; i < s->n; i++)
        sorted[i] = &s->v[i];
    if (id_label != NULL)
        series_subjects_split(sorted, s->n, id_label);
    series_subjects_split(sorted, s->n, NULL);
    mk_free(sorted);
}

void mk_subjects_done(struct mk_subjects *s)
{
    for (size_t i = 0; i < s->n; i++)
        mk_buf_done(&s->v[i].labels);
    mk_free(s->v);
    *s = (struct mk_subjects){0};
}
