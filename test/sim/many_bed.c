/* many_bed.c - see many_bed.h. */
#include "many_bed.h"

#include "store/store.h"

static void open_group(struct shop *s, unsigned k)
{
    static const struct mk_acl_composition open_acl;
    struct many *m = s->m;
    struct mk_roster roster = {.deployment = m->deployments[k], .epoch = 1};
    struct mk_group_options o = {
        .deployment = m->deployments[k],
        .stable_id = m->deployments[k],
        .roster = &roster,
        .key = &m->keys[s->i],
        .machine = toy_new(),
        .acl = &open_acl,
        .found = true,
        .snapshot_entries = m->snapshot_entries,
        .gathers = true,
    };
    struct mk_fault f = {{0}};

    roster.peers = (struct mk_peers){m->peers, NODES};
    if (mk_group_open(s->env, s->net, s->store, &s->groups[k], &o, &f) != 0)
        fail_msg("group %u of process %u: %s", k, s->i, f.text);
}

static void *shop_boot(struct mk_env *e, unsigned node, void *arg)
{
    struct boot *b = arg;
    struct shop *s = mk_alloc(sizeof *s);
    struct mk_fault f = {{0}};
    char address[32];

    (void)node;
    s->m = b->m;
    s->i = b->i;
    s->env = e;
    s->groups = mk_alloc(s->m->n * sizeof(struct mk_group *));
    mk_env_vouch(e, &s->m->peers[s->i]);
    snprintf(address, sizeof address, "n%u:7000", s->i);
    if (mk_store_open(e, &s->store, &(struct mk_store_options){0}, &f) != 0 ||
        mk_net_open(
            e, &s->net,
            &(struct mk_net_options){&s->m->keys[s->i], MK_UNIVERSE, /* vouched= */ true}) != 0 ||
        mk_net_listen(s->net, address, &f) != 0)
        fail_msg("process %u: %s", s->i, f.text);
    for (unsigned k = 0; k < s->m->n; k++)
        open_group(s, k);
    for (unsigned i = 0; i < NODES; i++) {
        snprintf(address, sizeof address, "n%u:7000", i);
        if (i != s->i)
            mk_net_dial(s->net, &s->dials[i], &s->m->peers[i], address);
    }
    return s;
}

static void shop_destroy(void *state)
{
    struct shop *s = state;

    for (unsigned k = 0; k < s->m->n; k++)
        mk_group_close(s->groups[k]);
    for (unsigned i = 0; i < NODES; i++)
        if (s->dials[i].impl != NULL)
            mk_net_undial(&s->dials[i]);
    mk_net_close(s->net);
    mk_store_close(s->store, NULL, NULL);
    mk_free(s->groups);
    mk_free(s);
}

static const struct world_program shop_program = {shop_boot, shop_destroy};

