/* receive.c - a message from another member: decoded, judged, fed to the core.
 *
 * libraft states its preconditions as assertions, and Debian compiles them out, so
 * each is checked here first; a message that no honest member sends is dropped with
 * MK_EPROTOCOL. Then the cures: an AppendEntries is cut to begin at our snapshot
 * (fault 1), and fed in pieces of which a configuration is always the first entry
 * (fault 2). A commit index that would take ours back is hidden (7: a late message
 * that ends before our commit index). A second configuration while the core thinks
 * one uncommitted means that the first is committed, for no leader proposes two: the
 * core is told so, lest a rollback skip both (8). A rejection of an index that matched
 * already is an old one; it would set the core to send from before what matched, and
 * its count of entries in flight, then negative, would never let it send again (9). And a
 * learner votes: a candidate that has the entry that promotes it counts on that vote, whether the
 * learner has the entry or not; with another voter down nobody else could give it (10). */
#include "base/assert.h"
#include "base/planted.h"
#include "consensus/core.h"

#include <string.h>

/* Nobody's term runs ahead of ours by more than this: a single member could else use
 * up all terms there are. */
#define TERM_JUMP_MAX (1ull << 32)
/* A forced configuration skips every term that the lost members may have used. */
#define TERM_JUMP_FORCED 1000u

#define ADDRESS_ROOM 24u

/* The id in decimal. snprintf would cost about as much as the step that takes the message. */
static const char *receive_address_of(char room[ADDRESS_ROOM], uint64_t id)
{
    char *p = room + ADDRESS_ROOM;

    *--p = '\0';
    do {
        *--p = (char)('0' + id % 10);
        id /= 10;
    } while (id > 0);
    return p;
}

static int receive_feed(struct mk_consensus *c, struct raft_message *rm, uint64_t from,
                        struct raft_entry *array, const struct mk_entry *entries, unsigned n)
{
    char address[ADDRESS_ROOM];
    struct raft_event ev = {.type = RAFT_RECEIVE};

    rm->server_id = from;
    rm->server_address = receive_address_of(address, from); /* the core copies it */
    ev.receive.message = rm;
    return mk_core_step(c, &ev, array, entries, n);
}

/* --- AppendEntries ----------------------------------------------------------------- */

/* A slice of a received AppendEntries. */
struct piece {
    uint64_t from, term, prev, prev_term, commit;
    const struct mk_entry *e;
    unsigned n;
};

static bool receive_same_entry(const struct mk_entry *a, const struct mk_entry *b)
{
    return a->type == b->type &&
           mk_bytes_eq(MK_BYTES(a->blob->p, a->blob->n), MK_BYTES(b->blob->p, b->blob->n));
}

/* The first index at which it contradicts what is committed here, or has another entry under the
 * same term; 0: none. Its sender lies, or was elected by members that forgot what they had stored.
 */
static uint64_t receive_contradiction(const struct mk_consensus *c, const struct piece *p)
{
    uint64_t commit = c->commit > c->committed_before ? c->commit : c->committed_before;
    uint64_t term = mk_log_term(&c->log, p->prev);

    if (p->prev <= commit && term != 0 && term != p->prev_term)
        return p->prev;
    if (p->prev == c->snap.index && p->prev > 0 && p->prev_term != c->snap.term)
        return p->prev;
    for (unsigned i = 0; i < p->n && p->prev + i < mk_consensus_last(c); i++) {
        uint64_t index = p->prev + 1 + i;
        const struct mk_entry *ours = mk_consensus_entry(c, index);

        if (ours != NULL &&
            (ours->term == p->e[i].term ? !receive_same_entry(ours, &p->e[i]) : index <= commit))
            return index;
    }
    return 0;
}

/* Fault 1. */
static void receive_trim(const struct mk_consensus *c, struct piece *p)
{
    uint64_t k = c->snap.index - p->prev;

    if (k > p->n)
        k = p->n;
    if (k > 0)
        p->e += k;
    p->n -= (unsigned)k;
    p->prev = c->snap.index;
    p->prev_term = c->snap.term;
}

