/* test_store_damage.c - logs with wrong bytes, missing files or another format. */
#include "store_bed.h"

static unsigned spoiled[GROUPS + 1]; /* how often each group was; the last: none */

/* It opens; at most one group is damaged, and says where; all others have all that was written. */
static void reopen_has_all_but_one(struct world *w, const char *path, uint64_t off)
{
    static struct model_group got;
    unsigned damaged = GROUPS;
    struct node *n;

    world_restart(w, 0);
    n = world_state(w, 0);
    if (n->rv != 0)
        fail_msg("a byte at %d: %s", (int)off, n->fault.text);
    for (unsigned k = 0; k < GROUPS; k++) {
        struct mk_id id = group_id(k);
        const char *why = mk_store_damage(mk_store_group(n->store, &id));

        if (why[0] != 0) {
            if (strstr(why, path) == NULL || strstr(why, "offset") == NULL)
                fail_msg("no place in: %s", why);
            assert_int_equal(damaged, GROUPS);
            damaged = k;
            continue;
        }
        recovered(n->store, k, &got);
        if (!same(&got, &model.now[k])) {
            say(k, &got, &model.now[k]);
            fail_msg("a byte at %d spoiled group %u, which does not say so", (int)off, k);
        }
    }
    spoiled[damaged]++;
    settle(w);
    world_crash(w, 0); /* it stays so, wherever the damaged frame is by then */
    n = restart(w);
    if (damaged < GROUPS) {
        struct mk_id id = group_id(damaged);

        assert_true(mk_store_damage(mk_store_group(n->store, &id))[0] != 0);
        assert_int_equal(mk_store_remove(mk_store_group(n->store, &id), NULL), 0);
        assert_true(mk_store_damage(mk_store_group(n->store, &id))[0] == 0);
        settle(w);
        world_crash(w, 0);
        n = restart(w);
        assert_true(mk_store_damage(mk_store_group(n->store, &id))[0] == 0);
    }
}

static void a_wrong_byte_spoils_one_group(void **state)
{
    (void)state;
    memset(spoiled, 0, sizeof spoiled);
    for (uint64_t seed = 0; seed < 200; seed += unit_stride()) {
        struct world *w = world_new(seed);
        struct node *n = boot(w);
        struct mk_buf b = {0};
        uint64_t end, off;

        model_begin();
        write_some(w, n, 10 + (unsigned)seed % 10);
        put_fact(w, n->store, 2);
        settle(w);
        world_crash(w, 0);
        assert_int_equal(world_disk_read(w, 0, "log/000001.seg", &b), 0);
        for (end = b.n; end > 0 && b.p[end - 1] == 0;)
            end--;
        mk_buf_done(&b);
        off = world_chaos(w, end);
        if (seed % 4 == 0)
            off = end - 1 - world_chaos(w, 600); /* the newest, too */
        world_disk_rot(w, 0, "log/000001.seg", off);
        reopen_has_all_but_one(w, "log/000001.seg", off);
        world_free(w);
    }
    for (unsigned k = 0; k <= GROUPS; k++)
        assert_true(spoiled[k] > 0);
}

/* Damage in a slot that was closed long ago, and in the first frame of the newest. */
static void a_wrong_byte_in_any_slot_spoils_one_group(void **state)
{
    (void)state;
    memset(spoiled, 0, sizeof spoiled);
    for (unsigned seed = 0; seed < 60; seed++) {
        unsigned which = 1 + seed % 2;
        struct world *w = world_new(seed);
        uint64_t off = world_chaos(w, which == 1 ? 900000 : 2000);
        struct node *n;
        char path[32];

        segment_bytes = 1 << 20;
        n = boot(w);
        model_begin();
        for (unsigned i = 0; i < 70; i++) {
            put_entry(w, n->store, 0, model.now[0].last + 1, 20000);
            put_term(w, n->store, i % GROUPS);
            settle(w);
        }
        world_crash(w, 0);
        snprintf(path, sizeof path, "log/%06u.seg", which);
        world_disk_rot(w, 0, path, off);
        reopen_has_all_but_one(w, path, off);
        world_free(w);
        segment_bytes = 0;
    }
    assert_true(spoiled[0] > 0 && spoiled[GROUPS] > 0);
}

