/* checks.c - the writing client, and what must be true after both changes (pairs.h).
 *
 *   1. Every agreed change holds, and no acknowledged write is lost.
 *   2. A host may fail, also while the owner is still absent, unless the code has changed.
 *   3. A new client works from the first handshake.
 *   4. No host keeps running a copy that was retired or withdrawn.
 *   5. The verdict that `doctor` uses is healthy then, and not while a member is down or stopped.
 *
 * A function that returns a text returns a complaint, or NULL. */
#include "pairs.h"

#include "rotation/rosters.h"

#include <internal/hosted.h>
#include <mosaik/health.h>
#include <mosaik/map.h>
#include <mosaik/roster.h>

#include <string.h>

#define CHECKS_SURVEY_MS 1000u

void checks_await(const char *(*complaint)(void), const char *what)
{
    const uint64_t start = world_time(scene.w);
    const char *why;

    pairs_say(CHECKER, "CHECKS that %s", what);
    world_run(scene.w, 1); /* hosts that were just started open */
    while ((why = complaint()) != NULL) {
        if (world_time(scene.w) > start + PATIENCE_MS)
            pairs_fail("expected that %s, but %s", what, why);
        world_run(scene.w, 500 + (world_time(scene.w) - start) / 8);
    }
}

/* --- clients ---------------------------------------------------------------------------------- */

static struct mk_env *checks_new_machine(void)
{
    world_kill(scene.w, CHECKER);
    world_lose_disk(scene.w, CHECKER);
    return world_node(scene.w, CHECKER);
}

static struct mk_bond *checks_bind_on(struct mk_env *e, struct mk_network *net)
{
    struct mk_reference notes;
    struct mk_bond *bond;

    files_write(e, "first.json", scene.handshake);
    notes = files_reference(files_open(e, "first.json"), "notes");
    MUST(mk_bond_open(net, &bond, &notes, &scene.fault));
    return bond;
}

static struct mk_bond *checks_bind(struct mk_env *e, const struct mk_key *key)
{
    return checks_bind_on(e, hosts_connect(e, key));
}

static int checks_put(struct mk_bond *b, struct mk_fault *reterr)
{
    static uint32_t last;
    const uint32_t key = ++last;
    const int rv = notes_put(b, key, reterr);

    if (rv >= 0)
        mk_buf_put(&scene.acknowledged, &key, sizeof key);
    return rv;
}

static struct mk_fault checks_writer_fault;

static void checks_run_writer(struct mk_env *e, void *arg)
{
    struct mk_bond *bond = checks_bind(e, &scene.writer);

    (void)arg;
    for (;;) {
        if (checks_put(bond, &checks_writer_fault) < 0)
            pairs_say(WRITER, "a write fails: %s", checks_writer_fault.text);
        else if (scene.stops_writing)
            break;
        mk_loop_pause(e, (uint32_t)world_workload(scene.w, 1500));
    }
    scene.stops_writing = false;
}

void checks_start_writer(void)
{
    sim_thread_start(world_node(scene.w, WRITER), checks_run_writer, NULL);
}

static const char *checks_last_write(void)
{
    return scene.stops_writing ? checks_writer_fault.text : NULL;
}

static const char *checks_new_client(void)
{
    struct mk_bond *bond = checks_bind(checks_new_machine(), &scene.writer);
    struct mk_fault why = {{0}};
    const int answer = checks_put(bond, &why);
    const uint32_t *keys = (const void *)scene.acknowledged.p;
    unsigned setting = 0, revision = 0;
    struct mk_bytes value;
    struct mk_map *map;

    for (const struct planned *c = scene.changes; c < scene.changes + CHANGES; c++) {
        setting |= c->kind == CHANGE_SETTING ? BIT(c->index) : 0;
        revision = c->kind == UPGRADE ? 1 + c->index : revision;
    }
    if (answer < 0)
        return TEXT("its write fails: %s", why.text);
    if ((unsigned)answer != NOTES_ANSWER(setting, revision))
        pairs_fail("the answer is %d, not that of setting %u and revision %u", answer, setting,
                   revision);
    world_run(scene.w, 500); /* the copy may come from a member that is a moment behind */
    MUST(mk_map_open(bond, &map, notes_maps, NULL, NULL));
    if (mk_map_wait(map, 0, REQUEST_MS, &why) != 0)
        return TEXT("it cannot read: %s", why.text);
    for (size_t i = 0; i < scene.acknowledged.n / sizeof *keys; i++) {
        if (mk_map_read(map, mk_encode_in(&scene.arena, &mk_u32_type, &keys[i]), &value) != 0)
            return TEXT("the acknowledged write %u is lost", keys[i]);
    }
    return NULL;
}

