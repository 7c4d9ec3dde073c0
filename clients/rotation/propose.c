/* propose.c - the operator's part in a rotation that is a proposal (proposal.h): it hands the terms
 * to the members, waits for their owners, and sends each stage. */
#include "rotation/propose.h"
#include "rotation/rosters.h"

#include <mosaik/roster.h>
#include <mosaik/text.h>

#define PROPOSE_PAUSE_MIN_MS 250u
#define PROPOSE_PAUSE_MAX_MS 4000u

/* --- the members ------------------------------------------------------------------------------ */

/** What the members said in one round. */
struct propose_round {
    struct mk_arena arena;
    struct propose_host {
        struct mk_peer peer;
        struct mk_proposal_view view;
        int status;
        struct mk_fault fault;
    } *hosts;
    size_t n, n_reached;
    struct mk_buf rosters; /* a struct mk_roster for each move that ends */
};

static const struct propose_host *propose_host_of(const struct propose_round *x,
                                                  const struct mk_peer *peer)
{
    for (size_t i = 0; i < x->n; i++) {
        if (mk_peer_eq(&x->hosts[i].peer, peer))
            return &x->hosts[i];
    }
    return NULL;
}

/* A member that does not answer is left to the others, who pass the proposal on. */
static int propose_hand_to_members(struct rotation *r, const struct rotation_view *v, void *arg)
{
    const struct rotation_proposal *p = r->proposal;
    struct propose_round *x = arg;
    struct mk_peer *peers = mk_arena_take(&x->arena, MK_ROSTER_MAX * sizeof *peers);
    const struct mk_roster roster = {.epoch = v->health.epoch, .peers = {peers, v->health.n}};

    for (unsigned i = 0; i < v->health.n; i++) {
        const struct mk_proposals_client c = {r->o->network, mk_survey_route(v->survey, 0, i),
                                              &r->o->keys.v[0], ROTATION_PROPOSAL_REQUEST_MS};
        struct propose_host *h = &x->hosts[x->n];

        peers[i] = v->health.members[i].peer;
        if (propose_host_of(x, &peers[i]) != NULL)
            continue;
        x->n++;
        *h = (struct propose_host){peers[i], .status = MK_EUNREACHABLE, {"does not answer"}};
        if (mk_survey_member(v->survey, 0, i)->status == 0)
            h->status = mk_proposals_hand(&c, &h->view, &p->record, p->content, p->update,
                                          &x->arena, &h->fault);
        x->n_reached += h->status == 0;
    }
    mk_buf_put(&x->rosters, &roster, sizeof roster);
    return 0;
}

static void propose_round_done(struct propose_round *x)
{
    mk_buf_done(&x->rosters);
    mk_arena_done(&x->arena);
    *x = (struct propose_round){0};
}

static bool propose_is_refusal(int status)
{
    return status != 0 && status != MK_EUNREACHABLE && status != MK_ETIMEDOUT;
}

/** Hands the record to every member that answers. It fails if none takes it. */
static int propose_hand(struct rotation *r, struct propose_round *x)
{
    propose_round_done(x);
    x->hosts =
        mk_arena_take(&x->arena, (r->proposal->record.header.committees.n * MK_ROSTER_MAX + 1) *
                                     sizeof *x->hosts);
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->ends)
            rotation_await(r, &m->change.before->component.reference, propose_hand_to_members, x);
    }
    for (size_t i = 0; x->n_reached == 0 && i < x->n; i++) {
        if (propose_is_refusal(x->hosts[i].status))
            return mk_fault_from(
                r->fault, MK_EREFUSED, &x->hosts[i].fault,
                "no member takes the proposal (%.300s); without one, give OLD and NEW, "
                "and copy the folder to the hosts",
                x->hosts[i].fault.text);
    }
    return x->n_reached > 0 ? 0 : mk_fault(r->fault, MK_ETIMEDOUT, "no member answers");
}

/** Repeats that until a member takes it, or the time is up. A round fails at once if the links are
 * lost, as they are whenever another process connects with the same key. */
static int propose_hand_until_taken(struct rotation *r, struct propose_round *x)
{
    const uint64_t deadline = mk_now(r->o->loop) + r->o->timeout_ms * MK_MS;
    int rv;

    while ((rv = propose_hand(r, x)) == MK_ETIMEDOUT && mk_now(r->o->loop) < deadline)
        rotation_pause(r, PROPOSE_PAUSE_MIN_MS);
    return rv;
}

