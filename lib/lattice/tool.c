/* tool.c - what the `coalition lattice` commands share (tool.h). */
#include "lattice/tool.h"

#include <coalition/bind.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <string.h>

/** Finds the coalition's lattice of that name. Binding one of its organisms fetches all six. */
static int tool_find_lattice(struct coa_tool *t, const char *file, const char *name,
                             const struct coa_lattice_file **ret)
{
    const struct coa_coalition_file *f = t->coalition;
    const char *known = "none";
    struct mk_bond *bond;
    int status = 0;

    for (size_t i = 0; i < f->config.lattices.n; i++) {
        const char *ours = f->config.lattices.v[i].name.p;

        known = i == 0 ? ours : mk_arena_printf(&t->arena, "%s, %s", known, ours);
        if (strcmp(ours, name) != 0)
            continue;
        if (f->lattices[i].lattice == NULL && f->lattices[i].operator.some)
            status = coa_tool_bond(t, file, mk_arena_printf(&t->arena, "%s.zipnet", name), &bond);
        *ret = f->lattices[i].lattice;
        if (status != 0 || *ret != NULL)
            return status;
        return coa_tool_error(t, MK_EINVALID, "%s: state the `config` or the `operator` of %s",
                              file, name);
    }
    *ret = f->lattice;
    if (f->lattice != NULL && mk_str_is(f->lattice->config.name, name))
        return 0;
    return coa_tool_error(t, MK_EINVALID, "%s has no lattice %s; it has: %s", file, name, known);
}

static bool tool_lattice_has(const struct coa_lattice_file *l, const struct coa_organism_file *o)
{
    for (unsigned k = 0; k < COA_LATTICE_ORGANISMS; k++) {
        if (l->organisms[k] == o)
            return true;
    }
    return false;
}

int lattice_tool_open(struct coa_tool *t, struct lattice_files *ret)
{
    return lattice_tool_open_named(t, NULL, ret);
}

int lattice_tool_open_named(struct coa_tool *t, const char *name, struct lattice_files *ret)
{
    const char *file = coa_tool_word(t, "FILE", 0), *colon = strrchr(file, ':');
    const struct coa_lattice_file *only = NULL;
    struct coa_coalition_ids ids;
    struct coa_component *all;
    int status;
    size_t n;

    if (name == NULL && colon != NULL && !mk_files_exists(t->loop, file, 0)) {
        name = colon + 1;
        file = mk_arena_printf(&t->arena, "%.*s", (int)(colon - file), file);
    }
    *ret = (struct lattice_files){.loop = t->loop, .file = file};
    status = coa_tool_coalition(t, file);
    if (status == 0 && name != NULL)
        status = tool_find_lattice(t, file, name, &only);
    if (status != 0)
        return status;
    coa_coalition_derive(&t->coalition->config, &ids, NULL);
    n = coa_file_components(t->coalition, &ids, &all, &t->arena);
    for (size_t i = 0; i < n; i++) {
        if (only != NULL && !tool_lattice_has(only, all[i].organism))
            continue;
        for (unsigned o = 0; all[i].organism != NULL && o < COA_LATTICE_ORGANISMS; o++) {
            if (!mk_str_is(all[i].organism->content_type, COA_LATTICE_ORGANISM_NAMES[o]))
                continue;
            if (ret->organisms[o] != NULL)
                return coa_tool_error(t, MK_EINVALID,
                                      "%s has more than one %s; give the file of one lattice, or "
                                      "name one as FILE:LATTICE",
                                      file, COA_LATTICE_ORGANISM_NAMES[o]);
            ret->organisms[o] = all[i].organism;
            coa_organism_file_ids(all[i].organism, &ret->ids[o]);
            ret->clock = all[i].organism->content; /* every content begins with it */
        }
    }
    if (ret->clock == NULL)
        return coa_tool_error(t, MK_EINVALID,
                              "%s has no lattice; `coalition lattice new` makes one", file);
    return 0;
}

int lattice_tool_need(struct coa_tool *t, const struct lattice_files *f, enum lattice_organism o)
{
    if (f->organisms[o] != NULL)
        return 0;
    return coa_tool_error(t, MK_EINVALID, "%s has no %s, which this command needs",
                          coa_tool_word(t, "FILE", 0), COA_LATTICE_ORGANISM_NAMES[o]);
}

int lattice_tool_bond(struct coa_tool *t, const struct lattice_files *f, enum lattice_organism o,
                      struct mk_bond **ret)
{
    int status = lattice_tool_need(t, f, o);

    if (status != 0)
        return status;
    return coa_tool_bond(t, f->file, MK_HEX(&f->ids[o].stable_id), ret);
}

uint32_t lattice_tool_patience_ms(const struct coa_tool *t, const struct lattice_clock *c,
                                  unsigned slots)
{
    uint64_t ms = coa_tool_left_ms(t);

    if (!coa_tool_has(t, "--timeout"))
        ms += (uint64_t)slots * c->slot_ms;
    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

int lattice_tool_address(struct coa_tool *t, const char *option, struct evm_address *io)
{
    const char *word = coa_tool_word(t, option, 0);
    struct mk_fault fault;

    if (word != NULL && evm_address_parse(io, mk_str_of(word), &fault) != 0)
        return coa_tool_misuse(t, "%s: %s", option, fault.text);
    return 0;
}
