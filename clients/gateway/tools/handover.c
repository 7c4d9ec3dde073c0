/* handover.c - see handover.h. */
#include "gateway/tools/handover.h"
#include "gateway/calls/tickets.h"

#include <internal/transfer.h>
#include <mosaik/redeploy.h>
#include <mosaik/standing.h>

#define ISSUER_REASON_CHARACTERS 300u

struct handover_state {
    struct mk_transfer_call *call;
};

static void handover_state_done(void *arg)
{
    const struct handover_state *s = arg;

    mk_transfer_free(s->call);
}

DOOR_CALL_STATE(handover_state, handover_state_done)

void door_handover_floor(struct door_call *c)
{
    const struct door_catalog *catalog = &c->door->catalog;
    const struct mk_acl_composition *acl = &c->door->home.component->organism->config.acl;
    json_t *floors = json_array();

    for (size_t i = 0; i < acl->clauses.n; i++) {
        const struct mk_clause_reputation *clause = &acl->clauses.v[i].u.reputation_floor;
        const struct door_surface *scores;
        struct mk_id id;

        if (acl->clauses.v[i].tag != mk_acl_clause_ReputationFloor)
            continue;
        id = mk_surface_id(&mk_scores_spec, &clause->organism);
        scores = door_surface_of(catalog, &id);
        json_array_append_new(floors, json_pack("{s:s*,s:i}", "surface",
                                                scores != NULL ? scores->name : NULL, "floor_bps",
                                                (int)clause->floor_bps));
    }
    c->result = json_pack("{s:o}", "floors", floors);
}

/* Does its ACL, where that is known, require something else that a new key lacks? */
static bool handover_needs_more(const struct door_component *k)
{
    for (size_t i = 0; k != NULL && k->organism != NULL && i < k->organism->config.acl.clauses.n;
         i++) {
        const uint32_t tag = k->organism->config.acl.clauses.v[i].tag;

        if (tag == mk_acl_clause_PeerList || tag == mk_acl_clause_Listed ||
            tag == mk_acl_clause_InMap || tag == mk_acl_clause_RequireJwt ||
            tag == mk_acl_clause_ReputationFloor || tag == mk_acl_clause_MarketSettlement)
            return true;
    }
    return false;
}

static json_t *handover_describe(const struct door *d, struct mk_bytes ticket)
{
    const struct door_component *k;
    struct mk_claims claims;

    if (!mk_ticket_claims(&claims, ticket))
        return json_pack("{s:o}", "ticket", web_json_hex(ticket));
    k = door_component_of(&d->catalog, &claims.aud);
    return json_pack("{s:o,s:s,s:s*,s:b,s:I,s:I,s:I}", "ticket", web_json_hex(ticket), "root",
                     MK_HEX(&claims.iss), "component", k != NULL ? k->name : NULL, "needs_more",
                     handover_needs_more(k), "iat", (json_int_t)claims.iat, "exp",
                     (json_int_t)claims.exp, "renew_s", (json_int_t)mk_ticket_renewal_s(&claims));
}

void door_handover_tickets(struct door_call *c)
{
    struct mk_bytes shown[MK_TICKETS_MAX];
    const size_t n = door_tickets_list(c->door, shown, &c->arena);
    json_t *tickets = json_array();

    for (size_t i = 0; i < n; i++)
        json_array_append_new(tickets, handover_describe(c->door, shown[i]));
    c->result = json_pack("{s:o}", "tickets", tickets);
}

