/* The file store (spec/files.md), with members that are honest, absent, lying, damaged and full. */
#include "files_steps.h"
#include "group/core/wake.h"
#include "group/files/parts.h"
#include "group/group_int.h"
#include "group/roster/roster.h"
#include "state/image.h"

#include <internal/hosted.h>
#include <mosaik/member.h>

#include <internal/freed.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static uint64_t bytes_sent(struct files_bed *b, unsigned client)
{
    struct mk_net_stats stats;

    mk_net_stats(b->clients[client].network->net, &stats);
    return stats.bytes_out;
}

static void restart(struct files_bed *b, unsigned member)
{
    world_crash(b->w, member);
    world_restart(b->w, member);
}

/* --- uploading and fetching ------------------------------------------------------------------- */

static void check_sizes(struct files_options o)
{
    static const size_t sizes[] = {0, 1, 64 * KIB - 1, 64 * KIB, 64 * KIB + 1, 3 * MIB + 7};
    struct files_bed *b = files_bed_new(1, o);
    struct mk_buf stored = {0};
    struct files_file f;

    for (size_t i = 0; i < MK_COUNT(sizes); i++) {
        const uint64_t before = bytes_sent(b, 0);

        f = files_attach(b, sizes[i]);
        assert_true(bytes_sent(b, 0) - before < sizes[i] + 32 * KIB);
        files_await_holders(b, ALL, &f);
        assert_int_equal(files_fetch(b, 1, &f, 0, sizes[i]), 0);
        assert_int_equal(files_fetch(b, 1, &f, sizes[i] / 3, sizes[i] / 2), 0);
    }
    world_run(b->w, 100);
    assert_int_equal(files_status(b, 2).files, MK_COUNT(sizes));
    assert_int_equal(files_status(b, 2).missing, 0);
    assert_int_equal(world_disk_read(b->w, 0, files_path(b, &f).text, &stored), 0);
    assert_int_equal(memcmp(stored.p + 1, f.content.p, 64) != 0, o.encrypted);
    mk_buf_done(&stored);
    files_bed_free(b);
}

static void test_every_member_gets_a_file_that_is_sent_once(void **state)
{
    (void)state;
    check_sizes((struct files_options){.members = 3});
    check_sizes(
        (struct files_options){3, .closed = true, .encrypted = true, .private_network = true});
}

static void test_only_the_expected_file_from_its_uploader_is_stored(void **state)
{
    struct files_bed *b = files_bed_new(2, (struct files_options){3, .closed = true});
    const struct files_file f = files_make(b, 200 * KIB);
    struct files_file other = files_make(b, 200 * KIB);

    (void)state;
    assert_int_equal(files_upload(b, 0, &f), MK_EREFUSED);
    files_command(b, 0, FILES_EXPECT, &f);
    assert_int_equal(files_upload(b, 1, &f), MK_EREFUSED);
    other.id = f.id;
    assert_int_equal(files_upload(b, 0, &other), MK_ECORRUPT);
    world_run(b->w, 1000);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(files_disk_used(b, i), 0);
    assert_int_equal(files_upload(b, 0, &f), 0);
    files_bed_free(b);
}

static void test_the_acl_applies_to_fetches_and_uploads(void **state)
{
    struct files_bed *b = three(3);
    const struct files_file f = files_attach(b, KIB), later = files_make(b, KIB);

    (void)state;
    assert_int_equal(files_fetch(b, 2, &f, 0, KIB), 0);
    files_command(b, 2, FILES_EXPECT, &later);
    b->acl.clauses.n = 2;
    for (unsigned i = 0; i < 3; i++)
        restart(b, i);
    world_run(b->w, 10000);
    assert_int_equal(files_fetch(b, 1, &f, 0, KIB), 0);
    assert_int_equal(files_fetch(b, 2, &f, 0, KIB), MK_EREFUSED);
    assert_int_equal(files_upload(b, 2, &later), MK_EREFUSED);
    assert_non_null(strstr(b->clients[2].fault.text, "PeerList"));
    files_bed_free(b);
}

static bool is_half_uploaded(void *bed)
{
    const struct mk_file_upload *x = &((struct files_bed *)bed)->clients[0].upload;

    return x->done > x->id.size / 2;
}

