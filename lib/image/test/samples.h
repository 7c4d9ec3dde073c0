/* samples.h - the smallest files of each format, for tests and fuzz targets. `out` is empty. */
#ifndef IMAGE_TEST_SAMPLES_H
#define IMAGE_TEST_SAMPLES_H

#include <mosaik/bytes.h>

#define SAMPLE_PAGE 4096u
/** In a kernel: two offsets, and the length of the signature at its end. */
#define SAMPLE_CHECKSUM 0x98u
#define SAMPLE_CERTIFICATES 0xe8u
#define SAMPLE_SIGNATURE_LEN 16u

/** A page of variables, then that many pages of code, at least one. */
void sample_firmware(struct mk_buf *out, unsigned pages);
/** Two sections, listed against the order of the file; then `extra` bytes, and a signature. */
void sample_kernel(struct mk_buf *out, unsigned extra);
/** It needs libc.so.6 that many times. */
void sample_program(struct mk_buf *out, unsigned n_needed);

#endif
