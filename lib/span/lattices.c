/* lattices.c - which voice speaks for which lattice (lattices.h). */
#include "span/lattices.h"
#include "disk.h"

#include <string.h>

const struct mk_type society_lattice_ids_type = {.kind = MK_KIND_SEQ,
                                                 .size = sizeof(struct mk_ids),
                                                 .inner = &mk_id_type,
                                                 .limit = SOCIETY_LATTICES_MAX,
                                                 .token = "mk_ids"};
MK_STRUCT_DEFINE(society_lattices, "Ledger", SOCIETY_LATTICES_TABLE)
MK_STRUCT_DEFINE(society_at, "At", SOCIETY_AT_TABLE)

const struct mk_id *society_lattice_of(const void *content, const struct mk_member_id *voice)
{
    const struct society_lattices *c = content;

    for (size_t i = 0, place = 0; i < c->frame.members.n && place < c->lattices.n; i++) {
        const struct span_member *m = &c->frame.members.v[i];

        if (m->role == SPAN_VOICE && memcmp(&m->stable_id, voice, sizeof *voice) == 0)
            return &c->lattices.v[place];
        place += m->role == SPAN_VOICE;
    }
    return NULL;
}

void society_lattices_complete(void *content, struct coa_tree *table)
{
    const struct coa_tree *listed = coa_tree_at(table, "frame.members");
    const struct society_lattices *c = content;
    const struct span_members *members = &c->frame.members;
    struct mk_id stated[SOCIETY_LATTICES_MAX], *next = (struct mk_id *)c->lattices.v;

    span_complete(content, table);
    if (society_lattices_check_roles(c, ~0u, NULL) != 0)
        return;
    memcpy(stated, c->lattices.v, c->lattices.n * sizeof stated[0]);
    for (size_t i = 0; i < members->n; i++) {
        size_t place = 0;

        for (size_t k = 0; k < members->n; k++)
            place += members->v[k].role == SPAN_VOICE && coa_tree_precedes(listed, k, i);
        if (members->v[i].role == SPAN_VOICE)
            *next++ = stated[place];
    }
}

int society_lattices_check(const void *content, struct mk_fault *reterr)
{
    return society_lattices_check_roles(content, 0, reterr);
}

int society_lattices_check_roles(const void *content, unsigned roles, struct mk_fault *reterr)
{
    const struct society_lattices *c = content;
    size_t voices = 0;

    for (size_t i = 0; i < c->frame.members.n; i++)
        voices += c->frame.members.v[i].role == SPAN_VOICE;
    if (c->frame.enrol != span_enrolment_Fixed)
        return mk_fault(reterr, MK_EMALFORMED,
                        "frame.enrol: enrol must be \"fixed\", because the content names each "
                        "participant's lattice");
    if (voices == 0 || voices > SOCIETY_LATTICES_MAX || voices != c->lattices.n)
        return mk_fault(reterr, MK_EMALFORMED,
                        "lattices: name 1 to %u lattices, one for each participant in members, in "
                        "the same order",
                        SOCIETY_LATTICES_MAX);
    for (size_t i = 0; i < voices; i++)
        for (size_t k = 0; k < i; k++)
            if (memcmp(&c->lattices.v[i], &c->lattices.v[k], sizeof(struct mk_member_id)) == 0)
                return mk_fault(reterr, MK_EMALFORMED, "lattices: a lattice appears twice");
    return span_check_roles(&c->frame, roles | 1u << SPAN_VOICE, reterr);
}

int society_lattices_check_span(const void *content, const struct coa_organism_config *config,
                                struct mk_fault *reterr)
{
    const struct span_members *members = &((const struct society_lattices *)content)->frame.members;

    for (size_t i = 0; i < members->n; i++) {
        struct mk_member_id member = mk_member_id_of(&members->v[i].stable_id);
        const struct mk_id *lattice = society_lattice_of(content, &member);
        bool spanned = false;

        for (size_t k = 0; lattice != NULL && k < config->lattices.n && !spanned; k++)
            spanned = mk_id_eq(&config->lattices.v[k].stable_id, lattice);
        if (!spanned &&
            span_check_span(&(struct span_frame){{&members->v[i], 1}}, config, reterr) != 0)
            return MK_EMALFORMED;
    }
    return 0;
}

int society_read_spanning(struct coa_tool *t, struct coa_organism_file *ret, const char *path,
                          const char *type, const struct mk_id *lattice)
{
    const struct society_lattices *c;
    struct mk_bytes text = {0};
    struct mk_fault fault;
    bool spans = lattice == NULL;
    const int status = coa_tool_read(t, path, /* secret= */ false, &text);

    if (status != 0)
        return status;
    if (coa_disk_parse(ret, path, text, &fault) != 0)
        return coa_tool_fail(t, MK_EMALFORMED, &fault);
    c = mk_str_is(ret->content_type, type) ? ret->content : NULL;
    for (size_t i = 0; c != NULL && !spans && i < c->lattices.n; i++)
        spans = mk_id_eq(&c->lattices.v[i], lattice);
    if (c != NULL && spans)
        return 0;
    coa_organism_file_done(ret);
    if (c == NULL)
        return coa_tool_error(t, MK_EINVALID, "%s: expected an organism of type %s", path, type);
    return coa_tool_error(t, MK_EINVALID, "%s does not span this lattice; add %s to its `lattices`",
                          path, MK_HEX(lattice));
}
