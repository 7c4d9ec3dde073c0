/* dispatch.c - decodes a rule's input and context, and calls it.
 *
 * The host has checked each input against its layout. A compiled type may have further limits, such
 * as a shorter text, so decoding can still fail here. */
#include "guest.h"

#include <mosaik/values.h>

#include <string.h>

static struct mk_bytes dispatch_read(enum wasm_slot slot, uint32_t n, struct mk_arena *a)
{
    uint8_t *bytes = mk_arena_take(a, (size_t)n + 1); /* a timer's name is terminated */

    if (n > 0)
        wasm_import_read(slot, bytes, n);
    return MK_BYTES(bytes, n);
}

struct mk_bytes coa_guest_read(enum wasm_slot slot, struct mk_arena *a)
{
    uint8_t small[128];
    const uint32_t n = wasm_import_read(slot, small, sizeof small);

    return n <= sizeof small ? mk_arena_bytes(a, MK_BYTES(small, n)) : dispatch_read(slot, n, a);
}

static void dispatch_call(struct guest_run *r, coa_rule *rule, const void *input)
{
    if (rule != NULL && rule(&r->context, input) != 0)
        coa_fail(&r->context, "it returned an error without coa_refuse()");
}

static void dispatch_handler(struct guest_run *r, const struct coa_handler *h,
                             struct mk_bytes input)
{
    const void *arguments =
        mk_decode_in(&r->arena, h->input != NULL ? h->input : &mk_unit_type, input);

    r->handler = h;
    if (arguments == NULL)
        coa_refuse(&r->context, "command: the arguments do not fit its layout");
    else
        dispatch_call(r, h->rule, arguments);
}

/* A key has no trailer, so a key followed by its value is the encoding of a struct of both. */
static void dispatch_source(struct guest_run *r, const struct coa_observed *s,
                            struct mk_bytes input)
{
    const struct mk_type *key = s->surface.key != NULL ? s->surface.key : &mk_unit_type;
    const size_t align = _Alignof(max_align_t), at = (key->size + align - 1) / align * align;
    const struct mk_field fields[] = {{"key", key, 0}, {"value", s->surface.value, at}};
    const struct mk_type entry = {MK_KIND_STRUCT, "Entry", at + s->surface.value->size,
                                  .fields = fields, .n_fields = MK_COUNT(fields)};
    const char *decoded = mk_decode_in(&r->arena, &entry, input);

    if (decoded == NULL) {
        coa_refuse(&r->context, "source: the commit does not fit its layout");
        return;
    }
    r->context.source_key = s->surface.key != NULL ? decoded : NULL;
    dispatch_call(r, s->rule, decoded + at);
}

static void dispatch_gap(struct guest_run *r, unsigned source, struct mk_bytes input)
{
    struct mk_reader in = {input.p, input.n};
    struct coa_gap gap = {source, mk_read_varint(&in)};

    gap.last = mk_read_varint(&in);
    dispatch_call(r, r->organism->gap, &gap);
}

static const void *dispatch_content(struct guest_run *r, enum wasm_rule_kind kind, uint32_t n)
{
    const struct coa_form *form = &r->organism->content;
    struct mk_fault why;
    void *value;

    if (form->type == NULL)
        return NULL;
    value = mk_arena_take(&r->arena, form->type->size);
    if (mk_decode(value, form->type, dispatch_read(WASM_SLOT_CONTENT, n, &r->arena), &r->arena,
                  &why) != 0 ||
        (kind == WASM_RULE_START && form->check != NULL && form->check(value, &why) != 0))
        coa_guest_abort("the file's [content] is not valid: %s", why.text);
    return value;
}

void coa_guest_run(const struct coa_organism *o, enum wasm_rule_kind kind, unsigned index)
{
    struct guest_run r = {.organism = o};
    struct wasm_context given;
    struct mk_bytes input;

    wasm_import_context(&given);
    input = dispatch_read(WASM_SLOT_INPUT, given.n_input, &r.arena);
    r.context = (struct coa_context){.content = dispatch_content(&r, kind, given.n_content),
                                     .time_ms = given.time_ms,
                                     .revision = given.revision,
                                     .from_member = given.from_member != 0,
                                     .from_operator = given.from_operator != 0,
                                     .deployment = (const struct mk_id *)given.deployment};
    switch (kind) {
    case WASM_RULE_COMMAND:
        r.context.sender = (const struct mk_peer *)given.sender;
        dispatch_handler(&r, &o->commands[index], input);
        break;
    case WASM_RULE_QUERY:
        dispatch_handler(&r, &o->queries[index], input);
        break;
    case WASM_RULE_SOURCE:
        r.context.source = (const struct mk_id *)given.sender;
        dispatch_source(&r, &o->sources[index], input);
        break;
    case WASM_RULE_GAP:
        r.context.source = (const struct mk_id *)given.sender;
        dispatch_gap(&r, index, input);
        break;
    case WASM_RULE_START:
        dispatch_call(&r, o->start, NULL);
        break;
    case WASM_RULE_TIMER:
        dispatch_call(&r, o->timer, &(struct mk_str){(const char *)input.p, input.n});
        break;
    case WASM_RULE_UPGRADE:
        dispatch_call(&r, o->upgrade, NULL);
        break;
    }
}
