/* measure.c - `coalition image measure`: the registers of an image's folder, computed offline. */
#include "commands.h"
#include "gather.h"

#include <mosaik/sha384.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

int image_digest(struct image_digests *ret, const struct image *image, struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    struct image_digests d;

    if (image_firmware_measure(&d.mr_td, image->firmware, IMAGE_ONE_PASS, &why) != 0 ||
        image_firmware_measure(&d.mr_td_two_pass, image->firmware, IMAGE_TWO_PASS, &why) != 0)
        return mk_fault_from(reterr, MK_EMALFORMED, &why, "firmware: %s", why.text);
    if (image_kernel_digest(&d.kernel, image->kernel, &why) != 0)
        return mk_fault_from(reterr, MK_EMALFORMED, &why, "kernel: %s", why.text);
    mk_sha384(d.initrd.b, image->initrd);
    *ret = d;
    return 0;
}

int image_hash_workload(struct mk_id *ret, const char *path)
{
    FILE *f = fopen(path, "rbe");
    struct mk_hasher hasher;
    char chunk[65536];
    int error;

    if (f == NULL)
        return complain(STATUS_USAGE, "%s: %s", path, strerror(errno));
    mk_hasher_init(&hasher);
    while (!feof(f) && !ferror(f))
        mk_hasher_put(&hasher, chunk, fread(chunk, 1, sizeof chunk, f));
    error = ferror(f) ? errno : 0;
    fclose(f);
    if (error != 0)
        return complain(STATUS_USAGE, "%s: %s", path, strerror(error));
    *ret = mk_hasher_end(&hasher);
    return STATUS_DONE;
}

