/* utf8.h - for text that comes from outside, or was cut to fit a buffer. */
#ifndef BASE_UTF8_H
#define BASE_UTF8_H

#include <mosaik/bytes.h>

/** The length of the well-formed sequence at p (Unicode, table 3-7), or 0; n is at least 1. */
size_t mk_utf8_sequence(const uint8_t *p, size_t n);

#endif