static int receive_settle_older_change(struct mk_consensus *c, const struct piece *p)
{
    uint64_t pending = c->raft.configuration_uncommitted_index;

    if (p->n == 0 || p->e[0].type != MK_ENTRY_CHANGE || pending == 0 || pending > p->prev ||
        !mk_core_cured(c, MK_CURE_SETTLE))
        return 0;
    if (mk_log_term(&c->log, p->prev) != p->prev_term)
        return 0; /* will be refused */
    return mk_core_configuration_committed(c, pending);
}

static int receive_feed_piece(struct mk_consensus *c, const struct piece *p)
{
    struct raft_message rm = {.type = RAFT_APPEND_ENTRIES};
    struct raft_append_entries *a = &rm.append_entries;
    uint64_t reach = p->prev + p->n;
    struct raft_entry *array;
    int rv = receive_settle_older_change(c, p);

    if (rv != 0)
        return rv;
    a->term = p->term;
    a->prev_log_index = p->prev;
    a->prev_log_term = p->prev_term;
    a->leader_commit = p->commit;
    if (mk_consensus_stored(c) < reach)
        reach = mk_consensus_stored(c);
    if (reach < c->commit && mk_core_cured(c, MK_CURE_COMMIT))
        a->leader_commit = 0;
    a->n_entries = p->n;
    if (p->n == 0)
        return receive_feed(c, &rm, p->from, NULL, NULL, 0);
    array = mk_core_entries(p->e, p->n);
    a->entries = array;
    rv = receive_feed(c, &rm, p->from, array, p->e, p->n);
    mk_core_entries_done(array, p->n);
    return rv;
}

/* Fault 2: a configuration comes first in its piece. */
static unsigned receive_piece_length(const struct mk_consensus *c, const struct mk_entry *e,
                                     unsigned n)
{
    unsigned k = 1;

    if (n == 0 || !mk_core_cured(c, MK_CURE_SPLIT))
        return n;
    while (k < n && e[k].type != MK_ENTRY_CHANGE)
        k++;
    return k;
}

static int receive_feed_pieces(struct mk_consensus *c, struct piece p)
{
    unsigned left = p.n;
    int rv;

    do {
        p.n = receive_piece_length(c, p.e, left);
        rv = receive_feed_piece(c, &p);
        if (rv != 0 || p.n == left)
            return rv;
        left -= p.n;
        p.prev += p.n;
        p.prev_term = p.e[p.n - 1].term;
        p.e += p.n;
    } while (mk_log_term(&c->log, p.prev) == p.prev_term); /* else refused: so would be the rest */
    return 0;
}

static int receive_append(struct mk_consensus *c, const struct mk_message *m)
{
    struct piece p = {m->peer, m->term, m->index, m->index_term, m->commit, m->entries, m->n};
    int rv;

    if (m->term == c->term && c->role == MK_ROLE_LEADER)
        return MK_EPROTOCOL; /* two leaders in one term */
    if (m->term < c->term)
        return mk_core_refuse(c, m->peer, m->index);
    c->diverged = receive_contradiction(c, &p);
    if (c->diverged != 0)
        return MK_EPROTOCOL;
    c->told_commit = m->commit;
    c->told_term = m->term;
    if (c->installing && p.n > 0)
        return 0; /* sent again once the snapshot is installed */
    if (p.prev < c->snap.index && mk_core_cured(c, MK_CURE_TRIM))
        receive_trim(c, &p);
    rv = receive_feed_pieces(c, p);
    if (rv == 0 && m->term == c->term) {
        mk_core_heard_leader(c);
        c->beat = c->now;
    }
    return rv;
}

/* The entry comes in as if a leader of a later term had sent it and then died, so it is stored, and
 * survives a crash, like any other. */
int mk_consensus_force(struct mk_consensus *c, uint64_t now_ms)
{
    struct mk_configuration alone = {.n = 1, .servers = {{c->o.id, MK_SERVER_VOTER}}};
    struct mk_entry e = {.term = c->term + TERM_JUMP_FORCED, .type = MK_ENTRY_CHANGE};
    struct piece p = {.from = c->o.id == 1 ? 2 : 1,
                      .term = e.term,
                      .prev = mk_consensus_last(c),
                      .prev_term = mk_consensus_last_term(c),
                      .e = &e,
                      .n = 1};
    struct mk_buf b = {0};
    int rv = mk_core_enter(c, now_ms);

    if (rv != 0 || c->installing)
        return rv != 0 ? rv : MK_EFULL;
    mk_core_wake(c, /* tell_leader= */ false);
    c->failed_terms = 0; /* they lacked voters, so their back-off must not delay this election */
    mk_configuration_encode(&alone, &b);
    e.blob = mk_blob_new(b.p, b.n);
    rv = receive_feed_piece(c, &p);
    mk_blob_unref(e.blob);
    mk_buf_done(&b);
    return rv;
}

