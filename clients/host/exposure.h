/* exposure.h - keeps a node that has relied on loopback from being opened by an omission.
 *
 * On loopback a file need not say who reads and writes (internal/choices.h). Stored committees that
 * other machines have always reached may omit that too, so the files do not show which kind a node
 * is. A node therefore marks its data while only this machine can reach it. */
#ifndef HOST_EXPOSURE_H
#define HOST_EXPOSURE_H

#include "host/io.h"

#include <coalition/file.h>

#define EXPOSURE_MARK "loopback-only" /* an empty file in the node's `dir` */

/** An address at which other machines may reach the node, or else its `listen`. Lent from f. */
const char *exposure_address(const struct coa_node_file *f);

/** Did only this machine reach the node at its last start? f is the file `config`. */
bool exposure_is_marked(struct host_io *io, const char *config, const struct coa_node_file *f);

/** May the node of the file `config` get an address that other machines reach? MK_EINVALID: reterr
 * says what a component's file must state first. */
[[nodiscard]] int exposure_check(struct host_io *io, const char *config, struct mk_fault *reterr);

/** Before a node starts its components: marks its data, or checks as above and removes the mark.
 * is_newcomer: it has stored no committee yet, and founds none. */
[[nodiscard]] int exposure_start(struct host_io *io, const char *config,
                                 const struct coa_node_file *f, bool is_newcomer,
                                 struct mk_fault *reterr);

#endif