/** The owner's newest signed decision that any member has, or NULL. */
static const struct mk_proposal_decision *propose_decision(const struct propose_round *x,
                                                           const struct mk_peer *owner)
{
    const struct mk_proposal_decision *newest = NULL;

    for (size_t i = 0; i < x->n; i++) {
        const struct mk_proposal_decision *d =
            x->hosts[i].status == 0 ? mk_proposal_decision_of(&x->hosts[i].view.record, owner)
                                    : NULL;

        if (d != NULL && (newest == NULL || d->number > newest->number))
            newest = d;
    }
    return newest;
}

static bool propose_agrees(const struct propose_round *x, const struct mk_peer *owner)
{
    const struct mk_proposal_decision *d = propose_decision(x, owner);

    return d != NULL && d->agrees;
}

/* A quorum's decision still binds a host after the committee has grown. */
static bool propose_follows(const struct propose_round *x, const struct propose_host *h)
{
    return propose_agrees(x, &h->peer) || (h->status == 0 && h->view.state == MK_PROPOSAL_DECIDED);
}

/* A host of no old committee gets no proposal. Its owner consents by copying the folder. */
static size_t propose_lacking(const struct propose_round *x, const struct mk_roster *roster,
                              size_t needed)
{
    for (size_t i = 0; needed > 0 && i < roster->peers.n; i++) {
        const struct propose_host *h = propose_host_of(x, &roster->peers.v[i]);

        needed -= h == NULL || propose_follows(x, h);
    }
    return needed;
}

/** The most agreements that a committee still lacks, to retire or to be founded. */
static size_t propose_count_lacking(struct rotation *r, const struct propose_round *x)
{
    const struct mk_roster *old = (const void *)x->rosters.p;
    size_t most = 0;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const struct mk_reference *new = m->starts ? &m->change.after->component.reference : NULL;

        if (m->ends) {
            const struct mk_trust *trust = &m->change.before->component.reference.trust;

            most = mk_max(most, propose_lacking(x, old, mk_trust_quorum(trust, old)));
            old++;
        }
        if (new != NULL)
            most = mk_max(
                most, propose_lacking(x, &new->roster, mk_trust_quorum(&new->trust, &new->roster)));
    }
    return most;
}

static const char *propose_list(struct rotation *r, struct propose_round *x, bool agreed)
{
    const struct coa_contacts known = rotation_hosts(r);
    struct mk_buf names = {0};

    for (size_t i = 0; i < x->n; i++) {
        const struct mk_peer *owner = &x->hosts[i].peer;

        if (propose_agrees(x, owner) == agreed)
            mk_buf_printf(&names, "%s%s%s", names.n > 0 ? ", " : "",
                          rotation_host_name(known, owner, &x->arena),
                          !agreed && propose_decision(x, owner) != NULL ? " (refuses)" : "");
    }
    return names.n > 0 ? mk_arena_keep(&x->arena, &names).p : "nobody";
}

static const char *propose_progress(struct rotation *r, struct propose_round *x)
{
    const size_t lacking = propose_count_lacking(r, x);
    const char *agreed = propose_list(r, x, /* agreed= */ true);

    if (lacking == 0)
        return mk_arena_printf(&x->arena, "a quorum has agreed: %s", agreed);
    return mk_arena_printf(&x->arena, "agreed so far: %s; it needs %zu more of %s", agreed, lacking,
                           propose_list(r, x, /* agreed= */ false));
}

bool rotation_proposal_is_cancelled(const struct mk_proposal_record *record)
{
    return record->update.some && record->update.v.cancels;
}

static bool propose_is_withdrawn(const struct rotation *r, const struct propose_round *x)
{
    bool cancelled = rotation_proposal_is_cancelled(&r->proposal->record);

    for (size_t i = 0; i < x->n; i++)
        cancelled |=
            x->hosts[i].status == 0 && rotation_proposal_is_cancelled(&x->hosts[i].view.record);
    return cancelled;
}

/** One member's reason, if most of them have ended the proposal as not done; else NULL. */
static const struct mk_str *propose_failure(const struct propose_round *x)
{
    const struct mk_str *reason = NULL;
    size_t n = 0;

    for (size_t i = 0; i < x->n; i++) {
        const struct propose_host *h = &x->hosts[i];

        if (h->status == 0 && mk_proposal_has_failed(h->view.state)) {
            reason = &h->view.note;
            n++;
        }
    }
    return 2 * n > x->n ? reason : NULL;
}

