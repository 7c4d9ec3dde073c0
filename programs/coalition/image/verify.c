/* verify.c - `coalition image verify`: builds an image again, and says what differs.
 *
 * The verdict rests on what is measured. The list of inputs explains a difference, and is compared
 * as well, so that a manifest cannot name other hashes than those of the files in its image. */
#include "commands.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

struct verdict {
    struct mk_arena *arena;
    json_t *differences; /* of {name, image, rebuilt} */
};

static void verify_compare(struct verdict *v, struct mk_str name, const char *image,
                           const char *rebuilt)
{
    if (strcmp(image, rebuilt) != 0)
        json_array_append_new(v->differences, json_pack("{s:o, s:s, s:s}", "name", json_text(name),
                                                        "image", image, "rebuilt", rebuilt));
}

static const char *verify_describe(struct verdict *v, const struct image_input *in)
{
    struct mk_buf text = {0};

    if (in == NULL)
        return "absent";
    mk_buf_printf(&text, "sha256 %s%s", MK_HEX(&in->sha256), in->executable ? ", executable" : "");
    if (in->package.n > 0)
        mk_buf_printf(&text, ", from %s=%s", mk_arena_str(v->arena, in->package).p,
                      mk_arena_str(v->arena, in->version).p);
    return mk_arena_keep(v->arena, &text).p;
}

/* The same bytes may come from a package on one machine, and from a build on another. */
static void verify_inputs(struct verdict *v, const struct image_manifest *theirs,
                          const struct image_manifest *ours)
{
    for (size_t i = 0; i < theirs->inputs.n; i++) {
        const struct image_input *a = &theirs->inputs.v[i],
                                 *b = image_manifest_input(ours, a->name);

        if (b == NULL || a->executable != b->executable ||
            memcmp(&a->sha256, &b->sha256, sizeof a->sha256) != 0)
            verify_compare(v, a->name, verify_describe(v, a), verify_describe(v, b));
    }
    for (size_t i = 0; i < ours->inputs.n; i++) {
        const struct image_input *b = &ours->inputs.v[i];

        if (image_manifest_input(theirs, b->name) == NULL)
            verify_compare(v, b->name, verify_describe(v, NULL), verify_describe(v, b));
    }
}

static void verify_settings(struct verdict *v, const struct image_manifest *theirs,
                            const struct image_manifest *ours)
{
    struct mk_arena *a = v->arena;

    verify_compare(v, MK_STR("memory_mib"), mk_arena_printf(a, "%u", theirs->memory_mib),
                   mk_arena_printf(a, "%u", ours->memory_mib));
    verify_compare(v, MK_STR("qemu"), mk_arena_str(a, theirs->qemu).p,
                   mk_arena_str(a, ours->qemu).p);
    verify_compare(v, MK_STR("cmdline"), mk_arena_str(a, theirs->cmdline).p,
                   mk_arena_str(a, ours->cmdline).p);
    verify_compare(v, MK_STR("workload"),
                   theirs->workload.some ? MK_HEX(&theirs->workload.v) : "absent",
                   ours->workload.some ? MK_HEX(&ours->workload.v) : "absent");
}

static void verify_registers(struct verdict *v, const struct image_manifest *theirs,
                             const struct image_manifest *ours)
{
    struct mk_measurements a, b;

    image_pins(&a, theirs, NULL);
    image_pins(&b, ours, NULL);
    verify_compare(v, MK_STR("mr_td"), MK_HEX(&a.mr_td), MK_HEX(&b.mr_td));
    verify_compare(v, MK_STR("rtmr1"), MK_HEX(&a.rtmr1.v), MK_HEX(&b.rtmr1.v));
    verify_compare(v, MK_STR("rtmr2"), MK_HEX(&a.rtmr2.v), MK_HEX(&b.rtmr2.v));
    /* `measure --qemu` may choose the other mr_td of the manifest. */
    if (json_array_size(v->differences) == 0 &&
        memcmp(&theirs->digests, &ours->digests, sizeof ours->digests) != 0)
        verify_compare(v, MK_STR("digests"), "not those of the firmware", "those of the firmware");
}

static int verify_report(const struct image_manifest *theirs, struct image *ours,
                         const struct words *words)
{
    struct verdict v = {&ours->arena, json_array()};
    const json_t *d;
    size_t i;
    bool same;

    verify_inputs(&v, theirs, &ours->manifest);
    verify_settings(&v, theirs, &ours->manifest);
    verify_registers(&v, theirs, &ours->manifest);
    same = json_array_size(v.differences) == 0;
    if (words->json) {
        print_report(json_pack("{s:b, s:O}", "same", same, "differences", v.differences));
    } else if (same) {
        /* The manifest may have chosen the kernel, so the reader must see which one it is. */
        printf("%s is what %s builds\nkernel %s\n", words->v[1], words->v[0],
               verify_describe(&v, image_manifest_input(&ours->manifest, MK_STR("kernel"))));
        image_print_pins(&ours->manifest, /* json= */ false);
    } else {
        json_array_foreach(v.differences, i, d)
        {
            printf("%s differs\n  image:    %s\n  rebuilt:  %s\n", text_at(d, "name"),
                   text_at(d, "image"), text_at(d, "rebuilt"));
        }
        flush_output();
    }
    json_decref(v.differences);
    if (same)
        return STATUS_DONE;
    return complain(STATUS_CHECK,
                    "%s is not what %s builds here; get the inputs above as the image has them",
                    words->v[1], words->v[0]);
}

int image_verify(int argc, char **argv)
{
    const struct syntax syntax = {
        .usage = "RECIPE DIR\nRECIPE MANIFEST",
        .json = JSON_ONE,
        .least = 2,
        .most = 2,
    };
    struct image theirs = {0}, ours = {0};
    struct words words;
    int status;

    parse_command(&words, &syntax, argc, argv);
    image_require_linux("verify");
    status = image_load_any(&theirs, words.v[1]);
    if (status == STATUS_DONE) {
        const struct image_input *kernel = image_manifest_input(&theirs.manifest, MK_STR("kernel"));
        const bool named = kernel != NULL && kernel->package.n > 0;

        status = image_assemble(&ours, words.v[0], named ? kernel->package.p : NULL);
    }
    if (status == STATUS_DONE)
        status = verify_report(&theirs.manifest, &ours, &words);
    mk_arena_done(&theirs.arena);
    mk_arena_done(&ours.arena);
    return status;
}