void checks_admitted(struct mk_env *e, struct planned *c)
{
    struct mk_network *net = hosts_connect(e, &c->key);
    struct mk_bond *bond = checks_bind_on(e, net);

    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        if (hosts_at(i) != NULL && world_chaos(scene.w, 2) == 0)
            hosts_start(i);
    }
    while (checks_put(bond, &c->waits) < 0) {
        if (strstr(c->waits.text, "clause 0") != NULL)
            pairs_fail("an admitted writer is refused: %s", c->waits.text);
        mk_loop_pause(e, 200);
    }
    mk_network_close(net);
}

static const char *checks_writers(void)
{
    for (const struct planned *c = scene.changes; c < scene.changes + CHANGES; c++) {
        struct mk_fault why = {{0}};
        int rv;

        if (c->edit != ADMIT && c->edit != EXCLUDE)
            continue;
        rv = checks_put(checks_bind(checks_new_machine(), &c->key), &why);
        if (rv >= 0 && c->kind != ADMIT)
            pairs_fail("the key of change %u can write", c->index);
        if (rv < 0 && (c->kind == ADMIT || strstr(why.text, "clause 0") == NULL))
            return TEXT("the write of change %u fails: %s", c->index, why.text);
    }
    return NULL;
}

/* --- committees ------------------------------------------------------------------------------- */

/** Lent until the next call. */
static const struct present *checks_present(unsigned host)
{
    static struct present p;

    present_done(&p);
    MUST(present_load(&hosts_at(host)->io, &p, SIM_HOST_CONFIG, &scene.fault));
    return &p;
}

static bool checks_is_added(const struct present_component *c)
{
    return mk_str_starts(mk_str_of(c->name), "added");
}

static struct mk_health checks_verdict(const struct present *p, const struct present_component *c)
{
    struct mk_network *net = hosts_connect(checks_new_machine(), NULL);
    struct mk_survey *survey;
    struct mk_health h;

    for (size_t i = 0; i < p->later.n; i++)
        mk_network_hint(net, p->later.v[i].address, NULL);
    survey = mk_survey_new(net);
    mk_survey_add(survey, &c->reference);
    mk_survey_ask(survey, CHECKS_SURVEY_MS);
    mk_survey_health(survey, &h, 0, &c->reference, /* any_deployment= */ false);
    mk_survey_free(survey);
    mk_network_close(net);
    return h;
}

static bool checks_awaits_owner(const struct present_component *c)
{
    return !scene.owner_is_back && scene.changes[0].is_done &&
           (plan_last_hosts() & BIT(scene.absent)) != 0 &&
           (checks_is_added(c) || (c->kind == NULL && plan_count(UPGRADE) > 0));
}

static const char *checks_health(void)
{
    const struct present *p = checks_present(HOME);

    for (const struct present_component *c = p->v; c < p->v + p->n; c++) {
        const struct mk_health h = checks_verdict(p, c);

        if (checks_awaits_owner(c) && h.why[0] == '\0')
            return TEXT("%s counts as healthy without the absent owner's consent", c->name);
        if (!checks_awaits_owner(c) && h.why[0] != '\0')
            return TEXT("%s: %s", c->name, h.why);
    }
    return NULL;
}

static const char *checks_member(unsigned host, const struct present_component *c)
{
    const unsigned hosts = checks_is_added(c) ? plan_lasting_hosts() : plan_last_hosts();
    struct mk_retirement_marker marker;
    struct mk_hosted member;
    unsigned seated = 0;

    if ((hosts & BIT(host)) == 0 ||
        (checks_awaits_owner(c) && (host == scene.absent || checks_is_added(c))))
        return NULL;
    if (hosts_at(host) == NULL ||
        !mk_hosted_state(hosts_at(host)->run.node, &member, &c->deployment))
        return TEXT("n%u does not run %s", host, c->name);
    if (mk_hosted_marker(hosts_at(host)->run.node, &marker, &c->deployment))
        return TEXT("%s is retired", c->name);
    for (unsigned i = 0; i < HOSTS_MAX; i++)
        seated |= mk_roster_has(member.roster, &scene.hosts[i].peer) ? BIT(i) : 0;
    if (seated != hosts)
        return TEXT("%s at n%u has the hosts %#x instead of %#x", c->name, host, seated, hosts);
    if (!checks_is_added(c) &&
        (member.trust.rule == MK_TRUST_TWO_THIRDS) != (plan_count(RAISE_QUORUM) > 0))
        return TEXT("%s at n%u has the wrong quorum", c->name, host);
    return NULL;
}

