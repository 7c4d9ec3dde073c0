/* program_kind.c - what a node does for proposals of a native program (program.h).
 *
 * Each round compares what the owner wants with what runs. If the node runs a proposed program
 * whose revision has not begun, and its owner no longer agrees to an open proposal of it, the node
 * returns to the previous one. That covers cancelling, withdrawing, expiry and a competing one. */
#include "host/program/program.h"

#include <internal/code_key.h>
#include <internal/gather.h>
#include <internal/hosted.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define NATIVE_RETRY_NS (400 * MK_MS)

/** An open proposal, as the round has found it. */
struct native_offer {
    struct mk_proposal_view *view; /* given, with the arena */
    struct mk_arena arena;
};

struct native_round {
    struct program_node *node;
    const struct proposal_site *site;
    struct mk_peer_status *own;
    struct program_switch now;
    bool is_switched; /* this process runs now.command */
    bool is_wanted;   /* and its owner agrees to an open proposal of that */
    struct mk_arena arena;
};

static int native_summarise(const struct proposal_site *s, struct mk_buf *out,
                            const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    const struct present_component *c;
    struct program_terms t;
    const int rv = program_terms_read(&t, h, reterr);

    if (rv != 0)
        return rv;
    c = present_find(proposal_site_present(s), &h->committees.v[0].deployment);
    if (c == NULL || c->organism == NULL || coa_code_of(NULL, c->organism->config.content))
        return mk_fault(reterr, MK_EINVALID, "that component is not a native organism");
    if (h->expires_ms > mk_wall_ms(s->loop) + (PROGRAM_DAYS + 1) * MK_PROPOSAL_DAY_MS)
        return mk_fault(reterr, MK_ELIMIT,
                        "a program is proposed for at most %u days; check the clocks of both "
                        "machines",
                        PROGRAM_DAYS);
    mk_buf_printf(out, "upgrade %s to revision %u, with the native program %.16s", c->name,
                  t.revision, MK_HEX(&t.digest));
    return 0;
}

static void native_collect(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    struct native_offer o = {0};

    o.view = mk_arena_take(&o.arena, sizeof *o.view);
    mk_datum_copy(o.view, &mk_proposal_view_type, v, &o.arena);
    mk_buf_put(&s->program->offers, &o, sizeof o);
}

const struct proposal_kind program_kind = {
    .name = "program", .summarise = native_summarise, .work = native_collect};

/* --- what runs -------------------------------------------------------------------------------- */

static struct mk_reported_revision native_revision(const struct native_round *r,
                                                   const struct mk_id *deployment)
{
    const struct mk_component_status *c = mk_peer_component(r->own, deployment);

    return mk_reported_revision_of(c != NULL ? c : &mk_no_component);
}

static bool native_has_come_up(const struct native_round *r)
{
    struct mk_hosted h;

    return mk_node_ready(r->site->node, NULL) &&
           !(mk_hosted_state(r->site->node, &h, &r->now.deployment) && h.replaying);
}

static void native_set_stage(struct native_round *r, enum program_stage stage)
{
    struct program_switch next = r->now;
    struct mk_fault why = {{0}};

    next.stage = (uint8_t)stage;
    if (program_switch_write(r->site->io, r->site->config, &next, &why) == 0)
        r->now = next;
    else
        io_log_warning(r->site->io, "program", "the node's program is not recorded", why.text);
}

/* Ends a trial that has succeeded, and forgets a switch that a restart by hand has overtaken. */
static void native_settle(struct native_round *r)
{
    const struct proposal_site *s = r->site;
    const bool returns =
        r->now.stage == PROGRAM_RETURNING && program_words_run(r->node->command, r->now.previous);

    r->is_switched = !returns && program_words_run(r->node->command, r->now.command);
    r->node->claim = (struct mk_restart_claim){0};
    if ((returns || r->is_switched) && program_switch_trial(&r->now) != NULL &&
        !native_has_come_up(r))
        r->node->claim.restarts = true;
    else if (!r->is_switched)
        mk_files_remove(s->io->files, mk_files_beside(&r->arena, s->config, MK_STR(PROGRAM_SWITCH)),
                        0);
    else if (program_switch_trial(&r->now) != NULL)
        native_set_stage(r, PROGRAM_RUNS);
    if (r->is_switched)
        r->node->claim.digest = r->now.digest;
    if (r->is_switched && r->now.stage == PROGRAM_RUNS &&
        (native_revision(r, &r->now.deployment).in_force >= r->now.revision ||
         mk_hosted_is_retired(s->node, &r->now.deployment)))
        native_set_stage(r, PROGRAM_STAYS);
}

