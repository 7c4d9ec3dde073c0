/* test_ranges.c - reading ranges of an ordered map from members that lie, lag or are flooded. */
#include "reader_bed.h"

#include "collections/view.h"

#define RANGES_KEYS 20u

struct ranges_read {
    struct mk_get get;
    bool done;
    int status;
    size_t n;
    uint64_t version;
};

static enum ranges_lie {
    LIE_NONE,
    LIE_DROP_LAST,
    LIE_LOWER_LIMIT, /* a valid proof of fewer entries */
    LIE_LATER_START, /* a valid proof of a part of the range */
    LIE_OTHER_VALUE,
    LIE_NO_CERTIFICATE,
    LIE_ONE_SIGNATURE,
    LIE_OLD_STATE, /* a valid proof of the map as it was */
} lie;
static struct bed *bed;
static struct mk_trie old_map;

static void ranges_put(unsigned i, const char *value)
{
    char key[8];

    snprintf(key, sizeof key, "\003k%02u", i); /* pc of a text */
    bed_put(bed, key, value);
}

static void ranges_send(struct mk_conv *c, const struct mk_surface_message *m)
{
    assert_int_equal(mk_conv_send_datum(c, &mk_surface_message_type, m), 0);
}

static void ranges_liar_message_cb(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_surface_message m = {mk_surface_message_FoundRange};
    struct mk_range_proof *proof = &m.u.found_range.proof;
    struct mk_certificate certificate =
        lie == LIE_OLD_STATE ? bed->before[BED_MAP] : bed->newest[BED_MAP];
    const struct mk_trie *map = lie == LIE_OLD_STATE ? &old_map : &bed->at_certificate;
    struct mk_arena arena = {0};
    struct mk_range_lookup ask;

    assert_int_equal(mk_decode(&ask, &mk_range_lookup_type, bytes, &arena, NULL), 0);
    mk_conv_consumed(c, bytes.n);
    ask.range.limit -= lie == LIE_LOWER_LIMIT;
    if (lie == LIE_LATER_START)
        ask.range.from = MK_BYTES("k06", 3);
    m.u.found_range.id = ask.id;
    assert_int_equal(
        mk_range_prove(&(struct mk_view){MK_SURFACE_ORDERED, map}, proof, &ask.range, &arena), 0);
    proof->entries.n -= lie == LIE_DROP_LAST;
    if (lie == LIE_OTHER_VALUE)
        ((struct mk_range_entry *)proof->entries.v)[1].value = MK_BYTES("forged", 6);
    if (lie == LIE_ONE_SIGNATURE)
        certificate.signatures.n = 1;
    if (lie != LIE_NO_CERTIFICATE)
        ranges_send(c, &(struct mk_surface_message){mk_surface_message_Certificate,
                                                    .u.certificate = certificate});
    ranges_send(c, &m);
    mk_arena_done(&arena);
}

static void ranges_liar_closed_cb(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)c, (void)close, (void)detail;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the signature of mk_service.accept */
static unsigned ranges_liar_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                   char *detail)
{
    static const struct mk_conv_cbs cbs = {.message = ranges_liar_message_cb,
                                           .closed = ranges_liar_closed_cb};

    (void)s, (void)first, (void)detail;
    c->cbs = &cbs;
    return 0;
}

static void ranges_compare_with_the_map(const struct mk_get *g)
{
    const struct mk_view view = {MK_SURFACE_ORDERED, &bed->at_certificate};
    struct mk_range_cursor cursor = {0};
    struct mk_bytes key, value;

    for (size_t i = 0; i < g->page->entries.n; i++) {
        assert_true(mk_view_range_next(&view, g->range, &cursor, &key, &value));
        assert_true(mk_bytes_eq(key, g->page->entries.v[i].key));
        assert_true(mk_bytes_eq(value, g->page->entries.v[i].value));
    }
}

static void ranges_read_cb(struct mk_get *g, int status, struct mk_bytes value,
                           const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct ranges_read *r = mk_container_of(g, struct ranges_read, get);

    (void)value, (void)fault;
    if (status == 0)
        ranges_compare_with_the_map(g);
    r->done = true;
    r->status = status;
    r->n = status == 0 ? g->page->entries.n : 0;
    r->version = status == 0 ? c->head.index : 0;
}

static bool ranges_is_done(void *arg)
{
    return ((struct ranges_read *)arg)->done;
}

