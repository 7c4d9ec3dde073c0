/* hosts.c - the signer's part in a change of its hosts (hosting.h), and its health. */
#include "hosting.h"
#include "signer/driver/driver.h"

#include <internal/findings.h>
#include <internal/hosted.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#define HOSTS_GRACE_MS 5000u /* after a start, for the links and the share file */
#define HOSTS_LEAVER_RULE \
    "It has to deal its share, so it must keep running, and the ACL must admit it as a writer"

/* --- a change of hosts ------------------------------------------------------------------------ */

static size_t hosts_distance(size_t a, size_t b)
{
    return a > b ? a - b : b - a;
}

/* Such a clause is part of the id, so no proposal can admit them later. */
static bool hosts_are_unlisted(const struct mk_acl_composition *acl, struct mk_peers peers)
{
    for (size_t k = 0; k < acl->clauses.n; k++) {
        const struct mk_acl_clause *c = &acl->clauses.v[k];

        for (size_t i = 0; c->tag == mk_acl_clause_PeerList && i < peers.n; i++) {
            if (!mk_peer_among(&peers.v[i], c->u.peer_list.peers.v, c->u.peer_list.peers.n))
                return true;
        }
    }
    return false;
}

/* The id covers committee_size, and no ceremony runs on a roster of another size. */
static int hosts_before(struct mk_buf *out, const struct coa_host_change *c,
                        struct mk_fault *reterr)
{
    const struct signer_content *content = c->organism->content;
    const size_t size = content->committee_size, now = c->next.n + c->leaves.n - c->joins.n;
    const bool needs_leavers =
        c->next.n - c->joins.n < signer_quorum(content->scheme, content->threshold);

    if (content->key.n == 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "these files name the signer without its key, so no share would move; use "
                        "a new handshake, made with `coalition handshake NODE` once all first "
                        "hosts have run and made the key");
    if (hosts_distance(c->next.n, size) > hosts_distance(now, size))
        return mk_fault(reterr, MK_EREFUSED,
                        "this signer has exactly %zu members, or it cannot renew its shares; "
                        "replace a host with `coalition host join --replaces`, choose the other "
                        "committees with --component, or move the key to a committee of another "
                        "size with `coalition signer carry`",
                        size);
    if (needs_leavers && hosts_are_unlisted(&c->organism->config.acl, c->leaves))
        return mk_fault(
            reterr, MK_EREFUSED,
            "too few members stay to reshare the key, and the ACL does not let the "
            "host that leaves deal its share; move the key with `coalition signer carry`");
    if (c->next.n != size)
        mk_buf_printf(out, "The key is reshared only once it has %zu members again.", size);
    else
        mk_buf_printf(out,
                      "The key stays, and is reshared among the %zu hosts, which must all run.%s%s",
                      size, c->joins.n > 0 ? " The new host gets a share." : "",
                      c->leaves.n > 0 ? " The share of the host that leaves no longer fits." : "");
    if (needs_leavers)
        mk_buf_put_str(out, " But that host is needed. " HOSTS_LEAVER_RULE ".");
    return 0;
}

/* Each holder has checked its share against the record's commitments before it signed that. */
static int hosts_after(const struct coa_hosted_member *m, const struct coa_host_change *c,
                       struct mk_fault *reterr)
{
    const struct signer_driver *d = SIGNER_DRIVER_OF(m->driver);
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);
    const struct signer_attempt *a = &d->m->state.attempt;
    const struct signer_holders h = signer_holders_of(d->m, c->next);

    if (r == NULL || c->next.n != d->key->content.committee_size)
        return 0;
    if (signer_needs_leavers(r, c->next))
        return mk_fault(reterr, MK_ESTALE,
                        "the new shares need the host that has left. " HOSTS_LEAVER_RULE);
    if (!signer_same_peers(r->holders, c->next))
        return mk_fault(reterr, MK_ESTALE, "the new shares need all %zu members, and %u take part",
                        c->next.n, a->running ? threshold_count(a->joined) : 0);
    if (d->holder == 0 || !mk_id_eq(&d->vault.selected, &r->transcript) ||
        !signer_vault_durable(&d->vault))
        return mk_fault(reterr, MK_ESTALE, "this host has not replaced its share yet");
    if (threshold_count(h.awake) < r->threshold)
        return mk_fault(reterr, MK_ESTALE, "a signature needs %u holders, and %u are ready",
                        r->threshold, threshold_count(h.awake));
    return 0;
}

/* It erases its share once all new holders have signed their record (carrier.c). */
static int hosts_after_leaving(const struct coa_hosted_member *m, struct mk_fault *reterr)
{
    const struct signer_vault *v = &SIGNER_DRIVER_OF(m->driver)->vault;

    if (signer_vault_durable(v) && v->shares.file.held.n == 0)
        return 0;
    return mk_fault(reterr, MK_ESTALE,
                    "this host keeps its share until it has seen the new ones; keep it running");
}

