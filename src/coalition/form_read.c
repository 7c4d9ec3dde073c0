/* form_read.c - a file's table into a value, by the type's own table (coalition/service.h).
 *
 * The type knows nearly all: names, widths, limits, order. So a message can name the key, what is
 * wrong with it and what would be right, and no service writes a parser. A value that is left out
 * comes from the defaults; inside of a list there are none, so an item must state its fields. */
#include "coalition/form.h"

#include "codec/rules.h"
#include "codec/scalar.h"
#include "coalition/form_number.h"
#include "coalition/omitted.h"
#include "coalition/unpinned.h"

#include <internal/libc.h>
#include <internal/logical.h>
#include <mosaik/text.h>
#include <coalition/section.h>

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static int form_value(struct reader *r, const struct mk_type *t, enum form_unit unit,
                      struct coa_tree *n, const void *otherwise, void *ret);

void coa_form_name(struct mk_buf *out, const char *variant)
{
    for (const char *p = variant; *p != '\0'; p++) {
        if (isupper((unsigned char)*p) && p != variant && !isupper((unsigned char)p[-1]))
            mk_buf_put_u8(out, '-');
        mk_buf_put_u8(out, (uint8_t)tolower((unsigned char)*p));
    }
}

static bool form_is_named(const char *variant, struct mk_str text)
{
    struct mk_buf name = {0};
    bool is;

    coa_form_name(&name, variant);
    is = mk_bytes_eq(mk_buf_bytes(&name), MK_BYTES(text.p, text.n)) || mk_str_is(text, variant);
    mk_buf_done(&name);
    return is;
}

/* "a, b, c": what is allowed, for messages. */
static const char *form_names(struct reader *r, const struct mk_type *t)
{
    struct mk_buf all = {0};
    const char *text;

    for (size_t i = 0; i < t->n_fields; i++) {
        mk_buf_put_str(&all, i > 0 ? ", " : "");
        if (t->kind == MK_KIND_STRUCT) {
            mk_buf_put_str(&all, t->fields[i].name);
        } else {
            struct mk_buf name = {0};

            coa_form_name(&name, t->fields[i].name);
            mk_buf_put(&all, name.p, name.n);
            mk_buf_done(&name);
        }
    }
    text = mk_arena_keep(r->arena, &all).p;
    return text;
}

/* --- numbers --------------------------------------------------------------------------- */

static int form_bps(struct reader *r, const struct mk_type *t, struct coa_tree *n, void *ret)
{
    uint16_t bps = 0;
    int rv = coa_read_bps(r, n, NULL, &bps);

    if (rv == 0)
        coa_form_store(t, false, bps, ret);
    return rv;
}

/* A text in the unit's own way; or plain decimal digits. */
static bool form_text_number(enum form_unit unit, struct mk_str text, bool *negative, mk_u128_d *v)
{
    *negative = false;
    switch (unit) {
    case FORM_MS:
        return coa_form_duration(text, v);
    case FORM_S:
        if (!coa_form_duration(text, v) || *v % 1000 != 0)
            return false;
        *v /= 1000;
        return true;
    case FORM_MICROUSD:
        return coa_form_dollars(text, v);
    case FORM_PLAIN:
    case FORM_BPS:
        break;
    }
    return coa_form_decimal(text, negative, v);
}

static const char *form_wanted(enum form_unit unit)
{
    static const char *const texts[] = {
        [FORM_PLAIN] = "a number",
        [FORM_MS] = "a time like \"10m\" or \"1h30m\" (ms, s, m, h, d)",
        [FORM_S] = "a time like \"10m\" or \"1h30m\", in whole seconds",
        [FORM_BPS] = "a number",
        [FORM_MICROUSD] = "dollars like \"0.09\", with at most six decimals"};

    return texts[unit];
}

