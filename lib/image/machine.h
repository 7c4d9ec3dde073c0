/* machine.h - the rules for the keys that a recipe and a manifest share. */
#ifndef ORGANISMS_IMAGE_MACHINE_H
#define ORGANISMS_IMAGE_MACHINE_H

#include "image/image.h"

/** 0, or MK_EMALFORMED with the key and its rule. */
[[nodiscard]] int image_machine_check(uint32_t memory_mib, struct mk_str qemu,
                                      struct mk_str cmdline, struct mk_fault *reterr);

#endif
