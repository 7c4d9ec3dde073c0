/* Owners who run the command of a removal, each against their own member. */
#include "cluster.h"
#include "group/group.h"
#include "group/parts/parts.h"
#include "group/recovery/forced.h"

#include <stdio.h>

#define AGAIN_MS 50u

static struct mk_removal_peers peers_of(const struct cluster *c, struct mk_peer *v, unsigned bits)
{
    size_t n = 0;

    for (unsigned i = 0; i < c->n; i++)
        if ((bits >> i & 1) != 0)
            v[n++] = c->peers[i];
    return (struct mk_removal_peers){v, n};
}

int cluster_owner_ask(struct cluster *c, struct cluster_owner *o, enum mk_removal_action action)
{
    struct mk_peer leaving[CLUSTER_MEMBERS_MAX], joining[CLUSTER_MEMBERS_MAX];
    struct mk_removal_request request = {c->deployment,
                                         (uint8_t)action,
                                         o->epoch != 0 ? o->epoch : UINT64_MAX,
                                         peers_of(c, leaving, o->leaving),
                                         peers_of(c, joining, o->joining),
                                         o->declines ? MK_ZERO_ID : o->order};
    struct mk_group *g = cluster_group(c, o->i);
    struct mk_removal_progress p;
    struct mk_signature signature;
    struct mk_arena arena = {0};
    struct mk_buf m = {0};
    int rv;

    if (g == NULL)
        return mk_fault(&o->note, MK_EUNREACHABLE, "it is down");
    mk_removal_request_message(&m, &request);
    mk_sign(&c->keys[o->i], mk_buf_bytes(&m), &signature);
    mk_buf_done(&m);
    rv = mk_group_remove(g, &p, &request, &signature, &arena, &o->note);
    if (rv == 0) {
        o->epoch = o->epoch != 0 ? o->epoch : p.roster.epoch;
        o->order = p.order;
        o->step = (enum mk_removal_step)p.step;
        mk_fault(&o->note, 0, "%.*s", (int)p.note.n, p.note.p);
    }
    mk_arena_done(&arena);
    return rv;
}

bool cluster_remove(struct cluster *c, unsigned owners, unsigned leaving, unsigned joining,
                    uint64_t ms)
{
    struct cluster_owner v[CLUSTER_MEMBERS_MAX];
    uint64_t end = world_time(c->w) + ms;

    for (unsigned i = 0; i < c->n; i++)
        v[i] = (struct cluster_owner){.i = i, .leaving = leaving, .joining = joining};
    while (owners != 0 && world_time(c->w) < end) {
        for (unsigned i = 0; i < c->n; i++)
            if ((owners >> i & 1) != 0 && cluster_owner_ask(c, &v[i], MK_REMOVAL_ASK) == 0 &&
                v[i].step == MK_REMOVAL_DONE)
                owners &= ~(1u << i);
        world_run(c->w, AGAIN_MS);
    }
    for (unsigned i = 0; i < c->n; i++)
        if ((owners >> i & 1) != 0)
            fprintf(stderr, "# the owner of member %u is told: %s\n", i, v[i].note.text);
    return owners == 0;
}
