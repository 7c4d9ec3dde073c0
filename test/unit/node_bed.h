/* node_bed.h - a one-member node that runs a small custom machine, and an integrator, on
 * loopback. */
#ifndef UNIT_NODE_BED_H
#define UNIT_NODE_BED_H

#include "node/network.h"
#include "unit.h"

#include <mosaik/feed.h>
#include <mosaik/loop.h>
#include <mosaik/map.h>
#include <mosaik/node.h>
#include <mosaik/stream.h>
#include <mosaik/ticket.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WAIT_MS 60000u

enum { BOARD_MAP, BOARD_LOG };
extern const struct mk_surface_spec bed_board_surfaces[];

extern const struct mk_machine_ops board_ops;

struct bed {
    struct mk_env *loop, *reader; /* the node's has a directory */
    struct mk_key key;
    struct mk_node *node;
    struct mk_network *net;
    struct mk_bond *bond;
    struct mk_arena arena;
    char dir[64], address[128];
};

int add_board(struct mk_node *n, const struct mk_machine_ops *ops, const struct mk_peer *peers,
              size_t n_peers, struct mk_fault *fault);
void open_node(struct bed *b);

/* An integrator that binds the board where it listens now. */
void open_net(struct bed *b);

int bed_up(void **state);
int remove_tree(const char *dir);
int bed_down(void **state);

/* The answer as a number; UINT64_MAX when it was refused with that rule. */
uint64_t put(struct bed *b, const char *command, const char *rule);

void holds(struct bed *b, size_t n_keys, const char *has);
bool has_six(void *last);
void stream_item(struct mk_consumer *c, uint64_t seq, struct mk_bytes item);

#define ON_A_NODE(f) cmocka_unit_test_setup_teardown(f, bed_up, bed_down)

#endif
