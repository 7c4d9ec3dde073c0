/* command_check.c - `coalition lattice check`: the rules that span several organisms' files. */
#include "lattice/commands.h"

#include <internal/unverified.h>
#include <mosaik/roster.h>

#include <mosaik/text.h>
#include <string.h>

#define PROBLEMS_MAX 64u

#define CHECKED_ORGANISM_TABLE(F, S) \
    F(S, mk_text, organism)          \
    F(S, mk_id, stable_id)           \
    F(S, mk_id, content_hash)        \
    F(S, mk_id, deployment)
MK_STRUCT_DECLARE(lattice_checked_organism, CHECKED_ORGANISM_TABLE)
MK_SEQ_DECLARE(lattice_checked_organisms, lattice_checked_organism)
MK_SEQ_DECLARE(lattice_problems, mk_text)
#define CHECKED_TABLE(F, S)                    \
    F(S, mk_opt_id, stable_id)                 \
    F(S, mk_opt_id, lattice_id)                \
    F(S, lattice_checked_organisms, organisms) \
    F(S, lattice_problems, problems)
MK_STRUCT_DECLARE(lattice_checked, CHECKED_TABLE)
MK_STRUCT_DEFINE(lattice_checked_organism, "LatticeCheckedOrganism", CHECKED_ORGANISM_TABLE)
MK_SEQ_DEFINE(lattice_checked_organisms, lattice_checked_organism, COA_LATTICE_ORGANISMS, 0)
MK_SEQ_DEFINE(lattice_problems, mk_text, PROBLEMS_MAX, 0)
MK_STRUCT_DEFINE(lattice_checked, "LatticeChecked", CHECKED_TABLE)

struct check {
    struct coa_tool *tool;
    struct lattice_files files;
    struct lattice_checked_organism organisms[COA_LATTICE_ORGANISMS];
    struct mk_str problems[PROBLEMS_MAX];
    struct lattice_checked result;
};

static const void *check_content(const struct check *c, enum lattice_organism o)
{
    return c->files.organisms[o] != NULL ? c->files.organisms[o]->content : NULL;
}

static void check_that(struct check *c, bool holds, enum lattice_organism o, const char *otherwise)
{
    if (!holds && c->result.problems.n < PROBLEMS_MAX)
        c->problems[c->result.problems.n++] = mk_str_of(
            mk_arena_printf(&c->tool->arena, "%s: %s", COA_LATTICE_ORGANISM_NAMES[o], otherwise));
}

static void check_id(struct check *c, enum lattice_organism o, enum lattice_organism of,
                     const char *key, const uint8_t stated[32], const uint8_t due[32])
{
    check_that(c, memcmp(stated, due, sizeof(struct mk_id)) == 0, o,
               mk_arena_printf(&c->tool->arena, "%s.%s must be %s", COA_LATTICE_ORGANISM_NAMES[of],
                               key, mk_arena_hex(&c->tool->arena, due, sizeof(struct mk_id))));
}

static void check_source(struct check *c, enum lattice_organism o, const struct lattice_source *s,
                         enum lattice_organism of)
{
    /* Every content begins with its clock. */
    const struct lattice_clock *ours = check_content(c, o), *theirs = check_content(c, of);
    const struct mk_opt_peer *stated = &c->files.organisms[of]->notes.operator;

    check_id(c, o, of, "stable_id", s->stable_id.b, c->files.ids[of].stable_id.b);
    check_id(c, o, of, "deployment", s->deployment.b, c->files.ids[of].organism_id.b);
    if (stated->some)
        check_id(c, o, of, "operator", s->operator.b, stated->v.b);
    check_that(c, ours->genesis_ms == theirs->genesis_ms && ours->slot_ms == theirs->slot_ms, o,
               "clock differs from that of an organism that it reads");
}