static int form_choice(struct reader *r, const struct mk_type *t, const struct coa_tree *n,
                       void *ret)
{
    for (size_t i = 0; i < t->n_fields; i++) {
        bool is = n->kind == TOML_TEXT ? form_is_named(t->fields[i].name, n->text)
                                       : n->kind == TOML_INTEGER && n->integer == t->fields[i].tag;

        if (is) {
            *(uint8_t *)ret = (uint8_t)t->fields[i].tag;
            return 0;
        }
    }
    if (n->kind == TOML_TEXT)
        return coa_reader_fail(r, n->at, "%s is \"%s\"; it must be one of: %s", coa_reader_name(n),
                               n->text.p, form_names(r, t));
    return coa_reader_fail(r, n->at, "%s must be one of: %s", coa_reader_name(n), form_names(r, t));
}

static int form_number(struct reader *r, const struct mk_type *t, enum form_unit unit,
                       const struct coa_tree *n, void *ret)
{
    unsigned bits = mk_scalar_bits(t->kind);
    bool negative = n->integer < 0;
    mk_u128_d v =
        negative ? (mk_u128_d)0 - (mk_u128_d)(mk_i128_d)n->integer : (mk_u128_d)n->integer;
    struct mk_buf least = {0}, most = {0}, is = {0};
    int rv = 0;

    if (t->n_fields > 0)
        return form_choice(r, t, n, ret);
    if (unit == FORM_MICROUSD && coa_form_check_amount(r, t, n) != 0)
        return MK_EMALFORMED;
    if (n->kind == TOML_TEXT && !form_text_number(unit, n->text, &negative, &v))
        return coa_reader_fail(r, n->at, "%s is \"%s\"; it must be %s", coa_reader_name(n),
                               n->text.p, form_wanted(unit));
    if (n->kind == TOML_INTEGER && n->text.n > 0 && !coa_form_decimal(n->text, &negative, &v))
        return coa_reader_fail(r, n->at, "%s has more than 128 bits", coa_reader_name(n));
    if (n->kind != TOML_TEXT && n->kind != TOML_INTEGER)
        return coa_read_expect(r, n, TOML_INTEGER);
    if (coa_form_fits(t, negative, v)) {
        coa_form_store(t, negative, v, ret);
        return 0;
    }
    coa_form_put_decimal(&is, negative, v);
    if (mk_scalar_is_signed(t->kind)) {
        coa_form_put_decimal(&least, true, (mk_u128_d)1 << (bits - 1));
        coa_form_put_decimal(&most, false, ((mk_u128_d)1 << (bits - 1)) - 1);
    } else {
        coa_form_put_decimal(&least, false, 0);
        coa_form_put_decimal(&most, false, ~(mk_u128_d)0 >> (128 - bits));
    }
    rv = coa_reader_fail(r, n->at, "%s is %.*s; it must be %.*s to %.*s", coa_reader_name(n),
                         (int)is.n, (char *)is.p, (int)least.n, (char *)least.p, (int)most.n,
                         (char *)most.p);
    mk_buf_done(&least);
    mk_buf_done(&most);
    mk_buf_done(&is);
    return rv;
}

static int form_float(struct reader *r, const struct mk_type *t, const struct coa_tree *n,
                      void *ret)
{
    double v = n->kind == TOML_INTEGER ? (double)n->integer : n->real;

    if (n->kind != TOML_INTEGER && n->kind != TOML_FLOAT)
        return coa_read_expect(r, n, TOML_FLOAT);
    if (t->kind == MK_KIND_F32)
        *(float *)ret = (float)v;
    else
        *(double *)ret = v;
    return 0;
}

/* --- texts and bytes --------------------------------------------------------------------- */

static int form_text(struct reader *r, const struct mk_type *t, const struct coa_tree *n,
                     struct mk_str *ret)
{
    const struct field limit = {.max = t->limit};
    const char *rule;

    if ((t->flags & MK_TEXT_NAME) != 0 && t->limit >= MK_NAME_MAX)
        return coa_read_name(r, n, NULL, ret);
    if (coa_read_text(r, n, &limit, ret) != 0)
        return MK_EMALFORMED;
    rule = mk_text_rule(t, n->text);
    return rule == NULL ? 0 : coa_reader_fail(r, n->at, "%s: %s", coa_reader_name(n), rule);
}