static int propose_refuse_failed(struct rotation *r, struct mk_str reason)
{
    struct mk_buf quoted = {0};

    mk_print_json_str(&quoted, reason);
    return mk_fault(r->fault, MK_EREFUSED,
                    "the change was NOT made: most members have ended this proposal (%.200s); "
                    "propose it again in another folder",
                    mk_arena_keep(&r->arena, &quoted).p);
}

static int propose_check_open(struct rotation *r, const struct propose_round *x)
{
    const bool cancelled = propose_is_withdrawn(r, x);
    const struct mk_str *failure = propose_failure(x);

    if (!cancelled && failure != NULL)
        return propose_refuse_failed(r, *failure);
    if (!cancelled && mk_wall_ms(r->o->loop) < r->proposal->record.header.expires_ms)
        return 0;
    return mk_fault(r->fault, MK_EREFUSED, "the proposal %s; propose it again in another folder",
                    cancelled ? "was withdrawn" : "has expired");
}

/* The last markers may have been committed long ago, so silence and expiry do not stop `retire`. */
int rotation_check_resumed(struct rotation *r)
{
    struct propose_round x = {0};
    int rv = 0;

    (void)propose_hand(r, &x);
    if (rotation_phase(r) < ROTATION_PHASE_RETIRING || propose_is_withdrawn(r, &x) ||
        propose_failure(&x) != NULL)
        rv = propose_check_open(r, &x);
    propose_round_done(&x);
    return rv;
}

/* --- consent ---------------------------------------------------------------------------------- */

static void propose_name_outsiders(struct rotation *r, const struct propose_round *x)
{
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const struct mk_reference *new = m->starts ? &m->change.after->component.reference : NULL;

        for (size_t i = 0; new != NULL && i < new->roster.peers.n; i++) {
            if (!r->o->is_draft && propose_host_of(x, &new->roster.peers.v[i]) == NULL)
                rotation_note(
                    r, "%s, a host of %s, gets no proposal: copy %s into its `releases`",
                    rotation_host_name(rotation_hosts(r), &new->roster.peers.v[i], &r->arena),
                    new->label.p, r->o->folder);
        }
    }
}

int rotation_propose(struct rotation *r)
{
    struct propose_round x = {0};
    int rv = r->proposal == NULL ? rotation_create_proposal(r) : 0;

    if (rv == 0)
        rv = propose_check_open(r, &x);
    if (rv == 0)
        rv = propose_hand_until_taken(r, &x);
    if (rv == 0)
        rv = propose_check_open(r, &x);
    if (rv == 0 && r->o->window_ms != NULL && *r->o->window_ms < r->proposal->terms.window_ms)
        rotation_note(r,
                      "the window stays %s, as proposed; to shorten it, repeat this command with "
                      "--withdraw, and then propose again in another folder",
                      rotation_duration(&r->arena, r->proposal->terms.window_ms));
    if (rv == 0 && !r->is_detached && propose_count_lacking(r, &x) > 0) {
        r->o->report(r->o->arg, "proposed", r->step, MK_HEX(&r->proposal->hash));
        rv = ROTATION_PROPOSED;
    } else if (rv == 0) {
        rotation_note(r, "%s", propose_progress(r, &x));
        propose_name_outsiders(r, &x);
    }
    propose_round_done(&x);
    return rv;
}

int rotation_wait_for_owners(struct rotation *r, uint64_t wait_ms)
{
    const uint64_t deadline = mk_now(r->o->loop) + wait_ms * MK_MS;
    uint32_t pause_ms = PROPOSE_PAUSE_MIN_MS;
    struct propose_round x = {0};
    const char *said = "no member answers";
    int rv;

    for (;; pause_ms = (uint32_t)mk_min(pause_ms + pause_ms / 8, PROPOSE_PAUSE_MAX_MS)) {
        rv = propose_hand(r, &x);
        if (rv == 0)
            rv = propose_check_open(r, &x);
        if (rv == 0 ? propose_count_lacking(r, &x) == 0 : rv != MK_ETIMEDOUT)
            break;
        if (rv == 0 && strcmp(said, propose_progress(r, &x)) != 0) {
            said = mk_arena_printf(&r->arena, "%s", propose_progress(r, &x));
            rotation_note(r, "%s", said);
            pause_ms = PROPOSE_PAUSE_MIN_MS;
        }
        rv = mk_fault(r->fault, MK_ETIMEDOUT, "nothing has changed yet (%s)", said);
        if (mk_now(r->o->loop) + pause_ms * MK_MS >= deadline)
            break;
        rotation_pause(r, pause_ms);
    }
    propose_round_done(&x);
    return rv;
}