/* --- restarting ------------------------------------------------------------------------------- */

static bool native_may_try(const struct native_round *r)
{
    return !r->node->must_restart && !r->node->claim.restarts &&
           mk_now(r->site->loop) >= r->node->next_ns;
}

static int native_take_turn(struct native_round *r, const struct program_move *m,
                            struct mk_fault *reterr)
{
    const int rv = program_turn_take(r->node, r->site, m, reterr);

    r->node->next_ns = mk_now(r->site->loop) + NATIVE_RETRY_NS;
    return rv;
}

static int native_restart(struct native_round *r, const struct program_switch *next,
                          struct mk_fault *reterr)
{
    const int rv = program_switch_write(r->site->io, r->site->config, next, reterr);

    r->node->must_restart = rv == 0;
    return rv;
}

static struct mk_peers native_agreed(struct native_round *r,
                                     const struct mk_proposal_record *record)
{
    struct mk_peer *v = mk_arena_take(&r->arena, (record->decisions.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < record->decisions.n; i++) {
        if (record->decisions.v[i].agrees)
            v[n++] = record->decisions.v[i].peer;
    }
    return (struct mk_peers){v, n};
}

/* Returns why the node does not restart now. A decision may arrive while it asks the others. */
static int native_advance(struct native_round *r, const struct mk_proposal_view *v,
                          const struct program_terms *t, struct mk_fault *reterr)
{
    const struct proposal_site *s = r->site;
    const struct program_move m = {v->record.header.committees.v[0].deployment, *t,
                                   native_agreed(r, &v->record)};
    struct program_switch next = {PROGRAM_TRYING, m.deployment, t->revision, t->digest,
                                  .previous = r->node->command};
    struct program_consent consent;
    int rv = program_consent_read(s->io, &consent, s->config, &t->digest, &r->arena);

    if (rv != 0)
        return mk_fault(reterr, rv, "%s; its owner must run `coalition host agree` with the hash",
                        rv == MK_EREFUSED
                            ? "the program did not start here, and the node's log says why"
                            : "this node has no copy of the program");
    rv = program_command(&next.command, next.previous, consent.copies.v[0].path, &r->arena, reterr);
    if (rv == 0)
        rv = native_take_turn(r, &m, reterr);
    if (rv == 0)
        rv = program_consent_verify(s->io, &consent, reterr);
    if (rv == 0 && mk_proposals_changed(s->proposals))
        rv = mk_fault(reterr, MK_ESTALE, "restarts soon");
    return rv == 0 ? native_restart(r, &next, reterr) : rv;
}

static void native_return(struct native_round *r)
{
    const struct program_move m = {
        r->now.deployment, {r->now.revision, r->now.digest}, .returns = true};
    struct program_switch next = r->now;
    struct mk_fault why = {{0}};

    next.stage = PROGRAM_RETURNING;
    if (native_take_turn(r, &m, &why) == 0 && native_restart(r, &next, &why) != 0)
        io_log_warning(r->site->io, "program", "the node keeps its program", why.text);
}

/* --- one proposal ----------------------------------------------------------------------------- */

/* `source` omits the modules that a rule imports later, so it counts only after a start by hand. */
static bool native_has(const struct native_round *r, const struct program_terms *t)
{
    return r->is_switched ? mk_id_eq(&r->now.digest, &t->digest)
                          : t->source.n > 0 && mk_str_is(t->source, mk_reported_source_of(r->own));
}

/* True: it has ended. */
static bool native_conclude(struct native_round *r, const struct mk_proposal_view *v,
                            const struct program_terms *t)
{
    const struct mk_id *deployment = &v->record.header.committees.v[0].deployment;
    const struct mk_reported_revision now = native_revision(r, deployment);
    const bool is_compiled_by_hand = t->source.n == 0 && !r->is_switched;
    struct mk_proposals *all = r->site->proposals;

    if (now.in_force >= t->revision && (native_has(r, t) || is_compiled_by_hand))
        mk_proposals_end(all, &v->hash,
                         mk_arena_printf(&r->arena, "revision %u is in force", t->revision));
    else if (now.in_force >= t->revision)
        mk_proposals_fail(all, &v->hash, "that revision has begun with another program");
    else if (now.has_failed && native_has(r, t))
        mk_proposals_fail(all, &v->hash,
                          "its upgrade rule has failed; propose a corrected program");
    else if (mk_hosted_is_retired(r->site->node, deployment))
        mk_proposals_fail(all, &v->hash, "the organism was rotated; propose the program again");
    else
        return false;
    return true;
}

static void native_note_progress(struct native_round *r, const struct mk_proposal_view *v)
{
    const struct proposal_site *s = r->site;
    const struct mk_roster *roster;
    struct mk_buf names = {0};

    if (!mk_seating_roster(s->node, &roster, &v->record.header.committees.v[0].deployment))
        return;
    for (size_t i = 0; i < roster->peers.n; i++) {
        if (!mk_proposal_agreed_by(&v->record, &roster->peers.v[i]))
            mk_buf_printf(&names, "%s%s", names.n > 0 ? ", " : "; no consent yet from ",
                          proposal_site_name(s, &roster->peers.v[i], &r->arena));
    }
    mk_proposals_note(s->proposals, &v->hash,
                      mk_arena_printf(&r->arena,
                                      "this node runs the program, and the revision begins once "
                                      "every host does%s",
                                      mk_buf_text(&names)));
    mk_buf_done(&names);
}

/* An owner's newest agreement replaces the earlier ones for that committee. */
static bool native_is_chosen(const struct native_round *r, const struct mk_proposal_view *v)
{
    const struct native_offer *all = (const void *)r->node->offers.p;
    const struct mk_proposal_decision *own = mk_proposal_decision_of(&v->record, r->site->self);

    for (size_t i = 0; own != NULL && i < r->node->offers.n / sizeof *all; i++) {
        const struct mk_proposal_record *x = &all[i].view->record;
        const struct mk_proposal_decision *d = mk_proposal_decision_of(x, r->site->self);

        if (d != NULL && d->agrees && d->number > own->number &&
            mk_id_eq(&x->header.committees.v[0].deployment,
                     &v->record.header.committees.v[0].deployment))
            return false;
    }
    return own != NULL && own->agrees;
}

static void native_serve(struct native_round *r, const struct mk_proposal_view *v)
{
    const struct proposal_site *s = r->site;
    struct mk_fault why = {{0}};
    struct program_terms t;

    if (program_terms_read(&t, &v->record.header, NULL) != 0 || native_conclude(r, v, &t))
        return;
    if (!native_is_chosen(r, v)) {
        mk_proposals_note(s->proposals, &v->hash, "the revision needs this node's owner too");
    } else if (native_has(r, &t)) {
        r->is_wanted = true;
        native_note_progress(r, v);
    } else if (v->missing > 0) {
        mk_proposals_note(s->proposals, &v->hash, "the hosts restart once a quorum agrees");
    } else if (r->node->command.n == 0) {
        mk_proposals_note(s->proposals, &v->hash, "this node must be restarted by hand");
    } else if (r->is_switched && r->now.stage == PROGRAM_RUNS) {
        mk_proposals_note(s->proposals, &v->hash, "this node still runs another proposed program");
    } else if (native_may_try(r)) {
        mk_proposals_note(s->proposals, &v->hash,
                          native_advance(r, v, &t, &why) == 0 ? "this node restarts" : why.text);
    }
}

static void native_drop_offers(struct program_node *p)
{
    struct native_offer *all = (void *)p->offers.p;

    for (size_t i = 0; i < p->offers.n / sizeof *all; i++)
        mk_arena_done(&all[i].arena);
    mk_buf_clear(&p->offers);
}

bool program_node_work(struct program_node *p, const struct proposal_site *s)
{
    const struct native_offer *all = (const void *)p->offers.p;
    const size_t n = p->offers.n / sizeof *all;
    struct native_round r = {p, s};
    const bool has_switch = program_switch_read(s->io, &r.now, s->config, &r.arena);
    const bool is_idle =
        n == 0 &&
        (!has_switch || (r.now.stage == PROGRAM_STAYS && !mk_id_is_zero(&p->claim.digest)));

    if (!is_idle && !p->must_restart) {
        r.own = mk_node_own_status(s->node);
        if (has_switch)
            native_settle(&r);
        mk_node_claim_restart(s->node, p->claim);
        for (size_t i = 0; i < n && !p->must_restart; i++)
            native_serve(&r, all[i].view);
        if (r.is_switched && r.now.stage == PROGRAM_RUNS && !r.is_wanted && native_may_try(&r))
            native_return(&r);
        if (!p->must_restart)
            mk_node_claim_restart(s->node, p->claim);
    }
    native_drop_offers(p);
    mk_peer_status_free(r.own);
    mk_arena_done(&r.arena);
    return p->claim.restarts;
}

void program_node_done(struct program_node *p)
{
    native_drop_offers(p);
    mk_buf_done(&p->offers);
}