static int form_id(struct reader *r, const struct mk_type *t, const struct coa_tree *n, void *ret)
{
    if (t == &coa_text_id_type) {
        int rv = coa_read_expect(r, n, TOML_TEXT);

        if (rv == 0 && n->text.n == 0)
            rv = coa_reader_fail(r, n->at, "%s is empty; state it", coa_reader_name(n));
        if (rv == 0)
            *(struct mk_id *)ret = mk_id_of_text(n->text);
        return rv;
    }
    if (t->kind == MK_KIND_PEER)
        return coa_read_peer(r, n, NULL, ret);
    if (t == &coa_spanned_type && r->spanned != NULL) {
        struct reader_spanned s = {.at = n->at};
        int rv = coa_read_id(r, n, NULL, &s.stable_id);

        mk_buf_put(r->spanned, &s, sizeof s);
        *(struct mk_id *)ret = s.stable_id;
        return rv;
    }
    return coa_read_id(r, n, NULL, ret);
}

/* --- lists --------------------------------------------------------------------------------- */

/* A stranger's layout may give an item a mebibyte, and its text may have two bytes. */
#define FORM_LISTS_MIB 256u

struct form_item {
    struct mk_bytes key; /* what orders it */
    size_t number;       /* in the file */
};

static int form_item_order(const void *a, const void *b)
{
    const struct form_item *x = a, *y = b;

    return mk_bytes_cmp(x->key, y->key);
}

/* Sorts the items, and the nodes with them, so that a rule can name an item's place. */
static int form_sort(struct reader *r, const struct mk_type *t, struct coa_tree *n, uint8_t *items)
{
    const struct mk_type *inner = t->inner;
    struct form_item *order = mk_arena_take(r->arena, n->n * sizeof *order);
    struct coa_tree *nodes = mk_arena_take(r->arena, n->n * sizeof *nodes);
    uint8_t *before = mk_arena_copy(r->arena, items, n->n * inner->size);

    for (size_t i = 0; i < n->n; i++) {
        const uint8_t *item = items + i * inner->size;
        struct mk_buf key = {0};

        if ((t->flags & MK_SEQ_KEYED) != 0)
            mk_encode(&key, inner->fields[0].type, item + inner->fields[0].offset);
        else
            mk_encode(&key, inner, item);
        order[i] = (struct form_item){{mk_arena_copy(r->arena, key.p, key.n), key.n}, i};
        mk_buf_done(&key);
    }
    mk_sort(order, n->n, sizeof *order, form_item_order);
    for (size_t i = 0; i < n->n; i++) {
        size_t from = order[i].number;

        if (i > 0 && mk_bytes_eq(order[i - 1].key, order[i].key)) {
            size_t first = order[i - 1].number;

            return coa_reader_fail(r, n->children[from > first ? from : first].at,
                                   "this item appears twice in %s; items are distinct",
                                   coa_reader_name(n));
        }
        memcpy(items + i * inner->size, before + from * inner->size, inner->size);
        nodes[i] = n->children[from];
    }
    n->children = nodes;
    return 0;
}

static int form_list(struct reader *r, const struct mk_type *t, enum form_unit unit,
                     struct coa_tree *n, struct mk_ids *ret)
{
    uint8_t *items;
    int rv = coa_read_expect(r, n, TOML_ARRAY);

