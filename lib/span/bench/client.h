/* client.h - a benchmark's way to the organism that `coalition up` runs. Failures end the process.
 */
#ifndef SPAN_BENCH_CLIENT_H
#define SPAN_BENCH_CLIENT_H

#include <coalition/bind.h>
#include <coalition/service.h>
#include <mosaik/loop.h>

#define CLIENT_PATIENCE_MS 60000u

struct client {
    struct mk_env *loop;
    struct coa_service_loader loader;
    struct coa_coalition_file file;
    struct coa_component component;
    struct mk_fault fault;
};

/** fault may be NULL. */
void client_check(int rv, const struct mk_fault *fault);
/** up: the directory of `up`. dir: that of the loop, or NULL. */
void client_open(struct client *c, const char *up, const char *dir);
struct mk_bond *client_bind(struct client *c, struct mk_network *n);

#endif
