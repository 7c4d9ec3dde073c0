/* test_year.c - an operator's year in the simulated world, with the code of `coalition rotate`.
 *
 * In two of the rotations the operator dies twice in every step: at a random moment, and again when
 * the work is done but the journal does not say so. Now and then a host loses power too. A writer
 * and a follower of one member go on all year. With TEST_LONG=1 the operator dies in all rotations,
 * under more seeds. */
#include "hosts.h"

#include "atlas/atlas.h"
#include "chronicle/audit.h"

#include <mosaik/collection.h>
#include <mosaik/feed.h>
#include <mosaik/issuance.h>
#include <mosaik/text.h>

#include <stdlib.h>

#define DESK (SHELF + 1)
#define USER (SHELF + 2)
#define PATIENCE_MS 30000u
#define WAIT_MS 5000u
#define RUNS_MAX 100u
#define FUSE_BITS 10u /* a step dies after up to 2^n events of the world */
#define POWER_CUT_ONE_IN 16u
#define WRITES_MAX 4096u
#define LONG_SEEDS 10u

static const struct month {
    const char *name, *issuer, *log, *retire;
    bool second, gated; /* it lists a second member; its Atlas wants tickets */
    bool changes;       /* the fingerprint */
    const char *story;  /* the kinds of entries that the month adds */
} months[] = {
#define REPUBLISHED(changes) \
    "Published Published " changes "TicketIssuerRotated ModuleRetired ModuleRetired "
    {"harbour", "one", "log-1.toml"},
    {"harbour", "one", "log-1.toml", NULL, true, false, true,
     "Advisory " REPUBLISHED("MemberAdded ")},
    {"harbour", "one", "log-2.toml", NULL, true, false, false, "Advisory MemberRotated "},
    {"harbour", "one", "log-2.toml", "second", false, false, true,
     "Advisory " REPUBLISHED("MemberRemoved ") "OrganismRetired "},
    {"harbour", "one", "log-2.toml", NULL, false, true, true,
     "Advisory " REPUBLISHED("ModuleUpgraded ")},
    {"harbour", "two", "log-2.toml", NULL, false, true, true, "Advisory " REPUBLISHED("")},
    {"harbour-v2", "two", "log-2.toml", NULL, false, true, true,
     "Advisory CoalitionRetired " REPUBLISHED("")},
};
#define MONTHS (sizeof months / sizeof *months)

static const struct mk_surface_spec lines = {
    .name = "lines", .kind = MK_SURFACE_STREAM, .value = &mk_u64_type};

static struct year {
    struct hosts h;
    struct mk_key operator_, user;
    struct coa_coalition_file files[MONTHS];
    const char *folder;
    unsigned deaths[ROTATION_STEPS], lives; /* so far, and planned for each step */
    uint64_t fuse;                          /* the event at which the operator dies; 0: none */
    bool doomed, dead;

    struct mk_bond *log;
    struct mk_feed *follower;
    uint64_t written;
    bool acknowledged[WRITES_MAX];
    unsigned seen[WRITES_MAX];
    struct mk_buf story;
    uint64_t told; /* the last seq in it */
} y;

#define OK(call) MUST(&y.h, call)
#define TEXT(...) mk_arena_printf(&y.h.arena, __VA_ARGS__)

/* --- files ------------------------------------------------------------------------------------ */

static void year_put(const char *path, const char *text)
{
    char hex[MK_ID_HEX];

    text =
        TEXT("schema_version = 1\noperator = '%s'\n%s", mk_peer_hex(&y.operator_.peer, hex), text);
    OK(mk_files_write(world_node(y.h.w, DESK), path, 0, MK_BYTES(text, strlen(text)), &y.h.fault));
    hosts_shelve(&y.h, world_node(y.h.w, DESK), path);
}

static void year_put_organism(const char *path, const char *name, const char *acl)
{
    year_put(path, TEXT("kind = 'organism'\nname = '%s'\nacl = [%s]\n%s"
                        "[[surface]]\nkind = 'stream'\nname = 'lines'\nlayout = 'u64'\n",
                        name, acl, y.h.committee));
}

static struct mk_id year_id(const char *name)
{
    return coa_organism_stable_id(&(struct coa_organism_config){mk_str_of(name)});
}

static const char *year_member(const char *name, const char *path)
{
    struct mk_id id = year_id(name);
    char hex[MK_ID_HEX];

    return TEXT("[[organism]]\nrole = '%s'\nstable_id = '%s'\nconfig = '%s'\n", name,
                mk_id_hex(&id, hex), path);
}