/* Entries that a snapshot has replaced may rot: nobody needs them. */
static void damage_below_a_snapshot_is_none(void **state)
{
    struct world *w = world_new(77);
    struct node *n;

    (void)state;
    segment_bytes = 1 << 20;
    n = boot(w);
    model_begin();
    put_entry(w, n->store, 1, 1, 100); /* keeps the slot */
    for (unsigned i = 0; i < 70; i++) {
        put_entry(w, n->store, 0, model.now[0].last + 1, 20000);
        settle(w);
    }
    put_snapshot(n->store, 0, 69, 70, false);
    settle(w);
    world_crash(w, 0);
    memset(spoiled, 0, sizeof spoiled);
    world_disk_rot(w, 0, "log/000001.seg", 500000);
    reopen_has_all_but_one(w, "log/000001.seg", 500000);
    assert_int_equal(spoiled[GROUPS], 1);
    world_free(w);
    segment_bytes = 0;
}

static void a_missing_key_or_slot_is_reported(void **state)
{
    (void)state;
    for (unsigned which = 0; which < 2; which++) {
        struct world *w = world_new(which);
        struct node *n;

        segment_bytes = 1 << 20;
        n = boot(w);
        model_begin();
        for (unsigned i = 0; i < 70; i++) {
            put_entry(w, n->store, 0, model.now[0].last + 1, 20000);
            settle(w);
        }
        assert_int_equal(mk_unlink(n->env, which == 0 ? "log/key" : "log/000001.seg"), 0);
        assert_int_equal(mk_dir_sync(n->env, "log"), 0);
        world_crash(w, 0);
        world_restart(w, 0);
        n = world_state(w, 0);
        assert_int_equal(n->rv, MK_ECORRUPT);
        world_free(w);
        segment_bytes = 0;
    }
}

/* The opening has begun to write a second frame, of which a crash may keep any part. */
static void keep_only_the_first_frame(struct world *w)
{
    struct mk_buf log = {0};
    struct mk_reader header;
    size_t end;

    assert_int_equal(world_disk_read(w, 0, "log/000001.seg", &log), 0);
    header = (struct mk_reader){log.p + 4, 4, false};
    end = MK_FRAME_HEADER + mk_read_u32le(&header);
    memset(log.p + end, 0, log.n - end);
    world_disk_put(w, 0, "log/000001.seg", mk_buf_bytes(&log));
    mk_buf_done(&log);
}

/* A log of one slot is refused without its key as soon as it holds something: a vote is enough. */
static void a_young_log_without_its_key_is_refused(void **state)
{
    (void)state;
    for (unsigned records = 0; records < 3; records++) {
        struct world *w = world_new(80 + records);
        struct node *n = boot(w);

        model_begin();
        for (unsigned i = 0; i < records; i++)
            put_term(w, n->store, 0);
        if (records > 0)
            settle(w);
        assert_int_equal(mk_unlink(n->env, "log/key"), 0);
        if (records == 0)
            assert_int_equal(mk_unlink(n->env, "log/top"), 0);
        assert_int_equal(mk_dir_sync(n->env, "log"), 0);
        world_crash(w, 0);
        if (records == 0)
            keep_only_the_first_frame(w);
        world_restart(w, 0);
        n = world_state(w, 0);
        if (records == 0) { /* as a crash leaves it between slot 1 and the key */
            assert_int_equal(n->rv, 0);
        } else {
            assert_int_equal(n->rv, MK_ECORRUPT);
            assert_non_null(strstr(n->fault.text, "log/key: it is missing"));
        }
        world_free(w);
    }
}

static void empty_file(struct mk_env *e, const char *path)
{
    struct mk_file *f;

    assert_int_equal(mk_file_open(e, &f, path, MK_OPEN_WRITE), 0);
    assert_int_equal(mk_file_truncate(f, 0), 0);
    assert_int_equal(mk_file_sync(f), 0);
    mk_file_close(f);
}

static struct node *two_segments(struct world *w)
{
    struct node *n = boot(w);

    model_begin();
    for (unsigned i = 0; i < 70; i++) {
        put_entry(w, n->store, 0, model.now[0].last + 1, 20000);
        settle(w);
    }
    assert_int_equal(n->store->segment, 2);
    return n;
}

