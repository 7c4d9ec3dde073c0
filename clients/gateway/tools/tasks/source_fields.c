/* source_fields.c - see source_fields.h. */
#include "gateway/tools/tasks/source_fields.h"

#include "gateway/tools/tasks/tasks.h"

static bool source_fields_is_url(struct mk_str text)
{
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] <= ' ' || text.p[i] > '~')
            return false;
    return mk_str_starts(text, "https://") || mk_str_starts(text, "http://");
}

static bool source_fields_fits(const json_t *value)
{
    return web_str(value).n > 0 && web_str(value).n <= DOOR_SOURCE_TEXT_MAX;
}

json_t *door_source_fields_of(const struct board_record *r)
{
    static const char *const texts[] = {"external_ref", "milestone", "due"};
    static const char *const lists[] = {"references", "links"};
    struct mk_str line = mk_bytes_str(r->text);
    json_t *stated, *fields;

    /* Those with a nonce keep what an update has replaced. */
    if (r->kind.tag != board_kind_Imported || r->nonce != 0 || r->text.n == 0)
        return NULL;
    mk_str_cut(&line, '\n');
    /* Release 0.4.0 wrote only the source's record, which has some of the same keys. */
    mk_str_skip(&line, DOOR_SOURCE_START);
    stated = line.n > 0 ? json_loadb(line.p, line.n, JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, NULL)
                        : NULL;
    fields = json_object();
    for (size_t i = 0; i < MK_COUNT(texts); i++) {
        json_t *value = json_object_get(stated, texts[i]);

        if (source_fields_fits(value))
            json_object_set(
                fields, i == 0 && source_fields_is_url(web_str(value)) ? "url" : texts[i], value);
    }
    for (size_t i = 0; i < MK_COUNT(lists); i++) {
        const json_t *all = json_object_get(stated, lists[i]);
        json_t *list = json_array();

        for (size_t k = 0; k < mk_min(json_array_size(all), DOOR_SOURCE_LIST_MAX); k++)
            if (source_fields_fits(json_array_get(all, k)))
                json_array_append(list, json_array_get(all, k));
        if (json_array_size(list) > 0)
            json_object_set(fields, lists[i], list);
        json_decref(list);
    }
    json_decref(stated);
    return fields;
}

static json_t *source_fields_escaped(const struct door_board *v, const json_t *text)
{
    return door_task_words(v, mk_str_bytes(web_str(text)));
}

json_t *door_task_source_fields(const struct door_board *v, const struct board_detail *d)
{
    const struct board_record *r =
        d->source.some && d->records > 0 ? door_task_record(v, &d->id, 0) : NULL;
    json_t *fields = r != NULL ? door_source_fields_of(r) : NULL, *value;
    const char *key;

    json_object_foreach(fields, key, value)
    {
        for (size_t i = 0; i < json_array_size(value); i++)
            json_array_set_new(value, i, source_fields_escaped(v, json_array_get(value, i)));
        if (json_is_string(value))
            json_object_set_new(fields, key, source_fields_escaped(v, value));
    }
    return fields;
}

void door_source_fields_put(struct mk_buf *out, const struct board_record *r)
{
    json_t *fields = door_source_fields_of(r), *value;
    const char *key;

    json_object_foreach(fields, key, value)
    {
        for (size_t i = 0; i < mk_max(json_array_size(value), 1); i++) {
            const struct mk_str text =
                web_str(json_is_array(value) ? json_array_get(value, i) : value);

            mk_buf_put(out, text.p, text.n);
            mk_buf_put_u8(out, '\n');
        }
    }
    json_decref(fields);
}
