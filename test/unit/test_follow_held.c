/* test_follow_held.c - an older node gets no commit that its composite would drop
 * (group/readers/serve_older.c). test/released has the same with the released program. */
#include "reader_bed.h"

#define OLD_PROTOCOL MK_PROTOCOL_LIVENESS
#define MEMBER_STATUS "{\"components\":[{\"component\":\"audit\"}],\"replicas\":[]}"
#define REPLICA_STATUS "{\"components\":[],\"replicas\":[{\"component\":\"bank\"}]}"
#define UNLISTENING "a member that does not listen, and so serves no status"
#define WITH_NOTE "b\xfe\x01\x03\x01\x01x"

#define ITEM_TABLE(F, S) \
    F(S, mk_u8, letter)  \
    F(S, mk_opt_blob, note, .since = 1)
MK_STRUCT_DECLARE(item, ITEM_TABLE)
MK_STRUCT_DEFINE(item, "Item", ITEM_TABLE)

static const struct mk_surface_spec grown = {
    .kind = MK_SURFACE_STREAM, .name = "events", .value = &item_type, .retain_commits = 40};

struct node {
    struct mk_service service;
    const char *status;
    struct bed_reader *reader;
};

static void ignore_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)c;
    (void)m;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the type of mk_service.accept */
static unsigned answer_status(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                              char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = ignore_message};
    const struct node *n = mk_container_of(s, struct node, service);

    (void)first;
    (void)detail;
    if (n->status[0] == '\0')
        return MK_CLOSE_TOO_LONG;
    c->cbs = &cbs;
    assert_int_equal(mk_conv_send(c, mk_str_bytes(mk_str_of(n->status))), 0);
    return 0;
}

static struct bed *grown_bed(void)
{
    struct bed *b = bed_new(1);

    for (unsigned i = 0; i < BED_MEMBERS; i++)
        b->members[i].surfaces.v[BED_STREAM].spec = &grown;
    bed_append(b, "a");
    bed_certify(b, 7);
    return b;
}

/* status NULL: it does not serve that protocol; empty: it fails to answer. */
static void follow(struct node *n, struct bed *b, uint16_t protocol, const char *status,
                   uint64_t after)
{
    b->readers_protocol = protocol;
    *n = (struct node){{.proto = "status", .accept = answer_status}, status, bed_reader(b, 10)};
    if (status != NULL && strcmp(status, UNLISTENING) == 0) {
        n->service.proto = "group";
        n->status = "";
    }
    if (status != NULL)
        assert_int_equal(mk_net_serve(n->reader->net, &n->service), 0);
    for (unsigned i = 0; i < BED_MEMBERS; i++)
        bed_dial(n->reader, i);
    bed_follow_stream(n->reader, after > 0 ? mk_from_After : mk_from_Oldest, after);
}

static bool has_failed(void *arg)
{
    return ((const struct bed_reader *)arg)->failed != 0;
}

static void expect(struct node *n, bool held, unsigned commits)
{
    struct bed_reader *r = n->reader;
    struct bed *b = r->bed;

    if (held) {
        assert_true(world_run_until(b->w, has_failed, r, 5000));
        assert_int_equal(r->failed, MK_EREFUSED);
        assert_non_null(strstr(r->why.text, "upgrade this node"));
    } else {
        assert_true(bed_until_synced(r, 5000));
    }
    assert_int_equal(r->commits, commits);
    bed_reader_free(r);
    bed_free(b);
}

static void meet_an_addition(uint16_t protocol, const char *status, bool held)
{
    struct bed *b = grown_bed();
    struct node n;

    follow(&n, b, protocol, status, 0);
    assert_true(bed_until_synced(n.reader, 5000));
    bed_append(b, WITH_NOTE);
    bed_append(b, "c");
    bed_certify(b, 7);
    expect(&n, held, held ? 1 : 3);
}

static void test_only_an_older_member_is_held(void **state)
{
    (void)state;
    meet_an_addition(OLD_PROTOCOL, MEMBER_STATUS, /* held= */ true);
    meet_an_addition(OLD_PROTOCOL, "", /* held= */ true);
    meet_an_addition(OLD_PROTOCOL, UNLISTENING, /* held= */ true);
    meet_an_addition(OLD_PROTOCOL, NULL, /* held= */ false);
    meet_an_addition(OLD_PROTOCOL, REPLICA_STATUS, /* held= */ false);
    meet_an_addition(0, MEMBER_STATUS, /* held= */ false);
}

static void miss_an_addition(const char *status, uint64_t after, bool held)
{
    struct bed *b = grown_bed();
    struct node n;

    bed_append(b, WITH_NOTE);
    for (unsigned i = 0; i < grown.retain_commits; i++)
        bed_append(b, "c");
    bed_certify(b, 7);
    follow(&n, b, OLD_PROTOCOL, status, after);
    expect(&n, held, held ? 0 : grown.retain_commits);
}

static void test_it_stays_held_when_the_commit_is_no_longer_retained(void **state)
{
    (void)state;
    miss_an_addition(MEMBER_STATUS, 1, /* held= */ true);
    miss_an_addition(MEMBER_STATUS, 0, /* held= */ true);
    miss_an_addition(MEMBER_STATUS, 2, /* held= */ false);
    miss_an_addition(REPLICA_STATUS, 1, /* held= */ false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_an_older_member_is_held),
        cmocka_unit_test(test_it_stays_held_when_the_commit_is_no_longer_retained),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
