/* owners.c - see owners.h. */
#include "lattice/owners.h"
#include "disk.h"

#include <internal/contacts.h>
#include <internal/libc.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <string.h>

#define OWNERS_TAG "lattice"

MK_STRUCT_DEFINE(lattice_contribution, "Contribution", LATTICE_CONTRIBUTION_TABLE)
MK_SEQ_DEFINE(lattice_contributions, lattice_contribution, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(lattice_all_deals, "LatticeDeals", LATTICE_ALL_DEALS_TABLE)

/* --- contacts --------------------------------------------------------------------------------- */

static int owners_contact_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct coa_contact *)a)->peer,
                       &((const struct coa_contact *)b)->peer);
}

static int owners_check_contacts(struct coa_contacts sorted, struct mk_fault *reterr)
{
    size_t second;

    for (size_t i = 0; i < sorted.n; i++) {
        const char *address = strchr(sorted.v[i].address.p, '@');

        for (size_t k = 0; k < i; k++) {
            if (mk_peer_eq(&sorted.v[k].peer, &sorted.v[i].peer))
                return mk_fault(reterr, MK_EINVALID, "the host %.16s is given twice",
                                MK_HEX(&sorted.v[i].peer));
            if (strcmp(strchr(sorted.v[k].address.p, '@'), address) == 0)
                return mk_fault(reterr, MK_EINVALID, "two hosts have the address %s", address + 1);
        }
    }
    return coa_contacts_check(sorted, &second, reterr);
}

int lattice_contacts_read(struct coa_tool *t, struct coa_contacts *ret, const char *option)
{
    const unsigned n = coa_tool_count(t, option);
    struct coa_contact *v = mk_arena_take(&t->arena, (n + 1) * sizeof *v);
    struct mk_fault fault;
    int status = 0;

    for (unsigned i = 0; status == 0 && i < n; i++) {
        const char *word = coa_tool_word(t, option, i);
        struct mk_bytes line = mk_str_bytes(mk_str_of(word));

        if (strchr(word, '@') == NULL || mk_files_exists(t->loop, word, 0))
            status = coa_tool_read(t, word, false, &line);
        /* The line is not quoted, since a mistaken path may name a secret. */
        if (status == 0 &&
            coa_contact_parse(&v[i], mk_arena_str(&t->arena, mk_str_trim(mk_bytes_str(line))),
                              NULL) != 0)
            status = coa_tool_misuse(
                t, "%s %s: expected the line that `coalition host init` prints", option, word);
    }
    if (status != 0)
        return status;
    mk_sort(v, n, sizeof *v, owners_contact_order);
    *ret = (struct coa_contacts){v, n};
    return owners_check_contacts(*ret, &fault) == 0
               ? 0
               : coa_tool_misuse(t, "%s: %s", option, fault.text);
}

