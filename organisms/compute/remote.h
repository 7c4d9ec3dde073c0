/* remote.h - a command on another machine, through the stock `ssh` as a child process. */
#ifndef ORGANISMS_COMPUTE_REMOTE_H
#define ORGANISMS_COMPUTE_REMOTE_H

#include "compute/access.h"

#include <mosaik/process.h>

#ifdef __cplusplus
extern "C" {
#endif

/** All that a login needs; borrowed. */
struct compute_remote {
    struct mk_str host, user;
    uint16_t port;
    /* The texts of OpenSSH's files: the host's public key, the private login key, and its
     * certificate, which may be empty. */
    struct mk_bytes host_key, key, certificate;
    /** For short, frequent calls: errors arrive among the lines of output, and the key exchange is
     * plain X25519, which costs a fraction of the default. */
    bool control;
};

/** As mk_process_open() with lines; the process's input and output are those of the remote command.
 * Only that host key is trusted, no configuration is read, and no key gets a name on the disk. */
int compute_ssh_open(struct mk_env *e, struct mk_process *p, const struct compute_remote *r,
                     const char *command, size_t text_max, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_REMOTE_H */
