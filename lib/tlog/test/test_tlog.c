/* test_tlog.c - tiled trees against RFC 6962's recursive definitions, and against Tessera's files.
 */
#include "unit.h"

#include "tlog/tlog.h"

#include <mosaik/files.h>
#include <mosaik/loop.h>
#include <stdio.h>

#define LEAVES (TLOG_WIDTH * TLOG_WIDTH + 300) /* three levels of tiles */

static struct tlog_tree tree;

static struct mk_b32 plain_root(uint64_t low, uint64_t high)
{
    struct mk_b32 left, right;

    if (high - low == 1)
        return tlog_leaf_hash(MK_BYTES(&low, sizeof low));
    left = plain_root(low, low + tlog_split(high - low));
    right = plain_root(low + tlog_split(high - low), high);
    return tlog_node_hash(&left, &right);
}

static const struct mk_b32 *read_tile(struct tlog_tiles *t, struct tlog_tile tile)
{
    (void)t;
    return (const struct mk_b32 *)tlog_tree_tile(&tree, tile).p;
}

static void assert_proves(const struct tlog_subtree *whole, uint64_t index)
{
    struct mk_b32 leaf = plain_root(index, index + 1);
    struct tlog_path path;

    assert_int_equal(tlog_prove(&(struct tlog_tiles){read_tile}, &path, index, whole->end), 0);
    assert_true(tlog_includes(whole, index, &leaf, &path));
    assert_false(tlog_includes(whole, index ^ 1, &leaf, &path));
    path.n++;
    assert_false(tlog_includes(whole, index, &leaf, &path));
}

static void test_roots_and_proofs_across_tile_borders(void **state)
{
    static const uint64_t sizes[] = {1, 2, 3, 7, 13, 255, 256, 257, 512, 777, LEAVES};

    (void)state;
    for (uint64_t i = 0; i < LEAVES; i++)
        tlog_tree_append(&tree, plain_root(i, i + 1));
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        struct tlog_subtree whole = {0, sizes[i], plain_root(0, sizes[i])};
        struct mk_b32 root = tlog_tree_root(&tree, sizes[i]);

        assert_true(tlog_hash_eq(&root, &whole.root));
        for (uint64_t back = 1; back <= sizes[i]; back += 1 + back / 2)
            assert_proves(&whole, sizes[i] - back);
    }
    tlog_tree_done(&tree);
}

static void test_a_tile_has_one_path(void **state)
{
    static const char *const bad[] = {
        "tile/0/1",   "tile/0/x000/001", "tile/0/000.p/0", "tile/0/000.p/256",
        "tile/8/000", "tile/00/000",     "tile/0/../000",  ""};
    struct tlog_tile tile;

    (void)state;
    assert_int_equal(tlog_tile_parse(&tile, MK_STR("tile/entries/x001/x234/067.p/8")), 0);
    assert_true(tile.level == TLOG_ENTRIES && tile.index == 1234067 && tile.width == 8);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(tlog_tile_parse(&tile, mk_str_of(bad[i])), MK_EMALFORMED);
}

static bool tessera_file(struct mk_env *loop, struct mk_buf *out, const char *name)
{
    char path[4096];

    snprintf(path, sizeof path, "%s/open/tlog/tessera-log/%s", getenv("MK_VECTORS"), name);
    mk_buf_clear(out);
    return mk_files_read(loop, out, path, 0, TLOG_NOTE_MAX, NULL) == 0;
}

static void test_the_entries_of_tessera_give_its_tiles_and_roots(void **state)
{
    char name[TLOG_TILE_PATH_MAX];
    struct tlog_checkpoint c;
    struct mk_buf file = {0};
    struct mk_env *loop;
    unsigned size = 1;

    (void)state;
    assert_int_equal(mk_loop_open(&loop, NULL, NULL), 0);
    for (; tessera_file(loop, &file, tlog_tile_path(tlog_tile_of(TLOG_ENTRIES, 0, size), name));
         size++) {
        struct tlog_tile tile = tlog_tile_of(0, 0, size);
        struct mk_b32 root;

        for (struct mk_reader r = {file.p, file.n, false}; r.n > 0;)
            tlog_tree_append(&tree, tlog_leaf_hash(tlog_bundle_next(&r)));
        root = tlog_tree_root(&tree, size);
        assert_true(tessera_file(loop, &file, tlog_tile_path(tile, name)));
        assert_true(mk_bytes_eq(mk_buf_bytes(&file), tlog_tree_tile(&tree, tile)));
        snprintf(name, sizeof name, "checkpoint.%u", size);
        assert_true(tessera_file(loop, &file, name));
        assert_int_equal(tlog_checkpoint_parse(&c, (struct mk_str){(char *)file.p, file.n}, NULL),
                         0);
        assert_true(tlog_hash_eq(&c.root, &root));
        tlog_tree_done(&tree);
    }
    mk_buf_done(&file);
    mk_loop_free(loop);
    if (size == 1) {
        print_message("# skipped: needs vectors/open/tlog\n");
        skip();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_roots_and_proofs_across_tile_borders),
        cmocka_unit_test(test_a_tile_has_one_path),
        cmocka_unit_test(test_the_entries_of_tessera_give_its_tiles_and_roots),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
