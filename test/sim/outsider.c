/* outsider.c - see outsider.h. */
#include "outsider.h"

#include "collections/surface.h"

static void said(struct mk_client_report *report, const struct mk_peer *peer, unsigned close,
                 const struct mk_fault *why)
{
    struct outsider *x = mk_container_of(report, struct outsider, report);

    (void)peer;
    snprintf(x->said, sizeof x->said, "%s: %.255s", mk_close_name(close), why->text);
}

struct outsider *outsider_with_key(struct cluster *c, const struct mk_key *key, struct issuer *o,
                                   uint64_t exp_s)
{
    return outsider_on_node(c, OUTSIDER_NODE, key, o, exp_s);
}

struct outsider *outsider_on_node(struct cluster *c, unsigned node, const struct mk_key *key,
                                  struct issuer *o, uint64_t exp_s)
{
    struct outsider *x = mk_alloc(sizeof *x);
    char address[32];

    x->c = c;
    x->env = world_node(c->w, node);
    x->key = *key;
    mk_env_vouch(x->env, &x->key.peer);
    assert_int_equal(mk_net_open(x->env, &x->net,
                                 &(struct mk_net_options){&x->key, MK_UNIVERSE, .vouched = true}),
                     0);
    for (unsigned i = 0; i < c->n; i++) {
        snprintf(address, sizeof address, "n%u:7000", i);
        if (!mk_peer_eq(&c->peers[i], &key->peer))
            mk_net_dial(x->net, &x->dials[i], &c->peers[i], address);
    }
    x->memory = mk_reader_memory_new(&c->roster);
    x->report.said = said;
    x->component = (struct mk_component){.deployment = c->deployment,
                                         .stable_id = c->stable_id,
                                         .roster = c->roster,
                                         .trust = cluster_trust(c)};
    if (exp_s > 0) {
        x->ticket = issuer_ticket(o, &x->key.peer, &c->stable_id, exp_s);
        mk_buf_put(&x->kept, x->ticket.p, x->ticket.n);
        x->ticket = mk_buf_bytes(&x->kept);
        x->component.tickets = &x->ticket;
        x->component.n_tickets = 1;
    }
    assert_int_equal(
        mk_client_open(x->env, x->net, &x->client, &x->component, x->memory, &x->report), 0);
    return x;
}

struct outsider *outsider_new(struct cluster *c, struct issuer *o, uint64_t exp_s)
{
    const uint8_t seed[32] = {9, 0x77};
    struct mk_key key;

    mk_key_from_seed(&key, seed);
    return outsider_with_key(c, &key, o, exp_s);
}

void outsider_free(struct outsider *x)
{
    mk_follow_close(x->follow);
    mk_client_close(x->client);
    mk_net_close(x->net);
    mk_reader_memory_free(x->memory);
    mk_buf_done(&x->kept);
    mk_free(x);
}

void outsider_call_cb(struct mk_call *call, int status, const struct mk_outcome *outcome,
                      const struct mk_fault *fault)
{
    struct outsider *x = mk_container_of(call, struct outsider, call);

    (void)outcome;
    x->ended = true;
    x->status = status;
    snprintf(x->text, sizeof x->text, "%s", fault != NULL ? fault->text : "");
    x->fault = fault != NULL ? *fault : (struct mk_fault){""};
}

bool outsider_has_ended(void *arg)
{
    return ((struct outsider *)arg)->ended;
}

static int finish(struct outsider *x)
{
    assert_true(world_run_until(x->c->w, outsider_has_ended, x, 30000));
    return x->status;
}

int outsider_execute(struct outsider *x, const char *command)
{
    x->ended = false;
    x->call = (struct mk_call){.cb = outsider_call_cb};
    assert_int_equal(mk_client_execute(x->client, &x->call, MK_BYTES(command, strlen(command)),
                                       MK_WANT_CERTIFIED, 8000),
                     0);
    return finish(x);
}

int outsider_query(struct outsider *x, const char *text)
{
    x->ended = false;
    x->call = (struct mk_call){.cb = outsider_call_cb};
    assert_int_equal(mk_client_query(x->client, &x->call, MK_BYTES(text, strlen(text)), true, 8000),
                     0);
    return finish(x);
}

static void on_snapshot(struct mk_follow *f, uint64_t index)
{
    (void)index;
    ((struct outsider *)mk_follow_owner(f))->snapshot = true;
}

static void on_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload, bool marker)
{
    (void)f;
    (void)index;
    (void)payload;
    (void)marker;
}

static void on_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    struct outsider *x = mk_follow_owner(f);

    x->failed = status;
    x->fault = *fault;
    snprintf(x->text, sizeof x->text, "%s", fault->text);
}

void outsider_follow(struct outsider *x)
{
    static const struct mk_follow_cbs cbs = {
        .commit = on_commit, .snapshot = on_snapshot, .failed = on_failed};
    const struct mk_surface_spec *s = &cluster_surfaces[CLUSTER_MAP];
    struct mk_follow_options o = {.surface = mk_surface_id(s, &x->c->stable_id),
                                  .kind = s->kind,
                                  .schema = mk_surface_schema(s),
                                  .from = mk_from_Snapshot};

    assert_int_equal(mk_follow_open(x->env, x->net, &x->follow, &x->component, x->memory, &o, &cbs,
                                    x, &x->report),
                     0);
}

bool outsider_has_snapshot(void *arg)
{
    return ((struct outsider *)arg)->snapshot;
}

bool outsider_has_failed(void *arg)
{
    return ((struct outsider *)arg)->failed != 0;
}
