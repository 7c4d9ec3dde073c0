/* queues.c - inputs that wait for a block.
 *
 * A member sends its inputs to all, and each keeps a bounded queue for each sender. A leader draws
 * from the queues in turn, so a sender that floods delays only itself. An input stays until it is
 * finalized. A queue ends with its sender's conversation, and is sent again on the next one.
 *
 * A client's copy of a direct write is only there for this member to propose. It is not relayed and
 * starts no timer, or a client could make members skip a leader to whom it has sent nothing. */
#include "env/ahead.h"
#include "group/certificates/seals.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/core/consent.h"
#include "group/core/present.h"
#include "group/core/restraints.h"
#include "group/simplex/driver_int.h"
#include "state/statements.h"
#include "state/write_check.h"

#include <string.h>

#define QUEUES_LOOK_BACK 4096u /* entries that are searched for an input that comes late */
#define QUEUES_BACKLOG_BYTES (64u << 20)
#define QUEUES_LAG_ENTRIES 256u        /* that are left to apply after a turn */
#define QUEUES_LAG_SHARE 16u           /* inputs of each member in a block, beyond that */
#define QUEUES_AHEAD_BYTES (16u << 10) /* a larger write is not worth hashing twice */

struct queues_input {
    struct mk_list node;
    struct mk_table_node by_hash;
    struct mk_id hash;
    uint64_t number; /* of an own one */
    bool is_taken;   /* by the proposal that is being made, or by an ancestor */
    bool is_copy;
    bool was_drawn; /* for a proposal of this member */
    struct mk_bytes bytes;
    uint8_t p[];
};

/* The same in all queues. */
static uint64_t queues_key(const struct mk_sx *x, const struct mk_id *hash)
{
    struct mk_peer bytes;

    memcpy(bytes.b, hash->b, sizeof bytes.b);
    return mk_table_hash(&x->g->pending.table, &bytes, 0, 0);
}

static struct queues_input *queues_find(const struct mk_sx_queue *q, uint64_t key,
                                        const struct mk_id *hash)
{
    struct mk_table_node *at = mk_table_first(&q->by_hash, key);

    for (; at != NULL; at = mk_table_next(at)) {
        struct queues_input *in = mk_container_of(at, struct queues_input, by_hash);

        if (mk_id_eq(&in->hash, hash))
            return in;
    }
    return NULL;
}

static bool queues_is_reading(struct mk_bytes input)
{
    return input.n > 0 && input.p[0] == mk_logged_Advance;
}

static void queues_drop(struct mk_sx_queue *q, struct queues_input *in)
{
    q->n--;
    q->bytes -= in->bytes.n;
    mk_list_del(&in->node);
    mk_table_del(&q->by_hash, &in->by_hash);
    mk_free(in);
}

void mk_sx_queue_clear(struct mk_sx_queue *q)
{
    mk_list_each_of (struct queues_input, in, &q->inputs, node)
        queues_drop(q, in);
    mk_table_done(&q->by_hash);
}

/* Or a liar could have its waste logged in nobody's name, by reconnecting at the right moment. */
void mk_sx_queue_abandon(struct mk_sx *x, unsigned slot)
{
    mk_list_each_of (struct queues_input, in, &x->peers[slot].queue.inputs, node) {
        if (in->was_drawn)
            mk_sx_shares_charge(x, slot, in->bytes.n);
    }
    mk_sx_queue_clear(&x->peers[slot].queue);
}

/* Ballots and other small inputs must pass during an overload, since they may end it. */
static bool queues_can_wait(struct mk_bytes input)
{
    return mk_sx_input_is_command(input) || input.n > MK_SX_TAIL_MAX / 2;
}

void mk_sx_queues_logged(struct mk_sx *x, struct mk_bytes input)
{
    const struct mk_id *hash = &x->log.v[x->log.n - 1].input;
    const uint64_t key = queues_key(x, hash);
    uint32_t senders = 0;

    for (unsigned i = 0; i < x->g->members.n; i++) {
        struct queues_input *in = queues_find(&x->peers[i].queue, key, hash);

        if (in == NULL)
            continue;
        if (i == x->g->members.self && queues_is_reading(in->bytes))
            x->queues.reading_at = mk_sx_last(x);
        queues_drop(&x->peers[i].queue, in);
        senders |= 1u << i;
    }
    mk_sx_shares_logged(x, senders);
    if (queues_can_wait(input))
        mk_sx_pace_note_held(x);
}

