/* Journals under faults, compared with what the clients recorded (mosaik/journal.h).
 *
 * JOURNAL_FROM and JOURNAL_SEEDS choose other seeds, and JOURNAL_LOG prints the hosts' logs. */
#include "journal_bed.h"

#include <stdlib.h>

#define SEEDS 12u
#define STEPS 12u
#define REPLACED 3u /* the host that the spare replaces */

static struct {
    size_t refused, uncommanded, many, clears, unattributed, vouched, retries, followed;
} seen;

static unsigned chaos(unsigned below)
{
    return (unsigned)world_chaos(bed.w, below);
}

static bool is_member(unsigned host)
{
    return (bed.members >> host & 1) != 0;
}

/* --- faults ----------------------------------------------------------------------------------- */

static void end_segment(unsigned host)
{
    const struct mk_id *deployment = &bed.references[bed.deployment].deployment;

    mk_journal_end_segment(mk_keeper_journal(bed.nodes[host]->keeper, deployment)->journal);
}

static void stop(unsigned host)
{
    if (chaos(2) == 0)
        world_kill(bed.w, host);
    else
        world_crash(bed.w, host);
}

static void disturb(void)
{
    const unsigned host = chaos(BED_HOSTS), kind = chaos(6);

    bed_send(12);
    world_run(bed.w, chaos(700));
    if (!is_member(host))
        return;
    if (kind == 0) {
        for (unsigned i = 0; i < BED_HOSTS; i++)
            stop(i);
        for (unsigned i = 0; i < BED_HOSTS; i++)
            world_restart(bed.w, i);
    } else if (kind == 1) { /* the others drop the log that it lacks */
        stop(host);
        bed_write(2 * (size_t)bed.o.snapshot_entries);
        world_restart(bed.w, host);
        world_run(bed.w, 2000);
    } else if (kind == 2) {
        end_segment(host);
    } else {
        stop(host);
        world_run(bed.w, chaos(500));
        world_restart(bed.w, host);
    }
    world_run(bed.w, chaos(1500));
}

static void upgrade(void)
{
    bed.revision = 1;
    for (unsigned i = 0; i < BED_HOSTS; i++) {
        stop(i);
        world_restart(bed.w, i);
        world_run(bed.w, 500);
    }
}

static void play(bool raises_trust)
{
    const unsigned upgrades_at = chaos(STEPS), replaces_at = chaos(STEPS / 2);
    const unsigned raises_at = chaos(STEPS / 2), rotates_at = STEPS / 2 + chaos(STEPS);

    for (unsigned step = 0; step < STEPS; step++) {
        disturb();
        bed_send(8);
        if (step == upgrades_at)
            upgrade();
        if (step == replaces_at || step == raises_at)
            world_run(bed.w, 3000);
        if (step == replaces_at)
            bed_change_roster(BED_ALL_HOSTS & ~(1u << REPLACED), MK_TRUST_ALL);
        if (step == raises_at && raises_trust)
            bed_change_roster(bed.members, MK_TRUST_MAJORITY);
        if (step == rotates_at)
            bed_rotate();
    }
    bed_await_outcomes();
    world_run(bed.w, 60000); /* leases end, and gaps are fetched */
}

/* --- a reader that follows through all of it ---------------------------------------------------
 */

static struct {
    struct mk_journal_reader *reader;
    struct mk_journal_reading reading;
    struct mk_timer timer;
    struct mk_buf records;
    uint64_t missing;
} follower;

static void follower_timer_cb(struct mk_timer *t)
{
    (void)t;
    assert_int_equal(mk_journal_read(follower.reader, &follower.reading,
                                     &(struct mk_journal_step){5, 10000, 3000}),
                     0);
}

static void follower_cb(struct mk_journal_reading *x, int status,
                        const struct mk_journal_page *page, const struct mk_fault *fault)
{
    struct mk_env *e = bed.clients[0].network->env;

    (void)x;
    if (status != 0) {
        bed.fault = *fault;
        bed_assert(status != MK_ESIGNATURE && status != MK_ECONFLICT && status != MK_EREFUSED);
    } else {
        bed_keep_page(&follower.records, page);
        follower.missing += page->missing;
    }
    mk_timer_start(e, &follower.timer, mk_now(e) + 20 * MK_MS);
}

static void follow(void)
{
    memset(&follower, 0, sizeof follower);
    follower.reader = bed_reader((struct mk_journal_request){0});
    follower.reading.cb = follower_cb;
    follower.timer.cb = follower_timer_cb;
    follower_timer_cb(&follower.timer);
}