static int owners_peer_order(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

int lattice_peers_read(struct coa_tool *t, struct mk_peer_list *ret, bool *ret_all,
                       const char *option, struct mk_peers own)
{
    const unsigned given = coa_tool_count(t, option);
    struct mk_peer *v = mk_arena_take(&t->arena, (own.n + given) * sizeof *v);
    size_t n = own.n;

    memcpy(v, own.v, n * sizeof *v);
    *ret_all = given == 1 && strcmp(coa_tool_word(t, option, 0), "all") == 0;
    for (unsigned i = 0; !*ret_all && i < given; i++) {
        /* The word is not quoted, since it may be a secret key by mistake. */
        if (mk_peer_unhex(&v[n], mk_str_of(coa_tool_word(t, option, i))) != 0)
            return coa_tool_misuse(
                t, "%s: expected `all` alone, or peer ids as `coalition key show` prints them",
                option);
        n += !mk_peer_among(&v[n], v, n);
    }
    if (n > MK_PEER_LIST_MAX)
        return coa_tool_misuse(t, "%s: at most %zu keys", option, MK_PEER_LIST_MAX - own.n);
    mk_sort(v, n, sizeof *v, owners_peer_order);
    *ret = (struct mk_peer_list){v, n};
    return 0;
}

/* --- contributions ---------------------------------------------------------------------------- */

static struct mk_id owners_lattice_id(const char *name)
{
    return coa_lattice_stable_id(&(struct coa_lattice_config){.name = mk_str_of(name)});
}

static struct lattice_ceremony owners_ceremony(const char *name, enum lattice_organism o,
                                               struct coa_contacts hosts, struct mk_arena *a)
{
    const struct coa_organism_config config = {
        .name = mk_str_of(mk_arena_printf(a, "%s.%s", name, COA_LATTICE_ORGANISM_NAMES[o]))};
    struct mk_peer *peers = mk_arena_take(a, (hosts.n + 1) * sizeof *peers);

    for (size_t i = 0; i < hosts.n; i++)
        peers[i] = hosts.v[i].peer;
    return (struct lattice_ceremony){COA_LATTICE_ORGANISM_NAMES[o],
                                     coa_organism_stable_id(&config),
                                     {peers, hosts.n},
                                     (unsigned)hosts.n / 2 + 1,
                                     1};
}

static int owners_check_count(size_t n, struct mk_fault *reterr)
{
    if (n >= LATTICE_OWNERS_MIN && n <= MK_ROSTER_MAX)
        return 0;
    return mk_fault(reterr, MK_EINVALID, "a lattice needs %u to %u hosts", LATTICE_OWNERS_MIN,
                    MK_ROSTER_MAX);
}

/* The secret is derived, so that a contribution leaves nothing to store, and can be repeated. */
static void owners_derive(struct lattice_seat *io, enum lattice_organism o,
                          const struct mk_key *host, const struct mk_b32 *salt)
{
    struct mk_b32 root;
    struct mk_id secret;

    mk_x25519_of_key(root.b, host);
    secret = mk_hash_many(THRESHOLD_PARTS(mk_str_bytes(MK_STR("lattice.seat.v1")), THRESHOLD_U16(o),
                                          MK_ID_BYTES(salt), MK_ID_BYTES(&root)));
    memcpy(io->secret, secret.b, sizeof io->secret);
    mk_wipe(&root, sizeof root);
    mk_wipe(&secret, sizeof secret);
}

static void owners_draw_keys(struct mk_env *e, struct lattice_contribution *io,
                             const struct mk_key *host)
{
    struct lattice_seat seat;

    do {
        mk_entropy(e, io->salt.b, sizeof io->salt.b);
        owners_derive(&seat, LATTICE_TALLY, host, &io->salt);
    } while (mk_evm_address(io->signer.b, seat.secret) != 0);
    owners_derive(&seat, LATTICE_ZIPNET, host, &io->salt);
    mk_x25519(io->server.b, seat.secret, NULL);
    mk_wipe(&seat, sizeof seat);
}

int lattice_contribute(struct mk_env *e, struct lattice_contribution *ret, const char *name,
                       struct coa_contacts hosts, const struct mk_key *host, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    const struct coa_contact *own = coa_contacts_find(hosts, &host->peer);
    const struct mk_id lattice = owners_lattice_id(name);
    struct lattice_contribution c = {0};
    uint8_t seed[32];
    int rv = owners_check_count(hosts.n, reterr);

    if (rv == 0 && own == NULL)
        rv = mk_fault(reterr, MK_EINVALID, "--hosts lacks this host, %s", MK_HEX(&host->peer));
    for (unsigned o = LATTICE_UNSEAL; rv == 0 && o <= LATTICE_OFFER; o++) {
        const struct lattice_ceremony ceremony = owners_ceremony(name, o, hosts, a);

        mk_entropy(e, seed, sizeof seed);
        rv = lattice_deal_make(&ceremony, o == LATTICE_UNSEAL ? &c.unseal : &c.offer, host, seed, a,
                               reterr);
    }
    mk_wipe(seed, sizeof seed);
    if (rv != 0)
        return rv;
    c.contact = mk_str_of(coa_contact_text(own, a));
    owners_draw_keys(e, &c, host);
    lattice_record_sign((struct lattice_signer){host}, OWNERS_TAG, &lattice,
                        &lattice_contribution_type, &c);
    *ret = c;
    return 0;
}

/* --- adding them up --------------------------------------------------------------------------- */

static int owners_deal_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct lattice_contribution *)a)->peer,
                       &((const struct lattice_contribution *)b)->peer);
}

static int owners_signer_order(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct evm_address));
}

static const struct lattice_deal *owners_deals(const struct lattice_owners *all,
                                               enum lattice_organism o, struct mk_arena *a)
{
    struct lattice_deal *v = mk_arena_take(a, all->deals.n * sizeof *v);

