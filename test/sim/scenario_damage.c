/* Flipped bits, lost files and old copies on a member's disk: the member reports the damage, and
 * the others refill it. */
#include "disks_bed.h"

static const char *group_hex(struct cluster *c)
{
    static char hex[MK_ID_HEX];

    return mk_id_hex(&c->deployment, hex);
}

/* A bit of the last place in its log where that text stands. The process is not up. */
static void rot_text(struct cluster *c, unsigned i, const char *text)
{
    size_t n = strlen(text);
    struct mk_buf log = {0};

    assert_int_equal(world_disk_read(c->w, i, "log/000001.seg", &log), 0);
    while (log.n > n && memcmp(log.p + log.n - n, text, n) != 0)
        log.n--;
    assert_true(log.n > n);
    world_disk_rot(c->w, i, "log/000001.seg", log.n - 2);
    mk_buf_done(&log);
}

static void flip_log(struct cluster *c, unsigned i)
{
    world_crash(c->w, i);
    rot_text(c, i, "set k30");
    world_restart(c->w, i);
}

static bool is_mended(void *arg)
{
    struct failed *x = arg;
    struct mk_group_status s;

    cluster_status(x->c, x->i, &s);
    return s.mended > 0;
}

/* It says so, with file and place, and takes no part. */
static void says_damaged(struct cluster *c, unsigned i, const char *part)
{
    struct mk_group_status s;

    cluster_status(c, i, &s);
    if (s.state != MK_GROUP_DAMAGED || strstr(s.why, part) == NULL ||
        strstr(s.why, "offset") == NULL)
        cluster_violation("member %u does not say '%s' but '%s'", i, part, s.why);
    if (s.term != 0 || s.vote != 0)
        cluster_violation("member %u takes part, damaged as it is", i);
}

/* What the others have when i begins anew: it signs nothing below that again. */
static void note_blank(struct cluster *c, unsigned i)
{
    struct mk_group_status s;

    for (unsigned k = 0; k < c->n; k++) {
        cluster_status(c, k, &s);
        c->blank[i] = s.commit > c->blank[i] ? s.commit : c->blank[i];
    }
}

/* What `host start --set-aside` does. */
static void set_aside(struct cluster *c, unsigned i)
{
    struct mk_buf kept = {0};

    note_blank(c, i);
    world_kill(c->w, i);
    c->aside |= 1u << i;
    world_restart(c->w, i);
    assert_int_equal(world_disk_read(c->w, i, "damaged/why", &kept), 0);
    mk_buf_done(&kept);
}

static void write_some(struct cluster *c, unsigned n)
{
    char key[16], value[16];

    for (unsigned i = 0; i < n; i++) {
        snprintf(key, sizeof key, "k%u", i % 50);
        snprintf(value, sizeof value, "%u", i);
        assert_int_equal(cluster_set(c, key, value, 5000), 0);
    }
}

/* One member's: it is filled again from the others, with nobody's word, and votes again. */
static void test_a_flipped_bit_in_the_log(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 430});
    struct failed x = {c, 2};
    struct mk_group_status s;

    (void)state;
    write_some(c, 60);
    assert_true(cluster_until_equal(c, 5000));
    note_blank(c, 2);
    flip_log(c, 2);
    says_damaged(c, 2, "log/000001.seg: damaged records");
    assert_true(world_run_until(c->w, is_mended, &x, 20000));
    cluster_status(c, 2, &s);
    assert_int_equal(s.damages, 1);
    assert_true(cluster_until_equal(c, 20000));
    assert_true(cluster_until_settled(c, 10000));
    world_crash(c->w, 2); /* what it has now lasts */
    world_restart(c->w, 2);
    world_kill(c->w, 1);
    assert_true(cluster_until_ready(c, 10000)); /* and its vote counts */
    assert_int_equal(cluster_set(c, "c", "3", 5000), 0);
    world_restart(c->w, 1);
    converge_and_end(c);
}

static bool leads_now(void *arg)
{
    struct failed *x = arg;

    return cluster_leader(x->c) == (int)x->i;
}

static bool is_seated(void *arg)
{
    struct failed *x = arg;

    return cluster_in_roster(x->c, x->i);
}

/* The same where the leader came with a later roster than the damaged one knows of: it asks that
 * leader too, once the others have shown it the chain of rosters. */