/* Until the signer has adopted the record, only its twin can start it. */
static bool hosts_successor(const struct coa_hosted_member *m, struct coa_successor *ret)
{
    const struct signer_driver *d = SIGNER_DRIVER_OF(m->driver);
    struct mk_hosted signer;

    if (d->successor.key == NULL)
        return false;
    if (d->handed_over &&
        (!mk_hosted_state(m->node, &signer, &d->successor.deployment) ||
         signer_record_of(SIGNER_MACHINE_OF(signer.machine), SIGNER_CURRENT) == NULL))
        return false;
    *ret = d->successor;
    return true;
}

const struct coa_hosting signer_hosting = {&signer_service, hosts_before, hosts_after,
                                           .successor = hosts_successor,
                                           .after_leaving = hosts_after_leaving};

/* --- health ----------------------------------------------------------------------------------- */

/* Release 0.6.0 replaced a host in the twin alone. */
static void hosts_check_twin(const struct signer_driver *d, struct mk_findings *f,
                             const struct signer_record *r)
{
    const struct mk_roster *own = mk_host_roster(d->host), *twin;
    const struct signer_record *first;
    struct mk_arena a = {0};
    struct mk_hosted state;

    if (!mk_hosted_state(mk_host_node(d->host), &state, &d->m->twin))
        return;
    twin = state.roster;
    first = signer_record_of(SIGNER_MACHINE_OF(state.machine), SIGNER_CURRENT);
    for (size_t i = 0; first != NULL && i < first->holders.n; i++) {
        const struct mk_peer *left = &first->holders.v[i];

        if (mk_roster_has(twin, left) || !mk_roster_has(own, left))
            continue;
        mk_findings_add(
            f, MK_SEVERITY_PROBLEM, "half-replaced",
            mk_arena_printf(&a,
                            "wipe no old host; give its new host a handshake of `coalition "
                            "handshake @`, run `coalition host join HANDSHAKE --replaces %.16s "
                            "--force` there with its --at, --name and --dir, restart it, and agree",
                            MK_HEX(left)),
            "the host %.16s was replaced, but still has its seat and share, and its new host has "
            "none; the key is lost with fewer than %u shares",
            MK_HEX(left), r->threshold);
        break;
    }
    mk_arena_done(&a);
}

static void hosts_check_shares(const struct signer_driver *d, struct mk_findings *f,
                               const struct signer_record *r)
{
    const struct mk_peers roster = mk_host_roster(d->host)->peers;
    const struct signer_holders h = signer_holders_of(d->m, roster);
    struct mk_network *net = mk_host_network(d->host);
    unsigned able = 0;

    THRESHOLD_EACH (i, h.sound)
        able += mk_peer_eq(&r->holders.v[i - 1], mk_host_peer(d->host))
                    ? d->holder != 0
                    : mk_network_reaches(net, &r->holders.v[i - 1]);
    if (able < r->threshold && mk_findings_idle_ms(f, 0) >= HOSTS_GRACE_MS)
        mk_findings_add(f, MK_SEVERITY_PROBLEM, "too-few-shares",
                        "start the hosts that are down, and wipe no former host; `coalition "
                        "signer reshare` replaces a lost share",
                        "it cannot sign: %u running members have a share, and it needs %u", able,
                        r->threshold);
    if (d->booted && d->holder == 0 && d->vault.state != SIGNER_VAULT_OPENING &&
        signer_holder_number(d->m, mk_host_peer(d->host)) != 0 &&
        mk_findings_idle_ms(f, d->m->state.refreshed_ms) >= HOSTS_GRACE_MS)
        mk_findings_add(f, MK_SEVERITY_PROBLEM, "lost-share",
                        "restore its share file, or run `coalition signer reshare @` with the "
                        "operator's --key",
                        "a member has no share, or cannot open it");
    if (h.faulty != 0)
        mk_findings_add(f, MK_SEVERITY_WARNING, "faulty-holder",
                        "replace the member that `coalition signer events @` names",
                        "a holder is at fault, so the shares are not renewed");
    else if (roster.n != d->key->content.committee_size)
        mk_findings_add(f, MK_SEVERITY_WARNING, "wrong-size",
                        "add or remove a host, until it has as many as its `committee_size`",
                        "it has %zu members instead of %u, so the shares are not renewed", roster.n,
                        d->key->content.committee_size);
    else if (!signer_same_peers(r->holders, roster))
        mk_findings_add(f, MK_SEVERITY_WARNING, "not-reshared",
                        "keep all members running, and wipe no former host yet",
                        "the key is not reshared yet, and %u of its %zu members have a share",
                        threshold_count(h.sound), roster.n);
}

void signer_report_health(const struct mk_driver *base, struct mk_findings *f)
{
    const struct signer_driver *d = SIGNER_DRIVER_OF(base);
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);
    const size_t n = mk_host_roster(d->host)->peers.n;

    if (r == NULL && n != d->key->content.committee_size)
        mk_findings_add(f, MK_SEVERITY_PROBLEM, "no-key",
                        "compose it again, with as many hosts as its `committee_size`",
                        "it can make no key: it has %zu members, and its `committee_size` is %u", n,
                        d->key->content.committee_size);
    if (r == NULL || d->key->content.key.n == 0)
        return;
    hosts_check_twin(d, f, r);
    hosts_check_shares(d, f, r);
}
