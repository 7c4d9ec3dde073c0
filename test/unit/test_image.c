/* image.c with a machine whose own state is large. */
#include "state/image.h"
#include "unit.h"

#include <string.h>

#define OWN_BYTES (257u << 20) /* the first release could not read more than 256 MiB back */
#define SLICE (1u << 20)

struct bulky {
    struct mk_machine machine;
    size_t n;
};

static void bulky_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    size_t n = mk_container_of(m, struct bulky, machine)->n;

    memset(mk_buf_grow(out, n), 'x', n);
}

static int bulky_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    (void)reterr;
    assert_true(snapshot.p[0] == 'x' && memcmp(snapshot.p, snapshot.p + 1, snapshot.n - 1) == 0);
    mk_container_of(m, struct bulky, machine)->n = snapshot.n;
    return 0;
}

static void bulky_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_state *state_of(size_t n)
{
    static const struct mk_surface_spec surface = {MK_SURFACE_STREAM, "s", .value = &mk_u64_type};
    static const struct mk_machine_ops ops = {
        "bulky",           1, &surface, 1, .snapshot = bulky_snapshot, .restore = bulky_restore,
        .free = bulky_free};
    static const struct mk_peer peer = {{1}};
    static const struct mk_roster roster = {.epoch = 1, .peers = {&peer, 1}};
    struct bulky *b = mk_alloc(sizeof *b);

    *b = (struct bulky){{&ops}, n};
    return mk_state_new(&(struct mk_state_options){.roster = &roster, .machine = &b->machine});
}

static void test_a_large_state_is_written_in_slices_and_read_again(void **state)
{
    struct mk_state *from = state_of(OWN_BYTES), *to = state_of(0);
    struct mk_image *image = mk_state_freeze(from);
    struct mk_filling *filling = mk_state_fill(to);
    struct mk_buf slice = {0};

    (void)state;
    for (bool more = true; more; mk_buf_clear(&slice)) {
        more = mk_image_read(image, &slice, SLICE);
        assert_in_range(slice.n, 0, SLICE);
        assert_int_equal(mk_filling_put(filling, mk_buf_bytes(&slice), NULL), 0);
    }
    mk_image_free(image);
    assert_int_equal(mk_filling_take(filling, to, NULL), 0);
    assert_int_equal(mk_container_of(mk_state_machine(to), struct bulky, machine)->n, OWN_BYTES);
    mk_buf_done(&slice);
    mk_state_free(from);
    mk_state_free(to);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_large_state_is_written_in_slices_and_read_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
