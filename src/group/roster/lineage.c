/* The chain of rosters, sent to peers that know an older one (spec/committees.md, "Rosters in
 * time").
 *
 * A conversation "group" is between peers who have a slot for each other. A member that lost its
 * disk, or was away for long, knows the roster of its node file, or an old one, and of that nobody
 * may be left: the present members are strangers to it. So what it needs travels in a conversation
 * of its own, "roster", that a stranger may open too, since what is said in it proves itself:
 *
 *   opener                                        other
 *     Known(epoch, id of the newest roster) --->    older: Known(its own)
 *     <--- Known(older)                             newer: the change after ours
 *     Change(older + 1) --->                        checked, learned (reseat.c)
 *     <--- Known(older + 1)                         ... until both know the same; then it ends
 *
 * One change per message, the next one when that one was checked: nobody holds a chain. A member
 * that has learned it has slots for the newest roster's peers, and they speak "group" as ever; a
 * Founding comes there alone, from a peer of a roster that is proven.
 *
 *   who opens   a member whose peer is linked and not up for a moment, once the group has had more
 *               than one roster, or the peer turned it away; and, once per link, to one that was of
 *               an earlier roster and is of none that counts
 *   who learns  anybody, from anybody: each change is signed by a majority of the roster before
 *   who is told peers of any roster that is known here; a stranger hears only how far we are
 *
 * Failure modes: a roster of the same epoch that is another one, or a change that does not continue
 * ours: somebody's history was forked or rolled back; the conversation ends, and both name it. A
 * bad signature ends it at the first. A silent peer is dropped after SHOW_LIFE_MS; of more than
 * MK_SHOWINGS_MAX at once the oldest that showed nothing for SHOW_WAIT_NS makes room, else the next
 * is told to come again. A peer of a build that does not serve the protocol refuses it: nothing is
 * lost, it is asked again seldom. */
#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/roster/roster.h"

#include <stdio.h>
#include <string.h>

#define SHOW_LIFE_MS 5000u  /* without a new roster, a conversation lives so long at least */
#define SHOW_WAIT_NS MK_S   /* ... and so long where others wait */
#define SHOW_AFTER_MS 300u  /* a linked peer that is not up after it is shown what we know */
#define SHOW_AGAIN_MS 2000u /* and again, doubling up to */
#define OWN_MAX (2 * MK_MEMBERS_MAX) /* conversations that we open at once */

struct mk_showing {
    struct mk_list node;
    struct mk_group *g;
    struct mk_conv *conv;
    bool ours;         /* we opened it */
    bool asked;        /* we said what we know, and were given nothing since */
    uint64_t moved_ns; /* when it began, or last brought a roster */
};

static uint64_t lineage_until_ns(const struct mk_showing *s)
{
    return s->moved_ns + mk_link_patience_ns(s->conv->link, SHOW_LIFE_MS, 4);
}

static uint64_t lineage_epoch_of(const struct mk_group *g)
{
    return mk_rosters_epoch(g);
}

/* --- who it is ------------------------------------------------------------------------ */

/* A new peer needs the chain before it accepts the leader that is to fill it. */
static bool lineage_may_know(const struct mk_group *g, const struct mk_peer *peer)
{
    return mk_rosters_ever_had(g, peer) || mk_rosters_expect(g, peer);
}

/* --- ends ----------------------------------------------------------------------------- */

/* Kept for the status: by whom, and what. */
static void lineage_note(struct mk_group *g, const struct mk_peer *peer, const char *what)
{
    snprintf(g->lineage.disowned, sizeof g->lineage.disowned, "rosters shown by %.16s: %.160s",
             MK_HEX(peer), what);
    mk_group_changed(g);
}

static void lineage_forget(struct mk_showing *s)
{
    mk_list_del(&s->node);
    s->g->lineage.n_showings[s->ours]--;
    mk_free(s);
}

/* Both know the same: the member may be greeted at once. */
static void lineage_done(struct mk_showing *s)
{
    struct mk_group *g = s->g;
    struct mk_member *m = mk_member_of_peer(g, mk_link_peer(s->conv->link));

    if (m != NULL) {
        m->shown = true;
        m->retry_ns = 0;
    }
    mk_group_wake(g);
}

