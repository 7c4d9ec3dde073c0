/* text.h - text and hex as people save and paste them. */
#ifndef ORGANISMS_WEB_TEXT_H
#define ORGANISMS_WEB_TEXT_H

#include <mosaik/error.h>
#include <mosaik/text.h>

/** The text without a byte order mark, and without blanks at either end. p is never NULL. */
struct mk_str web_trim(struct mk_bytes text);
/** Hex of either case, with or without 0x, trimmed as above; lent from a. MK_EMALFORMED. */
[[nodiscard]] int web_unhex(struct mk_bytes *ret, struct mk_str text, struct mk_arena *a);
/** Lower-case hex, terminated; lent from a. */
const char *web_hex(struct mk_bytes b, struct mk_arena *a);

#endif
