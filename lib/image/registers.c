/* registers.c - rtmr1 and rtmr2, from the events of a direct boot under OVMF. */
#include "image/image.h"

#include <mosaik/sha384.h>

#include <string.h>

/* They follow the kernel in rtmr1. */
static const struct mk_str fixed_events[] = {
    MK_STR_INIT("Calling EFI Application from Boot Option"),
    MK_STR_INIT("\0\0\0\0"),
    MK_STR_INIT("Exit Boot Services Invocation"),
    MK_STR_INIT("Exit Boot Services Returned with Success"),
};
_Static_assert(MK_COUNT(fixed_events) + 3 == IMAGE_EVENTS, "with kernel, command line and initrd");

void image_rtmr_extend(struct mk_b48 *io, const struct mk_b48 *digest)
{
    const struct mk_b48 both[] = {*io, *digest};

    mk_sha384(io->b, MK_BYTES(both, sizeof both));
}

static struct image_event registers_fixed_event(size_t i)
{
    const struct mk_str text = fixed_events[i];
    struct image_event e = {1, text.p[0] != '\0' ? text.p : "separator"};

    mk_sha384(e.digest.b, mk_str_bytes(text));
    return e;
}

struct mk_b48 image_rtmr1(const struct mk_b48 *kernel)
{
    struct mk_b48 rtmr = {{0}};

    image_rtmr_extend(&rtmr, kernel);
    for (size_t i = 0; i < MK_COUNT(fixed_events); i++) {
        const struct image_event e = registers_fixed_event(i);

        image_rtmr_extend(&rtmr, &e.digest);
    }
    return rtmr;
}

struct mk_b48 image_rtmr2(const struct mk_b48 *cmdline, const struct mk_b48 *initrd)
{
    struct mk_b48 rtmr = {{0}};

    image_rtmr_extend(&rtmr, cmdline);
    image_rtmr_extend(&rtmr, initrd);
    return rtmr;
}

void image_cmdline(struct mk_buf *out, const struct image_manifest *m, const struct mk_id *workload)
{
    if (workload == NULL && m->workload.some)
        workload = &m->workload.v;
    mk_buf_put(out, m->cmdline.p, m->cmdline.n);
    if (workload != NULL)
        mk_buf_printf(out, " " IMAGE_WORKLOAD_WORD "%s", MK_HEX(workload));
}

/* OVMF adds a word, and hands the line over in UTF-16 with its terminator. */
struct mk_b48 image_cmdline_digest(const struct image_manifest *m, const struct mk_id *workload)
{
    struct mk_buf line = {0}, wide = {0};
    struct mk_b48 digest;

    if (m->initrd_first)
        mk_buf_put_str(&line, IMAGE_INITRD_WORD " ");
    image_cmdline(&line, m, workload);
    if (!m->initrd_first)
        mk_buf_put_str(&line, " " IMAGE_INITRD_WORD);
    mk_buf_put_u8(&line, 0);
    for (size_t i = 0; i < line.n; i++) {
        mk_buf_put_u8(&wide, line.p[i]);
        mk_buf_put_u8(&wide, 0);
    }
    mk_sha384(digest.b, mk_buf_bytes(&wide));
    mk_buf_done(&line);
    mk_buf_done(&wide);
    return digest;
}

void image_events(struct image_event ret[IMAGE_EVENTS], const struct image_manifest *m,
                  const struct mk_id *workload)
{
    size_t n = 0;

    ret[n++] = (struct image_event){1, "kernel", m->digests.kernel};
    for (size_t i = 0; i < MK_COUNT(fixed_events); i++)
        ret[n++] = registers_fixed_event(i);
    ret[n++] = (struct image_event){2, "command line", image_cmdline_digest(m, workload)};
    ret[n] = (struct image_event){2, "initrd", m->digests.initrd};
}

void image_pins(struct mk_measurements *ret, const struct image_manifest *m,
                const struct mk_id *workload)
{
    const struct image_digests *d = &m->digests;
    const struct mk_b48 cmdline = image_cmdline_digest(m, workload);

    memset(ret, 0, sizeof *ret);
    ret->mr_td = image_qemu_major(m->qemu) >= IMAGE_ONE_PASS_SINCE ? d->mr_td : d->mr_td_two_pass;
    ret->rtmr1 = (struct mk_opt_b48){true, image_rtmr1(&d->kernel)};
    ret->rtmr2 = (struct mk_opt_b48){true, image_rtmr2(&cmdline, &d->initrd)};
}

unsigned image_qemu_major(struct mk_str version)
{
    uint64_t major, minor;

    if (mk_str_u64(&major, mk_str_cut(&version, '.'), 999) != 0)
        return 0;
    while (version.p != NULL) {
        if (mk_str_u64(&minor, mk_str_cut(&version, '.'), 999) != 0)
            return 0;
    }
    return (unsigned)major;
}