static bool propose_lacks_consent(struct rotation *r, const struct propose_round *x,
                                  const struct propose_host *h)
{
    if (propose_agrees(x, &h->peer))
        return false;
    if (h->status == 0)
        return h->view.state == MK_PROPOSAL_ABSENT;
    return propose_decision(x, &h->peer) != NULL || rotation_needs_own_consent(r, &h->peer);
}

static enum mk_proposal_state propose_merge_complete(enum mk_proposal_state s)
{
    return s == MK_PROPOSAL_LACKS_ADDITION || s == MK_PROPOSAL_DONE ? MK_PROPOSAL_COMPLETE : s;
}

bool rotation_most_members_say(struct rotation *r, enum mk_proposal_state state)
{
    struct propose_round x = {0};
    size_t n = 0;
    bool most;

    (void)propose_hand(r, &x);
    for (const struct propose_host *h = x.hosts; h < x.hosts + x.n; h++)
        n += h->status == 0 && propose_merge_complete(h->view.state) == state;
    most = 2 * n > x.n;
    propose_round_done(&x);
    return most;
}

/* A member's note is a stranger's text, so it is quoted. */
int rotation_note_members(struct rotation *r)
{
    const struct mk_fault why = *r->fault;
    struct propose_round x = {0};
    bool failed;

    propose_hand(r, &x);
    for (const struct propose_host *h = x.hosts; h < x.hosts + x.n; h++) {
        struct mk_buf said = {0};

        if (h->status == 0 && propose_lacks_consent(r, &x, h))
            mk_buf_put_str(&said, "its owner has not agreed");
        else
            mk_print_json_str(&said, h->status == 0 ? h->view.note : mk_str_of(h->fault.text));
        rotation_note(r, "%s: %s", rotation_host_name(rotation_hosts(r), &h->peer, &x.arena),
                      mk_buf_text(&said));
        mk_buf_done(&said);
    }
    failed = propose_failure(&x) != NULL;
    propose_round_done(&x);
    if (failed)
        return mk_fault(r->fault, MK_EREFUSED,
                        "the change was NOT made: most members have ended this proposal, for the "
                        "reasons above; propose it again in another folder");
    *r->fault = why;
    return MK_ETIMEDOUT;
}

void rotation_note_absent_owners(struct rotation *r)
{
    const struct mk_fault why = *r->fault;
    struct propose_round x = {0};

    propose_hand(r, &x);
    for (const struct propose_host *h = x.hosts; x.n_reached > 0 && h < x.hosts + x.n; h++) {
        if (propose_lacks_consent(r, &x, h))
            rotation_note(r,
                          "%s does not run the new deployments until its owner agrees: coalition "
                          "host agree NODE %s",
                          rotation_host_name(rotation_hosts(r), &h->peer, &x.arena),
                          MK_HEX(&r->proposal->hash));
    }
    propose_round_done(&x);
    *r->fault = why;
}

/* --- stages ----------------------------------------------------------------------------------- */

static void propose_add_file(struct rotation *r, struct mk_buf *list, const char *path)
{
    struct mk_bytes content;

    if (rotation_read(r->o->loop, &content, path, &r->arena, NULL) == 0)
        mk_buf_put(list, &content, sizeof content);
}

static struct rotation_blobs propose_keep(struct rotation *r, struct mk_buf *list)
{
    const struct mk_bytes all = mk_arena_keep_bytes(&r->arena, list);

    return (struct rotation_blobs){(const void *)all.p, all.n / sizeof(struct mk_bytes)};
}