static struct chronicle_trust year_trust(unsigned month)
{
    struct chronicle_trust t;

    OK(chronicle_trust_open(&t, &y.files[month], MK_BYTES(NULL, 0), &y.h.arena, &y.h.fault));
    return t;
}

/** As an edited copy of the last file would be: with that one's `continues`. */
static void year_put_coalition(unsigned month)
{
    const struct month *m = &months[month];
    const char *all = y.h.committee;
    struct mk_buf content = {0};

    if (month > 0) {
        struct chronicle_trust last = year_trust(month - 1);

        coa_print_toml(&content, &(struct coa_form){&coa_chronicle_content_type}, &last.content);
    }
    year_put(TEXT("%u.toml", month),
             TEXT("instance_name = '%s'\n%s%s[atlas]\ninstance = 'a'\nacl = [%s]\n%s"
                  "[chronicle]\ninstance = 'c'\n%s%s[ticket_issuer]\nname = '%s'\n%s",
                  m->name, year_member("log", m->log),
                  m->second ? year_member("second", "second.toml") : "",
                  m->gated ? "{ require = 'own-issuer' }" : "", all, all,
                  mk_arena_keep(&y.h.arena, &content).p, m->issuer, all));
}

static void year_read(unsigned month)
{
    hosts_shelve(&y.h, world_node(y.h.w, DESK), TEXT("%u.toml", month));
    OK(coa_file_open(&y.files[month], TEXT("%u.toml", month), &y.h.loader.loader, &y.h.fault));
}

/* --- the integrator --------------------------------------------------------------------------- */

static void *year_open_network(struct mk_env *e, unsigned node, void *key)
{
    const struct mk_network_options o = {key, .vouched = true};
    struct mk_network *network;

    (void)node;
    mk_env_vouch(e, &o.key->peer);
    OK(mk_network_open(e, &network, &o, &y.h.fault));
    return network;
}

static void year_close_network(void *network)
{
    mk_network_close(network);
}

static struct mk_bond *year_bind(unsigned month, const char *name)
{
    struct coa_component c;
    struct mk_bond *bond;

    OK(coa_file_component(&c, &y.files[month], name, &y.h.arena, &y.h.fault));
    OK(mk_bond_open(world_state(y.h.w, USER), &bond, &c.reference, &y.h.fault));
    OK(mk_bond_wait(bond, PATIENCE_MS, &y.h.fault));
    return bond;
}

static int year_write(struct mk_bond *to)
{
    struct mk_buf number = {0};
    struct mk_bytes item;
    const struct mk_op op = {mk_op_Append, .u.append = {{&item, 1}}};
    struct mk_written written;
    int rv;

    assert_true(++y.written < WRITES_MAX);
    mk_encode(&number, &mk_u64_type, &y.written);
    item = mk_buf_bytes(&number);
    rv = mk_collection_write_wait(to, &lines, &op, MK_STEP_CERTIFIED, PATIENCE_MS, &written,
                                  &y.h.fault);
    y.acknowledged[y.written] = rv == 0;
    mk_buf_done(&number);
    return rv;
}

static void year_line_cb(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    uint64_t number;

    (void)f;
    (void)index;
    OK(mk_decode(&number, &mk_u64_type, item, NULL, &y.h.fault));
    y.seen[number]++;
}

static void year_ended_cb(struct mk_feed *f, int status, const struct mk_fault *why)
{
    (void)f;
    fail_msg("the follower ended with %d: %s", status, why->text);
}

static bool year_follower_has_all(void *unused)
{
    (void)unused;
    for (uint64_t i = 1; i <= y.written; i++) {
        if (y.acknowledged[i] && y.seen[i] != 1)
            return false;
    }
    return true;
}

/* --- the operator ----------------------------------------------------------------------------- */

/* A blocking call cannot be cut off, so a dead operator's calls reach neither disk nor network. */
static void year_burn_fuse(void *unused)
{
    (void)unused;
    if (y.fuse == 0 || world_events(y.h.w) < y.fuse || y.dead)
        return;
    y.dead = true;
    world_isolate(y.h.w, DESK);
    world_disk_fail(y.h.w, DESK, NULL, MK_EIO, UINT16_MAX);
}

static void year_catch_up(struct world *w, void *unused)
{
    (void)w;
    (void)unused;
    mk_feed_pause(y.follower, false);
}

