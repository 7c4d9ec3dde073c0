/* proposals_bed.h - whole nodes that exchange proposals in the simulated world.
 *
 *   n0 n1 n2   the members of two committees, under majority trust
 *   n3 n4      hosts that may join
 *   n5         a client, whose blocking calls run the world */
#ifndef SIM_PROPOSALS_BED_H
#define SIM_PROPOSALS_BED_H

#include "cluster.h"
#include "node/proposals/parts.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MEMBERS 3u
#define NODES 5u
#define CLIENT NODES
#define COMMITTEES 2u
#define PATIENCE_MS 120000u
#define NOTHING ((struct mk_bytes){0})

struct host {
    struct mk_node *node;
    struct mk_proposals *proposals;
};

struct scene {
    struct world *w;
    struct mk_key keys[NODES], operator_, stranger;
    struct mk_peer peers[MEMBERS];
    char texts[NODES][80];
    struct mk_str addresses[NODES];
    struct mk_proposal_committee committees[COMMITTEES];
    struct mk_network *net;
    struct mk_arena arena;
    uint64_t made; /* makes each proposal differ */
};

extern struct scene s;
extern const struct world_program host_program;

#define IN_A_SCENE(f) cmocka_unit_test_setup_teardown(f, scene_up, scene_down)

struct host *host_at(unsigned i);
int scene_up(void **state);
int scene_down(void **state);
uint64_t now_ms(void);
struct mk_proposals_client client(unsigned node, const struct mk_key *as);
struct mk_bytes bytes_of(size_t n, uint8_t seed);
struct mk_proposal_record proposal(const struct mk_key *by, struct mk_bytes content);
int hand(unsigned node, const struct mk_key *as, const struct mk_proposal_record *r,
         struct mk_bytes content, struct mk_bytes update);
int show(struct mk_proposal_view *ret, unsigned node, const struct mk_key *as,
         const struct mk_proposal_record *r);
struct mk_proposal_view view(unsigned node, const struct mk_proposal_record *r);
bool has(unsigned node, const struct mk_proposal_record *r);
/** The owner's decision, at its own node. Returns the record that was sent. */
struct mk_proposal_record decide(unsigned node, const struct mk_proposal_record *r, bool agrees);
void assert_content(unsigned node, const struct mk_proposal_record *r, struct mk_bytes want);
void update(struct mk_proposal_record *io, uint64_t number, struct mk_bytes content);
/** Sends a request as it is, without the client's own checks. Returns the node's error. */
int send_raw(unsigned node, const struct mk_proposal_request *request);
int offer_raw(unsigned node, struct mk_proposal_record r);

#endif
