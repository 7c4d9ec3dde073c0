/* tombstone_exec.c - answers the commands and queries for a freed deployment.
 *
 * "Retired" tells a writer that its command was not applied. So the node keeps the last number of
 * each session, and says it only of later numbers. The successor's sessions would not do: they
 * expire, and the successor of an Atlas does not inherit them. */
#include "group/group_int.h"
#include "node/host/history.h"
#include "node/host/tombstones.h"
#include "state/state_int.h"

#include <internal/cause.h>

#define TOMBSTONE_BEGUN_MAX 256u

struct tombstone_client {
    struct mk_tombstone_guest guest;
    struct mk_store *store;
    struct mk_id deployment;
    bool is_carried;
    struct mk_fault retired;
    uint64_t
        begun[TOMBSTONE_BEGUN_MAX]; /* a ring of the sessions that began on this conversation */
    size_t n_begun;
};

/* --- sessions --------------------------------------------------------------------------------- */

/* Short, so that many fit into one fact. Of sessions that share a key, the highest number counts.
 */
static uint64_t tombstone_session_key(const struct mk_peer *peer, uint64_t session)
{
    struct mk_buf name = {0};
    struct mk_id hash;
    uint64_t key = 0;

    mk_buf_put(&name, peer->b, sizeof peer->b);
    mk_put_varint(&name, session);
    hash = mk_hash(mk_buf_bytes(&name));
    mk_buf_done(&name);
    for (unsigned i = 0; i < 4; i++)
        key = key << 8 | hash.b[i];
    return key;
}

struct mk_bytes mk_tombstone_sessions(const struct mk_host *h, struct mk_arena *arena)
{
    const struct mk_sessions *all = &h->group->st->sessions;
    struct mk_buf out = {0};

    mk_put_varint(&out, all->forgotten_end_ms);
    mk_list_each_of (const struct mk_session, s, &all->order, order) {
        mk_put_varint(&out, tombstone_session_key(&s->peer, s->id));
        mk_put_varint(&out, s->number);
    }
    if (out.n > MK_STORE_VALUE_MAX)
        mk_buf_clear(&out);
    return mk_arena_keep_bytes(arena, &out);
}

/* For an unsigned command, only the number shows that its session was not forgotten. */
static bool tombstone_session_is_new(struct tombstone_client *x, const struct mk_write_command *c)
{
    for (size_t i = 0; i < mk_min(x->n_begun, MK_COUNT(x->begun)); i++) {
        if (x->begun[i] == c->session)
            return true;
    }
    if (c->number <= 1)
        x->begun[x->n_begun++ % MK_COUNT(x->begun)] = c->session;
    return c->number <= 1;
}

/* c->end_ms is 0 unless it is signed. */
static bool tombstone_may_have_applied(struct tombstone_client *x, const struct mk_write_command *c)
{
    const struct mk_bytes fact = mk_history_fact(x->store, &x->deployment, MK_FACT_SESSIONS);
    const uint64_t key = tombstone_session_key(mk_link_peer(x->guest.conv->link), c->session);
    uint64_t forgotten_end_ms;
    bool is_listed = false;
    struct mk_reader in = {fact.p, fact.n};

    if (fact.n == 0)
        return true;
    forgotten_end_ms = mk_read_varint(&in);
    while (in.n > 0 && !in.failed) {
        const bool matches = mk_read_varint(&in) == key;
        const uint64_t last = mk_read_varint(&in);

        if (matches && c->number <= last)
            return true;
        is_listed |= matches;
    }
    if (is_listed)
        return false;
    return c->end_ms != 0 ? c->end_ms <= forgotten_end_ms : !tombstone_session_is_new(x, c);
}

/* --- answers ---------------------------------------------------------------------------------- */

static bool tombstone_say(struct mk_conv *c, uint64_t id, uint8_t step, int err,
                          const struct mk_fault *why)
{
    const struct mk_cause_tag tag = mk_cause_tag_of(why);
    const struct mk_exec_answer a = {id,
                                     step,
                                     {.status = (uint32_t)-err,
                                      .rule = mk_str_of(why->text),
                                      .answer = {tag.b, err != 0 ? sizeof tag.b : 0}}};

    return mk_conv_send_datum(c, &mk_exec_answer_type, &a) == 0;
}

static bool tombstone_say_waiting(struct mk_conv *c, uint64_t id, const struct mk_fault *why)
{
    uint8_t room[MK_EXEC_WAITING_LEN];
    const struct mk_exec_answer a = {id, 0, mk_exec_waiting(why, /* in_time= */ false, room)};

    return mk_conv_send_datum(c, &mk_exec_answer_type, &a) == 0;
}

