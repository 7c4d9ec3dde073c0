/* armor.h - the text form of an invitation's bytes, which survives mail and chat. Pure.
 *
 * It is base64, without padding, of the bytes and the start of their hash, between two markers.
 * A reader drops all that is not of that alphabet before it looks for the markers. So line ends,
 * wrapping, quoting with `>`, a byte order mark and UTF-16 do no harm. */
#ifndef MEMBERSHIP_ARMOR_H
#define MEMBERSHIP_ARMOR_H

#include <mosaik/datum.h>

/** Appends the text from BEGIN to END. Wipe out afterwards. */
void membership_armor_put(struct mk_buf *out, struct mk_bytes payload, bool one_line);
/** Decodes what follows the first BEGIN into out, which must be empty; wipe it afterwards.
 * MK_EMALFORMED; reterr quotes nothing of the text. */
[[nodiscard]] int membership_armor_read(struct mk_buf *out, struct mk_bytes text,
                                        struct mk_fault *reterr);
/** Is there an undamaged invitation anywhere in the text? Markers alone do not count. */
bool membership_armor_occurs(struct mk_bytes text);

#endif
