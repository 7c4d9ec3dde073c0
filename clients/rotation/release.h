/* release.h - the folder that a rotation hands to the hosts.
 *
 * release.json lists the deployments and the hash of each file, so a node can tell a finished copy
 * from one that is under way. It holds no settings, commands or paths outside the folder: those
 * stay the host's own. */
#ifndef ROTATION_RELEASE_H
#define ROTATION_RELEASE_H

#include <mosaik/records.h>

#define ROTATION_GRACE "grace"         /* in milliseconds; one that 0.5.0 stored lacks it */
#define ROTATION_DETACHED "detached"   /* empty: the nodes carry it out without the operator */
#define ROTATION_ABANDONED "abandoned" /* empty: its deployments replace nothing */
#define ROTATION_MANIFEST "release.json"
#define ROTATION_COALITION "coalition.toml"

/** Stands for `--grace 0` in the terms and the release of a rotation that keeps data. There, 0 is
 * the default, which keeps the old log on disk. */
#define ROTATION_NO_GRACE_MS 1u

struct mk_env;

#define ROTATION_STAGE_TABLE(F, S)                                             \
    F(S, Signing, 0, mk_unit, signing)   /* only the issuer's signers run */   \
    F(S, Founding, 1, mk_unit, founding) /* blank committees may be founded */ \
    F(S, Running, 2, mk_unit, running)                                         \
    F(S, Complete, 3, mk_unit, complete) /* what it replaces is retired */
MK_ENUM_DECLARE(rotation_stage, ROTATION_STAGE_TABLE)

#define ROTATION_FILE_TABLE(F, S) \
    F(S, mk_name, name)           \
    F(S, mk_id, hash)
MK_STRUCT_DECLARE(rotation_file, ROTATION_FILE_TABLE)
MK_SEQ_DECLARE(rotation_files, rotation_file)

MK_OPTION_DECLARE(rotation_opt_name, mk_name)
#define ROTATION_COMPONENT_TABLE(F, S)                                    \
    F(S, mk_name, file)                                                   \
    F(S, rotation_opt_name, component) /* as in a node file */            \
    F(S, rotation_opt_name, record)    /* the file of its Deployment */   \
    F(S, mk_id, stable_id)                                                \
    F(S, mk_id, deployment)                                               \
    F(S, mk_opt_id, replaces) /* the stable id whose settings it takes */ \
    F(S, mk_peers, peers)
MK_STRUCT_DECLARE(rotation_component, ROTATION_COMPONENT_TABLE)
MK_SEQ_DECLARE(rotation_components, rotation_component)

#define ROTATION_RELEASE_TABLE(F, S)                             \
    F(S, mk_u64, started_ms) /* orders the releases of a node */ \
    F(S, rotation_stage, stage)                                  \
    F(S, rotation_components, components)                        \
    F(S, mk_ids, ends) /* stable ids that it retires */          \
    F(S, rotation_files, files)
MK_STRUCT_DECLARE(rotation_release, ROTATION_RELEASE_TABLE)

/** Reads a folder's manifest; lent from a. Fails as mk_files_read() does, or with MK_EMALFORMED. */
[[nodiscard]] int rotation_release_read(struct mk_env *e, struct rotation_release *ret,
                                        const char *folder, struct mk_arena *a,
                                        struct mk_fault *reterr);
/** Are all its files there? Fails as mk_files_read() does; MK_ESTALE: one has other bytes. */
[[nodiscard]] int rotation_release_check(struct mk_env *e, const struct rotation_release *r,
                                         const char *folder, struct mk_fault *reterr);
bool rotation_release_has(const struct rotation_release *r, struct mk_str file);
/** The file that names the deployment whose state `deployment` keeps; lent from a. It is no field
 * of the manifest, whose stored form is fixed. */
const char *rotation_predecessor_name(struct mk_arena *a, const struct mk_id *deployment);
/** Reads that file of a checked release. *ret is none if the deployment starts empty. Fails as
 * rotation_release_read() does. */
int rotation_release_predecessor(struct mk_env *e, struct mk_opt_id *ret,
                                 const struct rotation_release *r, const char *folder,
                                 const struct mk_id *deployment, struct mk_fault *reterr);
/** The empty file that permits founding an added organism at any stage; lent from a. */
const char *rotation_addition_name(struct mk_arena *a, const struct mk_id *deployment);
/** The empty file that says that changes of old's hosts also apply to new; lent from a. */
const char *rotation_succession_name(struct mk_arena *a, const struct mk_id *old,
                                     const struct mk_id *new);
/** Reads ROTATION_GRACE. Fails as rotation_release_read() does. */
int rotation_release_grace(struct mk_env *e, uint64_t *ret_ms, const char *folder);
/** Where a bearer's ticket for a component is, if it has one; lent from a. */
const char *rotation_ticket_path(struct mk_arena *a, const char *folder,
                                 const struct mk_peer *bearer, const struct mk_id *stable_id);

#endif
