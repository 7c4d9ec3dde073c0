/* serve.c - a node's side of the protocol "journal" (journal/page.h).
 *
 * Each conversation is one question. Its page is read off the loop, and sent as credit allows. */
#include "node/journal/keeper.h"

#include "journal/recorder.h"

#include <internal/cleanup.h>
#include <internal/freed.h>

#include <stdio.h>
#include <string.h>

#define SERVE_SESSIONS_MAX 256u
#define SERVE_SESSIONS_OF_PEER_MAX 32u
#define SERVE_PAGES_MAX 8u /* in memory */
#define SERVE_PAGES_OF_PEER_MAX 2u
#define SERVE_PIECE (256u << 10)
#define SERVE_POLL_NS (10 * MK_MS)
#define SERVE_STALLED_NS (10 * MK_S)

struct serve_session {
    struct mk_list node;
    struct mk_keeper *keeper;
    struct mk_conv *conv;
    struct mk_arena arena;
    struct mk_journal_question question;
    struct mk_journal_answer known;
    uint64_t began_ns;
    struct mk_timer timer;
    struct mk_work work;
    struct mk_page_plan *plan; /* NULL while it waits */
    struct mk_buf page;
    size_t sent;
};

static void serve_end(struct serve_session *s, unsigned close)
{
    if (s->conv != NULL)
        mk_conv_close(s->conv, close, NULL);
    mk_work_cancel(&s->work);
    mk_timer_stop(&s->timer);
    mk_list_del(&s->node);
    mk_page_plan_free(s->plan);
    mk_buf_done(&s->page);
    mk_arena_done(&s->arena);
    mk_free(s);
}

/* --- answering -------------------------------------------------------------------------------- */

static void serve_send(struct serve_session *s)
{
    struct mk_env *e = s->keeper->node->env;

    while (s->sent < s->page.n) {
        const size_t n = mk_min(s->page.n - s->sent, SERVE_PIECE);
        const uint8_t is_last = s->sent + n == s->page.n;
        const struct mk_bytes parts[] = {{&is_last, 1}, {s->page.p + s->sent, n}};

        if (mk_conv_sendv(s->conv, parts, MK_COUNT(parts)) != 0) {
            mk_timer_start(e, &s->timer, mk_now(e) + SERVE_STALLED_NS);
            return;
        }
        s->sent += n;
    }
    serve_end(s, MK_CLOSE_NONE);
}

static void serve_read(struct mk_work *w)
{
    struct serve_session *s = mk_container_of(w, struct serve_session, work);

    mk_page_plan_read(s->plan, &s->page, &s->known);
}

static void serve_was_read(struct mk_work *w)
{
    struct serve_session *s = mk_container_of(w, struct serve_session, work);
    const char *damage = mk_page_plan_damage(s->plan);
    struct mk_keeper *k = s->keeper;

    if (damage != NULL && strcmp(damage, k->logged_damage) != 0) {
        (void)snprintf(k->logged_damage, sizeof k->logged_damage, "%s", damage);
        mk_node_log(k->node, NULL, "journal", /* warning= */ true,
                    "%s is damaged; if another host has a journal, delete this file and restart",
                    damage);
    }
    s->began_ns = 0;
    serve_send(s);
}

/* all: of any peer. */
static unsigned serve_count(const struct mk_keeper *k, const struct mk_peer *peer, bool with_page,
                            unsigned *ret_all)
{
    unsigned n = 0;

    *ret_all = 0;
    mk_list_each_of (const struct serve_session, s, &k->sessions, node) {
        if (with_page && s->plan == NULL)
            continue;
        n += mk_peer_eq(mk_link_peer(s->conv->link), peer);
        ++*ret_all;
    }
    return n;
}

/* A reader expects the command that it has just sent, so the newest records get a moment. */
static bool serve_should_wait(const struct serve_session *s, const struct mk_host *h)
{
    const struct mk_journal_question *q = &s->question;
    const uint64_t waited_ms = (mk_now(h->of->env) - s->began_ns) / MK_MS;
    const bool is_behind = q->after.deployment == mk_short_id(&h->deployment)
                               ? mk_block_point_cmp(q->after.point, s->known.present) < 0
                               : s->known.present.count > 0 || s->known.present.entry > 0;

    if (is_behind)
        mk_recorder_hurry(h->group->recorder);
    return waited_ms < mk_min(q->wait_ms, MK_JOURNAL_WAIT_MAX_MS) ||
           (is_behind && waited_ms < MK_JOURNAL_HOLD_MS &&
            mk_journal_error(mk_keeper_of_host(h)->journal) == 0);
}