static void test_an_upload_resumes_after_both_sides_restart(void **state)
{
    struct files_bed *b = three(4);
    const struct files_file f = files_make(b, 8 * MIB);
    uint64_t before;

    (void)state;
    files_command(b, 0, FILES_EXPECT, &f);
    files_upload_start(b, 0, &f);
    assert_true(world_run_until(b->w, is_half_uploaded, b, FILES_PATIENCE_MS));
    mk_file_upload_cancel(&b->clients[0].upload);
    for (unsigned i = 0; i < 3; i++) {
        world_kill(b->w, i);
        world_restart(b->w, i);
    }
    world_run(b->w, 20000);
    before = bytes_sent(b, 0);
    assert_int_equal(files_upload(b, 0, &f), 0);
    assert_true(bytes_sent(b, 0) - before < f.id.size / 2 + 32 * KIB);
    files_await_holders(b, ALL, &f);
    files_bed_free(b);
}

static void test_an_abandoned_upload_is_deleted_with_its_entry(void **state)
{
    struct files_bed *b = files_bed_new(5, (struct files_options){.members = 1});
    const struct files_file f = files_make(b, 4 * MIB);

    (void)state;
    files_command(b, 0, FILES_EXPECT, &f);
    files_upload_start(b, 0, &f);
    assert_true(world_run_until(b->w, is_half_uploaded, b, FILES_PATIENCE_MS));
    mk_file_upload_cancel(&b->clients[0].upload);
    world_run(b->w, DELETED_MS);
    assert_true(files_disk_used(b, 0) > 2 * MIB);
    files_command(b, 0, FILES_REMOVE, &f);
    world_run(b->w, DELETED_MS);
    assert_int_equal(files_disk_used(b, 0), 0);
    files_bed_free(b);
}

static void added(struct mk_file_add *x, int status)
{
    x->id.size = (uint64_t)-status;
}

static void test_a_file_can_be_added_before_it_is_named(void **state)
{
    struct files_bed *b = three(6);
    const struct files_file f = files_make(b, MIB + 1), stray = files_make(b, KIB);
    struct mk_file_add adds[] = {{added, f.id, {f.content}},
                                 {added, {MK_ZERO_ID, KIB}, {stray.content}},
                                 {added, stray.id, {stray.content}}};
    struct mk_buf piece = {0};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(adds); i++)
        assert_int_equal(mk_filestore_add(files_store(b, 1), &adds[i]), 0);
    world_run(b->w, 60000);
    assert_int_equal(adds[0].id.size, 0);
    assert_int_equal(adds[1].id.size, -MK_ECORRUPT);
    assert_int_equal(files_fetch(b, 0, &f, 0, KIB), MK_ENOTFOUND);
    files_command(b, 0, FILES_COMMIT, &f);
    files_await_holders(b, ALL, &f);
    assert_int_equal(mk_filestore_read(files_store(b, 2), &piece, &f.id, MIB - 9, 10), 0);
    assert_memory_equal(piece.p, f.content.p + MIB - 9, 10);
    assert_int_equal(mk_filestore_read(files_store(b, 2), &piece, &f.id, MIB, 2), MK_EINVALID);
    assert_true(mk_filestore_has(files_store(b, 1), &stray.id));
    world_run(b->w, 600000);
    assert_false(mk_filestore_has(files_store(b, 1), &stray.id));
    mk_buf_done(&piece);
    files_bed_free(b);
}

/* --- liars ------------------------------------------------------------------------------------ */

static void test_clients_and_members_get_past_a_liar(void **state)
{
    (void)state;
    for (unsigned lie = FILES_WRONG_BYTES; lie <= FILES_SILENT; lie++) {
        struct files_bed *b = three(10 + lie);
        struct files_file files[6];
        unsigned to_clients;

        world_crash(b->w, 2);
        for (size_t i = 0; i < MK_COUNT(files); i++)
            files[i] = files_attach(b, 500 * KIB);
        files_make_liar(b, 0, lie);
        for (size_t i = 0; i < 2 * MK_COUNT(files); i++)
            assert_int_equal(files_fetch(b, 1, &files[i / 2], 0, 500 * KIB), 0);
        to_clients = b->members[0].n_lies;
        world_restart(b->w, 2);
        for (size_t i = 0; i < MK_COUNT(files); i++)
            files_await_holders(b, 4, &files[i]);
        assert_true(to_clients > 0 && b->members[0].n_lies > to_clients);
        files_bed_free(b);
    }
}