    if (rv != 0)
        return rv;
    if (n->n == 0 && (t->flags & MK_SEQ_NONEMPTY) != 0)
        return coa_reader_fail(r, n->at, "%s is empty; it has 1 to %zu items", coa_reader_name(n),
                               t->limit);
    if (n->n > t->limit)
        return coa_reader_fail(r, n->children[t->limit].at,
                               "%s has %zu items; at most %zu are allowed", coa_reader_name(n),
                               n->n, t->limit);
    r->list_bytes += (uint64_t)n->n * t->inner->size;
    if (r->list_bytes > (uint64_t)FORM_LISTS_MIB << 20)
        return coa_reader_fail(r, n->at, "with %s, the lists would take over %u MiB of memory",
                               coa_reader_name(n), FORM_LISTS_MIB);
    items = n->n > 0 ? mk_arena_take(r->arena, n->n * t->inner->size) : NULL;
    for (size_t i = 0; i < n->n && rv == 0; i++)
        rv = form_value(r, t->inner, unit, &n->children[i], NULL, items + i * t->inner->size);
    if (rv == 0 && n->n > 1 && (t->flags & (MK_SEQ_SORTED | MK_SEQ_KEYED)) != 0)
        rv = form_sort(r, t, n, items);
    ret->v = (const struct mk_id *)(const void *)items;
    ret->n = n->n;
    return rv;
}

/* --- tables -------------------------------------------------------------------------------- */

/* The value of a field, by its name or by what its unit is added to: "delay" for delay_ms, unless
 * that is the name of another field of t. */
static int form_key(struct reader *r, const struct mk_type *t, const struct coa_tree *table,
                    const struct mk_field *f, struct coa_tree **ret, enum form_unit *ret_unit)
{
    size_t stem;
    enum form_unit unit = coa_form_unit_of(f->name, &stem);
    struct coa_tree *whole = coa_tree_key(table, mk_str_of(f->name)), *other = NULL;

    if (unit != FORM_PLAIN)
        other = coa_tree_key(table, (struct mk_str){f->name, stem});
    for (size_t i = 0; other != NULL && i < t->n_fields; i++) {
        if (mk_str_is(other->key, t->fields[i].name))
            other = NULL;
    }
    if (whole != NULL && other != NULL)
        return coa_reader_fail(r, other->key_at, "%s conflicts with %s; state one of them",
                               other->key.p, f->name);
    *ret = whole != NULL ? whole : other;
    *ret_unit = other != NULL ? unit : FORM_PLAIN;
    return 0;
}

static const struct mk_field *form_field(const struct mk_type *t, struct mk_str key)
{
    for (size_t i = 0; i < t->n_fields; i++) {
        size_t stem;

        coa_form_unit_of(t->fields[i].name, &stem);
        if (mk_str_is(key, t->fields[i].name) ||
            mk_str_eq(key, (struct mk_str){t->fields[i].name, stem}))
            return &t->fields[i];
    }
    return NULL;
}

/* Keys of a struct inside may stand beside its name, where they fit one alone. */
static int form_sink(struct reader *r, const struct mk_type *t, struct coa_tree *n,
                     const char *what)
{
    for (size_t i = 0; i < n->n; i++) {
        const struct mk_field *into = NULL;
        struct mk_buf path = {0};
        struct mk_str key = n->children[i].key;

        if (form_field(t, key) != NULL)
            continue;
        for (size_t k = 0; k < t->n_fields; k++) {
            const struct mk_field *f = &t->fields[k];

            if (mk_is_plain_struct(f->type) && form_field(f->type, key) != NULL) {
                if (into != NULL)
                    return coa_reader_fail(
                        r, n->children[i].key_at,
                        "\"%s\" appears in %s and in %s; name the one that is meant", key.p,
                        into->name, f->name);
                into = f;
            }
        }
        if (t->n_fields == 0)
            return coa_reader_fail(r, n->children[i].key_at,
                                   "unknown key \"%s\" in %s; it takes no further keys", key.p,
                                   what);
        if (into == NULL)
            return coa_reader_fail(r, n->children[i].key_at,
                                   "unknown key \"%s\" in %s; expected one of %s", key.p, what,
                                   form_names(r, t));
        mk_buf_printf(&path, "%s.%s%c", into->name, key.p, 0);
        coa_tree_move(n, key.p, (const char *)path.p);
        mk_buf_done(&path);
        if (coa_tree_key(n, key) != NULL)
            return coa_reader_fail(r, n->children[n->n - 1].key_at, "\"%s\" appears in %s, too",
                                   key.p, into->name);
        i--;
    }
    return 0;
}

