/* seats.c - the rosters of a society's committees follow the founder's list of hosts.
 *
 * Up to three hosts the operator's key changes them, one host at a time, and then has them take
 * trust = "majority". From there on the founder can only propose: each other host signs a roster if
 * its owner has agreed to that host's coming or going, and sends the signature with its renewal. */
#include "internal.h"
#include "web/json.h"

#include <stdlib.h>
#include <string.h>

#define HEARD_NS (10 * MK_S) /* a host that asked so recently is running */
#define PROPOSE_MS 3000u

/* --- another host ----------------------------------------------------------------------------- */

const char *society_consent_path(struct mk_arena *a, const char *folder, const struct mk_peer *peer,
                                 bool seat)
{
    return mk_arena_printf(a, "%s/consent/%s-%s", folder, seat ? "add" : "remove", MK_HEX(peer));
}

static const struct membership_host *seats_host(const struct membership_hosts *hosts,
                                                const struct mk_peer *peer)
{
    for (size_t i = 0; i < hosts->n; i++) {
        if (mk_peer_eq(&hosts->v[i].peer, peer))
            return &hosts->v[i];
    }
    return NULL;
}

/* Has the owner agreed for each peer of `in` that `out` lacks? Else it is asked, in `ask`. */
static bool seats_agreed(struct society_node *s, struct mk_buf *ask, const struct mk_roster *in,
                         const struct mk_roster *out, bool seat)
{
    for (const struct mk_peer *p = in->peers.v; p < in->peers.v + in->peers.n; p++) {
        const struct membership_host *h = seats_host(&s->renewer.m.state.status.hosts, p);
        const char *line;

        if (mk_roster_has(out, p) ||
            door_path_exists(society_consent_path(&s->seats_arena, s->o.folder, p, seat)))
            continue;
        if (h == NULL)
            return false;
        line = mk_arena_printf(&s->seats_arena,
                               "The founder proposes that %.*s %s. To agree:\n"
                               "  coalition society %s %s %s%.*s%s\n",
                               SOCIETY_STR(h->name), seat ? "gets a seat" : "loses its seat",
                               seat ? "add-host" : "remove",
                               society_quote(&s->seats_arena, s->o.folder), seat ? "--name " : "",
                               SOCIETY_STR(h->name), seat ? "" : " --host");
        if (strstr(mk_buf_text(ask), line) == NULL)
            mk_buf_put_str(ask, line);
        return false;
    }
    return true;
}

/* Consent is for one change, so a host that lost its seat does not get it back by an old one. */
static void seats_spend_consents(struct society_node *s)
{
    const struct membership_hosts *hosts = &s->renewer.m.state.status.hosts;

    for (const struct membership_host *h = hosts->v; h < hosts->v + hosts->n; h++) {
        if (h->seated && h->wanted)
            mk_files_remove(s->o.loop,
                            society_consent_path(&s->seats_arena, s->o.folder, &h->peer, true), 0);
    }
}

/* The next roster names the hash of the present one, so a signature over a false `present` is of no
 * use. */
void society_seats_sign(struct society_node *s, const struct membership_proposals *proposals)
{
    struct membership_consent *v;
    struct mk_buf ask = {0};
    struct mk_id told;
    size_t n = 0;

    mk_arena_done(&s->seats_arena);
    seats_spend_consents(s);
    v = mk_arena_take(&s->seats_arena, (proposals->n + 1) * sizeof *v);
    for (size_t i = 0; i < proposals->n; i++) {
        const struct membership_proposal *p = &proposals->v[i];
        const struct mk_id present = mk_roster_id(&p->present);
        struct mk_buf message = {0};

        if (!mk_id_eq(&present, &p->next.previous) ||
            !mk_roster_has(&p->present, &s->o.key->peer) ||
            !seats_agreed(s, &ask, &p->next, &p->present, true) ||
            !seats_agreed(s, &ask, &p->present, &p->next, false))
            continue;
        mk_proposal_message(&message, &p->next);
        v[n].roster = mk_roster_id(&p->next);
        mk_sign(s->o.key, mk_buf_bytes(&message), &v[n++].signature);
        mk_buf_done(&message);
    }
    s->renewer.consents = (struct membership_consents){v, n};
    told = mk_hash(mk_buf_bytes(&ask));
    if (!mk_id_eq(&told, &s->told))
        mk_buf_put(&s->news, ask.p, ask.n);
    s->told = told;
    mk_buf_done(&ask);
}

