/* image.c - the files of a guest's image: firmware, kernel, programs, recipe and manifest. */
#include "targets.h"

#include "image/formats.h"
#include "image/image.h"
#include "image/test/samples.h"

#include <string.h>

bool fuzz_image_firmware(const uint8_t *p, size_t n)
{
    struct mk_b48 mr_td;
    const int rv = image_firmware_measure(&mr_td, MK_BYTES(p, n), IMAGE_ONE_PASS, NULL);

    FUZZ_CHECK(!image_firmware_has_secure_boot(MK_BYTES(p, n)) || memmem(p, n, "P\0K", 3) != NULL);
    FUZZ_CHECK(rv == image_firmware_measure(&mr_td, MK_BYTES(p, n), IMAGE_TWO_PASS, NULL));
    return rv == 0;
}

void fuzz_make_image_firmware(struct fuzz_random *r, struct mk_buf *out)
{
    sample_firmware(out, 1 + (unsigned)fuzz_below(r, 2));
}

/* QEMU may write the header again, and that must change nothing. */
bool fuzz_image_kernel(const uint8_t *p, size_t n)
{
    struct mk_buf once = {0}, twice = {0};
    struct mk_b48 digest;

    mk_buf_put(&once, p, n);
    if (image_kernel_patch(&once, n, 2048, NULL) == 0) {
        mk_buf_put(&twice, once.p, once.n);
        FUZZ_CHECK(image_kernel_patch(&twice, n, 2048, NULL) == 0);
        FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&once), mk_buf_bytes(&twice)));
    }
    mk_buf_done(&once);
    mk_buf_done(&twice);
    return image_kernel_digest(&digest, MK_BYTES(p, n), NULL) == 0;
}

void fuzz_make_image_kernel(struct fuzz_random *r, struct mk_buf *out)
{
    sample_kernel(out, (unsigned)fuzz_below(r, 64));
}

static bool image_is_within(const char *text, const uint8_t *p, size_t n)
{
    return text == NULL || (text >= (const char *)p && text + strlen(text) < (const char *)p + n);
}

bool fuzz_image_program(const uint8_t *p, size_t n)
{
    struct image_elf elf;

    if (image_elf_parse(&elf, MK_BYTES(p, n), NULL) != 0)
        return false;
    FUZZ_CHECK(image_is_within(elf.interpreter, p, n) && image_is_within(elf.runpath, p, n));
    for (unsigned i = 0; i < elf.n_needed; i++)
        FUZZ_CHECK(elf.needed[i] != NULL && image_is_within(elf.needed[i], p, n));
    return true;
}

void fuzz_make_image_program(struct fuzz_random *r, struct mk_buf *out)
{
    sample_program(out, (unsigned)fuzz_below(r, 8));
}

bool fuzz_image_recipe(const uint8_t *p, size_t n)
{
    struct mk_arena a = {0};
    struct image_recipe r;
    const bool taken = image_recipe_parse(&r, "image.toml", MK_BYTES(p, n), &a, NULL) == 0;

    if (taken)
        FUZZ_CHECK(r.command.n > 0 && strlen(r.command.v[0].p) == r.command.v[0].n);
    for (size_t i = 0; taken && i < r.files.n; i++)
        FUZZ_CHECK(r.files.v[i].to.p[0] == '/' && strstr(r.files.v[i].to.p, "/../") == NULL);
    mk_arena_done(&a);
    return taken;
}

void fuzz_make_image_recipe(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const lines[] = {
        "programs = [\"sshd\", \"./mine\"]\n",
        "files = [{ from = \"a\", to = \"/etc/.a/b\" }]\n",
        "modules = [\"veth\"]\n",
        "cmdline = \"debug a=b\"\n",
        "memory_mib = 4096\n",
        "qemu = \"8.2.2\"\n",
        "workload = \"w.tar\"\n",
        "kernel = \"./kernel\"\n",
    };

    mk_buf_put_str(out, "command = [\"coalition\", \"\"]\n");
    for (size_t i = 0; i < MK_COUNT(lines); i++)
        mk_buf_put_str(out, fuzz_below(r, 2) == 0 ? lines[i] : "");
}

bool fuzz_image_manifest(const uint8_t *p, size_t n)
{
    struct mk_measurements pins, pins_again;
    struct image_manifest m, again;
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    const bool taken = image_manifest_parse(&m, "manifest.json", MK_BYTES(p, n), &a, NULL) == 0;

    if (taken) {
        image_manifest_print(&text, &m);
        FUZZ_CHECK(image_manifest_parse(&again, "again.json", mk_buf_bytes(&text), &a, NULL) == 0);
        image_pins(&pins, &m, NULL);
        image_pins(&pins_again, &again, NULL);
        FUZZ_CHECK(memcmp(&pins, &pins_again, sizeof pins) == 0 && m.inputs.n == again.inputs.n);
    }
    mk_buf_done(&text);
    mk_arena_done(&a);
    return taken;
}

void fuzz_make_image_manifest(struct fuzz_random *r, struct mk_buf *out)
{
    const struct image_input inputs[] = {
        {MK_STR("kernel"), {{1}}, false, MK_STR("linux-image"), MK_STR("1:6.12-1")},
        {MK_STR("/etc/\"\n"), {{2}}, true, MK_STR(""), MK_STR("")},
    };
    const struct image_manifest m = {
        .format = IMAGE_FORMAT,
        .memory_mib = IMAGE_MEMORY_MIB_MIN + (uint32_t)fuzz_below(r, 1u << 20),
        .qemu = fuzz_below(r, 2) == 0 ? MK_STR("8.2") : MK_STR("10"),
        .cmdline = MK_STR("quiet a=\\b"),
        .workload = {fuzz_below(r, 2) == 0, {{3}}},
        .digests = {{{4}}, {{5}}, {{6}}, {{7}}},
        .inputs = {inputs, fuzz_below(r, MK_COUNT(inputs) + 1)},
    };

    image_manifest_print(out, &m);
}
