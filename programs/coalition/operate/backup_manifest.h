/* backup_manifest.h - a backup's manifest, which may come from anywhere (backup.h). */
#ifndef PROGRAMS_BACKUP_MANIFEST_H
#define PROGRAMS_BACKUP_MANIFEST_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#include <internal/json.h>

#define BACKUP_FORMAT "coalition.backup.v1"
#define BACKUP_FORMAT_DIRECTORY "coalition.backup.directory.v1" /* has `stores`, and no `node` */

bool backup_is_of_directory(const json_t *manifest);

/** *ret is given. Its `node`, the keys of its `files`, and the items of `stores`, `folders`,
 * `executables` and `keys_left_out` are relative paths that stay in their
 * folder. path is for messages. MK_EMALFORMED. */
[[nodiscard]] int backup_manifest_parse(json_t **ret, const char *path, struct mk_bytes text,
                                        struct mk_fault *reterr);

#endif