/* --- what the founder knows ------------------------------------------------------------------- */

/* That host's entry, else the one that was heard longest ago. */
static struct society_heard *seats_heard(struct society_node *s, const struct mk_peer *host)
{
    struct society_heard *oldest = s->heard;

    for (struct society_heard *h = s->heard; h < s->heard + MK_COUNT(s->heard); h++) {
        if (mk_peer_eq(&h->peer, host))
            return h;
        if (h->at_ns < oldest->at_ns)
            oldest = h;
    }
    return oldest;
}

void society_seats_hear(struct society_node *s, const struct mk_peer *host,
                        const struct membership_consents *consents)
{
    struct society_heard *h = seats_heard(s, host);

    mk_arena_done(&h->arena);
    *h = (struct society_heard){*host, mk_now(s->o.loop)};
    mk_datum_copy(&h->consents, &membership_consents_type, consents, &h->arena);
}

static bool seats_is_running(struct society_node *s, const struct mk_peer *host)
{
    const struct society_heard *h = seats_heard(s, host);

    return mk_peer_eq(&h->peer, host) && mk_now(s->o.loop) - h->at_ns < HEARD_NS;
}

struct committee {
    struct mk_roster roster;
    struct mk_trust trust;
    bool settled;
};

static bool seats_read_committee(struct committee *ret, const json_t *components,
                                 const struct coa_organism_file *f, struct mk_arena *a)
{
    struct mk_peer *peers = mk_arena_take(a, MK_ROSTER_MAX * sizeof *peers);
    struct coa_organism_ids ids;

    coa_organism_file_ids(f, &ids);
    for (size_t i = 0; i < json_array_size(components); i++) {
        const json_t *c = json_array_get(components, i), *trust = json_object_get(c, "trust");
        const json_t *roster = json_object_get(c, "roster");
        const size_t n = mk_min(json_array_size(roster), MK_ROSTER_MAX);

        if (!web_is(c, "deployment", MK_HEX(&ids.organism_id)))
            continue;
        for (size_t k = 0; k < n; k++)
            mk_peer_unhex(&peers[k], web_str(json_array_get(roster, k)));
        *ret = (struct committee){{ids.organism_id,
                                   web_get_number(c, "epoch"),
                                   web_get_id(c, "previous_roster_id"),
                                   {peers, n}},
                                  {MK_TRUST_TWO_THIRDS, web_get_number(trust, "since")},
                                  json_is_true(json_object_get(c, "settled"))};
        while (ret->trust.rule != MK_TRUST_ALL &&
               !web_is(trust, "rule", mk_trust_name(&ret->trust)))
            ret->trust.rule--;
        return n > 0;
    }
    return false;
}

/* Returns how many; 0 unless this node runs them all. */
static size_t seats_read(struct society_node *s, struct committee *ret, struct mk_arena *a)
{
    const struct membership_charter *c = s->renewer.m.charter;
    struct mk_buf text = {0};
    json_t *status;
    size_t n = 0;

    mk_node_status(s->o.node, &text);
    status = web_parse(mk_buf_bytes(&text), NULL);
    while (
        n < c->n_organisms &&
        seats_read_committee(&ret[n], json_object_get(status, "components"), &c->organisms[n], a))
        n++;
    json_decref(status);
    mk_buf_done(&text);
    return n == c->n_organisms ? n : 0;
}

/* --- noting what has happened ----------------------------------------------------------------- */

/* A copy of a file whose keys before its first table lack those that begin with `drop`, and end
 * with `lines` instead. */
static struct mk_str seats_edit(struct mk_str text, const char *drop, struct mk_buf *lines,
                                struct mk_arena *a)
{
    struct mk_buf out = {0};

    for (struct mk_str rest = text; rest.p != NULL && rest.n > 0 && rest.p[0] != '[';) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        if (line.n > 0 && !mk_str_starts(line, drop))
            mk_buf_printf(&out, "%.*s\n", SOCIETY_STR(line));
        text = rest;
    }
    mk_buf_printf(&out, "%s\n%.*s", mk_buf_text(lines), (int)text.n, text.p != NULL ? text.p : "");
    mk_buf_done(lines);
    return mk_arena_keep(a, &out);
}

