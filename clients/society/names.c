/* names.c - the hosts keep the map `names` in line with the member list, for gateways that read it.
 *
 * Any host can write the map, so every host checks it. Followers wait a moment, since their list
 * may only be behind. */
#include "gateway/calls/names.h"
#include "society/internal.h"
#include "membership/names.h"

#include <mosaik/collection.h>

#define BATCH 256u
#define FOLLOWER_NS (3 * MK_S)

/* A reader ignores the case of letters, so another spelling must not lead to another key. */
static size_t names_correct_spellings(struct mk_op_entry *v, size_t n,
                                      const struct membership_list *l, const struct mk_hosted *map,
                                      struct mk_arena *a)
{
    struct mk_bytes name, stored;
    struct mk_id cursor = {0};
    struct mk_str text;

    while (n < BATCH && mk_map_next(map->surfaces, 0, &cursor, &name, &stored)) {
        const struct membership_record *x = mk_decode(&text, &mk_text_type, name, NULL, NULL) == 0
                                                ? membership_list_holder(l, text)
                                                : NULL;

        if (x != NULL && x->peer.some && !mk_str_eq(x->name, text) &&
            !mk_bytes_eq(stored, MK_ID_BYTES(&x->peer.v)))
            v[n++] = (struct mk_op_entry){mk_arena_bytes(a, name),
                                          mk_encode_in(a, &mk_peer_type, &x->peer.v)};
    }
    return n;
}

/* Each name should have its latest key. A former member keeps its entry, since its tasks stay. Keys
 * of reusable invitations get none, or the map would grow for ever. */
static struct mk_op names_corrections(const struct membership_list *l, const struct mk_hosted *map,
                                      struct mk_arena *a)
{
    struct mk_op_entry *v = mk_arena_take(a, BATCH * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < l->n && n < BATCH; i++) {
        const struct membership_record *x = &l->v[i];
        const struct mk_bytes name = mk_encode_in(a, &mk_text_type, &x->name);
        const struct mk_bytes key = mk_encode_in(a, &mk_peer_type, &x->peer.v);
        struct mk_bytes stored;

        if (!x->host && x->peer.some && x->lease_s == 0 &&
            (mk_map_get(map->surfaces, 0, name, &stored) != 0 || !mk_bytes_eq(stored, key)) &&
            membership_list_holder(l, x->name) == x)
            v[n++] = (struct mk_op_entry){name, key};
    }
    n = names_correct_spellings(v, n, l, map, a);
    return (struct mk_op){mk_op_Extend, .u.extend = {{v, n}}};
}

int society_names_work(struct society_node *s, struct mk_fault *reterr)
{
    struct mk_collection_command c = {.surface = mk_str_of(door_names_spec.name),
                                      .spec = mk_surface_id(&door_names_spec, &MK_ZERO_ID)};
    struct mk_arena a = {0};
    struct mk_hosted map;
    struct mk_fault why;
    int rv = 0;

    if (!mk_hosted_state(s->o.node, &map, &s->keeper.names) ||
        (s->view.from_log && s->names.list == s->view.version &&
         s->names.map == mk_surface_index(map.surfaces, 0)))
        return 0;
    c.op = names_corrections(&s->view.list, &map, &a);
    if (s->names.due_ns == 0)
        s->names.due_ns = mk_now(s->o.loop) + FOLLOWER_NS;
    if (c.op.u.extend.entries.n == 0)
        s->names = (struct society_names){mk_surface_index(map.surfaces, 0), s->view.version};
    else if (map.leads || !s->view.from_log || s->names.due_ns <= mk_now(s->o.loop))
        rv = society_send(s, SOCIETY_ROLE_NAMES, &mk_collection_command_type, &c, &why);
    mk_arena_done(&a);
    return rv == 0 ? 0
                   : mk_fault_from(reterr, rv, &why, "the map `names` is not written yet: %s",
                                   why.text);
}
