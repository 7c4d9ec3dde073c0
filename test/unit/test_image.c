/* image.c with a machine whose own state is large. */
#include "state/image.h"
#include "unit.h"

#include <mosaik/blocks.h>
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

static struct mk_state *state_with(const struct mk_machine_ops *ops, size_t n)
{
    static const struct mk_peer peer = {{1}};
    static const struct mk_roster roster = {.epoch = 1, .peers = {&peer, 1}};
    struct bulky *b = mk_alloc(sizeof *b);

    *b = (struct bulky){{ops}, n};
    return mk_state_new(&(struct mk_state_options){.roster = &roster, .machine = &b->machine});
}

static const struct mk_surface_spec surface = {MK_SURFACE_STREAM, "s", .value = &mk_u64_type};

static struct mk_state *state_of(size_t n)
{
    static const struct mk_machine_ops ops = {
        "bulky",           1, &surface, 1, .snapshot = bulky_snapshot, .restore = bulky_restore,
        .free = bulky_free};

    return state_with(&ops, n);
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
    assert_int_equal(mk_filling_take(filling, to, NULL, NULL), 0);
    assert_int_equal(mk_container_of(mk_state_machine(to), struct bulky, machine)->n, OWN_BYTES);
    mk_buf_done(&slice);
    mk_state_free(from);
    mk_state_free(to);
}

/* --- the same bytes, shared and streamed ------------------------------------------------------ */

#define RECORD 1000u
#define RECORDS 3000u
#define PIECE 4096u /* that a source reads at a time */

static void bulky_share(const struct mk_machine *m, struct mk_buf *out, struct mk_blocks *rest)
{
    struct mk_block *record = mk_block_new();

    memset(mk_buf_grow(out, RECORD), 'x', RECORD);
    mk_buf_put(&record->bytes, out->p, RECORD);
    while (rest->bytes + RECORD < mk_container_of(m, struct bulky, machine)->n)
        mk_blocks_add(rest, record);
    mk_block_release(record);
}

static int bulky_parse_record(void *bulky, struct mk_reader *in, struct mk_fault *reterr)
{
    struct mk_bytes record;

    (void)reterr;
    assert_in_range(in->n, 0, 2 * PIECE);
    record = mk_read_bytes(in, RECORD);
    if (in->failed)
        return MK_EMALFORMED;
    assert_true(record.p[0] == 'x' && memcmp(record.p, record.p + 1, RECORD - 1) == 0);
    ((struct bulky *)bulky)->n += RECORD;
    return 0;
}

static int bulky_restore_from(struct mk_machine *m, struct mk_source *in, struct mk_fault *reterr)
{
    struct bulky *b = mk_container_of(m, struct bulky, machine);
    int rv = 0;

    for (b->n = 0; rv == 0 && in->left > 0;)
        rv = mk_source_parse(in, bulky_parse_record, b, reterr);
    return rv;
}

static struct mk_state *sharing_state_of(size_t n)
{
    static const struct mk_machine_ops ops = {"bulky",
                                              1,
                                              &surface,
                                              1,
                                              .free = bulky_free,
                                              .share = bulky_share,
                                              .restore_from = bulky_restore_from};

    return state_with(&ops, n);
}

struct file {
    struct mk_source source;
    struct mk_reader rest;
    size_t piece;
};

static int file_read(struct mk_source *s, struct mk_buf *out, struct mk_fault *reterr)
{
    struct file *f = mk_container_of(s, struct file, source);
    struct mk_bytes piece = mk_read_bytes(&f->rest, mk_min(f->rest.n, f->piece));

    mk_buf_put(out, piece.p, piece.n);
    return piece.n > 0 ? 0 : mk_fault(reterr, MK_EIO, "the disk failed");
}

/** Restores from a file of which only so many bytes can be read again. */
static int restore_by_pieces(struct mk_state *s, struct mk_bytes image, size_t readable,
                             size_t piece)
{
    struct file file = {{image.n, file_read}, {image.p, readable}, piece};
    struct mk_filling *filling = mk_state_fill(s);
    int rv;

    assert_int_equal(mk_filling_put(filling, image, NULL), 0);
    rv = mk_filling_take(filling, s, &file.source, NULL);
    mk_source_done(&file.source);
    return rv;
}

static void test_a_shared_state_has_the_same_bytes_and_is_read_in_pieces(void **state)
{
    struct mk_state *plain = state_of(RECORD * RECORDS), *to = sharing_state_of(0);
    struct mk_state *sharing = sharing_state_of(RECORD * RECORDS);
    const struct mk_id want = mk_state_hash(plain);
    struct mk_buf copied = {0}, shared = {0};

    (void)state;
    mk_state_snapshot(plain, &copied);
    mk_state_snapshot(sharing, &shared);
    assert_int_equal(shared.n, copied.n);
    assert_memory_equal(shared.p, copied.p, copied.n);
    for (size_t piece = 1; piece <= PIECE; piece *= 8) {
        struct mk_id got;

        assert_int_equal(restore_by_pieces(to, mk_buf_bytes(&shared), shared.n, piece), 0);
        got = mk_state_hash(to);
        assert_true(mk_id_eq(&got, &want));
    }
    assert_int_equal(restore_by_pieces(to, mk_buf_bytes(&shared), shared.n / 2, PIECE), MK_EIO);
    mk_buf_done(&copied);
    mk_buf_done(&shared);
    mk_state_free(plain);
    mk_state_free(sharing);
    mk_state_free(to);
}

static void test_an_outline_counts_the_growth_of_the_machine(void **state)
{
    const size_t size = RECORD * RECORDS;
    struct mk_state *large = sharing_state_of(size), *small = sharing_state_of(RECORD);
    struct mk_filling *beside[] = {mk_state_fill(large), mk_state_fill(small)};
    struct mk_buf image = {0};
    uint64_t memory[MK_COUNT(beside)];

    (void)state;
    mk_state_snapshot(large, &image);
    for (size_t i = 0; i < MK_COUNT(beside); i++) {
        mk_filling_outline(beside[i]);
        assert_int_equal(mk_filling_put(beside[i], mk_buf_bytes(&image), NULL), 0);
        memory[i] = mk_filling_memory(beside[i]);
        mk_filling_free(beside[i]);
    }
    assert_int_equal(memory[1] - memory[0], size - RECORD);
    mk_buf_done(&image);
    mk_state_free(large);
    mk_state_free(small);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_large_state_is_written_in_slices_and_read_again),
        cmocka_unit_test(test_a_shared_state_has_the_same_bytes_and_is_read_in_pieces),
        cmocka_unit_test(test_an_outline_counts_the_growth_of_the_machine),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
