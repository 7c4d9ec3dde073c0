/* build.c - `coalition image build`: writes an image's folder. */
#include "commands.h"
#include "image/formats.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The manifest comes last: after an interruption image_load() refuses the folder. */
static int build_save(struct image *image, const char *dir)
{
    struct mk_buf cmdline = {0}, manifest = {0};
    struct mk_arena *a = &image->arena;
    int status = STATUS_DONE;

    if (mkdir_durably(dir, 0755) != 0 && errno != EEXIST)
        return complain(STATUS_USAGE, "%s: %s", dir, strerror(errno));
    image_cmdline(&cmdline, &image->manifest, NULL);
    image_manifest_print(&manifest, &image->manifest);

    const struct {
        const char *name;
        struct mk_bytes content;
    } files[] = {
        {"firmware", image->firmware},
        {"kernel", image->kernel},
        {"initrd", image->initrd},
        {"cmdline", mk_arena_keep_bytes(a, &cmdline)},
        {"manifest.json", mk_arena_keep_bytes(a, &manifest)},
    };

    for (size_t i = 0; status == STATUS_DONE && i < MK_COUNT(files); i++)
        status = save_file(mk_arena_printf(a, "%s/%s", dir, files[i].name), files[i].content, 0644);
    if (status == STATUS_DONE)
        status = image_publish(mk_arena_printf(a, "%s/published.json", dir), &image->manifest);
    return status;
}

void image_require_linux(const char *verb)
{
    if (!mk_os_is_linux())
        complain_exit(complain(
            STATUS_USAGE,
            "`coalition image %s` needs Linux; run it on a Linux machine or in a virtual machine",
            verb));
}

int image_build(int argc, char **argv)
{
    const char *dir = NULL;
    const struct cli_option options[] = {
        {"output", 'o', "DIR", "Write the image into this directory; --out is the same",
         .text = &dir, .required = true},
        {0},
    };
    const struct syntax syntax = {
        .usage = "RECIPE -o DIR",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };
    struct image image = {0};
    struct words words;
    int status;

    parse_command(&words, &syntax, argc, argv);
    image_require_linux("build");
    status = image_assemble(&image, words.v[0], NULL);
    if (status == STATUS_DONE)
        status = build_save(&image, dir);
    if (status == STATUS_DONE && image_firmware_has_secure_boot(image.firmware))
        fputs("warning: the firmware has Secure Boot on, and an image's kernel has no valid "
              "signature, so it will not boot; turn it off with `virt-fw-vars -i FIRMWARE -o NEW "
              "--delete PK`\n",
              stderr);
    if (status == STATUS_DONE && !words.json)
        printf("%s: %zu inputs, an initrd of %zu MiB\n", dir, image.manifest.inputs.n,
               (image.initrd.n + (1u << 19)) >> 20);
    if (status == STATUS_DONE)
        image_print_pins(&image.manifest, words.json);
    mk_arena_done(&image.arena);
    return status;
}
