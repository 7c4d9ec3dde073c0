/* formats.h - the binary formats of an image: TDVF firmware, the kernel's PE file, ELF programs,
 * and the initrd's cpio archive. A file that breaks a rule is MK_EMALFORMED, with that rule. */
#ifndef ORGANISMS_IMAGE_FORMATS_H
#define ORGANISMS_IMAGE_FORMATS_H

#include <mosaik/datum.h>

/** How the host fills a TD's first memory. */
enum image_page_order {
    IMAGE_ONE_PASS, /* it adds a page and measures it: QEMU 9 and newer */
    IMAGE_TWO_PASS, /* it adds all pages of a section, then measures them: QEMU 8 */
};

/** The mr_td of a TD that starts with this firmware. */
int image_firmware_measure(struct mk_b48 *ret, struct mk_bytes firmware,
                           enum image_page_order order, struct mk_fault *reterr);

/** Does its variable store hold a platform key, which turns Secure Boot on? */
bool image_firmware_has_secure_boot(struct mk_bytes firmware);

/** Fills in the boot loader's fields of a bzImage, as QEMU does on a q35 machine with that much
 * memory. MK_ELIMIT: the memory is too small for the initrd. */
int image_kernel_patch(struct mk_buf *io, size_t initrd_len, uint32_t memory_mib,
                       struct mk_fault *reterr);
/** The Authenticode SHA-384 digest of a PE32+ file, which is what UEFI measures of it. */
int image_kernel_digest(struct mk_b48 *ret, struct mk_bytes pe, struct mk_fault *reterr);

#define IMAGE_NEEDED_MAX 128u

/** What the dynamic linker reads in a program or a library. Terminated; lent from the file. */
struct image_elf {
    const char *interpreter; /* or NULL */
    const char *runpath;     /* folders between colons, or NULL */
    const char *needed[IMAGE_NEEDED_MAX];
    unsigned n_needed;
};
/** Reads an ELF file for x86-64. */
[[nodiscard]] int image_elf_parse(struct image_elf *ret, struct mk_bytes file,
                                  struct mk_fault *reterr);

#define IMAGE_MODE_FOLDER 0040000u
#define IMAGE_MODE_FILE 0100000u
#define IMAGE_MODE_LINK 0120000u

struct image_entry {
    const char *path;        /* absolute */
    uint32_t mode;           /* one of the three above, and the permissions */
    struct mk_bytes content; /* of a file, less than 4 GiB; a link's target */
};
/** Is it absolute, and free of empty parts, "." and ".."? */
bool image_path_is_plain(struct mk_str path);
/** Sorts the entries by path and appends their cpio archive. The paths are distinct, and each has
 * its folder among them. Owners and times are zero, so equal entries give equal bytes. */
void image_initrd_pack(struct mk_buf *out, struct image_entry *entries, size_t n);

#endif
