/* field_options.c - see options.h. */
#include "kit/field_options.h"

#include <internal/calls.h>
#include <mosaik/world.h>
#include <mosaik/text.h>
#include <string.h>

static int options_field(struct coa_tool *t, const struct mk_field *f, void *io)
{
    const char *option = mk_arena_printf(&t->arena, "--%s", f->name);
    const char *word = coa_tool_word(t, option, 0);
    struct mk_fault fault;

    if (f->type->kind == MK_KIND_BYTES && coa_tool_has(t, "--file"))
        return coa_tool_read(t, coa_tool_word(t, "--file", 0), /* secret= */ false, io);
    if (word == NULL && strcmp(f->name, "nonce") == 0)
        mk_entropy(t->loop, io, f->type->size);
    if (word == NULL)
        return 0;
    if (f->type->kind == MK_KIND_SEQ)
        return coa_tool_fail(
            t, coa_read_json(io, f->type, option, mk_str_of(word), &t->arena, &fault), &fault);
    if (f->type->kind == MK_KIND_BYTES)
        *(struct mk_bytes *)io = MK_BYTES(word, strlen(word));
    else if (f->type->kind == MK_KIND_BOOL)
        *(bool *)io = true;
    else
        return coa_tool_value(t, option, 0, f->type, io);
    return 0;
}

static bool options_names(const char *list, const char *name)
{
    for (struct mk_str rest = mk_str_of(list != NULL ? list : ""); rest.n > 0;)
        if (mk_str_is(mk_str_cut(&rest, ' '), name))
            return true;
    return false;
}

int society_read_options(struct coa_tool *t, const struct mk_type *type, void *io,
                         const char *except)
{
    struct mk_fault fault;
    int status = 0;

    for (size_t i = 0; i < type->n_fields && status == 0; i++)
        if (!options_names(except, type->fields[i].name))
            status = options_field(t, &type->fields[i], (char *)io + type->fields[i].offset);
    return status != 0 ? status : coa_tool_fail(t, mk_validate(type, io, &fault), &fault);
}

static int options_check_type(struct coa_tool *t, const struct coa_organism_file *f,
                              const char *type)
{
    const struct coa_service *s = coa_organism_interface(f);

    if (s != NULL && strcmp(s->type, type) != 0)
        return coa_tool_error(t, MK_EINVALID, "that organism is of type %s; name one of type %s",
                              s->type, type);
    return 0;
}

int society_bind(struct coa_tool *t, const char *type, struct mk_bond **ret)
{
    int status =
        coa_tool_bond(t, coa_tool_word(t, "COALITION", 0), coa_tool_word(t, "ROLE", 0), ret);

    return status != 0 ? status : options_check_type(t, t->organism, type);
}

int society_find(struct coa_tool *t, const char *type, struct coa_component *ret)
{
    struct mk_fault fault;
    int status = coa_tool_coalition(t, coa_tool_word(t, "COALITION", 0));

    if (status == 0) {
        const char *role = coa_tool_word_or(t, "ROLE", t->coalition->alone != NULL ? NULL : type);

        if (coa_file_component(ret, t->coalition, role, &t->arena, &fault) != 0)
            status = coa_tool_fail(t, MK_EINVALID, &fault);
    }
    return status != 0 ? status : options_check_type(t, ret->organism, type);
}

int society_bind_found(struct coa_tool *t, const char *type, struct mk_bond **ret)
{
    struct coa_component c = {0};
    const int status = society_find(t, type, &c);

    return status != 0 ? status
                       : coa_tool_bond(t, coa_tool_word(t, "COALITION", 0),
                                       MK_HEX(&c.reference.stable_id), ret);
}
