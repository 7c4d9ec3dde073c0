/* peers.c - what members tell each other about their files, and the check of a roster change that
 * rests on it.
 *
 * Each member opens one conversation Tell to each other. A new one makes the receiver forget what
 * the sender lacked. So a sender that has no room for an announcement only needs to close it. */
#include "group/core/core.h"
#include "group/files/files.h"
#include "group/files/parts.h"
#include "group/files/wire.h"

#include <string.h>

#define PEERS_REOPEN_MS 100u
#define PEERS_REOPEN_MAX_MS 30000u

static unsigned peers_source(const struct mk_file_peer *p)
{
    return (unsigned)(p - p->store->peers);
}

struct mk_file_peer *mk_file_peer_find(struct mk_filestore *s, const struct mk_peer *peer)
{
    for (struct mk_file_peer *p = s->peers; p < s->peers + MK_FILE_PEERS_MAX; p++) {
        if (p->used && mk_peer_eq(&p->peer, peer))
            return p;
    }
    return NULL;
}

struct mk_link *mk_file_peer_link(const struct mk_file_peer *p)
{
    struct mk_link *l = p->used ? mk_net_link(p->store->g->net, &p->peer) : NULL;

    return l != NULL && !mk_link_is_silent(l) ? l : NULL;
}

uint64_t mk_file_sources(const struct mk_filestore *s)
{
    uint64_t sources = MK_FILE_BIT(MK_FILE_LOCAL);

    for (unsigned i = 0; i < MK_FILE_PEERS_MAX; i++)
        sources |= mk_file_peer_link(&s->peers[i]) != NULL ? MK_FILE_BIT(i) : 0;
    return sources;
}

bool mk_file_is_member(const struct mk_filestore *s, const struct mk_peer *peer)
{
    const struct mk_member *m = mk_member_of_peer(s->g, peer);

    return m != NULL && m->up;
}

/* --- listening -------------------------------------------------------------------------------- */

static void peers_close_in(struct mk_file_peer *p, unsigned close)
{
    if (p->in != NULL)
        mk_conv_close(p->in, close, "");
    p->in = NULL;
    p->has_summary = false;
}

static void peers_heard_of_file(struct mk_file_peer *p, const struct mk_file_id *id)
{
    struct mk_filestore *s = p->store;
    struct mk_file_entry *f = mk_file_find(s, id);

    if (f == NULL || f->queue < MK_FILES_WANTED)
        return;
    mk_file_set_lacking(s, f, f->lacking & ~MK_FILE_BIT(peers_source(p)));
    mk_file_fetch_renew(s, f, peers_source(p));
    mk_file_hurry(s, f);
}

static void peers_message(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_file_peer *p = c->owner;
    struct mk_arena arena = {0};
    struct mk_file_news news;

    mk_conv_consumed(c, m.n);
    if (mk_decode(&news, &mk_file_news_type, m, &arena, NULL) != 0) {
        peers_close_in(p, MK_CLOSE_MALFORMED);
    } else if (news.tag == mk_file_news_Has) {
        peers_heard_of_file(p, &news.u.has);
    } else {
        p->summary = news.u.summary;
        for (size_t i = 0; i < p->summary.exhausted.n; i++)
            p->exhausted[i] = p->summary.exhausted.v[i];
        p->summary.exhausted.v = p->exhausted;
        p->has_summary = true;
    }
    mk_filestore_wake(p->store);
    mk_arena_done(&arena);
}

static void peers_in_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_file_peer *p = c->owner;

    (void)detail;
    p->in = NULL;
    peers_close_in(p, close);
}

unsigned mk_file_peers_accept(struct mk_filestore *s, struct mk_conv *c)
{
    static const struct mk_conv_cbs cbs = {.message = peers_message, .closed = peers_in_closed};
    struct mk_file_peer *p = mk_file_peer_find(s, mk_link_peer(c->link));

    if (p == NULL || !mk_file_is_member(s, &p->peer))
        return MK_CLOSE_NOT_READY;
    peers_close_in(p, MK_CLOSE_DUPLICATE);
    p->in = c;
    c->cbs = &cbs;
    c->owner = p;
    p->reopen_ns = 0; /* it has admitted us too */
    mk_file_forget_lacking(s, peers_source(p));
    mk_filestore_wake(s);
    return 0;
}

/* --- telling ---------------------------------------------------------------------------------- */