/* --- the others --------------------------------------------------------------------- */

static int receive_result(struct mk_consensus *c, const struct mk_message *m)
{
    struct raft_message rm = {.type = RAFT_APPEND_ENTRIES_RESULT};
    uint64_t match = mk_consensus_match(c, m->peer);
    int rv;

    rm.append_entries_result.term = m->term;
    rm.append_entries_result.rejected = m->rejected;
    rm.append_entries_result.last_log_index = m->index;
    if (m->rejected > 0 && m->rejected <= match && mk_core_cured(c, MK_CURE_REJECTION)) {
        rm.append_entries_result.rejected = 0; /* a sign of life, and no more */
        rm.append_entries_result.last_log_index = match;
    }
    if (m->rejected > match && m->term == c->term)
        mk_core_flow_rejected(c, m->peer, m->rejected);
    if (c->role == MK_ROLE_LEADER && m->term == c->term)
        mk_core_flow_held(c, m->peer, match, m->index,
                          m->rejected > 0 && m->rejected <= match && m->index < match);
    rm.append_entries_result.capacity = UINT16_MAX;
    rv = receive_feed(c, &rm, m->peer, NULL, NULL, 0);
    mk_core_flow_acked(c, m->peer);
    return rv;
}

int mk_core_follower_lives(struct mk_consensus *c, uint64_t id)
{
    struct raft_message rm = {.type = RAFT_APPEND_ENTRIES_RESULT};

    if (id == c->o.id || mk_configuration_find(&c->conf, id) == NULL)
        return 0;
    rm.append_entries_result.term = c->term;
    rm.append_entries_result.last_log_index = mk_consensus_match(c, id);
    rm.append_entries_result.capacity = UINT16_MAX;
    return receive_feed(c, &rm, id, NULL, NULL, 0);
}

/* Our own entry in the core's configuration, if we are a learner there. */
static struct raft_server *receive_own_learner(struct mk_consensus *c)
{
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        struct raft_server *s = &c->raft.configuration.servers[i];

        if (s->id == c->o.id)
            return s->role == RAFT_VOTER ? NULL : s;
    }
    return NULL;
}

/* Fault 10. A vote changes no configuration, so the role can be put back. */
static int receive_feed_vote(struct mk_consensus *c, struct raft_message *rm, uint64_t from)
{
    struct raft_server *self = mk_core_cured(c, MK_CURE_LEARNER) ? receive_own_learner(c) : NULL;
    int role, rv;

    if (self == NULL)
        return receive_feed(c, rm, from, NULL, NULL, 0);
    role = self->role;
    self->role = RAFT_VOTER;
    rv = receive_feed(c, rm, from, NULL, NULL, 0);
    self->role = role;
    mk_core_configuration_back(&c->conf, &c->raft.configuration);
    return rv;
}

static int receive_vote(struct mk_consensus *c, const struct mk_message *m)
{
    struct raft_message rm = {.type = RAFT_REQUEST_VOTE};
    struct raft_request_vote *v = &rm.request_vote;
    unsigned before = c->n_out;
    int rv;

    if (m->peer == c->leader && m->term > c->term)
        c->spoke = 0;
    if (mk_core_promised(c) && !m->disrupt)
        return 0; /* a leader reads as long as it relies on this */
    v->version = 2;
    v->term = m->term;
    v->candidate_id = m->peer;
    v->last_log_index = m->index;
    v->last_log_term = m->index_term;
    v->disrupt_leader = m->disrupt || mk_core_leader_is_lost(c);
    v->pre_vote = m->pre_vote;
    rv = receive_feed_vote(c, &rm, m->peer);
    for (unsigned i = before; i < c->n_out; i++)
        if (c->out[i].kind == MK_MSG_VOTE_RESULT && c->out[i].granted)
            mk_core_granted(c, m->peer, m->pre_vote);
    return rv;
}