static void test_a_leader_of_a_later_roster(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 432, .spares = 1});
    struct failed x = {c, 1}, newcomer = {c, 3};

    (void)state;
    write_some(c, 60);
    assert_true(cluster_until_equal(c, 5000));
    assert_int_equal(cluster_propose(c, 0xb), 0); /* 3 in the place of 2 */
    assert_true(world_run_until(c->w, is_seated, &newcomer, 20000));
    assert_true(cluster_until_settled(c, 20000));
    world_kill(c->w, 2);
    assert_int_equal(mk_group_transfer(cluster_group(c, (unsigned)cluster_leader(c)), &c->peers[3]),
                     0);
    assert_true(world_run_until(c->w, leads_now, &newcomer, 5000));
    note_blank(c, 1);
    flip_log(c, 1);
    assert_true(world_run_until(c->w, is_mended, &x, 20000));
    assert_true(cluster_until_settled(c, 10000));
    assert_int_equal(cluster_set(c, "c", "3", 5000), 0);
    world_restart(c->w, 2);
    converge_and_end(c);
}

/* The leader's confirmation takes longer than the pause between two questions on a short path. */
static void test_a_distant_member_is_mended(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 430});
    struct failed x = {c, 2};

    (void)state;
    write_some(c, 60);
    assert_true(cluster_until_equal(c, 5000));
    world_link(c->w, WORLD_ALL, WORLD_ALL, (struct world_link){300000, 300100});
    world_run(c->w, 30000);
    note_blank(c, 2);
    flip_log(c, 2);
    assert_true(world_run_until(c->w, is_mended, &x, 60000));
    cluster_free(c);
}

static void test_a_flipped_bit_in_a_snapshot(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 431, .snapshot_entries = 50});
    struct failed x = {c, 1};
    struct mk_group_status s;
    char path[160];

    (void)state;
    write_some(c, 180);
    assert_true(cluster_until_equal(c, 5000));
    cluster_status(c, 1, &s);
    assert_true(s.snapshot > 0);
    snprintf(path, sizeof path, "snap/%s/%016llx.snap", group_hex(c),
             (unsigned long long)s.snapshot);
    note_blank(c, 1);
    world_kill(c->w, 1);
    world_disk_rot(c->w, 1, path, 300);
    world_restart(c->w, 1);
    says_damaged(c, 1, ".snap: a damaged chunk at offset 0");
    world_crash(c->w, 1); /* a restart changes nothing */
    world_restart(c->w, 1);
    says_damaged(c, 1, ".snap: a damaged chunk at offset 0");
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    assert_true(world_run_until(c->w, is_mended, &x, 20000));
    assert_true(cluster_until_equal(c, 20000));
    assert_true(cluster_until_settled(c, 10000));
    converge_and_end(c);
}

/* Protocol-Aware Recovery's case: an entry is on two of three disks and acknowledged, the third
 * member is behind. One of the two loses it to a flipped bit; the other is away. The damaged one
 * must not help the third to lead without the entry. */
static void test_a_flipped_bit_and_one_behind(void **state)
{
    for (uint64_t seed = 434; seed < 444; seed++) {
        struct cluster *c = ready(&(struct cluster_options){.seed = seed});
        unsigned leader = (unsigned)cluster_leader(c), behind = (leader + 1) % 3;
        struct failed x = {c, (leader + 2) % 3};

        (void)state;
        write_some(c, 20);
        assert_true(cluster_until_equal(c, 5000));
        world_isolate(c->w, behind);
        assert_int_equal(cluster_set(c, "only", "two", 5000), 0);
        world_run(c->w, 300); /* the newest frame has one behind it */
        world_crash(c->w, leader);
        world_crash(c->w, x.i);
        note_blank(c, x.i);
        rot_text(c, x.i, "only");
        world_heal(c->w);
        world_restart(c->w, x.i);
        says_damaged(c, x.i, "log/000001.seg: damaged records");
        world_run(c->w, 3000);
        assert_int_equal(cluster_leader(c), -1);
        says_damaged(c, x.i, "log/000001.seg: damaged records");
        world_restart(c->w, leader); /* who has it */
        assert_true(world_run_until(c->w, is_mended, &x, 20000));
        assert_true(cluster_until_equal(c, 20000));
        assert_string_equal(cluster_value(c, x.i, "only"), "two");
        assert_true(cluster_until_settled(c, 10000));
        converge_and_end(c);
    }
}

static bool has_caught_up(void *arg)
{
    struct failed *x = arg;
    struct mk_group_status s, l;

    cluster_status(x->c, x->i, &s);
    cluster_status(x->c, (unsigned)cluster_leader(x->c), &l);
    return s.applied == l.applied && s.applied > 0;
}

/* The leader's snapshot, which a member that was away needs: the leader finds out when it reads
 * the chunk, gives nothing of it, and takes another of the state in its memory. */