static void year_report(void *unused, const char *event, enum rotation_step step, const char *text)
{
    (void)unused;
    (void)text;
    if (strcmp(event, "started") == 0 && step == ROTATION_RETIRE) { /* the follower lags now */
        mk_feed_pause(y.follower, true);
        year_write(y.log);
        world_after(y.h.w, WAIT_MS / 2, year_catch_up, NULL);
    }
    if (strcmp(event, "started") != 0 || y.deaths[step] == y.lives)
        return;
    assert_false(y.doomed);
    y.doomed = true;
    world_disk_fail(y.h.w, DESK, "journal", MK_EIO, UINT16_MAX);
    if (y.deaths[step]++ == 0)
        y.fuse = world_events(y.h.w) + world_chaos(y.h.w, 2u << world_chaos(y.h.w, FUSE_BITS));
}

static int year_deliver(void *unused, struct mk_fault *reterr)
{
    (void)unused;
    (void)reterr;
    hosts_deliver(&y.h, world_node(y.h.w, DESK), y.folder);
    return 0;
}

static void year_revive(void)
{
    struct world *w = y.h.w;

    world_kill(w, DESK);
    y.doomed = y.dead = false;
    y.fuse = 0;
    world_disk_fail(w, DESK, NULL, MK_EIO, 0);
    world_heal(w);
    world_restart(w, DESK);
    if (world_chaos(w, POWER_CUT_ONE_IN) == 0) {
        unsigned host = (unsigned)world_chaos(w, HOSTS);

        world_crash(w, host);
        world_restart(w, host);
    }
}

static void year_rotate(unsigned month)
{
    const char *retire[] = {months[month].retire, NULL};
    struct rotation_options o = {.before = TEXT("%u.toml", month - 1),
                                 .after = TEXT("%u.toml", month),
                                 .folder = TEXT("to-%u", month),
                                 .keys = {&y.operator_, 1},
                                 .retire = retire,
                                 .window_ms = &(uint64_t){WAIT_MS},
                                 .grace_ms = ROTATION_DAY_MS,
                                 .timeout_ms = WAIT_MS,
                                 .until = ROTATION_RECORD,
                                 .empties = true,
                                 .report = year_report,
                                 .deliver = year_deliver};

    y.folder = o.folder;
    y.lives = getenv("TEST_LONG") != NULL || !months[month].changes || retire[0] != NULL ? 2 : 0;
    memset(y.deaths, 0, sizeof y.deaths);
    for (unsigned run = 0;; run++) {
        bool waits;
        int rv;

        o.loop = world_node(y.h.w, DESK);
        o.network = world_state(y.h.w, DESK);
        rv = rotation_run(&o, &y.h.fault);
        if (rv == 0)
            break;
        waits = rv == MK_ETIMEDOUT || rv == MK_EUNREACHABLE || rv == MK_ENOMAJORITY;
        if (run == RUNS_MAX || !(waits || y.dead || (y.doomed && rv == MK_EIO)))
            fail_msg("month %u, run %u: %s", month, run, y.h.fault.text);
        year_revive();
        year_write(y.log);
    }
    for (unsigned step = 0; months[month].changes && step < ROTATION_STEPS; step++)
        assert_int_equal(y.deaths[step], y.lives);
    year_revive();
}

/* --- what must hold after each month ---------------------------------------------------------- */

static void year_entry_cb(void *file, const struct chronicle_entry *e)
{
    if (e->seq <= y.told)
        return;
    assert_int_equal(e->seq, ++y.told);
    if (!mk_peer_eq(&e->author, &y.operator_.peer))
        return; /* the members' drivers also record what they observe */
    assert_true(e->kind.tag == chronicle_kind_Advisory || chronicle_is_authoritative(e, file));
    mk_buf_printf(&y.story, "%s ", chronicle_kind_type.fields[e->kind.tag].name);
}

static struct chronicle_source year_archive(unsigned month)
{
    return chronicle_source_at(world_node(y.h.w, DESK), TEXT("to-%u.chronicle", month),
                               PATIENCE_MS);
}

