/* image.h - the image of a TDX guest: its recipe, its manifest, and the registers it will measure.
 *
 * QEMU boots an image directly, from a firmware, a kernel, an initrd and a command line. Its
 * identity is three registers: mr_td covers the firmware, rtmr1 the kernel, and rtmr2 the command
 * line and the initrd. rtmr0 depends on the host, and is never pinned.
 *
 * Nothing here reads a disk. docs/how-to/images.md describes the files and the method. */
#ifndef ORGANISMS_IMAGE_H
#define ORGANISMS_IMAGE_H

#include <mosaik/datum.h>
#include <mosaik/records.h>

#define IMAGE_FORMAT 1u
#define IMAGE_INPUTS_MAX 8192u
#define IMAGE_MEMORY_MIB_MIN 256u
/** Bytes of a manifest's command line. Linux takes 2047, and two words are added to it. */
#define IMAGE_CMDLINE_MAX 1900u
/** On the command line, the hex of the workload's hash follows this. */
#define IMAGE_WORKLOAD_WORD "coalition.workload="
/** OVMF adds this to the command line: at its end, and from edk2 2025.08 on at its start. */
#define IMAGE_INITRD_WORD "initrd=initrd"

/* --- the recipe ------------------------------------------------------------------------------ */

MK_SEQ_DECLARE(image_texts, mk_text)

#define IMAGE_COPY_TABLE(F, S)                                  \
    F(S, mk_text, from) /* a file or a folder of the builder */ \
    F(S, mk_text, to)   /* its absolute path in the guest */
MK_STRUCT_DECLARE(image_copy, IMAGE_COPY_TABLE)
MK_SEQ_DECLARE(image_copies, image_copy)

/** Relative paths begin at the recipe's folder. An empty text stands for the default. */
#define IMAGE_RECIPE_TABLE(F, S)                                                       \
    F(S, mk_u32, schema_version) /* 1 */                                               \
    F(S, image_texts, command)   /* what the guest runs */                             \
    F(S, image_texts, programs)  /* packed with their libraries */                     \
    F(S, image_copies, files)    /* packed as they are */                              \
    F(S, image_texts, modules)   /* of the kernel, loaded at the start */              \
    F(S, mk_text, cmdline)       /* more words for the kernel */                       \
    F(S, mk_text, workload)      /* an archive; only its hash enters the image */      \
    F(S, mk_u32, memory_mib)     /* decides where the initrd lies, and so rtmr1 */     \
    F(S, mk_text, qemu)          /* the host's version, which decides mr_td */         \
    F(S, mk_text, kernel)        /* a Debian package, or a folder with one unpacked */ \
    F(S, mk_text, firmware)      /* an OVMF with TDX metadata */
MK_STRUCT_DECLARE(image_recipe, IMAGE_RECIPE_TABLE)

/** Reads a recipe's TOML, and fills in the defaults. Its texts are terminated unless they are
 * empty, and lent from a. MK_EMALFORMED with file:line:column. */
[[nodiscard]] int image_recipe_parse(struct image_recipe *ret, const char *file,
                                     struct mk_bytes text, struct mk_arena *a,
                                     struct mk_fault *reterr);

/* --- the manifest ---------------------------------------------------------------------------- */

#define IMAGE_INPUT_TABLE(F, S)                                                         \
    F(S, mk_text, name)       /* "firmware", "kernel", or a file's path in the guest */ \
    F(S, mk_b32, sha256)      /* of the file as it was read */                          \
    F(S, mk_bool, executable) /* its mode is 0755, not 0644 */                          \
    F(S, mk_text, package)    /* the Debian package that it came from, or "" */         \
    F(S, mk_text, version)    /* of that package */
MK_STRUCT_DECLARE(image_input, IMAGE_INPUT_TABLE)
MK_SEQ_DECLARE(image_inputs, image_input)

/** What the firmware and the processor hash. */
#define IMAGE_DIGESTS_TABLE(F, S)                                                    \
    F(S, mk_b48, mr_td)          /* where each page is added and measured in turn */ \
    F(S, mk_b48, mr_td_two_pass) /* where a section's pages are all added first */   \
    F(S, mk_b48, kernel)         /* Authenticode, of the image's kernel */           \
    F(S, mk_b48, initrd)         /* SHA-384 */
MK_STRUCT_DECLARE(image_digests, IMAGE_DIGESTS_TABLE)

#define IMAGE_MANIFEST_TABLE(F, S)                                   \
    F(S, mk_u32, format)         /* IMAGE_FORMAT */                  \
    F(S, mk_u32, memory_mib)     /* the guest must get this much */  \
    F(S, mk_text, qemu)          /* as in the recipe */              \
    F(S, mk_text, cmdline)       /* without the workload */          \
    F(S, mk_opt_id, workload)    /* mk_hash() of the recipe's one */ \
    F(S, image_digests, digests) /* of the image's files */          \
    F(S, image_inputs, inputs)   /* all that was read to build it */ \
    F(S, mk_bool, initrd_first)  /* of IMAGE_INITRD_WORD */
MK_STRUCT_DECLARE(image_manifest, IMAGE_MANIFEST_TABLE)

/** Reads a manifest.json; lent from a. MK_EMALFORMED with file:line:column. */
[[nodiscard]] int image_manifest_parse(struct image_manifest *ret, const char *file,
                                       struct mk_bytes text, struct mk_arena *a,
                                       struct mk_fault *reterr);
/** The input of that name, or NULL. */
const struct image_input *image_manifest_input(const struct image_manifest *m, struct mk_str name);
/** Appends the text of a manifest.json, with one input a line. */
void image_manifest_print(struct mk_buf *out, const struct image_manifest *m);

/* --- the registers --------------------------------------------------------------------------- */

/** Appends what QEMU gets with -append. A workload of NULL stands for the manifest's, if it has
 * one; so it does in the next two. */
void image_cmdline(struct mk_buf *out, const struct image_manifest *m,
                   const struct mk_id *workload);
/** The digest of that line as the kernel's EFI stub measures it. */
struct mk_b48 image_cmdline_digest(const struct image_manifest *m, const struct mk_id *workload);
/** The image's identity: mr_td, rtmr1 and rtmr2 of a guest that runs it. Nothing else is pinned. */
void image_pins(struct mk_measurements *ret, const struct image_manifest *m,
                const struct mk_id *workload);

/** Something that the firmware or the kernel's EFI stub measures. */
struct image_event {
    unsigned rtmr;    /* 1 or 2 */
    const char *name; /* static */
    struct mk_b48 digest;
};
#define IMAGE_EVENTS 7u
/** All events of those two registers, each register's in their order. */
void image_events(struct image_event ret[IMAGE_EVENTS], const struct image_manifest *m,
                  const struct mk_id *workload);

/** A register starts as zeros; each event makes it SHA-384(register || digest). */
void image_rtmr_extend(struct mk_b48 *io, const struct mk_b48 *digest);
/** The two registers after a direct boot, from the digests of its parts. */
struct mk_b48 image_rtmr1(const struct mk_b48 *kernel);
struct mk_b48 image_rtmr2(const struct mk_b48 *cmdline, const struct mk_b48 *initrd);

/** From this major version of QEMU on, a guest has `mr_td` and not `mr_td_two_pass`. */
#define IMAGE_ONE_PASS_SINCE 9u
/** The major number of a version such as "8.2.2"; 0 if it is none. */
unsigned image_qemu_major(struct mk_str version);

#endif
