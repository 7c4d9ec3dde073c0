/* frame.c - the frame as part of a content: its type, its defaults and its rules (span.h). */
#include "span/span.h"

#include <internal/checked.h>

#include <string.h>

MK_CHOICE_DEFINE(span_role, SPAN_ROLE_TABLE)
MK_CHOICE_DEFINE(span_enrolment, SPAN_ENROLMENT_TABLE)
MK_STRUCT_DEFINE(span_member, "Member", SPAN_MEMBER_TABLE)
MK_SEQ_DEFINE(span_members, span_member, SPAN_MEMBERS_MAX, MK_SEQ_KEYED)
MK_STRUCT_DEFINE(span_frame, "Frame", SPAN_FRAME_TABLE)

#define PATIENCE_WINDOWS 10u

const char *span_role_name(unsigned role)
{
    static const char *const names[SPAN_ROLES] = {"voice",  "judge",  "ranks",
                                                  "market", "fabric", "clock"};

    return names[role];
}

int span_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    (void)reterr;
    coa_tree_put(table, "members.*.role", SPAN_VOICE);
    coa_tree_put(table, "frame.members.*.role", SPAN_VOICE);
    return 0;
}

void span_complete(void *content, struct coa_tree *table)
{
    struct span_frame *f = content;

    if (coa_tree_at(table, "frame.patience") == NULL)
        f->patience = mk_mul_sat(f->window, PATIENCE_WINDOWS);
}

/* Also counts the members of each role. */
static int frame_check_members(const struct span_members *m, unsigned ret[SPAN_ROLES],
                               struct mk_fault *reterr)
{
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].role >= SPAN_ROLES)
            return mk_fault(reterr, MK_EMALFORMED, "frame.members.%zu: there is no such role", i);
        if (i > 0 &&
            memcmp(&m->v[i - 1].stable_id, &m->v[i].stable_id, sizeof(struct mk_member_id)) == 0)
            return mk_fault(reterr, MK_EMALFORMED,
                            "frame.members.%zu: another stable_id begins with the same 20 bytes",
                            i);
        ret[m->v[i].role]++;
    }
    return 0;
}

int span_check(const void *content, struct mk_fault *reterr)
{
    const struct span_frame *f = content;
    unsigned n[SPAN_ROLES] = {0};

    if (frame_check_members(&f->members, n, reterr) != 0)
        return MK_EMALFORMED;
    if (f->enrol > span_enrolment_Open)
        return mk_fault(reterr, MK_EMALFORMED, "frame.enrol: enrol is fixed, curated or open");
    if (f->per_operator == 0)
        return mk_fault(reterr, MK_EMALFORMED, "frame.per_operator: per_operator is at least 1");
    if (f->attested_bps > 10000)
        return mk_fault(reterr, MK_EMALFORMED, "frame.attested_bps: attested_bps is at most 10000");
    if (n[SPAN_CLOCK] != (f->clock.tag == coa_clock_Tick ? 1u : 0u))
        return mk_fault(reterr, MK_EMALFORMED,
                        "an Almanac as clock and one member with role = \"clock\" go together; "
                        "state both or neither");
    if (n[SPAN_FABRIC] != (f->attested_bps > 0 ? 1u : 0u))
        return mk_fault(reterr, MK_EMALFORMED,
                        "attested above 0 and one member with role = \"fabric\" go together; state "
                        "both or neither");
    if (f->enrol == span_enrolment_Fixed && f->quorum > n[SPAN_VOICE])
        return mk_fault(
            reterr, MK_EMALFORMED,
            "quorum is %u and members has %u participants; add members, lower quorum, or set "
            "enrol = \"curated\"",
            f->quorum, n[SPAN_VOICE]);
    return 0;
}

int span_check_roles(const struct span_frame *f, unsigned roles, struct mk_fault *reterr)
{
    for (size_t i = 0; i < f->members.n; i++) {
        unsigned role = f->members.v[i].role;

        if (role < SPAN_FABRIC && (roles & 1u << role) == 0)
            return mk_fault(
                reterr, MK_EMALFORMED,
                "frame.members.%zu: this content has no use for a member with role = \"%s\"", i,
                span_role_name(role));
    }
    return span_check(f, reterr);
}

int span_check_span(const void *content, const struct coa_organism_config *config,
                    struct mk_fault *reterr)
{
    const struct span_frame *f = content;
    char hex[MK_ID_HEX];

    for (size_t i = 0; i < f->members.n; i++) {
        const struct span_member *m = &f->members.v[i];
        /* Modules stand in no span. A clock is one, and a market may be one (Compute). */
        bool fine = m->role == SPAN_CLOCK || m->role == SPAN_MARKET;

        for (size_t k = 0; k < config->organisms.n && !fine; k++)
            fine = mk_id_eq(&config->organisms.v[k].stable_id, &m->stable_id);
        if (!fine)
            return mk_fault(reterr, MK_EMALFORMED,
                            "the member %s is not spanned; add a [[span.organism]] with a role and "
                            "this stable_id",
                            mk_id_hex(&m->stable_id, hex));
    }
    return 0;
}
