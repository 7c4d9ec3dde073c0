/* machine.c - zipnet's rules: a round's clients, its aggregate, and the servers' partials. */
#include "threshold/threshold.h"
#include "zipnet/internal.h"

#include <internal/libc.h>
#include <internal/member_cap.h>
#include <mosaik/collection.h>
#include <mosaik/roster.h>

#include <inttypes.h>
#include <stdlib.h>

#define JOINS_MAX (8 * ZIPNET_CLIENTS_MAX)

#define LAST_JOIN_TABLE(F, S) \
    F(S, mk_peer, peer)       \
    F(S, mk_u64, slot)
MK_STRUCT_DECLARE(zipnet_last_join, LAST_JOIN_TABLE)
MK_STRUCT_DEFINE(zipnet_last_join, "ZipnetLastJoin", LAST_JOIN_TABLE)
MK_STRUCT_DEFINE(zipnet_set, "ZipnetSet", ZIPNET_SET_TABLE)

#define ZIPNET_OF(m) mk_container_of(m, struct zipnet, base)

struct zipnet_round zipnet_round_of(const struct mk_surfaces *s, struct mk_arena *a)
{
    struct zipnet_round round;
    struct mk_bytes cell;

    if (s == NULL || mk_map_get(s, ZIPNET_ROUND, MK_BYTES("", 0), &cell) != 0 ||
        mk_decode(&round, &zipnet_round_type, cell, a, NULL) != 0)
        return (struct zipnet_round){0};
    return round;
}

bool zipnet_clients_next(const struct mk_surfaces *s, struct mk_id *cursor,
                         struct mk_peer *ret_peer, struct zipnet_joined *ret)
{
    struct mk_bytes key, value;

    return mk_map_next(s, ZIPNET_CLIENTS, cursor, &key, &value) &&
           mk_decode(ret_peer, &mk_peer_type, key, NULL, NULL) == 0 &&
           mk_decode(ret, &zipnet_joined_type, value, NULL, NULL) == 0;
}

bool zipnet_clients_get(const struct mk_surfaces *s, const struct mk_peer *peer,
                        struct zipnet_joined *ret)
{
    struct mk_bytes value;

    return mk_map_get(s, ZIPNET_CLIENTS, MK_ID_BYTES(peer), &value) == 0 &&
           mk_decode(ret, &zipnet_joined_type, value, NULL, NULL) == 0;
}

unsigned zipnet_server_number(const struct zipnet_content *c, const struct mk_peer *peer)
{
    for (unsigned i = 0; i < c->servers.n; i++) {
        if (mk_peer_eq(&c->servers.v[i].peer, peer))
            return i + 1;
    }
    return 0;
}

const struct mk_peer *zipnet_seat_holder(const struct zipnet *m, const struct mk_roster *roster,
                                         unsigned seat)
{
    const struct mk_peer *named = &m->content.servers.v[seat - 1].peer;

    if (mk_roster_has(roster, named))
        return named;
    return mk_roster_has(roster, &m->heard[seat]) ? &m->heard[seat] : NULL;
}

bool zipnet_is_aggregator(const struct zipnet_content *c, const struct mk_peer *peer)
{
    return mk_peer_among(peer, c->aggregators.v, c->aggregators.n);
}

/* --- clients ---------------------------------------------------------------------------------- */

static bool machine_expired(const struct zipnet *m, uint64_t joined)
{
    return m->base.slot - joined > ZIPNET_JOIN_SLOTS;
}

static int machine_check_key(struct zipnet *m, struct mk_apply *a, const struct zipnet_join *j)
{
    struct mk_id cursor = {{0}};
    struct zipnet_joined client;
    struct mk_peer peer;
    size_t others = 0;

    if (!threshold_kex_valid(&j->dh))
        return mk_refuse(a, "dh: of small order");
    while (zipnet_clients_next(mk_apply_surfaces(a), &cursor, &peer, &client)) {
        if (mk_peer_eq(&peer, &j->peer))
            continue;
        if (zipnet_key_order(&client.dh, &j->dh) == 0)
            return mk_refuse(a, "dh: another client has it");
        others++;
    }
    if (others >= m->content.max_clients)
        return mk_refuse(a, "dh: all %u places for clients are taken", m->content.max_clients);
    return 0;
}