static void year_check_story(unsigned month)
{
    struct chronicle_trust old = year_trust(month - 1), new = year_trust(month);
    struct chronicle_source live =
        chronicle_source_live(world_node(y.h.w, USER), year_bind(month, "chronicle"), PATIENCE_MS);
    struct chronicle_witness earlier[MONTHS];
    struct chronicle_report report;
    size_t n = 0;

    for (unsigned m = 1; m <= month; m++) {
        if (months[m].changes)
            earlier[n++] = (struct chronicle_witness){CHRONICLE_EARLIER, year_archive(m)};
    }
    if (months[month].changes)
        OK(chronicle_each(&old, &earlier[n - 1].source, year_entry_cb, &y.files[month - 1],
                          &y.h.fault));
    OK(chronicle_each(&new, &live, year_entry_cb, &y.files[month], &y.h.fault));
    assert_string_equal(mk_arena_keep(&y.h.arena, &y.story).p, months[month].story);
    OK(chronicle_verify(&new, &live, &report, earlier, n, &y.h.arena, &y.h.fault));
    assert_int_equal(report.findings.n, 0);
    assert_int_equal(report.segments, n + 1);
    mk_bond_close(live.bond);
}

static struct atlas_card year_card(unsigned month, const char *name)
{
    struct mk_bond *atlas = year_bind(month, "atlas");
    struct mk_id id = year_id(name);
    struct mk_member_id member = mk_member_id_of(&id);
    struct atlas_card card;

    OK(atlas_get_wait(atlas, &member, 0, PATIENCE_MS, &card, &y.h.arena, &y.h.fault));
    mk_bond_close(atlas);
    return card;
}

/** Whoever still holds the old file is told of the replacement. */
static void year_check_pinned(unsigned month)
{
    struct mk_bond *old = year_bind(month - 1, "chronicle");
    struct coa_organism_ref next;
    char hex[MK_ID_HEX];

    coa_chronicle(&y.files[month].config, &next);
    assert_int_equal(year_write(old), MK_ERETIRED);
    assert_non_null(strstr(y.h.fault.text, mk_id_hex(&next.stable_id, hex)));
    mk_bond_close(old);
}

static void year_check(unsigned month)
{
    struct chronicle_trust old = year_trust(month - 1), new = year_trust(month);
    struct mk_bond_status bond;
    struct atlas_card card;
    struct coa_component log;

    assert_int_equal(!mk_id_eq(&old.coalition, &new.coalition), months[month].changes);
    year_check_story(month);
    if (months[month].changes)
        year_check_pinned(month);
    if (months[month].retire != NULL)
        assert_int_equal(year_card(month - 1, months[month].retire).status.tag,
                         atlas_status_Retired);
    OK(year_write(y.log));
    assert_true(world_run_until(y.h.w, year_follower_has_all, NULL, PATIENCE_MS));
    OK(coa_file_component(&log, &y.files[month], "log", &y.h.arena, &y.h.fault));
    mk_bond_status(y.log, &bond);
    card = year_card(month, "log");
    assert_true(mk_id_eq(&bond.deployment, &log.reference.deployment));
    assert_true(mk_id_eq(&card.content_hash.v, &log.reference.deployed_content));
}

static void year_play(uint64_t seed)
{
    static const struct world_program agent = {year_open_network, year_close_network};
    static const struct mk_feed_cbs follower = {year_line_cb, .ended = year_ended_cb};
    struct world *w = world_new(seed);

    y = (struct year){0};
    hosts_init(&y.h, w);
    mk_key_from_seed(&y.operator_, (const uint8_t[32]){'o'});
    mk_key_from_seed(&y.user, (const uint8_t[32]){'u'});
    world_boot(w, DESK, &agent, &y.operator_);
    world_boot(w, USER, &agent, &y.user);
    world_on_step(w, year_burn_fuse, NULL);
    year_put_organism("log-1.toml", "log", "");
    year_put_organism("log-2.toml", "log", "{ require = 'readers' }");
    year_put_organism("second.toml", "second", "");
    year_put_coalition(0);
    year_read(0);
    hosts_boot(&y.h, "0.toml");
    y.log = year_bind(0, "log");
    OK(mk_feed_open(y.log, &y.follower, &lines, NULL, &follower, NULL));
    for (unsigned month = 1; month < MONTHS; month++) {
        year_put_coalition(month);
        year_rotate(month);
        year_read(month);
        year_check(month);
    }
    assert_true(coa_name_is_spent(&y.files[MONTHS - 1], MK_STR("harbour")));
    mk_feed_close(y.follower);
    world_free(w);
    for (unsigned month = 0; month < MONTHS; month++)
        coa_coalition_file_done(&y.files[month]);
    mk_arena_done(&y.h.arena);
}

static void a_year_with_an_operator_who_keeps_dying(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= (getenv("TEST_LONG") != NULL ? LONG_SEEDS : 1); seed++) {
        print_message("# seed %" PRIu64 "\n", seed);
        year_play(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_year_with_an_operator_who_keeps_dying)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
