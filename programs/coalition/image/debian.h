/* debian.h - what an image's builder asks of apt and dpkg. */
#ifndef PROGRAMS_IMAGE_DEBIAN_H
#define PROGRAMS_IMAGE_DEBIAN_H

#include "image/image.h"

/** Runs a program of PATH in a folder, with the C locale, and waits for it. Its standard output is
 * appended to out, and so are its errors if with_errors; otherwise they are dropped. True if it
 * exited with 0. */
bool debian_run(struct mk_buf *out, const char *folder, const char *const *argv, bool with_errors);

/** Fills in the package and version of each input whose source an installed package owns. Sources
 * may be NULL. Without dpkg nothing changes. Lent from a. */
void debian_name_packages(struct image_input *io, const char *const *sources, size_t n,
                          struct mk_arena *a);

/** The value of the first line "NAME: value" of a control file or of apt's output; lent from it.
 * Empty if there is none. */
struct mk_str debian_field(struct mk_str text, const char *name);

#endif