/* Members learn the hosts and the trust from these files, with their next renewal. */
static int seats_note_files(struct society_node *s, const struct committee *v, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    struct membership *m = &s->renewer.m;
    const struct membership_hosts hosts = membership_list_hosts(&s->view.list, a);
    struct membership_file *files =
        mk_arena_copy(a, m->charter->files.v, m->charter->files.n * sizeof *files);
    const bool tolerated = membership_charter_tolerates_liars(m->charter);
    struct membership_charter *next = NULL;
    struct mk_buf lines = {0};
    int rv;

    mk_buf_printf(&lines, "peers = [\"%s\"", m->charter->founder.address.p);
    for (const struct membership_host *h = hosts.v; h < hosts.v + hosts.n; h++) {
        if (!mk_peer_eq(&h->peer, &m->charter->founder.peer))
            mk_buf_printf(&lines, ", \"%s@%.*s\"", MK_HEX(&h->peer), SOCIETY_STR(h->address));
    }
    mk_buf_put_str(&lines, "]\n");
    files->text = seats_edit(files->text, "peers", &lines, a);
    for (size_t i = 0; i < m->charter->n_organisms; i++) {
        if (v[i].trust.rule <= m->charter->organisms[i].notes.trust.rule)
            continue;
        mk_trust_put_toml(&lines, &v[i].trust);
        files[1 + i].text = seats_edit(files[1 + i].text, "trust", &lines, a);
    }
    rv = membership_charter_parse(&next, &(struct membership_files){files, m->charter->files.n},
                                  reterr);
    if (rv == 0 && !mk_id_eq(&next->digest, &m->charter->digest)) {
        rv = membership_charter_write(next, m->loop, m->folder, reterr);
        if (rv == 0)
            rv = membership_read(m, m->loop, m->folder, reterr);
    }
    if (!tolerated && membership_charter_tolerates_liars(m->charter))
        society_tell(s, "The society has taken trust = \"majority\": no host can forge alone.");
    membership_charter_free(next);
    return rv;
}

/* --- proposing -------------------------------------------------------------------------------- */

