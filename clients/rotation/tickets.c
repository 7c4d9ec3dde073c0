/* tickets.c - the tickets of a rotation: for the new members, for the operator, and a successor of
 * each old one. They are kept in the folder, so a second run issues none twice. */
#include "rotation/internal.h"

#include <mosaik/issuance.h>
#include <string.h>
#include <mosaik/roster.h>

#define TICKETS_LIFE_S (MK_TICKET_DAYS_MAX * ROTATION_DAY_MS / 1000)
#define TICKETS_SESSION_S 3600u /* of a ticket that only the rotation itself shows */
#define TICKETS_SLACK_S 600u    /* by which a ticket of an earlier run may be shorter */
#define TICKETS_AGAIN_MS 500u

static uint64_t tickets_now_s(const struct rotation *r)
{
    return mk_wall_ms(r->o->loop) / 1000;
}

/** The caller's keys that are on a roster; returns how many. */
static size_t tickets_signers(const struct rotation *r, const struct mk_key *ret[MK_ROSTER_MAX],
                              const struct mk_roster *roster)
{
    const struct rotation_keys *keys = &r->o->issuer_keys;
    size_t n = 0;

    for (size_t i = 0; i < roster->peers.n; i++) {
        for (size_t k = 0; k < keys->n; k++) {
            if (mk_peer_eq(&keys->v[k].peer, &roster->peers.v[i])) {
                ret[n++] = &keys->v[k];
                break;
            }
        }
    }
    return n;
}

bool rotation_signs_offline(const struct rotation *r, const struct rotation_side *side)
{
    const struct mk_key *keys[MK_ROSTER_MAX];

    return tickets_signers(r, keys, &side->issuer.roster) >=
           mk_trust_quorum(&side->issuer.trust, &side->issuer.roster);
}

static int tickets_sign(struct rotation *r, struct mk_buf *out, const struct mk_roster *roster,
                        struct mk_claims c)
{
    struct mk_peer_signature shares[MK_ROSTER_MAX];
    const struct mk_key *keys[MK_ROSTER_MAX];
    size_t n = tickets_signers(r, keys, roster);
    struct mk_buf claims = {0};
    int rv;

    mk_entropy(r->o->loop, c.jti, sizeof c.jti);
    mk_claims_format(&c, &claims);
    for (size_t i = 0; i < n; i++) {
        shares[i].peer = keys[i]->peer;
        mk_ticket_sign(keys[i], &c.iss, roster->epoch, mk_buf_bytes(&claims), &shares[i].signature);
    }
    rv = mk_ticket_build(out, &c.iss, roster->epoch, mk_buf_bytes(&claims), shares, n, r->fault);
    mk_buf_done(&claims);
    return rv;
}

static int tickets_request(struct rotation *r, struct mk_buf *out, const struct mk_claims *c)
{
    const struct mk_ticket_request request = {c->iss,   c->aud,          {true, c->sub}, c->read,
                                              c->write, c->exp - c->iat, c->surfaces};
    int rv = mk_issuer_request_wait(r->o->network, out, &request, r->o->timeout_ms, r->fault);

    return rotation_blame(r, rv, "the issuer gives no ticket (offline signers need --issuer-key)");
}

/** Does a ticket give what is wanted, for long enough? */
static bool tickets_suffices(struct mk_bytes ticket, const struct mk_claims *wanted)
{
    struct mk_claims c;

    return mk_ticket_claims(&c, ticket) && mk_id_eq(&c.iss, &wanted->iss) &&
           c.read >= wanted->read && c.write >= wanted->write &&
           (c.read || wanted->surfaces[0] == '\0' || strcmp(c.surfaces, wanted->surfaces) == 0) &&
           c.exp + TICKETS_SLACK_S >= wanted->exp;
}

/** The ticket with c's bearer, audience, scope and end: from the folder, or a new one. */
static int tickets_get(struct rotation *r, struct mk_bytes *ret, const struct rotation_side *issuer,
                       struct mk_claims c)
{
    const char *path = NULL;
    struct mk_buf ticket = {0};
    int rv;