static void check_zipnet_and_unseal(struct check *c)
{
    const struct zipnet_content *zipnet = check_content(c, LATTICE_ZIPNET);
    const struct unseal_content *unseal = check_content(c, LATTICE_UNSEAL);
    struct mk_roster roster;

    if (zipnet != NULL && coa_organism_first_roster(c->files.organisms[LATTICE_ZIPNET], &MK_ZERO_ID,
                                                    &roster, &c->tool->arena)) {
        for (size_t i = 0; i < zipnet->servers.n; i++)
            check_that(c, mk_roster_has(&roster, &zipnet->servers.v[i].peer), LATTICE_ZIPNET,
                       "a server is not in the committee");
        for (size_t i = 0; i < zipnet->aggregators.n; i++)
            check_that(c, !mk_roster_has(&roster, &zipnet->aggregators.v[i]), LATTICE_ZIPNET,
                       "an aggregator is a replica, so it cannot be in the committee");
    }
    if (zipnet == NULL || unseal == NULL)
        return;
    check_source(c, LATTICE_UNSEAL, &unseal->zipnet, LATTICE_ZIPNET);
    check_that(c, unseal->payload == zipnet->payload, LATTICE_UNSEAL,
               "payload differs from zipnet's");
    check_that(c, unseal->done_ms < zipnet->done_ms, LATTICE_UNSEAL,
               "done_ms must be less than zipnet's");
}

static void check_whole_lattice(struct check *c)
{
    const struct unseal_content *unseal = check_content(c, LATTICE_UNSEAL);
    const struct offer_content *offer = check_content(c, LATTICE_OFFER);
    const struct atelier_content *atelier = check_content(c, LATTICE_ATELIER);
    const struct relay_content *relay = check_content(c, LATTICE_RELAY);
    const struct tally_content *tally = check_content(c, LATTICE_TALLY);

    if (offer->unseal.some)
        check_source(c, LATTICE_OFFER, &offer->unseal.v, LATTICE_UNSEAL);
    check_source(c, LATTICE_ATELIER, &atelier->unseal, LATTICE_UNSEAL);
    check_source(c, LATTICE_ATELIER, &atelier->offer, LATTICE_OFFER);
    check_source(c, LATTICE_RELAY, &relay->atelier, LATTICE_ATELIER);
    check_source(c, LATTICE_TALLY, &tally->atelier, LATTICE_ATELIER);
    check_source(c, LATTICE_TALLY, &tally->relay, LATTICE_RELAY);
    check_that(c, offer->close_ms < unseal->done_ms, LATTICE_OFFER,
               "close_ms must be less than unseal's done_ms");
    check_that(c, atelier->inputs_ms < offer->done_ms, LATTICE_ATELIER,
               "inputs_ms must be less than offer's done_ms");
    check_that(c, relay->chain_id == atelier->chain_id, LATTICE_RELAY,
               "chain_id differs from atelier's");
    check_that(c, tally->chain_id == atelier->chain_id, LATTICE_TALLY,
               "chain_id differs from atelier's");
    check_that(c, memcmp(&tally->settlement, &atelier->settlement, sizeof tally->settlement) == 0,
               LATTICE_TALLY, "settlement differs from atelier's");
    check_that(c, atelier->routed == (offer->routers.n > 0), LATTICE_ATELIER,
               "routed must be set exactly if offer has routers");
    check_that(c,
               tally->escrow.some == atelier->escrow.some &&
                   evm_address_eq(&tally->escrow.v, &atelier->escrow.v),
               LATTICE_TALLY, "escrow differs from atelier's");
    check_that(c, atelier->payer == (relay->policy.tag == relay_policy_MevBoost), LATTICE_ATELIER,
               "payer must be set exactly if relay's policy is mev-boost");
}

