/* machine.c - which cards Atlas accepts (spec/services.md, "Atlas").
 *
 * State beside the map: per member of the catalogue, its operator and the version of the
 * last SetOperator. It starts from the founding record; the catalogue is the module's
 * content and never changes within a deployment. */
#include "atlas/atlas.h"
#include "atlas/earlier.h"
#include "atlas/internal.h"

#include <internal/libc.h>
#include <mosaik/handover.h>

#include <stdlib.h>
#include <string.h>

#define ATLAS_CARDS_SPEC \
    .kind = MK_SURFACE_MAP, .name = "cards", .key = &mk_member_id_type, .value = &atlas_card_type

const struct mk_surface_spec atlas_surfaces[1] = {{ATLAS_CARDS_SPEC}};
const struct mk_surface_spec atlas_revised_surfaces[3] = {
    {ATLAS_CARDS_SPEC},
    {.kind = MK_SURFACE_MAP,
     .name = "observed",
     .key = &mk_member_id_type,
     .value = &atlas_observed_type,
     .since = 1},
    {.kind = MK_SURFACE_MAP,
     .name = "earlier",
     .key = &mk_member_id_type,
     .value = &atlas_earlier_type,
     .since = ATLAS_REVISION_EARLIER},
};

struct atlas {
    struct mk_machine machine;
    struct mk_arena arena;
    struct coa_atlas_content content;
    const struct coa_atlas_member **by_id; /* content.members, sorted by stable id */
    struct atlas_member_state *states;     /* in the order of content.members */
    struct mk_opt_peer default_operator;
    struct atlas_appointments appointments;
};

/* What a snapshot carries beside the map: members in catalogue order. */
MK_SEQ_DECLARE(atlas_member_states, atlas_member_state)
#define ATLAS_STATE_TABLE(F, S)         \
    F(S, mk_opt_peer, default_operator) \
    F(S, atlas_member_states, members)
MK_STRUCT_DECLARE(atlas_state, ATLAS_STATE_TABLE)
MK_STRUCT_DEFINE(atlas_member_state, "MemberState", ATLAS_MEMBER_STATE_TABLE)
MK_SEQ_DEFINE(atlas_member_states, atlas_member_state, COA_MEMBERS_MAX, 0)
MK_STRUCT_DEFINE(atlas_state, "AtlasState", ATLAS_STATE_TABLE)

static int atlas_by_stable_id(const void *x, const void *y)
{
    const struct coa_atlas_member *const *a = x, *const *b = y;

    return mk_id_cmp(&(*a)->stable_id, &(*b)->stable_id);
}

static struct atlas_member_state *atlas_find(const struct atlas *a, const struct mk_id *stable_id)
{
    const struct coa_atlas_member *key = &(struct coa_atlas_member){.stable_id = *stable_id};
    const struct coa_atlas_member **found =
        bsearch(&key, a->by_id, a->content.members.n, sizeof key, atlas_by_stable_id);

    return found != NULL ? &a->states[*found - a->content.members.v] : NULL;
}

/** The member's operator, else the default one, else NULL. */
static const struct mk_peer *atlas_operator_of(const struct atlas *a,
                                               const struct atlas_member_state *m)
{
    const struct mk_opt_peer *stated = m->operator.some ? &m->operator : &a->default_operator;

    return stated->some ? &stated->v : NULL;
}

bool atlas_is_by_operator(const struct mk_machine *machine, const struct atlas_card *card)
{
    const struct atlas *a = mk_container_of(machine, struct atlas, machine);
    const struct atlas_member_state *m = atlas_find(a, &card->stable_id);
    const struct mk_peer *by = m != NULL ? atlas_operator_of(a, m) : NULL;
    const struct mk_member_id fits = mk_member_id_of(&card->stable_id);

    return by != NULL && mk_peer_eq(by, &card->operator) &&
           memcmp(card->member_id.b, fits.b, sizeof fits.b) == 0;
}

const struct atlas_appointments *atlas_appointments_of(const struct mk_machine *machine)
{
    return &mk_container_of(machine, struct atlas, machine)->appointments;
}

