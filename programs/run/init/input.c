/* input.c - copies what the host gives from the input disk into memory (init.h).
 *
 * Each byte is read once, so the host cannot change it after it was hashed. Files are created in a
 * new, empty file system where nothing can be executed, under paths that cannot leave it. */
#include "init.h"
#include "image/image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define INPUT_DISK "/dev/vda"
#define INPUT_CHUNK 65536u

struct reading {
    FILE *disk;
    bool wants_workload, has_workload;
    struct mk_id workload; /* that the command line names */
};

static int input_take(struct reading *r, void *ret, size_t n)
{
    return fread(ret, 1, n, r->disk) == n ? 0 : run_refuse("the input disk is cut off");
}

static int input_copy(struct reading *r, const char *path, uint64_t size, struct mk_hasher *hasher)
{
    static char chunk[INPUT_CHUNK];
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), rv = 0;

    if (fd < 0)
        return os_fail(path);
    while (rv == 0 && size > 0) {
        size_t n = mk_min(size, sizeof chunk);

        rv = input_take(r, chunk, n);
        if (rv == 0 && hasher != NULL)
            mk_hasher_put(hasher, chunk, n);
        if (rv == 0 && os_send(fd, chunk, n) != 0)
            rv = os_fail(path);
        size -= n;
    }
    close(fd);
    return rv;
}

static int input_file(struct reading *r, const struct guest_record *record)
{
    const char *path = os_format(GUEST_INPUT_DIR "/%s", record->path);

    for (const char *at = path + sizeof GUEST_INPUT_DIR; (at = strchr(at, '/')) != NULL; at++)
        mkdir(os_format("%.*s", (int)(at - path), path), 0700);
    return input_copy(r, path, record->size, NULL);
}

static int input_workload(struct reading *r, uint64_t size)
{
    struct mk_hasher hasher;
    struct mk_id hash;

    if (!r->wants_workload)
        return run_refuse("the host gave a workload, but the command line names none");
    mk_hasher_init(&hasher);
    if (input_copy(r, os_format(GUEST_WORKLOAD_DIR "/%s", MK_HEX(&r->workload)), size, &hasher) !=
        0)
        return MK_EIO;
    hash = mk_hasher_end(&hasher);
    if (!mk_id_eq(&hash, &r->workload))
        return run_refuse("the workload is refused: its hash is %s, and the command line has %s",
                          MK_HEX(&hash), MK_HEX(&r->workload));
    r->has_workload = true;
    return 0;
}

static int input_records(struct reading *r, struct input *ret)
{
    int rv = 0;

    for (unsigned n = 0; rv == 0 && n <= GUEST_RECORDS_MAX; n++) {
        uint8_t header[GUEST_HEADER];
        struct guest_record record;

        if (input_take(r, header, sizeof header) != 0 ||
            guest_record_parse(&record, header, &run_fault) != 0)
            return MK_EIO;
        switch (record.kind) {
        case GUEST_RECORD_END:
            return 0;
        case GUEST_RECORD_FILE:
            rv = input_file(r, &record);
            break;
        case GUEST_RECORD_WORKLOAD:
            rv = input_workload(r, record.size);
            break;
        case GUEST_RECORD_EMULATOR:
            rv = input_take(r, &ret->emulator, sizeof ret->emulator);
            ret->has_emulator = true;
            break;
        }
    }
    return rv != 0 ? rv : run_refuse("the input disk has more than %u records", GUEST_RECORDS_MAX);
}

static int input_read_cmdline(struct reading *r)
{
    char *rest = os_read("/proc/cmdline"), *word;

    while ((word = strsep(&rest, " \n")) != NULL) {
        struct mk_str hex = mk_str_of(word);

        if (!mk_str_skip(&hex, IMAGE_WORKLOAD_WORD))
            continue;
        if (r->wants_workload || mk_id_unhex(&r->workload, hex) != 0)
            return run_refuse(IMAGE_WORKLOAD_WORD " takes one hash of 64 hex digits");
        r->wants_workload = true;
    }
    return 0;
}

int input_read(struct input *ret)
{
    static const char *const folders[] = {GUEST_INPUT_DIR, GUEST_WORKLOAD_DIR};
    struct reading r = {0};
    int rv = input_read_cmdline(&r);

    for (size_t i = 0; rv == 0 && i < MK_COUNT(folders); i++)
        rv = system_mount("tmpfs", folders[i], INIT_INERT, "mode=700");
    if (rv != 0)
        return rv;
    r.disk = fopen(INPUT_DISK, "re");
    if (r.disk != NULL) {
        rv = input_records(&r, ret);
        fclose(r.disk);
    } else if (errno != ENOENT) {
        rv = os_fail(INPUT_DISK);
    }
    if (rv == 0 && r.wants_workload && !r.has_workload)
        rv = run_refuse("the host did not give the workload %s", MK_HEX(&r.workload));
    for (size_t i = 0; rv == 0 && i < MK_COUNT(folders); i++)
        if (mount(NULL, folders[i], NULL, MS_REMOUNT | MS_RDONLY | INIT_INERT, NULL) != 0)
            rv = os_fail(folders[i]);
    return rv;
}