static int machine_join(struct zipnet *m, struct mk_apply *a, const struct zipnet_join *j)
{
    const struct zipnet_last_join *last = coa_table_find(&m->joins, &j->peer);
    int rv;

    if (j->slot > m->base.slot || machine_expired(m, j->slot))
        return lattice_check_slot(&m->base, a, j->slot);
    if (last != NULL && j->slot <= last->slot) {
        mk_refuse(a, "slot: this peer has joined in %" PRIu64, last->slot);
        return MK_ESTALE;
    }
    rv = lattice_check_signed(&m->base, a, &zipnet_join_type, j);
    /* Invented clients end every round once they outnumber those who are present. */
    if (rv == 0 && lattice_is_revised(&m->base))
        rv = mk_cap_admit_own_key(a, &j->peer);
    if (rv == 0)
        rv = machine_check_key(m, a, j);
    if (rv != 0)
        return rv;
    coa_table_put(&m->joins, &(struct zipnet_last_join){j->peer, j->slot});
    coa_table_trim(&m->joins, JOINS_MAX);
    mk_apply_set(a, ZIPNET_CLIENTS, &j->peer, &(struct zipnet_joined){j->dh, j->slot});
    return 0;
}

static int machine_leave(struct zipnet *m, struct mk_apply *a, const struct zipnet_leave *l)
{
    struct zipnet_joined client;
    int rv = lattice_check_signed(&m->base, a, &zipnet_leave_type, l);

    if (rv == 0 && zipnet_clients_get(mk_apply_surfaces(a), &l->peer, &client) &&
        zipnet_key_order(&client.dh, &l->dh) == 0)
        mk_apply_set(a, ZIPNET_CLIENTS, &l->peer, NULL);
    return rv;
}

/* --- a round ---------------------------------------------------------------------------------- */

/** Commits the broadcast. sum has all partials in it, or is NULL if the round failed. */
static void machine_finish(struct zipnet *m, struct mk_apply *a, enum lattice_cause_tag cause,
                           uint8_t *sum)
{
    const struct zipnet_round round = zipnet_round_of(mk_apply_surfaces(a), mk_apply_arena(a));
    const struct zipnet_frame frame = zipnet_frame_of(&m->content, &m->base.deployment, &round);
    const struct zipnet_set *set = coa_table_oldest(&m->set);
    struct zipnet_broadcast b = {m->base.slot, {cause}, frame.round};

    if (set != NULL) {
        b.present = set->present;
        m->missing = sum != NULL ? 0 : THRESHOLD_ALL(m->content.servers.n) & ~set->answered;
    }
    if (sum != NULL)
        zipnet_read(&frame, &b, sum, mk_apply_arena(a));
    m->present = lattice_bit_count(b.present);
    m->lost += b.lost;
    lattice_finish(&m->base, a, &b);
    coa_table_clear(&m->set);
}

static void machine_abandon(struct lattice_machine *base, struct mk_apply *a,
                            enum lattice_cause_tag cause)
{
    struct zipnet *m = ZIPNET_OF(base);

    machine_finish(
        m, a, cause == lattice_cause_Late && m->set.n == 0 ? lattice_cause_NoInput : cause, NULL);
}

static void machine_open(struct lattice_machine *base, struct mk_apply *a, unsigned stage)
{
    struct zipnet *m = ZIPNET_OF(base);
    const struct mk_surfaces *s = mk_apply_surfaces(a);
    struct mk_b32 *keys =
        mk_arena_take(mk_apply_arena(a), (mk_map_count(s, ZIPNET_CLIENTS) + 1) * sizeof *keys);
    struct zipnet_round round = {base->slot, {keys, 0}};
    struct mk_id cursor = {{0}};
    struct zipnet_joined client;
    struct mk_written written;
    struct mk_op write = {mk_op_Write};
    struct mk_peer peer;

    (void)stage;
    while (zipnet_clients_next(s, &cursor, &peer, &client)) {
        if (machine_expired(m, client.joined))
            mk_apply_set(a, ZIPNET_CLIENTS, &peer, NULL);
        else
            keys[round.clients.n++] = client.dh;
    }
    mk_sort(keys, round.clients.n, sizeof *keys, zipnet_key_order);
    write.u.write.value = mk_encode_in(mk_apply_arena(a), &zipnet_round_type, &round);
    mk_collection_apply(a, ZIPNET_ROUND, &write, &written, NULL);
    if (round.clients.n < m->content.min_clients)
        machine_finish(m, a, lattice_cause_TooFew, NULL);
}

