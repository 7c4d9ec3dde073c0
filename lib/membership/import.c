/* import.c - see membership_import_finish() in rules.h. */
#include "membership/rules.h"

static void import_host(struct membership_record *x, const struct membership_record *founder,
                        struct mk_arena *a)
{
    const bool ended = x->ended != membership_standing_Member;
    const struct membership_ballot ballot = {founder->peer.v, ended ? membership_motion_RemoveHost
                                                                    : membership_motion_AddHost};

    x->identity = x->id;
    x->sponsor.some = false;
    x->until_s = x->serial = x->lease_s = 0;
    if (x->peer.some && x->seated == ended)
        x->ballots = (struct membership_ballots){mk_arena_copy(a, &ballot, sizeof ballot), 1};
    if (x->seated) {
        x->ended = membership_standing_Member;
        x->ended_s = 0;
    }
}

bool membership_import_finish(struct membership_list *l, const struct mk_roster *roster,
                              const struct mk_peer *founder)
{
    const struct membership_record *own = membership_list_of(l, founder);

    for (size_t i = 0; i < l->n; i++)
        l->v[i].seated = false;
    for (size_t i = 0; i < roster->peers.n; i++) {
        struct membership_record *x = membership_list_of(l, &roster->peers.v[i]);

        if (x == NULL || !x->host)
            return false;
        x->seated = true;
    }
    for (size_t i = 0; own != NULL && i < l->n; i++) {
        struct membership_record *x = &l->v[i];
        const struct membership_record *first = membership_list_find(l, &x->identity);

        /* A second record of a host's key would take over when the first is removed. */
        for (size_t k = 0; !x->seated && x->peer.some && k < roster->peers.n; k++) {
            if (mk_peer_eq(&x->peer.v, &roster->peers.v[k])) {
                x->peer.some = false;
                x->ended = membership_standing_Withdrawn;
            }
        }
        x->origin = MK_ZERO_ID;
        x->details = (struct membership_details){.role = x->host ? 0 : x->details.role};
        x->founder = x == own;
        x->approved = x->admin = x->seated;
        x->ballots.n = 0;
        if (first == NULL || first->host)
            x->identity = x->id;
        if (x->host)
            import_host(x, own, &l->arena);
        if (!x->sponsor.some)
            x->invited_by = own->id;
    }
    return own != NULL && l->n <= MEMBERSHIP_IMPORT_MAX;
}