static int receive_vote_result(struct mk_consensus *c, const struct mk_message *m)
{
    struct raft_message rm = {.type = RAFT_REQUEST_VOTE_RESULT};
    struct raft_request_vote_result *v = &rm.request_vote_result;

    v->version = 2;
    v->term = m->term;
    v->vote_granted = m->granted || MK_PLANTED(WRONG_QUORUM);
    v->pre_vote = m->pre_vote;
    v->capacity = UINT16_MAX;
    if (m->granted && m->term > c->term + 1)
        return MK_EPROTOCOL; /* we asked for no vote in that term */
    if (c->raft.state != RAFT_CANDIDATE)
        return 0; /* libraft would look into the state of a candidacy that is over */
    if (m->pre_vote && m->granted && c->now < c->yields_until)
        return 0;
    return receive_feed(c, &rm, m->peer, NULL, NULL, 0);
}

static int receive_timeout_now(struct mk_consensus *c, const struct mk_message *m)
{
    struct raft_message rm = {.type = RAFT_TIMEOUT_NOW};

    if (mk_consensus_stored(c) < mk_consensus_last(c) || c->installing)
        return 0; /* not electable with entries that are not durable */
    if (m->term == c->term && m->peer == c->leader)
        mk_core_released(c);
    rm.timeout_now.term = m->term;
    rm.timeout_now.last_log_index = m->index;
    rm.timeout_now.last_log_term = m->index_term;
    return receive_feed(c, &rm, m->peer, NULL, NULL, 0);
}

/* A PING asks whether we have gone on to another term; a leader's own term only grows
 * by AppendEntries and votes. */
static int receive_ping(struct mk_consensus *c, const struct mk_message *m)
{
    struct mk_message *pong;

    if (m->term != c->term || c->role == MK_ROLE_LEADER)
        return 0;
    pong = mk_core_message(c, MK_MSG_PONG, m->peer);
    pong->round = m->round;
    pong->promised = mk_core_promise(c, m->peer, m->lease_ms);
    return 0;
}

static int receive_pong(struct mk_consensus *c, const struct mk_message *m)
{
    if (m->term == c->term && c->role == MK_ROLE_LEADER)
        mk_core_read_pong(c, m->peer, m->round, m->promised);
    return 0;
}

/* What is about sleep itself, and late answers, need no clock. */
static bool receive_wakes(const struct mk_consensus *c, const struct mk_message *m)
{
    if (mk_core_is_heartbeat(c, m))
        return false;
    return m->kind != MK_MSG_QUIET && m->kind != MK_MSG_QUIET_ACK && m->kind != MK_MSG_WAKE &&
           m->kind != MK_MSG_APPEND_RESULT;
}

static int receive_dispatch(struct mk_consensus *c, const struct mk_message *m)
{
    if (receive_wakes(c, m))
        mk_core_wake(c, /* tell_leader= */ m->peer != c->leader);
    switch (m->kind) {
    case MK_MSG_APPEND:
        return receive_append(c, m);
    case MK_MSG_APPEND_RESULT:
        return receive_result(c, m);
    case MK_MSG_VOTE:
        return receive_vote(c, m);
    case MK_MSG_VOTE_RESULT:
        return receive_vote_result(c, m);
    case MK_MSG_INSTALL:
        return mk_core_offered(c, m);
    case MK_MSG_TIMEOUT_NOW:
        return receive_timeout_now(c, m);
    case MK_MSG_PING:
        return receive_ping(c, m);
    case MK_MSG_PONG:
        return receive_pong(c, m);
    case MK_MSG_QUIET:
        mk_core_quiet_asked(c, m);
        return 0;
    case MK_MSG_QUIET_ACK:
        mk_core_quiet_ack(c, m);
        return 0;
    case MK_MSG_WAKE:
        mk_core_woken(c, m);
        return 0;
    }
    return MK_EMALFORMED;
}

int mk_consensus_receive(struct mk_consensus *c, uint64_t from, struct mk_bytes bytes,
                         uint64_t now_ms)
{
    struct mk_message m;
    int rv = mk_core_enter(c, now_ms);

    if (rv != 0)
        return rv;
    rv = mk_message_decode(&m, bytes);
    if (rv != 0)
        return rv;
    m.peer = from;
    if (from == 0 || from == c->o.id || m.term > c->term + TERM_JUMP_MAX)
        rv = MK_EPROTOCOL;
    else
        rv = receive_dispatch(c, &m);
    mk_message_done(&m);
    return rv;
}
