/* qemu.h - the command line of QEMU for a guest.
 *
 * The form for TDX follows QEMU's docs/system/i386/tdx.rst, and needs QEMU 10.1 or a build with
 * Intel's patches. It has only been compared as text: no TDX machine has run it. */
#ifndef LIB_GUEST_QEMU_H
#define LIB_GUEST_QEMU_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#define GUEST_QEMU "qemu-system-x86_64"
#define GUEST_QGS "vsock:2:4050" /* where Intel's quote generation service usually listens */

/** A TCP port of the host that leads to one of the guest. */
struct guest_forward {
    uint8_t address[4]; /* IPv4, of the host */
    uint16_t host_port, guest_port;
};
/** Parses "[[ADDRESS:]HOST_PORT:]GUEST_PORT"; without an address it is loopback. MK_EINVALID. */
[[nodiscard]] int guest_forward_parse(struct guest_forward *ret, struct mk_str text,
                                      struct mk_fault *reterr);

struct guest_machine {
    const char *program;                    /* NULL: GUEST_QEMU */
    const char *firmware, *kernel, *initrd; /* paths */
    const char *cmdline;
    const char *input; /* the path of the input disk */
    uint64_t memory_mib;
    unsigned cpus;
    const struct guest_forward *forwards;
    size_t n_forwards;
    bool restricted; /* the guest can connect to nothing; forwarded ports still work */

    bool emulated;   /* in software and with a TPM, instead of TDX */
    int tpm;         /* if emulated: a descriptor that is connected to swtpm's control channel */
    const char *qgs; /* if not: "vsock:CID:PORT", or the path of a socket; NULL: GUEST_QGS */
};

/** The program and its arguments, ending with NULL; lent from the arena and from m. The serial line
 * is QEMU's standard input and output. MK_EINVALID: m->qgs is malformed. */
int guest_qemu_arguments(const char *const **ret, const struct guest_machine *m,
                         struct mk_arena *arena, struct mk_fault *reterr);

#endif
