/* node_keys.h - a node's own key and its store's, from a file, a sealed file or a signer. */
#ifndef PROGRAMS_NODE_KEYS_H
#define PROGRAMS_NODE_KEYS_H

#include <coalition/file.h>
#include <mosaik/key.h>

struct mk_env;
struct signer_node_keys;

/** Reads what `key` or `store_key` of the node file at `config` says. sealing is NULL without
 * [sealing], and else the loop must have its unsealer. MK_EINVALID. */
[[nodiscard]] int node_key_read(struct mk_env *loop, struct mk_key *ret,
                                const struct signer_node_keys *sealing, const char *config,
                                struct mk_str setting, struct mk_fault *reterr);
/** The same for a command that has neither yet. With [sealing] it asks the signer. */
int node_key_fetch(struct mk_key *ret, const char *config, const struct coa_node_file *file,
                   struct mk_str setting, struct mk_fault *reterr);

/** Its holder ends `key` with mk_key_done(). */
struct store_key {
    bool some;
    struct mk_key key;
};
/** node_key_fetch() of `store_key`, if the file has one. */
int store_key_fetch(struct store_key *ret, const char *config, const struct coa_node_file *file,
                    struct mk_fault *reterr);
/** mk_loop_open() of a directory that is encrypted with that key, if there is one. */
int store_loop_open(struct mk_env **ret, const char *dir, const struct store_key *key,
                    struct mk_fault *reterr);
/** Both, for the directory of that node file. */
int store_loop_of_node(struct mk_env **ret, const char *dir, const char *config,
                       const struct coa_node_file *file, struct mk_fault *reterr);

#endif
