/* form_keys.c - the keys of a form with what each takes and its default (coalition/service.h). */
#include "coalition/form_number.h"
#include "coalition/form_number.h"

#include "codec/scalar.h"

#include <internal/logical.h>

static void keys_takes(struct mk_buf *out, const struct mk_type *t);

static void keys_variants(struct mk_buf *out, const struct mk_type *t)
{
    for (size_t i = 0; i < t->n_fields; i++) {
        mk_buf_put_str(out, i > 0 ? " | " : "");
        coa_form_name(out, t->fields[i].name);
        if (t->kind == MK_KIND_ENUM && mk_variant_payload(&t->fields[i]) != NULL) {
            mk_buf_put_u8(out, ' ');
            keys_takes(out, t->fields[i].type);
        }
    }
}

static void keys_takes(struct mk_buf *out, const struct mk_type *t)
{
    if (t->kind == MK_KIND_OPTION) {
        keys_takes(out, t->inner);
    } else if (t->kind == MK_KIND_SEQ) {
        mk_buf_put_u8(out, '[');
        keys_takes(out, t->inner);
        mk_buf_printf(out, "], up to %zu", t->limit);
    } else if (mk_logical_of(t) != MK_LOGICAL_NONE) {
        mk_logical_describe(out, t);
    } else if (t->kind == MK_KIND_STRUCT) {
        mk_buf_put_u8(out, '{');
        for (size_t i = 0; i < t->n_fields; i++) {
            mk_buf_printf(out, "%s %s: ", i > 0 ? "," : "", t->fields[i].name);
            keys_takes(out, t->fields[i].type);
        }
        mk_buf_put_str(out, " }");
    } else if (t->n_fields > 0) {
        keys_variants(out, t);
    } else if (t == &coa_ms_type || coa_form_is_amount(t) || t == &coa_text_id_type) {
        mk_buf_put_str(out, t == &coa_ms_type        ? "time"
                            : t == &coa_text_id_type ? "str"
                                                     : "dollars");
    } else {
        mk_layout_at(out, t, MK_REVISION_ANY);
    }
}

/* Files mostly give `boot_ms` as `boot = "10m"`, and `step_bps` as `step = 0.02`. */
static void keys_short_form(struct mk_buf *out, const struct mk_type *t, const char *name)
{
    size_t stem;
    const enum form_unit unit = coa_form_unit_of(name, &stem);

    for (size_t i = 0; i < t->n_fields; i++)
        if (mk_str_is((struct mk_str){name, stem}, t->fields[i].name))
            return; /* it has no unit, or another key has its short name */
    mk_buf_printf(out, ", or `%.*s` as a %s", (int)stem, name,
                  unit == FORM_BPS ? "fraction" : "time");
}

/** The text of b, which is empty afterwards. */
static const char *keys_keep(struct mk_buf *b, struct mk_arena *a)
{
    const char *text = mk_arena_str(a, (struct mk_str){(const char *)b->p, b->n}).p;

    mk_buf_done(b);
    return text;
}

static void keys_collect(struct mk_buf *keys, const struct coa_form *f, const char *within,
                         struct mk_arena *a)
{
    const uint8_t *defaults = f->defaults != NULL ? f->defaults : mk_arena_take(a, f->type->size);

    for (size_t i = 0; i < f->type->n_fields; i++) {
        const struct mk_field *field = &f->type->fields[i];
        const uint8_t *d = defaults + field->offset;
        bool needed = coa_form_needs(f->needs, field, d);
        struct coa_key key = {0};
        struct mk_buf b = {0};

        mk_buf_printf(&b, "%s%s%s", within, within[0] != '\0' ? "." : "", field->name);
        key.name = keys_keep(&b, a);
        if (mk_is_plain_struct(field->type) && !needed) {
            keys_collect(keys, &(struct coa_form){.type = field->type, .defaults = d}, key.name, a);
            continue;
        }
        keys_takes(&b, field->type);
        keys_short_form(&b, f->type, field->name);
        key.takes = keys_keep(&b, a);
        if (field->type->kind == MK_KIND_OPTION && !*(const bool *)d && !needed) {
            key.otherwise = "none";
        } else if (!needed) {
            coa_form_print_value(&b, field->type, d);
            key.otherwise = keys_keep(&b, a);
        }
        mk_buf_put(keys, &key, sizeof key);
    }
}

const struct coa_key *coa_form_keys(const struct coa_form *f, struct mk_arena *a)
{
    struct mk_buf keys = {0};
    const struct coa_key *list;

    if (f->type != NULL)
        keys_collect(&keys, f, "", a);
    mk_buf_put(&keys, &(struct coa_key){0}, sizeof *list);
    list = mk_arena_copy(a, keys.p, keys.n);
    mk_buf_done(&keys);
    return list;
}
