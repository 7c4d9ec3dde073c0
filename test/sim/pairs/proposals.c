/* proposals.c - makes the changes that are not rotations, as their commands do (pairs.h). */
#include "pairs.h"

#include "host/access_kind.h"
#include "host/host_change.h"
#include "host/later_hosts.h"
#include "host/quorum_kind.h"
#include "host/upgrade/upgrade.h"

struct proposing {
    struct mk_env *loop;
    struct planned *change;
    struct outlook outlook;
    struct mk_proposals_client client;
    struct mk_bytes module; /* that HOME must store once it has the proposal */
};

static struct mk_proposal_record proposals_sign(const struct proposing *p, const char *kind,
                                                enum committee from, struct mk_bytes body)
{
    const struct mk_proposal_header h = {
        .kind = mk_str_of(kind),
        .expires_ms = mk_wall_ms(p->loop) + MK_PROPOSAL_DAY_MS,
        .committees = {&p->outlook.committees[from], COMMITTEES - from},
        .body = body};

    return mk_proposal_sign(&h, p->client.as);
}

static void proposals_start_newcomer(const struct proposing *p, const struct mk_proposal_record *r)
{
    struct mk_env *e =
        hosts_configure(p->change->joins, p->outlook.files[ATLAS], /* founds= */ false);
    const char *hosts = files_contact(p->change->joins);

    for (size_t i = 0; i < p->outlook.hosts.n; i++) {
        if (!mk_peer_eq(&p->outlook.hosts.v[i].peer, &r->header.proposer))
            hosts = TEXT("%s\n%s", coa_contact_text(&p->outlook.hosts.v[i], &scene.arena), hosts);
    }
    files_write(e, SIM_HOST_DIR "/" LATER_HOSTS_FILE, mk_str_of(hosts));
    files_write(e, SIM_HOST_DIR "/" HOST_JOIN_FILE,
                mk_bytes_str(mk_encode_in(&scene.arena, &mk_proposal_record_type, r)));
    hosts_start(p->change->joins);
}

static struct mk_proposal_record proposals_of_hosts(const struct proposing *p)
{
    const struct planned *c = p->change;
    struct host_change body = {mk_str_of(c->joins != NOBODY ? files_contact(c->joins) : "")};

    if (c->leaves != NOBODY)
        body.leaves = (struct mk_opt_peer){true, scene.hosts[c->leaves].peer};
    return host_change_propose(
        &body, (struct mk_proposal_committees){p->outlook.committees, COMMITTEES},
        &scene.hosts[c->joins != NOBODY ? c->joins : HOME], mk_wall_ms(p->loop), &scene.arena);
}

static struct mk_proposal_record proposals_of_access(const struct proposing *p)
{
    struct planned *c = p->change;
    struct mk_access_change body = {.admit = {&c->key.peer, c->kind == ADMIT},
                                    .exclude = {&c->key.peer, c->kind == EXCLUDE},
                                    .next_operator = {c->kind == NEW_OPERATOR, c->key.peer}};
    const struct mk_id *notes = &p->outlook.committees[NOTES].deployment;
    struct mk_proposal_record early;
    struct mk_access_view view;

    while (mk_node_ask_access(p->client.network, &view, p->client.address, notes, REQUEST_MS,
                              &scene.arena, &c->waits) != 0)
        mk_loop_pause(p->loop, 1000);
    body.version = view.version + CHANGES;
    early = access_kind_sign(notes, &body, p->client.as, mk_wall_ms(p->loop), &scene.arena);
    if (mk_proposals_hand(&p->client, NULL, &early, MK_BYTES(NULL, 0), MK_BYTES(NULL, 0),
                          &scene.arena, NULL) == 0)
        pairs_fail("a node takes a change of access that names a future version");
    body.version = view.version;
    return access_kind_sign(notes, &body, p->client.as, mk_wall_ms(p->loop), &scene.arena);
}

/* The second of two upgrades has the higher revision, and may replace either module. */
static struct mk_proposal_record proposals_of_upgrade(struct proposing *p)
{
    struct upgrade_terms terms = {0};
    struct mk_ids history = {0};

    while (history.n == 0) {
        mk_loop_pause(p->loop, 100);
        if (hosts_at(HOME) != NULL)
            history = upgrade_history_read(&hosts_at(HOME)->io, SIM_HOST_CONFIG,
                                           &p->outlook.committees[NOTES].deployment, &scene.arena)
                          .modules;
    }
    terms.replaces = history.v[history.n - 1];
    terms.module = mk_hash(notes_module(CHANGES));
    p->module =
        notes_module(mk_id_eq(&terms.replaces, &terms.module) ? CHANGES : 1 + p->change->index);
    terms.module = mk_hash(p->module);
    return proposals_sign(p, upgrade_kind.name, NOTES,
                          mk_encode_in(&scene.arena, &upgrade_terms_type, &terms));
}

static struct mk_proposal_record proposals_make(struct proposing *p)
{
    const struct planned *c = p->change;

    if (c->joins != NOBODY || c->leaves != NOBODY)
        return proposals_of_hosts(p);
    if (c->kind == RAISE_QUORUM)
        return proposals_sign(p, quorum_kind.name, ATLAS, MK_BYTES(NULL, 0));
    return c->kind == UPGRADE ? proposals_of_upgrade(p) : proposals_of_access(p);
}

static bool proposals_hand(const struct proposing *p, const struct mk_proposal_record *r)
{
    int rv;

    while ((rv = mk_proposals_hand(&p->client, NULL, r, MK_BYTES(NULL, 0), MK_BYTES(NULL, 0),
                                   &scene.arena, &p->change->waits)) == MK_EUNREACHABLE ||
           rv == MK_ETIMEDOUT || hosts_at(HOME) == NULL)
        mk_loop_pause(p->loop, 1000);
    if (rv == 0)
        MUST(upgrade_keep_proposed(&hosts_at(HOME)->io, SIM_HOST_CONFIG, p->module, &scene.fault));
    return rv == 0;
}

bool proposals_await_end(struct mk_env *e, struct planned *c, const struct mk_id *hash)
{
    struct mk_proposals_client client = hosts_client(hosts_connect(e, NULL), HOME);
    struct mk_proposal_view v = {0};

    while (!v.ended) {
        mk_loop_pause(e, 1000);
        if (mk_proposals_show(&client, &v, hash, &scene.arena, &c->waits) == 0)
            mk_fault(&c->waits, 0, "%.*s", (int)v.note.n, v.note.p);
    }
    mk_network_close(client.network);
    return v.state == MK_PROPOSAL_DONE;
}

bool proposals_attempt(struct mk_env *e, struct planned *c)
{
    struct proposing p = {e, c, hosts_look(e), hosts_client(hosts_connect(e, NULL), HOME)};
    const struct mk_proposal_record r = proposals_make(&p);
    const struct mk_id hash = mk_proposal_hash(&r.header);
    bool is_done;

    if (c->joins != NOBODY)
        proposals_start_newcomer(&p, &r);
    is_done = (c->joins != NOBODY || proposals_hand(&p, &r)) && proposals_await_end(e, c, &hash);
    mk_network_close(p.client.network);
    if (is_done && c->kind == ADMIT)
        checks_admitted(e, c);
    return is_done;
}