/* A successor with the same state has the first outcome. So the command stays open: a client that
 * can follow takes it there, and any other times out, which leaves its outcome unknown. */
static bool tombstone_answer_command(struct tombstone_client *x, uint64_t id, uint8_t step,
                                     const struct mk_write_command *c)
{
    static const struct mk_fault lost = {
        "this retired deployment may have applied the command, but its "
        "answer is not kept; check in the replacement"};
    struct mk_conv *conv = x->guest.conv;

    if (!tombstone_may_have_applied(x, c))
        return tombstone_say(conv, id, step, MK_ERETIRED, &x->retired);
    if (!x->is_carried)
        return tombstone_say(conv, id, step, MK_EUNKNOWN, &lost);
    return tombstone_say_waiting(conv, id, &x->retired) &&
           tombstone_say(conv, id, step, MK_ETIMEDOUT, &lost);
}

static bool tombstone_answer_write(struct tombstone_client *x, const struct mk_exec_write *w)
{
    const uint8_t step = MK_EXEC_STEP_TURNED_AWAY;
    bool sent = true;

    for (size_t i = 0; sent && i < w->ids.n; i++)
        sent = w->write.barrier
                   ? tombstone_say(x->guest.conv, w->ids.v[i], step, MK_ERETIRED, &x->retired)
                   : tombstone_answer_command(x, w->ids.v[i], step, &w->write.commands.v[i]);
    return sent;
}

/* The two have one type. A Copy needs no answer. */
static bool tombstone_is_write(const struct mk_exec_request *r)
{
    return r->tag == mk_exec_request_Write || r->tag == mk_exec_request_Direct;
}

static bool tombstone_answer(struct tombstone_client *x, const struct mk_exec_request *r)
{
    const struct mk_exec_command *e = &r->u.execute;
    struct mk_conv *c = x->guest.conv;

    if (r->tag == mk_exec_request_Execute)
        return tombstone_answer_command(x, e->id, 1,
                                        &(struct mk_write_command){e->session, e->number});
    if (tombstone_is_write(r))
        return tombstone_answer_write(x, &r->u.write);
    if (r->tag == mk_exec_request_Query)
        return tombstone_say(c, r->u.query.id, 1, MK_ERETIRED, &x->retired);
    if (r->tag == mk_exec_request_Poll)
        return tombstone_say(c, r->u.poll.id, 1, MK_ERETIRED, &x->retired);
    if (r->tag != mk_exec_request_Time)
        return true;
    if (x->is_carried)
        return tombstone_say(c, r->u.time.id, MK_EXEC_STEP_TIME, MK_ERETIRED, &x->retired);
    return tombstone_say(c, r->u.time.id, MK_EXEC_STEP_TIME, 0, &(struct mk_fault){""});
}

static void tombstone_on_request(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_arena arena = {0};
    struct mk_exec_request r;

    if (mk_decode(&r, &mk_exec_request_type, m, &arena, NULL) != 0 ||
        (tombstone_is_write(&r) && r.u.write.ids.n != r.u.write.write.commands.n))
        mk_tombstone_dismiss(c, MK_CLOSE_MALFORMED);
    else if (!tombstone_answer(c->owner, &r))
        mk_tombstone_dismiss(c, MK_CLOSE_SLOW);
    else
        mk_conv_consumed(c, m.n);
    mk_arena_done(&arena);
}

unsigned mk_tombstone_accept_client(struct mk_node *n, struct mk_conv *c,
                                    const struct mk_tombstone *t)
{
    static const struct mk_conv_cbs cbs = {.message = tombstone_on_request,
                                           .closed = mk_tombstone_on_closed};
    const bool is_carried = mk_carry_is_marker(&t->marker);
    struct tombstone_client *x;

    /* For a bond's probe, which sends no request. Other clients ignore the id 0. */
    if (is_carried && !tombstone_say_waiting(c, 0, &(struct mk_fault){MK_CARRY_RULE}))
        return MK_CLOSE_BUSY;
    x = mk_alloc(sizeof *x);
    x->guest.conv = c;
    x->store = n->store;
    x->deployment = t->first.deployment;
    x->is_carried = is_carried;
    mk_tombstone_explain(t, &x->retired);
    mk_list_add_tail(&n->past->guests, &x->guest.node);
    c->owner = x;
    c->cbs = &cbs;
    return MK_CLOSE_NONE;
}
