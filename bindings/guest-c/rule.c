/* rule.c - the functions that a rule calls, as in lib/organism/run.c. They convert between the
 * author's structs and encoded values. The host applies the limits. */
#include "guest.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

_Static_assert(sizeof(((struct wasm_range_cursor *)NULL)->last) == MK_SORT_KEY_MAX,
               "both cursors hold a sort key");

/* --- results ---------------------------------------------------------------------------------- */

static struct mk_str rule_valid_text(const char *terminated)
{
    struct mk_str text = {terminated, strnlen(terminated, MK_FAULT_MAX - 1)};

    while (!mk_utf8_valid(text.p, text.n))
        text.n--;
    return text;
}

int coa_refuse(struct coa_context *c, const char *fmt, ...)
{
    char formatted[MK_RULE_MAX];
    struct mk_str text;
    va_list ap;

    (void)c;
    coa_guest_check_null(); /* the first result decides */
    va_start(ap, fmt);
    vsnprintf(formatted, sizeof formatted, fmt, ap);
    va_end(ap);
    text = rule_valid_text(formatted);
    wasm_import_refuse(GUEST_SPAN(text));
    return MK_EREFUSED;
}

int coa_fail(struct coa_context *c, const char *why)
{
    const struct mk_str text = rule_valid_text(why);

    (void)c;
    wasm_import_fail(GUEST_SPAN(text));
    return MK_EREFUSED;
}

/* Nothing in a module differs between members, so every member meets the same trouble. */
int coa_halt(struct coa_context *c, const char *why)
{
    return coa_fail(c, why);
}

const struct mk_peer *coa_caller(struct coa_context *c)
{
    struct mk_peer *peer = mk_arena_take(&guest_run_of(c)->arena, sizeof *peer);

    wasm_import_caller(peer->b);
    return peer;
}

/* --- typed values ----------------------------------------------------------------------------- */

/* NULL if the rule may not use it so; it has then failed. */
static const struct mk_surface_spec *rule_surface(struct coa_context *c, unsigned surface,
                                                  enum mk_surface_kind kind)
{
    const struct coa_organism *o = guest_run_of(c)->organism;
    struct mk_fault why;

    if (surface >= o->n_specs ||
        (kind == MK_SURFACE_MAP ? !mk_surface_is_map(o->specs[surface].kind)
                                : o->specs[surface].kind != kind))
        mk_fault(&why, 0, "surface %u is not %s %s", surface,
                 kind == MK_SURFACE_ORDERED ? "an ordered" : "a",
                 kind == MK_SURFACE_STREAM ? "stream" : "map");
    else if (o->specs[surface].since > c->revision)
        mk_fault(&why, 0, "%s is used at revision %u, before it exists", o->specs[surface].name,
                 c->revision);
    else
        return &o->specs[surface];
    coa_fail(c, why.text);
    return NULL;
}

static bool rule_encode(struct coa_context *c, struct mk_buf *out, const struct mk_type *t,
                        const void *value)
{
    struct mk_fault why;

    if (mk_validate(t, value, &why) != 0) {
        coa_fail(c, why.text);
        return false;
    }
    mk_buf_clear(out);
    mk_encode(out, t, value);
    return true;
}

/* Does a decoded value hold no pointers? */
/* NOLINTNEXTLINE(misc-no-recursion): the depth of a type is limited */
static bool rule_is_flat(const struct mk_type *t)
{
    if (t->kind == MK_KIND_OPTION)
        return rule_is_flat(t->inner);
    for (size_t i = 0; i < t->n_fields; i++)
        if (t->fields[i].type != NULL && !rule_is_flat(t->fields[i].type))
            return false;
    return t->kind != MK_KIND_STR && t->kind != MK_KIND_BYTES && t->kind != MK_KIND_SEQ;
}

/* Only what the result points to is kept, so a scan of flat entries takes no memory. */
static bool rule_decode(struct coa_context *c, void *ret, const struct mk_type *t,
                        enum wasm_slot slot)
{
    struct mk_arena scratch = {0}, *a = &guest_run_of(c)->reads;
    uint8_t small[256];
    struct mk_bytes in = {small, SIZE_MAX};
    struct mk_fault why;
    int rv;

    if (ret == NULL)
        return true;
    if (rule_is_flat(t)) {
        a = &scratch;
        in.n = wasm_import_read(slot, small, sizeof small);
    }
    rv = mk_decode(ret, t, in.n <= sizeof small ? in : coa_guest_read(slot, a), a, &why);
    mk_arena_done(&scratch);
    if (rv != 0)
        coa_fail(c, why.text);
    return rv == 0;
}

static bool rule_decode_entry(struct coa_context *c, const struct mk_surface_spec *s, void *ret_key,
                              void *ret_value)
{
    return rule_decode(c, ret_key, s->key, WASM_SLOT_KEY) &&
           rule_decode(c, ret_value, s->value, WASM_SLOT_VALUE);
}

/* --- the state -------------------------------------------------------------------------------- */

bool coa_get(struct coa_context *c, unsigned map, const void *key, void *ret_value)
{
    struct guest_run *r = guest_run_of(c);
    const struct mk_surface_spec *s = rule_surface(c, map, MK_SURFACE_MAP);

    return s != NULL && rule_encode(c, &r->key, s->key, key) &&
           wasm_import_get(map, GUEST_SPAN(r->key)) != 0 &&
           rule_decode(c, ret_value, s->value, WASM_SLOT_VALUE);
}