/* A reader cannot go back from a successor, so its predecessor's last records get that moment too.
 */
static bool serve_awaits_predecessor(const struct serve_session *s, struct mk_journals line)
{
    const struct mk_journal_place after = s->question.after;
    struct mk_node *n = s->keeper->node;

    for (size_t i = 0; i + 1 < line.n; i++) {
        const struct mk_host *h = mk_node_host_of(n, &line.deployments[i]);
        size_t count;
        const struct mk_segment *v = mk_journal_segments(line.v[i], &count);

        if (mk_short_id(&line.deployments[i]) != after.deployment || mk_keeper_of_host(h) == NULL ||
            (count > 0 && mk_block_point_cmp(after.point, v[count - 1].end.point) < 0) ||
            mk_block_point_cmp(after.point, mk_recorder_end(h->group->recorder)) >= 0)
            continue;
        mk_recorder_hurry(h->group->recorder);
        return mk_now(n->env) < s->began_ns + MK_JOURNAL_HOLD_MS * MK_MS;
    }
    return false;
}

static void serve_begin_reading(struct serve_session *s, const struct mk_host *h,
                                struct mk_page_plan *plan)
{
    const struct mk_bytes lineage = mk_buf_bytes(&mk_keeper_of_host(h)->lineage);
    const struct mk_id hash = mk_hash(lineage);

    if (!mk_id_eq(&hash, &s->question.lineage))
        s->known.lineage = mk_arena_bytes(&s->arena, lineage);
    s->plan = plan;
    mk_work_start(h->of->env, &s->work);
}

/* After a crash, the log may not have been applied up to the roster that signed the last block. */
static bool serve_lacks_roster(const struct mk_host *h)
{
    return mk_keeper_of_host(h)->lineage_epoch < mk_recorder_first_epoch(h->group->recorder);
}

static void serve_timer_cb(struct mk_timer *t)
{
    struct serve_session *s = mk_container_of(t, struct serve_session, timer);
    struct mk_node *n = s->keeper->node;
    const struct mk_host *h = mk_node_host_of(n, &s->question.deployment);
    struct mk_page_plan *plan = NULL;
    struct mk_arena arena = {0};
    struct mk_journals line;
    unsigned pages;

    if (s->plan != NULL) {
        serve_end(s, MK_CLOSE_SLOW);
    } else if (h == NULL || !mk_keeper_line(h, &line, &arena) || serve_lacks_roster(h)) {
        serve_end(s, MK_CLOSE_NOT_READY);
    } else if ((plan = mk_page_plan_new(n->env, line, &s->question)) == NULL) {
        serve_end(s, MK_CLOSE_OTHER_DEPLOYMENT);
    } else if ((mk_page_plan_is_empty(plan) && serve_should_wait(s, h)) ||
               serve_awaits_predecessor(s, line) ||
               serve_count(s->keeper, mk_link_peer(s->conv->link), /* with_page= */ true, &pages) >=
                   SERVE_PAGES_OF_PEER_MAX ||
               pages >= SERVE_PAGES_MAX) {
        mk_page_plan_free(plan);
        mk_timer_start(n->env, t, mk_now(n->env) + SERVE_POLL_NS);
    } else {
        serve_begin_reading(s, h, plan);
    }
    mk_arena_done(&arena);
}

static void serve_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    serve_end(c->owner, MK_CLOSE_MALFORMED);
}

static void serve_on_writable(struct mk_conv *c)
{
    struct serve_session *s = c->owner;

    if (s->began_ns == 0)
        serve_send(s);
}

static void serve_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct serve_session *s = c->owner;

    (void)close;
    (void)detail;
    s->conv = NULL;
    serve_end(s, MK_CLOSE_NONE);
}

/* --- admitting -------------------------------------------------------------------------------- */

bool mk_keeper_has_closed(const struct mk_host *h)
{
    const struct mk_surfaces *all = mk_group_surfaces(h->group);
    bool has = false;

    for (unsigned i = 0; i < all->n; i++)
        has |= all->v[i].closed.is || all->v[i].spec->closed != MK_OPEN;
    return has;
}

/* The operator cannot read a closed surface, so its key alone must not open the journal either. */
static bool serve_admits(const struct mk_journal_readers *readers, const struct mk_host *h,
                         const struct mk_peer *peer)
{
    if (mk_peer_among(peer, readers->v, readers->n) ||
        mk_roster_has(&h->group->reseat.roster, peer) || mk_peer_eq(peer, mk_host_peer(h)))
        return true;
    return !mk_keeper_has_closed(h) && (readers->is_public || mk_group_obeys(h->group, peer));
}

