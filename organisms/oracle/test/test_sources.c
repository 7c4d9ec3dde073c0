/* test_sources.c - an oracle and its source as whole nodes, when the source's feed ends. */
#include "unit.h"

#include "node/network.h"
#include "oracle/oracle.h"
#include "sim_committee.h"

#include <mosaik/text.h>

extern const struct coa_service oracle_service, price_feed_service;

struct pair {
    struct world *w;
    struct sim_committee *source, *oracle;
    struct mk_acl_composition acl; /* the source's */
    struct mk_arena arena;
    uint64_t quotes;
};

static void pair_open(struct pair *p)
{
    const char *id, *text;

    *p = (struct pair){world_new(1)};
    p->source = sim_committee_open(
        p->w, &(struct sim_committee_options){&price_feed_service, .members = 1, .acl = &p->acl});
    id = mk_arena_printf(&p->arena, "%s", MK_HEX(&p->source->reference.stable_id));
    text = mk_arena_printf(
        &p->arena,
        "schema_version = 1\nkind = \"organism\"\nname = \"oracle\"\nacl = []\n"
        "[content]\ntype = \"oracle\"\npairs = [{ base = \"EUR\", quote = \"USD\", scale = 5 }]\n"
        "sources = [{ stable_id = \"%s\", operator = \"%s\" }]\n"
        "[[span.organism]]\nrole = \"feed\"\nstable_id = \"%s\"\n",
        id, MK_HEX(&p->source->operator_.peer), id);
    p->oracle =
        sim_committee_open(p->w, &(struct sim_committee_options){&oracle_service, text,
                                                                 .members = 1, .after = p->source});
}

static void pair_close(struct pair *p)
{
    world_free(p->w);
    sim_committee_free(p->oracle);
    sim_committee_free(p->source);
    mk_arena_done(&p->arena);
}

static bool pair_published_all(void *arg)
{
    struct pair *p = arg;

    return mk_surface_index(mk_host_surfaces(sim_committee_host(p->oracle, 0)), 0) == p->quotes;
}

/* True if the oracle publishes a new quote of the source. */
static bool pair_passes_a_quote(struct pair *p)
{
    struct price_quote quote = {0, 108000 + ++p->quotes,
                                mk_host_time_ms(sim_committee_host(p->source, 0))};
    const struct price_command c = {price_command_Quotes, .u.quotes = {&quote, 1}};
    struct mk_bytes answer;

    assert_int_equal(sim_committee_send_as(p->source, &answer, &p->source->keys[0].peer,
                                           mk_encode_in(&p->arena, &price_command_type, &c),
                                           &p->arena),
                     0);
    return world_run_until(p->w, pair_published_all, p, SIM_PATIENCE_MS);
}

static void pair_restart_source(struct pair *p)
{
    world_kill(p->w, p->source->first);
    world_restart(p->w, p->source->first);
    world_run(p->w, 20000);
}

static void test_a_source_that_refused_the_oracle_is_followed_again(void **state)
{
    struct mk_acl_clause clauses[] = {{mk_acl_clause_PeerList}, {mk_acl_clause_GateReaders}};
    struct pair p;

    (void)state;
    pair_open(&p);
    assert_true(pair_passes_a_quote(&p));

    clauses[0].u.peer_list.peers = (struct mk_peer_list){&p.source->keys[0].peer, 1};
    p.acl.clauses = (struct mk_acl_clauses){clauses, MK_COUNT(clauses)};
    pair_restart_source(&p);
    assert_false(pair_passes_a_quote(&p));

    p.acl.clauses.n = 0;
    pair_restart_source(&p);
    assert_true(world_run_until(p.w, pair_published_all, &p, SIM_PATIENCE_MS));
    assert_true(pair_passes_a_quote(&p));
    pair_close(&p);
}

static bool bond_has_failed(void *bond)
{
    return ((struct mk_bond *)bond)->state == MK_BOND_FAILED;
}

static void test_a_failed_bond_lets_go_of_its_feeds(void **state)
{
    static const struct mk_evidence_feed_cbs cbs;
    const struct mk_surface_spec spec = price_feed_surface("EUR/USD");
    const struct mk_evidence_surface surface = {&spec, "seq"};
    struct mk_evidence_feed *feed;
    struct mk_reference pinned;
    struct mk_bond *bond;
    struct pair p;

    (void)state;
    pair_open(&p);
    world_kill(p.w, p.source->first + 1);
    world_lose_disk(p.w, p.source->first + 1);
    world_restart(p.w, p.source->first + 1);
    pinned = p.source->reference;
    pinned.has_version0 = false;
    pinned.content_hash = (struct mk_opt_id){true, MK_UNIVERSE};
    assert_int_equal(mk_bond_open(p.source->network, &bond, &pinned, NULL), 0);
    assert_false(bond_has_failed(bond));
    mk_evidence_feed_open(bond, &feed, &surface, 0, NULL, &cbs, NULL);

    assert_true(world_run_until(p.w, bond_has_failed, bond, SIM_PATIENCE_MS));
    assert_true(mk_list_empty(&bond->parts)); /* or closing the bond would visit a freed feed */
    mk_evidence_feed_close(feed);
    mk_bond_close(bond);
    pair_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_source_that_refused_the_oracle_is_followed_again),
        cmocka_unit_test(test_a_failed_bond_lets_go_of_its_feeds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
