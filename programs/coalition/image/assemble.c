/* assemble.c - from a recipe to an image in memory, for `image build` and `image verify`. */
#include "commands.h"
#include "debian.h"
#include "gather.h"

#include <internal/libc.h>
#include <mosaik/crypto.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEBIAN_FIRMWARE "/usr/share/ovmf/OVMF.fd"

/** The manifest's inputs, and the builder's file of each. */
struct inputs {
    struct image_input *v;
    const char **sources;
    size_t n;
    struct mk_str kernel_package, kernel_version;
};

static int assemble_read_recipe(struct image_recipe *ret, const char *path, struct mk_arena *a)
{
    struct mk_fault fault = {{0}};
    struct mk_bytes text;

    if (load_kept(a, path, &text, &fault) != 0 ||
        image_recipe_parse(ret, path, text, a, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    return STATUS_DONE;
}

static int assemble_find_kernel(struct gather *g, const struct image_recipe *r, const char *package)
{
    if (r->kernel.n > 0 && strchr(r->kernel.p, '/') != NULL) {
        g->kernel = mk_files_beside(g->arena, g->recipe, r->kernel);
        if (path_exists(mk_arena_printf(g->arena, "%s/.", g->kernel)))
            return STATUS_DONE;
        return complain(STATUS_USAGE,
                        "%s: %s: no such folder; `kernel` takes a Debian package's name, or a "
                        "folder that `dpkg-deb -R` made of one. Leave it out for Debian's newest",
                        g->recipe, g->kernel);
    }
    return image_find_kernel(&g->kernel, r->kernel.n > 0 ? r->kernel.p : package, g->arena);
}

static void assemble_gather(struct gather *g, const struct image_recipe *r)
{
    gather_start(g);
    for (size_t i = 0; i < r->programs.n; i++)
        gather_program(g, r->programs.v[i].p);
    for (size_t i = 0; i < r->files.n; i++)
        gather_copy(g, r->files.v[i].from.p, r->files.v[i].to.p);
    contents_add(g, r);
}

static void assemble_note(struct inputs *in, const struct gather *g, const struct image_entry *e,
                          const char *source)
{
    const bool of_kernel =
        source != NULL &&
        mk_str_starts(mk_str_of(source), mk_arena_printf(g->arena, "%s/", g->kernel));
    struct image_input *input = &in->v[in->n];

    input->name = mk_str_of(e->path);
    mk_sha256(input->sha256.b, e->content);
    input->executable = (e->mode & 0100) != 0;
    input->package = of_kernel ? in->kernel_package : MK_STR("");
    input->version = of_kernel ? in->kernel_version : MK_STR("");
    in->sources[in->n++] = of_kernel ? NULL : source;
}

static int assemble_compare_inputs(const void *a, const void *b)
{
    return strcmp(((const struct image_input *)a)->name.p, ((const struct image_input *)b)->name.p);
}

/* Reads the firmware and the kernel, and lists them with the gathered files. */
static void assemble_inputs(struct image *io, struct gather *g, const struct image_recipe *r)
{
    const char *control = mk_arena_printf(g->arena, "%s/DEBIAN/control", g->kernel);
    const char *kernel = gather_kernel_path(g, "boot/vmlinuz*"), *firmware = DEBIAN_FIRMWARE;
    const struct mk_str about =
        path_exists(control) ? mk_bytes_str(gather_read(g, control)) : MK_STR("");
    struct inputs in = {
        .v = mk_arena_take(g->arena, (g->n + 2) * sizeof *in.v),
        .sources = mk_arena_take(g->arena, (g->n + 2) * sizeof *in.sources),
        .kernel_package = debian_field(about, "Package"),
        .kernel_version = debian_field(about, "Version"),
    };

    if (r->firmware.n > 0)
        firmware = mk_files_beside(g->arena, g->recipe, r->firmware);
    else if (!path_exists(firmware))
        gather_fail(g, "%s is missing; install Debian's package ovmf", firmware);
    io->firmware = gather_read(g, firmware);
    io->kernel = gather_read(g, kernel);
    if (g->error != 0)
        return;
    assemble_note(&in, g, &(struct image_entry){"firmware", .content = io->firmware}, firmware);
    assemble_note(&in, g, &(struct image_entry){"kernel", .content = io->kernel}, kernel);
    for (size_t i = 0; i < g->n; i++) {
        if ((g->entries[i].mode & ~07777u) == IMAGE_MODE_FILE)
            assemble_note(&in, g, &g->entries[i], g->sources[i]);
    }
    debian_name_packages(in.v, in.sources, in.n, g->arena);
    mk_sort(in.v + 2, in.n - 2, sizeof *in.v, assemble_compare_inputs);
    io->manifest.inputs = (struct image_inputs){in.v, in.n};
}

static void assemble_pack(struct image *io, struct gather *g)
{
    struct mk_buf initrd = {0}, kernel = {0};
    struct mk_fault why = {{0}};
    int rv;

    image_initrd_pack(&initrd, g->entries, g->n);
    io->initrd = mk_arena_keep_bytes(g->arena, &initrd);
    mk_buf_put(&kernel, io->kernel.p, io->kernel.n);
    rv = image_kernel_patch(&kernel, io->initrd.n, io->manifest.memory_mib, &why);
    io->kernel = mk_arena_keep_bytes(g->arena, &kernel);
    if (rv != 0)
        gather_fail(g, "%s%s", rv == MK_ELIMIT ? "" : "kernel: ", why.text);
    else if (image_digest(&io->manifest.digests, io, &why) != 0)
        gather_fail(g, "%s", why.text);
}

static void assemble_initrd_order(struct image *io, struct gather *g)
{
    const int rv = image_find_initrd_order(&io->manifest.initrd_first, io->firmware);

    if (rv == MK_EIO)
        gather_fail(g, "firmware: xz could not unpack it to compute rtmr2; is Debian's package "
                       "xz-utils installed?");
    else if (rv != 0)
        fputs("warning: this firmware does not show where it adds " IMAGE_INITRD_WORD
              " to the command line, so rtmr2 may be wrong; run `coalition image check` in the "
              "guest\n",
              stderr);
}

static int assemble_describe(struct image_manifest *m, struct gather *g,
                             const struct image_recipe *r)
{
    const char *extra = r->cmdline.n > 0 ? r->cmdline.p : "";

    m->format = IMAGE_FORMAT;
    m->memory_mib = r->memory_mib;
    m->qemu = r->qemu;
    m->cmdline =
        mk_str_trim(mk_str_of(mk_arena_printf(g->arena, "%s %s", contents_cmdline, extra)));
    if (m->cmdline.n > IMAGE_CMDLINE_MAX)
        return complain(STATUS_USAGE, "%s: cmdline is %zu bytes too long", g->recipe,
                        m->cmdline.n - IMAGE_CMDLINE_MAX);
    m->workload.some = r->workload.n > 0;
    if (!m->workload.some)
        return STATUS_DONE;
    return image_hash_workload(&m->workload.v, mk_files_beside(g->arena, g->recipe, r->workload));
}

int image_assemble(struct image *io, const char *recipe, const char *kernel)
{
    struct gather g = {.arena = &io->arena, .recipe = recipe};
    struct image_recipe r = {0};
    int status = assemble_read_recipe(&r, recipe, &io->arena);

    if (status == STATUS_DONE)
        status = assemble_describe(&io->manifest, &g, &r);
    if (status == STATUS_DONE)
        status = assemble_find_kernel(&g, &r, kernel);
    if (status != STATUS_DONE)
        return status;
    assemble_gather(&g, &r);
    assemble_inputs(io, &g, &r);
    if (g.error == 0)
        assemble_pack(io, &g);
    if (g.error == 0)
        assemble_initrd_order(io, &g);
    return g.error == 0 ? STATUS_DONE
                        : complain_from(STATUS_USAGE, &g.fault, "%s: %s", recipe, g.fault.text);
}
