/* guest.h - what a guest's process 1 and the host that starts it agree on (docs/how-to/guests.md).
 *
 *   host --> input disk: records, each a header and its content --> process 1
 *   host <-- serial line: the guest's output, between two lines of process 1
 *   host --> serial line: any byte asks the guest to stop
 *
 * The host is not trusted. The disk has no file system, so that the guest's kernel parses nothing
 * of the host's, and a record can express no link, device, owner or mode. */
#ifndef LIB_GUEST_GUEST_H
#define LIB_GUEST_GUEST_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#define GUEST_COMMAND "/etc/guest/command" /* its words, each ended by a zero byte */
#define GUEST_MODULES "/etc/guest/modules" /* paths, one a line, in the order of loading */
#define GUEST_INPUT_DIR "/run/input"
#define GUEST_WORKLOAD_DIR "/run/workload"
#define GUEST_MANIFEST "manifest.json" /* in the input: the host's word on what it booted */

/* The logs of a TD's firmware, and of a TPM's. */
#define GUEST_CCEL "/sys/firmware/acpi/tables/data/CCEL"
#define GUEST_TPM_LOG "/sys/kernel/security/tpm0/binary_bios_measurements"

/* The addresses of QEMU's user network. */
#define GUEST_ADDRESS "10.0.2.15"
#define GUEST_NETMASK "255.255.255.0"
#define GUEST_GATEWAY "10.0.2.2"
#define GUEST_RESOLVER "10.0.2.3"

/* How the first and the last line of process 1 begin. The last goes on with an exit status. */
#define GUEST_SAYS "init: "
#define GUEST_STARTED GUEST_SAYS "started"
#define GUEST_ENDED GUEST_SAYS "powering off with status "
#define GUEST_FAILED 125 /* the status if the command was not started */

#define GUEST_HEADER 256u /* bytes: a kind, a size of 8 bytes, a path that is padded with zeros */
#define GUEST_PATH_MAX (GUEST_HEADER - 10u)
#define GUEST_RECORDS_MAX 4096u

enum guest_record_kind {
    GUEST_RECORD_END,      /* also what a disk is padded with */
    GUEST_RECORD_FILE,     /* a file beneath GUEST_INPUT_DIR */
    GUEST_RECORD_WORKLOAD, /* the archive whose hash the command line has */
    GUEST_RECORD_EMULATOR  /* a struct guest_emulator */
};

struct guest_record {
    enum guest_record_kind kind;
    uint64_t size;                 /* of the content, in bytes */
    char path[GUEST_PATH_MAX + 1]; /* of a file; else "" */
};

/** All that the host says to the emulator. No measurement is among it. */
struct guest_emulator {
    uint8_t seed[32];
    uint8_t two_pass; /* 1: this host would add all of a section's pages before it measures them */
};

/** Is it relative, of at most GUEST_PATH_MAX bytes, and without "", "." or ".." as a part and
 * without control characters? */
[[nodiscard]] bool guest_path_is_valid(struct mk_str path);
void guest_record_format(uint8_t ret[GUEST_HEADER], const struct guest_record *r);
/** Accepts only what guest_record_format() makes of a valid record. MK_EMALFORMED. */
[[nodiscard]] int guest_record_parse(struct guest_record *ret, const uint8_t header[GUEST_HEADER],
                                     struct mk_fault *reterr);

/** Does this process run in a trust domain? The TDX module answers that, and no host can. */
bool guest_is_td(void);

#endif
