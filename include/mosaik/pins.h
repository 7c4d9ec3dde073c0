/* pins.h - whether TDX pins say which program runs (docs/attestation.md).
 *
 * `mr_td` measures only the firmware, `rtmr1` the kernel, and `rtmr2` the command line and the
 * initrd, which holds the program. Pins that leave one of them out admit other programs. They stay
 * legal, so whoever reads or shows pins asks here and warns. */
#ifndef MOSAIK_PINS_H
#define MOSAIK_PINS_H

#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

/** NULL if mr_td, rtmr1 and rtmr2 are all pinned; else a static warning that names the others. */
const char *mk_measurements_unpinned(const struct mk_measurements *pins);
/** The warning about the first of n pins that has one, or NULL. */
const char *mk_measurements_any_unpinned(const struct mk_measurements *pins, size_t n);
/** The pins of a clause: one, a set, or none if it is not about measurements. Lent from c. */
struct mk_measurements_set mk_clause_pins(const struct mk_acl_clause *c);
/** The warning about the first pins in an ACL that have one, or NULL. acl may be NULL. */
const char *mk_acl_unpinned(const struct mk_acl_composition *acl);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_PINS_H */
