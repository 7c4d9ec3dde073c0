/* attest.h - lays out the TDX emulator's directory.
 *
 *   DIR/emulator.key     the seed, 64 hex digits, mode 0600: its holder can quote anything
 *   DIR/root.pem         what must be trusted for it: root = "DIR/root.pem"
 *   DIR/collateral/      what its platform is judged by: collateral = "DIR/collateral"
 *   DIR/measured.json    what its quotes measure, in the form of a published file
 *   DIR/attest.toml      all of it for --attest */
#ifndef PROGRAMS_ATTEST_H
#define PROGRAMS_ATTEST_H

#include "credentials/credentials.h"
#include "program.h"

#define EMULATOR_DAYS 30u
bool emulator_is_there(const char *dir);

/** Makes DIR, or renews what in it has dates. measured: NULL keeps what DIR measures (a fixed
 * value in a new one). collateral_s: how long it counts. */
int emulator_lay_out(const char *dir, const struct mk_measurements *measured, uint64_t collateral_s,
                     struct mk_measurements *ret_measured, struct mk_fault *reterr);

#endif