static void check_lattice_file(struct check *c, const struct coa_lattice_file *l)
{
    const struct atelier_content *atelier = check_content(c, LATTICE_ATELIER);
    const struct offer_content *offer = check_content(c, LATTICE_OFFER);

    c->result.stable_id = (struct mk_opt_id){true, coa_lattice_stable_id(&l->config)};
    c->result.lattice_id = (struct mk_opt_id){true, coa_lattice_id(&l->config)};
    for (unsigned o = 0; o < COA_LATTICE_ORGANISMS; o++) {
        const struct coa_organism_config *config = &l->organisms[o]->config;
        struct mk_fault name;

        mk_fault(&name, 0, "%s.%s", l->config.name.p, COA_LATTICE_ORGANISM_NAMES[o]);
        check_that(c, l->organisms[o] == c->files.organisms[o], o,
                   "its file has a content of another type");
        check_that(c, mk_str_is(config->name, name.text), o,
                   "its name must be the lattice's, a dot, and its type");
        check_that(c, config->lattices.n + config->organisms.n == 0, o, "it must have no [span]");
    }
    check_that(c,
               offer == NULL || !offer->lattice.some ||
                   mk_id_eq(&offer->lattice.v, &c->result.stable_id.v),
               LATTICE_OFFER, "lattice must be this lattice's stable_id");
    check_that(c, atelier == NULL || atelier->chain_id == l->config.chain_id, LATTICE_ATELIER,
               "chain_id differs from the lattice file's");
}

static void check_print(struct coa_tool *t, const struct lattice_checked *r)
{
    char a[MK_ID_HEX], b[MK_ID_HEX];

    if (r->lattice_id.some)
        coa_tool_print(t, "lattice  stable_id   %s\n         lattice_id  %s",
                       mk_id_hex(&r->stable_id.v, a), mk_id_hex(&r->lattice_id.v, b));
    for (size_t i = 0; i < r->organisms.n; i++)
        coa_tool_print(t, "%-8s stable_id   %s\n         deployment  %s",
                       r->organisms.v[i].organism.p, mk_id_hex(&r->organisms.v[i].stable_id, a),
                       mk_id_hex(&r->organisms.v[i].deployment, b));
    for (size_t i = 0; i < r->problems.n; i++)
        coa_tool_print(t, "%s", r->problems.v[i].p);
    if (r->problems.n == 0)
        coa_tool_print(t, "The organisms fit.");
}

/* A lattice's file does not pass on the warnings of its organisms' files. */
static void check_trust(const struct check *c)
{
    struct mk_fault warning;

    for (unsigned o = 0; o < COA_LATTICE_ORGANISMS; o++) {
        const struct coa_organism_file *f = c->files.organisms[o];

        if (f != NULL && f->notes.trust.rule != MK_TRUST_ALL && coa_unverified_warning(&warning, f))
            coa_tool_note(c->tool, "warning: %s", warning.text);
    }
}

static void check_all(struct check *c)
{
    c->result = (struct lattice_checked){.organisms.v = c->organisms, .problems.v = c->problems};
    for (unsigned o = 0; o < COA_LATTICE_ORGANISMS; o++) {
        const struct coa_organism_ids *ids = &c->files.ids[o];

        if (check_content(c, o) != NULL)
            c->organisms[c->result.organisms.n++] = (struct lattice_checked_organism){
                mk_str_of(COA_LATTICE_ORGANISM_NAMES[o]), ids->stable_id, ids->content_hash,
                ids->organism_id};
    }
    if (c->tool->coalition->lattice != NULL)
        check_lattice_file(c, c->tool->coalition->lattice);
    check_trust(c);
    check_zipnet_and_unseal(c);
    if (c->result.organisms.n == COA_LATTICE_ORGANISMS)
        check_whole_lattice(c);
}

int lattice_files_check(struct coa_tool *t, const struct lattice_files *f)
{
    struct check c = {t, *f};

    check_all(&c);
    if (c.result.problems.n == 0)
        return 0;
    return coa_tool_error(t, MK_EREFUSED, "the organisms do not fit: %s", c.problems[0].p);
}

int lattice_command_check(struct coa_tool *t)
{
    struct check c = {t};
    int status = lattice_tool_open(t, &c.files);

    t->reports = true;
    if (status != 0)
        return status;
    check_all(&c);
    if (t->json)
        coa_tool_say(t, &lattice_checked_type, &c.result);
    else
        check_print(t, &c.result);
    if (c.result.problems.n > 0)
        return coa_tool_error(t, MK_EREFUSED,
                              "the organisms do not fit; correct them from zipnet on, since each "
                              "change gives new deployments downstream");
    return 0;
}
