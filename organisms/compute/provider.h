/* provider.h - sells this machine through a Compute module: keeps a card fresh, takes letters over
 * HTTP, runs workloads with `coalition-run` and signs their logs. Its state is what the module and
 * the runner report, so a restart with the same key takes up what is running. */
#ifndef ORGANISMS_COMPUTE_PROVIDER_H
#define ORGANISMS_COMPUTE_PROVIDER_H

#include "compute/access.h"
#include "compute/client.h"

#ifdef __cplusplus
extern "C" {
#endif

/** What it points to is borrowed. */
struct compute_provider_options {
    struct compute_card card;   /* capabilities, declared_rates, and further schemes */
    struct compute_order order; /* from, deny, listen, port and last_port of every order */
    const char *address;        /* the host at which requesters reach this machine */
    uint16_t port;              /* for letters; 0: any */
    const char *runner;         /* a shell command */
    const char *dir;            /* the runner's */
    uint64_t log_every_ms;
    uint64_t patience_ms; /* a grant without a letter is closed after this long */
    /** "registered", "started", "logged", "closed", "claimed", "fee" or "trouble"; grant may be
     * NULL. After "failed" the provider does nothing more; close it outside of this call. */
    void (*event)(void *owner, const char *event, const struct mk_id *grant, const char *text);
    void *owner;
    const char *rail; /* a rail file (RAIL.md): only paid grants start. NULL: all do */
};

struct compute_provider;
/** MK_EINVALID or MK_EMALFORMED: an option is wrong; else as mk_http_listen(). */
int compute_provider_open(const struct compute_client *c, struct compute_provider **ret,
                          const struct compute_provider_options *o, struct mk_fault *reterr);
/** The card stays until it ages or is deregistered, and workloads run on to their end. */
void compute_provider_close(struct compute_provider *p);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_PROVIDER_H */
