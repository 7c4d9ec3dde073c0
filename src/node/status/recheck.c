/* recheck.c - see recheck.h. As many members must wait as a verdict takes, so a single one can
 * neither end the wait nor prolong it. */
#include "node/status/recheck.h"

#include "node/status.h"
#include "node/status/stall.h"

#define RECHECK_FIRST_PAUSE_NS (5 * MK_MS)
#define RECHECK_PAUSE_MAX_NS (250 * MK_MS)

static void recheck_end_question(struct mk_recheck *r)
{
    if (r->question.conv != NULL)
        mk_conv_close(r->question.conv, MK_CLOSE_NONE, NULL);
    mk_buf_done(&r->answer.json);
    r->question = (struct mk_question){0};
    r->answer = (struct mk_status_answer){.status = 0};
}

static void recheck_take_answer(struct mk_recheck *r)
{
    struct mk_peer_status *status = mk_peer_status_decode(mk_buf_bytes(&r->answer.json));

    if (status == NULL)
        return;
    mk_peer_status_free(r->status);
    r->status = status;
    mk_buf_clear(&r->text);
    mk_buf_put(&r->text, r->answer.json.p, r->answer.json.n);
}

static bool recheck_ask(struct mk_recheck *r, const struct mk_peer *about,
                        struct mk_bytes stable_ids)
{
    const struct mk_link *link = mk_net_link(r->question.network->net, &r->question.peer);
    const bool is_direct = mk_peer_eq(&r->question.peer, about);
    struct mk_buf first = {0};
    bool done;

    if (link == NULL || r->question.asked)
        return r->question.done;
    if (!is_direct)
        mk_buf_put(&first, about->b, sizeof about->b);
    if (r->status == NULL)
        mk_buf_put(&first, stable_ids.p, stable_ids.n);
    done =
        mk_question_poll(&r->question, is_direct ? "status" : MK_STATUS_OF, mk_buf_bytes(&first));
    mk_buf_done(&first);
    return done;
}

void mk_recheck_poll(struct mk_recheck *r, struct mk_network *n, const struct mk_peer *to,
                     const struct mk_peer *about, struct mk_bytes stable_ids)
{
    if (mk_clock(n->env) < r->due_ns)
        return;
    if (r->question.answer == NULL)
        r->question = (struct mk_question){.network = n, .answer = &r->answer, .peer = *to};
    if (!recheck_ask(r, about, stable_ids))
        return;
    if (r->answer.status == 0)
        recheck_take_answer(r);
    recheck_end_question(r);
    r->pause_ns = mk_min(mk_max(2 * r->pause_ns, RECHECK_FIRST_PAUSE_NS), RECHECK_PAUSE_MAX_NS);
    r->due_ns = mk_clock(n->env) + r->pause_ns;
}

void mk_recheck_done(struct mk_recheck *r)
{
    recheck_end_question(r);
    mk_peer_status_free(r->status);
    mk_buf_done(&r->text);
    *r = (struct mk_recheck){0};
}

static bool recheck_is_blocked(const struct mk_component_status *component)
{
    return component->writes_blocked.cause != MK_WHY_NONE;
}

bool mk_recheck_count(struct mk_recheck_tally *io, const struct mk_recheck *r,
                      const struct mk_component_status *component)
{
    io->blocked += recheck_is_blocked(component);
    if (component->probe == MK_REPORTED_NO_PROBE || recheck_is_blocked(component))
        return false;
    if (r->status == NULL || component->probe == MK_REPORTED_READING)
        io->reading++;
    else if (component->probe == MK_REPORTED_SIGNATURES)
        io->awaiting++;
    else
        return false;
    return true;
}

bool mk_recheck_is_needed(const struct mk_recheck_tally *t, bool or_names)
{
    const size_t witnesses = mk_stall_witnesses(t->members);

    return t->blocked < witnesses && (t->blocked + t->reading >= witnesses ||
                                      (or_names && t->reading + t->awaiting >= witnesses));
}

bool mk_recheck_has_news(const struct mk_component_status *first,
                         const struct mk_component_status *later)
{
    bool news = recheck_is_blocked(first) != recheck_is_blocked(later);

    for (size_t i = 0; i < later->n_conduct; i++)
        news |= i >= first->n_conduct || first->conduct[i].verdict != later->conduct[i].verdict;
    return news;
}
