/* instances.c - telling a restart of a peer from a second process with its key.
 *
 * Each process draws an instance id and says it in its hello. A member's new one takes over the
 * link, as a restart requires (table.c). But a process that has ended never returns: if the one
 * before comes back, both run, and they would take the link from each other for ever. From then on
 * the later one is refused whenever another has the link.
 *
 * Only monitored links count, which are those between members. So strangers cannot grow the list,
 * and clients that share a key each keep a link (siblings.h). */
#include "net/net_int.h"

#include <string.h>

struct instances {
    struct mk_list node;
    struct mk_peer peer;
    uint8_t present[MK_FRAME_INSTANCE], before[MK_FRAME_INSTANCE], copy[MK_FRAME_INSTANCE];
};

static struct instances *instances_find(const struct mk_link *l)
{
    mk_list_each_of (struct instances, x, &l->net->instances, node) {
        if (mk_peer_eq(&x->peer, &l->peer))
            return x;
    }
    return NULL;
}

static bool instances_match(const struct mk_link *l, const uint8_t *instance)
{
    return memcmp(l->instance, instance, sizeof l->instance) == 0;
}

bool mk_instances_is_member(const struct mk_link *l)
{
    return instances_find(l) != NULL;
}

void mk_instances_note(const struct mk_link *l)
{
    struct instances *x = instances_find(l);

    if (x == NULL) {
        x = mk_alloc(sizeof *x);
        x->peer = l->peer;
        mk_list_add_tail(&l->net->instances, &x->node);
    }
    if (instances_match(l, x->present))
        return;
    if (instances_match(l, x->before) && !instances_match(l, x->copy))
        memcpy(x->copy, x->present, sizeof x->copy);
    memcpy(x->before, x->present, sizeof x->before);
    memcpy(x->present, l->instance, sizeof x->present);
}

void mk_instances_refuse_copy(struct mk_link *l)
{
    const struct mk_link *old = mk_net_table_find(l->net, &l->peer);
    const struct instances *x = old == NULL ? NULL : instances_find(l);

    if (x == NULL || !instances_match(l, x->copy) || instances_match(old, x->copy))
        return;
    mk_link_fail(l, MK_CLOSE_KEY_IN_USE, /* tell= */ true,
                 "two processes use the key of member %.16s, from %s and from %s; the second is "
                 "refused: stop one, or give it a key of its own",
                 MK_HEX(&l->peer), old->remote, l->remote);
}

void mk_instances_free(struct mk_net *net)
{
    struct mk_list *at;

    while ((at = mk_list_pop(&net->instances)) != NULL)
        mk_free(mk_container_of(at, struct instances, node));
}
