/* backup_manifest.h - a backup's manifest, which may come from anywhere (backup.h). */
#ifndef PROGRAMS_BACKUP_MANIFEST_H
#define PROGRAMS_BACKUP_MANIFEST_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#include <internal/json.h>

#define BACKUP_FORMAT "coalition.backup.v1"

/** *ret is given. Its `node` and the keys of its `files` are relative paths that stay in their
 * folder. path is for messages. MK_EMALFORMED. */
int backup_manifest_parse(json_t **ret, const char *path, struct mk_bytes text,
                          struct mk_fault *reterr);

#endif
