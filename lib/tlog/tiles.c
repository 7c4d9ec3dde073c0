/* tiles.c - C2SP tlog-tiles. A tile of level L holds up to 256 hashes of the tree's level 8 L; the
 * levels between are computed when a root or a proof needs them. */
#include "tlog/tlog.h"

#include <ctype.h>
#include <stdio.h>

#define TILES_FOLDER 1000u /* a path has the index in groups of three digits */

uint64_t tlog_level_size(int level, uint64_t size)
{
    return level == TLOG_ENTRIES ? size : size >> (TLOG_HEIGHT * (unsigned)level);
}

struct tlog_tile tlog_tile_of(int level, uint64_t index, uint64_t size)
{
    uint64_t n = tlog_level_size(level, size);
    struct tlog_tile tile = {level, index, 0};

    if (index < n / TLOG_WIDTH)
        tile.width = TLOG_WIDTH;
    else if (index == n / TLOG_WIDTH)
        tile.width = n % TLOG_WIDTH;
    return tile;
}

const char *tlog_tile_path(struct tlog_tile tile, char out[TLOG_TILE_PATH_MAX])
{
    uint64_t unit = 1;
    int n = tile.level == TLOG_ENTRIES ? snprintf(out, TLOG_TILE_PATH_MAX, "tile/entries")
                                       : snprintf(out, TLOG_TILE_PATH_MAX, "tile/%d", tile.level);

    while (tile.index / unit >= TILES_FOLDER)
        unit *= TILES_FOLDER;
    for (; unit > 0; unit /= TILES_FOLDER)
        n += snprintf(out + n, TLOG_TILE_PATH_MAX - (size_t)n, "/%s%03u", unit > 1 ? "x" : "",
                      (unsigned)(tile.index / unit % TILES_FOLDER));
    if (tile.width < TLOG_WIDTH)
        snprintf(out + n, TLOG_TILE_PATH_MAX - (size_t)n, ".p/%u", tile.width);
    return out;
}

static uint64_t tiles_digits(struct mk_str text)
{
    uint64_t number = 0;

    for (size_t i = 0; i < text.n; i++) {
        if (isdigit((unsigned char)text.p[i]))
            number = number * 10 + (uint64_t)(text.p[i] - '0');
    }
    return number;
}

/* It picks the numbers out leniently, then demands that they print as this very path. */
int tlog_tile_parse(struct tlog_tile *ret, struct mk_str path)
{
    char canonical[TLOG_TILE_PATH_MAX];
    struct mk_str rest = path, level;
    struct tlog_tile tile;

    tlog_cut(&rest, '/');
    level = tlog_cut(&rest, '/');
    tile.level =
        mk_str_is(level, "entries") ? TLOG_ENTRIES : (int)(tiles_digits(level) % TLOG_LEVELS);
    tile.index = tiles_digits(tlog_cut(&rest, '.'));
    tile.width = rest.n == 0 ? TLOG_WIDTH : tiles_digits(rest) % TLOG_WIDTH;
    if (tile.width == 0 || !mk_str_is(path, tlog_tile_path(tile, canonical)))
        return MK_EMALFORMED;
    *ret = tile;
    return 0;
}

void tlog_bundle_put(struct mk_buf *out, struct mk_bytes entry)
{
    mk_buf_put_u8(out, (uint8_t)(entry.n >> 8));
    mk_buf_put_u8(out, (uint8_t)entry.n);
    mk_buf_put(out, entry.p, entry.n);
}

struct mk_bytes tlog_bundle_next(struct mk_reader *bundle)
{
    size_t high = mk_read_u8(bundle);

    return mk_read_bytes(bundle, high << 8 | mk_read_u8(bundle));
}

/** The node over n leaves from `low` on, in a tree of `size`. */
static bool tiles_node(struct tlog_tiles *t, struct mk_b32 *ret, uint64_t low, uint64_t n,
                       uint64_t size)
{
    struct mk_b32 left, right;

    if ((n & (n - 1)) == 0) {
        int level = __builtin_ctzll(n) / (int)TLOG_HEIGHT;
        uint64_t first = tlog_level_size(level, low);
        const struct mk_b32 *hashes = t->read(t, tlog_tile_of(level, first / TLOG_WIDTH, size));

        if (hashes != NULL)
            *ret = tlog_perfect_hash(hashes + first % TLOG_WIDTH, tlog_level_size(level, n));
        return hashes != NULL;
    }
    if (!tiles_node(t, &left, low, tlog_split(n), size) ||
        !tiles_node(t, &right, low + tlog_split(n), n - tlog_split(n), size))
        return false;
    *ret = tlog_node_hash(&left, &right);
    return true;
}

int tlog_prove(struct tlog_tiles *t, struct tlog_path *ret, uint64_t index, uint64_t size)
{
    struct tlog_path path = {.n = 0};

    for (uint64_t span = 1; span != 0 && span < size; span *= 2) {
        uint64_t sibling = (index ^ span) & ~(span - 1);

        if (sibling < size && !tiles_node(t, &path.v[path.n++], sibling,
                                          size - sibling < span ? size - sibling : span, size))
            return MK_ENOTFOUND;
    }
    *ret = path;
    return 0;
}

int tlog_root(struct tlog_tiles *t, struct mk_b32 *ret, uint64_t size)
{
    if (size > 0)
        return tiles_node(t, ret, 0, size, size) ? 0 : MK_ENOTFOUND;
    *ret = tlog_empty_hash();
    return 0;
}

/* --- in memory -------------------------------------------------------------------------------- */

void tlog_tree_append(struct tlog_tree *t, struct mk_b32 leaf)
{
    struct mk_b32 hash = leaf;

    t->size++;
    for (int level = 0; level < TLOG_LEVELS; level++) {
        uint64_t n = tlog_level_size(level, t->size);

        mk_buf_put(&t->levels[level], &hash, sizeof hash);
        if (n % TLOG_WIDTH != 0)
            break;
        hash = tlog_perfect_hash((struct mk_b32 *)t->levels[level].p + n - TLOG_WIDTH, TLOG_WIDTH);
    }
}

void tlog_tree_done(struct tlog_tree *t)
{
    for (int level = 0; level < TLOG_LEVELS; level++)
        mk_buf_done(&t->levels[level]);
    t->size = 0;
}

struct mk_bytes tlog_tree_tile(const struct tlog_tree *t, struct tlog_tile tile)
{
    const struct mk_b32 *hashes = (const struct mk_b32 *)t->levels[tile.level].p;

    return MK_BYTES(hashes + tile.index * TLOG_WIDTH, tile.width * sizeof *hashes);
}

struct tiles_of_tree {
    struct tlog_tiles tiles;
    const struct tlog_tree *tree;
};

static const struct mk_b32 *tiles_read_tree(struct tlog_tiles *t, struct tlog_tile tile)
{
    const struct tlog_tree *tree = mk_container_of(t, struct tiles_of_tree, tiles)->tree;

    return (const struct mk_b32 *)tlog_tree_tile(tree, tile).p;
}

struct mk_b32 tlog_tree_root(const struct tlog_tree *t, uint64_t size)
{
    struct tiles_of_tree source = {{tiles_read_tree}, t};
    struct mk_b32 root = {{0}};

    tlog_root(&source.tiles, &root, size);
    return root;
}
