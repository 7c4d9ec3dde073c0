/* digests.c - see digests.h. */
#include "digests.h"

#include <coalition/bind.h>
#include <mosaik/text.h>

#include <stdio.h>

static struct mk_id digests_organism(const struct coa_organism_file *f)
{
    const struct coa_notes *n = &f->notes;
    struct coa_organism_ids ids;
    struct mk_buf text = {0};
    struct mk_id digest;

    coa_organism_file_ids(f, &ids);
    mk_buf_printf(&text, "organism %s\n", MK_HEX(&ids.organism_id));
    mk_buf_printf(&text, "operator %s\n", n->operator.some ? MK_HEX(&n->operator.v) : "none");
    for (size_t i = 0; i < n->committee.n; i++)
        mk_buf_printf(&text, "member %s\n", MK_HEX(&n->committee.v[i].peer));
    mk_trust_put_toml(&text, &n->trust);
    digest = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return digest;
}

static void digests_add(json_t *list, const char *name, struct mk_id digest)
{
    json_array_append_new(
        list, json_pack("{s:o, s:o}", "name", mk_json_string(name), "digest", json_id(&digest)));
}

json_t *digests_of(const struct coa_coalition_file *f)
{
    json_t *list = json_array();
    struct mk_arena arena = {0};
    struct coa_coalition_ids ids;
    struct coa_component *v;
    size_t n;

    coa_coalition_derive(&f->config, &ids, NULL);
    if (f->alone == NULL && f->lattice == NULL) {
        digests_add(list, "fingerprint", ids.coalition_id);
        digests_add(list, "anchors", coa_file_anchors_digest(f, &ids, NULL));
    }
    n = coa_file_components(f, &ids, &v, &arena);
    for (size_t i = 0; i < n; i++) {
        const struct coa_organism_file *o = v[i].organism;

        if (o != NULL)
            digests_add(
                list,
                mk_arena_printf(&arena, "organism %.*s", (int)o->config.name.n, o->config.name.p),
                digests_organism(o));
    }
    mk_arena_done(&arena);
    return list;
}

void digests_print(const json_t *digests)
{
    for (size_t i = 0; i < json_array_size(digests); i++) {
        const json_t *row = json_array_get(digests, i);

        printf("  %s  %s\n", text_at(row, "digest"), text_at(row, "name"));
    }
}
