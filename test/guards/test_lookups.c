/* test_lookups.c - a member answers a look-up with a genuine certificate of something else. */
#include "reader_bed.h"

struct lookup {
    struct mk_get get;
    bool done;
    int status;
};

static struct mk_surface_message forgery;

static void lookups_message_cb(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_arena arena = {0};
    struct mk_lookup ask;

    assert_int_equal(mk_decode(&ask, &mk_lookup_type, bytes, &arena, NULL), 0);
    mk_conv_consumed(c, bytes.n);
    if (forgery.tag == mk_surface_message_Gone)
        forgery.u.gone.id = ask.id;
    else
        forgery.u.found.id = ask.id;
    assert_int_equal(mk_conv_send(c, mk_encode_in(&arena, &mk_surface_message_type, &forgery)), 0);
    mk_arena_done(&arena);
}

static void lookups_closed_cb(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)c, (void)close, (void)detail;
}

static unsigned lookups_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                               char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = lookups_message_cb,
                                           .closed = lookups_closed_cb};

    (void)s, (void)first, (void)detail;
    c->cbs = &cbs;
    return 0;
}

static void lookups_get_cb(struct mk_get *g, int status, struct mk_bytes value,
                           const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct lookup *l = mk_container_of(g, struct lookup, get);

    (void)value, (void)c, (void)fault;
    l->done = true;
    l->status = status;
}

static bool lookups_done(void *arg)
{
    return ((struct lookup *)arg)->done;
}

static struct bed *lookups_bed(void)
{
    struct bed *b = bed_new(1);

    bed_put(b, "key", "value");
    bed_certify(b, 0x7);
    b->members[0].surface.accept = lookups_accept;
    return b;
}

/* The client drops member 0 for that reason, and gets the value from member 1. */
static void lookups_expect(struct bed *b, const char *reason)
{
    struct bed_reader *r = bed_reader(b, 10);
    struct lookup l = {.get.cb = lookups_get_cb};

    bed_dial(r, 0);
    assert_int_equal(
        mk_client_get(r->client, &l.get, &b->truth.v[BED_MAP].id, MK_BYTES("key", 3), 0, 10000), 0);
    assert_true(bed_until_said(r, 1, 5000));
    assert_true(bed_said(r, reason));
    bed_dial(r, 1);
    assert_true(world_run_until(b->w, lookups_done, &l, 10000));
    assert_int_equal(l.status, 0);
    bed_reader_free(r);
    bed_free(b);
}

/* A stream's head has the root of an empty map, in which every key is absent. */
static void test_another_surface_does_not_prove_absence(void **state)
{
    struct bed *b = lookups_bed();

    (void)state;
    forgery = (struct mk_surface_message){mk_surface_message_Found,
                                          .u.found.certificate = b->newest[BED_STREAM]};
    lookups_expect(b, "a certificate of another surface");
}

static void test_one_member_cannot_declare_a_retirement(void **state)
{
    struct bed *b = lookups_bed();

    (void)state;
    forgery = (struct mk_surface_message){mk_surface_message_Gone,
                                          .u.gone.certificate = b->newest[BED_MAP]};
    lookups_expect(b, "a retirement marker that is not certified");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_another_surface_does_not_prove_absence),
        cmocka_unit_test(test_one_member_cannot_declare_a_retirement),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
