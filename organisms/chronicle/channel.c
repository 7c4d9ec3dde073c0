/* channel.c - who may speak for what, by a coalition file (notice.h). */
#include "chronicle/audit.h"
#include "chronicle/notice.h"

/** notes may be NULL. */
static struct chronicle_subject channel_subject(struct mk_component_ref ref,
                                                const struct coa_notes *notes, struct mk_arena *a)
{
    struct chronicle_subject s = {ref};

    s.ref.role = mk_arena_str(a, ref.role);
    if (notes == NULL)
        return s;
    s.ref.operator = coa_notes_resolve(notes, NULL).operator;
    s.ticket_root = notes->ticket_root;
    if (notes->organism != NULL)
        s.name = mk_arena_str(a, notes->organism->config.name);
    return s;
}

static void channel_list_subjects(struct chronicle_channel *io, const struct coa_coalition_file *f,
                                  struct mk_arena *a)
{
    const struct coa_coalition_config *c = &f->config;
    struct chronicle_subject *v =
        mk_arena_take(a, (1 + c->lattices.n + c->organisms.n + COA_MODULE_KINDS) * sizeof *v);
    size_t n = 0;

    v[n++].ref = (struct mk_component_ref){MK_COMPONENT_COALITION, MK_STR("coalition"),
                                           io->ids.coalition_id, .operator = f->operator};
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        struct mk_component_ref ref = {MK_COMPONENT_MODULE, mk_str_of(coa_module_name(kind)),
                                       io->ids.modules[kind].module_root};

        if (io->ids.modules[kind].shipped)
            v[n++] = channel_subject(ref, &f->modules[kind], a);
    }
    for (size_t i = 0; i < c->lattices.n; i++) {
        const struct coa_lattice_ref *l = &c->lattices.v[i];
        struct mk_component_ref ref = {MK_COMPONENT_LATTICE, l->name, l->stable_id};

        v[n++] = channel_subject(ref, f->serialised ? NULL : &f->lattices[i], a);
    }
    for (size_t i = 0; i < c->organisms.n; i++) {
        const struct coa_organism_ref *o = &c->organisms.v[i];
        struct mk_component_ref ref = {MK_COMPONENT_ORGANISM, o->role, o->stable_id,
                                       o->content_hash};

        v[n++] = channel_subject(ref, f->serialised ? NULL : &f->organisms[i], a);
    }
    io->subjects = v;
    io->n_subjects = n;
}

static bool channel_is_witnessed_kind(const struct chronicle_entry *e)
{
    return (e->kind.tag == chronicle_kind_Published && e->seq == 1) ||
           e->kind.tag == chronicle_kind_MemberRotated ||
           e->kind.tag == chronicle_kind_OrganismRetired;
}

bool chronicle_is_witnessed(const struct chronicle_entry *e, const struct coa_coalition_file *f)
{
    const struct coa_contacts *committee = &f->modules[COA_CHRONICLE].committee;

    for (size_t i = 0; channel_is_witnessed_kind(e) && i < committee->n; i++) {
        if (mk_peer_eq(&committee->v[i].peer, &e->author))
            return true;
    }
    return false;
}

struct chronicle_channel chronicle_channel_of(const struct coa_coalition_file *f,
                                              struct mk_arena *a)
{
    struct chronicle_channel c = {.name = mk_arena_str(a, f->config.instance_name),
                                  .url = MK_STR("")};
    struct chronicle_trust trust;
    struct mk_roster first;

    if (f->publish.change_channel.p != NULL)
        c.url = mk_arena_str(a, f->publish.change_channel);
    coa_coalition_derive(&f->config, &c.ids, NULL);
    if (chronicle_trust_open(&trust, f, (struct mk_bytes){0}, a, NULL) == 0)
        c.sealed_as = chronicle_successor_id(&trust);
    if (coa_first_roster(f, &c.ids, COA_CHRONICLE, &first, a))
        c.committee = first.peers;
    c.trusts_members = f->modules[COA_CHRONICLE].trust.rule == MK_TRUST_ALL;
    channel_list_subjects(&c, f, a);
    return c;
}

const struct mk_component_ref *chronicle_channel_find(const struct chronicle_channel *c,
                                                      const struct mk_id *stable_id)
{
    for (size_t i = 0; i < c->n_subjects; i++)
        if (mk_id_eq(&c->subjects[i].ref.stable_id, stable_id))
            return &c->subjects[i].ref;
    return NULL;
}

/** The component whose own operator may write this entry; NULL: there is none. */
static const struct mk_component_ref *channel_concerned(const struct chronicle_channel *c,
                                                        const struct chronicle_entry *e)
{
    struct chronicle_member_rotated rotated;
    struct chronicle_retired retired;
    struct chronicle_advisory advisory;

    if (e->kind.tag == chronicle_kind_MemberRotated &&
        mk_decode(&rotated, &chronicle_member_rotated_type, e->payload, NULL, NULL) == 0)
        return chronicle_channel_find(c, &rotated.stable_id);
    if (e->kind.tag == chronicle_kind_OrganismRetired &&
        mk_decode(&retired, &chronicle_retired_type, e->payload, NULL, NULL) == 0)
        return chronicle_channel_find(c, &retired.component.stable_id);
    if (e->kind.tag == chronicle_kind_Advisory &&
        mk_decode(&advisory, &chronicle_advisory_type, e->payload, NULL, NULL) == 0)
        return chronicle_channel_find(c, &advisory.component.stable_id);
    return NULL;
}

static bool channel_is_by(const struct chronicle_entry *e, const struct mk_component_ref *subject)
{
    return subject != NULL && subject->operator.some &&
           mk_peer_eq(&subject->operator.v, &e->author);
}

bool chronicle_is_notice(const struct chronicle_channel *c, const struct chronicle_entry *e)
{
    if (c->trusts_members && channel_is_witnessed_kind(e) &&
        mk_peer_among(&e->author, c->committee.v, c->committee.n))
        return true;
    return e->kind.tag <= chronicle_kind_Advisory &&
           (channel_is_by(e, &c->subjects[0].ref) || channel_is_by(e, channel_concerned(c, e)));
}

bool chronicle_is_authoritative(const struct chronicle_entry *e, const struct coa_coalition_file *f)
{
    struct chronicle_channel c = {0}; /* these kinds need the members, but no derived id */
    struct mk_arena arena = {0};
    bool authoritative;

    if (e->kind.tag > chronicle_kind_CoalitionRetired)
        return false;
    channel_list_subjects(&c, f, &arena);
    authoritative = chronicle_is_notice(&c, e);
    mk_arena_done(&arena);
    return authoritative;
}
