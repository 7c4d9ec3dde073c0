/* page_commits.c - a component's newest commits and their evidence, for the operators' page.
 *
 * A commit's evidence is the pointers in its value, and those that its command cited. The first are
 * read from the retained history. The second are only in the log, so the host remembers them for
 * its newest commits. Nothing else of a payload is shown. */
#include "codec/scalar.h"
#include "collections/surface.h"
#include "node/page.h"
#include "state/state.h"

#include <mosaik/evidence.h>

#include <string.h>

#define COMMITS_SHOWN 5u /* of each surface */
#define CITATIONS_KEPT 64u

struct evidence {
    struct mk_evidence_pointer v[MK_EVIDENCE_MAX];
    unsigned n;
    bool more;
};

struct mk_page_citations {
    struct citation {
        struct mk_id commit;
        struct evidence evidence;
    } ring[CITATIONS_KEPT];
    unsigned next;
};

static void commits_add_pointer(struct evidence *e, const struct mk_evidence_pointer *p)
{
    for (unsigned i = 0; i < e->n; i++)
        if (mk_id_eq(&e->v[i].commit, &p->commit))
            return;
    if (e->n < MK_EVIDENCE_MAX)
        e->v[e->n++] = *p;
    else
        e->more = true;
}

void mk_page_note_citations(void *host, const struct mk_applied *a)
{
    struct mk_host *h = host;
    struct mk_arena arena = {0};
    struct evidence cited = {0};
    struct mk_outcome outcome;

    if (h->citations == NULL)
        h->citations = mk_alloc(sizeof *h->citations);
    for (unsigned i = 0; i < a->n_cited; i++)
        if (a->cited[i].resolved)
            commits_add_pointer(&cited, &a->cited[i].pointer);
    if (mk_decode(&outcome, &mk_outcome_type, a->outcome, &arena, NULL) == 0)
        for (size_t i = 0; i < outcome.commits.n; i++)
            h->citations->ring[h->citations->next++ % CITATIONS_KEPT] =
                (struct citation){outcome.commits.v[i].commit, cited};
    mk_arena_done(&arena);
}

/* --- pointers in a payload ------------------------------------------------------------------- */

static void commits_search_datum(struct evidence *e, const struct mk_type *t, const void *value)
{
    const uint8_t *p = value;

    if (t == &mk_evidence_pointer_type) {
        commits_add_pointer(e, value);
    } else if (t->kind == MK_KIND_STRUCT) {
        for (size_t i = 0; i < t->n_fields; i++)
            commits_search_datum(e, t->fields[i].type, p + t->fields[i].offset);
    } else if (t->kind == MK_KIND_SEQ) {
        const struct mk_ids *seq = value; /* all sequences have this layout */

        for (size_t i = 0; i < seq->n; i++)
            commits_search_datum(e, t->inner, (const uint8_t *)seq->v + i * t->inner->size);
    } else if (t->kind == MK_KIND_OPTION && *(const bool *)value) {
        commits_search_datum(e, t->inner, p + t->offset);
    } else if (t->kind == MK_KIND_ENUM) {
        const struct mk_field *variant = mk_variant_of(t, *(const uint32_t *)value);

        commits_search_datum(e, variant->type, p + variant->offset);
    }
}

static void commits_search_value(struct evidence *e, const struct mk_type *t, struct mk_bytes bytes)
{
    struct mk_arena arena = {0};
    void *value = mk_arena_take(&arena, t->size);

    if (mk_decode(value, t, bytes, &arena, NULL) == 0)
        commits_search_datum(e, t, value);
    mk_arena_done(&arena);
}

static void commits_search_map_op(struct evidence *e, const struct mk_type *t,
                                  const struct mk_map_op *op)
{
    if (op->tag == mk_map_op_Insert)
        commits_search_value(e, t, op->u.insert.value);
    if (op->tag == mk_map_op_CompareSet)
        commits_search_value(e, t, op->u.compare_set.value);
    for (size_t i = 0; op->tag == mk_map_op_Many && i < op->u.many.changes.n; i++)
        if (op->u.many.changes.v[i].value.some)
            commits_search_value(e, t, op->u.many.changes.v[i].value.v);
}

