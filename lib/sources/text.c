/* text.c - prices in the JSON of a URL, a command or a file. */
#include "sources/fetch.h"
#include "sources/json.h"

static const char *text_read(struct sources_decimal *ret, uint64_t *ret_time_ms,
                             const struct sources_from *from, const json_t *root)
{
    const json_t *price = json_object_get(root, "price"), *when = json_object_get(root, "time_ms");
    bool dated = when != NULL || from->tag == sources_from_File; /* a file's lines may be old */
    const char *rule;

    if (from->tag == sources_from_Http) {
        dated = from->u.http.time_pointer.some;
        price = sources_json_pointer(root, from->u.http.pointer);
        when = dated ? sources_json_pointer(root, from->u.http.time_pointer.v) : NULL;
    }
    if (price == NULL)
        return "price: missing";
    rule = sources_decimal_parse(ret, web_str(price));
    if (rule != NULL || !dated)
        return rule;
    return when == NULL ? "time: missing" : sources_json_time(ret_time_ms, when);
}

static void text_fetched(struct sources_fetch *f, const struct mk_http_message *m)
{
    uint64_t time_ms = SOURCES_NO_TIME;
    struct sources_decimal price;
    struct mk_fault why;
    const char *rule;
    json_t *root;

    if (m->status != 0 && m->status != 200) {
        mk_fault(&why, 0, "the server answered HTTP %u", m->status);
        sources_set_state(f->source, SOURCES_CONNECTING, why.text);
        return;
    }
    rule = sources_json_parse(&root, m->body);
    if (rule == NULL)
        rule = text_read(&price, &time_ms, f->source->from, root);
    if (rule == NULL) {
        struct sources_ratio ratio = sources_decimal_ratio(price);

        sources_quote(f->source, &ratio, time_ms, m->body);
    } else {
        sources_refuse(f->source, rule);
    }
    json_decref(root);
}

static void text_stop(void *started)
{
    for (struct sources_fetch *f = started; f->source != NULL; f++)
        sources_fetch_stop(f);
    mk_free(started);
}

static int text_start(void **ret, struct sources_source *const *v, size_t n,
                      struct mk_fault *reterr)
{
    struct sources_fetch *fetches = mk_alloc((n + 1) * sizeof *fetches); /* ends with a zero */

    for (size_t i = 0; i < n; i++) {
        fetches[i] = (struct sources_fetch){v[i], text_fetched};
        if (sources_fetch_start(&fetches[i], reterr) != 0) {
            text_stop(fetches);
            return MK_EINVALID;
        }
    }
    *ret = fetches;
    return 0;
}

const struct sources_kind sources_text_kind = {text_start, text_stop};