/* --- publish -------------------------------------------------------------------------------- */

/** The rules that need the card and the catalogue alone. */
static int atlas_check_card(struct atlas *a, struct mk_apply *ap, const struct atlas_card *c)
{
    const struct atlas_member_state *m = atlas_find(a, &c->stable_id);
    const struct mk_member_id fits = mk_member_id_of(&c->stable_id);
    const struct coa_atlas_member *entry;
    const struct mk_peer *by;

    if (m == NULL)
        return mk_refuse(ap, "stable_id: not in this coalition's catalogue");
    entry = &a->content.members.v[m - a->states];
    if (c->kind != entry->kind || !mk_str_eq(c->role, entry->role))
        return mk_refuse(ap, "kind and role: the catalogue says kind %u, role %.*s", entry->kind,
                         (int)entry->role.n, entry->role.p);
    if (memcmp(c->member_id.b, fits.b, sizeof fits.b) != 0)
        return mk_refuse(ap, "member_id: not the first 20 bytes of the stable id");
    by = atlas_operator_of(a, m);
    if (by == NULL)
        return mk_refuse(ap, "operator: this member has none, and there is no default operator");
    if (!mk_peer_eq(&c->operator, by))
        return mk_refuse(ap, "operator: not this member's operator");
    if (c->successor_hint.some && c->status.tag == atlas_status_Active)
        return mk_refuse(ap, "successor_hint: only on a card that is Retiring or Retired");
    if (atlas_card_verify(c, mk_apply_deployment(ap)) != 0)
        return mk_refuse(ap, "signature: not the operator's over this card and this module");
    return 0;
}

/** The rules that compare with the stored card. */
static int atlas_check_successor_of(struct mk_apply *ap, const struct atlas_card *c,
                                    const struct atlas_card *stored)
{
    const uint64_t before = stored != NULL ? stored->version : 0;

    if (c->version <= before) {
        mk_refuse(ap, "version: %llu is not above the stored %llu", (unsigned long long)c->version,
                  (unsigned long long)before);
        return MK_ESTALE; /* whoever read the stored one before it moved reads again */
    }
    if (c->version - before > ATLAS_VERSION_STEP_MAX)
        return mk_refuse(ap, "version: more than 2^32 above the stored %llu",
                         (unsigned long long)before);
    if (stored != NULL && c->status.tag < stored->status.tag)
        return mk_refuse(ap, "status: only moves forward, from Active to Retiring to Retired");
    return 0;
}

static int atlas_publish(struct atlas *a, struct mk_apply *ap, const struct atlas_card *c)
{
    const struct atlas_card *stored = mk_apply_get(ap, ATLAS_CARDS, &c->member_id);
    int rv = atlas_check_card(a, ap, c);

    if (rv != 0)
        return rv;
    if (stored != NULL && stored->version == c->version &&
        mk_bytes_eq(mk_encode_in(mk_apply_arena(ap), &atlas_card_type, stored),
                    mk_encode_in(mk_apply_arena(ap), &atlas_card_type, c)))
        return 0; /* a retry is accepted and changes nothing */
    rv = atlas_check_successor_of(ap, c, stored);
    if (rv == 0 && a->machine.revision >= ATLAS_REVISION_EARLIER &&
        mk_apply_get(ap, ATLAS_EARLIER, &c->member_id) != NULL)
        rv = mk_apply_set(ap, ATLAS_EARLIER, &c->member_id, NULL);
    return rv != 0 ? rv : mk_apply_set(ap, ATLAS_CARDS, &c->member_id, c);
}

/* --- set operator ---------------------------------------------------------------------------- */

static int atlas_set_operator(struct atlas *a, struct mk_apply *ap,
                              const struct atlas_set_operator *s)
{
    struct atlas_member_state *m = atlas_find(a, &s->member);
    const struct mk_peer *before;

    if (m == NULL)
        return mk_refuse(ap, "member: not in this coalition's catalogue");
    if (s->version != m->version + 1)
        return mk_refuse(ap, "version: must be %llu", (unsigned long long)(m->version + 1));
    before = atlas_operator_of(a, m);
    if (before == NULL)
        return mk_refuse(
            ap, "signature: this member has no operator, and there is no default operator");
    if (atlas_set_operator_verify(s, mk_apply_deployment(ap), before) != 0)
        return mk_refuse(ap, "signature: not by the operator before");
    *m = (struct atlas_member_state){{true, s->operator}, s->version};
    return 0;
}

