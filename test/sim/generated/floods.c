/* floods.c - what a liar sends unprompted, while Simplex orders its committee. */
#include "liar.h"

#include "../liars/arbitrary.h"
#include "collections/surface.h"
#include "counter.h"
#include "group/group_int.h"
#include "group/simplex/driver_int.h"
#include "state/slices.h"
#include "state/statements.h"
#include "state/writes.h"

#define FLOODS_VIEW_BYTES 2000u   /* of votes, seals and signatures on each link */
#define FLOODS_COMMAND_BYTES 200u /* that its session and receipt add to the state */
#define FLOODS_BURST_NS (250 * MK_MS)
#define FLOODS_PADDING_MAX (32u << 10)

enum flood_variant { FLOOD_COPIES, FLOOD_ALTERED, FLOOD_INVENTED, FLOOD_VARIANTS };

/* One command, or as many as the rule sends at a time. */
static struct mk_logged floods_write(const struct flood *f, struct mk_bytes command, bool is_read,
                                     struct mk_arena *arena)
{
    struct mk_group *g = f->l->g;
    const size_t n = f->r->variant % 2 == 0 ? 1 : mk_min(f->r->n, MK_WRITE_COMMANDS_MAX);
    struct mk_write_command *v = mk_arena_take(arena, n * sizeof *v);
    struct mk_logged e = {mk_logged_Write, .u.write = {{v, n}, is_read}};

    for (size_t i = 0; i < n; i++)
        v[i] = (struct mk_write_command){++f->l->session, 1,
                                         mk_state_time_ms(g->st) + MK_WRITE_LIFE_MS, command};
    mk_write_sign(&e.u.write, g->key, &g->deployment);
    return e;
}

static struct mk_logged floods_input(const struct flood *f, const struct alterer *a)
{
    static const uint8_t zeros[FLOODS_PADDING_MAX];
    const struct kind *kind = f->r->kind;
    const size_t padding = f->r->variant % 8 == 0 ? f->r->variant % sizeof zeros : 0;
    const struct counter_command c = {.padding = MK_BYTES(zeros, padding)};
    const struct mk_bytes command = mk_encode_in(a->arena, &counter_command_type, &c);
    struct arbitrary any = {a->random, a->g->st, a->g->key, command};
    struct mk_logged e, copy;

    if (kind->family == FAMILY_INPUT) {
        e = arbitrary_entry(&any, kind->variant);
        mk_datum_copy(&copy, &mk_logged_type, &e, a->arena);
        mk_arena_done(&any.arena);
        return copy;
    }
    switch ((enum own_request_number)kind->tag) {
    case own_request_Write:
        return floods_write(f, command, /* is_read= */ false, a->arena);
    case own_request_Read:
        return floods_write(f, MK_ID_BYTES(&mk_group_surfaces(a->g)->v[0].id), true, a->arena);
    case own_request_Check:
        break;
    }
    return mk_check_request(a->g->st, a->g->key, f->r->variant % 2 * ++f->l->session);
}

/* Returns the bytes of one copy. */
static size_t floods_send_message(const struct flood *f, const struct alterer *a)
{
    const struct samples *s = liar_samples(f->l, f->r->kind);
    const unsigned variant = f->r->variant % FLOOD_VARIANTS;
    struct mk_bytes bytes;
    struct message m;

    if (s->n == 0 || variant == FLOOD_INVENTED ||
        !message_decode(&m, s->channel, s->last, a->arena))
        message_invent(&m, f->r->kind, a);
    else if (variant == FLOOD_ALTERED && !message_alter(&m, a))
        return 0;
    bytes = message_encode(&m, a->arena);
    liar_send_all(f->l, m.channel, bytes);
    return bytes.n;
}

static bool floods_log(const struct flood *f)
{
    return f->r->kind->family == FAMILY_INPUT || f->r->kind->family == FAMILY_OWN;
}

static void floods_charge(struct liar *l, size_t bytes)
{
    l->flood_ns = mk_max(l->flood_ns, mk_now(l->g->env)) + lies_flood_ns(bytes);
}

/* Returns how many of the rule's messages that was. */
static size_t floods_send_one(const struct flood *f)
{
    struct mk_arena arena = {0};
    const struct alterer a = liar_alterer(f->l, f->r, &arena);
    size_t bytes, weight = 1;

    if (floods_log(f)) {
        const struct mk_logged e = floods_input(f, &a);
        const struct mk_bytes input = mk_encode_in(&arena, &mk_logged_type, &e);

        liar_relay(f->l, input);
        weight = e.tag == mk_logged_Write ? e.u.write.commands.n : 0;
        bytes = 2 * input.n + weight * FLOODS_COMMAND_BYTES; /* it travels again in a block */
    } else {
        bytes = floods_send_message(f, &a);
    }
    floods_charge(f->l, bytes);
    lies_note_use(f->r);
    mk_arena_done(&arena);
    return mk_max(weight, 1);
}

static bool floods_can_send(const struct mk_group *g)
{
    return g->simplex != NULL && g->simplex->current != NULL && mk_state_founding(g->st) != NULL &&
           !mk_state_is_partial(g->st);
}

static void floods_tick(struct mk_timer *t)
{
    struct flood *f = mk_container_of(t, struct flood, timer);
    struct mk_group *g = f->l->g;
    const uint64_t now = mk_now(g->env);
    size_t n = 0;

    if (g->life.state == MK_GROUP_FAILED)
        return;
    while (n < f->r->n && liar_follows(f->l, f->r) && f->l->flood_ns < now + FLOODS_BURST_NS &&
           floods_can_send(g))
        n += floods_send_one(f);
    if (n > 0 && floods_log(f))
        floods_charge(f->l, FLOODS_VIEW_BYTES);
    mk_timer_start(g->env, t, now + mk_max(f->r->ms, 1) * MK_MS);
}

void floods_start(struct liar *l)
{
    for (size_t i = 0; i < l->plan->n_rules; i++) {
        struct flood *f = &l->floods[i];

        if (l->plan->rules[i].action != ACTION_flood)
            continue;
        *f = (struct flood){{.cb = floods_tick}, l, &l->plan->rules[i]};
        mk_timer_start(l->g->env, &f->timer, mk_now(l->g->env));
    }
}
