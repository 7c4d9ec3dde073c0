/* manifest.c - the file manifest.json. It holds no time and no path of the builder, so that two
 * builds of one image write the same text. */
#include "image/machine.h"

#include <coalition/service.h>

MK_STRUCT_DEFINE(image_input, "ImageInput", IMAGE_INPUT_TABLE)
MK_SEQ_DEFINE(image_inputs, image_input, IMAGE_INPUTS_MAX, 0)
MK_STRUCT_DEFINE(image_digests, "ImageDigests", IMAGE_DIGESTS_TABLE)
MK_STRUCT_DEFINE(image_manifest, "ImageManifest", IMAGE_MANIFEST_TABLE)

static int manifest_check(const void *value, struct mk_fault *reterr)
{
    const struct image_manifest *m = value;

    if (m->format != IMAGE_FORMAT)
        return mk_fault(reterr, MK_EMALFORMED, "format: this build reads format %u", IMAGE_FORMAT);
    return image_machine_check(m->memory_mib, m->qemu, m->cmdline, reterr);
}

int image_manifest_parse(struct image_manifest *ret, const char *file, struct mk_bytes text,
                         struct mk_arena *a, struct mk_fault *reterr)
{
    static const struct coa_form form = {
        &image_manifest_type,
        .needs = "format memory_mib qemu cmdline digests inputs",
        .check = manifest_check,
    };

    return coa_read(ret, &form, file, mk_bytes_str(text), a, reterr);
}

const struct image_input *image_manifest_input(const struct image_manifest *m, struct mk_str name)
{
    for (size_t i = 0; i < m->inputs.n; i++) {
        if (mk_str_eq(m->inputs.v[i].name, name))
            return &m->inputs.v[i];
    }
    return NULL;
}

void image_manifest_print(struct mk_buf *out, const struct image_manifest *m)
{
    mk_buf_printf(out, "{\n \"format\": %u,\n \"memory_mib\": %u,\n \"qemu\": ", m->format,
                  m->memory_mib);
    mk_print_json_str(out, m->qemu);
    mk_buf_put_str(out, ",\n \"cmdline\": ");
    mk_print_json_str(out, m->cmdline);
    if (m->initrd_first)
        mk_buf_put_str(out, ",\n \"initrd_first\": true");
    if (m->workload.some)
        mk_buf_printf(out, ",\n \"workload\": \"%s\"", MK_HEX(&m->workload.v));
    mk_buf_put_str(out, ",\n \"digests\": ");
    mk_print_json(out, &image_digests_type, &m->digests);
    mk_buf_put_str(out, ",\n \"inputs\": [");
    for (size_t i = 0; i < m->inputs.n; i++) {
        mk_buf_put_str(out, i == 0 ? "\n  " : ",\n  ");
        mk_print_json(out, &image_input_type, &m->inputs.v[i]);
    }
    mk_buf_put_str(out, "\n ]\n}\n");
}
