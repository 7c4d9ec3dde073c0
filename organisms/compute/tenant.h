/* tenant.h - a provider's state, shared by provider.c (card and logs) and tenant.c (letters,
 * runner). */
#ifndef ORGANISMS_COMPUTE_TENANT_H
#define ORGANISMS_COMPUTE_TENANT_H

#include "compute/payee.h"
#include "compute/provider.h"

#include <mosaik/http.h>
#include <mosaik/map.h>
#include <mosaik/process.h>
#include <mosaik/world.h>

enum compute_tenancy {
    TENANT_UNKNOWN,
    TENANT_ABSENT,
    TENANT_STARTING,
    TENANT_RUNNING,
    TENANT_ENDED
};

/** One grant of this provider. */
struct compute_tenant {
    struct mk_list node;
    struct compute_provider *provider;
    struct compute_job job;
    uint64_t listed_ns; /* when the module last reported it */
    enum compute_tenancy state;
    struct compute_meter meter;
    struct mk_fault why;   /* it ended */
    uint16_t port, number; /* of the last receipt, as is the next */
    struct mk_b32 login;
    struct mk_process runner;
    bool busy, removed;
    uint64_t asked_ns; /* when the runner was last started */
};

struct compute_provider {
    struct compute_client client;
    struct compute_provider_options options;
    struct mk_id secret, reply_secret;
    char scheme[COMPUTE_TEXT_MAX];
    struct mk_http_server server;
    struct mk_map *requests, *grants;
    struct compute_payee *payee; /* NULL: it has no rail */
    struct mk_process check;
    struct mk_timer timer;
    struct compute_call call;
    struct compute_command sent;
    struct compute_report report; /* the last one, without its jobs */
    bool registered, failed, clock_is_off;
    struct mk_fault trouble;
    struct mk_list tenants;
};

/** NULL: it is no grant of this provider, as far as is known. */
struct compute_tenant *compute_tenant_of(struct compute_provider *p, const struct mk_id *grant);
/** Starts the runner with a verb and an argument. */
int compute_runner_open(struct compute_provider *p, struct mk_process *process, const char *verb,
                        const char *argument, struct mk_fault *reterr);
/** Runs a verb on the grant unless the runner is busy; its answer updates the tenant. */
void compute_tenant_run(struct compute_tenant *t, const char *verb);
/** The HTTP server's handler: 200 with a receipt, 202 to try again, 403 with the rule. */
void compute_tenant_letter(struct mk_http_server *s, struct mk_http_asked *a,
                           const struct mk_http_message *m);

#endif /* ORGANISMS_COMPUTE_TENANT_H */