static void test_nobody_takes_wrong_bytes_when_all_lie(void **state)
{
    struct files_bed *b = three(20);
    const struct files_file f = files_attach(b, 100 * KIB);

    (void)state;
    files_await_holders(b, ALL, &f);
    files_make_liar(b, 0, FILES_WRONG_BYTES);
    files_make_liar(b, 1, FILES_WRONG_BYTES);
    lose_file(b, 2, &f);
    world_run(b->w, 10000);
    assert_false(mk_filestore_has(files_store(b, 2), &f.id));
    assert_int_equal(files_status(b, 2).lost, 1);
    assert_int_equal(files_fetch(b, 1, &f, 0, 100 * KIB), MK_ENOTFOUND);
    files_bed_free(b);
}

static void test_an_upload_outlasts_a_member_that_only_claims_the_file(void **state)
{
    struct files_bed *b = three(21);

    (void)state;
    files_make_liar(b, 0, FILES_CLAIMS_STORED);
    for (unsigned i = 0; i < 8; i++) {
        const struct files_file f = files_attach(b, 100 * KIB);

        files_await_holders(b, 6, &f);
    }
    assert_true(b->members[0].n_lies > 0);
    files_bed_free(b);
}

struct probe {
    struct mk_conv *conv; /* NULL: it is closed */
    unsigned close, n_messages;
};

static void probe_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    ((struct probe *)c->owner)->n_messages++;
}

static void probe_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct probe *p = c->owner;

    (void)detail;
    p->conv = NULL;
    p->close = close;
}

/* Sends member 0 a request, and then a message of so many bytes if it waits for one. */
static struct probe probe(struct files_bed *b, struct mk_file_request request, size_t bytes)
{
    static const struct mk_conv_cbs cbs = {.message = probe_message, .closed = probe_closed};
    const struct mk_file_hello hello = {files_group(b, 0)->deployment, .request = request};
    struct mk_link *link = mk_net_link(b->clients[0].network->net, &b->peers[0]);
    struct probe p = {0};

    assert_int_equal(mk_file_conv_open(link, &p.conv, &hello, &cbs, &p), 0);
    world_run(b->w, 100);
    if (p.conv != NULL)
        assert_int_equal(mk_conv_send(p.conv, files_make(b, bytes).content), 0);
    world_run(b->w, 100);
    assert_null(p.conv);
    return p;
}

static void test_requests_that_break_the_protocol_are_refused(void **state)
{
    struct files_bed *b = three(22);
    const struct files_file f = files_attach(b, KIB), expected = files_make(b, KIB);
    const struct mk_file_get gets[] = {{f.id, 1, KIB}, {f.id, KIB + 1, 0}, {f.id, 2, UINT64_MAX}};
    const struct mk_file_request put = {mk_file_request_Put, .u.put = {expected.id}};

    (void)state;
    files_command(b, 0, FILES_EXPECT, &expected);
    for (size_t i = 0; i < MK_COUNT(gets); i++) {
        const struct probe p =
            probe(b, (struct mk_file_request){mk_file_request_Get, .u.get = gets[i]}, 0);

        assert_int_equal(p.close, MK_CLOSE_MALFORMED);
        assert_int_equal(p.n_messages, 0);
    }
    assert_int_equal(probe(b, put, KIB + 1).close, MK_CLOSE_MALFORMED);
    assert_int_equal(probe(b, put, 1).close, MK_CLOSE_MALFORMED);
    assert_int_equal(probe(b, (struct mk_file_request){mk_file_request_Tell}, 0).close,
                     MK_CLOSE_NOT_READY);
    assert_int_equal(files_upload(b, 0, &expected), 0);
    files_bed_free(b);
}

/* --- disks ------------------------------------------------------------------------------------ */