    for (size_t i = 0; i < all->deals.n; i++)
        v[i] = o == LATTICE_UNSEAL ? all->deals.v[i].unseal : all->deals.v[i].offer;
    return v;
}

static int owners_verify(struct coa_contact *ret, const char *name,
                         const struct lattice_contribution *c, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    const struct mk_id lattice = owners_lattice_id(name);

    if (lattice_record_verify(OWNERS_TAG, &lattice, &lattice_contribution_type, c) != 0 ||
        coa_contact_parse(ret, mk_arena_str(a, c->contact), NULL) != 0 ||
        !mk_peer_eq(&ret->peer, &c->peer))
        return mk_fault(reterr, MK_EREFUSED,
                        "the deal of %.16s is not signed by that host for the lattice %s; get the "
                        "file again",
                        MK_HEX(&c->peer), name);
    return 0;
}

int lattice_owners_combine(struct lattice_owners *ret, const char *name,
                           struct lattice_contributions deals, struct mk_arena *a,
                           struct mk_fault *reterr)
{
    const size_t n = deals.n;
    struct lattice_contribution *sorted = mk_arena_take(a, (n + 1) * sizeof *sorted);
    struct coa_contact *hosts = mk_arena_take(a, (n + 1) * sizeof *hosts);
    struct zipnet_server *servers = mk_arena_take(a, (n + 1) * sizeof *servers);
    struct evm_address *signers = mk_arena_take(a, (n + 1) * sizeof *signers);
    struct lattice_owners all = {.deals = {sorted, n},
                                 .hosts = {hosts, n},
                                 .servers = {servers, n},
                                 .signers = {signers, n},
                                 .threshold = (uint8_t)(n / 2 + 1)};
    int rv = owners_check_count(n, reterr);

    if (rv != 0)
        return rv;
    memcpy(sorted, deals.v, n * sizeof *sorted);
    mk_sort(sorted, n, sizeof *sorted, owners_deal_order);
    for (size_t i = 0; rv == 0 && i < n; i++) {
        rv = owners_verify(&hosts[i], name, &sorted[i], a, reterr);
        servers[i] = (struct zipnet_server){sorted[i].peer, sorted[i].server};
        signers[i] = sorted[i].signer;
    }
    mk_sort(signers, n, sizeof *signers, owners_signer_order);
    if (rv == 0)
        rv = owners_check_contacts(all.hosts, reterr);
    for (unsigned o = LATTICE_UNSEAL; rv == 0 && o <= LATTICE_OFFER; o++) {
        const struct lattice_ceremony c = owners_ceremony(name, o, all.hosts, a);

        rv = lattice_deals_join(&c, o == LATTICE_UNSEAL ? &all.unseal : &all.offer, NULL, NULL,
                                owners_deals(&all, o, a), n, a, reterr);
    }
    if (rv == 0)
        *ret = all;
    return rv;
}

int lattice_owners_seats(const struct lattice_owners *all,
                         struct lattice_seat ret[COA_LATTICE_ORGANISMS], const char *name,
                         const struct mk_key *host, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct coa_contact *contact = coa_contacts_find(all->hosts, &host->peer);
    const struct lattice_contribution *own;
    struct lattice_key key;
    int rv = 0;

    if (contact == NULL)
        return mk_fault(reterr, MK_EINVALID, "this host, %.16s, has no deal in the lattice %s",
                        MK_HEX(&host->peer), name);
    own = &all->deals.v[contact - all->hosts.v];
    memset(ret, 0, COA_LATTICE_ORGANISMS * sizeof *ret);
    for (unsigned o = LATTICE_UNSEAL; rv == 0 && o <= LATTICE_OFFER; o++) {
        const struct lattice_ceremony c = owners_ceremony(name, o, all->hosts, a);

        rv = lattice_deals_join(&c, &key, &ret[o], host, owners_deals(all, o, a), all->deals.n, a,
                                reterr);
    }
    owners_derive(&ret[LATTICE_ZIPNET], LATTICE_ZIPNET, host, &own->salt);
    ret[LATTICE_ZIPNET].number = (unsigned)(contact - all->hosts.v) + 1;
    owners_derive(&ret[LATTICE_TALLY], LATTICE_TALLY, host, &own->salt);
    for (size_t i = 0; i < all->signers.n; i++)
        ret[LATTICE_TALLY].number += owners_signer_order(&all->signers.v[i], &own->signer) <= 0;
    return rv;
}

