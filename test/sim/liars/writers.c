/* writers.c - see writers.h. */
#include "writers.h"
#include "base/assert.h"
#include "ledger.h"
#include "reader/client.h"

#include <stdio.h>

#define TIMEOUT_MS 2000u
#define PAUSE_MS 400u /* at most, between two commands */

struct writer {
    struct writers *all;
    struct mk_env *env;
    struct mk_key key;
    struct mk_net *net;
    struct mk_dial dials[CLUSTER_MEMBERS_MAX];
    struct mk_reader_memory *memory;
    struct mk_client *client;
    struct mk_timer pause;
    struct mk_call call;
    uint64_t serial; /* of the command under way; 0: there is none */
    uint64_t last;   /* the newest that is certified */
};

struct writers {
    struct cluster *c;
    struct audit *audit;
    struct writer v[WRITERS];
    bool rest;
    uint64_t newest, n_certified;
    uint64_t last[LEDGER_SURFACES];
    struct mk_fault fault;
};

void writers_key(struct mk_key *ret, unsigned nth)
{
    uint8_t seed[32] = "simulated writer";

    seed[16] = (uint8_t)nth;
    mk_key_from_seed(ret, seed);
}

static void writer_pause(struct writer *x)
{
    mk_timer_start(x->env, &x->pause,
                   mk_now(x->env) + world_workload(x->all->c->w, PAUSE_MS) * MK_MS);
}

static void writer_answered(struct mk_call *call, int status, const struct mk_outcome *o,
                            const struct mk_fault *fault)
{
    struct writer *x = mk_container_of(call, struct writer, call);
    struct writers *w = x->all;

    (void)o;
    if (status == 0) {
        audit_acknowledged(w->audit, x->serial);
        x->last = w->last[ledger_surface_of(x->serial)] = x->serial;
        w->n_certified++;
    } else if (fault != NULL) {
        w->fault = *fault;
    }
    x->serial = 0;
    if (status != MK_ECANCELED)
        writer_pause(x);
}

static void writer_write(struct mk_timer *t)
{
    struct writer *x = mk_container_of(t, struct writer, pause);
    int rv;

    if (x->all->rest)
        return;
    x->all->newest = x->serial = audit_command(x->all->audit, &x->key.peer, UINT64_MAX);
    rv = mk_client_execute(x->client, &x->call, ledger_command(&x->serial), MK_WANT_CERTIFIED,
                           TIMEOUT_MS);
    MK_ASSERT(rv == 0);
}

static void writer_open(struct writers *w, unsigned nth)
{
    struct cluster *c = w->c;
    struct writer *x = &w->v[nth];
    const struct mk_component component = {.deployment = c->deployment,
                                           .stable_id = c->stable_id,
                                           .roster = c->roster,
                                           .trust = cluster_trust(c)};
    int rv;

    x->all = w;
    x->env = world_node(c->w, WRITERS_NODE + nth);
    writers_key(&x->key, nth);
    mk_env_vouch(x->env, &x->key.peer);
    rv = mk_net_open(x->env, &x->net,
                     &(struct mk_net_options){&x->key, MK_UNIVERSE, .vouched = true});
    MK_ASSERT(rv == 0);
    for (unsigned i = 0; i < c->n; i++) {
        char address[32];

        snprintf(address, sizeof address, "n%u:7000", i);
        mk_net_dial(x->net, &x->dials[i], &c->peers[i], address);
    }
    x->memory = mk_reader_memory_new(&c->roster);
    mk_reader_raise_trust(x->memory, &component.trust);
    rv = mk_client_open(x->env, x->net, &x->client, &component, x->memory, NULL);
    MK_ASSERT(rv == 0);
    x->call.cb = writer_answered;
    x->pause.cb = writer_write;
    writer_pause(x);
}

struct writers *writers_new(struct cluster *c, struct audit *a)
{
    struct writers *w = mk_alloc(sizeof *w);

    w->c = c;
    w->audit = a;
    for (unsigned i = 0; i < WRITERS; i++)
        writer_open(w, i);
    return w;
}

void writers_free(struct writers *w)
{
    for (unsigned i = 0; i < WRITERS; i++) {
        mk_client_close(w->v[i].client);
        mk_timer_stop(&w->v[i].pause);
        mk_net_close(w->v[i].net);
        mk_reader_memory_free(w->v[i].memory);
    }
    mk_free(w);
}

void writers_trust(struct writers *w, const struct mk_trust *trust)
{
    for (unsigned i = 0; i < WRITERS; i++)
        mk_client_trust(w->v[i].client, trust);
}

void writers_rest(struct writers *w, bool rest)
{
    w->rest = rest;
    for (unsigned i = 0; i < WRITERS && !rest; i++)
        if (w->v[i].serial == 0)
            writer_pause(&w->v[i]);
}

struct waiting {
    const struct writers *w;
    uint64_t after;
};

static bool all_are_certified(void *arg)
{
    const struct waiting *x = arg;

    for (unsigned i = 0; i < WRITERS; i++)
        if (x->w->v[i].last <= x->after)
            return false;
    return x->w->last[LEDGER_MAP] > x->after && x->w->last[LEDGER_STREAM] > x->after;
}

bool writers_until_certified(struct writers *w, uint64_t ms)
{
    return world_run_until(w->c->w, all_are_certified, &(struct waiting){w, w->newest}, ms);
}

uint64_t writers_certified(const struct writers *w)
{
    return w->n_certified;
}

const char *writers_last_fault(const struct writers *w)
{
    return w->fault.text;
}
