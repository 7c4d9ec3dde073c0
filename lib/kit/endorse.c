/* endorse.c - see endorse.h. */
#include "kit/endorse.h"

#include <mosaik/cap.h>
#include <mosaik/distrust.h>

MK_STRUCT_DEFINE(society_endorsement, "SocietyEndorsement", SOCIETY_ENDORSEMENT_TABLE)

struct coa_table society_endorsements(void)
{
    return (struct coa_table){&society_endorsement_type,
                              COA_KEY_SIZE(society_endorsement, command)};
}

bool society_sent_by_member(const struct mk_apply *a)
{
    return mk_apply_sender(a) != NULL && mk_roster_has(mk_apply_roster(a), mk_apply_sender(a));
}

bool society_sent_by_operator(const struct mk_apply *a, bool members_act)
{
    return mk_apply_is_operator(a, mk_apply_sender(a)) &&
           !(members_act && mk_apply_tolerates_liars(a));
}

bool society_endorse(struct coa_table *t, const struct mk_apply *a, struct mk_bytes command)
{
    struct society_endorsement row = {*mk_apply_sender(a), mk_hash(command), mk_apply_time_ms(a)};
    const struct mk_roster *roster = mk_apply_roster(a);
    const struct society_endorsement *old;
    size_t n = 0;

    if (!mk_apply_tolerates_liars(a))
        return true;
    while ((old = coa_table_oldest(t)) != NULL && old->at_ms + SOCIETY_ENDORSEMENT_MS <= row.at_ms)
        coa_table_remove(t, old);
    coa_table_put(t, &row);
    coa_table_trim_range(t, coa_table_range(t, &row.member, sizeof row.member),
                         SOCIETY_ENDORSEMENTS_MAX);
    for (size_t i = 0; i < roster->peers.n; i++) {
        row.member = roster->peers.v[i];
        n += coa_table_find(t, &row) != NULL;
    }
    return n >= mk_trust_quorum(mk_apply_trust(a), roster);
}

void society_endorsements_spend(struct coa_table *t, const struct mk_apply *a,
                                struct mk_bytes command)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    const struct mk_id hash = mk_hash(command);

    for (size_t i = 0; i < roster->peers.n; i++)
        coa_table_remove(t, &(struct society_endorsement){roster->peers.v[i], hash});
}