/* Asks for ten entries from k05 on. */
static void ranges_begin(struct bed_reader *r, struct ranges_read *read)
{
    const struct mk_range range = {.from = MK_BYTES("k05", 3), .limit = 10};

    *read = (struct ranges_read){.get = {.cb = ranges_read_cb, .order = &mk_text_type}};
    assert_int_equal(
        mk_client_get_range(r->client, &read->get, &bed->truth.v[BED_MAP].id, &range, 0, 20000), 0);
}

static void ranges_expect_page(struct ranges_read *read)
{
    assert_true(world_run_until(bed->w, ranges_is_done, read, 30000));
    assert_int_equal(read->status, 0);
    assert_int_equal(read->n, 10);
    assert_true(read->get.more);
    assert_int_equal(read->version, bed->newest[BED_MAP].head.index);
}

static struct bed_reader *ranges_open(enum ranges_lie first_member)
{
    struct bed_reader *r;

    lie = first_member;
    bed = bed_new_of(1, MK_SURFACE_ORDERED);
    for (unsigned i = 0; i < RANGES_KEYS; i++)
        ranges_put(i, "value");
    bed_certify(bed, 0x7);
    if (lie != LIE_NONE)
        bed->members[0].surface.accept = ranges_liar_accept;
    r = bed_reader(bed, 10);
    bed_dial(r, 0);
    return r;
}

static void ranges_close(struct bed_reader *r)
{
    bed_reader_free(r);
    bed_free(bed);
}

static void a_member_that_shortens_or_alters_a_page_is_dropped(void **state)
{
    (void)state;
    for (enum ranges_lie each = LIE_DROP_LAST; each < LIE_OLD_STATE; each++) {
        struct bed_reader *r = ranges_open(each);
        struct ranges_read read;

        ranges_begin(r, &read);
        assert_true(bed_until_said(r, 1, 5000));
        assert_true(bed_said(r, "dropped: "));
        assert_false(read.done);
        bed_dial(r, 1);
        ranges_expect_page(&read);
        ranges_close(r);
    }
}

static void a_page_from_before_a_known_version_is_not_accepted(void **state)
{
    struct bed_reader *r = ranges_open(LIE_OLD_STATE);
    struct ranges_read read;

    (void)state;
    mk_trie_fork(&old_map, &bed->at_certificate);
    ranges_put(7, "newer");
    bed_certify(bed, 0x7);
    assert_int_equal(mk_reader_accept(r->memory, &bed->newest[BED_MAP], NULL), 0);
    ranges_begin(r, &read);
    assert_false(world_run_until(bed->w, ranges_is_done, &read, 2000));
    bed_dial(r, 1);
    ranges_expect_page(&read);
    mk_trie_done(&old_map);
    ranges_close(r);
}

static void pages_follow_new_certificates_and_rosters(void **state)
{
    struct bed_reader *r = ranges_open(LIE_NONE);
    struct ranges_read read;

    (void)state;
    for (unsigned round = 0; round < 4; round++) {
        if (round == 2)
            ranges_put(7, "newer");
        if (round == 3)
            bed_new_epoch(bed);
        if (round >= 2)
            bed_certify(bed, 0x7);
        ranges_begin(r, &read);
        ranges_expect_page(&read);
    }
    assert_int_equal(r->said_n, 0);
    ranges_close(r);
}

static void a_flood_of_reads_stays_within_what_a_member_queues(void **state)
{
    static struct ranges_read reads[4 * MK_SERVE_LOOKUPS_MAX];
    struct bed_reader *r = ranges_open(LIE_NONE);

    (void)state;
    for (size_t i = 0; i < MK_COUNT(reads); i++)
        ranges_begin(r, &reads[i]);
    mk_client_cancel_get(&reads[0].get);
    for (size_t i = 1; i < MK_COUNT(reads); i++)
        ranges_expect_page(&reads[i]);
    assert_false(reads[0].done);
    assert_int_equal(r->said_n, 0);
    ranges_close(r);
}

static void a_member_refuses_ranges_of_a_plain_map(void **state)
{
    struct bed_reader *r;
    struct ranges_read read;

    (void)state;
    bed = bed_new(1);
    bed_certify(bed, 0x7);
    r = bed_reader(bed, 10);
    bed_dial(r, 0);
    ranges_begin(r, &read);
    assert_true(bed_until_said(r, 1, 5000));
    assert_true(bed_said(r, "cannot be read like that"));
    ranges_close(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_that_shortens_or_alters_a_page_is_dropped),
        cmocka_unit_test(a_page_from_before_a_known_version_is_not_accepted),
        cmocka_unit_test(pages_follow_new_certificates_and_rosters),
        cmocka_unit_test(a_flood_of_reads_stays_within_what_a_member_queues),
        cmocka_unit_test(a_member_refuses_ranges_of_a_plain_map),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