/* The newest file of the log is gone, or empty: what is left looks like a log that ended earlier,
 * and is none. */
static void a_missing_newest_segment_is_reported(void **state)
{
    enum { REMOVED, EMPTIED, NOTE_EMPTIED, NOTE_REMOVED, BOTH_REMOVED, BOTH_EMPTIED, WAYS };

    (void)state;
    segment_bytes = 1 << 20;
    for (unsigned how = 0; how < WAYS; how++) {
        struct world *w = world_new(90 + how);
        struct node *n = two_segments(w);
        char path[32];

        bool note = how >= NOTE_EMPTIED;

        mk_slot_path(path, mk_slot_current(n->store)->file);
        if (how == EMPTIED || how == BOTH_EMPTIED)
            empty_file(n->env, path);
        if (how == NOTE_EMPTIED || how == BOTH_EMPTIED)
            empty_file(n->env, "log/top");
        world_crash(w, 0);
        if (how == REMOVED || how == BOTH_REMOVED)
            world_disk_remove(w, 0, path);
        if (how == NOTE_REMOVED || how == BOTH_REMOVED)
            world_disk_remove(w, 0, "log/top");
        world_restart(w, 0);
        n = world_state(w, 0);
        assert_int_equal(n->rv, MK_ECORRUPT);
        assert_non_null(strstr(n->fault.text, note ? "log/top: " : path));
        world_free(w);
    }
    segment_bytes = 0;
}

static void zero(struct mk_env *e, const char *path, size_t n)
{
    uint8_t *zeros = mk_alloc(n);
    struct mk_file *f;

    assert_int_equal(mk_file_open(e, &f, path, MK_OPEN_WRITE), 0);
    assert_int_equal(mk_file_write(f, zeros, n, 0), 0);
    assert_int_equal(mk_file_sync(f), 0);
    mk_file_close(f);
    mk_free(zeros);
}

/* Header and index of a slot's first frame are gone, and frames behind it: what is left of a later
 * frame is not taken for the first. Of the very first frame, which holds nothing, a part may go. */
static void a_log_without_its_beginning_is_refused(void **state)
{
    static const struct {
        unsigned entries, zeros;
        bool opens;
    } cases[] = {{5, 64, true},     {5, 1024, false}, {5, 300, false},
                 {70, 1024, false}, {70, 300, false}, {70, 40000, false}};

    (void)state;
    segment_bytes = 1 << 20;
    for (unsigned k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct world *w = world_new(120 + k);
        struct node *n = boot(w);
        uint64_t durable;

        model_begin();
        for (unsigned i = 0; i < cases[k].entries; i++) {
            put_entry(w, n->store, 0, model.now[0].last + 1, cases[k].entries > 5 ? 20000 : 200);
            settle(w);
        }
        durable = mk_store_durable(n->store);
        zero(n->env, "log/000001.seg", cases[k].zeros);
        world_crash(w, 0);
        world_restart(w, 0);
        n = world_state(w, 0);
        assert_int_equal(n->rv, cases[k].opens ? 0 : MK_ECORRUPT);
        if (cases[k].opens)
            check_prefix(n->store, durable, k);
        else
            assert_non_null(strstr(n->fault.text, "log/000001.seg: a damaged"));
        world_free(w);
    }
    segment_bytes = 0;
}

/* A build that made no note left a log that says nothing of one: it is taken as it is, and has one
 * from then on. */
static void a_log_of_before_the_note_gets_one(void **state)
{
    struct world *w = world_new(98);
    struct node *n;
    uint64_t durable;
    char path[32];

    (void)state;
    segment_bytes = 1 << 20;
    n = two_segments(w);
    assert_int_equal(mk_store_remove(mk_store_group(n->store, &mk_top_own), NULL), 0);
    settle(w);
    durable = mk_store_durable(n->store);
    world_crash(w, 0);
    world_disk_remove(w, 0, "log/top");
    n = restart(w);
    check_prefix(n->store, durable, 0);
    settle(w);
    mk_slot_path(path, mk_slot_current(n->store)->file);
    world_crash(w, 0);
    world_disk_remove(w, 0, "log/top");
    world_restart(w, 0);
    n = world_state(w, 0);
    assert_int_equal(n->rv, MK_ECORRUPT);
    assert_non_null(strstr(n->fault.text, "log/top: it is missing, and the log had one"));
    world_free(w);
    segment_bytes = 0;
}