void door_handover_issuer(struct door_call *c)
{
    const char *path = web_get_text(c->arguments, "file");
    struct coa_loader *loader = &c->door->catalog.files.base.loader;
    struct coa_coalition_file file;
    struct coa_coalition_ids ids;
    struct mk_fault fault;
    int rv = coa_file_open(&file, path, loader, &fault);

    if (rv != 0) {
        door_fail(c, "argument", "%s", fault.text);
        return;
    }
    coa_coalition_derive(&file.config, &ids, NULL);
    if (file.config.ticket_issuer == NULL || file.issuer.committee.n == 0)
        rv = mk_fault(&fault, MK_EINVALID, "%s: it has no ticket issuer with a committee", path);
    if (rv == 0)
        rv = coa_know_issuers(&file, &ids, mk_network_issuers(c->door->net), &fault);
    for (size_t i = 0; rv == 0 && i < file.issuer.committee.n; i++)
        mk_network_hint(c->door->net, file.issuer.committee.v[i].address, NULL);
    if (rv == 0)
        c->result = json_pack("{s:s}", "root", MK_HEX(&ids.tickets_root));
    else
        door_fail(c, "argument", "%s", fault.text);
    coa_coalition_file_done(&file);
}

/* Empty if it is absent or not hex. */
static struct mk_bytes handover_bytes(struct door_call *c, const char *key)
{
    struct mk_bytes bytes = {0};

    (void)web_unhex(&bytes, web_get_str(c->arguments, key), &c->arena);
    return bytes;
}

void door_handover_offer(struct door_call *c)
{
    struct mk_host *host = c->door->home.component->hosted->host;
    const struct mk_id root = web_get_id(c->arguments, "root");
    struct mk_buf offer = {0};
    struct mk_fault fault;
    struct mk_peer to;

    if (host == NULL || mk_host_marker(host).n == 0) { /* after a start it is read from the log */
        door_fail(c, "unreachable", "an agent passes its tickets on only after its marker");
    } else if (mk_peer_unhex(&to, web_get_str(c->arguments, "to")) != 0) {
        door_fail(c, "argument", "to: a peer id");
    } else if (mk_transfer_offer(c->door->net, &offer, &root, handover_bytes(c, "certificate"), &to,
                                 &fault) != 0) {
        door_fail(c, "argument", "certificate: %s", fault.text);
    } else {
        c->result = json_pack("{s:o}", "offer", web_json_hex(mk_buf_bytes(&offer)));
    }
    mk_buf_done(&offer);
}

/* The reason can quote a signer, so it goes under `untrusted`. */
static void handover_fail(struct door_call *c, int err, const struct mk_fault *fault)
{
    struct mk_buf text = {0};
    json_t *said;

    mk_buf_put_str(&text, fault->text);
    said = web_json_string(&text);
    if (err == MK_EUNREACHABLE || err == MK_ENOMAJORITY)
        door_fail(c, "unreachable", "the issuer does not answer");
    else
        door_fail(c, "refused", "the issuer refuses");
    json_object_set_new(json_object_get(c->result, "error"), "untrusted",
                        door_shown(said, ISSUER_REASON_CHARACTERS, ""));
    json_decref(said);
}

void door_handover_ask(struct door_call *c)
{
    const struct mk_transfer_request r = {
        .root = web_get_id(c->arguments, "root"),
        .offer = handover_bytes(c, "offer"),
        .certificate = handover_bytes(c, "certificate"),
        .ticket = handover_bytes(c, "ticket"),
        .renew = json_is_true(json_object_get(c->arguments, "renew")),
        .check = json_is_true(json_object_get(c->arguments, "check")),
        .timeout_ms = c->door->timeout_ms / 4 * 3, /* so that the answer can say why it failed */
        .cb = door_wake,
        .arg = c->door};
    struct handover_state *s = handover_state(c);
    struct mk_buf out = {0};
    struct mk_fault fault;
    int rv = s->call == NULL ? mk_transfer_ask(c->door->net, &s->call, &r, &fault) : 0;

    if (rv == 0 && !mk_transfer_is_done(s->call))
        return;
    if (rv == 0)
        rv = mk_transfer_result(s->call, &out, &fault);
    if (rv != 0)
        handover_fail(c, rv, &fault);
    else if (r.offer.n > 0)
        c->result = json_pack("{s:o}", "certificate", web_json_hex(mk_buf_bytes(&out)));
    else
        c->result = r.check ? json_object() : handover_describe(c->door, mk_buf_bytes(&out));
    mk_buf_done(&out);
}