static void test_a_flipped_bit_in_what_is_given(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 433, .snapshot_entries = 50});
    struct failed x = {c, cluster_follower(c)};
    unsigned leader = (unsigned)cluster_leader(c);
    struct mk_group_status s;
    char path[160];

    (void)state;
    world_kill(c->w, x.i);
    write_some(c, 220);
    cluster_status(c, leader, &s);
    snprintf(path, sizeof path, "snap/%s/%016llx.snap", group_hex(c),
             (unsigned long long)s.snapshot);
    world_disk_rot(c->w, leader, path, 300);
    world_restart(c->w, x.i);
    assert_true(world_run_until(c->w, has_caught_up, &x, 20000));
    cluster_status(c, leader, &s);
    assert_int_equal(s.damages, 1);
    assert_non_null(strstr(s.damage, path));
    assert_non_null(strstr(s.damage, ": a damaged chunk at offset 0"));
    assert_int_equal(cluster_leader(c), (int)leader);
    world_crash(c->w, leader); /* what it has on disk is whole again */
    world_restart(c->w, leader);
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    assert_true(cluster_until_settled(c, 10000));
    converge_and_end(c);
}

/* A majority's: the group halts, says so, and nothing is made up. */
static void test_flipped_bits_of_a_majority(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 432});
    struct mk_group_status s;

    (void)state;
    write_some(c, 60);
    assert_true(cluster_until_equal(c, 5000));
    flip_log(c, 1);
    flip_log(c, 2);
    for (unsigned round = 0; round < 2; round++) {
        world_run(c->w, 5000);
        says_damaged(c, 1, "log/000001.seg: damaged records");
        says_damaged(c, 2, "log/000001.seg: damaged records");
        assert_int_equal(cluster_command(c, 0, "set b 2", 3000), MK_ETIMEDOUT);
        cluster_status(c, 0, &s);
        assert_non_null(strstr(s.why, "no majority: 2 members are damaged"));
        for (unsigned i = 1; i < 3; i++) {
            world_crash(c->w, i); /* another start does not help, nor harm */
            world_restart(c->w, i);
        }
    }
    set_aside(c, 1); /* against the advice */
    set_aside(c, 2);
    world_run(c->w, 5000);
    assert_int_equal(cluster_command(c, 0, "set b 2", 3000), MK_ETIMEDOUT);
    cluster_status(c, 0, &s);
    assert_non_null(strstr(s.why, "lost the disk"));
    assert_string_equal(cluster_value(c, 0, "b"), "");
    cluster_free(c);
}

/* The file goes; the member does not open, and names it. says lasts. */
static void lose_file(struct cluster *c, unsigned i, const char *path, const char *says)
{
    const struct process *p;

    c->excuse = says;
    world_crash(c->w, i);
    world_disk_remove(c->w, i, path);
    world_restart(c->w, i);
    p = cluster_process(c, i);
    if (p->group != NULL || strstr(p->failed, says) == NULL || strstr(p->failed, path) == NULL)
        cluster_violation("member %u does not say '%s: %s' but '%s'", i, path, says, p->failed);
}

/* One that does not open: the others go on; told to, it begins anew. */
static void begins_anew(struct cluster *c, unsigned i)
{
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    set_aside(c, i);
    assert_true(cluster_until_settled(c, 20000));
    converge_and_end(c);
}

/* The log's key is gone, while the log is young: it is not begun anew by itself. */
static void test_the_key_of_a_young_log_goes(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 434});

    (void)state;
    lose_file(c, 2, "log/key", "it is missing");
    begins_anew(c, 2);
}

/* ... of all: no other committee is founded in the place of this one. */
static void test_the_keys_of_all_logs_go(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 435});

    (void)state;
    for (unsigned i = 0; i < c->n; i++)
        world_crash(c->w, i);
    for (unsigned i = 0; i < c->n; i++)
        lose_file(c, i, "log/key", "it is missing");
    world_run(c->w, 5000);
    for (unsigned i = 0; i < c->n; i++)
        assert_null(cluster_process(c, i)->group);
    cluster_free(c);
}

/* The first file of a log is 1 MiB: they go on in a second one. */
static void two_segments(struct cluster *c)
{
    static char command[100000];

    memset(command, 'x', sizeof command - 1);
    memcpy(command, "fill ", 5);
    for (unsigned k = 0; k < 16; k++)
        assert_int_equal(cluster_command(c, (unsigned)cluster_leader(c), command, 10000), 0);
    assert_true(cluster_until_equal(c, 10000));
    world_run(c->w, 2000);
}

