/* access_request.c - see access_request.h. */
#include "access_request.h"
#include "confirm.h"
#include "rotate_draft.h"

#include "host/access_kind.h"

#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <string.h>

#define REQUEST_ASK_MS 5000u
#define REQUEST_PAUSE_MS 25u /* at first; it grows while the owners take their time */
#define REQUEST_PAUSE_MAX_MS 2000u

struct requesting {
    const struct access_request *r;
    struct access_target target;
    struct mk_key key;
    const struct mk_key *proposer;
    struct mk_peer admit[MK_ACCESS_KEYS_MAX], exclude[MK_ACCESS_KEYS_MAX];
    struct mk_access_change change;
    struct mk_proposal_record record;
    struct mk_arena arena;
};

/* --- the change ------------------------------------------------------------------------------- */

static int request_read_keys(struct requesting *x, struct mk_access_keys *ret, struct mk_peer *v,
                             const char *const *words, unsigned n_words)
{
    struct mk_fault why = {{0}};
    size_t n = 0;

    if (n_words > MK_ACCESS_KEYS_MAX)
        return complain(STATUS_USAGE, "one change admits or excludes at most %u keys",
                        MK_ACCESS_KEYS_MAX);
    for (unsigned i = 0; i < n_words; i++) {
        struct mk_peer peer;
        size_t at = n;

        if (draft_read_peer(&peer, x->target.known, words[i], &why) != 0)
            return complain_from(STATUS_USAGE, &why, "%s", why.text);
        if (mk_peer_among(&peer, v, n))
            continue;
        for (n++; at > 0 && mk_peer_cmp(&v[at - 1], &peer) > 0; at--)
            v[at] = v[at - 1];
        v[at] = peer;
    }
    *ret = (struct mk_access_keys){v, n};
    return 0;
}

static bool request_writes(const struct requesting *x, const struct mk_peer *peer)
{
    return mk_peer_among(peer, x->target.view.writers.v, x->target.view.writers.n);
}

/* The new operator also takes the old one's place among the writers. */
static int request_plan_operator(struct requesting *x)
{
    const struct mk_opt_peer *old = &x->target.view.present_operator;
    struct mk_access_keys next = {0};
    const int status = request_read_keys(x, &next, x->admit, &x->r->next_operator, 1);

    x->change.next_operator = (struct mk_opt_peer){true, x->admit[0]};
    if (old->some && request_writes(x, &old->v) && !mk_peer_eq(&old->v, x->admit)) {
        x->exclude[0] = old->v;
        x->change.admit = next;
        x->change.exclude = (struct mk_access_keys){x->exclude, 1};
    }
    return status;
}

