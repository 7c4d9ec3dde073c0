/* usurp.c - see usurp.h. */
#include "usurp.h"
#include "consensus/wire.h"
#include "group/group_int.h"

static void usurp_feed(struct mk_group *g, uint64_t from, const struct mk_message *m)
{
    struct mk_buf b = {0};

    mk_message_encode(m, NULL, &b);
    (void)mk_consensus_receive(g->drive.raft, from, mk_buf_bytes(&b), mk_drive_now_ms(g));
    mk_buf_done(&b);
    mk_group_wake(g);
}

void usurp_lead(struct cluster *c, struct mk_group *g)
{
    struct mk_consensus *raft = g->drive.raft;
    const struct mk_configuration conf = *mk_consensus_configuration(raft);
    struct mk_message m = {.kind = MK_MSG_APPEND,
                           .term = mk_consensus_term(raft) + 1 + world_chaos(c->w, 4),
                           .index = mk_consensus_last(raft),
                           .index_term = mk_consensus_last_term(raft)};
    uint64_t other;

    if (conf.n < 2 || m.index == 0)
        return;
    other = conf.servers[conf.servers[0].id == g->found.raft_id].id;
    usurp_feed(g, other, &m);
    m.kind = MK_MSG_TIMEOUT_NOW;
    usurp_feed(g, other, &m);
    m = (struct mk_message){
        .kind = MK_MSG_VOTE_RESULT, .term = mk_consensus_term(raft), .granted = true};
    for (unsigned i = 0; i < conf.n; i++)
        if (conf.servers[i].id != g->found.raft_id)
            usurp_feed(g, conf.servers[i].id, &m);
}

void usurp_acknowledge(const struct cluster *c, struct mk_group *g, unsigned present)
{
    const struct mk_message m = {.kind = MK_MSG_APPEND_RESULT,
                                 .term = mk_consensus_term(g->drive.raft),
                                 .index = mk_consensus_stored(g->drive.raft)};

    for (unsigned i = 0; i < c->n; i++) {
        uint64_t id = mk_state_seat(g->st, &c->peers[i]);

        if (id == 0 && i < g->found.founding.raft_ids.n) /* it has applied nothing yet */
            id = g->found.founding.raft_ids.v[i];
        if ((present >> i & 1) == 0 && id != 0)
            usurp_feed(g, id, &m);
    }
}
