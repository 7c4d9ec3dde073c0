/* disk.c - see disk.h. */
#include "group/files/disk.h"

#include "base/assert.h"
#include "env/cipher.h"
#include "env/env_ops.h"

#include <internal/stored_files.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DISK_CHECKSUM 16u
/* Begins each block. No UTF-8 text has it, so a stored file never passes for a node file, which
 * `restore` would change or refuse. */
#define DISK_MARK 0xffu

/* --- names ------------------------------------------------------------------------------------ */

struct mk_file_path mk_file_folder(const struct mk_id *deployment)
{
    struct mk_file_path path;

    snprintf(path.text, sizeof path.text, MK_FILE_FOLDER "/%s", MK_HEX(deployment));
    return path;
}

struct mk_file_path mk_file_path(const struct mk_id *deployment, const struct mk_file_id *id,
                                 const struct mk_peer *writer)
{
    struct mk_file_path path;

    snprintf(path.text, sizeof path.text, MK_FILE_FOLDER "/%s/%s-%" PRIu32 "%s%s",
             MK_HEX(deployment), MK_HEX(&id->hash), (uint32_t)mk_min(id->size, UINT32_MAX),
             writer != NULL ? "." : "", writer != NULL ? MK_HEX(writer) : "");
    return path;
}

bool mk_file_parse_name(struct mk_file_id *ret, struct mk_opt_peer *ret_writer, const char *name)
{
    struct mk_str rest = mk_str_of(name);
    struct mk_opt_peer writer = {0};
    struct mk_file_id id;

    if (mk_id_unhex(&id.hash, mk_str_cut(&rest, '-')) != 0 || rest.p == NULL ||
        mk_str_u64(&id.size, mk_str_cut(&rest, '.'), MK_FILE_MAX) != 0)
        return false;
    writer.some = rest.p != NULL;
    if (writer.some && mk_peer_unhex(&writer.v, rest) != 0)
        return false;
    /* Another spelling would name a file that is never found again. */
    if (strcmp(strrchr(mk_file_path(&id.hash, &id, writer.some ? &writer.v : NULL).text, '/') + 1,
               name) != 0)
        return false;
    *ret = id;
    *ret_writer = writer;
    return true;
}

int mk_file_make_folder(struct mk_env *e, const struct mk_id *deployment)
{
    int rv = mk_mkdir(e, MK_FILE_FOLDER);

    if (rv == 0)
        rv = mk_mkdir(e, mk_file_folder(deployment).text);
    if (rv == 0)
        rv = mk_dir_sync(e, MK_FILE_FOLDER);
    return rv == 0 ? mk_dir_sync(e, "") : rv;
}

/* --- blocks ----------------------------------------------------------------------------------- */

struct disk_place {
    uint8_t b[48];
};

static struct disk_place disk_place_of(const struct mk_file_id *id, uint64_t offset)
{
    struct disk_place place;

    memcpy(place.b, id->hash.b, sizeof id->hash.b);
    for (unsigned i = 0; i < 8; i++) {
        place.b[32 + i] = (uint8_t)(id->size >> (8 * i));
        place.b[40 + i] = (uint8_t)(offset >> (8 * i));
    }
    return place;
}

/* The content comes first, since BLAKE3 is fastest on aligned input. */
static struct mk_id disk_checksum(const struct disk_place *place, struct mk_bytes content)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, content.p, content.n);
    mk_hasher_put(&h, place->b, sizeof place->b);
    return mk_hasher_end(&h);
}

static size_t disk_overhead(const struct mk_env *e)
{
    return 1 + (mk_env_encrypts(e) ? MK_BOX_MORE : DISK_CHECKSUM);
}

uint64_t mk_file_position(const struct mk_env *e, uint64_t offset)
{
    MK_ASSERT(offset % MK_FILE_BLOCK == 0);
    return offset + offset / MK_FILE_BLOCK * disk_overhead(e);
}

void mk_file_put_blocks(struct mk_env *e, struct mk_buf *out, const struct mk_file_id *id,
                        uint64_t offset, struct mk_bytes content)
{
    MK_ASSERT(offset % MK_FILE_BLOCK == 0 &&
              (content.n % MK_FILE_BLOCK == 0 || offset + content.n == id->size));
    for (size_t at = 0; at < content.n; at += MK_FILE_BLOCK) {
        const struct mk_bytes block = {content.p + at, mk_min(content.n - at, MK_FILE_BLOCK)};
        const struct disk_place place = disk_place_of(id, offset + at);

        mk_buf_put_u8(out, DISK_MARK);
        mk_box_put(e, out, MK_BYTES(place.b, sizeof place.b), block);
        if (!mk_env_encrypts(e)) {
            const struct mk_id sum = disk_checksum(&place, block);

            mk_buf_put(out, sum.b, DISK_CHECKSUM);
        }
    }
}

