/* code.h - the WebAssembly modules on this machine, and which of them a node may run.
 *
 *   FOLDER/code/<hash>.wasm                    a module or an interpreter
 *   FOLDER/code/<stable id>-<hash>.allowed     the chain that the node's owner allows
 *   FOLDER/code/<deployment>-<hash>.allowed    replaces that for one retired deployment
 *
 * FOLDER holds a node file. A chain belongs to one organism and its first module, so it outlasts a
 * rotation that keeps the code. Its file has one hash on each line, oldest first. An organism that
 * the node file itself names needs none for its first module; one that arrives in a release does.
 *
 * A node copies each module that it runs into that folder, and into its member's file store. A
 * handshake carries only the hash and the layouts. */
#ifndef HOST_CODE_H
#define HOST_CODE_H

#include "host/io.h"

#include <coalition/service.h>
#include <internal/code_key.h>
#include <internal/json.h>

#define CODE_FOLDER "code"
#define CODE_CHAIN_MAX 1000u

struct wasm_module;

/* --- finding and keeping files (code/code_files.c) -------------------------------------------- */

/** Where to look. Any field but the first may be zero. */
struct code_places {
    struct host_io *io;
    const char *node_file; /* CODE_FOLDER beside it */
    const char *file;      /* an organism's file or handshake: CODE_FOLDER and *.wasm beside it */
    struct mk_env *loop;   /* on the node's `dir`: the file store of `deployment` */
    struct mk_id deployment;
};
/** Appends a regular file of at most WASM_FILE_MAX bytes. MK_ENOTFOUND, MK_EINVALID, MK_ELIMIT,
 * MK_EIO. */
[[nodiscard]] int code_read_file(struct host_io *io, struct mk_buf *out, const char *path,
                                 struct mk_fault *reterr);
/** Appends the module or interpreter with that hash, and verifies it. It also looks at io->modules
 * and beside those. It blocks. MK_ENOTFOUND says where it looked, and names a file that should have
 * had this hash but has another. */
int code_find(struct mk_buf *out, const struct code_places *at, const struct mk_id *hash,
              struct mk_fault *reterr);
/** Is it the interpreter of one of these modules? Those that cannot be read do not count. */
bool code_is_interpreter_of(const struct code_places *at, const struct mk_id *hash,
                            struct mk_ids modules);
/** Durably copies a module or an interpreter into CODE_FOLDER beside a file, such as a node file.
 * That allows nothing. MK_EINVALID, MK_ENOSPACE, MK_EIO. */
[[nodiscard]] int code_keep(struct host_io *io, const char *beside, struct mk_bytes module,
                            struct mk_fault *reterr);
/** code_find() and code_keep() for a module and for the interpreter that it names. */
int code_copy(const char *beside, const struct code_places *from, const struct mk_id *hash,
              struct mk_fault *reterr);
/** code_keep() for a module of code_load() and its interpreter, or for all those of a service. */
[[nodiscard]] int code_keep_module(struct host_io *io, const char *beside,
                                   const struct wasm_module *m, struct mk_fault *reterr);
[[nodiscard]] int code_keep_chain(struct host_io *io, const char *beside,
                                  const struct coa_service *service, struct mk_fault *reterr);
/** Puts those of a service into the file store of a member that does not run yet. */
[[nodiscard]] int code_store_chain(struct mk_env *loop, const struct mk_id *deployment,
                                   const struct coa_service *service, struct mk_fault *reterr);
/** Is it the name of a module or a record in CODE_FOLDER, which may also hold the user's files? */
bool code_is_kept_name(const char *name);
/** Does it end with ".wasm"? */
bool code_is_module_path(const char *path);
/** The path that code_keep() uses; lent from a. */
const char *code_path(struct mk_arena *a, const char *beside, const struct mk_id *hash);

/* --- what the owner allows (code/code_allowed.c) ---------------------------------------------- */

/** A deployment of an organism, with its first module. */
struct code_subject {
    struct mk_id stable_id, first, deployment;
};
/** False: the file's content names no module. */
bool code_subject_of(struct code_subject *ret, const struct coa_organism_file *f);

/** The recorded chain, beginning with s->first; lent from a. It is empty if there is no record.
 * MK_EMALFORMED, MK_EIO. */
int code_allowed(struct host_io *io, struct mk_ids *ret, const char *node_file,
                 const struct code_subject *s, struct mk_arena *a, struct mk_fault *reterr);
/** Durably replaces the record. Call it only with the owner's consent, and after code_keep() of the
 * modules. MK_EINVALID: the chain does not begin with s->first; MK_ELIMIT; as code_keep(). */
int code_allow_chain(struct host_io *io, const char *node_file, const struct code_subject *s,
                     struct mk_ids chain, struct mk_fault *reterr);
/** The same for one more module at the end, which may be s->first. Repeating it does no harm. */
int code_allow(struct host_io *io, const char *node_file, const struct code_subject *s,
               const struct mk_id *hash, struct mk_fault *reterr);
/** Gives the deployment a record of its own, unless it has one. A successor that starts without the
 * data may then take other modules. */
int code_allow_apart(struct host_io *io, const char *node_file, const struct code_subject *s,
                     struct mk_ids chain, struct mk_fault *reterr);
/** As code_allowed(), but never empty. released: a release names the organism, and not the node
 * file. MK_EREFUSED: it may run no module. */
int code_runnable(struct host_io *io, struct mk_ids *ret, const char *node_file,
                  const struct code_subject *s, bool released, struct mk_arena *a,
                  struct mk_fault *reterr);

/* --- services (code/code_service.c) ----------------------------------------------------------- */

/** Finds the modules of a chain and gives them to a file whose content names the first, as
 * coa_code_attach() does. An empty chain stands for that module alone. It needs no engine; opening
 * the service's machine does. The service lasts until the process ends.
 *
 * each_component() does this with the allowed chain, so a member that is opened again after
 * code_allow() has the longer one. */
int code_attach(struct coa_organism_file *io, const struct code_places *at, struct mk_ids chain,
                struct mk_fault *reterr);
/** Finds and reads a module, and links its interpreter; lent until the process ends. */
[[nodiscard]] int code_load(struct wasm_module **ret, const struct code_places *at,
                            const struct mk_id *hash, struct mk_fault *reterr);
/** The hashes of a service's modules, lent from a; empty for a native one. */
struct mk_ids code_chain_of(const struct coa_service *service, struct mk_arena *a);
/** Frees the modules and services, once nothing uses them. */
void code_cache_done(struct code_cache *c);
/** Is it the type of such a service? NULL is not. */
bool code_is_type(const char *type);

#endif