static bool measure_is_folder(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static int measure_load_manifest(struct image *io, const char *path)
{
    struct mk_fault fault = {{0}};
    struct mk_bytes text;

    if (measure_is_folder(path))
        path = mk_arena_printf(&io->arena, "%s/manifest.json", path);
    if (load_kept(&io->arena, path, &text, &fault) != 0 ||
        image_manifest_parse(&io->manifest, path, text, &io->arena, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault,
                             "%s; `coalition image build` writes an image's folder", fault.text);
    return STATUS_DONE;
}

/* If it were not, QEMU would change the kernel's header before it is measured. */
static bool measure_is_patched(const struct image *image)
{
    struct mk_buf kernel = {0};
    bool same;

    mk_buf_put(&kernel, image->kernel.p, image->kernel.n);
    same = image_kernel_patch(&kernel, image->initrd.n, image->manifest.memory_mib, NULL) == 0 &&
           mk_bytes_eq(mk_buf_bytes(&kernel), image->kernel);
    mk_buf_done(&kernel);
    return same;
}

/* The name of the first file that is not as the manifest says, or NULL. */
static const char *measure_find_changed(const struct image *image, const struct image_digests *d,
                                        struct mk_bytes cmdline)
{
    const struct image_digests *stated = &image->manifest.digests;
    struct mk_buf line = {0};
    bool same_line;

    image_cmdline(&line, &image->manifest, NULL);
    same_line = mk_str_eq(mk_buf_str(&line), mk_str_trim(mk_bytes_str(cmdline)));
    mk_buf_done(&line);
    if (memcmp(&d->mr_td, &stated->mr_td, sizeof d->mr_td) != 0 ||
        memcmp(&d->mr_td_two_pass, &stated->mr_td_two_pass, sizeof d->mr_td) != 0)
        return "firmware";
    if (memcmp(&d->initrd, &stated->initrd, sizeof d->initrd) != 0)
        return "initrd";
    if (memcmp(&d->kernel, &stated->kernel, sizeof d->kernel) != 0 || !measure_is_patched(image))
        return "kernel";
    return same_line ? NULL : "cmdline";
}

int image_load(struct image *io, const char *dir)
{
    struct gather g = {.arena = &io->arena};
    const int status = measure_load_manifest(io, dir);
    struct image_digests digests;
    struct mk_bytes cmdline;
    const char *changed;

    if (status != STATUS_DONE)
        return status;
    io->firmware = gather_read(&g, mk_arena_printf(g.arena, "%s/firmware", dir));
    io->kernel = gather_read(&g, mk_arena_printf(g.arena, "%s/kernel", dir));
    io->initrd = gather_read(&g, mk_arena_printf(g.arena, "%s/initrd", dir));
    cmdline = gather_read(&g, mk_arena_printf(g.arena, "%s/cmdline", dir));
    if (g.error != 0)
        return complain_from(STATUS_USAGE, &g.fault, "%s", g.fault.text);
    if (image_digest(&digests, io, &g.fault) != 0)
        return complain_from(STATUS_CHECK, &g.fault, "%s/%s", dir, g.fault.text);
    changed = measure_find_changed(io, &digests, cmdline);
    if (changed != NULL)
        return complain(STATUS_CHECK,
                        "%s/%s is not what manifest.json describes; build the image "
                        "again, or fetch it again",
                        dir, changed);
    return STATUS_DONE;
}

int image_load_any(struct image *io, const char *path)
{
    return measure_is_folder(path) ? image_load(io, path) : measure_load_manifest(io, path);
}

static json_t *measure_json_of(const struct mk_b48 *digest)
{
    return json_hex(digest->b, sizeof digest->b);
}

/* That build of OVMF has no TdTcg2Dxe. In a TD it extends no register, so whatever kernel the host
 * starts can give them any value. */
static void measure_warn_of_firmware(const struct image_manifest *m)
{
    const struct image_input *f = image_manifest_input(m, MK_STR("firmware"));

    if (f != NULL && mk_str_is(f->package, "ovmf") && mk_str_starts(f->version, "2022."))
        fputs("warning: Debian 12's OVMF measures a kernel only under emulation; for real TDX, set "
              "`firmware` to a copy of OVMF.fd from Debian 13's package ovmf\n",
              stderr);
}

void image_print_pins(const struct image_manifest *m, bool json)
{
    const struct mk_b48 cmdline = image_cmdline_digest(m, NULL);
    struct mk_buf clause = {0}, line = {0};
    struct mk_measurements p;

    measure_warn_of_firmware(m);
    image_pins(&p, m, NULL);
    image_cmdline(&line, m, NULL);
    mk_buf_printf(&clause, "{ require = \"tdx\", mr_td = \"%s\", rtmr1 = \"%s\", rtmr2 = \"%s\" }",
                  MK_HEX(&p.mr_td), MK_HEX(&p.rtmr1.v), MK_HEX(&p.rtmr2.v));
    if (json)
        print_json(json_pack(
            "{s:o, s:o, s:o, s:s, s:o, s:s, s:{s:o, s:o, s:o}}", "mr_td", measure_json_of(&p.mr_td),
            "rtmr1", measure_json_of(&p.rtmr1.v), "rtmr2", measure_json_of(&p.rtmr2.v), "clause",
            mk_buf_text(&clause), "qemu", json_text(m->qemu), "cmdline", mk_buf_text(&line),
            "digests", "kernel", measure_json_of(&m->digests.kernel), "cmdline",
            measure_json_of(&cmdline), "initrd", measure_json_of(&m->digests.initrd)));
    else
        printf("mr_td  %s\nrtmr1  %s\nrtmr2  %s\n"
               "These hold with QEMU %.*s and %u MiB; they were not checked on hardware.\n\n"
               "acl = [%s]\n",
               MK_HEX(&p.mr_td), MK_HEX(&p.rtmr1.v), MK_HEX(&p.rtmr2.v), (int)m->qemu.n, m->qemu.p,
               m->memory_mib, mk_buf_text(&clause));
    mk_buf_done(&clause);
    mk_buf_done(&line);
}

int image_publish(const char *path, const struct image_manifest *m)
{
    struct mk_buf text = {0};
    struct mk_measurements p;
    json_t *list;
    int status;

    image_pins(&p, m, NULL);
    /* The format counts mr_td as register 0, so rtmr1 is its register 2. */
    list =
        json_pack("[{s:o, s:s, s:{s:{s:o}, s:{s:o}, s:{s:o}}}]", "measurement_id",
                  json_sprintf("image-%.16s", MK_HEX(&p.rtmr2.v)), "attestation_type", "dcap-tdx",
                  "measurements", "0", "expected", measure_json_of(&p.mr_td), "2", "expected",
                  measure_json_of(&p.rtmr1.v), "3", "expected", measure_json_of(&p.rtmr2.v));
    mk_json_dump(&text, list, JSON_INDENT(1));
    mk_buf_put_u8(&text, '\n');
    status = save_file(path, mk_buf_bytes(&text), 0644);
    json_decref(list);
    mk_buf_done(&text);
    return status;
}

int image_measure(int argc, char **argv)
{
    const char *workload = NULL, *published = NULL, *qemu = NULL;
    const struct cli_option options[] = {
        {"workload", 'w', "TAR", "Measure the image with this workload", .text = &workload},
        {"qemu", 0, "VERSION", "The host's QEMU (default: the recipe's); mr_td differs before 9",
         .text = &qemu},
        {"published", 'p', "FILE", "Write the registers as a file of published measurements",
         .text = &published},
        {0},
    };
    const struct syntax syntax = {
        .usage = "DIR\nMANIFEST",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };
    struct image image = {0};
    struct image_manifest *m = &image.manifest;
    struct words words;
    bool initrd_first;
    int status;

    parse_command(&words, &syntax, argc, argv);
    if (qemu != NULL && image_qemu_major(mk_str_of(qemu)) == 0)
        wrong_usage("--qemu: expected a version such as 10.1");
    status = image_load_any(&image, words.v[0]);
    if (status == STATUS_DONE && image_find_initrd_order(&initrd_first, image.firmware) == 0 &&
        initrd_first != m->initrd_first)
        status = complain(STATUS_CHECK,
                          "%s: initrd_first in manifest.json does not fit the firmware, so rtmr2 "
                          "would be wrong; build the image again",
                          words.v[0]);
    if (qemu != NULL)
        m->qemu = mk_str_of(qemu);
    if (status == STATUS_DONE && workload != NULL) {
        m->workload.some = true;
        status = image_hash_workload(&m->workload.v, workload);
    }
    if (status == STATUS_DONE && published != NULL)
        status = image_publish(published, m);
    if (status == STATUS_DONE)
        image_print_pins(m, words.json);
    mk_arena_done(&image.arena);
    return status;
}
