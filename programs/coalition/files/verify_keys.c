/* verify_keys.c - a member's operator and first roster against its handshake (verify_keys.h). */
#include "verify_keys.h"

#include <mosaik/text.h>

#include <strings.h>

json_t *verify_keys_of(struct coa_notes notes)
{
    json_t *keys = json_object();

    if (notes.operator.some)
        json_object_set_new(keys, "operator", json_id(&notes.operator.v));
    if (notes.committee.n > 0)
        json_object_set_new(keys, "committee", json_array());
    for (size_t i = 0; i < notes.committee.n; i++)
        json_array_append_new(json_object_get(keys, "committee"),
                              json_id(&notes.committee.v[i].peer));
    if (notes.trust.rule != MK_TRUST_ALL)
        json_object_set_new(keys, "trust",
                            json_pack("{s:s, s:I}", "rule", mk_trust_name(&notes.trust), "since",
                                      (json_int_t)notes.trust.since));
    return keys;
}

/* One key, or a sorted list of them without the addresses, which are only hints. "" for none. */
static const char *keys_text(struct mk_arena *a, const json_t *keys, const char *name)
{
    const json_t *value = json_object_get(keys, name);
    const char *text = json_is_string(value) ? json_string_value(value) : "";

    for (size_t i = 0; i <= MK_ROSTER_MAX && json_is_string(json_array_get(value, i)); i++)
        text = mk_arena_printf(a, "%s%s%.64s", text, i > 0 ? " " : "",
                               json_string_value(json_array_get(value, i)));
    return text;
}

static const char *keys_trust_text(struct mk_arena *a, const json_t *keys)
{
    const json_t *trust = json_object_get(keys, "trust");

    if (number_of(trust, "since") == 0)
        return "all";
    return mk_arena_printf(a, "%s from epoch %lld", text_at(trust, "rule"),
                           number_of(trust, "since"));
}

static void keys_differ(json_t *differences, const char *path, const char *name, const char *ours,
                        const char *theirs)
{
    if (*ours != 0 && strcasecmp(ours, theirs) != 0)
        json_array_append_new(
            differences, json_pack("{s:o, s:s, s:s}", "path", json_sprintf("%s.%s", path, name),
                                   "published", *theirs != 0 ? theirs : "none", "computed", ours));
}

/* trusted is taken. */
static void keys_compare(json_t *differences, const char *path, json_t *trusted,
                         const json_t *stated)
{
    static const char *const names[] = {"operator", "committee"};
    struct mk_arena a = {0};
    bool silent = *keys_text(&a, stated, names[0]) == 0 && *keys_text(&a, stated, names[1]) == 0;

    if (silent && json_object_size(trusted) > 0)
        complain(STATUS_DONE, "warning: the keys of %s are unchecked: its handshake states none",
                 path);
    for (size_t i = 0; i < 2 && !silent; i++)
        keys_differ(differences, path, names[i], keys_text(&a, trusted, names[i]),
                    keys_text(&a, stated, names[i]));
    if (!silent)
        keys_differ(differences, path, "trust", keys_trust_text(&a, trusted),
                    keys_trust_text(&a, stated));
    json_decref(trusted);
    mk_arena_done(&a);
}

void verify_keys(json_t *differences, const char *path, const struct coa_notes *notes,
                 const json_t *stated)
{
    const struct coa_lattice_file *lattice = notes->lattice;
    struct mk_arena a = {0};

    keys_compare(differences, path, verify_keys_of(coa_notes_resolve(notes, NULL)), stated);
    for (size_t i = 0; lattice != NULL && i < COA_LATTICE_ORGANISMS; i++)
        keys_compare(
            differences, mk_arena_printf(&a, "%s.%s", path, COA_LATTICE_ORGANISM_NAMES[i]),
            verify_keys_of(coa_notes_resolve(&lattice->organisms[i]->notes, &lattice->notes)),
            json_array_get(json_object_get(stated, "organisms"), i));
    mk_arena_done(&a);
}