/* A retired deployment may still refuse commands after a follower has left it. */
static struct bed_history without_late_refusals(const struct mk_journal_record *v, size_t n)
{
    struct bed_history h = {.v = mk_arena_take(&bed.arena, (n + 1) * sizeof *v)};

    for (size_t i = 0; i < n; i++) {
        if (v[i].outcome.status != (uint32_t)-MK_ERETIRED)
            h.v[h.n++] = v[i];
    }
    return h;
}

/* It accepts a gap when the hosts that have those records are down. */
static void check_follower(const struct bed_history *whole)
{
    const struct bed_history expected = without_late_refusals(whole->v, whole->n);
    const struct bed_history h =
        without_late_refusals((const void *)follower.records.p, follower.records.n / sizeof *h.v);

    if (mk_journal_warning(follower.reader) != NULL)
        bed.fault = *mk_journal_warning(follower.reader);
    bed_assert(mk_journal_warning(follower.reader) == NULL);
    bed_assert(follower.missing > 0 || bed_histories_equal(&h, &expected));
    seen.followed += follower.missing == 0;
    mk_timer_stop(&follower.timer);
    mk_journal_close(follower.reader);
    mk_buf_done(&follower.records);
}

/* --- checks ----------------------------------------------------------------------------------- */

static void check_command(const struct bed_history *h, const struct bed_command *c)
{
    unsigned listed = 0;

    for (const struct mk_journal_record *r = h->v; r < h->v + h->n; r++) {
        /* A command that meets a rotation is sent to the successor. */
        if (!mk_bytes_eq(r->command, c->bytes) || r->outcome.status == (uint32_t)-MK_ERETIRED)
            continue;
        listed++;
        bed_assert(mk_peer_eq(&r->sender, c->sender) && !r->is_repeat);
        if (c->result == BED_ACCEPTED)
            bed_assert(r->outcome.status == 0 && mk_bytes_eq(r->outcome.answer, c->answer));
        if (c->result == BED_REFUSED)
            bed_assert(r->outcome.status == (uint32_t)-MK_EREFUSED && r->n_changes == 0);
    }
    bed_assert(listed <= 1);
    bed_assert(listed == 1 || c->result == BED_UNKNOWN);
    seen.refused += c->result == BED_REFUSED;
}

static void check_commands(const struct bed_history *h)
{
    for (size_t i = 0; i < bed.n_commands; i++)
        check_command(h, &bed.commands[i]);
    for (const struct mk_journal_record *r = h->v; r < h->v + h->n; r++) {
        bool was_sent = r->origin == MK_JOURNAL_NO_COMMAND;

        for (size_t i = 0; i < bed.n_commands && !was_sent; i++)
            was_sent = mk_bytes_eq(r->command, bed.commands[i].bytes);
        bed_assert(was_sent && r->applied_ms <= r->time_ms);
        bed_assert(r->origin != MK_JOURNAL_TRUSTED || bed.references[0].trust.rule == MK_TRUST_ALL);
        seen.uncommanded += r->origin == MK_JOURNAL_NO_COMMAND && !r->changes->is_marker;
        for (size_t i = 0; i < r->n_changes; i++) {
            const bool is_named = r->origin == MK_JOURNAL_CERTIFIED && i < MK_COMMITS_MAX;
            const bool may_be_vouched = bed.o.majority && bed.o.protocol == 0 &&
                                        r->origin != MK_JOURNAL_TRUSTED && !r->changes->is_marker;

            bed_assert(r->changes[i].is_attributed == is_named || (may_be_vouched && !is_named));
            seen.unattributed += i >= MK_COMMITS_MAX && !r->changes[i].is_attributed;
            seen.vouched += !is_named && r->changes[i].is_attributed;
        }
    }
}

