/* items.c - from a proof to the items that a caller sees (catalog.h).
 *
 * Items are made of the proof alone, so the door cannot show what it cannot prove. Values look as
 * mk_print_json() has them, except that bytes are text where they can be and prices are decimals.
 */
#include "gateway/data/catalog.h"
#include "price-feed/price_feed.h"

#include <internal/growth.h>
#include <internal/logical.h>
#include <string.h>

#define HEX_KEY "hex:"

/* Types of surfaces are built of layouts, so they are recognised by their fields. */
static bool items_same_type(const struct mk_type *t, const struct mk_type *known)
{
    if (t->kind != known->kind || t->size != known->size || t->n_fields != known->n_fields)
        return false;
    for (size_t i = 0; i < t->n_fields; i++) {
        if (strcmp(t->fields[i].name, known->fields[i].name) != 0 ||
            t->fields[i].offset != known->fields[i].offset ||
            !items_same_type(t->fields[i].type, known->fields[i].type))
            return false;
    }
    return true;
}

json_t *door_body(struct mk_bytes b)
{
    if (!mk_utf8_valid(b.p, b.n))
        return json_pack("{s:o}", "hex", web_json_hex(b));
    return json_stringn(b.n > 0 ? (const char *)b.p : "", b.n);
}

/* Also gathers the evidence pointers that it passes, unless found is NULL. */
static json_t *items_value(const struct mk_type *t, const void *value, struct door_pointers *found);

static json_t *items_struct(const struct mk_type *t, const void *value, struct door_pointers *found)
{
    const struct price_decimal *price = value;
    char decimal[64];
    json_t *out;

    if (items_same_type(t, &price_decimal_type) && price->scale <= COA_SCALE_MAX) {
        price_decimal_format(price, decimal);
        return json_string(decimal);
    }
    if (found != NULL && items_same_type(t, &mk_evidence_pointer_type)) {
        if (found->n < DOOR_CITES_MAX)
            memcpy(&found->v[found->n++], value, t->size);
        else
            found->left_out++;
    }
    out = json_object();
    for (const struct mk_field *f = t->fields; f < t->fields + t->n_fields; f++)
        json_object_set_new(out, f->name,
                            items_value(f->type, (const char *)value + f->offset, found));
    return out;
}

static json_t *items_enum(const struct mk_type *t, const void *value, struct door_pointers *found)
{
    const struct mk_field *variant = t->fields;

    while (variant->tag != *(const uint32_t *)value)
        variant++;
    if (variant->type == &mk_unit_type)
        return json_string(variant->name);
    return json_pack("{s:o}", variant->name,
                     items_value(variant->type, (const char *)value + variant->offset, found));
}

static json_t *items_list(const struct mk_type *of, const struct mk_ids *list,
                          struct door_pointers *found)
{
    json_t *out = json_array();

    for (size_t i = 0; i < list->n; i++)
        json_array_append_new(out, items_value(of, (const char *)list->v + i * of->size, found));
    return out;
}

static json_t *items_value(const struct mk_type *t, const void *value, struct door_pointers *found)
{
    if (mk_is_plain_struct(t))
        return items_struct(t, value, found);
    if (t->kind == MK_KIND_ENUM)
        return items_enum(t, value, found);
    if (t->kind == MK_KIND_SEQ)
        return items_list(t->inner, value, found);
    if (t->kind == MK_KIND_BYTES)
        return door_body(*(const struct mk_bytes *)value);
    if (t->kind == MK_KIND_OPTION && *(const bool *)value)
        return items_value(t->inner, (const char *)value + t->offset, found);
    return web_json_of(t, value);
}

/* Members do not decode what is written to a collection, so it may be no value of its type. */
static json_t *items_decode(const struct mk_type *t, struct mk_bytes encoded,
                            struct door_pointers *found)
{
    struct mk_arena arena = {0};
    void *value = mk_arena_take(&arena, t->size);
    struct mk_fault why;
    json_t *v = mk_decode(value, t, encoded, &arena, &why) == 0
                    ? items_value(t, value, found)
                    : json_pack("{s:o,s:s*}", "malformed", web_json_hex(encoded), "error",
                                mk_is_later_variant(&why) ? MK_LATER_VARIANT : NULL);

    mk_arena_done(&arena);
    return v;
}

/* A queue stores the priority before the value. */
static struct mk_bytes items_unrank(uint64_t *ret_priority, const struct door_surface *s,
                                    struct mk_bytes stored)
{
    struct mk_reader r = {stored.p, stored.n};

    *ret_priority = s->spec.kind == MK_SURFACE_QUEUE ? mk_read_varint(&r) : 0;
    return r.failed ? stored : MK_BYTES(r.p, r.n);
}

json_t *door_value(const struct mk_type *t, struct mk_bytes encoded)
{
    return items_decode(t, encoded, NULL);
}

json_t *door_stored_value(const struct door_surface *s, struct mk_bytes stored)
{
    uint64_t priority;

    return door_value(s->spec.value, items_unrank(&priority, s, stored));
}

static bool items_is_hex(const struct mk_type *t)
{
    return t != NULL &&
           (t->kind == MK_KIND_ID || t->kind == MK_KIND_PEER || t->kind == MK_KIND_ARRAY);
}

