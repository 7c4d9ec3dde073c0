/* client.h - a client that takes JSON requests and gives JSON events (README.md). */
#ifndef BROWSER_CLIENT_H
#define BROWSER_CLIENT_H

#include "browser/world.h"

#include <coalition/bind.h>
#include <internal/calls.h>

struct browser_component {
    struct coa_component declared;
    struct coa_calls calls;
    struct mk_surface_spec *surfaces;
    size_t n_surfaces;
    struct mk_bond *bond; /* NULL until it is first needed */
};

struct browser_client {
    struct browser_world world;
    struct mk_list requests;
    struct mk_timer tick;       /* makes turns while requests wait */
    uint64_t turned_ns;         /* when the last one was */
    uint64_t woke_ns, slept_ns; /* the end and length of the last long gap between two of them */
    struct mk_network *network; /* NULL: not connected, and the rest is empty */
    struct coa_coalition_file file;
    struct browser_component *components;
    size_t n_components;
    struct mk_arena arena;
};

/** c is all zero before. */
void browser_client_init(struct browser_client *c);
void browser_client_done(struct browser_client *c);
void browser_client_request(struct browser_client *c, struct mk_bytes json);
/** Returns the ms until the next turn is due; -1: none is. */
int32_t browser_client_turn(struct browser_client *c);

#endif