static int atlas_appoint(struct atlas *a, struct mk_apply *ap, const struct atlas_signed_appoint *c)
{
    struct atlas_member_state *m = atlas_find(a, &c->vote.member);

    if (m == NULL)
        return mk_refuse(ap, "member: not in this coalition's catalogue");
    return atlas_apply_appoint(ap, &a->appointments, m, c);
}

static int atlas_apply(struct mk_machine *machine, struct mk_apply *ap, struct mk_bytes command)
{
    static const uint32_t last[] = {atlas_command_SetOperator, atlas_command_Report,
                                    atlas_command_Carry, atlas_command_Carry,
                                    atlas_command_Appoint};
    struct atlas *a = mk_container_of(machine, struct atlas, machine);
    const struct atlas_command *c =
        mk_apply_command_until(ap, &atlas_command_type, last[machine->revision], command);

    if (c == NULL)
        return MK_EREFUSED;
    a->default_operator = mk_apply_operator(ap);
    if (c->tag == atlas_command_Publish)
        return atlas_publish(a, ap, &c->u.publish);
    if (c->tag == atlas_command_SetOperator)
        return atlas_set_operator(a, ap, &c->u.set_operator);
    if (c->tag == atlas_command_Appoint)
        return atlas_appoint(a, ap, &c->u.appoint);
    if (c->tag == atlas_command_Carry && !atlas_is_by_operator(machine, &c->u.carry.earlier.card))
        return mk_refuse(ap, "card: not by the operator of a member of this coalition");
    if (c->tag == atlas_command_Carry)
        return atlas_apply_carry(ap, &c->u.carry);
    if (atlas_find(a, &c->u.report.report.member) == NULL)
        return mk_refuse(ap, "member: not in this coalition's catalogue");
    return atlas_apply_report(ap, machine->revision, &c->u.report);
}

/* --- founding, snapshot ---------------------------------------------------------------------- */

static void atlas_founded(struct mk_machine *machine, struct mk_apply *ap)
{
    struct atlas *a = mk_container_of(machine, struct atlas, machine);
    const struct mk_founding *f = mk_apply_founding(ap);

    a->default_operator = f->default_operator;
    for (size_t i = 0; i < f->operators.n; i++) {
        struct atlas_member_state *m = atlas_find(a, &f->operators.v[i].member);

        if (m != NULL)
            *m = (struct atlas_member_state){{true, f->operators.v[i].operator}};
    }
}

static void atlas_snapshot(const struct mk_machine *machine, struct mk_buf *out)
{
    const struct atlas *a = mk_container_of(machine, struct atlas, machine);
    const struct atlas_state s = {a->default_operator, {a->states, a->content.members.n}};

    if (machine->revision >= ATLAS_REVISION_APPOINT) {
        coa_table_save(&a->appointments.appointed, out);
        coa_table_save(&a->appointments.ballots, out);
    }
    mk_encode(out, &atlas_state_type, &s);
}

static void atlas_clear_appointments(struct atlas *a)
{
    coa_table_clear(&a->appointments.appointed);
    coa_table_clear(&a->appointments.ballots);
}

static int atlas_restore(struct mk_machine *machine, struct mk_bytes snapshot,
                         struct mk_fault *reterr)
{
    struct atlas *a = mk_container_of(machine, struct atlas, machine);
    struct mk_arena arena = {0};
    struct mk_reader in = {snapshot.p, snapshot.n};
    struct atlas_state s;
    int rv;

