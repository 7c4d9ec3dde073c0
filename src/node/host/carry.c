/* carry.c - see carry.h. */
#include "node/host/carry.h"

#include "group/core/core.h"
#include "group/roster/carry.h"
#include "reader/carried.h"

#include <internal/carry.h>

#include <stdio.h>

/* --- linking the two groups ------------------------------------------------------------------- */

void mk_node_carry(struct mk_node *n, const struct mk_id *deployment, const struct mk_id *from)
{
    struct mk_host *h = mk_node_host_of(n, deployment), *old = mk_node_host_of(n, from);

    if (h != NULL)
        mk_group_carry_from(h->group, from, old != NULL ? old->group : NULL);
}

void mk_host_find_successor(struct mk_host *h)
{
    struct mk_id successor;
    const struct mk_host *next =
        mk_group_carries_to(h->group, &successor) ? mk_node_host_of(h->of, &successor) : NULL;

    /* A marker may name any id, also that of another component, or of one with more trust. */
    if (next != NULL && mk_id_eq(&next->stable_id, &h->stable_id) &&
        mk_group_trust(next->group)->rule == mk_group_trust(h->group)->rule)
        mk_group_carry_from(next->group, &h->deployment, h->group);
}

void mk_host_find_predecessors(struct mk_host *h)
{
    const struct mk_carry_steps steps = mk_group_ancestry(h->group);

    h->of->has_successors |= steps.n > 0;
    for (size_t i = 0; i < steps.n; i++) {
        const struct mk_host *old = mk_node_host_of(h->of, &steps.v[i].from);

        if (old != NULL && mk_id_eq(&old->stable_id, &h->stable_id))
            mk_group_note_continued(old->group);
    }
}

void mk_host_find_relatives(struct mk_host *h)
{
    mk_host_find_predecessors(h);
    if (!h->of->has_successors) /* spares a node with thousands of groups the search */
        return;
    mk_list_each_of (const struct mk_host, next, &h->of->hosts, node) {
        const struct mk_carry_steps steps = mk_group_ancestry(next->group);

        for (size_t i = 0; mk_id_eq(&next->stable_id, &h->stable_id) && i < steps.n; i++) {
            if (mk_id_eq(&steps.v[i].from, &h->deployment))
                mk_group_note_continued(h->group);
        }
    }
}

void mk_node_note_ended(struct mk_node *n,
                        bool (*has_ended)(void *arg, const struct mk_id *stable_id,
                                          const struct mk_id *deployment),
                        void *arg)
{
    mk_list_each_of (struct mk_host, h, &n->hosts, node)
        h->ended = has_ended(arg, &h->stable_id, &h->deployment);
}

bool mk_host_has_ended(const struct mk_host *h)
{
    return h->ended || h->group->rosters.is_continued;
}

bool mk_host_awaits_marker(const struct mk_host *h)
{
    struct mk_carry_status s;

    return mk_group_carry_status(h->group, &s) && s.before_marker;
}

void mk_host_put_carry(json_t *o, const struct mk_host *h)
{
    const struct mk_carry_steps steps = mk_group_ancestry(h->group);
    struct mk_carry_status s;
    json_t *from;

    if (mk_group_carry_status(h->group, &s))
        json_object_set_new(o, "carry",
                            json_pack("{s:o, s:b, s:b}", "from", json_id(&s.from), "before_marker",
                                      s.before_marker, "ready", s.ready));
    if (mk_host_has_ended(h))
        json_object_set_new(o, "ended", json_true());
    if (steps.n == 0)
        return;
    from = json_array();
    for (size_t i = 0; i < steps.n; i++)
        json_array_append_new(from, json_id(&steps.v[i].from));
    json_object_set_new(o, "carried_from", from);
}

/* --- the protocol "carried" ------------------------------------------------------------------- */

static void carry_answer_from(struct mk_carried_answer *io, const struct mk_carry_step *step,
                              const struct mk_carried_question *q)
{
    size_t known = 0;

    if (!step->carried.some)
        return;
    if (mk_id_eq(&step->carried.v.carry.founding.deployment, &q->deployment))
        io->origin = step->carried;
    if (!mk_id_eq(&step->from, &q->deployment))
        return;
    while (known < step->changes.n && step->changes.v[known].roster.epoch <= q->epoch)
        known++;
    io->changes.n = mk_min(step->changes.n - known, MK_CARRIED_CHANGES_MAX);
    io->changes.v = io->changes.n > 0 ? &step->changes.v[known] : NULL;
    io->next = step->carried;
}

static void carry_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    mk_conv_close(c, MK_CLOSE_MALFORMED, "carried takes no messages");
}

static unsigned carry_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                             char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = carry_on_message};
    struct mk_node *n = mk_container_of(s, struct mk_node, carried);
    struct mk_carried_answer answer = {0};
    struct mk_carried_question q;

    if (mk_decode(&q, &mk_carried_question_type, first, NULL, NULL) != 0) {
        snprintf(detail, MK_REASON_MAX, "carried is opened with a deployment id and an epoch");
        return MK_CLOSE_MALFORMED;
    }
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        const struct mk_carry_steps steps = mk_group_ancestry(h->group);

        for (size_t i = 0; i < steps.n; i++)
            carry_answer_from(&answer, &steps.v[i], &q);
    }
    c->cbs = &cbs;
    return mk_conv_send_datum(c, &mk_carried_answer_type, &answer) == 0 ? 0 : MK_CLOSE_TOO_LONG;
}

int mk_carried_serve(struct mk_node *n)
{
    n->carried = (struct mk_service){.proto = MK_CARRIED_PROTO, .accept = carry_accept};
    return mk_net_serve(n->network->net, &n->carried);
}