static const char *checks_operator(const struct present *p, const struct present_component *c)
{
    struct rotation_roster now = {&c->reference};

    if (strcmp(c->name, "notes") != 0 || plan_count(NEW_OPERATOR) == 0)
        return NULL;
    MUST(rotation_ask_rosters(checks_new_machine(), &now, 1, p->hosts, REQUEST_MS, &scene.arena,
                              &scene.fault));
    for (const struct planned *x = scene.changes; x < scene.changes + CHANGES; x++) {
        if (now.operator_.some && mk_peer_eq(&now.operator_.v, &x->key.peer))
            return NULL;
    }
    return "notes does not have the new operator";
}

static const char *checks_changes_hold(void)
{
    const struct present *p = checks_present(HOME);
    const char *why = NULL;

    if (p->n != COMMITTEES + plan_count(ADD_ORGANISM))
        return TEXT("the directory of n%u has %zu components", HOME, p->n);
    if (p->opened_file->config.organisms.n != 1 + plan_count(ADD_ORGANISM))
        return TEXT("the coalition lists %zu organisms", p->opened_file->config.organisms.n);
    for (const struct present_component *c = p->v; why == NULL && c < p->v + p->n; c++) {
        for (unsigned i = 0; why == NULL && i < HOSTS_MAX; i++)
            why = checks_member(i, c);
        why = why != NULL ? why : checks_operator(p, c);
    }
    return why;
}

/* A retired Atlas stays for some minutes, and a retired copy with a file store for ever. */
static bool checks_is_kept(const json_t *component)
{
    const bool is_atlas =
        strcmp(json_string_value(json_object_get(component, "component")), "atlas") == 0;

    return (is_atlas || scene.is_wasm) && (json_is_object(json_object_get(component, "retired")) ||
                                           json_is_true(json_object_get(component, "ended")));
}

static const char *checks_no_copies(void)
{
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        const size_t wanted =
            COMMITTEES + ((plan_lasting_hosts() & BIT(i)) != 0 ? plan_count(ADD_ORGANISM) : 0);
        struct mk_buf text = {0};
        json_t *status, *c;
        size_t n = 0, k;

        if ((plan_last_hosts() & BIT(i)) == 0)
            continue;
        mk_node_status(hosts_at(i)->run.node, &text);
        status = json_loadb((const char *)text.p, text.n, 0, NULL);
        json_array_foreach(json_object_get(status, "components"), k, c)
        {
            n += !checks_is_kept(c);
        }
        json_decref(status);
        mk_buf_done(&text);
        if (n != wanted)
            return TEXT("n%u runs %zu members instead of %zu", i, n, wanted);
        if (checks_present(i)->n != wanted)
            return TEXT("the directory of n%u has %zu components", i, checks_present(i)->n);
    }
    return NULL;
}

/* --- one host fails --------------------------------------------------------------------------- */

static const struct present *checks_before_failure;

static const char *checks_degraded(void)
{
    const struct present *p = checks_before_failure;

    for (const struct present_component *c = p->v; c < p->v + p->n; c++) {
        struct mk_health h;

        if (checks_is_added(c))
            continue;
        h = checks_verdict(p, c);
        if (h.why[0] == '\0')
            pairs_fail("%s counts as healthy while a member is down", c->name);
        if (!h.majority || h.writes_blocked)
            return TEXT("%s: %s", c->name, h.why);
    }
    return NULL;
}

/* The first handshake needs one of its addresses to be served. */
static void checks_fail_one_host(void)
{
    unsigned i;

    do
        i = (unsigned)world_chaos(scene.w, HOSTS_MAX);
    while ((plan_last_hosts() & BIT(i)) == 0 || plan_lasting_hosts() == BIT(i));
    checks_before_failure = checks_present(HOME);
    pairs_say(i, "FAULT: crash");
    world_crash(scene.w, i);
    checks_await(checks_new_client, "a new client works while one host is down");
    checks_await(checks_degraded, "each committee works while one host is down");
    hosts_start(i);
}

void checks_before(void)
{
    world_run(scene.w, 2000);
    checks_await(checks_health, "the coalition starts");
}

static void checks_settled(void)
{
    checks_await(checks_changes_hold, "both changes hold");
    checks_await(checks_health, "the verdict is right");
}

void checks_recovered(void)
{
    world_kill(scene.w, WRITER);
    checks_await(checks_new_client, "a new client finds every write after the recovery");
    checks_await(checks_writers, "exactly the admitted keys can still write");
}

void checks_after(void)
{
    checks_settled();
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        if ((plan_last_hosts() & BIT(i)) == 0)
            world_crash(scene.w, i);
    }
    scene.stops_writing = true;
    checks_await(checks_last_write, "the first client still writes");
    world_kill(scene.w, WRITER);
    if (plan_count(UPGRADE) > 0) {
        scene.owner_is_back = true;
        checks_settled();
    }
    checks_fail_one_host();
    checks_await(checks_writers, "exactly the admitted keys can write");
    scene.owner_is_back = true;
    checks_settled();
    checks_await(checks_no_copies, "no other copy runs");
}