/* --- adding ----------------------------------------------------------------------------------- */

static bool queues_is_logged(const struct mk_sx *x, const struct mk_id *hash, uint64_t after)
{
    const struct mk_sx_entry *e;

    after = mk_max(after, mk_sub_sat(mk_sx_last(x), QUEUES_LOOK_BACK));
    for (uint64_t i = mk_sx_last(x); i > after && (e = mk_sx_log_at(x, i)) != NULL; i--)
        if (mk_id_eq(&e->input, hash))
            return true;
    return false;
}

static void queues_verify(const void *check)
{
    (void)mk_write_check_passes(check); /* the verdict is cached */
}

/* When the state applies the write, it then finds the verdict in crypto/verified.h. */
static void queues_verify_ahead(const struct mk_sx *x, struct mk_bytes input)
{
    struct mk_arena arena = {0};
    struct mk_logged e;

    if (input.n == 0 || input.p[0] != mk_logged_Write || input.n > QUEUES_AHEAD_BYTES)
        return;
    if (mk_decode(&e, &mk_logged_type, input, &arena, NULL) == 0) {
        const struct mk_write_check c = mk_write_check_of(&e.u.write, &x->g->deployment);

        mk_work_ahead(x->g->env, queues_verify, &c, sizeof c);
    }
    mk_arena_done(&arena);
}

static bool queues_lack_consent(const struct mk_sx *x)
{
    return x->current != NULL && mk_consent_is_lacking(x->g, &x->current->roster);
}

/* Room does not depend on the input's size, so a small one never overtakes a large one. */
static bool queues_add(struct mk_sx *x, unsigned slot, struct mk_bytes input, uint64_t after,
                       bool is_copy)
{
    const bool is_own = slot == x->g->members.self;
    const bool is_command =
        queues_lack_consent(x) ? mk_consent_is_needed(x->g, input) : mk_sx_input_is_command(input);
    /* Commands leave room for the member's other inputs, and a receiver may be behind. */
    const size_t parts = !is_own ? 1 : is_copy ? 8 : is_command ? 4 : 2;
    const struct mk_id hash = mk_hash(input);
    const uint64_t key = queues_key(x, &hash);
    struct mk_sx_queue *q = &x->peers[slot].queue;
    struct queues_input *in = queues_find(q, key, &hash);

    if (in != NULL && in->is_copy && !is_copy)
        queues_drop(q, in); /* its client has turned to this member, which must now relay it */
    else if (in != NULL || queues_is_logged(x, &hash, after))
        return true;
    if (!mk_sx_input_is_valid(input) || q->n >= MK_SX_QUEUE_INPUTS / parts ||
        q->bytes >= MK_SX_QUEUE_BYTES / parts)
        return false;
    in = mk_alloc(sizeof *in + input.n);
    in->hash = hash;
    in->is_copy = is_copy;
    in->number = is_own && !is_copy ? ++x->queues.number : 0;
    in->bytes = MK_BYTES(in->p, input.n);
    if (input.n > 0)
        memcpy(in->p, input.p, input.n);
    mk_list_add_tail(&q->inputs, &in->node);
    mk_table_add(&q->by_hash, &in->by_hash, key);
    q->n++;
    q->bytes += input.n;
    queues_verify_ahead(x, input);
    mk_group_wake(x->g);
    return true;
}

bool mk_sx_queue_own(struct mk_sx *x, struct mk_bytes input)
{
    return queues_add(x, x->g->members.self, input, mk_state_index(x->g->st), /* is_copy= */ false);
}

bool mk_sx_queue_copy(struct mk_sx *x, struct mk_bytes input)
{
    return queues_add(x, x->g->members.self, input, mk_state_index(x->g->st), /* is_copy= */ true);
}

bool mk_sx_queue_has_own(const struct mk_sx *x, struct mk_bytes input)
{
    const struct mk_id hash = mk_hash(input);

    return queues_find(&x->peers[x->g->members.self].queue, queues_key(x, &hash), &hash) != NULL;
}

bool mk_sx_queue_has_reading(const struct mk_sx *x)
{
    mk_list_each_of (struct queues_input, in, &x->peers[x->g->members.self].queue.inputs, node) {
        if (queues_is_reading(in->bytes))
            return true;
    }
    return mk_state_index(x->g->st) < mk_min(x->queues.reading_at, mk_sx_last(x));
}