static void peers_close_out(struct mk_file_peer *p)
{
    if (p->out != NULL)
        mk_conv_close(p->out, MK_CLOSE_NONE, "");
    p->out = NULL;
    p->told = 0;
    p->reopen_ms =
        (uint32_t)mk_min(mk_max(2ull * p->reopen_ms, PEERS_REOPEN_MS), PEERS_REOPEN_MAX_MS);
    p->reopen_ns = mk_now(p->store->env) + p->reopen_ms * MK_MS;
    mk_filestore_wake(p->store);
}

static void peers_out_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    peers_close_out(c->owner);
}

static void peers_out_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_file_peer *p = c->owner;

    (void)close, (void)detail;
    p->out = NULL;
    peers_close_out(p);
}

static void peers_send(struct mk_file_peer *p, const struct mk_file_news *news)
{
    if (p->out == NULL || mk_conv_send_datum(p->out, &mk_file_news_type, news) == 0)
        return;
    p->reopen_ms = 0;
    peers_close_out(p);
}

void mk_file_peers_announce(struct mk_filestore *s, const struct mk_file_id *id)
{
    for (struct mk_file_peer *p = s->peers; p < s->peers + MK_FILE_PEERS_MAX; p++)
        peers_send(p, &(struct mk_file_news){mk_file_news_Has, .u.has = *id});
}

static struct mk_file_said peers_own_state(struct mk_filestore *s)
{
    struct mk_file_said now = {s->committed, .has_all = s->counts.missing == 0,
                               .has_index = mk_filestore_tells_index(s)};

    now.n_renames = now.has_index ? s->n_renames : 0;
    for (unsigned i = 0; i < MK_FILE_PEERS_MAX && !now.has_all; i++)
        now.exhausted |= mk_file_is_exhausted(s, i) ? MK_FILE_BIT(i) : 0;
    return now;
}

static struct mk_file_summary peers_own_summary(struct mk_filestore *s,
                                                struct mk_peer room[MK_FILE_PEERS_MAX])
{
    const struct mk_file_said now = peers_own_state(s);
    struct mk_file_summary summary = {
        now.committed, now.has_all, {room, 0}, now.has_index ? mk_state_index(s->g->st) : 0};

    for (unsigned i = 0; i < MK_FILE_PEERS_MAX; i++) {
        if ((now.exhausted & MK_FILE_BIT(i)) != 0)
            room[summary.exhausted.n++] = s->peers[i].peer;
    }
    return summary;
}

void mk_file_peers_tell(struct mk_filestore *s)
{
    const struct mk_file_said now = peers_own_state(s);
    struct mk_peer room[MK_FILE_PEERS_MAX];

    if (s->said_version == 0 || !mk_id_eq(&now.committed, &s->said.committed) ||
        now.exhausted != s->said.exhausted || now.n_renames != s->said.n_renames ||
        now.has_all != s->said.has_all || now.has_index != s->said.has_index)
        s->said_version++;
    s->said = now;
    for (struct mk_file_peer *p = s->peers; p < s->peers + MK_FILE_PEERS_MAX; p++) {
        if (p->out == NULL || p->told == s->said_version)
            continue;
        p->told = s->said_version;
        peers_send(p, &(struct mk_file_news){mk_file_news_Summary,
                                             .u.summary = peers_own_summary(s, room)});
    }
}

/* --- the list --------------------------------------------------------------------------------- */

/* A member that has just left may still have a file that was committed at the last moment. */
static const struct mk_roster *peers_previous_roster(const struct mk_group *g)
{
    const struct mk_roster_change *change = g->reseat.roster.epoch > g->plan.roster.epoch + 1
                                                ? mk_state_change(g->st, g->reseat.roster.epoch - 1)
                                                : NULL;

    return change != NULL ? &change->roster : &g->plan.roster;
}

static void peers_add(struct mk_filestore *s, const struct mk_peer *peer)
{
    if (mk_peer_eq(peer, mk_net_self(s->g->net)) || mk_file_peer_find(s, peer) != NULL)
        return;
    for (struct mk_file_peer *p = s->peers; p < s->peers + MK_FILE_PEERS_MAX; p++) {
        if (!p->used) {
            *p = (struct mk_file_peer){.store = s, .peer = *peer, .used = true};
            return;
        }
    }
}

static void peers_remove(struct mk_file_peer *p)
{
    peers_close_in(p, MK_CLOSE_NONE);
    peers_close_out(p);
    mk_file_forget_lacking(p->store, peers_source(p));
    p->used = false;
}