static void test_damage_is_found_and_repaired(void **state)
{
    struct files_bed *b = three(30);
    const struct files_file f = files_attach(b, MIB);
    struct mk_buf piece = {0};

    (void)state;
    files_await_holders(b, ALL, &f);
    world_disk_rot(b->w, 0, files_path(b, &f).text, 700 * KIB);
    world_disk_rot(b->w, 1, files_path(b, &f).text, 5);
    assert_int_equal(mk_filestore_read(files_store(b, 1), &piece, &f.id, 0, 1), MK_ECORRUPT);
    assert_int_equal(piece.n, 0);
    files_await_holders(b, 2, &f);
    world_run(b->w, 30000); /* nobody reads member 0's copy */
    assert_int_equal(files_status(b, 0).damaged, 1);
    files_await_holders(b, ALL, &f);
    mk_buf_done(&piece);
    files_bed_free(b);
}

static void test_deleted_files_are_noticed_without_a_reader(void **state)
{
    struct files_bed *b = three(31);
    struct files_file files[40];

    (void)state;
    for (size_t i = 0; i < MK_COUNT(files); i++) {
        files[i] = files_attach(b, 100 + i);
        files_await_holders(b, ALL, &files[i]);
    }
    world_run(b->w, 30000); /* the first scrub is over */
    for (size_t i = 0; i < MK_COUNT(files); i++)
        world_disk_remove(b->w, 0, files_path(b, &files[i]).text);
    world_run(b->w, 65000);
    assert_int_equal(files_status(b, 0).damaged, MK_COUNT(files));
    for (size_t i = 0; i < MK_COUNT(files); i++)
        files_await_holders(b, ALL, &files[i]);
    files_bed_free(b);
}

static void test_a_lost_file_is_reported_and_can_be_put_back(void **state)
{
    struct files_bed *b = three(31);
    const struct files_file f = files_attach(b, 100 * KIB), g = files_attach(b, KIB);

    (void)state;
    files_await_holders(b, ALL, &f);
    files_await_holders(b, ALL, &g);
    world_crash(b->w, 2);
    for (unsigned i = 0; i < 2; i++) {
        lose_file(b, i, &f);
        lose_file(b, i, &g);
    }
    world_run(b->w, 30000);
    assert_int_equal(files_status(b, 0).unavailable, 2);
    assert_int_equal(files_status(b, 0).lost, 0);
    assert_true(mk_node_ready(b->members[0].node, NULL));
    world_lose_disk(b->w, 2);
    world_restart(b->w, 2);
    world_run(b->w, 10000);
    assert_int_equal(files_status(b, 0).lost, 2);
    assert_int_equal(files_upload(b, 0, &f), 0);
    files_await_holders(b, ALL, &f);
    assert_int_equal(
        mk_filestore_save(world_node(b->w, 1), &files_group(b, 1)->deployment, g.content), 0);
    files_await_holders(b, ALL, &g);
    assert_int_equal(files_status(b, 0).missing, 0);
    files_bed_free(b);
}

static void test_a_full_disk_fails_one_file_and_recovers(void **state)
{
    struct files_bed *b = three(32);
    const struct files_file large = files_make(b, 4 * MIB);
    struct files_file small;

    (void)state;
    for (unsigned i = 1; i < 3; i++)
        world_disk_capacity(b->w, i, world_disk_used(b->w, i, "") + 2 * MIB);
    files_command(b, 0, FILES_EXPECT, &large);
    assert_int_equal(files_upload(b, 0, &large), MK_ENOSPACE);
    assert_int_equal(files_status(b, 1).error, MK_ENOSPACE);
    small = files_attach(b, 100 * KIB);
    files_await_holders(b, ALL, &small);
    for (unsigned i = 1; i < 3; i++)
        world_disk_capacity(b->w, i, 0);
    files_await_holders(b, ALL, &large);
    assert_int_equal(files_status(b, 1).error, 0);
    files_bed_free(b);
}

static void test_files_leave_room_for_the_log(void **state)
{
    struct files_bed *b = files_bed_new(33, (struct files_options){.members = 1});
    const struct files_file large = files_make(b, 4 * MIB);

    (void)state;
    world_headroom(b->w, 0, (struct mk_headroom){0, UINT64_MAX, 4096 * MIB, 83 * MIB});
    world_run(b->w, 2000);
    files_command(b, 0, FILES_EXPECT, &large);
    assert_int_equal(files_upload(b, 0, &large), MK_ENOSPACE);
    assert_int_equal(files_disk_used(b, 0), 0);
    files_attach(b, MIB);
    files_bed_free(b);
}