/* The file that a log goes on in, as its note says. */
static void lose_newest(struct cluster *c, unsigned i)
{
    struct mk_buf b = {0};
    unsigned best = 0;
    char path[32];

    assert_int_equal(world_disk_read(c->w, i, "log/top", &b), 0);
    for (size_t at = 0; at < b.n; at += b.n / 2) /* u64 segment, u64 file: both small here */
        if (b.p[at + 8] > b.p[best + 8])
            best = (unsigned)at;
    assert_true(b.p[best + 8] > 1);
    snprintf(path, sizeof path, "log/%06u.seg", b.p[best + 16]);
    mk_buf_done(&b);
    lose_file(c, i, path, "missing or empty");
}

/* A member whose log ends early has forgotten votes and entries: it does not open, and the others
 * go on; told to, it begins anew. */
static void test_the_newest_segment_goes(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 436});

    (void)state;
    two_segments(c);
    lose_newest(c, 2);
    begins_anew(c, 2);
}

/* ... a majority's: what was acknowledged is not made up anew without it. */
static void test_the_newest_segments_of_a_majority_go(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 437});

    (void)state;
    two_segments(c);
    world_crash(c->w, 0);
    lose_newest(c, 1);
    lose_newest(c, 2);
    world_restart(c->w, 0);
    world_run(c->w, 5000);
    assert_int_equal(cluster_command(c, 0, "set b 2", 3000), MK_ETIMEDOUT);
    assert_null(cluster_process(c, 1)->group);
    assert_null(cluster_process(c, 2)->group);
    cluster_free(c);
}

static const char *const log_files[] = {"log/000001.seg", "log/top"};

struct copy {
    struct mk_buf files[sizeof log_files / sizeof log_files[0]];
};

static void copy_log(struct cluster *c, unsigned i, struct copy *ret)
{
    for (unsigned k = 0; k < sizeof log_files / sizeof log_files[0]; k++) {
        mk_buf_clear(&ret->files[k]);
        assert_int_equal(world_disk_read(c->w, i, log_files[k], &ret->files[k]), 0);
    }
}

/* It is not up. */
static void put_back(struct cluster *c, unsigned i, struct copy *old)
{
    for (unsigned k = 0; k < sizeof log_files / sizeof log_files[0]; k++) {
        world_disk_put(c->w, i, log_files[k], mk_buf_bytes(&old->files[k]));
        mk_buf_done(&old->files[k]);
    }
}

struct told {
    struct cluster *c;
    unsigned who;
};

/* Its leader says so of it, and it of itself. */
static bool both_say_it_forgot(void *arg)
{
    struct told *x = arg;
    int leader = cluster_leader(x->c);
    struct mk_group_status s;
    char said[MK_REASON_MAX];
    bool says = false;

    if (leader < 0)
        return false;
    for (unsigned i = 0; i < 8; i++)
        says = says || (mk_group_estranged(cluster_group(x->c, (unsigned)leader), i, said) &&
                        strstr(said, "acknowledged entry") != NULL &&
                        strstr(said, "an old copy of it was put back") != NULL);
    cluster_status(x->c, (unsigned)leader, &s);
    says = says && s.forgot == 1;
    cluster_status(x->c, x->who, &s);
    return says && s.state == MK_GROUP_FAILED && strstr(s.why, "restart it") != NULL &&
           strstr(s.damage, "acknowledged entry") != NULL;
}

static bool is_filled_again(void *arg)
{
    struct told *x = arg;
    struct mk_group_status s;

    cluster_status(x->c, x->who, &s);
    return s.mended == 1;
}

/* An old copy of a log is whole, and a lie: whoever has it promised more than it knows. Its leader
 * remembers what it acknowledged; it stops, and its next start begins anew. */
static void test_an_old_log_is_put_back(void **state)
{
    (void)state;
    for (uint64_t seed = 438; seed < 443; seed++) {
        struct cluster *c = ready(&(struct cluster_options){.seed = seed});
        struct told x = {c, cluster_follower(c)};
        struct copy old = {0};

        c->excuse = "restart it";
        world_run(c->w, 1000);
        copy_log(c, x.who, &old);
        for (unsigned k = 0; k < 20; k++)
            assert_int_equal(cluster_set(c, "b", k % 2 != 0 ? "1" : "2", 5000), 0);
        assert_true(cluster_until_equal(c, 10000));
        world_run(c->w, seed % 2 != 0 ? 100 : 5000); /* the group rests then */
        world_crash(c->w, x.who);
        put_back(c, x.who, &old);
        world_restart(c->w, x.who);
        assert_true(world_run_until(c->w, both_say_it_forgot, &x, 20000));
        assert_int_equal(cluster_set(c, "c", "1", 5000), 0); /* the others go on */
        note_blank(c, x.who);
        world_crash(c->w, x.who);
        world_restart(c->w, x.who);
        assert_true(world_run_until(c->w, is_filled_again, &x, 20000));
        assert_true(cluster_until_settled(c, 20000));
        converge_and_end(c);
    }
}

