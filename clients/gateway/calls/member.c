/* member.c - see member.h. */
#include "gateway/calls/member.h"
#include "gateway/calls/call.h"
#include "gateway/calls/key_changes.h"
#include "gateway/calls/log.h"
#include "gateway/calls/member_list.h"
#include "gateway/calls/tickets.h"
#include "gateway/directory/autostart.h"
#include "gateway/directory/roots.h"
#include "membership/advice.h"
#include "membership/membership.h"
#include "membership/roles.h"

#include <string.h>

#define ASK_MS 60000u
#define FRESH_MS 2000u /* for which an answer of the issuer counts as current */
#define SKEW_S 30u     /* by which verifiers accept a ticket early */
#define REASON_CHARACTERS 200u
#define EXPIRED "the tickets have run out, and the society's hosts do not renew them"

/* A call's wait for the issuer. */
struct member_inquiry {
    uint64_t since_ms; /* wall time; 0: it has not begun */
    uint64_t until_ms; /* the age of the call at which it gives up */
};

struct member_state {
    struct member_inquiry renewal, refusal, role, shown, standing;
    bool refused; /* by an ACL, and the issuer has yet to say why */
    bool retried;
};
DOOR_CALL_STATE(member_state, NULL)

struct door_member {
    struct membership_renewer renewer;
    struct door *door;
};

static void member_asked_cb(struct membership_renewer *r)
{
    struct door *d = mk_container_of(r, struct door_member, renewer)->door;
    struct mk_arena a = {0};
    char why[MK_FAULT_MAX];

    door_log_trouble(d, mk_files_join(&a, d->home.path, MK_STR(MEMBERSHIP_STATE)),
                     r->m.state.status.standing != membership_standing_Member
                         ? membership_explain(&r->m, why)
                     : r->call.status != 0 ? "the tickets could not be renewed; it tries again"
                                           : NULL);
    mk_arena_done(&a);
    if (!r->reached) /* the owner may have stored a missing certificate meanwhile */
        door_roots_recall(d->loop, d->home.path, NULL);
    membership_charter_introduce(r->m.charter, d->net, r->m.state.nearby, NULL);
    door_tickets_renew(d, NULL);
    door_wake(d);
}

int door_member_open(struct door *d, struct mk_fault *reterr)
{
    struct membership m = {0};
    const int rv = membership_read(&m, d->loop, d->home.path, reterr);

    if (rv != 0)
        return rv == MK_ENOTFOUND ? 0 : rv;
    if (!mk_id_eq(&m.charter->ids.coalition_id, &d->catalog.fingerprint)) {
        membership_done(&m); /* the door serves another coalition */
        return 0;
    }
    door_autostart_resume(d->loop, &d->catalog.fingerprint);
    d->member = mk_alloc(sizeof *d->member);
    *d->member =
        (struct door_member){{m, d->net, ASK_MS, .asked = member_asked_cb, .key = &d->key}, d};
    membership_renewer_poll(&d->member->renewer, 0);
    return 0;
}

const struct membership *door_membership(const struct door *d)
{
    return d->member != NULL ? &d->member->renewer.m : NULL;
}

void door_member_close(struct door *d)
{
    if (d->member != NULL)
        membership_renewer_done(&d->member->renewer);
    mk_free(d->member);
    door_member_list_close(d);
    door_keys_close(d);
}

static void member_chore_step(struct door_call *c)
{
    if (c->door->member != NULL)
        membership_renewer_poll(&c->door->member->renewer, 0);
}

const struct door_tool door_member_chore = {"renew_tickets", member_chore_step};

/* Has the issuer been asked since this call first wanted to know? If it is silent, the call goes on
 * in time to say so. */
static bool member_has_asked(struct door_call *c, struct member_inquiry *q)
{
    struct membership_renewer *r = &c->door->member->renewer;

    if (q->since_ms == 0) {
        q->since_ms = mk_wall_ms(c->door->loop);
        q->until_ms = mk_min(c->elapsed_ms + c->door->timeout_ms * 3ull / 4, c->limit_ms);
    }
    membership_renewer_poll(r, q->since_ms);
    return r->answered_ms >= q->since_ms || !door_before(c, q->until_ms);
}

static bool member_fail(struct door_call *c)
{
    const struct membership *m = &c->door->member->renewer.m;
    const struct mk_str reason = m->state.status.reason;
    char why[MK_FAULT_MAX];
    json_t *error, *said;

    door_fail(c, "refused", "%s", membership_explain(m, why));
    door_blame(c, MK_CAUSE_NOT_ADMITTED);
    error = json_object_get(c->result, "error");
    json_object_set_new(error, "next", json_string("Stop, and tell your owner."));
    if (reason.n > 0) {
        said = json_stringn(reason.p, reason.n);
        json_object_set_new(error, "untrusted", door_shown(said, REASON_CHARACTERS, ""));
        json_decref(said);
    }
    return false;
}

static bool member_is_in(const struct door *d)
{
    return d->member->renewer.m.state.status.standing == membership_standing_Member;
}

const char *door_member_obstacle(const struct door *d, char why[MK_FAULT_MAX])
{
    return d->member == NULL || member_is_in(d) ? NULL
                                                : membership_explain(&d->member->renewer.m, why);
}

static bool member_has_tickets(const struct door *d)
{
    return mk_wall_ms(d->loop) / 1000 < d->member->renewer.m.exp;
}

