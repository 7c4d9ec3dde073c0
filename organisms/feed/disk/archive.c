/* archive.c - bodies under their hashes. Only the reader and `feed audit` use it, never a node. */
#include "feed/internal.h"

#include "web/text.h"

#include <dirent.h>
#include <fcntl.h>
#include <internal/checked.h>
#include <internal/libc.h>
#include <internal/os.h>
#include <mosaik/files.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PRUNE_INTERVAL_MS 60000u

static bool archive_parse_limit(struct feed_archive *archive, struct mk_str text)
{
    static const struct {
        const char *name;
        uint64_t factor;
    } units[] = {{"s", 1000},       {"m", 60000},      {"h", 3600000},    {"d", 86400000},
                 {"KiB", 1u << 10}, {"MiB", 1u << 20}, {"GiB", 1u << 30}, {"TiB", 1ull << 40}};
    struct mk_str digits = {text.p, text.n > 0 ? strspn(text.p, "0123456789") : 0};
    struct mk_str unit = web_trim(MK_BYTES(text.p + digits.n, text.n - digits.n));
    uint64_t n, *limit = unit.n == 1 ? &archive->max_age_ms : &archive->max_bytes;

    for (size_t i = 0; i < MK_COUNT(units); i++)
        if (mk_str_is(unit, units[i].name))
            return mk_str_u64(&n, digits, UINT64_MAX) == 0 && n > 0 &&
                   !ckd_mul(limit, n, units[i].factor);
    return false;
}

int feed_archive_parse(struct feed_archive *ret, struct mk_str setting, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    struct mk_str rest = mk_arena_str(a, setting), folder = mk_str_trim(mk_str_cut(&rest, ','));
    struct feed_archive archive = {mk_arena_str(a, folder).p, UINT64_MAX, UINT64_MAX};
    bool good = folder.n > 0;

    while (good && rest.p != NULL)
        good = archive_parse_limit(&archive, mk_str_trim(mk_str_cut(&rest, ',')));
    if (!good)
        return mk_fault(reterr, MK_EMALFORMED,
                        "archive: state a folder and its limits, like \"bodies, 7d, 10GiB\"");
    *ret = archive;
    return 0;
}

struct archive_file {
    struct mk_id hash;
    uint64_t written_ms, bytes;
};

static int archive_oldest_first(const void *a, const void *b)
{
    const struct archive_file *x = a, *y = b;

    return (x->written_ms > y->written_ms) - (x->written_ms < y->written_ms);
}

/* Files with other names are not the archive's. Returns the sum of the sizes. */
static uint64_t archive_list(struct mk_buf *files, DIR *dir)
{
    uint64_t bytes = 0;

    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        struct archive_file f;
        struct stat st;

        if (mk_unhex(f.hash.b, sizeof f.hash.b, entry->d_name, strlen(entry->d_name)) != 0 ||
            fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
            !S_ISREG(st.st_mode))
            continue;
        f.written_ms = (uint64_t)mk_os_modified(&st).tv_sec * 1000 +
                       (uint64_t)mk_os_modified(&st).tv_nsec / MK_MS;
        f.bytes = (uint64_t)st.st_size;
        bytes += f.bytes;
        mk_buf_put(files, &f, sizeof f);
    }
    return bytes;
}

/* It frees a tenth of the space, so that a full archive is not listed for every body. */
static void archive_prune(struct feed_archive *archive, uint64_t now_ms)
{
    uint64_t oldest_ms = mk_sub_sat(now_ms, archive->max_age_ms);
    DIR *dir = opendir(archive->folder);
    struct mk_buf files = {0};
    struct archive_file *v;
    size_t n;

    if (dir == NULL)
        return;
    archive->pruned_ms = now_ms;
    archive->bytes = archive_list(&files, dir);
    v = (void *)files.p;
    n = files.n / sizeof *v;
    if (n > 1)
        mk_sort(v, n, sizeof *v, archive_oldest_first);
    for (size_t i = 0;
         i + 1 < n && (v[i].written_ms < oldest_ms || archive->bytes > archive->max_bytes / 10 * 9);
         i++)
        if (unlinkat(dirfd(dir), MK_HEX(&v[i].hash), 0) == 0)
            archive->bytes -= v[i].bytes;
    closedir(dir);
    mk_buf_done(&files);
}

static const char *archive_path(struct mk_arena *a, const char *folder, struct mk_id hash)
{
    return mk_files_join(a, folder, mk_str_of(MK_HEX(&hash)));
}

int feed_archive_put(struct feed_archive *archive, struct mk_env *e, struct mk_bytes body,
                     struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    int rv = mk_files_write(e, archive_path(&arena, archive->folder, mk_hash(body)),
                            MK_FILES_SECRET, body, reterr);

    mk_arena_done(&arena);
    archive->bytes += body.n;
    if (archive->bytes > archive->max_bytes ||
        mk_wall_ms(e) - archive->pruned_ms > PRUNE_INTERVAL_MS)
        archive_prune(archive, mk_wall_ms(e));
    return rv;
}

int feed_archive_verify(struct mk_env *e, const char *folder, const struct mk_id *evidence)
{
    struct mk_arena arena = {0};
    struct mk_buf body = {0};
    int rv = mk_files_read(e, &body, archive_path(&arena, folder, *evidence), 0, SOURCES_ANSWER_MAX,
                           NULL);
    struct mk_id hash = mk_hash(mk_buf_bytes(&body));

    mk_buf_done(&body);
    mk_arena_done(&arena);
    if (rv == MK_ELIMIT || (rv == 0 && !mk_id_eq(&hash, evidence)))
        return MK_ECORRUPT;
    return rv == 0 ? 0 : MK_ENOTFOUND;
}