static bool form_listed(const char *words, const char *word)
{
    size_t n = strlen(word);

    for (const char *p = words; p != NULL && *p != '\0'; p += strspn(p, " ")) {
        size_t len = strcspn(p, " ");

        if (len == n && memcmp(p, word, n) == 0)
            return true;
        p += len;
    }
    return false;
}

/* Has a field that is left out a value? Inside of a list (otherwise NULL) only what can be none. */
static bool form_has_default(const struct mk_type *t, const uint8_t *otherwise)
{
    bool zero = true;

    if (t->kind == MK_KIND_OPTION || t->kind == MK_KIND_BOOL)
        return true;
    if (t->kind == MK_KIND_SEQ)
        return (t->flags & MK_SEQ_NONEMPTY) == 0 ||
               (otherwise != NULL && ((const struct mk_ids *)(const void *)otherwise)->n > 0);
    if (otherwise == NULL)
        return false;
    if (t->kind == MK_KIND_STR && (t->flags & MK_TEXT_NAME) != 0)
        return ((const struct mk_str *)(const void *)otherwise)->n > 0;
    for (size_t i = 0; i < t->size; i++)
        zero &= otherwise[i] == 0;
    return !zero || (t->kind != MK_KIND_ID && t->kind != MK_KIND_PEER);
}

bool coa_form_needs(const char *needs, const struct mk_field *f, const void *otherwise)
{
    return form_listed(needs, f->name) || !form_has_default(f->type, otherwise);
}

/* Returns what form_leave() takes. */
static size_t form_enter(struct reader *r, const char *name)
{
    const size_t before = r->omitted != NULL ? r->omitted->path.n : 0;

    if (r->omitted != NULL)
        mk_buf_printf(&r->omitted->path, "%s%s", before > 0 ? "." : "", name);
    return before;
}

static void form_leave(struct reader *r, size_t before)
{
    if (r->omitted != NULL)
        r->omitted->path.n = before;
}

static int form_fill(struct reader *r, const struct mk_field *f, struct coa_tree **ret_child)
{
    struct mk_str json = {0};
    int rv = r->omitted->fill(r->omitted, &json, f, r->reterr);

    if (rv != 0 || json.n == 0)
        return rv;
    *ret_child = mk_arena_take(r->arena, sizeof **ret_child);
    rv = coa_json_parse(*ret_child, "a default", mk_str_bytes(json), r->arena, r->reterr);
    (*ret_child)->key = mk_str_of(f->name);
    return rv;
}

static int form_struct(struct reader *r, const struct mk_type *t, struct coa_tree *n,
                       const char *what, const char *needs, const uint8_t *otherwise, uint8_t *ret)
{
    int rv = coa_read_expect(r, n, TOML_TABLE);

    if (rv == 0)
        rv = form_sink(r, t, n, what);
    for (size_t i = 0; i < t->n_fields && rv == 0; i++) {
        const struct mk_field *f = &t->fields[i];
        const uint8_t *d = otherwise != NULL ? otherwise + f->offset : NULL;
        enum form_unit unit = FORM_PLAIN;
        struct coa_tree *child = NULL;
        struct coa_tree none = {.kind = TOML_TABLE, .key_at = n->at, .at = n->at, .doc = n->doc};
        const size_t outer = form_enter(r, f->name);

        rv = form_key(r, t, n, f, &child, &unit);
        if (rv == 0 && child == NULL && r->omitted != NULL)
            rv = form_fill(r, f, &child);
        if (rv != 0)
            return rv;
        if (child != NULL)
            rv = form_value(r, f->type, unit, child, d, ret + f->offset);
        else if (mk_is_plain_struct(f->type) && !form_listed(needs, f->name))
            rv = form_struct(r, f->type, &none, what, NULL, d, ret + f->offset);
        else if (coa_form_needs(needs, f, d))
            rv = f->type->kind == MK_KIND_SEQ
                     ? coa_reader_fail(r, n->at, "%s has no %s; it has 1 to %zu", what, f->name,
                                       f->type->limit)
                     : coa_reader_fail(r, n->at, "%s has no %s; it must be stated", what, f->name);
        else if (d != NULL)
            memcpy(ret + f->offset, d, f->type->size);
        form_leave(r, outer);
    }
    if (rv == 0 && t == &mk_measurements_type)
        coa_warn_unpinned(r, n->at, (const void *)ret, 1);
    return rv;
}