void mk_sx_queue_received(struct mk_member *m, const struct mk_sx_input *in)
{
    struct mk_sx *x = m->g->simplex;

    if (x->peers[m->i].queue.n >= MK_SX_QUEUE_INPUTS) /* a flood is not worth hashing */
        return;
    /* The sender is so far behind that its input may have been logged, erased and cut since. */
    if (in->after < mk_min(mk_state_surfaces(m->g->st)->erased_at, x->log.first - 1))
        return;
    if (x->current == NULL || (!m->in_roster && !mk_roster_has(&x->current->roster, &m->peer)))
        return;
    (void)queues_add(x, m->i, in->bytes, in->after, /* is_copy= */ false);
    if (queues_is_reading(in->bytes))
        mk_time_announced(m->g);
}

static void queues_relay_to(struct mk_sx *x, struct mk_member *m)
{
    struct mk_sx_peer *p = &x->peers[m->i];

    mk_list_each_of (struct queues_input, in, &x->peers[x->g->members.self].queue.inputs, node) {
        const struct mk_sx_message msg = {mk_sx_message_Input,
                                          .u.input = {mk_sx_last(x), in->bytes}};

        if (in->number <= p->relayed)
            continue;
        if (!mk_sx_has_room(m) || !mk_sx_send(m, &msg)) {
            mk_sx_wake_at(x, mk_now(x->g->env) + MK_SX_POLL_NS);
            return;
        }
        p->relayed = in->number;
    }
}

/* An observer could never propose them. */
void mk_sx_queues_relay(struct mk_sx *x)
{
    for (unsigned i = 0; i < x->g->members.n && x->current != NULL; i++) {
        struct mk_member *m = x->g->members.v[i];

        if (mk_sx_is_linked(m) && x->peers[i].relayed < x->queues.number &&
            mk_roster_has(&x->current->roster, &m->peer))
            queues_relay_to(x, m);
    }
}

/* --- proposing -------------------------------------------------------------------------------- */

static bool queues_is_overloaded(const struct mk_sx *x)
{
    const struct mk_sx_entry *next = mk_sx_log_at(x, mk_state_index(x->g->st) + 1);

    return x->pace.is_full || mk_seals_stalled(x->g) ||
           (next != NULL && x->log.v[x->log.n - 1].bytes - next->bytes > QUEUES_BACKLOG_BYTES);
}

/* Ordering is faster than execution. With full blocks, a flood would leave its sender's queue and
 * wait in the log, ahead of everybody's inputs. */
static size_t queues_share(const struct mk_sx *x)
{
    return x->g->order.committed > mk_state_index(x->g->st) + QUEUES_LAG_ENTRIES ? QUEUES_LAG_SHARE
                                                                                 : MK_SX_WEIGHT_MAX;
}

/* --- the time that commands will see (core/present.h) ----------------------------------------- */

static bool queues_have_command(const struct mk_sx *x)
{
    for (unsigned i = 0; i < x->g->members.n; i++) {
        mk_list_each_of (struct queues_input, in, &x->peers[i].queue.inputs, node) {
            if (mk_sx_input_is_command(in->bytes))
                return true;
        }
    }
    return false;
}

/* An honest member queues one at a time, so a liar's others are not worth verifying. */
static struct queues_input *queues_first_reading(const struct mk_sx *x, unsigned slot)
{
    if (mk_sx_shares_hold(x, slot))
        return NULL;
    mk_list_each_of (struct queues_input, in, &x->peers[slot].queue.inputs, node) {
        if (queues_is_reading(in->bytes))
            return in;
    }
    return NULL;
}

/* With the queued readings. Those that count go into ret, by slot; it may be NULL. */
static struct mk_forecast queues_forecast(const struct mk_sx *x, struct queues_input **ret)
{
    struct mk_forecast f = mk_forecast_begin(x->g);

    for (unsigned i = 0; i < x->g->members.n; i++) {
        struct queues_input *in = queues_first_reading(x, i);

        if (in != NULL && mk_forecast_add(x->g, &f, in->bytes) && ret != NULL)
            ret[i] = in;
    }
    return f;
}

/* Only then do a block's own readings count: an entry in between could invalidate them. */
static bool queues_follow_state(const struct mk_sx *x)
{
    const struct mk_simplex_cert *c =
        x->current->core != NULL ? mk_simplex_highest(x->current->core) : NULL;

    return mk_state_index(x->g->st) == mk_sx_last(x) &&
           (c == NULL || c->says.block.view <= x->current->tip.view);
}