/* A store of a build of another age is refused with both formats, and is no damage. */
static void another_format_is_refused_by_name(void **state)
{
    static const struct {
        char format;
        const char *says;
    } cases[] = {
        {'1', "the log is of format 1, an earlier build's; this build understands format 2"},
        {'3', "the log is of format 3, a later build's; this build understands format 2"}};

    (void)state;
    for (unsigned k = 0; k < 2; k++) {
        struct world *w = world_new(70 + k);
        struct node *n = boot(w);
        struct mk_buf log = {0};

        assert_int_equal(mk_file_load_raw(n->env, "log/000001.seg", 1u << 24, &log), 0);
        assert_memory_equal(log.p, "MKF2", 4);
        for (size_t i = 0; i + 4 <= log.n; i += 8) /* where frames may begin */
            if (memcmp(log.p + i, "MKF2", 4) == 0)
                log.p[i + 3] = (uint8_t)cases[k].format;
        assert_int_equal(mk_file_store_raw(n->env, "log/000001.seg", mk_buf_bytes(&log)), 0);
        mk_buf_done(&log);
        world_kill(w, 0);
        world_restart(w, 0);
        n = world_state(w, 0);
        assert_int_equal(n->rv, MK_ENOTSUP);
        assert_non_null(strstr(n->fault.text, cases[k].says));
        assert_non_null(strstr(n->fault.text, "start that build"));
        world_free(w);
    }
}

static uint32_t u32_at(const uint8_t *p)
{
    return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

/* Of a whole frame: the zeros that fill a run to a multiple of 8. */
static bool is_padding(const struct mk_buf *b, size_t at)
{
    size_t run = MK_FRAME_HEADER;

    while (run < b->n) {
        size_t end = run + MK_RUN_HEADER + u32_at(b->p + run + 4);

        if (at < end)
            return false;
        run = (end + 7) / 8 * 8;
        if (at < run)
            return true;
    }
    return false;
}

/* A bit that turns in silence is one of those that say nothing. */
static void every_bit_but_padding_is_checked(void **state)
{
    const uint8_t key[MK_FRAME_KEY] = {7};
    struct mk_buf b = {0};
    struct mk_frame frame;
    size_t at_run = 0, silent = 0;

    (void)state;
    memset(mk_buf_grow(&b, MK_FRAME_HEADER), 0, MK_FRAME_HEADER);
    b.n = MK_FRAME_HEADER;
    for (uint32_t i = 0; i < 6; i++) {
        struct mk_record r = {.kind = MK_REC_ENTRY,
                              .group = 1 + i / 2,
                              .index = 1 + i,
                              .term = 1,
                              .type = 1,
                              .bytes = MK_BYTES("some bytes", 1 + i)};

        mk_frame_add(&b, &at_run, &r);
    }
    mk_frame_seal(&b, key, 1, 1);
    assert_true(mk_frame_at(&frame, mk_buf_bytes(&b), 0, key));
    for (size_t bit = 0; bit < b.n * 8; bit++) {
        uint8_t turned = (uint8_t)(1u << bit % 8), *at = &b.p[bit / 8];
        bool padding = is_padding(&b, bit / 8), passes;

        *at ^= turned;
        passes = mk_frame_at(&frame, mk_buf_bytes(&b), 0, key);
        *at ^= turned;
        assert_int_equal(passes, padding);
        silent += passes;
    }
    assert_in_range(silent, 1, 4 * 7 * 8); /* of three runs and the index */
    mk_buf_done(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wrong_byte_spoils_one_group),
        cmocka_unit_test(a_wrong_byte_in_any_slot_spoils_one_group),
        cmocka_unit_test(damage_below_a_snapshot_is_none),
        cmocka_unit_test(a_missing_key_or_slot_is_reported),
        cmocka_unit_test(a_young_log_without_its_key_is_refused),
        cmocka_unit_test(a_missing_newest_segment_is_reported),
        cmocka_unit_test(a_log_of_before_the_note_gets_one),
        cmocka_unit_test(a_log_without_its_beginning_is_refused),
        cmocka_unit_test(every_bit_but_padding_is_checked),
        cmocka_unit_test(another_format_is_refused_by_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