/* Returns the keys that it names, as bits. A value of no bytes stands for none. */
static unsigned replay(struct mk_bytes io[BED_KEYS], struct mk_bytes payload)
{
    struct mk_map_op op;
    unsigned keys = 0;

    bed_assert(mk_decode(&op, &mk_map_op_type, payload, &bed.arena, NULL) == 0);
    if (op.tag == mk_map_op_Insert || op.tag == mk_map_op_Remove) {
        const bool inserts = op.tag == mk_map_op_Insert;
        const unsigned key = *(inserts ? op.u.insert.key : op.u.remove.key).p;

        io[key] = inserts ? op.u.insert.value : MK_BYTES("", 0);
        return 1u << key;
    }
    if (op.tag == mk_map_op_Clear) {
        seen.clears++;
        memset(io, 0, BED_KEYS * sizeof *io);
        return ~0u;
    }
    bed_assert(op.tag == mk_map_op_Many);
    seen.many++;
    for (size_t i = 0; i < op.u.many.changes.n; i++) {
        const struct mk_map_change *c = &op.u.many.changes.v[i];

        io[*c->key.p] = c->value.some ? c->value.v : MK_BYTES("", 0);
        keys |= 1u << *c->key.p;
    }
    return keys;
}

static bool is_of(const struct mk_journal_change *c, unsigned surface)
{
    const struct mk_id id = mk_surface_id(&bed_surfaces[surface], &bed.references[0].stable_id);

    return mk_id_eq(&c->surface, &id) && !c->is_marker;
}

static void check_surface(const struct bed_history *h, unsigned surface)
{
    const struct mk_surfaces *all = mk_state_surfaces(bed_group(0)->st);
    struct mk_bytes map[BED_KEYS] = {{0}}, value;
    uint64_t index = 0;

    for (const struct mk_journal_record *r = h->v; r < h->v + h->n; r++) {
        for (const struct mk_journal_change *c = r->changes; c < r->changes + r->n_changes; c++) {
            if (!is_of(c, surface))
                continue;
            bed_assert(c->index == ++index);
            if (surface != BED_STREAM)
                (void)replay(map, c->payload);
            else if (mk_stream_get(all, surface, index, &value) == 0)
                bed_assert(mk_bytes_eq(value, c->payload));
        }
    }
    bed_assert(index == mk_surface_index(all, surface));
    for (unsigned key = 0; surface != BED_STREAM && key < BED_KEYS; key++)
        bed_assert(mk_map_get(all, surface, bed_key(key), &value) == 0
                       ? mk_bytes_eq(value, map[key])
                       : map[key].n == 0);
}

static struct bed_history filter(const struct bed_history *h, unsigned surface, unsigned key)
{
    struct bed_history kept = {.v = mk_arena_take(&bed.arena, h->n * sizeof *h->v)};
    struct mk_bytes map[BED_KEYS];

    for (const struct mk_journal_record *r = h->v; r < h->v + h->n; r++) {
        struct mk_journal_change *v = mk_arena_take(&bed.arena, (r->n_changes + 1) * sizeof *v);
        size_t n = 0;

        for (const struct mk_journal_change *c = r->changes; c < r->changes + r->n_changes; c++) {
            if (is_of(c, surface) && (replay(map, c->payload) >> key & 1) != 0)
                v[n++] = *c;
        }
        if (n == 0)
            continue;
        kept.v[kept.n] = *r;
        kept.v[kept.n].changes = v;
        kept.v[kept.n++].n_changes = n;
    }
    return kept;
}

static void check_key(const struct bed_history *whole, const struct mk_peer *host)
{
    const unsigned surface = chaos(2), key = chaos(BED_KEYS);
    const struct bed_history expected = filter(whole, surface, key);
    const struct mk_bytes bytes = bed_key(key);
    const struct mk_journal_request request = {
        .surface = &bed_surfaces[surface], .key = &bytes, .complete = chaos(2), .host = host};
    const struct bed_history h = host != NULL ? bed_read(request) : bed_read_copy(0, request);

    bed_assert(h.missing == 0 && h.is_complete == request.complete);
    bed_assert(bed_histories_equal(&h, &expected));
}

/* A reader that has not seen a command lists its retry. */
static void check_cursor(const struct bed_history *whole, const struct mk_peer *host)
{
    size_t at = chaos((unsigned)whole->n);
    const struct mk_journal_request request = {whole->v[at++].cursor, .complete = true,
                                               .host = host};
    const struct bed_history h = host != NULL ? bed_read(request) : bed_read_copy(0, request);

    bed_assert(h.status == 0 && h.is_complete);
    for (const struct mk_journal_record *r = h.v; r < h.v + h.n; r++) {
        if (at < whole->n && bed_records_equal(r, &whole->v[at]))
            at++;
        else
            bed_assert(r->n_changes == 0 && (r->is_repeat || r->outcome.commits.n == 0));
    }
    bed_assert(at == whole->n);
}

