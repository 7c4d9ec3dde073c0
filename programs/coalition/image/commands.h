/* commands.h - the commands of `coalition image`, and an image in memory.
 *
 * Functions that return an int return an exit status, and have complained if it is not 0. */
#ifndef PROGRAMS_IMAGE_COMMANDS_H
#define PROGRAMS_IMAGE_COMMANDS_H

#include "image/image.h"
#include "program.h"

/* Each has a file of its own. */
int image_build(int argc, char **argv);
int image_measure(int argc, char **argv);
[[nodiscard]] int image_verify(int argc, char **argv);
int image_kernel(int argc, char **argv);
int image_boot(int argc, char **argv);
[[nodiscard]] int image_check(int argc, char **argv);

/** On any other system, says that `image VERB` needs Linux, and exits. */
void image_require_linux(const char *verb);

/** The files of an image's folder. All zero is empty; all is lent from the arena. */
struct image {
    struct mk_arena arena;
    struct image_manifest manifest;
    struct mk_bytes firmware, kernel, initrd;
};

/** Builds what a recipe describes (assemble.c). kernel, if not NULL, is the package to use where
 * the recipe names none. */
int image_assemble(struct image *io, const char *recipe, const char *kernel);
/** Reads an image's folder, and refuses one whose files are not those of its manifest. */
[[nodiscard]] int image_load(struct image *io, const char *dir);
/** The same of a folder; of a manifest.json it reads only that. */
[[nodiscard]] int image_load_any(struct image *io, const char *path);
/** Computes what is measured of the three files. 0, or MK_EMALFORMED with the file's name. */
int image_digest(struct image_digests *ret, const struct image *image, struct mk_fault *reterr);
/** Does this firmware put IMAGE_INITRD_WORD first (firmware.c)? 0; MK_ENOTFOUND: its code does not
 * show it; MK_EIO: xz could not unpack it. */
int image_find_initrd_order(bool *ret_first, struct mk_bytes firmware);
/** The hash of a workload's archive. */
int image_hash_workload(struct mk_id *ret, const char *path);

/** Prints the registers and the clause that pins them. */
void image_print_pins(const struct image_manifest *m, bool json);
/** Writes them as a file of published measurements. */
int image_publish(const char *path, const struct image_manifest *m);

/** The folder with a kernel's unpacked Debian package, which is downloaded if the cache lacks it
 * (kernel.c). A package of NULL is the default one. Lent from a. */
int image_find_kernel(const char **ret, const char *package, struct mk_arena *a);

#endif