/* Tickets from the future were issued under a clock that may have been corrected since. */
static bool member_should_renew(const struct door *d)
{
    const struct membership_renewer *r = &d->member->renewer;

    return !member_has_tickets(d) ||
           (mk_wall_ms(d->loop) / 1000 + SKEW_S < r->m.iat && (r->reached || r->answered_ms == 0));
}

bool door_member_has_renewed(struct door_call *c)
{
    const struct door *d = c->door;

    return d->member == NULL || !member_is_in(d) || !member_should_renew(d) ||
           member_has_asked(c, &member_state(c)->renewal);
}

bool door_member_has_confirmed(struct door_call *c)
{
    struct membership_renewer *r = c->door->member != NULL ? &c->door->member->renewer : NULL;
    struct member_inquiry *q = &member_state(c)->standing;

    if (r == NULL)
        return true;
    if (q->since_ms == 0)
        q->since_ms = mk_wall_ms(c->door->loop) - (r->reached ? FRESH_MS : 0);
    membership_renewer_poll(r, q->since_ms);
    if (r->answered_ms < q->since_ms)
        return false;
    return r->reached || !member_is_in(c->door) ||
           door_fail(c, "unreachable", "the society's hosts do not answer");
}

const char *door_member_expiry(const struct door *d)
{
    return d->member != NULL && !member_has_tickets(d) ? EXPIRED : NULL;
}

/* The reason can quote the other side, so it goes under `untrusted`. */
bool door_member_explain_outage(struct door_call *c)
{
    const struct membership *m = door_membership(c->door);
    json_t *error = json_object_get(c->result, "error"), *said;
    json_t *silent = json_array();
    struct mk_buf text = {0};
    char why[MK_FAULT_MAX];

    for (size_t i = 0; m != NULL && i < m->charter->coalition.peers.n; i++) {
        const struct coa_contact *host = &m->charter->coalition.peers.v[i];
        const char *place = strchr(host->address.p, '@') + 1;

        mk_network_why_not(c->door->net, &host->peer, why);
        if (why[0] == '\0')
            continue;
        mk_buf_printf(&text, "%sno connection to %s: %s", text.n > 0 ? "; " : "", place, why);
        json_array_append_new(silent, json_string(place));
    }
    if (text.n > 0)
        json_object_set(error, "silent_hosts", silent);
    json_decref(silent);
    if (text.n == 0)
        return false;
    if (web_has(error, "untrusted"))
        mk_buf_printf(&text, "; %s", web_get_text(error, "untrusted"));
    said = web_json_string(&text);
    json_object_set_new(error, "untrusted", door_shown(said, MK_FAULT_MAX, ""));
    json_decref(said);
    door_advise(
        c, "Call again later. If it lasts, tell your owner the reason under `untrusted`, and these "
           "steps. If the host has moved or was replaced, " MEMBERSHIP_ADVICE_FOLLOW(
               "AGENT_DIR") ". "
                            "Otherwise run `coalition doctor AGENT_DIR`: a host may be down, or "
                            "this machine may need "
                            "another proxy or certificate.");
    return false;
}

/* A reader may have been given another role since its last renewal. New tickets travel beside the
 * commands, so one more round trip keeps the first command from overtaking them. */
static bool member_has_checked_role(struct door_call *c)
{
    struct member_state *s = member_state(c);
    const struct membership *m = &c->door->member->renewer.m;

    if (c->tool->target == NULL || !member_has_tickets(c->door) ||
        (m->may_write && s->role.since_ms == 0))
        return true;
    return member_has_asked(c, &s->role) && (!m->may_write || member_has_asked(c, &s->shown));
}

bool door_need_membership(struct door_call *c)
{
    struct door *d = c->door;

    if (d->member != NULL && member_is_in(d) && !member_has_checked_role(c))
        return false;
    if (d->member == NULL || (member_is_in(d) && !member_should_renew(d))) {
        member_state(c)->renewal.since_ms = 0;
        return true;
    }
    if (!member_has_asked(c, &member_state(c)->renewal))
        return false;
    if (!member_is_in(d))
        return member_fail(c);
    /* If the issuer finds them good, this machine's clock is wrong. */
    return member_has_tickets(d) ||
           (d->member->renewer.answered_ms >= member_state(c)->renewal.since_ms &&
            d->member->renewer.reached) ||
           door_fail(c, "unreachable", EXPIRED) || door_member_explain_outage(c);
}

bool door_member_fail_as_reader(struct door_call *c)
{
    const struct membership *m = door_membership(c->door);

    if (m == NULL)
        return false;
    door_fail(c, "refused",
              "this agent is a reader of the society: it can read, but change nothing");
    door_blame(c, MK_CAUSE_READ_ONLY);
    door_advise(
        c, mk_arena_printf(&c->arena,
                           "Do not retry. If you need to write, your owner can ask an admin to run "
                           "`coalition society role DIR %.*s member`.",
                           (int)m->state.name.n, m->state.name.p));
    return true;
}

void door_member_note_refusal(struct door_call *c)
{
    if (c->door->member != NULL)
        member_state(c)->refused = true;
}

bool door_member_may_answer(struct door_call *c)
{
    if (c->request == NULL || !member_state(c)->refused)
        return true;
    if (!member_has_asked(c, &member_state(c)->refusal))
        return false;
    member_state(c)->refused = false;
    if (!member_is_in(c->door)) {
        member_fail(c);
        return true;
    }
    if (c->sent || c->record != NULL || member_state(c)->retried)
        return true;
    member_state(c)->retried = true;
    json_decref(c->result);
    c->result = NULL;
    c->queried = false;
    mk_later(c->door->loop, &c->task);
    return false;
}
