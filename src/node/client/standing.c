/* standing.c - following the organisms that clauses name (mosaik/standing.h).
 *
 * A bond and two maps per organism are opened when a clause first asks. Until the map is there the
 * answer is "not at hand yet", and the judgement is put off; when the organism cannot be reached,
 * members that were certified before still count until their cards end. A map that ended (all
 * members refused us, a ticket was out of date) holds nothing any more, and is reopened with the
 * next question, every AGAIN_NS at most. */
#include "env/env.h"
#include "node/network.h"

#include <internal/standing.h>
#include <mosaik/map.h>
#include <mosaik/standing.h>
#include <stdio.h>

#define ORGANISMS_MAX 64u
#define AGAIN_NS (5000 * MK_MS)

struct cards {
    struct mk_map *map; /* NULL: nobody asked */
    bool ended, retired;
    uint64_t opened_ns;
    char why[MK_REASON_MAX];
};

struct organism {
    struct mk_id stable_id;
    struct mk_bond *bond;
    struct cards cards[2]; /* by enum mk_card */
};

struct mk_standings {
    struct mk_standing standing;
    struct organism v[ORGANISMS_MAX];
    unsigned n;
    struct standing_substitute {
        struct mk_peer peer, other;
    } substitutes[MK_SUBSTITUTES_MAX];
    unsigned n_substitutes;
};

static struct organism *standing_find(struct mk_standings *s, const struct mk_id *stable_id)
{
    for (unsigned i = 0; i < s->n; i++)
        if (mk_id_eq(&s->v[i].stable_id, stable_id))
            return &s->v[i];
    return NULL;
}

static void standing_on_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct cards *c = mk_map_owner(m);

    c->ended = true;
    c->retired = status == MK_ERETIRED;
    snprintf(c->why, sizeof c->why, ": %.200s", fault != NULL ? fault->text : mk_strerror(status));
}

static void standing_follow(struct cards *c, struct mk_bond *bond, enum mk_card kind, uint64_t now)
{
    static const struct mk_map_cbs cbs = {.ended = standing_on_ended};
    const struct mk_surface_spec *spec =
        kind == MK_CARD_SCORE ? &mk_scores_spec : &mk_settlements_spec;

    if (c->map != NULL && (!c->ended || now < c->opened_ns + AGAIN_NS))
        return;
    mk_map_close(c->map);
    c->ended = false;
    c->opened_ns = now;
    mk_map_open(bond, &c->map, spec, &cbs, c);
}

static int standing_card(struct mk_standing *base, const struct mk_id *stable_id, enum mk_card kind,
                         const struct mk_peer *peer, struct mk_bytes *ret, struct mk_fault *reterr)
{
    struct mk_standings *s = mk_container_of(base, struct mk_standings, standing);
    struct organism *o = standing_find(s, stable_id);
    struct cards *c;
    int rv;

    if (o == NULL)
        return mk_fault(reterr, MK_EREFUSED, "the organism %.16s is not followed by this node",
                        MK_HEX(stable_id));
    c = &o->cards[kind];
    standing_follow(c, o->bond, kind, mk_now(o->bond->network->env));
    if (!mk_map_synced(c->map) && c->retired)
        return mk_fault(reterr, MK_EREFUSED, "%.*s is retired, so its cards no longer count",
                        (int)o->bond->reference.label.n, o->bond->reference.label.p);
    if (!mk_map_synced(c->map))
        return mk_fault(reterr, MK_EUNREACHABLE, "nothing that %.*s certified has arrived yet%s",
                        (int)o->bond->reference.label.n, o->bond->reference.label.p, c->why);
    rv = mk_map_read(c->map, MK_BYTES(peer->b, sizeof peer->b), ret);
    for (unsigned i = 0; rv == MK_ENOTFOUND && kind == MK_CARD_SCORE && i < s->n_substitutes; i++) {
        if (!mk_peer_eq(peer, &s->substitutes[i].peer))
            continue;
        peer = &s->substitutes[i].other;
        rv = mk_map_read(c->map, MK_BYTES(peer->b, sizeof peer->b), ret);
    }
    return rv;
}

void mk_network_substitute_score(struct mk_network *n, const struct mk_peer *peer,
                                 const struct mk_peer *other)
{
    struct mk_standings *s = n->standings;

    MK_ASSERT(s->n_substitutes < MK_SUBSTITUTES_MAX);
    s->substitutes[s->n_substitutes++] = (struct standing_substitute){*peer, *other};
}

struct mk_standings *mk_standings_new(void)
{
    struct mk_standings *s = mk_alloc(sizeof *s);

    s->standing.card = standing_card;
    return s;
}

int mk_network_follow(struct mk_network *n, const struct mk_reference *organism,
                      struct mk_fault *reterr)
{
    struct mk_standings *s = n->standings;
    struct organism *o = &s->v[s->n];
    int rv;

    if (standing_find(s, &organism->stable_id) != NULL)
        return 0;
    if (s->n == ORGANISMS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "more than %u organisms are to be followed",
                        ORGANISMS_MAX);
    rv = mk_bond_open(n, &o->bond, organism, reterr);
    if (rv != 0)
        return rv;
    o->stable_id = organism->stable_id;
    s->n++;
    return 0;
}

void mk_network_add_evaluator(struct mk_network *n, struct mk_evaluator *e)
{
    e->next = n->standings->standing.evaluators;
    n->standings->standing.evaluators = e;
}

struct mk_standing *mk_standings_standing(struct mk_standings *s)
{
    return &s->standing;
}

struct mk_standing *mk_network_standing(struct mk_network *n)
{
    return &n->standings->standing;
}

void mk_standings_free(struct mk_standings *s)
{
    if (s == NULL)
        return;
    for (unsigned i = 0; i < s->n; i++) {
        mk_map_close(s->v[i].cards[0].map);
        mk_map_close(s->v[i].cards[1].map);
        mk_bond_close(s->v[i].bond);
    }
    for (struct mk_evaluator *e = s->standing.evaluators, *next; e != NULL; e = next) {
        next = e->next;
        e->free(e);
    }
    mk_free(s);
}
