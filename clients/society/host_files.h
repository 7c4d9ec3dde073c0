/* host_files.h - which hosts lack attachments or archived history (internal/filestore.h). */
#ifndef SOCIETY_HOST_FILES_H
#define SOCIETY_HOST_FILES_H

#include "change.h"
#include "web/json.h"

#include <internal/peer_status.h>

/** One for each host; NULL where it did not answer. All zero: none was asked. */
struct society_statuses {
    struct mk_peer_status **v;
    size_t n;
};
void society_statuses_done(struct society_statuses all);

/** Is that flag of the status's object `society` set? status may be NULL. */
bool society_host_says(const struct mk_peer_status *status, const char *fact);

/** Asks the hosts that are linked in net for their status. Given. */
struct society_statuses society_host_files_ask(struct mk_network *net,
                                               const struct membership_hosts *hosts);
/** Adds `files_missing`, `files_lost` and `files_problem` to the row of a host that has a problem.
 */
void society_host_files_put(json_t *io_row, const struct mk_peer_status *status);
/** Warns of the problems in such rows. */
void society_host_files_warn(struct coa_tool *t, const json_t *rows);
/** Refuses to remove a running host that may have the only copy of a file. Returns an exit status.
 */
[[nodiscard]] int society_host_files_check_removal(struct coa_tool *t, const struct membership *m,
                                                   const struct membership_list *l,
                                                   const struct membership_record *x);

#endif