/* Appends the block at that offset. stored is scratch space. */
static int disk_get_block(struct mk_file *f, struct mk_buf *out, struct mk_buf *stored,
                          const struct mk_file_id *id, uint64_t offset)
{
    const size_t n = mk_min(id->size - offset, MK_FILE_BLOCK), whole = n + disk_overhead(f->env);
    const struct disk_place place = disk_place_of(id, offset);
    struct mk_id sum;
    size_t got = 0;

    mk_buf_clear(stored);
    if (mk_file_read(f, mk_buf_grow(stored, whole), whole, mk_file_position(f->env, offset),
                     &got) != 0 ||
        got != whole || stored->p[0] != DISK_MARK)
        return MK_ECORRUPT;
    if (mk_env_encrypts(f->env))
        return mk_box_open(f->env, out, MK_BYTES(place.b, sizeof place.b),
                           MK_BYTES(stored->p + 1, whole - 1));
    sum = disk_checksum(&place, MK_BYTES(stored->p + 1, n));
    if (memcmp(sum.b, stored->p + 1 + n, DISK_CHECKSUM) != 0)
        return MK_ECORRUPT;
    mk_buf_put(out, stored->p + 1, n);
    return 0;
}

int mk_file_get_blocks(struct mk_file *f, struct mk_buf *out, const struct mk_file_id *id,
                       uint64_t offset, size_t length)
{
    const size_t before = out->n, skipped = offset % MK_FILE_BLOCK;
    struct mk_buf stored = {0};
    int rv = 0;

    MK_ASSERT(offset <= id->size && length <= id->size - offset);
    if (length == 0)
        return 0;
    for (uint64_t at = offset - skipped; at < offset + length && rv == 0; at += MK_FILE_BLOCK)
        rv = disk_get_block(f, out, &stored, id, at);
    if (rv == 0 && skipped > 0)
        memmove(out->p + before, out->p + before + skipped, length);
    out->n = rv == 0 ? before + length : before;
    mk_buf_done(&stored);
    return rv;
}

int mk_file_read_piece(struct mk_env *e, struct mk_buf *out, const struct mk_id *deployment,
                       const struct mk_file_id *id, uint64_t offset, size_t length)
{
    struct mk_file *f;
    int rv = mk_file_open(e, &f, mk_file_path(deployment, id, NULL).text, MK_OPEN_READ);

    if (rv != 0)
        return rv == MK_ENOTFOUND ? rv : MK_EIO;
    rv = mk_file_get_blocks(f, out, id, offset, length);
    mk_file_close(f);
    return rv;
}

/* --- without a member ------------------------------------------------------------------------- */

int mk_filestore_load(struct mk_env *e, struct mk_buf *out, const struct mk_id *deployment,
                      const struct mk_file_id *id)
{
    const size_t before = out->n;
    struct mk_id hash;
    int rv = id->size <= MK_FILE_MAX ? 0 : MK_ENOTFOUND;

    if (rv == 0) {
        mk_buf_reserve(out, id->size + 1);
        rv = mk_file_read_piece(e, out, deployment, id, 0, id->size);
    }
    if (rv != 0)
        return rv;
    hash = mk_hash(MK_BYTES(out->p + before, id->size));
    if (mk_id_eq(&hash, &id->hash))
        return 0;
    out->n = before;
    return MK_ECORRUPT;
}

static void disk_find_size(void *arg, const char *name)
{
    struct mk_file_id *wanted = arg, id;
    struct mk_opt_peer writer;

    if (mk_file_parse_name(&id, &writer, name) && !writer.some && mk_id_eq(&id.hash, &wanted->hash))
        wanted->size = id.size;
}

int mk_filestore_load_hash(struct mk_env *e, struct mk_buf *out, const struct mk_id *deployment,
                           const struct mk_id *hash)
{
    struct mk_file_id id = {*hash, UINT64_MAX};

    mk_dir_list(e, mk_file_folder(deployment).text, disk_find_size, &id);
    return mk_filestore_load(e, out, deployment, &id);
}

int mk_filestore_save(struct mk_env *e, const struct mk_id *deployment, struct mk_bytes content)
{
    const struct mk_file_id id = {mk_hash(content), content.n};
    struct mk_buf stored = {0};
    int rv = content.n <= MK_FILE_MAX ? mk_file_make_folder(e, deployment) : MK_ELIMIT;

    if (rv == 0) {
        mk_file_put_blocks(e, &stored, &id, 0, content);
        rv = mk_file_store_raw(e, mk_file_path(deployment, &id, NULL).text, mk_buf_bytes(&stored));
    }
    mk_buf_done(&stored);
    return rv;
}
