/* floor.c - see floor.h.
 *
 * A key earns a card by certifying the agent's statements, and the floor lets only a key with a
 * card make one. So until a successor has its own card, it is judged by that of the agent's earlier
 * key, which HOME/arrival.json names. A reputation gives both keys the score of the agent. This
 * applies only at the agent's own node. */
#include "gateway/directory/floor.h"
#include "gateway/directory/home.h"

#include <internal/standing.h>
#include <mosaik/standing.h>

void door_floor_follow(struct door *d)
{
    const struct mk_acl_composition *acl;

    if (d->home.node == NULL)
        return;
    acl = &d->home.component->organism->config.acl;
    for (size_t i = 0; i < acl->clauses.n; i++) {
        const struct mk_acl_clause *c = &acl->clauses.v[i];
        const struct door_component *named = NULL;

        if (c->tag == mk_acl_clause_ReputationFloor)
            named = door_component_of(&d->catalog, &c->u.reputation_floor.organism);
        else if (c->tag == mk_acl_clause_MarketSettlement)
            named = door_component_of(&d->catalog, &c->u.market_settlement.organism);
        if (named != NULL) /* if this fails, the clause refuses and says so */
            mk_network_follow(d->net, &named->reference, NULL);
    }
}

void door_floor_open(struct door *d)
{
    struct mk_bytes text = {0};
    struct mk_peer peer;
    json_t *arrival;

    if (d->home.node == NULL)
        return;
    /* Only an agent that has moved has this file. */
    (void)door_read_file(d, &text, door_home_file(d, "arrival.json"), NULL);
    arrival = text.n > 0 ? door_parse(text) : NULL;
    mk_network_substitute_score(d->net, &d->home.reader_key.peer, &d->key.peer);
    if (mk_peer_unhex(&peer, web_get_str(arrival, "reader")) == 0) /* its predecessor's */
        mk_network_substitute_score(d->net, &peer, &d->key.peer);
    if (mk_peer_unhex(&peer, web_get_str(arrival, "scored_key")) == 0)
        mk_network_substitute_score(d->net, &d->key.peer, &peer);
    json_decref(arrival);
    door_floor_follow(d);
}