static void commits_search_payload(struct evidence *e, const struct mk_surface_spec *spec,
                                   struct mk_bytes payload)
{
    struct mk_arena arena = {0};
    struct mk_map_op op;

    if (!mk_surface_keyed(spec->kind))
        commits_search_value(e, spec->value, payload);
    else if (mk_decode(&op, &mk_map_op_type, payload, &arena, NULL) == 0)
        commits_search_map_op(e, spec->value, &op);
    mk_arena_done(&arena);
}

/* --- JSON; h is NULL for a replica ----------------------------------------------------------- */

static json_t *commits_of_commit(const struct mk_host *h, const struct mk_surface *s,
                                 const struct mk_commit *c)
{
    bool marker = !mk_id_eq(&c->digest, &s->schema);
    json_t *pointers = json_array();
    struct evidence e = {0};

    for (unsigned i = 0; h != NULL && h->citations != NULL && i < CITATIONS_KEPT; i++)
        if (mk_id_eq(&h->citations->ring[i].commit, &c->hash))
            e = h->citations->ring[i].evidence;
    if (!marker)
        commits_search_payload(&e, s->spec, c->payload);
    for (unsigned i = 0; i < e.n; i++)
        json_array_append_new(pointers, json_pack("{s:o, s:I, s:o}", "member",
                                                  json_hex(e.v[i].member.b, MK_PAGE_ID_BYTES),
                                                  "clock", (json_int_t)e.v[i].clock, "commit",
                                                  json_hex(e.v[i].commit.b, MK_PAGE_ID_BYTES)));
    return json_pack("{s:I, s:o, s:I, s:b, s:o, s:b}", "index", (json_int_t)c->index, "hash",
                     json_hex(c->hash.b, MK_PAGE_ID_BYTES), "bytes", (json_int_t)c->payload.n,
                     "marker", marker, "evidence", pointers, "more_evidence", e.more);
}

static json_t *commits_of_surface(const struct mk_host *h, const struct mk_surface *s)
{
    json_t *list = json_array();
    json_t *o = json_pack("{s:s, s:o}", "name", s->spec->name, "commits", list);
    const struct mk_certificate *certificate;
    struct mk_commit c;

    for (uint64_t age = 0; age < COMMITS_SHOWN && age < s->index; age++)
        if (mk_surface_commit_at(s, s->index - age, &c) == 0)
            json_array_append_new(list, commits_of_commit(h, s, &c));
    if (h == NULL) {
        mk_json_u64(o, "certified_index", s->index); /* a replica holds nothing else */
    } else if (mk_group_certificate(h->group, &s->id, &certificate) == 0) {
        mk_json_u64(o, "certified_index", certificate->head.index);
        mk_json_u64(o, "signatures", certificate->signatures.n);
    }
    return o;
}

static json_t *commits_of_component(const struct mk_host *h, const struct mk_surfaces *s)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < s->n; i++)
        json_array_append_new(list, commits_of_surface(h, &s->v[i]));
    return list;
}

json_t *mk_page_commits(struct mk_node *n, struct mk_str id)
{
    uint8_t wanted[MK_PAGE_ID_BYTES];

    if (mk_unhex(wanted, sizeof wanted, id.p, id.n) != 0)
        return NULL;
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        if (memcmp(h->deployment.b, wanted, sizeof wanted) == 0)
            return commits_of_component(h, mk_group_surfaces(h->group));
    }
    mk_list_each_of (const struct mk_mirror, m, &n->mirrors, node) {
        if (m->replica != NULL &&
            memcmp(m->bond->component.deployment.b, wanted, sizeof wanted) == 0)
            return commits_of_component(NULL, mk_replica_surfaces(m->replica));
    }
    return NULL;
}