static void check_host(const struct bed_history *whole, unsigned host)
{
    struct bed_history h =
        bed_read((struct mk_journal_request){.complete = true, .host = &bed.peers[host]});

    bed_assert(h.status == 0 && h.missing == 0 && h.is_complete);
    bed_assert(bed_histories_equal(&h, whole));
    (void)bed_copy_disk(host);
    h = bed_read_copy(chaos(bed.deployment + 1), (struct mk_journal_request){.complete = true});
    bed_assert(h.status == 0 && h.missing == 0 && h.is_complete);
    bed_assert(bed_histories_equal(&h, whole));
    for (unsigned i = 0; i < 2; i++) {
        check_key(whole, i == 0 ? &bed.peers[host] : NULL);
        check_cursor(whole, i == 0 ? &bed.peers[host] : NULL);
    }
}

static void check_all(void)
{
    const struct bed_history whole = bed_read((struct mk_journal_request){.complete = true});

    bed_assert(whole.status == 0 && whole.missing == 0 && whole.behind == 0);
    bed_assert(whole.is_complete && whole.warning.text[0] == '\0');
    check_commands(&whole);
    check_follower(&whole);
    for (unsigned surface = 0; surface < bed.n_surfaces; surface++)
        check_surface(&whole, surface);
    for (unsigned host = 0; host < BED_HOSTS; host++) {
        if (is_member(host))
            check_host(&whole, host);
    }
    seen.retries += bed.n_retries;
}

/* --- tests ------------------------------------------------------------------------------------ */

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    uint64_t n;

    return text != NULL && mk_str_u64(&n, mk_str_of(text), UINT64_MAX) == 0 ? n : otherwise;
}

static void test_every_journal_equals_what_the_clients_recorded(void **state)
{
    const uint64_t first = setting("JOURNAL_FROM", 1), n = setting("JOURNAL_SEEDS", SEEDS);

    for (uint64_t seed = first; seed < first + n; seed++) {
        bed_open((struct bed_options){seed, seed % 3 == 0, seed % 2 == 0, BED_ALL_HOSTS, 24,
                                      seed % 5 >= 3 ? MK_PROTOCOL_RECEIPTS - 1 : 0});
        follow();
        play(/* raises_trust= */ seed % 3 == 1);
        check_all();
        (void)bed_close(state);
    }
    if (n >= SEEDS)
        assert_true(seen.refused > 0 && seen.uncommanded > 0 && seen.many > 0 && seen.clears > 0 &&
                    seen.unattributed > 0 && seen.vouched > 0 && seen.retries > 0 &&
                    seen.followed > 0);
}

static void test_the_only_journal_survives_power_loss_and_reports_a_gap(void **state)
{
    for (uint64_t seed = 1; seed <= 2; seed++) {
        const struct mk_journal_request everything = {.complete = true};
        struct bed_history h;

        bed_open((struct bed_options){seed, seed == 1, .keepers = 1, .snapshot_entries = 24});
        for (unsigned round = 0; round < 8; round++) {
            bed_send(10);
            world_run(bed.w, 200 + chaos(600));
            for (unsigned i = 0; i < BED_HOSTS; i++)
                world_crash(bed.w, i);
            for (unsigned i = 0; i < BED_HOSTS; i++)
                world_restart(bed.w, i);
            bed_await_outcomes();
        }
        h = bed_read(everything);
        bed_assert(h.status == 0 && h.is_complete);
        check_commands(&h);
        world_crash(bed.w, 0);
        bed_write(150);
        world_restart(bed.w, 0);
        bed_write(10);
        world_run(bed.w, 10000);
        h = bed_read(everything);
        bed_assert(h.status == 0 && h.missing > 0 && !h.is_complete);
        h = bed_read((struct mk_journal_request){.surface = &bed_surfaces[BED_LEFT]});
        bed_assert(h.status == 0 && h.missing > 0);
        (void)bed_copy_disk(0);
        h = bed_read_copy(0, everything);
        bed_assert(h.status == 0 && h.missing > 0 && !h.is_complete);
        (void)bed_close(state);
    }
}

static void test_a_search_prefers_a_journal_without_a_gap(void **state)
{
    (void)state;
    bed_open((struct bed_options){1, .keepers = 3});
    bed_write(20);
    world_run(bed.w, 2000);
    mk_timer_stop(&bed.nodes[0]->keeper->timer); /* or it would fetch the gap */
    end_segment(0);
    bed_write(20);
    world_run(bed.w, 2000);
    assert_int_equal(
        mk_journal_drop(
            mk_keeper_journal(bed.nodes[0]->keeper, &bed.references[0].deployment)->journal, 1),
        0);
    for (unsigned i = 0; i < 10; i++) {
        const struct bed_history h = bed_read((struct mk_journal_request){
            .surface = &bed_surfaces[BED_STREAM], .host = i == 0 ? &bed.peers[0] : NULL});

        bed_assert(h.status == 0 && (h.missing > 0) == (i == 0));
    }
}