/* A number is refused: nobody could tell whether 1250 means 12.50, and a float is not exact. The
 * struct's own form is what earlier releases print, and it names its unit. */
static int form_logical(struct reader *r, const struct mk_type *t, struct coa_tree *n, void *ret)
{
    struct mk_buf wanted = {0};

    if (n->kind == TOML_TABLE)
        return form_struct(r, t, n, coa_reader_name(n), NULL, NULL, ret);
    if (n->kind == TOML_TEXT && mk_logical_parse(ret, t, n->text))
        return 0;
    mk_logical_describe(&wanted, t);
    return coa_reader_fail(r, n->at, "%s must be %s", coa_reader_name(n),
                           mk_arena_keep(r->arena, &wanted).p);
}

/* --- enums ----------------------------------------------------------------------------------- */

static int form_payload(struct reader *r, const struct mk_field *variant, struct coa_tree *n,
                        const uint8_t *otherwise, uint8_t *ret)
{
    const struct mk_type *t = mk_variant_payload(variant);
    uint32_t tag = variant->tag;
    const uint8_t *d = NULL;
    size_t outer;
    int rv;

    memcpy(ret, &tag, sizeof tag);
    if (t == NULL)
        return n->kind == TOML_TEXT || (n->kind == TOML_TABLE && n->n == 0)
                   ? 0
                   : coa_reader_fail(r, n->at, "%s holds nothing; write its name alone",
                                     coa_reader_name(n));
    if (otherwise != NULL && memcmp(otherwise, &tag, sizeof tag) == 0)
        d = otherwise + variant->offset;
    outer = form_enter(r, variant->name);
    if (mk_logical_of(t) != MK_LOGICAL_NONE) {
        rv = form_logical(r, t, n, ret + variant->offset);
    } else if (t->n_fields == 1 && !(n->kind == TOML_TABLE &&
                                     (n->n == 0 || form_field(t, n->children[0].key) != NULL))) {
        size_t stem;

        (void)form_enter(r, t->fields[0].name);
        rv = form_value(r, t->fields[0].type, coa_form_unit_of(t->fields[0].name, &stem), n,
                        d != NULL ? d + t->fields[0].offset : NULL,
                        ret + variant->offset + t->fields[0].offset);
    } else {
        rv = form_struct(r, t, n, coa_reader_name(n), NULL, d, ret + variant->offset);
    }
    form_leave(r, outer);
    return rv;
}

/* Does the variant's payload know all keys of the table? */
static bool form_keys_fit(const struct mk_field *variant, const struct coa_tree *n)
{
    const struct mk_type *t = mk_variant_payload(variant);

    for (size_t i = 0; t != NULL && i < n->n; i++) {
        if (form_field(t, n->children[i].key) == NULL)
            return false;
    }
    return t != NULL;
}