bool coa_next(struct coa_context *c, unsigned map, struct mk_id *cursor, void *ret_key,
              void *ret_value)
{
    const struct mk_surface_spec *s = rule_surface(c, map, MK_SURFACE_MAP);

    return s != NULL && wasm_import_next(map, cursor->b) != 0 &&
           rule_decode_entry(c, s, ret_key, ret_value);
}

void coa_release_reads(struct coa_context *c)
{
    mk_arena_done(&guest_run_of(c)->reads);
}

void coa_set(struct coa_context *c, unsigned map, const void *key, const void *value)
{
    struct guest_run *r = guest_run_of(c);
    const struct mk_surface_spec *s = rule_surface(c, map, MK_SURFACE_MAP);

    if (s != NULL && rule_encode(c, &r->key, s->key, key) &&
        rule_encode(c, &r->value, s->value, value))
        wasm_import_set(map, GUEST_SPAN(r->key), GUEST_SPAN(r->value));
}

void coa_delete(struct coa_context *c, unsigned map, const void *key)
{
    struct guest_run *r = guest_run_of(c);
    const struct mk_surface_spec *s = rule_surface(c, map, MK_SURFACE_MAP);

    if (s != NULL && rule_encode(c, &r->key, s->key, key))
        wasm_import_delete(map, GUEST_SPAN(r->key));
}

void coa_append(struct coa_context *c, unsigned stream, const void *item)
{
    struct guest_run *r = guest_run_of(c);
    const struct mk_surface_spec *s = rule_surface(c, stream, MK_SURFACE_STREAM);

    if (s != NULL && rule_encode(c, &r->value, s->value, item))
        wasm_import_append(stream, GUEST_SPAN(r->value));
}

uint64_t coa_count(struct coa_context *c, unsigned surface)
{
    (void)c;
    return wasm_import_count(surface);
}

int coa_answer(struct coa_context *c, const void *value)
{
    struct guest_run *r = guest_run_of(c);

    if (r->handler == NULL || r->handler->answer == NULL)
        coa_fail(c, "it answers, but declares no type of answer");
    else if (rule_encode(c, &r->value, r->handler->answer, value))
        wasm_import_answer(GUEST_SPAN(r->value));
    return 0;
}

void coa_set_timer(struct coa_context *c, struct mk_str name, uint64_t at_ms)
{
    if (guest_run_of(c)->organism->timer == NULL)
        coa_fail(c, "it sets a timer, but the organism has no rule for timers");
    wasm_import_set_timer(GUEST_SPAN(name), at_ms);
}

/* --- ranges ----------------------------------------------------------------------------------- */

static void rule_narrow(struct coa_context *c, unsigned map, struct mk_range *io,
                        enum mk_range_cut cut, const void *key, unsigned fields, bool partial)
{
    struct guest_run *r = guest_run_of(c);
    const struct mk_surface_spec *s = rule_surface(c, map, MK_SURFACE_ORDERED);
    struct mk_sort_key bound;
    struct mk_type leading;
    int32_t n;

    if (s == NULL)
        return;
    leading = *s->key;
    if (fields > 0 && (leading.kind != MK_KIND_STRUCT || fields > leading.n_fields)) {
        coa_fail(c, "a range names more fields than the key has");
        return;
    }
    if (fields > 0)
        leading.n_fields = fields;
    if (!rule_encode(c, &r->key, &leading, key))
        return;
    n = wasm_import_sort_key(map, bound.b, GUEST_SPAN(r->key), partial);
    bound.n = (size_t)n;
    if (n >= 0)
        mk_range_narrow(io, cut, &bound, &r->arena);
}

void coa_range_narrow(struct coa_context *c, unsigned map, struct mk_range *io,
                      enum mk_range_cut cut, const void *key, unsigned fields)
{
    rule_narrow(c, map, io, cut, key, fields, /* partial= */ false);
}

void coa_range_starts_with(struct coa_context *c, unsigned map, struct mk_range *io,
                           const void *key, unsigned fields)
{
    rule_narrow(c, map, io, MK_RANGE_PREFIX, key, fields, /* partial= */ true);
}

bool coa_range_next(struct coa_context *c, unsigned map, const struct mk_range *range,
                    struct mk_range_cursor *cursor, void *ret_key, void *ret_value)
{
    struct guest_run *r = guest_run_of(c);
    const struct mk_surface_spec *s = rule_surface(c, map, MK_SURFACE_ORDERED);
    struct wasm_range_cursor at = {cursor->count, mk_min(cursor->last.n, MK_SORT_KEY_MAX)};

    memcpy(at.last, cursor->last.b, (size_t)at.n_last);
    if (s == NULL || !rule_encode(c, &r->key, &mk_range_type, range) ||
        wasm_import_range_step(map, GUEST_SPAN(r->key), &at) == 0)
        return false;
    cursor->count = at.count;
    cursor->last.n = (size_t)at.n_last;
    memcpy(cursor->last.b, at.last, cursor->last.n);
    return rule_decode_entry(c, s, ret_key, ret_value);
}
