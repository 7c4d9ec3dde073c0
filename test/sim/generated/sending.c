/* sending.c - applies the rules to each message that a liar's real code sends. */
#include "liar.h"

#include "group/group_int.h"
#include "group/simplex/driver_int.h"
#include "net/net_int.h"
#include "users.h"

#include <string.h>

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(mk_conv_sendv) __real_mk_conv_sendv, __wrap_mk_conv_sendv;
__typeof__(mk_conv_send) __wrap_mk_conv_send;
__typeof__(mk_conv_send_datum) __wrap_mk_conv_send_datum;
/* NOLINTEND(bugprone-reserved-identifier) */

/* Its conversation may have ended when it is due. */
struct held {
    struct mk_timer timer;
    struct mk_net *net;
    struct mk_peer peer;
    uint32_t conv;
    size_t n;
    uint8_t bytes[];
};

static struct liar *liars[CLUSTER_MEMBERS_MAX];

void liars_open(void)
{
    for (unsigned i = 0; i < run.plan->n; i++) {
        if (!plan_is_liar(run.plan, i))
            continue;
        liars[i] = mk_alloc(sizeof *liars[i]);
        liars[i]->i = i;
        liars[i]->g = cluster_group(run.c, i);
        for (size_t k = 0; k < run.plan->n_rules; k++)
            liars[i]->random[k].state = plan_prng(run.plan, run.plan->rules[k].kind->name).s + i;
    }
}

struct liar *liar_of(const struct mk_env *e)
{
    for (size_t i = 0; i < MK_COUNT(liars); i++)
        if (liars[i] != NULL && liars[i]->g->env == e)
            return liars[i];
    return NULL;
}

bool liar_follows(const struct liar *l, const struct rule *r)
{
    const uint64_t now = world_time(run.c->w), from = run.lies_ms + r->from_ms;

    return run.lies_ms != 0 && (r->by >> l->i & 1) != 0 && now >= from &&
           (r->phase_ms == 0 || (now - from) / r->phase_ms % 2 == 0);
}

const struct rule *liar_rule(const struct liar *l, const struct kind *kind)
{
    for (size_t i = run.plan->n_rules; i-- > 0;) {
        const struct rule *r = &run.plan->rules[i];

        if (r->kind == kind && r->action != ACTION_flood && liar_follows(l, r)) {
            run.outcome->was_used[i] = true;
            return r;
        }
    }
    return NULL;
}

struct alterer liar_alterer(struct liar *l, const struct rule *r, struct mk_arena *arena)
{
    return (struct alterer){l->g, &l->random[r - run.plan->rules], arena};
}

struct samples *liar_samples(struct liar *l, const struct kind *kind)
{
    return &l->samples[kind - kinds_at(0)];
}

/* --- conversations ---------------------------------------------------------------------------- */

static enum channel sending_channel(const struct mk_conv *c)
{
    const struct conv *conv = mk_container_of(c, struct conv, pub);

    if (strcmp(conv->proto, "group") == 0)
        return CHANNEL_MEMBERS;
    if (strcmp(conv->proto, "snapshot") == 0)
        return conv->ours ? CHANNEL_WANTS : CHANNEL_CHUNKS;
    if (strcmp(conv->proto, "exec") == 0 && !conv->ours)
        return CHANNEL_ANSWERS;
    return strcmp(conv->proto, "surface") == 0 && !conv->ours ? CHANNEL_SURFACE : CHANNEL_OTHER;
}

void liar_send(struct mk_conv *c, struct mk_bytes bytes)
{
    if (!mk_container_of(c, struct conv, pub)->ended && bytes.n <= mk_conv_room(c))
        (void)__real_mk_conv_sendv(c, &bytes, 1);
}

void liar_send_all(struct liar *l, enum channel channel, struct mk_bytes bytes)
{
    for (struct mk_link *link = NULL; (link = mk_net_next_link(l->g->net, link)) != NULL;) {
        mk_list_each_of (struct conv, c, &link->convs, node) {
            if (c->accepted && sending_channel(&c->pub) == channel)
                liar_send(&c->pub, bytes);
        }
    }
}

