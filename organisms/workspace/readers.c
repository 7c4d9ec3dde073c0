/* readers.c - the keys of a society's readers, whose commands the workspace refuses (state.h).
 *
 * The hosts refuse a reader before its command reaches the log. The workspace checks again, since a
 * dishonest host could use an admission from before the key became a reader. */
#include "workspace/state.h"

#include "membership/roles.h"

void workspace_note_readers(struct workspace_machine *w, struct mk_apply *a)
{
    struct coa_table before = w->readers;
    struct membership_list l = {0};
    bool has_roles;

    w->readers = (struct coa_table){&mk_peer_type, sizeof(struct mk_peer)};
    membership_list_load(&l, mk_apply_surfaces(a), WORKSPACE_MEMBERS, NULL);
    has_roles = membership_list_has_roles(&l);
    for (const struct membership_record *x = l.v; has_roles && x < l.v + l.n; x++) {
        if (!x->peer.some || membership_list_role(&l, x) != membership_role_Reader ||
            membership_list_of(&l, &x->peer.v) != x)
            continue;
        coa_table_put(&w->readers, &x->peer.v);
        if (coa_table_find(&before, &x->peer.v) == NULL)
            workspace_expire_holds(w, a, &x->peer.v);
    }
    membership_list_done(&l);
    coa_table_clear(&before);
}