static int form_enum(struct reader *r, const struct mk_type *t, struct coa_tree *n,
                     const uint8_t *otherwise, uint8_t *ret)
{
    const struct mk_field *fits = NULL;
    size_t fitting = 0;

    for (size_t i = 0; i < t->n_fields; i++) {
        const struct mk_field *v = &t->fields[i];

        if (n->kind == TOML_TEXT && form_is_named(v->name, n->text)) {
            struct coa_tree none = *n;

            if (mk_variant_payload(v) != NULL)
                none.kind = TOML_TABLE; /* all of its fields are left out */
            return form_payload(r, v, &none, otherwise, ret);
        }
        if (n->kind == TOML_TABLE && n->n == 1 && form_is_named(v->name, n->children[0].key))
            return form_payload(r, v, &n->children[0], otherwise, ret);
        if (n->kind == TOML_TABLE && n->n > 0 && form_keys_fit(v, n)) {
            fits = v;
            fitting++;
        }
    }
    if (fitting == 1)
        return form_payload(r, fits, n, otherwise, ret);
    if (n->kind == TOML_TEXT)
        return coa_reader_fail(r, n->at, "%s is \"%s\"; it must be one of: %s", coa_reader_name(n),
                               n->text.p, form_names(r, t));
    return coa_reader_fail(r, n->at, "%s must be one of: %s%s", coa_reader_name(n),
                           form_names(r, t),
                           fitting > 1 ? "; its keys fit several, so name one" : "");
}

static int form_option(struct reader *r, const struct mk_type *t, enum form_unit unit,
                       struct coa_tree *n, const uint8_t *otherwise, uint8_t *ret)
{
    bool none = n->kind == TOML_NULL ||
                (n->kind == TOML_BOOL && !n->flag && t->inner->kind != MK_KIND_BOOL);

    *(bool *)ret = !none;
    if (none)
        return 0;
    return form_value(r, t->inner, unit, n,
                      otherwise != NULL && *(const bool *)otherwise ? otherwise + t->offset : NULL,
                      ret + t->offset);
}

static int form_value(struct reader *r, const struct mk_type *t, enum form_unit unit,
                      struct coa_tree *n, const void *otherwise, void *ret)
{
    switch ((int)t->kind) {
    case MK_KIND_BOOL:
        *(bool *)ret = n->flag;
        return coa_read_expect(r, n, TOML_BOOL);
    case MK_KIND_F32:
    case MK_KIND_F64:
        return form_float(r, t, n, ret);
    case MK_KIND_STR:
        return form_text(r, t, n, ret);
    case MK_KIND_BYTES:
        return coa_read_hex(r, n, &(struct field){.max = t->limit}, ret);
    case MK_KIND_ID:
    case MK_KIND_PEER:
        return form_id(r, t, n, ret);
    case MK_KIND_ARRAY:
        return coa_read_digits(r, n, "it", ret, t->size);
    case MK_KIND_OPTION:
        return form_option(r, t, unit, n, otherwise, ret);
    case MK_KIND_SEQ:
        return form_list(r, t, unit, n, ret);
    case MK_KIND_STRUCT:
        return mk_is_plain_struct(t)
                   ? form_struct(r, t, n, coa_reader_name(n), NULL, otherwise, ret)
                   : form_logical(r, t, n, ret);
    case MK_KIND_ENUM:
        return form_enum(r, t, n, otherwise, ret);
    default:
        if (t == &coa_ms_type)
            unit = FORM_MS;
        if (coa_form_is_amount(t))
            unit = FORM_MICROUSD;
        if (unit == FORM_BPS && n->kind != TOML_TEXT)
            return form_bps(r, t, n, ret);
        return form_number(r, t, unit, n, ret);
    }
}

/* --- the whole ------------------------------------------------------------------------------- */

/* A rule that begins with a path is said of that place; else of the table. */
static int form_complain(struct reader *r, struct coa_tree *table, const char *what,
                         const char *rule)
{
    struct mk_str path = {rule, strcspn(rule, ": ")};
    struct coa_tree *at = NULL;

    if (path.n > 0 && rule[path.n] == ':')
        at = coa_tree_at(table, mk_arena_str(r->arena, path).p);
    if (at == NULL)
        return coa_reader_fail(r, table->at, "%s: %s", what, rule);
    return coa_reader_fail(r, at->at, "%s", rule + path.n + 2);
}

