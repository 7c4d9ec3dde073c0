/* sending.c - applies the rules to each message that a liar's real code sends. */
#include "liar.h"

#include "group/group_int.h"
#include "group/simplex/driver_int.h"
#include "net/net_int.h"

#include <string.h>

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(mk_conv_sendv) __real_mk_conv_sendv, __wrap_mk_conv_sendv;
__typeof__(mk_conv_send) __wrap_mk_conv_send;
__typeof__(mk_conv_send_datum) __wrap_mk_conv_send_datum;
/* NOLINTEND(bugprone-reserved-identifier) */

/* Its conversation may have ended when it is due. */
struct held {
    struct mk_timer timer;
    struct mk_list node;
    struct liar *l;
    struct mk_net *net;
    struct mk_peer peer;
    uint8_t instance[MK_FRAME_INSTANCE]; /* several processes may have that peer's key */
    uint32_t conv;
    struct mk_bytes bytes;
};

/* --- conversations ---------------------------------------------------------------------------- */

void liar_send(struct mk_conv *c, struct mk_bytes bytes)
{
    if (!mk_container_of(c, struct conv, pub)->ended && bytes.n <= mk_conv_room(c))
        (void)__real_mk_conv_sendv(c, &bytes, 1);
}

void liar_send_all(struct liar *l, enum channel channel, struct mk_bytes bytes)
{
    const bool is_for_clients = channel == CHANNEL_ANSWERS || channel == CHANNEL_SURFACE;
    struct mk_net *net = is_for_clients ? l->g->outer : l->g->net;

    for (struct mk_link *link = NULL; (link = mk_net_next_link(net, link)) != NULL;) {
        mk_list_each_of (struct conv, c, &link->convs, node) {
            if (c->accepted && liar_channel(&c->pub) == channel && liar_of(&c->pub) == l)
                liar_send(&c->pub, bytes);
        }
    }
}

void liar_relay(struct liar *l, struct mk_bytes input)
{
    struct mk_sx *x = l->g->simplex;
    struct message m = {CHANNEL_MEMBERS, {mk_member_message_Simplex}, {mk_sx_message_Input}};
    struct mk_arena arena = {0};

    if (x == NULL || x->current == NULL)
        return;
    m.driver.u.input = (struct mk_sx_input){mk_sx_last(x), input};
    if (!mk_sx_queue_own(x, input))
        liar_send_all(l, CHANNEL_MEMBERS, message_encode(&m, &arena));
    mk_arena_done(&arena);
}

static void sending_drop(struct held *h)
{
    mk_timer_stop(&h->timer);
    mk_list_del(&h->node);
    liar_forget(&h->bytes);
    mk_free(h);
}

static void sending_release(struct mk_timer *t)
{
    struct held *h = mk_container_of(t, struct held, timer);

    mk_net_each_link_to (link, h->net, &h->peer) {
        if (memcmp(link->instance, h->instance, sizeof h->instance) != 0)
            continue;
        mk_list_each_of (struct conv, c, &link->convs, node) {
            if (c->id == h->conv && liar_of(&c->pub) == h->l)
                liar_send(&c->pub, h->bytes);
        }
    }
    sending_drop(h);
}

void liar_send_later(struct liar *l, struct mk_conv *c, struct mk_bytes bytes, uint64_t ms)
{
    const struct mk_bytes copy = liar_keep(bytes);
    struct held *h;

    if (copy.n == 0)
        return;
    h = mk_alloc(sizeof *h);
    *h = (struct held){.timer.cb = sending_release,
                       .l = l,
                       .net = c->link->net,
                       .peer = *mk_link_peer(c->link),
                       .conv = mk_container_of(c, struct conv, pub)->id,
                       .bytes = copy};
    memcpy(h->instance, c->link->instance, sizeof h->instance);
    mk_list_add_tail(&l->held, &h->node);
    mk_timer_start(l->g->env, &h->timer, mk_now(l->g->env) + ms * MK_MS);
}

void sending_close(struct liar *l)
{
    mk_list_each_of (struct held, h, &l->held, node)
        sending_drop(h);
}

/* --- rules ------------------------------------------------------------------------------------ */