/* The hosts of such a member need these when its own operator moves it to the new root. */
static void propose_add_member_tickets(struct rotation *r, struct mk_buf *tickets,
                                       const struct rotation_release *release)
{
    struct mk_buf hosts = {0};

    for (size_t i = 0; i < release->components.n; i++) {
        const struct mk_peers *peers = &release->components.v[i].peers;

        for (const struct mk_peer *p = peers->v; p < peers->v + peers->n; p++) {
            if (mk_peer_among(p, (const void *)hosts.p, hosts.n / sizeof *p))
                continue;
            mk_buf_put(&hosts, p, sizeof *p);
            for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
                if (rotation_keeps_old_root(r, m))
                    propose_add_file(r, tickets,
                                     rotation_ticket_path(&r->arena, r->o->folder, p,
                                                          &m->change.after->ref.stable_id));
            }
        }
    }
    mk_buf_done(&hosts);
}

/* A rotation that starts nothing has no release. */
int rotation_read_stage(struct rotation *r, struct rotation_update *ret)
{
    struct rotation_release release = {.stage = {rotation_stage_Running}};
    struct mk_buf records = {0}, tickets = {0};
    const int rv =
        r->starts ? rotation_release_read(r->o->loop, &release, r->o->folder, &r->arena, r->fault)
                  : 0;

    for (size_t i = 0; rv == 0 && i < release.components.n; i++) {
        const struct rotation_component *c = &release.components.v[i];

        if (c->record.some)
            propose_add_file(r, &records, mk_files_join(&r->arena, r->o->folder, c->record.v));
        for (size_t k = 0; k < c->peers.n; k++)
            propose_add_file(
                r, &tickets,
                rotation_ticket_path(&r->arena, r->o->folder, &c->peers.v[k], &c->stable_id));
    }
    propose_add_member_tickets(r, &tickets, &release);
    *ret = (struct rotation_update){release.stage, rotation_seal_of(r), propose_keep(r, &records),
                                    propose_keep(r, &tickets)};
    return rv;
}

/* The number is stored before it is sent, so that no two updates have the same. */
int rotation_send_update(struct rotation *r, struct mk_bytes update, bool cancels)
{
    struct rotation_proposal *p = r->proposal;
    struct mk_proposal_update u = {
        mk_max(mk_wall_ms(r->o->loop), p->record.update.some ? p->record.update.v.number + 1 : 0),
        cancels};
    struct propose_round x = {0};
    int rv = cancels ? 0 : propose_check_open(r, &x);

    if (rv != 0)
        return rv;
    if (!cancels)
        u.content = mk_proposal_content_of(update);
    p->update = update;
    mk_proposal_sign_update(&p->record, u, &r->o->keys.v[0]);
    if (!p->has_no_folder)
        rv = rotation_write_json(r, ROTATION_PROPOSAL, &mk_proposal_record_type, &p->record);
    if (rv == 0)
        rv = propose_hand_until_taken(r, &x);
    if (rv == 0 && !cancels)
        rv = propose_check_open(r, &x);
    propose_round_done(&x);
    return rv;
}

int rotation_send_stage(struct rotation *r, const struct rotation_due *due, bool complete)
{
    struct rotation_update u;
    int rv;

    if (r->is_detached) /* a stage would replace the mandate */
        return 0;
    rv = rotation_read_stage(r, &u);
    if (complete)
        u.stage.tag = rotation_stage_Complete;
    if (due != NULL)
        u.due = (struct rotation_opt_due){true, *due};
    return rv != 0 ? rv
                   : rotation_send_update(r, mk_encode_in(&r->arena, &rotation_update_type, &u),
                                          /* cancels= */ false);
}

static int propose_is_marked(struct rotation *r, const struct rotation_view *v, void *unused)
{
    const struct mk_roster present = {.epoch = v->health.epoch, .peers.n = v->health.n};

    (void)unused;
    if (v->marked && v->n_marked >= mk_trust_to_forge(&v->of->trust, &present))
        return 0;
    return mk_fault(r->fault, MK_ETIMEDOUT, "too few members have signed the marker of %s",
                    v->of->label.p);
}

int rotation_request_marker(struct rotation *r, const struct rotation_move *m)
{
    const struct mk_reference *old = &m->change.before->component.reference;
    struct rotation_due due = {old->deployment};
    int rv;

    if (r->is_detached) /* the members have finished, and may have freed it */
        return 0;
    due.effective_ms = rotation_time_ms(r, old) + r->proposal->terms.grace_ms;
    rv = rotation_send_stage(r, &due, /* complete= */ false);
    if (rv == 0)
        rv = rotation_await(r, old, propose_is_marked, NULL);
    return rv != 0 || !m->starts ? rv : rotation_check_winner(r, m);
}