int coa_form_read(struct reader *r, struct coa_tree *table, const struct coa_form *f,
                  const char *what, void *ret)
{
    void *zeros = mk_arena_take(r->arena, f->type->size);
    uint8_t *value = mk_arena_take(r->arena, f->type->size);
    struct mk_fault rule = {{0}};
    int rv = coa_read_expect(r, table, TOML_TABLE);

    if (rv == 0 && f->shorten != NULL)
        rv = f->shorten(table, r->reterr);
    if (rv == 0)
        rv = form_struct(r, f->type, table, what, f->needs,
                         f->defaults != NULL ? f->defaults : zeros, value);
    if (rv != 0)
        return rv;
    if (f->complete != NULL)
        f->complete(value, table);
    if (mk_validate(f->type, value, &rule) != 0 ||
        (f->check != NULL && f->check(value, &rule) != 0))
        return form_complain(r, table, what, rule.text);
    memcpy(ret, value, f->type->size);
    return 0;
}

int coa_read_tree(void *ret, const struct coa_form *f, struct coa_tree *table, struct mk_arena *a,
                  struct mk_fault *reterr)
{
    struct reader r = {.file = table->doc->file, .arena = a, .reterr = reterr};
    int rv = coa_form_read(&r, table, f, coa_reader_name(table), ret);

    mk_buf_done(&r.warnings);
    return rv;
}

int coa_read(void *ret, const struct coa_form *f, const char *file, struct mk_str text,
             struct mk_arena *a, struct mk_fault *reterr)
{
    struct reader r = {.file = file, .arena = a, .reterr = reterr};
    struct mk_bytes bytes = MK_BYTES(text.p, text.n);
    struct coa_tree root = {0};
    size_t blank = text.n - mk_without_bom(bytes).n;
    int rv;

    while (blank < text.n && strchr(" \t\r\n", text.p[blank]) != NULL && text.p[blank] != '\0')
        blank++;
    rv = blank < text.n && text.p[blank] == '{' ? coa_json_parse(&root, file, bytes, a, reterr)
                                                : coa_toml_parse(&root, file, bytes, a, reterr);
    if (rv == 0)
        rv = coa_form_read(&r, &root, f, "the file", ret);
    mk_buf_done(&r.warnings);
    return rv;
}

int coa_read_section(void *ret, const struct coa_form *f, const char *file, struct mk_bytes text,
                     const char *path, struct mk_arena *a, struct mk_fault *reterr)
{
    struct reader r = {.file = file, .arena = a, .reterr = reterr};
    struct coa_tree root = {0}, *table;
    int rv = coa_toml_parse(&root, file, text, a, reterr);

    if (rv != 0)
        return rv;
    table = coa_tree_at(&root, path);
    if (table == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "%s has no [%s]", file, path);
    rv = coa_form_read(&r, table, f, path, ret);
    mk_buf_done(&r.warnings);
    return rv;
}

int coa_read_json(void *ret, const struct mk_type *t, const char *what, struct mk_str text,
                  struct mk_arena *a, struct mk_fault *reterr)
{
    return coa_read_json_filled(ret, t, what, text, NULL, a, reterr);
}

int coa_read_json_filled(void *ret, const struct mk_type *t, const char *what, struct mk_str text,
                         struct coa_omitted *omitted, struct mk_arena *a, struct mk_fault *reterr)
{
    struct reader r = {
        .file = what, .arena = a, .reterr = reterr, .allows_zero = true, .omitted = omitted};
    void *value = mk_arena_take(a, t->size);
    struct coa_tree root = {0};
    int rv = coa_json_parse(&root, what, MK_BYTES(text.p, text.n), a, reterr);

    root.key = MK_STR("the value");
    if (rv == 0)
        rv = form_value(&r, t, FORM_PLAIN, &root, NULL, value);
    if (rv == 0)
        rv = mk_validate(t, value, reterr);
    if (rv == 0)
        memcpy(ret, value, t->size);
    mk_buf_done(&r.warnings);
    return rv;
}