static int machine_check_sum(const struct zipnet *m, struct mk_apply *a, struct mk_bytes sum)
{
    const size_t due = zipnet_sum_len(&m->content);

    return sum.n == due ? 0 : mk_refuse(a, "sum: %zu bytes, %zu are due", sum.n, due);
}

static int machine_aggregate(struct zipnet *m, struct mk_apply *a, const struct zipnet_aggregate *g)
{
    const struct zipnet_round round = zipnet_round_of(mk_apply_surfaces(a), mk_apply_arena(a));
    const struct zipnet_frame frame = zipnet_frame_of(&m->content, &m->base.deployment, &round);
    struct zipnet_set set = {.present = g->present, .sum = g->sum};
    struct mk_fault fault;
    int rv = lattice_check_slot(&m->base, a, g->slot);

    if (rv != 0)
        return rv;
    if (!zipnet_is_aggregator(&m->content, &g->peer))
        return mk_refuse(a, "peer: no aggregator");
    if (m->set.n > 0)
        return mk_refuse(a, "aggregate: the slot has one");
    if (!mk_id_eq(&g->round, &frame.round))
        return mk_refuse(a, "aggregate: of another round");
    if (zipnet_present_check(&m->content, round.clients.n, g->present, &fault) != 0)
        return mk_refuse(a, "%s", fault.text);
    if (machine_check_sum(m, a, g->sum) != 0 ||
        lattice_check_signed(&m->base, a, &zipnet_aggregate_type, g) != 0)
        return MK_EREFUSED;
    set.aggregate = lattice_record_id("zipnet", &m->base.deployment, &zipnet_aggregate_type, g);
    coa_table_put(&m->set, &set);
    return 0;
}

/** Nothing shows who has a seat's secret. A member that lacks it spoils the round, as a server can,
 * and learns nothing. */
static bool machine_may_answer(const struct zipnet *m, struct mk_apply *a,
                               const struct zipnet_moved *p)
{
    const unsigned named = zipnet_server_number(&m->content, &p->peer);

    if (p->seat == 0 || p->seat > m->content.servers.n)
        return false;
    if (m->base.state.machine.revision < ZIPNET_MOVES_SEATS)
        return named == p->seat;
    if (!mk_roster_has(mk_apply_roster(a), &p->peer))
        return false;
    return named != 0 ? named == p->seat
                      : !mk_roster_has(mk_apply_roster(a), &m->content.servers.v[p->seat - 1].peer);
}

/** p has the fields of the signed record. */
static int machine_answer(struct zipnet *m, struct mk_apply *a, const struct zipnet_moved *p,
                          const struct mk_type *type, const void *record)
{
    const unsigned server = p->seat;
    const struct zipnet_set *set = coa_table_oldest(&m->set);
    struct zipnet_set next;
    uint8_t *sum;
    int rv = lattice_check_slot(&m->base, a, p->slot);

    if (rv != 0)
        return rv;
    if (!machine_may_answer(m, a, p))
        return mk_refuse(a, "peer: no server");
    if (set == NULL || set->sum.n != zipnet_sum_len(&m->content))
        return mk_refuse(a, "partial: there is no aggregate");
    if (!mk_id_eq(&p->aggregate, &set->aggregate))
        return mk_refuse(a, "partial: of another aggregate");
    if (threshold_has(set->answered, server))
        return mk_refuse(a, "partial: this server has spoken");
    if (machine_check_sum(m, a, p->sum) != 0 ||
        lattice_check_signed(&m->base, a, type, record) != 0)
        return MK_EREFUSED;
    m->heard[server] = p->peer;
    sum = mk_arena_copy(mk_apply_arena(a), set->sum.p, set->sum.n);
    zipnet_xor(sum, p->sum);
    next = *set;
    next.sum.p = sum;
    next.answered |= THRESHOLD_ONE(server);
    if (next.answered == THRESHOLD_ALL(m->content.servers.n))
        machine_finish(m, a, lattice_cause_Done, sum);
    else
        coa_table_put(&m->set, &next);
    return 0;
}