static bool first_has_one(void *bed)
{
    struct files_bed *b = bed;

    return mk_filestore_has(files_store(b, 0), &b->clients[0].upload.id);
}

static void test_a_file_that_a_member_has_survives_a_power_cut(void **state)
{
    (void)state;
    for (uint64_t seed = 100; seed < 120; seed++) {
        struct files_bed *b = files_bed_new(seed, (struct files_options){.members = 1});
        const struct files_file f = files_make(b, 300 * KIB);

        files_command(b, 0, FILES_EXPECT, &f);
        files_upload_start(b, 0, &f);
        world_run(b->w, world_chaos(b->w, 4));
        restart(b, 0);
        assert_true(world_run_until(b->w, first_has_one, b, FILES_PATIENCE_MS));
        mk_file_upload_cancel(&b->clients[0].upload);
        restart(b, 0);
        assert_true(first_has_one(b));
        files_await_holders(b, 1, &f);
        files_bed_free(b);
    }
}

/* --- deletion --------------------------------------------------------------------------------- */

static void test_a_file_is_deleted_with_its_last_name(void **state)
{
    struct files_bed *b = three(40);
    const struct files_file f = files_attach(b, 100 * KIB);

    (void)state;
    files_command(b, 1, FILES_COMMIT, &f);
    files_command(b, 0, FILES_REMOVE, &f);
    world_run(b->w, DELETED_MS);
    files_await_holders(b, ALL, &f);
    world_crash(b->w, 2);
    files_command(b, 1, FILES_REMOVE, &f);
    world_restart(b->w, 2);
    world_run(b->w, DELETED_MS + 5000);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(files_disk_used(b, i), 0);
    files_bed_free(b);
}

static bool is_log_or_snapshot(const char *path)
{
    return strncmp(path, MK_FILE_FOLDER, strlen(MK_FILE_FOLDER)) != 0;
}

/* Its state is empty, and then old, for much longer than an unnamed file is kept. */
static void test_a_member_that_is_behind_deletes_nothing(void **state)
{
    struct files_bed *b = three(41);
    const struct files_file f = files_attach(b, 100 * KIB), filler = files_make(b, 1);
    uint64_t used;

    (void)state;
    files_command(b, 0, FILES_REMOVE, &f);
    for (unsigned i = 0; i < 400; i++)
        files_command(b, 0, i % 2 == 0 ? FILES_EXPECT : FILES_REMOVE, &filler);
    files_command(b, 0, FILES_COMMIT, &f);
    files_await_holders(b, ALL, &f);
    world_kill(b->w, 2);
    world_disk_copy(b->w, 20, 2, is_log_or_snapshot);
    world_disk_copy(b->w, 2, 20, NULL);
    used = files_disk_used(b, 2);
    world_isolate(b->w, 2);
    world_restart(b->w, 2);
    world_run(b->w, 2 * DELETED_MS);
    world_link(b->w, WORLD_ALL, 2, (struct world_link){100, 400, 0, 2000});
    world_heal(b->w);
    for (unsigned second = 0; second < 120; second++) {
        world_run(b->w, 1000);
        assert_int_equal(files_disk_used(b, 2), used);
    }
    assert_int_equal(files_status(b, 2).files, 1);
    files_bed_free(b);
}

static void test_loading_a_snapshot_frees_the_maps_and_keeps_the_names(void **state)
{
    struct files_bed *b = three(42);
    const struct files_file kept = files_attach(b, KIB);
    struct mk_filestore *s = files_store(b, 2);
    struct mk_filling *filling;
    struct files_file later;
    uint64_t since_ns;

    (void)state;
    files_await_holders(b, ALL, &kept);
    world_run(b->w, 1000);
    s->g->snap_take.again = true;
    mk_group_wake(s->g);
    world_run(b->w, 5000);
    later = files_attach(b, KIB);
    files_await_holders(b, ALL, &later);
    since_ns = mk_file_find(s, &kept.id)->since_ns;

    assert_int_equal(mk_snap_fill_instead(s->g, s->g->snap_take.index, &filling), 0);
    assert_null(s->seen[0].root);
    assert_int_equal(mk_file_find(s, &later.id)->queue, MK_FILES_KEPT);
    assert_int_equal(mk_filling_take(filling, s->g->st, NULL, NULL), 0);
    assert_int_equal(files_status(b, 2).files, 1);
    assert_int_equal(mk_file_find(s, &kept.id)->n_names, 1);
    assert_int_equal(mk_file_find(s, &kept.id)->since_ns, since_ns);
    assert_int_equal(mk_file_find(s, &later.id)->queue, MK_FILES_UNNAMED);
    files_bed_free(b);
}