/* Only the readings at the very beginning of a block count for its commands. */
static bool queues_block_lacks_time(const struct mk_sx *x, struct mk_bytes payload)
{
    struct mk_bytes rest = payload, input;
    struct mk_forecast ordered, known;
    bool has_command = false;

    while (!has_command && mk_sx_payload_next(&rest, &input))
        has_command = mk_sx_input_is_command(input);
    if (!has_command || !mk_present_request(x->g))
        return false;
    ordered = mk_forecast_begin(x->g);
    known = queues_forecast(x, NULL);
    for (rest = payload; queues_follow_state(x) && mk_sx_payload_next(&rest, &input);)
        if (!mk_forecast_add(x->g, &ordered, input))
            break;
    return !mk_present_suffices(x->g, &ordered, &known);
}

static bool queues_need_time(const struct mk_sx *x)
{
    return x->current != NULL && mk_present_applies(x->g) && queues_have_command(x) &&
           mk_present_request(x->g);
}

/* Would that hold for a block that begins with all queued readings? */
static bool queues_lack_time(const struct mk_sx *x)
{
    struct mk_forecast ordered, known;

    if (!queues_need_time(x))
        return false;
    known = queues_forecast(x, NULL);
    ordered = queues_follow_state(x) ? known : mk_forecast_begin(x->g);
    return !mk_present_suffices(x->g, &ordered, &known);
}

/* --- drawing ---------------------------------------------------------------------------------- */

/* Why inputs are kept out of blocks for now. */
struct queues_hold {
    bool is_busy, lacks_consent, lacks_time;
    bool gathers_readings; /* so that they and the commands need only one block */
};

static bool queues_is_held(const struct mk_sx *x, struct queues_hold hold, struct mk_bytes input)
{
    return (hold.is_busy && queues_can_wait(input)) ||
           (mk_sx_input_is_command(input) &&
            (hold.lacks_time || mk_group_is(x->g, MK_RESTRAINT_BEGINNING))) ||
           (hold.gathers_readings && queues_is_reading(input)) ||
           (hold.lacks_consent && mk_consent_is_needed(x->g, input));
}

bool mk_sx_queues_accept(const struct mk_sx *x, struct mk_bytes payload)
{
    const struct queues_hold hold = {queues_is_overloaded(x), queues_lack_consent(x)};
    size_t room = queues_share(x) * x->current->roster.peers.n;

    for (struct mk_bytes rest = payload, input; mk_sx_payload_next(&rest, &input);)
        if (room-- == 0 || queues_is_held(x, hold, input))
            return false;
    return (!hold.is_busy || payload.n <= MK_SX_TAIL_MAX) && !queues_block_lacks_time(x, payload);
}

/* A member that has been away does not know yet which of its commands are in the log. */
static struct queues_hold queues_own_hold(const struct mk_sx *x)
{
    const bool lacks_time = queues_lack_time(x);

    return (struct queues_hold){x->reads.goal == 0 || mk_state_is_paused(x->g->st) ||
                                    queues_is_overloaded(x),
                                queues_lack_consent(x), lacks_time,
                                lacks_time && mk_present_gathers(x->g) && queues_follow_state(x)};
}

bool mk_sx_queues_wait(const struct mk_sx *x)
{
    const struct queues_hold hold = queues_own_hold(x);

    for (unsigned i = 0; i < x->g->members.n; i++) {
        if (mk_sx_shares_hold(x, i))
            continue;
        mk_list_each_of (struct queues_input, in, &x->peers[i].queue.inputs, node) {
            if (!in->is_copy && !queues_is_held(x, hold, in->bytes))
                return true;
        }
    }
    return false;
}

bool mk_sx_queues_have_few_commands(const struct mk_sx *x, size_t commands, size_t bytes)
{
    for (unsigned i = 0; i < x->g->members.n; i++) {
        mk_list_each_of (struct queues_input, in, &x->peers[i].queue.inputs, node) {
            commands = mk_sub_sat(commands, mk_sx_input_weight(in->bytes));
            bytes = mk_sub_sat(bytes, in->bytes.n);
            if (commands == 0 || bytes == 0 || !mk_sx_input_is_command(in->bytes))
                return false;
        }
    }
    return true;
}