/* Others choose the keys too, so outside `untrusted` a key is always hex. */
static void items_put_entry(json_t *item, const struct door_surface *s,
                            const struct mk_page_entry *e, bool raw)
{
    uint64_t priority;
    struct mk_bytes encoded = items_unrank(&priority, s, e->value.v);
    bool plain = items_is_hex(s->spec.key) && e->key.n == s->spec.key->size;
    json_t *hex = web_json_hex(e->key);
    json_t *value = raw ? web_json_hex(encoded) : items_decode(s->spec.value, encoded, NULL);

    json_object_set_new(item, "key",
                        json_sprintf("%s%s", raw || plain ? "" : HEX_KEY, json_string_value(hex)));
    json_decref(hex);
    if (s->spec.kind == MK_SURFACE_QUEUE)
        json_object_set_new(item, "priority", web_json_of(&mk_u64_type, &priority));
    if (!raw && !plain && s->spec.key != NULL)
        value =
            json_pack("{s:o,s:o}", "key", items_decode(s->spec.key, e->key, NULL), "value", value);
    json_object_set_new(item, raw ? "value" : "untrusted", value);
}

static json_t *items_add(json_t *list, const struct door_surface *s, const struct mk_head *at)
{
    json_t *item = json_pack("{s:o,s:s,s:I}", "ref", door_ref(s->name, at->index, &at->commit),
                             "by", s->component->name, "at_ms", (json_int_t)at->time_ms);

    json_array_append_new(list, item);
    return item;
}

size_t door_entry_count(const struct mk_answer_proof *p)
{
    if (p->tag == mk_answer_proof_Range)
        return p->u.range.count;
    return p->tag == mk_answer_proof_Entries ? p->u.entries.entries.n : 0;
}

struct mk_page_entry door_entry_at(const struct mk_answer_proof *p, size_t i)
{
    const struct mk_range_entry *e;

    if (p->tag == mk_answer_proof_Entries)
        return p->u.entries.entries.v[i];
    e = &p->u.range.page.entries.v[p->u.range.first + i];
    return (struct mk_page_entry){.key = e->key, .value = {true, e->value}};
}

json_t *door_items(const struct door_surface *s, const struct mk_answer_proof *p, bool raw)
{
    const struct mk_answer_items *run = &p->u.items;
    struct mk_head at = mk_answer_certificate(p)->head;
    json_t *list = json_array();

    for (size_t i = 0; i < door_entry_count(p); i++) {
        const struct mk_page_entry e = door_entry_at(p, i);

        if (e.value.some)
            items_put_entry(items_add(list, s, &at), s, &e, raw);
    }
    for (size_t i = 0; p->tag == mk_answer_proof_Items && i <= run->payloads.n; i++) {
        struct mk_bytes payload = i == 0 ? run->first.payload : run->payloads.v[i - 1];

        at.index = run->first.index + i;
        at.commit = mk_answer_commit(run, i);
        json_object_set_new(items_add(list, s, &at), raw ? "value" : "untrusted",
                            raw ? web_json_hex(payload)
                                : items_decode(s->spec.value, payload, NULL));
    }
    return list;
}

json_t *door_items_certified(const struct door_surface *s, const struct mk_answer_proof *p,
                             bool raw, unsigned members)
{
    const struct mk_certificate *c = mk_answer_certificate(p);
    json_t *list = door_items(s, p, raw);

    if (json_array_size(list) == 0)
        items_add(list, s, &c->head);
    json_object_set_new(json_array_get(list, 0), "certified",
                        json_pack("{s:i,s:i}", "by", (int)c->signatures.n, "of", (int)members));
    return list;
}

void door_pointers_of(struct door_pointers *ret, const struct door_surface *s,
                      const struct mk_answer_proof *p)
{
    uint64_t priority;

    ret->n = ret->left_out = 0;
    if (p->tag == mk_answer_proof_Items)
        json_decref(items_decode(s->spec.value, p->u.items.first.payload, ret));
    else if (door_entry_count(p) > 0 && door_entry_at(p, 0).value.some)
        json_decref(items_decode(s->spec.value,
                                 items_unrank(&priority, s, door_entry_at(p, 0).value.v), ret));
}

void door_put_cites(json_t *item, json_t *cites, const struct door_pointers *of)
{
    size_t unresolved = of->n + of->left_out - json_array_size(cites);

    json_object_set_new(item, "cites", cites);
    if (unresolved > 0)
        web_set_number(item, "unresolved", unresolved);
}

bool door_key_parse(struct mk_bytes *ret, const struct door_surface *s, struct mk_str text,
                    struct mk_arena *a)
{
    const struct mk_type *t = s->spec.key;
    void *value;

    if (mk_str_skip(&text, HEX_KEY) || items_is_hex(t)) {
        value = mk_arena_take(a, text.n / 2 + 1);
        *ret = MK_BYTES(value, text.n / 2);
        return mk_unhex(value, ret->n, text.p, text.n) == 0;
    }
    if (t == NULL)
        return false;
    if (t->kind == MK_KIND_STR || t->kind == MK_KIND_BYTES) {
        *ret = mk_encode_in(a, &mk_text_type, &text);
        return true;
    }
    value = mk_arena_take(a, t->size);
    if (!mk_logical_parse(value, t, text) && coa_read_json(value, t, "key", text, a, NULL) != 0)
        return false;
    *ret = mk_encode_in(a, t, value);
    return true;
}

bool door_key_begins(const struct door_surface *s, struct mk_bytes key, struct mk_str prefix)
{
    const struct mk_type *t = s->spec.key;
    bool hex = t == NULL || items_is_hex(t);
    json_t *shown = hex ? web_json_hex(key) : items_decode(t, key, NULL);
    struct mk_buf text = {0};
    bool begins;

    if (json_is_string(shown))
        mk_buf_put(&text, json_string_value(shown), json_string_length(shown));
    else
        web_dump(&text, shown, JSON_ENCODE_ANY);
    if (hex)
        mk_str_skip(&prefix, HEX_KEY);
    begins = text.n >= prefix.n && mk_bytes_eq(MK_BYTES(text.p, prefix.n), mk_str_bytes(prefix));
    mk_buf_done(&text);
    json_decref(shown);
    return begins;
}
