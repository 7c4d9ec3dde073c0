/* node_code.h - gets a running node's WebAssembly modules ready, and serves them to other hosts.
 *
 * An organism's member opens only when its owner has consented, its modules are here, and they are
 * compiled. Until then the node runs without it, and its status says what it waits for. */
#ifndef HOST_NODE_CODE_H
#define HOST_NODE_CODE_H

#include "host/io.h"

struct node_code;

/** All borrowed. */
struct node_code_options {
    struct host_io *io;
    struct mk_env *loop;
    struct mk_node *node;
    const char *config;
    /** Does a member stand behind an open proposal of that peer, such as one to join? */
    bool (*backs)(void *arg, const struct mk_id *deployment, const struct mk_peer *peer);
    void *arg;
};
struct node_code *node_code_open(const struct node_code_options *o);
void node_code_close(struct node_code *c); /* before the node; NULL is fine */

/** Can each_component() open that entry without waiting? If not, the work for it begins. An entry
 * of the node file is borrowed, and later comes from node_code_next_ready(). For one of a release,
 * ask again when node_code_work() says so. */
bool node_code_is_ready(struct node_code *c, const struct coa_node_component *entry,
                        bool of_release);

/** Is that deployment's code being fetched or compiled, so that its member will open by itself? */
bool node_code_is_coming(const struct node_code *c, const struct mk_id *deployment);
/** Is a member not open, although its owner has consented to its code? */
bool node_code_delays_member(const struct node_code *c);

bool node_code_is_due(const struct node_code *c);
/** Call it when that is true, and every few seconds, but not from the loop. True: the code of an
 * entry has become ready. */
bool node_code_work(struct node_code *c);
/** An entry of the node file that had to wait, and can be opened now; NULL: there is none. */
const struct coa_node_component *node_code_next_ready(struct node_code *c);
/** Reports that opening that entry has failed. */
void node_code_fail(struct node_code *c, const struct coa_node_component *entry,
                    const struct mk_fault *why);
/** Is it certain that none of the node file's n entries can start before a restart? */
bool node_code_is_hopeless(const struct node_code *c, size_t n, struct mk_fault *ret_why);

#endif