void liar_relay(struct liar *l, struct mk_bytes input)
{
    struct mk_sx *x = l->g->simplex;
    const struct message m = {CHANNEL_MEMBERS,
                              {mk_member_message_Simplex},
                              {mk_sx_message_Input, .u.input = {mk_sx_last(x), input}}};
    struct mk_arena arena = {0};

    if (!mk_sx_queue_own(x, input))
        liar_send_all(l, CHANNEL_MEMBERS, message_encode(&m, &arena));
    mk_arena_done(&arena);
}

static void sending_release(struct mk_timer *t)
{
    struct held *h = mk_container_of(t, struct held, timer);
    struct mk_link *link = mk_net_link(h->net, &h->peer);

    if (link != NULL) {
        mk_list_each_of (struct conv, c, &link->convs, node) {
            if (c->id == h->conv)
                liar_send(&c->pub, MK_BYTES(h->bytes, h->n));
        }
    }
    mk_free(h);
}

void liar_send_later(struct mk_conv *c, struct mk_bytes bytes, uint64_t ms)
{
    struct held *h = mk_alloc(sizeof *h + bytes.n);
    struct mk_net *net = c->link->net;

    *h = (struct held){{.cb = sending_release},
                       net,
                       *mk_link_peer(c->link),
                       mk_container_of(c, struct conv, pub)->id,
                       bytes.n};
    memcpy(h->bytes, bytes.p, bytes.n);
    mk_timer_start(net->env, &h->timer, mk_now(net->env) + ms * MK_MS);
}

/* --- rules ------------------------------------------------------------------------------------ */

static unsigned sending_receiver(const struct mk_conv *c)
{
    for (unsigned i = 0; i < run.c->n; i++)
        if (mk_peer_eq(&run.c->peers[i], mk_link_peer(c->link)))
            return i;
    return run.c->n + users_number(mk_link_peer(c->link));
}

/* The old one is replaced ever more rarely, so it is of any age. */
static void sending_keep(struct samples *s, enum channel channel, struct mk_bytes bytes)
{
    if (s->n > 0 && (s->n & (s->n - 1)) == 0) {
        const struct mk_buf older = s->old;

        s->old = s->last;
        s->last = older;
    }
    s->n++;
    s->channel = channel;
    mk_buf_clear(&s->last);
    mk_buf_put(&s->last, bytes.p, bytes.n);
}

/* An old answer is given to the present request, since a client ignores any other. */
static void sending_old(struct mk_conv *c, const struct samples *s, const struct message *present,
                        struct mk_arena *arena)
{
    struct message old;

    if (s->channel != present->channel ||
        !message_decode(&old, s->channel, mk_buf_bytes(&s->old), arena))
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
        (r->action == ACTION_some && (r->variant >> sending_receiver(c) & 1) != 0))
        liar_send(c, bytes);
    for (unsigned i = 1; r->action == ACTION_repeat && i <= r->n; i++)
        liar_send_later(c, bytes, (uint64_t)i * r->ms);
    if (r->action == ACTION_delay)
        liar_send_later(c, bytes, r->ms);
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
        sending_keep(liar_samples(l, kinds[i]), part->channel, bytes);
        r = r != NULL ? r : liar_rule(l, kinds[i]);
    }
    if (r != NULL)
        sending_apply(l, c, r, part, bytes, arena);
    else
        liar_send(c, bytes);
}

/* NOLINTBEGIN(bugprone-reserved-identifier) */
int __wrap_mk_conv_sendv(struct mk_conv *c, const struct mk_bytes *parts, size_t n_parts)
{
    struct liar *l = liar_of(c->link->net->env);
    struct mk_arena arena = {0};
    struct mk_buf whole = {0};
    struct message m, part;
    int rv = 0;

    if (l == NULL || sending_channel(c) == CHANNEL_OTHER)
        return __real_mk_conv_sendv(c, parts, n_parts);
    for (size_t i = 0; i < n_parts; i++)
        mk_buf_put(&whole, parts[i].p, parts[i].n);
    if (whole.n > mk_conv_room(c))
        rv = __real_mk_conv_sendv(c, parts, n_parts); /* it fails, and says when there is room */
    else if (!message_decode(&m, sending_channel(c), mk_buf_bytes(&whole), &arena))
        cluster_violation("message.c cannot decode what a member sends");
    else
        for (size_t i = 0; message_part(&part, &m, i); i++)
            sending_part(l, c, &part, &arena);
    mk_arena_done(&arena);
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
