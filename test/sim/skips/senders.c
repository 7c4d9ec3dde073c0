/* senders.c - see senders.h. */
#include "senders.h"
#include "base/assert.h"
#include "jobs.h"
#include "outcomes.h"
#include "reader/client.h"

#include <string.h>

struct sender {
    struct mk_key key;
    struct mk_net *net;
    struct mk_dial dials[CLUSTER_MEMBERS_MAX];
    struct mk_reader_memory *memory;
    struct mk_client *client;
};

struct sent {
    struct mk_call call;
    struct senders *all;
    const char *what;
    bool ended, answered;
    struct mk_fault fault;
};

struct senders {
    uint32_t timeout_ms;
    struct sender v[SENDERS];
    struct sent sent[JOBS_MAX];
    struct mk_fault fault;
};

static void senders_open(struct sender *x, struct cluster *c, unsigned nth)
{
    const struct mk_component component = {.deployment = c->deployment,
                                           .stable_id = c->stable_id,
                                           .roster = c->roster,
                                           .trust = cluster_trust(c)};
    struct mk_env *e = world_node(c->w, SENDERS_NODE + nth);
    int rv;

    cluster_key(&x->key, CLUSTER_MEMBERS_MAX + nth);
    mk_env_vouch(e, &x->key.peer);
    rv = mk_net_open(e, &x->net, &(struct mk_net_options){&x->key, MK_UNIVERSE, .vouched = true});
    MK_ASSERT(rv == 0);
    for (unsigned i = 0; i < c->n; i++) {
        char address[32];

        (void)snprintf(address, sizeof address, "n%u:7000", i);
        mk_net_dial(x->net, &x->dials[i], &c->peers[i], address);
    }
    x->memory = mk_reader_memory_new(&c->roster);
    mk_reader_raise_trust(x->memory, &component.trust);
    rv = mk_client_open(e, x->net, &x->client, &component, x->memory, NULL);
    MK_ASSERT(rv == 0);
}

struct senders *senders_new(struct cluster *c, uint32_t timeout_ms)
{
    struct senders *s = mk_alloc(sizeof *s);

    s->timeout_ms = timeout_ms;
    for (unsigned i = 0; i < SENDERS; i++)
        senders_open(&s->v[i], c, i);
    return s;
}

void senders_free(struct senders *s)
{
    for (unsigned i = 0; i < SENDERS; i++) {
        mk_client_close(s->v[i].client);
        mk_net_close(s->v[i].net);
        mk_reader_memory_free(s->v[i].memory);
    }
    mk_free(s);
}

static void senders_answered(struct mk_call *call, int status, const struct mk_outcome *o,
                             const struct mk_fault *fault)
{
    struct sent *x = mk_container_of(call, struct sent, call);
    uint64_t step;

    x->ended = true;
    if (status != 0)
        x->fault = *fault;
    if (status == MK_ECONFLICT)
        cluster_violation("a client has seen two histories: %s", fault->text);
    if (status == 0) {
        MK_ASSERT(o->answer.n == sizeof step);
        memcpy(&step, o->answer.p, sizeof step);
        outcomes_finalize(step, x->what);
        x->answered = true;
    } else if (status == MK_EREFUSED && strstr(fault->text, JOBS_REFUSAL) != NULL) {
        outcomes_finalize_skip((uint32_t)(x - x->all->sent), x->what);
        x->answered = true;
    } else {
        x->all->fault = *fault;
    }
}

void senders_send(struct senders *s, unsigned sender, uint32_t job, bool certified)
{
    int rv;

    s->sent[job] = (struct sent){
        {senders_answered}, s, certified ? "a certified answer" : "an acknowledgement"};
    rv = mk_client_execute(s->v[sender].client, &s->sent[job].call, MK_BYTES(&job, sizeof job),
                           certified ? MK_WANT_CERTIFIED : MK_WANT_COMMITTED, s->timeout_ms);
    MK_ASSERT(rv == 0);
}

/* It takes the memory of a job that is never sent. */
uint32_t senders_query(struct senders *s, unsigned sender)
{
    const uint32_t job = jobs_add((struct job){JOB_GOOD});
    struct sent *x = &s->sent[job];
    int rv;

    *x = (struct sent){{senders_answered}, s, "the answer to a query"};
    rv = mk_client_query(s->v[sender].client, &x->call, MK_BYTES("", 0), MK_READ_LINEAR,
                         s->timeout_ms);
    MK_ASSERT(rv == 0);
    return job;
}

bool senders_has_ended(const struct senders *s, uint32_t job)
{
    return s->sent[job].ended;
}

bool senders_was_answered(const struct senders *s, uint32_t job)
{
    return s->sent[job].answered;
}

const char *senders_fault(const struct senders *s, uint32_t job)
{
    return s->sent[job].fault.text;
}

const char *senders_last_fault(const struct senders *s)
{
    return s->fault.text;
}
