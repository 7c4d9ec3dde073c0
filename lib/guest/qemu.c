/* qemu.c - see qemu.h. Both kinds of guest get the same machine, firmware and devices, so that
 * emulation shows as much as it can. Nothing else is attached: no monitor, display, keyboard, or
 * option ROM, which the firmware would measure into rtmr1. */
#include "guest/qemu.h"
#include "guest/guest.h"

#include <mosaik/datum.h>

#include <inttypes.h>
#include <string.h>

/* Without SMM, which a TD cannot have, and without the controllers that nothing here uses. */
#define QEMU_MACHINE "q35,smm=off,sata=off,smbus=off,i8042=off"

static bool qemu_port(uint16_t *ret, struct mk_str text)
{
    uint64_t port = 0;

    if (mk_str_u64(&port, text, UINT16_MAX) != 0 || port == 0)
        return false;
    *ret = (uint16_t)port;
    return true;
}

static bool qemu_address(uint8_t ret[4], struct mk_str text)
{
    for (unsigned i = 0; i < 4; i++) {
        uint64_t part = 0;

        if (text.p == NULL || mk_str_u64(&part, mk_str_cut(&text, '.'), UINT8_MAX) != 0)
            return false;
        ret[i] = (uint8_t)part;
    }
    return text.p == NULL;
}

int guest_forward_parse(struct guest_forward *ret, struct mk_str text, struct mk_fault *reterr)
{
    struct guest_forward f = {.address = {127, 0, 0, 1}};
    struct mk_str parts[3];
    size_t n = 0;

    while (n < MK_COUNT(parts) && text.p != NULL)
        parts[n++] = mk_str_cut(&text, ':');
    if (n == 0 || text.p != NULL || !qemu_port(&f.guest_port, parts[n - 1]) ||
        !qemu_port(&f.host_port, parts[n == 3 ? 1 : 0]) ||
        (n == 3 && !qemu_address(f.address, parts[0])))
        return mk_fault(reterr, MK_EINVALID,
                        "expected PORT, HOST_PORT:GUEST_PORT or IPV4:HOST_PORT:GUEST_PORT");
    *ret = f;
    return 0;
}

struct qemu {
    struct mk_buf words; /* of const char * */
    struct mk_buf value; /* that is being written */
    struct mk_arena *arena;
};

static void qemu_put(struct qemu *q, const char *option, const char *value)
{
    const char *const words[] = {option, value};

    mk_buf_put(&q->words, words, value != NULL ? sizeof words : sizeof *words);
}

static void qemu_put_value(struct qemu *q, const char *option)
{
    qemu_put(q, option, mk_arena_str(q->arena, mk_buf_str(&q->value)).p);
    mk_buf_clear(&q->value);
}

static int qemu_put_tdx(struct qemu *q, const char *qgs, struct mk_fault *reterr)
{
    struct mk_str rest = mk_str_of(qgs);
    uint64_t cid = 0, port = 0;

    mk_buf_put_str(&q->value,
                   "{\"qom-type\":\"tdx-guest\",\"id\":\"tdx0\",\"quote-generation-socket\":");
    if (mk_str_skip(&rest, "vsock:")) {
        if (mk_str_u64(&cid, mk_str_cut(&rest, ':'), UINT32_MAX) != 0 ||
            mk_str_u64(&port, rest, UINT32_MAX) != 0)
            return mk_fault(reterr, MK_EINVALID, "%s: expected vsock:CID:PORT", qgs);
        mk_buf_printf(&q->value,
                      "{\"type\":\"vsock\",\"cid\":\"%" PRIu64 "\",\"port\":\"%" PRIu64 "\"}}", cid,
                      port);
    } else {
        if (qgs[0] != '/' || !mk_utf8_valid(rest.p, rest.n))
            return mk_fault(reterr, MK_EINVALID,
                            "%s: expected vsock:CID:PORT, or the absolute path of a socket", qgs);
        mk_buf_put_str(&q->value, "{\"type\":\"unix\",\"path\":");
        mk_print_json_str(&q->value, rest);
        mk_buf_put_str(&q->value, "}}");
    }
    qemu_put_value(q, "-object");
    qemu_put(q, "-machine", QEMU_MACHINE ",kernel-irqchip=split,confidential-guest-support=tdx0");
    qemu_put(q, "-accel", "kvm");
    qemu_put(q, "-cpu", "host");
    return 0;
}