/* As a mirror that restarts with its first handshake. */
static void test_a_bond_from_before_a_rotation_resumes_at_a_later_cursor(void **state)
{
    struct mk_journal_reader *r = NULL;
    struct bed_history before, after;
    struct mk_bond *idle;

    (void)state;
    bed_open((struct bed_options){21, true, .keepers = BED_ALL_HOSTS, .is_public = true});
    idle = bed.clients[BED_CLIENTS - 1].bond;
    bed_write(5);
    bed_rotate();
    bed_write(5);
    world_run(bed.w, 2000);
    before = bed_read((struct mk_journal_request){0});
    bed_write(5);
    world_run(bed.w, 2000);
    bed_assert(mk_id_eq(&idle->component.deployment, &bed.references[0].deployment));
    bed_assert(mk_journal_open(idle, &r,
                               &(struct mk_journal_request){.after = before.v[before.n - 1].cursor},
                               &bed.fault) == 0);
    after = bed_drain(r, 0);
    bed_assert(after.status == 0 && after.missing == 0 && after.n >= 5);
}

static void test_an_idle_follower_goes_on_after_a_rotation(void **state)
{
    const uint8_t command[] = {BED_SET_TIMER, 0, 0};
    const struct mk_journal_record *last;
    struct bed_history whole;

    (void)state;
    bed_open((struct bed_options){1, true, .keepers = 3});
    follow();
    bed_write(5);
    bed_rotate();
    bed_assert(mk_execute_wait(bed.clients[1].bond, NULL, MK_BYTES(command, sizeof command),
                               MK_STEP_CERTIFIED, BED_MS, &bed.arena, &bed.fault) == 0);
    world_run(bed.w, 10000);
    last = (const struct mk_journal_record *)(void *)(follower.records.p + follower.records.n) - 1;
    bed_assert(mk_id_eq(&last->deployment, &bed.references[1].deployment));
    whole = bed_read((struct mk_journal_request){0});
    check_follower(&whole);
}

static void test_a_reader_looks_back_across_a_raised_quorum(void **state)
{
    struct bed_history before, after;

    (void)state;
    bed_open((struct bed_options){22, true, .keepers = BED_ALL_HOSTS});
    bed_write(5);
    bed_change_roster(bed.members, MK_TRUST_TWO_THIRDS);
    bed_write(5);
    before = bed_read((struct mk_journal_request){.complete = true});
    bed_rotate();
    bed_write(5);
    after = bed_read((struct mk_journal_request){.complete = true});
    bed_assert(before.is_complete && after.is_complete && after.n > before.n);
    world_run(bed.w, 2000);
    (void)bed_copy_disk(0);
    after = bed_read_copy(1, (struct mk_journal_request){.complete = true});
    bed_assert(after.is_complete && after.n > before.n && bed_records_equal(after.v, before.v));
}

static void test_a_reader_must_be_named(void **state)
{
    struct mk_journal_reader *r;

    (void)state;
    bed_open((struct bed_options){1, .keepers = 3});
    bed_write(3);
    bed_assert(mk_journal_open(bed.clients[BED_CLIENTS - 1].bond, &r,
                               &(struct mk_journal_request){0}, &bed.fault) == 0);
    bed_assert(bed_drain(r, 0).status == MK_EREFUSED);
    bed_assert(bed_read((struct mk_journal_request){0}).n >= 3);
    bed_assert(bed_read((struct mk_journal_request){.host = &bed.peers[2]}).status == MK_ENOTFOUND);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        BED_TEST(test_every_journal_equals_what_the_clients_recorded),
        BED_TEST(test_the_only_journal_survives_power_loss_and_reports_a_gap),
        BED_TEST(test_a_search_prefers_a_journal_without_a_gap),
        BED_TEST(test_a_bond_from_before_a_rotation_resumes_at_a_later_cursor),
        BED_TEST(test_an_idle_follower_goes_on_after_a_rotation),
        BED_TEST(test_a_reader_looks_back_across_a_raised_quorum),
        BED_TEST(test_a_reader_must_be_named),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