/* An old answer is given to the present request, since a client ignores any other. */
static void sending_old(struct mk_conv *c, const struct samples *s, const struct message *present,
                        struct mk_arena *arena)
{
    struct message old;

    if (s->channel != present->channel || !message_decode(&old, s->channel, s->old, arena))
        return;
    old.answer.id = present->answer.id;
    if (old.channel == CHANNEL_SURFACE && old.surface.tag == mk_surface_message_Found)
        old.surface.u.found.id = present->surface.u.found.id;
    liar_send(c, message_encode(&old, arena));
}

static void sending_apply(struct liar *l, struct mk_conv *c, const struct rule *r,
                          struct message *part, struct mk_bytes bytes, struct mk_arena *arena)
{
    const struct alterer a = liar_alterer(l, r, arena);

    if (r->action == ACTION_repeat ||
        (r->action == ACTION_some &&
         (r->variant >> lies_number_of(l, mk_link_peer(c->link)) & 1) != 0))
        liar_send(c, bytes);
    for (unsigned i = 1; r->action == ACTION_repeat && i <= r->n; i++)
        liar_send_later(l, c, bytes, (uint64_t)i * r->ms);
    if (r->action == ACTION_delay)
        liar_send_later(l, c, bytes, r->ms);
    if (r->action == ACTION_old)
        sending_old(c, liar_samples(l, r->kind), part, arena);
    if (r->action == ACTION_forge)
        vouching_forge(l, c, r, &part->answer, arena);
    if (r->action == ACTION_alter)
        liar_send(c, message_alter(part, &a) ? message_encode(part, arena) : bytes);
}

/* The innermost kind that has a rule decides. */
static void sending_part(struct liar *l, struct mk_conv *c, struct message *part,
                         struct mk_arena *arena)
{
    const struct mk_bytes bytes = message_encode(part, arena);
    const struct kind *kinds[MESSAGE_DEPTH_MAX];
    const struct rule *r = NULL;

    for (size_t i = message_kinds(kinds, part); i-- > 0;) {
        liar_sample(liar_samples(l, kinds[i]), part->channel, bytes);
        r = r != NULL ? r : liar_rule(l, kinds[i]);
    }
    if (r != NULL)
        sending_apply(l, c, r, part, bytes, arena);
    else
        liar_send(c, bytes);
}

static void sending_message(struct liar *l, struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_arena arena = {0};
    struct message m, part;

    MK_ASSERT(message_decode(&m, liar_channel(c), bytes, &arena));
    for (size_t i = 0; message_part(&part, &m, i); i++)
        sending_part(l, c, &part, &arena);
    mk_arena_done(&arena);
}

/* NOLINTBEGIN(bugprone-reserved-identifier) */
int __wrap_mk_conv_sendv(struct mk_conv *c, const struct mk_bytes *parts, size_t n_parts)
{
    struct liar *l = liar_of(c);
    struct mk_buf whole = {0};
    int rv = 0;

    if (l == NULL)
        return __real_mk_conv_sendv(c, parts, n_parts);
    for (size_t i = 0; i < n_parts; i++)
        mk_buf_put(&whole, parts[i].p, parts[i].n);
    if (whole.n > mk_conv_room(c))
        rv = __real_mk_conv_sendv(c, parts, n_parts); /* it fails, and says when there is room */
    else if (liar_channel(c) == CHANNEL_PAGES)
        rv = pages_send(l, c, mk_buf_bytes(&whole));
    else
        sending_message(l, c, mk_buf_bytes(&whole));
    mk_buf_done(&whole);
    return rv;
}

int __wrap_mk_conv_send(struct mk_conv *c, struct mk_bytes m)
{
    return __wrap_mk_conv_sendv(c, &m, 1);
}

int __wrap_mk_conv_send_datum(struct mk_conv *c, const struct mk_type *t, const void *value)
{
    struct mk_arena arena = {0};
    const int rv = __wrap_mk_conv_send(c, mk_encode_in(&arena, t, value));

    mk_arena_done(&arena);
    return rv;
}
/* NOLINTEND(bugprone-reserved-identifier) */