/* --- random faults ---------------------------------------------------------------------------- */

static void disturb(struct world *w, void *bed)
{
    const unsigned i = (unsigned)world_chaos(w, 3);

    switch (world_chaos(w, 4)) {
    case 0:
        restart(bed, i);
        break;
    case 1:
        world_break(w, i, (i + 1) % 3);
        break;
    case 2:
        world_break(w, i, 10);
        break;
    default:
        world_disk_fail(w, i, MK_FILE_FOLDER "/", world_chaos(w, 2) ? MK_EIO : MK_ENOSPACE, 1);
    }
}

/* Afterwards each disk has exactly the files that are named. */
static void check_random_faults(uint64_t seed)
{
    struct files_bed *b = files_bed_new(seed, (struct files_options){3, .encrypted = seed % 2});
    struct files_file files[8];
    uint64_t kept = 0;

    for (size_t i = 0; i < MK_COUNT(files); i++) {
        unsigned attempts = 0;

        files[i] = files_make(b, world_workload(b->w, 600 * KIB));
        files_command(b, 0, FILES_EXPECT, &files[i]);
        for (unsigned k = 0; k < 3; k++)
            world_after(b->w, world_chaos(b->w, 20), disturb, b);
        while (files_upload(b, 0, &files[i]) != 0)
            assert_true(++attempts < 10);
        files_command(b, 0, i % 3 == 0 ? FILES_REMOVE : FILES_COMMIT, &files[i]);
    }
    world_run(b->w, 100);
    for (unsigned i = 0; i < 3; i++)
        world_disk_fail(b->w, i, NULL, 0, 0);
    for (size_t i = 0; i < MK_COUNT(files); i++) {
        struct mk_buf stored = {0};

        if (i % 3 == 0)
            continue;
        files_await_holders(b, ALL, &files[i]);
        assert_int_equal(world_disk_read(b->w, 0, files_path(b, &files[i]).text, &stored), 0);
        kept += stored.n;
        mk_buf_done(&stored);
    }
    world_run(b->w, 3 * DELETED_MS);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(files_disk_used(b, i), kept);
    files_bed_free(b);
}

static void test_random_faults_lose_nothing_and_leave_nothing(void **state)
{
    (void)state;
    for (uint64_t seed = 200; seed < 240; seed++)
        check_random_faults(seed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_member_gets_a_file_that_is_sent_once),
        cmocka_unit_test(test_only_the_expected_file_from_its_uploader_is_stored),
        cmocka_unit_test(test_the_acl_applies_to_fetches_and_uploads),
        cmocka_unit_test(test_an_upload_resumes_after_both_sides_restart),
        cmocka_unit_test(test_an_abandoned_upload_is_deleted_with_its_entry),
        cmocka_unit_test(test_a_file_can_be_added_before_it_is_named),
        cmocka_unit_test(test_clients_and_members_get_past_a_liar),
        cmocka_unit_test(test_nobody_takes_wrong_bytes_when_all_lie),
        cmocka_unit_test(test_an_upload_outlasts_a_member_that_only_claims_the_file),
        cmocka_unit_test(test_requests_that_break_the_protocol_are_refused),
        cmocka_unit_test(test_damage_is_found_and_repaired),
        cmocka_unit_test(test_deleted_files_are_noticed_without_a_reader),
        cmocka_unit_test(test_a_lost_file_is_reported_and_can_be_put_back),
        cmocka_unit_test(test_a_full_disk_fails_one_file_and_recovers),
        cmocka_unit_test(test_files_leave_room_for_the_log),
        cmocka_unit_test(test_a_file_that_a_member_has_survives_a_power_cut),
        cmocka_unit_test(test_a_file_is_deleted_with_its_last_name),
        cmocka_unit_test(test_a_member_that_is_behind_deletes_nothing),
        cmocka_unit_test(test_loading_a_snapshot_frees_the_maps_and_keeps_the_names),
        cmocka_unit_test(test_random_faults_lose_nothing_and_leave_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