/* --- a plan of theirs ------------------------------------------------------------------------- */

static int owners_read(struct coa_tool *t, struct lattice_owners *ret, const char *name)
{
    const unsigned n = coa_tool_count(t, "--hosts");
    struct lattice_contribution *v = mk_arena_take(&t->arena, n * sizeof *v);
    struct mk_fault fault;

    for (unsigned i = 0; i < n; i++) {
        const char *path = coa_tool_word(t, "--hosts", i);

        if (coa_disk_read_form(t->loop, &v[i], &(struct coa_form){&lattice_contribution_type}, path,
                               &t->arena, &fault) != 0)
            return coa_tool_misuse(t,
                                   "--hosts %s: expected a file that an owner has written with "
                                   "`coalition lattice prepare`",
                                   path);
    }
    return coa_tool_fail(
        t,
        lattice_owners_combine(ret, name, (struct lattice_contributions){v, n}, &t->arena, &fault),
        &fault);
}

static int owners_take_aggregators(struct coa_tool *t, struct lattice_plan *p)
{
    struct coa_contacts given = {0};
    struct mk_peer *v;
    const int status = lattice_contacts_read(t, &given, "--aggregator");

    if (status != 0)
        return status;
    if (given.n == 0 || given.n > ZIPNET_AGGREGATORS_MAX)
        return coa_tool_misuse(t, "--hosts needs --aggregator, with 1 to %u further hosts",
                               ZIPNET_AGGREGATORS_MAX);
    v = mk_arena_take(&t->arena, given.n * sizeof *v);
    for (size_t i = 0; i < given.n; i++) {
        v[i] = given.v[i].peer;
        if (coa_contacts_find(p->owners->hosts, &v[i]) != NULL)
            return coa_tool_misuse(t, "--aggregator: it cannot be one of --hosts; run `coalition "
                                      "host init` with another directory and port");
    }
    p->zipnet.aggregators = (struct zipnet_aggregators){v, given.n};
    return 0;
}

/* The plan's folder goes to the other owners, so the key is never written into it. */
static int owners_take_operator(struct coa_tool *t, struct lattice_plan *p)
{
    const char *path = coa_tool_word(t, "--key", 0);
    const struct mk_key *key = NULL;
    struct mk_fault fault;
    struct coa_disk_writer w = {t->loop, ".", &fault};
    int status;

    if (path != NULL && !mk_files_exists(t->loop, path, 0)) {
        coa_disk_save_key(&w, &p->operator_, path);
        if (w.error == 0)
            coa_tool_note(t, "created the operator's key %s; keep it secret", path);
        return coa_tool_fail(t, w.error, &fault);
    }
    status = coa_tool_key(t, 0, &key);
    if (status == 0)
        p->operator_ = *key;
    return status;
}

int lattice_plan_take_hosts(struct coa_tool *t, struct lattice_plan *p)
{
    static const char *const companions[] = {"--aggregator", "--quorum", "--key"};
    const char *quorum = coa_tool_word(t, "--quorum", 0);
    struct lattice_owners *all = mk_arena_take(&t->arena, sizeof *all);
    int status;

    for (size_t i = 0; !coa_tool_has(t, "--hosts") && i < MK_COUNT(companions); i++) {
        if (coa_tool_has(t, companions[i]))
            return coa_tool_misuse(t, "%s needs --hosts", companions[i]);
    }
    if (!coa_tool_has(t, "--hosts"))
        return 0;
    if (quorum != NULL && strcmp(quorum, "two-thirds") == 0)
        p->stated.trust.rule = MK_TRUST_TWO_THIRDS;
    else if (quorum != NULL && strcmp(quorum, "majority") == 0)
        p->stated.choices.keeps_majority = true;
    else if (quorum != NULL)
        return coa_tool_misuse(t, "--quorum: expected majority or two-thirds");
    status = owners_read(t, all, p->name);
    if (status != 0)
        return status;
    p->owners = all;
    p->zipnet.servers = all->servers;
    p->unseal.key = all->unseal;
    p->offer.key = all->offer;
    p->tally.signers = all->signers;
    p->tally.threshold = all->threshold;
    status = owners_take_aggregators(t, p);
    return status != 0 ? status : owners_take_operator(t, p);
}