/* false: it is over. detail may be NULL. */
static bool lineage_finish(struct mk_showing *s, unsigned close, const char *detail)
{
    struct mk_conv *c = s->conv;

    if (close == MK_CLOSE_NONE)
        lineage_done(s);
    if (close == MK_CLOSE_CONFLICT)
        lineage_note(s->g, mk_link_peer(c->link), detail);
    lineage_forget(s);
    mk_conv_close(c, close, detail != NULL ? detail : "");
    return false;
}

/* --- saying ----------------------------------------------------------------------------- */

/* false: it is over. */
static bool lineage_send(struct mk_showing *s, const struct mk_roster_message *m)
{
    return mk_conv_send_datum(s->conv, &mk_roster_message_type, m) == 0 ||
           lineage_finish(s, MK_CLOSE_SLOW, "it does not read");
}

static void lineage_known_here(const struct mk_group *g, struct mk_roster_message *ret)
{
    const struct mk_roster *r = mk_rosters_newest(g);

    ret->tag = mk_roster_message_Known;
    ret->u.known = (struct mk_roster_known){g->deployment, r->epoch, mk_roster_id(r)};
}

static bool lineage_send_known(struct mk_showing *s)
{
    struct mk_roster_message m;

    s->asked = true;
    lineage_known_here(s->g, &m);
    return lineage_send(s, &m);
}

/* A forked roster is refused, and both are named. */
static bool lineage_forked(struct mk_showing *s, uint64_t epoch, const struct mk_id *ours,
                           const struct mk_id *theirs)
{
    char text[MK_REASON_MAX];

    mk_conflicts_suspect(s->g);
    snprintf(text, sizeof text, "two rosters of epoch %llu: %.16s and %.16s",
             (unsigned long long)epoch, MK_HEX(ours), MK_HEX(theirs));
    return lineage_finish(s, MK_CLOSE_CONFLICT, text);
}

/* The next one after what it knows. */
static bool lineage_give(struct mk_showing *s, const struct mk_roster_known *k)
{
    struct mk_group *g = s->g;
    struct mk_roster_message m = {.tag = mk_roster_message_Change};
    struct mk_arena arena = {0};
    char text[MK_REASON_MAX];
    bool goes_on;

    if (!lineage_may_know(g, mk_link_peer(s->conv->link))) {
        snprintf(text, sizeof text, "not a peer of the roster of epoch %llu, nor of one before",
                 (unsigned long long)lineage_epoch_of(g));
        return lineage_finish(s, MK_CLOSE_REFUSED, text);
    }
    s->asked = false;
    if (!mk_rosters_change(g, &m.u.change, k->epoch + 1, &arena))
        goes_on =
            lineage_finish(s, MK_CLOSE_NOT_READY, "the next roster is not certified here yet");
    else if (!mk_id_eq(&m.u.change.roster.previous, &k->roster))
        goes_on = lineage_forked(s, k->epoch, &m.u.change.roster.previous, &k->roster);
    else
        goes_on = lineage_send(s, &m);
    mk_arena_done(&arena);
    return goes_on;
}

/* --- hearing ------------------------------------------------------------------------------ */

static bool lineage_on_known(struct mk_showing *s, const struct mk_roster_known *k, bool first)
{
    struct mk_group *g = s->g;
    struct mk_id ours;

    if (!mk_id_eq(&k->deployment, &g->deployment))
        return lineage_finish(s, MK_CLOSE_OTHER_DEPLOYMENT, "");
    if (k->epoch < lineage_epoch_of(g))
        return lineage_give(s, k);
    if (k->epoch == lineage_epoch_of(g)) {
        ours = mk_roster_id(mk_rosters_newest(g));
        if (!mk_id_eq(&ours, &k->roster))
            return lineage_forked(s, k->epoch, &ours, &k->roster);
        return first ? lineage_send_known(s) : lineage_finish(s, MK_CLOSE_NONE, NULL);
    }
    if (s->asked)
        return lineage_finish(s, MK_CLOSE_NOT_READY,
                              "later rosters were named, and none was shown");
    return lineage_send_known(s);
}