static int seats_order(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

/* The next roster, in which `peer` has come or gone. NULL: with the same peers. */
static struct mk_roster seats_next(const struct mk_roster *r, const struct mk_peer *peer,
                                   struct mk_arena *a)
{
    struct mk_peer *v = mk_arena_take(a, (r->peers.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < r->peers.n; i++) {
        if (peer == NULL || !mk_peer_eq(&r->peers.v[i], peer))
            v[n++] = r->peers.v[i];
    }
    if (peer != NULL && n == r->peers.n)
        v[n++] = *peer;
    qsort(v, n, sizeof *v, seats_order);
    return (struct mk_roster){r->deployment, r->epoch + 1, mk_roster_id(r), {v, n}};
}

/* Appends the changes that the committee could make next. Without the trust that is one: a removal
 * before taking the trust, and that before a further host. */
static void seats_plan(struct society_node *s, struct membership_proposal *v, size_t *io_n,
                       const struct committee *c, const struct membership_hosts *hosts)
{
    const bool trusts = c->trust.rule != MK_TRUST_ALL;
    const size_t before = *io_n, members = c->roster.peers.n;
    struct mk_arena *a = &s->seats_arena;

    for (const struct membership_host *h = hosts->v; h < hosts->v + hosts->n; h++) {
        if (!h->wanted && mk_roster_has(&c->roster, &h->peer) &&
            (trusts ? members > MK_TRUST_MEMBERS_MIN : *io_n == before))
            v[(*io_n)++].next = seats_next(&c->roster, &h->peer, a);
    }
    if (!trusts && *io_n == before && members >= MK_TRUST_MEMBERS_MIN)
        v[(*io_n)++].next = seats_next(&c->roster, NULL, a);
    for (const struct membership_host *h = hosts->v; h < hosts->v + hosts->n; h++) {
        if (h->wanted && !mk_roster_has(&c->roster, &h->peer) && seats_is_running(s, &h->peer) &&
            (trusts || *io_n == before))
            v[(*io_n)++].next = seats_next(&c->roster, &h->peer, a);
    }
    for (size_t i = before; i < *io_n; i++)
        mk_datum_copy(&v[i].present, &mk_roster_type, &c->roster, a);
}

/* The valid signatures of other members. */
static size_t seats_gather(struct society_node *s, struct mk_peer_signature *ret,
                           const struct membership_proposal *p)
{
    const struct mk_id id = mk_roster_id(&p->next);
    struct mk_buf message = {0};
    size_t n = 0;

    mk_proposal_message(&message, &p->next);
    for (const struct society_heard *h = s->heard; h < s->heard + MK_COUNT(s->heard); h++) {
        const struct membership_consent *c = h->consents.v;
        size_t i = 0;

        while (i < h->consents.n && !mk_id_eq(&c[i].roster, &id))
            i++;
        if (i < h->consents.n && mk_roster_has(&p->present, &h->peer) &&
            mk_verify(&h->peer, mk_buf_bytes(&message), &c[i].signature) == 0)
            ret[n++] = (struct mk_peer_signature){h->peer, c[i].signature};
    }
    mk_buf_done(&message);
    return n;
}

/* MK_EFULL: it waits for consent. */
static int seats_propose(struct society_node *s, const struct committee *c,
                         const struct membership_proposal *p, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    const struct mk_str address = mk_arena_str(a, s->renewer.m.state.nearby);
    struct mk_peer_signature made[MEMBERSHIP_HOSTS_MAX];
    struct mk_network *net;
    struct mk_key operator_;
    struct mk_signers by = {&operator_, 1};
    int rv;

    if (c->trust.rule != MK_TRUST_ALL) {
        by = (struct mk_signers){s->o.key, 1, made, seats_gather(s, made, p)};
        if (by.n_keys + by.n_made < mk_trust_quorum(&c->trust, &p->present))
            return MK_EFULL;
    }
    rv = society_operator_open(s, &net, &operator_, reterr);
    if (rv == 0)
        rv = mk_node_propose_trust(net, address, &p->next,
                                   p->next.peers.n == p->present.peers.n ? MK_TRUST_MAJORITY
                                                                         : MK_TRUST_ALL,
                                   &by, PROPOSE_MS, reterr);
    mk_network_close(net);
    mk_key_done(&operator_);
    return rv;
}

static int seats_change(struct society_node *s, const struct committee *v, size_t n,
                        struct mk_arena *a, struct mk_fault *reterr)
{
    const struct membership_hosts hosts = membership_list_hosts(&s->view.list, a);
    struct membership_proposal *all;
    size_t ends[MK_TICKETS_MAX], count = 0;
    struct mk_fault why;
    int failed = 0;

    mk_arena_done(&s->seats_arena);
    all = mk_arena_take(&s->seats_arena, n * MEMBERSHIP_HOSTS_MAX * sizeof *all);
    for (size_t i = 0; i < n; i++) {
        if (v[i].settled || v[i].trust.rule != MK_TRUST_ALL)
            seats_plan(s, all, &count, &v[i], &hosts);
        ends[i] = count;
    }
    s->proposals = (struct membership_proposals){
        all, membership_charter_tolerates_liars(s->renewer.m.charter) ? count : 0};
    for (size_t i = 0; i < n; i++) {
        int rv = MK_EFULL;

        for (size_t k = i > 0 ? ends[i - 1] : 0; k < ends[i] && rv != 0; k++) {
            rv = seats_propose(s, &v[i], &all[k], a, &why);
            if (rv != 0 && rv != MK_EFULL)
                failed = mk_fault(reterr, rv, "a change of hosts must wait: %s", why.text);
        }
    }
    return failed;
}

int society_seats_work(struct society_node *s, struct mk_fault *reterr)
{
    struct committee v[MK_TICKETS_MAX];
    struct mk_arena a = {0};
    size_t hosts = 0, n;
    int rv = 0;

    for (size_t i = 0; i < s->view.list.n; i++)
        hosts += s->view.list.v[i].host;
    n = hosts > 1 ? seats_read(s, v, &a) : 0;
    if (n > 0)
        rv = seats_note_files(s, v, &a, reterr);
    if (n > 0 && rv == 0 && s->o.signer != NULL)
        rv = seats_change(s, v, n, &a, reterr);
    mk_arena_done(&a);
    return rv;
}
