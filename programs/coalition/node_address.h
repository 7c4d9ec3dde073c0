/* node_address.h - which node is meant: by its address, its folder, its file, or its peer id. */
#ifndef PROGRAMS_NODE_ADDRESS_H
#define PROGRAMS_NODE_ADDRESS_H

#include "agent.h"

#define PEER_PREFIX_MIN 8u /* hex digits that may stand for a member */

/** The address "<peer hex>@host:port" of the node that word names, given from the arena:
 *
 *   <64 hex digits>@host:port   as given
 *   a node file, or a folder with a node.toml: its key's peer at what it advertises, or listens on
 *   with a (a coalition file, at `file`) also: a folder beside that file, as those of `up`; or the
 *   beginning, of eight digits or more, of one of the peers that it names
 *
 * A status, after a complaint that names these rules. a may be NULL. */
int node_address(struct agent *a, const char *file, const char *word, struct mk_arena *arena,
                 struct mk_str *ret);

/** Where this machine reaches a node that listens at HOST:PORT; lent from the arena or `listen`. */
const char *node_local_address(struct mk_arena *arena, const char *listen);
/** word/node.toml or word, when there is such a file; else NULL. */
const char *node_config_at(struct mk_arena *arena, const char *word);
/** A node file and its key. ret is zeroed before, and is to be freed also after a failure. */
[[nodiscard]] int node_load(struct mk_arena *arena, const char *config, struct coa_node_file *ret,
                            struct mk_key *ret_key, struct mk_fault *fault);
/** Has net ask for statuses and writers as the owner of a node file, of a directory with a node, or
 * of the directory of `up`. Without a readable key there, it goes on asking as a stranger. */
void node_ask_as_owner(struct mk_network *net, const char *path);
/** The same with the key in that file; NULL: nothing changes. A status, after a complaint. */
[[nodiscard]] int node_ask_with_key(struct mk_network *net, const char *file);

#endif