static bool lineage_on_change(struct mk_showing *s, const struct mk_roster_change *c)
{
    struct mk_group *g = s->g;
    struct mk_fault f = {{0}};

    if (c->roster.epoch <= lineage_epoch_of(g)) /* somebody else showed it meanwhile */
        return lineage_send_known(s);
    if (mk_reseat_learn(g, c, &f) != 0)
        return lineage_finish(s, MK_CLOSE_CONFLICT, f.text);
    s->moved_ns = mk_now(g->env);
    return lineage_send_known(s);
}

static bool lineage_receive(struct mk_showing *s, struct mk_bytes bytes)
{
    struct mk_arena arena = {0};
    struct mk_roster_message m;
    struct mk_fault f = {{0}};
    bool goes_on;

    if (mk_decode(&m, &mk_roster_message_type, bytes, &arena, &f) != 0)
        goes_on = lineage_finish(s, MK_CLOSE_MALFORMED, f.text);
    else if (m.tag == mk_roster_message_Known)
        goes_on = lineage_on_known(s, &m.u.known, false);
    else
        goes_on = lineage_on_change(s, &m.u.change);
    mk_arena_done(&arena);
    return goes_on;
}

static void lineage_on_message(struct mk_conv *c, struct mk_bytes bytes)
{
    size_t n = bytes.n;

    if (lineage_receive(c->owner, bytes))
        mk_conv_consumed(c, n);
}

static void lineage_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_showing *s = c->owner;

    if (close == MK_CLOSE_NONE)
        lineage_done(s);
    if (close == MK_CLOSE_CONFLICT && detail != NULL)
        lineage_note(s->g, mk_link_peer(c->link), detail);
    lineage_forget(s);
}

static const struct mk_conv_cbs conv_cbs = {.message = lineage_on_message,
                                            .closed = lineage_on_closed};

/* --- opening ------------------------------------------------------------------------------- */

static struct mk_showing *lineage_showing_new(struct mk_group *g, bool ours)
{
    struct mk_showing *s = mk_alloc(sizeof *s);

    s->g = g;
    s->ours = ours;
    s->moved_ns = mk_now(g->env);
    mk_list_add_tail(&g->lineage.showings, &s->node);
    g->lineage.n_showings[ours]++;
    return s;
}

static bool lineage_is_shown(const struct mk_group *g, const struct mk_peer *peer, bool ours)
{
    mk_list_each_of (const struct mk_showing, s, &g->lineage.showings, node) {
        if (s->ours == ours && mk_peer_eq(mk_link_peer(s->conv->link), peer))
            return true;
    }
    return false;
}

static void lineage_open_with(struct mk_group *g, struct mk_link *l)
{
    struct mk_roster_message m;
    struct mk_showing *s;

    if (g->lineage.n_showings[true] >= OWN_MAX || lineage_is_shown(g, mk_link_peer(l), true))
        return;
    s = lineage_showing_new(g, true);
    s->asked = true;
    lineage_known_here(g, &m);
    if (mk_conv_open_datum(l, &s->conv, "roster", &mk_roster_message_type, &m, &conv_cbs, s) != 0)
        lineage_forget(s);
}

/* false: all that are heard now showed something just now. */
static bool lineage_make_room(struct mk_group *g)
{
    struct mk_showing *oldest = NULL;

    mk_list_each_of (struct mk_showing, s, &g->lineage.showings, node) {
        if (!s->ours && (oldest == NULL || s->moved_ns < oldest->moved_ns))
            oldest = s;
    }
    if (oldest == NULL || mk_now(g->env) < oldest->moved_ns + SHOW_WAIT_NS)
        return false;
    lineage_finish(oldest, MK_CLOSE_BUSY, "others wait");
    return true;
}