static void qemu_put_emulation(struct qemu *q, int tpm)
{
    qemu_put(q, "-machine", QEMU_MACHINE);
    qemu_put(q, "-accel", "tcg");
    qemu_put(q, "-cpu", "qemu64,+rdrand"); /* a TD, too, seeds its generator from RDRAND */
    mk_buf_printf(&q->value, "socket,id=swtpm,fd=%d", tpm);
    qemu_put_value(q, "-chardev");
    qemu_put(q, "-tpmdev", "emulator,id=tpm,chardev=swtpm");
    qemu_put(q, "-device", "tpm-crb,tpmdev=tpm");
}

static void qemu_put_devices(struct qemu *q, const struct guest_machine *m)
{
    qemu_put(q, "-chardev", "stdio,id=console,signal=off");
    qemu_put(q, "-serial", "chardev:console");
    mk_buf_put_str(&q->value, "if=none,id=input,format=raw,readonly=on,file.locking=off,"
                              "file.filename=");
    for (const char *p = m->input; *p != '\0'; p++) /* QEMU reads two commas as one */
        mk_buf_put(&q->value, *p == ',' ? ",," : p, *p == ',' ? 2 : 1);
    qemu_put_value(q, "-drive");
    qemu_put(q, "-device", "virtio-blk-pci,drive=input,disable-legacy=on,iommu_platform=on");
    mk_buf_printf(&q->value, "user,id=net,ipv6=off%s", m->restricted ? ",restrict=on" : "");
    for (size_t i = 0; i < m->n_forwards; i++) {
        const struct guest_forward *f = &m->forwards[i];

        mk_buf_printf(&q->value, ",hostfwd=tcp:%u.%u.%u.%u:%u-" GUEST_ADDRESS ":%u", f->address[0],
                      f->address[1], f->address[2], f->address[3], f->host_port, f->guest_port);
    }
    qemu_put_value(q, "-netdev");
    qemu_put(q, "-device",
             "virtio-net-pci,netdev=net,romfile=,disable-legacy=on,iommu_platform=on");
}

int guest_qemu_arguments(const char *const **ret, const struct guest_machine *m,
                         struct mk_arena *arena, struct mk_fault *reterr)
{
    struct qemu q = {.arena = arena};
    int rv = 0;

    qemu_put(&q, m->program != NULL ? m->program : GUEST_QEMU, NULL);
    if (m->emulated)
        qemu_put_emulation(&q, m->tpm);
    else
        rv = qemu_put_tdx(&q, m->qgs != NULL ? m->qgs : GUEST_QGS, reterr);
    mk_buf_printf(&q.value, "%" PRIu64 "M", m->memory_mib);
    qemu_put_value(&q, "-m");
    mk_buf_printf(&q.value, "%u", m->cpus);
    qemu_put_value(&q, "-smp");
    qemu_put(&q, "-nodefaults", NULL);
    qemu_put(&q, "-no-user-config", NULL);
    qemu_put(&q, "-no-reboot", NULL);
    qemu_put(&q, "-display", "none");
    qemu_put(&q, "-bios", m->firmware);
    qemu_put(&q, "-kernel", m->kernel);
    qemu_put(&q, "-initrd", m->initrd);
    qemu_put(&q, "-append", m->cmdline);
    qemu_put_devices(&q, m);
    qemu_put(&q, NULL, NULL);
    if (rv == 0)
        *ret = mk_arena_copy(arena, q.words.p, q.words.n);
    mk_buf_done(&q.words);
    mk_buf_done(&q.value);
    return rv;
}