static int machine_partial(struct zipnet *m, struct mk_apply *a, const struct zipnet_partial *p)
{
    const struct zipnet_moved same = {p->slot, p->aggregate,
                                      (uint8_t)zipnet_server_number(&m->content, &p->peer), p->sum,
                                      p->peer};

    return machine_answer(m, a, &same, &zipnet_partial_type, p);
}

static int machine_apply(struct lattice_machine *base, struct mk_apply *a, const void *command)
{
    const struct zipnet_command *c = command;

    switch ((enum zipnet_command_tag)c->tag) {
    case zipnet_command_Join:
        return machine_join(ZIPNET_OF(base), a, &c->u.join);
    case zipnet_command_Leave:
        return machine_leave(ZIPNET_OF(base), a, &c->u.leave);
    case zipnet_command_Aggregate:
        return machine_aggregate(ZIPNET_OF(base), a, &c->u.aggregate);
    case zipnet_command_Partial:
        return machine_partial(ZIPNET_OF(base), a, &c->u.partial);
    case zipnet_command_Moved:
        return machine_answer(ZIPNET_OF(base), a, &c->u.moved, &zipnet_moved_type, &c->u.moved);
    case zipnet_command_Turn:
        break;
    }
    return 0;
}

static void machine_describe(const struct lattice_machine *base, struct mk_buf *text, uint64_t slot,
                             const void *item)
{
    const struct zipnet *m = ZIPNET_OF(base);
    const struct zipnet_set *set = coa_table_oldest(&m->set);
    const struct zipnet_broadcast *b = item;

    (void)slot;
    if (b == NULL && set == NULL) {
        mk_buf_put_str(text, "waits for an aggregate");
    } else if (b == NULL) {
        mk_buf_put_str(text, "waits for the partial of server");
        THRESHOLD_EACH (i, THRESHOLD_ALL(m->content.servers.n) & ~set->answered)
            mk_buf_printf(text, " %u", i);
    } else if (b->cause.tag == lattice_cause_Done) {
        mk_buf_printf(text, "messages %zu, clients %zu, places lost %u", b->items.n,
                      lattice_bit_count(b->present), b->lost);
    } else if (b->cause.tag == lattice_cause_TooFew) {
        mk_buf_printf(text, "fewer than %u clients had joined", m->content.min_clients);
    } else {
        mk_buf_put_str(text,
                       b->present.n == 0 ? "no aggregate came" : "a server's partial did not come");
    }
}

static void machine_caps(const struct lattice_machine *base, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    mk_caps_put(io, (struct mk_cap){"clients", mk_map_count(s, ZIPNET_CLIENTS),
                                    ZIPNET_OF(base)->content.max_clients,
                                    .remedy = "raise max_clients, or limit clients with the acl"});
    mk_caps_put(
        io, (struct mk_cap){"past_clients", ZIPNET_OF(base)->joins.n, JOINS_MAX, .rolls = true});
}

int zipnet_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_rules rules = {.name = "zipnet",
                                               .version = 1,
                                               .surfaces = zipnet_surfaces,
                                               .n_surfaces = ZIPNET_SURFACES,
                                               .result = ZIPNET_BROADCASTS,
                                               .command = &zipnet_command_type,
                                               .apply = machine_apply,
                                               .caps = machine_caps,
                                               .describe = machine_describe,
                                               .n_stages = 2,
                                               .stage = machine_open,
                                               .abandon = machine_abandon,
                                               .revision = ZIPNET_MOVES_SEATS,
                                               .baseline = 1,
                                               .last_unrevised = zipnet_command_Leave,
                                               .last_of_revision_1 = zipnet_command_Leave};
    struct zipnet *m = lattice_machine_new(sizeof *m, &rules, s);

    (void)reterr;
    mk_datum_copy(&m->content, &zipnet_content_type, s->content, &m->base.state.arena);
    society_machine_table(&m->base.state, &m->joins, &zipnet_last_join_type,
                          sizeof(struct mk_peer));
    society_machine_table(&m->base.state, &m->set, &zipnet_set_type, sizeof(struct mk_id));
    *ret = lattice_machine_ready(&m->base);
    return 0;
}
