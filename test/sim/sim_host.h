/* sim_host.h - a real node (clients/host) on a simulated machine, started from its directory. */
#ifndef SIM_SIM_HOST_H
#define SIM_SIM_HOST_H

#include "disk.h"
#include "host/running.h"

#define SIM_HOST_DIR "node"
#define SIM_HOST_CONFIG SIM_HOST_DIR "/node.toml"

/** Zero it, and set io.log and io.warn if you want them. */
struct sim_host {
    struct host_io io;
    struct coa_disk_loader loader;
    struct coa_node_file file;
    struct node_tickets tickets;
    struct running run;
    /* As in `run`; both are optional. */
    struct program_words command;
    int (*adding)(void *host, const struct mk_component_options *o, struct mk_fault *reterr);
};

/** Writes the directory of the i-th machine, as `host configure` does. components: the elements of
 * that list, as TOML. */
int sim_host_configure(struct mk_env *e, unsigned i, const struct mk_key *key,
                       const char *components, bool founds, struct mk_fault *reterr);
/** Opens the node, up to running_begin(). key is borrowed. A later failure ends the test. */
int sim_host_open(struct sim_host *h, struct mk_env *e, const struct mk_key *key, bool vouched,
                  struct mk_fault *reterr);
void sim_host_close(struct sim_host *h);

#endif
