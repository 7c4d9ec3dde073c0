/* proof.c - inclusion proofs from the tiles of 1,000,000 entries on disk, against reading the same
 * tiles and hashing each up to its root.
 *
 *     chronicle_proof_bench DIR */
#include "chronicle/copy.h"
#include "measure.h"

#include <mosaik/files.h>
#include <stdio.h>

#define PROOF_SIZE 1000000u
#define PROOF_LEVELS 3
#define PROOF_SAMPLES 200u
#define PROOF_ROUNDS 10u

static struct chronicle_source source;
static struct tlog_tree tree;

/** Calls cb for the tiles above a leaf, and for the partial ones at the tree's edge. */
static void proof_each_tile(uint64_t index, void (*cb)(struct tlog_tile tile, const char *path))
{
    char name[TLOG_TILE_PATH_MAX], path[4096];

    for (int level = 0; level < PROOF_LEVELS; level++) {
        const uint64_t tiles[] = {tlog_level_size(level + 1, index),
                                  tlog_level_size(level + 1, PROOF_SIZE)};

        for (unsigned i = tiles[0] == tiles[1]; i < 2; i++) {
            struct tlog_tile tile = tlog_tile_of(level, tiles[i], PROOF_SIZE);

            snprintf(path, sizeof path, "%s/%s", source.name, tlog_tile_path(tile, name));
            cb(tile, path);
        }
    }
}

static void proof_write(struct tlog_tile tile, const char *path)
{
    if (mk_files_write(source.loop, path, 0, tlog_tree_tile(&tree, tile), NULL) != 0)
        measure_fail(path);
}

static void proof_read_and_hash(struct tlog_tile tile, const char *path)
{
    struct mk_b32 v[TLOG_WIDTH];
    FILE *f = fopen(path, "rb");

    if (f == NULL || fread(v, sizeof *v, tile.width, f) != tile.width)
        measure_fail(path);
    fclose(f);
    for (unsigned span = 1; span < tile.width; span *= 2) {
        for (unsigned i = 0; i + span < tile.width; i += 2 * span)
            v[i] = tlog_node_hash(&v[i], &v[i + span]);
    }
}

int main(int argc, char **argv)
{
    const uint64_t step = PROOF_SIZE / PROOF_SAMPLES;
    struct samples ours = {0}, tiles = {0};
    struct tlog_subtree whole = {0, PROOF_SIZE};
    struct mk_env *loop;

    if (argc != 2 || mk_loop_open(&loop, NULL, NULL) != 0)
        measure_fail("usage: chronicle_proof_bench DIR");
    source = chronicle_source_at(loop, argv[1], 0);
    for (uint64_t i = 0; i < PROOF_SIZE; i++)
        tlog_tree_append(&tree, tlog_leaf_hash(MK_BYTES(&i, sizeof i)));
    whole.root = tlog_tree_root(&tree, PROOF_SIZE);
    for (uint64_t index = 0; index < PROOF_SIZE; index += step)
        proof_each_tile(index, proof_write);
    for (unsigned i = 0; i < PROOF_ROUNDS * PROOF_SAMPLES; i++) {
        uint64_t index = i * step % PROOF_SIZE;
        struct mk_b32 leaf = tlog_leaf_hash(MK_BYTES(&index, sizeof index));
        double start = measure_us();
        struct tlog_path path;

        if (chronicle_path_read(&source, &path, index, PROOF_SIZE, NULL) != 0 ||
            !tlog_includes(&whole, index, &leaf, &path))
            measure_fail("the proof does not hold");
        samples_add(&ours, measure_us() - start);
        start = measure_us();
        proof_each_tile(index, proof_read_and_hash);
        samples_add(&tiles, measure_us() - start);
    }
    printf("ours_us=%.1f tiles_us=%.1f\n", samples_percentile(&ours, 0.5),
           samples_percentile(&tiles, 0.5));
    return 0;
}