static unsigned serve_accept_reader(struct mk_keeper *k, struct mk_conv *c,
                                    const struct mk_journal_question *q)
{
    static const struct mk_conv_cbs cbs = {serve_on_message, serve_on_writable, serve_on_closed};
    const struct mk_host *h = mk_node_host_of(k->node, &q->deployment);
    struct serve_session *s;
    unsigned sessions;

    if (h == NULL && mk_node_has_freed(k->node, &q->deployment))
        return MK_CLOSE_NOT_READY; /* the reader then asks for the successor */
    if (h == NULL || mk_keeper_of_host(h) == NULL || mk_keeper_sees_erasure(h))
        return MK_CLOSE_NOT_FOUND;
    if (!serve_admits(&mk_keeper_of_host(h)->readers, h, mk_link_peer(c->link)))
        return MK_CLOSE_REFUSED;
    if (serve_count(k, mk_link_peer(c->link), /* with_page= */ false, &sessions) >=
            SERVE_SESSIONS_OF_PEER_MAX ||
        sessions >= SERVE_SESSIONS_MAX)
        return MK_CLOSE_BUSY;
    s = mk_alloc(sizeof *s);
    *s = (struct serve_session){.keeper = k,
                                .conv = c,
                                .known.present = mk_recorder_end(h->group->recorder),
                                .began_ns = mk_max(mk_now(k->node->env), 1),
                                .timer.cb = serve_timer_cb,
                                .work = {serve_read, serve_was_read}};
    mk_datum_copy(&s->question, &mk_journal_question_type, q, &s->arena);
    mk_list_add_tail(&k->sessions, &s->node);
    c->cbs = &cbs;
    c->owner = s;
    mk_timer_start(k->node->env, &s->timer, mk_now(k->node->env));
    return 0;
}

static unsigned serve_accept(struct mk_service *service, struct mk_conv *c, struct mk_bytes first,
                             char detail[MK_REASON_MAX])
{
    struct mk_keeper *k = mk_container_of(service, struct mk_keeper, service);
    struct mk_journal_opening opening;
    MK_AUTO_ARENA(arena);

    if (first.n > 2 * (size_t)MK_KEY_MAX ||
        mk_decode(&opening, &mk_journal_opening_type, first, &arena, NULL) != 0)
        return MK_CLOSE_MALFORMED;
    if (opening.tag == mk_journal_opening_Read)
        return serve_accept_reader(k, c, &opening.u.read);
    if (opening.tag == mk_journal_opening_DropOne)
        return mk_keeper_accept_drop(k, c, opening.u.drop_one.organism, &opening.u.drop_one.request,
                                     detail);
    return mk_keeper_accept_drop(k, c, (struct mk_str){0}, &opening.u.drop, detail);
}

void mk_keeper_serve(struct mk_keeper *k)
{
    int rv;

    mk_list_init(&k->sessions);
    k->service = (struct mk_service){.proto = MK_JOURNAL_PROTO, .accept = serve_accept};
    rv = mk_net_serve(k->node->network->net, &k->service);
    MK_ASSERT(rv == 0);
}

void mk_keeper_end_reads(struct mk_keeper *k)
{
    mk_list_each_of (struct serve_session, s, &k->sessions, node)
        serve_end(s, MK_CLOSE_BUSY);
}

void mk_node_set_journal_readers(struct mk_node *n, const struct mk_id *deployment,
                                 const struct mk_journal_readers *readers)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_kept_journal *kept =
        n->keeper != NULL && h != NULL ? mk_keeper_journal(n->keeper, deployment) : NULL;

    if (kept == NULL)
        return;
    mk_free((void *)kept->readers.v);
    kept->readers = *readers;
    kept->readers.v =
        readers->n > 0 ? mk_memdup(readers->v, readers->n * sizeof *readers->v) : NULL;
    mk_list_each_of (struct serve_session, s, &n->keeper->sessions, node) {
        if (mk_id_eq(&s->question.deployment, deployment) &&
            !serve_admits(readers, h, mk_link_peer(s->conv->link)))
            serve_end(s, MK_CLOSE_REFUSED);
    }
}

void mk_keeper_unserve(struct mk_keeper *k)
{
    mk_list_each_of (struct serve_session, s, &k->sessions, node)
        serve_end(s, MK_CLOSE_SHUTDOWN);
    mk_net_unserve(&k->service);
}