static int request_plan(struct requesting *x)
{
    const struct access_request *r = x->r;
    struct mk_fault why = {{0}};
    int status;

    x->change.version = x->target.view.version;
    if (r->next_operator != NULL)
        return request_plan_operator(x);
    status = access_target_need_listed(&x->target, r->path);
    if (status == 0)
        status = request_read_keys(x, &x->change.admit, x->admit, r->admit, r->n_admit);
    if (status == 0)
        status = request_read_keys(x, &x->change.exclude, x->exclude, r->exclude, r->n_exclude);
    if (status == 0 && mk_access_change_verify(&x->change, &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    for (size_t i = 0; status == 0 && i < x->change.exclude.n; i++) {
        if (!request_writes(x, &x->exclude[i]))
            complain(STATUS_DONE,
                     "warning: %s is not a writer; unless it was excluded before, check the id",
                     MK_HEX(&x->exclude[i]));
    }
    return status;
}

static bool request_holds(const struct requesting *x)
{
    const struct mk_access_change *c = &x->change;
    bool holds = !c->next_operator.some ||
                 mk_peer_eq(&c->next_operator.v, &x->target.view.present_operator.v);

    for (size_t i = 0; i < c->admit.n; i++)
        holds &= request_writes(x, &c->admit.v[i]);
    for (size_t i = 0; i < c->exclude.n; i++)
        holds &= !request_writes(x, &c->exclude.v[i]);
    return holds;
}

/* The events are those of `rotate`, whose scripts may be given a listed organism. */
static int request_report(const struct requesting *x, const char *event, const char *text)
{
    if (x->r->json)
        print_json(json_pack("{s:s, s:s, s:s}", "event", event, "step", "check", "text", text));
    else if (strcmp(event, "proposed") == 0)
        printf("It is proposed, and nothing changes until a quorum agrees. Each %sowner runs:\n"
               "  coalition host agree NODE %s\n"
               "The nodes then make the change, even if this command has ended.\n",
               x->r->key == NULL ? "other " : "", text);
    else
        puts(text);
    flush_output();
    return 0;
}

static const char *request_summary(struct requesting *x, const char *before)
{
    struct mk_buf text = {0};

    mk_buf_put_str(&text, before);
    access_kind_put_summary(&text, &x->change, x->target.name);
    return mk_arena_keep(&x->arena, &text).p;
}

/* --- the proposal ----------------------------------------------------------------------------- */

static int request_load_key(struct requesting *x)
{
    struct mk_fault why = {{0}};

    x->proposer = x->r->key != NULL ? &x->key : &x->target.owner.key;
    if (x->r->key == NULL && !x->target.is_own)
        return complain(STATUS_USAGE, "give the directory of a node that hosts %s%s",
                        x->target.name,
                        x->r->next_operator == NULL ? ", or the operator's key with --key" : "");
    if (x->r->key != NULL && load_key(&x->key, x->r->key, &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    return 0;
}

static struct mk_proposals_client request_client(const struct requesting *x, size_t member)
{
    return (struct mk_proposals_client){x->target.agent.net, x->target.addresses[member],
                                        x->proposer, REQUEST_ASK_MS};
}

/* An owner also joins another owner's proposal of the same, so that their consent is not split. */
static bool request_matches(struct requesting *x, const struct mk_proposal_view *v)
{
    const struct mk_proposal_header *h = &v->record.header;
    const bool joins = x->r->key == NULL && !x->r->withdraw;
    struct mk_access_change c;

    if (v->ended || access_kind_read(&c, h, &x->arena, NULL) != 0 ||
        c.version > x->change.version ||
        !mk_id_eq(&h->committees.v[0].deployment, &x->target.component.reference.deployment) ||
        !(joins || mk_peer_eq(&h->proposer, &x->proposer->peer)))
        return false;
    c.version = x->change.version;
    return mk_bytes_eq(mk_encode_in(&x->arena, &mk_access_change_type, &c),
                       mk_encode_in(&x->arena, &mk_access_change_type, &x->change));
}

static bool request_find_open(struct requesting *x)
{
    for (size_t member = 0; member < x->target.n_answering; member++) {
        const struct mk_proposals_client client = request_client(x, member);
        struct mk_proposal_views all = {0};
        struct mk_fault ignored;

        mk_proposals_list(&client, &all, &x->arena, &ignored);
        for (size_t i = 0; i < all.n; i++) {
            if (request_matches(x, &all.v[i])) {
                x->record = all.v[i].record;
                return true;
            }
        }
    }
    return false;
}

/* One member could keep it to itself, so it goes to all that answer. *ret_note is what the last of
 * them waits for, or how it has ended. MK_ESTALE: all have ended it without making the change. */
static int request_hand(struct requesting *x, struct mk_fault *ret_note)
{
    size_t taken = 0, failed = 0;
    int rv = 0;

    for (size_t member = 0; member < x->target.n_answering; member++) {
        const struct mk_proposals_client client = request_client(x, member);
        struct mk_arena arena = {0};
        struct mk_proposal_view v;

        rv = mk_proposals_hand(&client, &v, &x->record, (struct mk_bytes){0}, (struct mk_bytes){0},
                               &arena, ret_note);
        taken += rv == 0;
        failed += rv == 0 && mk_proposal_has_failed(v.state);
        if (rv == 0 && v.note.n > 0)
            mk_fault(ret_note, 0, "%.*s", (int)v.note.n, v.note.p);
        else if (rv == 0)
            mk_fault(ret_note, 0, "%u more of the owners must agree", v.missing);
        mk_arena_done(&arena);
    }
    return taken == 0 ? rv : failed == taken ? MK_ESTALE : 0;
}

static int request_wait(struct requesting *x)
{
    const uint64_t deadline =
        deadline_in(x->r->timeout_ms != 0 ? x->r->timeout_ms : MK_PROPOSAL_DAY_MS);
    uint32_t pause_ms = REQUEST_PAUSE_MS;
    struct mk_fault note = {{0}};

    do {
        agent_pause(&x->target.agent, (uint32_t)mk_min(pause_ms, left_until(deadline)));
        pause_ms = (uint32_t)mk_min(pause_ms + pause_ms / 8, REQUEST_PAUSE_MAX_MS);
        if (access_target_read(&x->target, &note) == 0 && request_holds(x))
            return request_report(x, "finished", request_summary(x, "the change is complete: "));
        if (request_hand(x, &note) == MK_ESTALE)
            return complain_from(STATUS_CHECK, &note, "%s", note.text);
    } while (left_until(deadline) > 1);
    return complain_from(STATUS_TIMEOUT, &note,
                         "%s; the proposal stays open, and the same command waits again",
                         note.text);
}

static int request_withdraw(struct requesting *x)
{
    struct mk_fault note = {{0}};
    int rv;

    if (request_holds(x))
        return complain(STATUS_CHECK,
                        "the change is made already; propose the opposite to undo it");
    if (!request_find_open(x))
        return complain(STATUS_CHECK, "this key has no open proposal of that change");
    mk_proposal_sign_update(&x->record, (struct mk_proposal_update){1, .cancels = true},
                            x->proposer);
    rv = request_hand(x, &note);
    if (rv == MK_ESTALE)
        return request_report(x, "finished", "the proposal is withdrawn");
    return complain_from(STATUS_CHECK, &note, "it could not be withdrawn: %s", note.text);
}

static int request_propose(struct requesting *x)
{
    const uint64_t now_ms = mk_wall_ms(x->target.agent.loop);
    struct mk_fault note = {{0}};
    struct mk_id hash;
    int rv;

    if (request_holds(x))
        return request_report(x, "finished",
                              request_summary(x, "the change is complete already: "));
    if (x->r->dry_run)
        return request_report(x, "planned", request_summary(x, "one log entry, without a pause: "));
    if (x->change.next_operator.some) {
        const int status =
            confirm(x->r->yes, "%s.", request_summary(x, "This proposes and agrees to "));

        if (status != 0)
            return status;
    }
    if (!request_find_open(x))
        x->record = access_kind_sign(&x->target.component.reference.deployment, &x->change,
                                     x->proposer, now_ms, &x->arena);
    if (x->r->key == NULL)
        mk_proposal_decide(&x->record, x->proposer, /* agrees= */ true, now_ms, &x->arena);
    rv = request_hand(x, &note);
    if (rv != 0)
        return complain_of(rv, &note);
    hash = mk_proposal_hash(&x->record.header);
    request_report(x, "proposed", MK_HEX(&hash));
    return x->r->detach ? 0 : request_wait(x);
}

int access_request_run(const struct access_request *r)
{
    struct requesting x = {r};
    int status = access_target_open(&x.target, r->path, r->component, r->key, r->timeout_ms);

    if (status == 0)
        status = request_plan(&x);
    if (status == 0)
        status = request_load_key(&x);
    if (status == 0)
        status = r->withdraw ? request_withdraw(&x) : request_propose(&x);
    access_target_close(&x.target);
    mk_key_done(&x.key);
    mk_arena_done(&x.arena);
    return status;
}