    c.iss = issuer->ids.tickets_root;
    c.iat = c.nbf = tickets_now_s(r);
    if (r->o->folder != NULL)
        path = rotation_ticket_path(&r->arena, r->o->folder, &c.sub, &c.aud);
    if (path != NULL && rotation_read(r->o->loop, ret, path, &r->arena, NULL) == 0 &&
        tickets_suffices(*ret, &c))
        return 0;
    rv = rotation_signs_offline(r, issuer) ? tickets_sign(r, &ticket, &issuer->issuer.roster, c)
                                           : tickets_request(r, &ticket, &c);
    *ret = mk_arena_keep_bytes(&r->arena, &ticket);
    return rv != 0 || path == NULL
               ? rv
               : mk_files_write(r->o->loop, path, MK_FILES_SPARE_SECRETS, *ret, r->fault);
}

static struct mk_claims tickets_full(const struct rotation *r, const struct mk_peer *bearer,
                                     const struct mk_reference *to, uint64_t life_s)
{
    return (struct mk_claims){.sub = *bearer,
                              .aud = to->stable_id,
                              .read = true,
                              .write = true,
                              .exp = tickets_now_s(r) + life_s};
}

int rotation_show_ticket(struct rotation *r, const struct mk_reference *to)
{
    const struct rotation_side *issuer =
        rotation_gates(r->old_home, to) ? r->old_home : r->new_home;
    bool needed = rotation_gates(issuer, to) && r->n_tickets < MK_WALLET_MAX;
    struct mk_claims c;
    int rv;

    for (size_t i = 0; i < r->n_tickets; i++)
        needed &= !(mk_ticket_claims(&c, r->tickets[i]) && mk_id_eq(&c.aud, &to->stable_id));
    if (!needed)
        return 0;
    c = tickets_full(r, mk_network_peer(r->o->network), to, TICKETS_SESSION_S);
    rv = tickets_get(r, &r->tickets[r->n_tickets], issuer, c);
    return rv != 0 ? rv : mk_network_renew(r->o->network, r->tickets, r->n_tickets + 1, r->fault);
}

/* --- the old tickets -------------------------------------------------------------------------- */

/* A bearer with a revoked ticket gets no new one, just as when it asks a signer. */
static bool tickets_is_barred(const struct mk_issued_list *list, const struct mk_peer *bearer)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->v[i].revoked && mk_peer_eq(&list->v[i].sub, bearer))
            return true;
    }
    return false;
}

static int tickets_of_signers(struct rotation *r, struct mk_buf *claims)
{
    struct mk_issued_list list = {0};
    int rv = mk_issuer_list_wait(r->o->network, &list, &r->before.ids.tickets_root,
                                 r->o->timeout_ms, &r->arena, r->fault);

    for (size_t i = 0; i < list.n; i++) {
        const struct mk_issued *t = &list.v[i];
        struct mk_claims c = {
            .sub = t->sub, .aud = t->aud, .read = t->read, .write = t->write, .exp = t->exp};

        /* No record lists surfaces, so only the ticket itself can give such a scope again. */
        if ((t->read || t->write) && !tickets_is_barred(&list, &t->sub))
            mk_buf_put(claims, &c, sizeof c);
    }
    return rotation_blame(
        r, rv, "the old issuer does not list its tickets (offline signers need --issuer-key)");
}

static int tickets_of_file(struct rotation *r, struct mk_buf *claims, const char *path)
{
    struct mk_issuers *issuers = mk_issuer_book_issuers(mk_network_issuers(r->o->network));
    struct mk_claims c, checked;
    struct mk_bytes ticket;

    if (rotation_read(r->o->loop, &ticket, path, &r->arena, r->fault) != 0)
        return MK_EINVALID;
    if (!mk_ticket_claims(&c, ticket))
        return mk_fault(r->fault, MK_EINVALID, "%s is not a ticket", path);
    mk_buf_put(claims, &c, sizeof c);
    return rotation_blame(r,
                          mk_ticket_check(&checked, ticket, issuers, &r->before.ids.tickets_root,
                                          &c.aud, &c.sub, MK_SCOPE_HOST, mk_wall_ms(r->o->loop),
                                          r->fault),
                          path);
}