unsigned mk_lineage_accept(struct mk_group *g, struct mk_conv *c, const struct mk_roster_known *k,
                           char detail[MK_REASON_MAX])
{
    const struct mk_peer *peer = mk_link_peer(c->link);
    struct mk_showing *s;

    if (g->life.state == MK_GROUP_FAILED)
        return MK_CLOSE_NOT_READY;
    if (k->epoch <= lineage_epoch_of(g) && !lineage_may_know(g, peer)) {
        snprintf(detail, MK_REASON_MAX, "not a peer of the roster of epoch %llu, nor of one before",
                 (unsigned long long)lineage_epoch_of(g));
        return MK_CLOSE_REFUSED;
    }
    if (lineage_is_shown(g, peer, false))
        return MK_CLOSE_DUPLICATE;
    if (g->lineage.n_showings[false] >= MK_SHOWINGS_MAX && !lineage_make_room(g)) {
        snprintf(detail, MK_REASON_MAX, "%u other peers are presenting rosters; try again later",
                 MK_SHOWINGS_MAX);
        return MK_CLOSE_BUSY;
    }
    s = lineage_showing_new(g, false);
    s->conv = c;
    c->cbs = &conv_cbs;
    c->owner = s;
    lineage_on_known(s, k, true);
    return 0;
}

/* --- the turn -------------------------------------------------------------------------------- */

void mk_lineage_link(struct mk_member *m)
{
    m->shown = false;
    m->show_ms = SHOW_AFTER_MS;
    m->show_ns =
        mk_now(m->g->env) + mk_link_patience_ns(mk_net_link(m->g->net, &m->peer), SHOW_AFTER_MS, 2);
}

void mk_lineage_meet(struct mk_group *g, struct mk_link *l)
{
    if (g->life.state != MK_GROUP_FAILED && lineage_epoch_of(g) > g->plan.roster.epoch &&
        lineage_may_know(g, mk_link_peer(l)))
        lineage_open_with(g, l);
}

static bool lineage_wanted(const struct mk_member *m)
{
    const struct mk_group *g = m->g;

    return m->used && !m->up && !m->shown && g->life.state != MK_GROUP_FAILED &&
           (m->turned_away || lineage_epoch_of(g) > g->plan.roster.epoch) &&
           mk_net_link(g->net, &m->peer) != NULL;
}

uint64_t mk_lineage_due(const struct mk_member *m)
{
    return lineage_wanted(m) ? m->show_ns : UINT64_MAX;
}

void mk_lineage_offer(struct mk_member *m)
{
    struct mk_group *g = m->g;

    if (!lineage_wanted(m) || mk_now(g->env) < m->show_ns)
        return;
    m->show_ms = m->show_ms == 0 ? SHOW_AFTER_MS : m->show_ms * 2;
    if (m->show_ms > SHOW_AGAIN_MS)
        m->show_ms = SHOW_AGAIN_MS;
    m->show_ns = mk_now(g->env) + m->show_ms * MK_MS;
    lineage_open_with(g, mk_net_link(g->net, &m->peer));
}

void mk_lineage_turn(struct mk_group *g)
{
    mk_list_each_of (struct mk_showing, s, &g->lineage.showings, node) {
        if (mk_now(g->env) >= lineage_until_ns(s))
            lineage_finish(s, MK_CLOSE_IDLE, "no roster came for too long");
    }
}

uint64_t mk_lineage_deadline(const struct mk_group *g)
{
    uint64_t at = UINT64_MAX;

    mk_list_each_of (const struct mk_showing, s, &g->lineage.showings, node)
        at = mk_min(at, lineage_until_ns(s));
    return at;
}

void mk_lineage_init(struct mk_group *g)
{
    mk_list_init(&g->lineage.showings);
}

void mk_lineage_close(struct mk_group *g)
{
    struct mk_list *at;

    while ((at = mk_list_pop(&g->lineage.showings)) != NULL) {
        struct mk_showing *s = mk_container_of(at, struct mk_showing, node);

        mk_conv_close(s->conv, MK_CLOSE_SHUTDOWN, "");
        mk_free(s);
    }
}
