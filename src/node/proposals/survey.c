/* survey.c - asks the members that have agreed to a proposal how far they are. */
#include "node/network.h"
#include "node/proposals/parts.h"

#define SURVEY_ELSEWHERE_MS 1000u
#define SURVEY_AGAIN_NS (10 * MK_S)

static bool survey_counts(const struct mk_proposal_survey *s, const struct mk_peer *peer,
                          const struct mk_status_answer *reply, struct mk_arena *a)
{
    struct mk_proposal_answer answer = {0};
    const bool has_view =
        reply->status == 0 &&
        mk_proposal_answer_read(&answer, mk_buf_bytes(&reply->json), a, NULL) == 0 &&
        answer.tag == mk_proposal_answer_View && mk_id_eq(&answer.u.view.hash, &s->hash);

    return s->counts(s->arg, peer, has_view ? &answer.u.view : NULL);
}

/* The agreements of this node and of those that count; lent from a. `all` is not used once the loop
 * runs, which may replace it. */
static struct mk_proposal_decisions survey_ask(struct mk_network *network,
                                               const struct mk_proposal_survey *s,
                                               struct mk_proposal_decisions all, struct mk_arena *a)
{
    const struct mk_proposal_request request = {{0},
                                                {mk_proposal_question_Show, .u.show = s->hash}};
    struct mk_proposal_decision *counted = mk_arena_take(a, (all.n + 1) * sizeof *counted);
    struct mk_status_answer *replies = mk_arena_take(a, (all.n + 1) * sizeof *replies);
    struct mk_peer *peers = mk_arena_take(a, (all.n + 1) * sizeof *peers);
    size_t n_peers = 0, n = 0;

    for (size_t i = 0; i < all.n; i++) {
        if (mk_peer_eq(&all.v[i].peer, mk_network_peer(network)))
            counted[n++] = all.v[i];
        else if (all.v[i].agrees)
            peers[n_peers++] = all.v[i].peer;
    }
    mk_network_ask(network, MK_PROPOSALS_PROTOCOL,
                   mk_encode_in(a, &mk_proposal_request_type, &request), peers, replies, n_peers,
                   s->timeout_ms);
    for (size_t i = 0; i < n_peers; i++) {
        if (survey_counts(s, &peers[i], &replies[i], a))
            counted[n++] = (struct mk_proposal_decision){peers[i], .agrees = true};
        mk_buf_done(&replies[i].json);
    }
    return (struct mk_proposal_decisions){counted, n};
}

bool mk_proposals_survey(struct mk_proposals *p, const struct mk_proposal_survey *s)
{
    const struct mk_proposal_entry *e = mk_proposals_find(p, &s->hash);
    struct mk_proposal_record counted = {0};
    struct mk_arena a = {0};
    bool has_quorum;

    if (e == NULL)
        return false;
    mk_datum_copy(&counted.header, &mk_proposal_header_type, &e->is.record.header, &a);
    counted.decisions = survey_ask(mk_node_network(p->node), s, e->is.record.decisions, &a);
    has_quorum = mk_proposals_missing(p, &counted) == 0;
    mk_arena_done(&a);
    return has_quorum;
}

static bool survey_cannot_tell(const struct mk_proposals *p, const struct mk_proposal_entry *e)
{
    const struct mk_proposal_committees *all = &e->is.record.header.committees;

    for (size_t i = 0; e->state == MK_PROPOSAL_OPEN && i < all->n; i++) {
        const struct mk_host *h = mk_node_host_of(p->node, &all->v[i].deployment);

        if (h != NULL && !mk_group_has_log(h->group, &(uint64_t){0}))
            return true;
    }
    return false;
}

bool mk_proposals_ended_elsewhere(const struct mk_proposals *p, const struct mk_proposal_entry *e)
{
    return e->others_have_ended && survey_cannot_tell(p, e);
}

static bool survey_has_ended(void *any, const struct mk_peer *member,
                             const struct mk_proposal_view *v)
{
    (void)member;
    *(bool *)any |= v != NULL && v->ended;
    return v != NULL && v->ended;
}

void mk_proposals_ask_elsewhere(struct mk_proposals *p,
                                bool (*applies)(const struct mk_proposal_record *r,
                                                const struct mk_peer *self))
{
    const uint64_t now = mk_now(p->node->env);
    struct mk_proposal_entry *next = NULL;
    bool any = false;
    struct mk_proposal_survey s = {
        .timeout_ms = SURVEY_ELSEWHERE_MS, .counts = survey_has_ended, .arg = &any};

    mk_list_each_of (struct mk_proposal_entry, e, &p->entries, node) {
        if (!e->others_have_ended && e->ask_ns <= now && survey_cannot_tell(p, e) &&
            (next == NULL || e->ask_ns < next->ask_ns) &&
            mk_proposals_missing(p, &e->is.record) == 0 &&
            applies(&e->is.record, mk_network_peer(p->node->network)))
            next = e;
    }
    if (next == NULL)
        return;
    next->ask_ns = now + SURVEY_AGAIN_NS;
    s.hash = next->hash;
    if (mk_proposals_survey(p, &s) && any && (next = mk_proposals_find(p, &s.hash)) != NULL)
        next->others_have_ended = true;
}
