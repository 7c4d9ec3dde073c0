/* recipe.c - the file image.toml. */
#include "image/formats.h"
#include "image/machine.h"

#include <coalition/service.h>

#include <string.h>

MK_SEQ_DEFINE(image_texts, mk_text, 1024, 0)
MK_STRUCT_DEFINE(image_copy, "ImageCopy", IMAGE_COPY_TABLE)
MK_SEQ_DEFINE(image_copies, image_copy, 1024, 0)
MK_STRUCT_DEFINE(image_recipe, "ImageRecipe", IMAGE_RECIPE_TABLE)

int image_machine_check(uint32_t memory_mib, struct mk_str qemu, struct mk_str cmdline,
                        struct mk_fault *reterr)
{
    if (memory_mib < IMAGE_MEMORY_MIB_MIN)
        return mk_fault(reterr, MK_EMALFORMED, "memory_mib: a guest needs at least %u",
                        IMAGE_MEMORY_MIB_MIN);
    if (image_qemu_major(qemu) == 0)
        return mk_fault(reterr, MK_EMALFORMED, "qemu: expected a version such as \"10.1\"");
    if (cmdline.n > IMAGE_CMDLINE_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "cmdline: at most %u bytes", IMAGE_CMDLINE_MAX);
    for (size_t i = 0; i < cmdline.n; i++) {
        const struct mk_str rest = {cmdline.p + i, cmdline.n - i};

        /* A quote left open would swallow the workload's word. */
        if (rest.p[0] < ' ' || rest.p[0] > '~' || rest.p[0] == '"')
            return mk_fault(reterr, MK_EMALFORMED,
                            "cmdline: only printable ASCII without double quotes");
        if (mk_str_starts(rest, IMAGE_WORKLOAD_WORD))
            return mk_fault(reterr, MK_EMALFORMED,
                            "cmdline: " IMAGE_WORKLOAD_WORD " comes from the key `workload`");
    }
    return 0;
}

static bool recipe_has_nul(struct mk_str s)
{
    return s.n > 0 && memchr(s.p, 0, s.n) != NULL;
}

static int recipe_check_texts(const char *key, struct image_texts texts, size_t n_required,
                              struct mk_fault *reterr)
{
    for (size_t i = 0; i < texts.n; i++) {
        if (recipe_has_nul(texts.v[i]) || (i < n_required && texts.v[i].n == 0))
            return mk_fault(reterr, MK_EMALFORMED, "%s.%zu: it is empty, or holds a NUL", key, i);
    }
    return 0;
}

static int recipe_check(const void *value, struct mk_fault *reterr)
{
    const struct image_recipe *r = value;
    int rv = image_machine_check(r->memory_mib, r->qemu, r->cmdline, reterr);

    if (r->schema_version != 1)
        return mk_fault(reterr, MK_EMALFORMED, "schema_version: this build reads version 1");
    if (rv == 0 && r->command.n == 0)
        rv = mk_fault(reterr, MK_EMALFORMED,
                      "a recipe needs what the guest runs, such as command = [\"coalition\", "
                      "\"--version\"]");
    if (rv == 0)
        rv = recipe_check_texts("command", r->command, 1, reterr);
    if (rv == 0)
        rv = recipe_check_texts("programs", r->programs, r->programs.n, reterr);
    if (rv == 0)
        rv = recipe_check_texts("modules", r->modules, r->modules.n, reterr);
    for (size_t i = 0; rv == 0 && i < r->files.n; i++) {
        if (r->files.v[i].from.n == 0 || recipe_has_nul(r->files.v[i].from))
            rv = mk_fault(reterr, MK_EMALFORMED, "files.%zu: `from` names a file or a folder", i);
        else if (!image_path_is_plain(r->files.v[i].to))
            rv = mk_fault(reterr, MK_EMALFORMED,
                          "files.%zu: `to` is a whole path in the guest, such as "
                          "\"/etc/node.toml\", without \"..\" or a final slash",
                          i);
    }
    return rv;
}

int image_recipe_parse(struct image_recipe *ret, const char *file, struct mk_bytes text,
                       struct mk_arena *a, struct mk_fault *reterr)
{
    static const struct image_recipe defaults = {
        .schema_version = 1, .memory_mib = 2048, .qemu = MK_STR_INIT("10.1")};
    static const struct coa_form form = {&image_recipe_type, &defaults, .check = recipe_check};

    return coa_read(ret, &form, file, mk_bytes_str(text), a, reterr);
}
