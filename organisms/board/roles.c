/* roles.c - the map `roles` of revision 4: the board's editors and readers (state.h).
 *
 * A society's hosts refuse a reader before its command reaches the log. The board checks again,
 * since a dishonest host could use an admission from before the key became a reader. */
#include "board/state.h"

bool board_has_role(const struct board_machine *b, const struct mk_apply *a,
                    const struct mk_peer *peer, enum board_role_tag role)
{
    struct board_role found;
    struct mk_bytes value;

    return board_has_roles(b) &&
           mk_map_get(mk_apply_surfaces(a), BOARD_ROLES, MK_ID_BYTES(peer), &value) == 0 &&
           mk_decode(&found, &board_role_type, value, NULL, NULL) == 0 && found.tag == role;
}

bool board_may_triage(const struct board_machine *b, const struct mk_apply *a,
                      const struct board_entry *e)
{
    return board_may_manage(b, a, e) || board_has_role(b, a, mk_apply_sender(a), board_role_Editor);
}

void board_set_roles(struct board_machine *b, struct mk_apply *a, const struct board_set_roles *x)
{
    uint32_t n = 0;
    bool changed;

    /* Nobody should wait for the work or the review of a key that can no longer answer. */
    for (size_t i = 0; i < x->readers.n && n < BOARD_BATCH_MAX; i++)
        if (!board_has_role(b, a, &x->readers.v[i], board_role_Reader))
            n += board_evict_key(
                b, a, &(struct board_evict){x->readers.v[i], MK_STR("its worker is now a reader")});
    mk_map_clear(a, BOARD_ROLES, &changed);
    for (size_t i = 0; i < x->editors.n; i++)
        mk_apply_set(a, BOARD_ROLES, &x->editors.v[i], &(struct board_role){board_role_Editor});
    for (size_t i = 0; i < x->readers.n; i++)
        mk_apply_set(a, BOARD_ROLES, &x->readers.v[i], &(struct board_role){board_role_Reader});
}