static int key_cmp(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

struct many *many_new(uint64_t seed, unsigned n, uint64_t snapshot_entries)
{
    struct many *m = mk_alloc(sizeof *m);

    m->n = n;
    m->snapshot_entries = snapshot_entries;
    m->deployments = mk_alloc(n * sizeof *m->deployments);
    for (unsigned i = 0; i < NODES; i++) {
        uint8_t bytes[32] = "one of many";

        bytes[16] = (uint8_t)i;
        mk_key_from_seed(&m->keys[i], bytes);
    }
    qsort(m->keys, NODES, sizeof m->keys[0], key_cmp);
    for (unsigned i = 0; i < NODES; i++)
        m->peers[i] = m->keys[i].peer;
    for (unsigned k = 0; k < n; k++) {
        char text[32];

        snprintf(text, sizeof text, "group %u", k);
        m->deployments[k] = mk_id_of_text(mk_str_of(text));
    }
    m->w = world_new(seed);
    for (unsigned i = 0; i < NODES; i++) {
        m->boots[i] = (struct boot){m, i};
        world_boot(m->w, i, &shop_program, &m->boots[i]);
    }
    return m;
}

void many_free(struct many *m)
{
    world_free(m->w);
    mk_free(m->deployments);
    mk_free(m);
}

struct shop *shop_of(struct many *m, unsigned i)
{
    return world_is_up(m->w, i) ? world_state(m->w, i) : NULL;
}

/* --- looking ------------------------------------------------------------------------------ */

static unsigned up(struct many *m)
{
    unsigned n = 0;

    for (unsigned i = 0; i < NODES; i++)
        n += world_is_up(m->w, i);
    return n;
}

int leader_of(struct many *m, unsigned k)
{
    struct mk_group_status s;
    uint64_t term = 0;
    int leader = -1;

    for (unsigned i = 0; i < NODES; i++) {
        if (shop_of(m, i) == NULL)
            continue;
        mk_group_glance(shop_of(m, i)->groups[k], &s);
        if (s.state == MK_GROUP_LEADING && s.term > term) {
            term = s.term;
            leader = (int)i;
        }
    }
    return leader;
}

unsigned quiet_ones(struct many *m)
{
    struct mk_group_status s;
    unsigned n = 0;

    for (unsigned i = 0; i < NODES; i++)
        for (unsigned k = 0; k < m->n && shop_of(m, i) != NULL; k++) {
            mk_group_glance(shop_of(m, i)->groups[k], &s);
            n += s.quiet;
        }
    return n;
}

/* Looked at every 20 ms of the world, since looking at thousands costs more than an event. */
bool until(struct many *m, bool (*cond)(struct many *m), uint64_t ms)
{
    for (uint64_t end = world_time(m->w) + ms; world_time(m->w) < end; world_run(m->w, 20))
        if (cond(m))
            return true;
    return cond(m);
}

bool all_quiet(struct many *m)
{
    return quiet_ones(m) == up(m) * m->n;
}

bool all_led(struct many *m)
{
    for (unsigned k = 0; k < m->n; k++)
        if (leader_of(m, k) < 0)
            return false;
    return true;
}

bool all_equal(struct many *m)
{
    struct mk_group_status a, b;

    for (unsigned k = 0; k < m->n; k++) {
        mk_group_glance(shop_of(m, 0)->groups[k], &a);
        for (unsigned i = 1; i < NODES; i++) {
            mk_group_glance(shop_of(m, i)->groups[k], &b);
            if (a.applied != b.applied || a.term != b.term)
                return false;
        }
    }
    return true;
}

uint64_t term_of(struct many *m, unsigned k)
{
    struct mk_group_status s;

    mk_group_glance(shop_of(m, (unsigned)leader_of(m, k))->groups[k], &s);
    return s.term;
}

/* --- asking -------------------------------------------------------------------------------- */

static void asked_cb(struct mk_submit *s, int status, const struct mk_outcome *o)
{
    struct asked *a = mk_container_of(s, struct asked, submit);

    (void)o;
    *a->answered += status == 0;
}

void ask(struct many *m, unsigned node, unsigned k, struct asked *a, const char *command)
{
    a->submit.cb = asked_cb;
    assert_int_equal(mk_group_submit(shop_of(m, node)->groups[k], &a->submit, ++m->session, 1,
                                     MK_BYTES(command, strlen(command))),
                     0);
}

void all_answer(struct many *m, uint64_t ms)
{
    struct asked *a = mk_alloc(m->n * sizeof *a);
    unsigned answered = 0;

    for (unsigned k = 0; k < m->n; k++) {
        a[k].answered = &answered;
        ask(m, world_is_up(m->w, 0) ? 0 : 1, k, &a[k], "set key value");
    }
    for (uint64_t end = world_time(m->w) + ms; answered < m->n && world_time(m->w) < end;)
        world_run(m->w, 5);
    assert_int_equal(answered, m->n);
    mk_free(a);
}

struct many *quiet(uint64_t seed, unsigned n)
{
    struct many *m = many_new(seed, n, 0);

    assert_true(until(m, all_led, 20000));
    assert_true(until(m, all_quiet, 20000));
    return m;
}