/* Several members may have sent the same input. */
static void queues_mark_taken(struct mk_sx *x, struct mk_id hash)
{
    const uint64_t key = queues_key(x, &hash);

    for (unsigned i = 0; i < x->g->members.n; i++) {
        struct queues_input *in = queues_find(&x->peers[i].queue, key, &hash);

        if (in != NULL)
            in->is_taken = true;
    }
}

struct queues_draft {
    struct mk_buf ranks[MK_SX_ENDING + 1];
    struct mk_list *next[MK_MEMBERS_MAX];
    size_t room; /* bytes */
    size_t drawn[MK_MEMBERS_MAX], drawn_bytes[MK_MEMBERS_MAX];
    unsigned weight;
};

static bool queues_fits(const struct queues_draft *d, struct mk_bytes input)
{
    const size_t n = sizeof(uint32_t) + input.n;

    if (n > d->room || d->weight + mk_sx_input_weight(input) > MK_SX_WEIGHT_MAX)
        return false;
    return mk_sx_input_rank(input) == MK_SX_PLAIN ||
           d->ranks[MK_SX_ANCHORED].n + d->ranks[MK_SX_ENDING].n + n <= MK_SX_TAIL_MAX;
}

static void queues_take(struct mk_sx *x, struct queues_draft *d, unsigned slot,
                        struct queues_input *in)
{
    d->drawn[slot]++;
    d->drawn_bytes[slot] += in->bytes.n;
    in->was_drawn = true;
    mk_sx_payload_put(&d->ranks[mk_sx_input_rank(in->bytes)], in->bytes);
    d->room -= sizeof(uint32_t) + in->bytes.n;
    d->weight += mk_sx_input_weight(in->bytes);
    queues_mark_taken(x, in->hash);
}

static void queues_draw_readings(struct mk_sx *x, struct queues_draft *d)
{
    struct queues_input *readings[MK_MEMBERS_MAX] = {0};

    (void)queues_forecast(x, readings);
    for (unsigned i = 0; i < x->g->members.n; i++)
        if (readings[i] != NULL && !readings[i]->is_taken)
            queues_take(x, d, i, readings[i]);
}

/* false: that queue has no more or has had its share, or its next input does not fit. */
static bool queues_draw_one(struct mk_sx *x, struct queues_draft *d, unsigned slot)
{
    for (; d->next[slot] != &x->peers[slot].queue.inputs; d->next[slot] = d->next[slot]->next) {
        struct queues_input *in = mk_container_of(d->next[slot], struct queues_input, node);

        if (in->is_taken)
            continue;
        if (d->drawn[slot] == queues_share(x) || !queues_fits(d, in->bytes) ||
            !mk_sx_shares_allow_more(x, slot, d->drawn[slot], d->drawn_bytes[slot]))
            return false;
        queues_take(x, d, slot, in);
        return true;
    }
    return false;
}

void mk_sx_queues_draw(struct mk_sx *x, const struct mk_bytes *pending, size_t n_pending)
{
    const struct queues_hold hold = queues_own_hold(x);
    const unsigned n = x->g->members.n;
    struct queues_draft d = {.room = hold.is_busy ? MK_SX_TAIL_MAX : MK_SIMPLEX_PAYLOAD_MAX};

    /* Its queues still have all that the missing blocks have logged. */
    if (mk_sx_status(x).finalized.view > mk_sx_status(x).committed.view)
        return;
    for (unsigned i = 0; i < n; i++) {
        d.next[i] = x->peers[i].queue.inputs.next;
        mk_list_each_of (struct queues_input, in, &x->peers[i].queue.inputs, node)
            in->is_taken = mk_sx_shares_hold(x, i) || queues_is_held(x, hold, in->bytes);
    }
    for (size_t i = 0; i < n_pending; i++)
        for (struct mk_bytes rest = pending[i], input; mk_sx_payload_next(&rest, &input);)
            queues_mark_taken(x, mk_hash(input));
    if (queues_need_time(x))
        queues_draw_readings(x, &d);
    /* Its own queue is first, so even the largest input has room once in each round of leaders. */
    for (unsigned slot = x->g->members.self, misses = 0; misses < n; slot = (slot + 1) % n)
        misses = queues_draw_one(x, &d, slot) ? 0 : misses + 1;
    for (size_t i = 0; i < MK_COUNT(d.ranks); i++) {
        mk_buf_put(&x->payload, d.ranks[i].p, d.ranks[i].n);
        mk_buf_done(&d.ranks[i]);
    }
    MK_ASSERT(mk_sx_payload_is_valid(mk_buf_bytes(&x->payload)));
}