    atlas_clear_appointments(a);
    if (machine->revision >= ATLAS_REVISION_APPOINT) {
        coa_table_load(&a->appointments.appointed, &in);
        coa_table_load(&a->appointments.ballots, &in);
    }
    if (in.failed)
        return mk_fault(reterr, MK_EMALFORMED, "atlas: the snapshot's appointments are damaged");
    rv = mk_decode(&s, &atlas_state_type, MK_BYTES(in.p, in.n), &arena, reterr);
    if (rv == 0 && s.members.n != a->content.members.n)
        rv = mk_fault(reterr, MK_EMALFORMED,
                      "atlas: the snapshot has %zu members, the catalogue %zu", s.members.n,
                      a->content.members.n);
    if (rv == 0) {
        a->default_operator = s.default_operator;
        for (size_t i = 0; i < s.members.n; i++)
            a->states[i] = s.members.v[i];
    }
    mk_arena_done(&arena);
    return rv;
}

static int atlas_query_operator(struct atlas *a, const struct mk_id *stable_id,
                                struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct atlas_member_state *m = atlas_find(a, stable_id);
    struct atlas_member_state state = {0};

    if (m == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "member: not in this coalition's catalogue");
    state.version = m->version;
    if (atlas_operator_of(a, m) != NULL)
        state.operator = (struct mk_opt_peer){true, *atlas_operator_of(a, m)};
    mk_encode(answer, &atlas_member_state_type, &state);
    return 0;
}

static int atlas_query(struct mk_machine *machine, const struct mk_surfaces *s,
                       struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_bytes value;
    struct mk_id stable_id;

    if (mk_decode(&stable_id, &mk_id_type, query, NULL, NULL) == 0)
        return atlas_query_operator(mk_container_of(machine, struct atlas, machine), &stable_id,
                                    answer, reterr);
    if (query.n != sizeof(struct mk_member_id))
        return mk_fault(reterr, MK_EMALFORMED, "query: a member id of 20 bytes, or a stable id");
    if (mk_map_get(s, ATLAS_CARDS, query, &value) != 0)
        return mk_fault(reterr, MK_ENOTFOUND, "no card of this member");
    mk_buf_put(answer, value.p, value.n);
    return 0;
}

static void atlas_free(struct mk_machine *machine)
{
    struct atlas *a = mk_container_of(machine, struct atlas, machine);

    atlas_clear_appointments(a);
    mk_arena_done(&a->arena);
    mk_free(a);
}

static const struct mk_machine_ops atlas_ops = {
    .name = "atlas",
    .version = 2, /* 2: a stale version is refused by MK_ESTALE */
    .revision =
        4, /* 1: Report and `observed`; 2: Carry and `earlier`; 3: fresh votes; 4: Appoint */
    .baseline = 3,
    .surfaces = atlas_revised_surfaces,
    .n_surfaces = MK_COUNT(atlas_revised_surfaces),
    .apply = atlas_apply,
    .query = atlas_query,
    .snapshot = atlas_snapshot,
    .restore = atlas_restore,
    .founded = atlas_founded,
    .free = atlas_free,
};

bool atlas_is_machine(const struct mk_machine *m)
{
    return m->ops == &atlas_ops;
}

int atlas_machine_new(struct mk_machine **ret, struct mk_bytes content, struct mk_fault *reterr)
{
    struct atlas *a = mk_alloc(sizeof *a);
    struct mk_bytes own = {mk_arena_copy(&a->arena, content.p, content.n), content.n};
    int rv = mk_decode(&a->content, &coa_atlas_content_type, own, &a->arena, reterr);

    atlas_appointments_init(&a->appointments);
    if (rv != 0) {
        atlas_free(&a->machine);
        return rv;
    }
    a->machine.ops = &atlas_ops;
    a->states = mk_arena_take(&a->arena, (a->content.members.n + 1) * sizeof *a->states);
    a->by_id = mk_arena_take(&a->arena, (a->content.members.n + 1) * sizeof *a->by_id);
    for (size_t i = 0; i < a->content.members.n; i++)
        a->by_id[i] = &a->content.members.v[i];
    mk_sort(a->by_id, a->content.members.n, sizeof *a->by_id, atlas_by_stable_id);
    *ret = &a->machine;
    return 0;
}