static void peers_keep_in_touch(struct mk_file_peer *p)
{
    static const struct mk_conv_cbs cbs = {.message = peers_out_message,
                                           .closed = peers_out_closed};
    struct mk_filestore *s = p->store;
    struct mk_link *link = mk_file_peer_link(p);
    struct mk_file_hello hello = {s->g->deployment, .request.tag = mk_file_request_Tell};

    if (link != NULL && !p->linked) {
        p->reopen_ns = p->reopen_ms = 0;
        mk_file_forget_lacking(s, peers_source(p));
    }
    p->linked = link != NULL;
    if (!mk_file_is_member(s, &p->peer)) {
        peers_close_in(p, MK_CLOSE_NOT_READY);
        if (p->out != NULL)
            peers_close_out(p);
    } else if (p->out == NULL && link != NULL) {
        if (p->reopen_ns > mk_now(s->env))
            mk_filestore_due(s, p->reopen_ns);
        else if (mk_file_conv_open(link, &p->out, &hello, &cbs, p) != 0)
            peers_close_out(p);
    }
}

void mk_file_peers_turn(struct mk_filestore *s)
{
    const struct mk_roster *previous = peers_previous_roster(s->g);
    const struct mk_group *g = s->g;

    for (struct mk_file_peer *p = s->peers; p < s->peers + MK_FILE_PEERS_MAX; p++) {
        if (p->used && mk_members_find(g, &p->peer) == NULL && !mk_roster_has(previous, &p->peer))
            peers_remove(p);
    }
    for (unsigned i = 0; i < g->members.n; i++) {
        if (g->members.v[i]->used)
            peers_add(s, &g->members.v[i]->peer);
    }
    for (size_t i = 0; i < previous->peers.n; i++)
        peers_add(s, &previous->peers.v[i]);
    for (struct mk_file_peer *p = s->peers; p < s->peers + MK_FILE_PEERS_MAX; p++) {
        if (p->used)
            peers_keep_in_touch(p);
    }
}

void mk_file_peers_close(struct mk_filestore *s)
{
    for (struct mk_file_peer *p = s->peers; p < s->peers + MK_FILE_PEERS_MAX; p++) {
        if (p->used) {
            peers_close_in(p, MK_CLOSE_SHUTDOWN);
            peers_close_out(p);
        }
    }
}

/* --- roster changes --------------------------------------------------------------------------- */

/* Does `stays` have all that `leaves` can give? Until the last step, one that is about to get there
 * counts too. */
static bool peers_covers(struct mk_filestore *s, const struct mk_peer *stays,
                         const struct mk_peer *leaves, enum mk_roster_step step)
{
    const struct mk_file_peer *p = mk_file_peer_find(s, stays);
    struct mk_peer room[MK_FILE_PEERS_MAX];
    struct mk_file_summary summary;

    if (step == MK_ROSTER_ACCEPT && !mk_roster_has(&s->g->reseat.roster, stays))
        return true;
    if (mk_peer_eq(stays, mk_net_self(s->g->net)))
        summary = peers_own_summary(s, room);
    else if (p != NULL && p->has_summary && mk_file_peer_link(p) != NULL)
        summary = p->summary;
    else
        return false;
    return (step == MK_ROSTER_ACCEPT || mk_id_eq(&summary.committed, &s->committed)) &&
           (summary.has_all || mk_peer_among(leaves, summary.exhausted.v, summary.exhausted.n));
}

int mk_filestore_check_roster(struct mk_filestore *s, const struct mk_roster *next,
                              enum mk_roster_step step, struct mk_fault *reterr)
{
    const struct mk_roster *present;
    size_t needed = 1;

    if (s == NULL)
        return 0;
    mk_file_index_refresh(s);
    present = &s->g->reseat.roster;
    if (mk_state_tolerates_liars(s->g->st)) /* so that one of them is honest */
        needed += next->peers.n - mk_trust_quorum(mk_state_trust(s->g->st), next);
    for (size_t i = 0; i < present->peers.n && s->counts.files > 0; i++) {
        const struct mk_peer *leaves = &present->peers.v[i];
        size_t covering = 0;

        /* Waiting for a member that is away could be waiting for ever. */
        if (mk_roster_has(next, leaves) || !mk_member_is_live(mk_members_find(s->g, leaves)))
            continue;
        for (size_t k = 0; k < next->peers.n; k++)
            covering += peers_covers(s, &next->peers.v[k], leaves, step);
        if (covering < needed)
            return mk_fault(
                reterr, MK_EREFUSED,
                "roster: %.16s may have the only copy of some files; try again once "
                "the others have fetched them (`coalition status` shows what they lack)",
                MK_HEX(leaves));
    }
    return 0;
}