/** Appends a struct mk_claims for each ticket of the old root that gets a successor. */
static int tickets_gather(struct rotation *r, struct mk_buf *claims)
{
    int rv = 0;

    if (!r->republishes || !r->before.issuer.has_version0 || !r->after.issuer.has_version0)
        return 0;
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m->ends && r->o->reissue != NULL && *r->o->reissue != NULL)
            rv = rotation_gossip(r, &m->change.before->component.reference); /* for revocations */
    }
    for (const char *const *path = r->o->reissue; rv == 0 && path != NULL && *path != NULL; path++)
        rv = tickets_of_file(r, claims, *path);
    return rv != 0 || rotation_signs_offline(r, &r->before) ? rv : tickets_of_signers(r, claims);
}

int rotation_check_tickets(struct rotation *r)
{
    struct mk_buf claims = {0};
    int rv = tickets_gather(r, &claims);

    mk_buf_done(&claims);
    return rv;
}

/** The same rights until the same time. A ticket for a module is for that module's successor. */
static int tickets_reissue(struct rotation *r, struct mk_claims c)
{
    struct mk_bytes ticket;

    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        if (mk_id_eq(&c.aud, &r->before.ids.modules[kind].module_root))
            c.aud = r->after.ids.modules[kind].module_root;
    }
    return c.exp > tickets_now_s(r) + 1 ? tickets_get(r, &ticket, &r->after, c) : 0;
}

/* --- the step --------------------------------------------------------------------------------- */

static int tickets_start_signers(struct rotation *r)
{
    struct mk_issued_list none;
    uint64_t deadline;
    int rv = rotation_deliver(r, rotation_stage_Signing);

    if (rv != 0)
        return rv;
    deadline = mk_now(r->o->loop) + r->o->timeout_ms * MK_MS;
    while (mk_issuer_list_wait(r->o->network, &none, &r->after.ids.tickets_root, r->o->timeout_ms,
                               &r->arena, r->fault) != 0) {
        if (mk_now(r->o->loop) >= deadline)
            return rotation_blame(
                r, MK_ETIMEDOUT,
                "the new signers do not run yet; is the folder in their `releases`?");
        rotation_pause(r, TICKETS_AGAIN_MS);
    }
    return 0;
}

/** For its members and for the operator. */
static int tickets_equip(struct rotation *r, const struct mk_reference *to)
{
    const struct mk_peers *peers = &to->roster.peers;
    struct mk_bytes ticket;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i <= peers->n; i++) {
        const struct mk_peer *bearer = i < peers->n ? &peers->v[i] : mk_network_peer(r->o->network);

        rv = tickets_get(r, &ticket, r->new_home, tickets_full(r, bearer, to, TICKETS_LIFE_S));
    }
    return rv;
}

int rotation_issue_tickets(struct rotation *r)
{
    struct mk_buf old = {0};
    int rv;

    if (!rotation_signs_offline(r, r->new_home) &&
        rotation_key(r, &r->new_home->issuer.operator_) == NULL) {
        rotation_note(r, "the issuer is another operator's; members without a ticket must ask it");
        return 0;
    }
    rv = rotation_starts_signers(r) ? tickets_start_signers(r) : 0;
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m->starts && rotation_gates(r->new_home, &m->change.after->component.reference))
            rv = tickets_equip(r, &m->change.after->component.reference);
        if (rotation_keeps_old_root(r, m))
            rotation_note(r,
                          "%s still requires tickets of the old root, so keep the old signers "
                          "running; after this rotation, its operator writes the root %s into its "
                          "`acl`, and rotates it",
                          m->change.after->ref.role.p, MK_HEX(&r->after.ids.tickets_root));
    }
    if (rv == 0)
        rv = tickets_gather(r, &old);
    for (size_t at = 0; rv == 0 && at < old.n; at += sizeof(struct mk_claims))
        rv = tickets_reissue(r, *(const struct mk_claims *)(const void *)(old.p + at));
    if (rv == 0 && old.n > 0)
        rotation_note(r, "old tickets issued again: %zu; hand each bearer its folder of %s",
                      old.n / sizeof(struct mk_claims), rotation_path(r, "tickets"));
    mk_buf_done(&old);
    return rv;
}