/* What looks like it and is none: restarts in whatever state, again and again. */
static void test_who_forgot_nothing_is_not_told_so(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 443, .clients = 2});

    (void)state;
    cluster_workload(c, 2, 5);
    for (unsigned round = 0; round < 30; round++) {
        unsigned i = round % c->n;

        world_run(c->w, 100 + 37 * round);
        world_crash(c->w, i);
        world_run(c->w, 10 * (round % 40));
        world_restart(c->w, i);
        assert_true(cluster_until_ready(c, 20000));
        for (unsigned k = 0; k < c->n; k++) {
            struct mk_group_status s;

            cluster_status(c, k, &s);
            assert_int_equal(s.forgot, 0);
        }
    }
    cluster_workload_stop(c);
    converge_and_end(c);
}

static bool has_found_damage(void *arg)
{
    struct failed *x = arg;
    struct mk_group_status s;

    cluster_status(x->c, x->i, &s);
    return s.damages > 0;
}

/* A bit turns under a member that is up: it is found without a restart, what is in memory is
 * written anew, and the next start finds nothing. */
static void found_by_the_scrub(struct cluster *c, unsigned i, const char *part)
{
    struct failed x = {c, i};
    struct mk_group_status s;

    assert_true(world_run_until(c->w, has_found_damage, &x, 200000));
    cluster_status(c, i, &s);
    assert_non_null(strstr(s.damage, part));
    assert_true(s.state == MK_GROUP_FOLLOWING || s.state == MK_GROUP_LEADING);
    world_run(c->w, 5000);
    for (unsigned round = 0; round < 2; round++) {
        world_crash(c->w, i);
        world_restart(c->w, i);
        assert_true(cluster_until_ready(c, 20000));
        assert_true(cluster_until_equal(c, 20000));
        cluster_status(c, i, &s);
        assert_int_equal(s.damages, 0);
    }
}

static void test_a_scrub_finds_a_bit_in_the_log(void **state)
{
    for (uint64_t seed = 450; seed < 454; seed++) {
        struct cluster *c = ready(&(struct cluster_options){.seed = seed});

        (void)state;
        write_some(c, 60);
        assert_true(cluster_until_equal(c, 5000));
        rot_text(c, seed % 3, "set k30");
        found_by_the_scrub(c, seed % 3, "log/000001.seg: damaged records");
        converge_and_end(c);
    }
}

static void test_a_scrub_finds_a_bit_in_a_snapshot(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 455, .snapshot_entries = 50});
    struct mk_group_status s;
    char path[160];

    (void)state;
    write_some(c, 180);
    assert_true(cluster_until_equal(c, 5000));
    cluster_status(c, 1, &s);
    snprintf(path, sizeof path, "snap/%s/%016llx.snap", group_hex(c),
             (unsigned long long)s.snapshot);
    world_disk_rot(c->w, 1, path, 300);
    found_by_the_scrub(c, 1, ".snap: a damaged chunk at offset 0");
    converge_and_end(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_flipped_bit_in_the_log),
        cmocka_unit_test(test_a_leader_of_a_later_roster),
        cmocka_unit_test(test_a_distant_member_is_mended),
        cmocka_unit_test(test_a_flipped_bit_in_a_snapshot),
        cmocka_unit_test(test_a_flipped_bit_and_one_behind),
        cmocka_unit_test(test_a_flipped_bit_in_what_is_given),
        cmocka_unit_test(test_flipped_bits_of_a_majority),
        cmocka_unit_test(test_the_key_of_a_young_log_goes),
        cmocka_unit_test(test_the_keys_of_all_logs_go),
        cmocka_unit_test(test_the_newest_segment_goes),
        cmocka_unit_test(test_the_newest_segments_of_a_majority_go),
        cmocka_unit_test(test_an_old_log_is_put_back),
        cmocka_unit_test(test_who_forgot_nothing_is_not_told_so),
        cmocka_unit_test(test_a_scrub_finds_a_bit_in_the_log),
        cmocka_unit_test(test_a_scrub_finds_a_bit_in_a_snapshot),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
