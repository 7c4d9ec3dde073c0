/* vouching_bed.h - a committee, and clients that use the public calls for queries and read
 * transactions. One bed at a time.
 *
 * The machine is the toy (cluster.h) with an ordered map. It also has these commands:
 *   bump     adds one to "count 0", and sets the key "hot" to that count
 *   erase    erases the map's history
 * and these queries:
 *   where    answers bed.says[] of the member that runs it
 *   crash    ends the process for good
 *   slow     answers after three seconds
 *   hang     runs until its deadline */
#ifndef SIM_VOUCHING_BED_H
#define SIM_VOUCHING_BED_H

#include "toy.h"

#include "group/group_int.h"

#include <mosaik/cause.h>
#include <mosaik/read_transaction.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define BED_MS 15000u  /* the timeout of a call */
#define BED_NODE 30u   /* of the first client */
#define BED_CLIENTS 3u /* the last one writes */
#define BED_WRITERS 8u /* commands in flight */
#define TEXT(s) mk_str_bytes(mk_str_of(s))

struct bed_client {
    struct mk_key key;
    struct mk_network *network;
    struct mk_bond *bond;
};

extern struct bed {
    struct cluster *c;
    struct world *w;
    bool is_paced; /* the queries count as an author's; set it before bed_open() */
    const char *says[CLUSTER_MEMBERS_MAX];
    unsigned runs; /* of the last three */
    struct mk_reference reference;
    char texts[CLUSTER_MEMBERS_MAX][96];
    struct mk_str addresses[CLUSTER_MEMBERS_MAX];
    struct bed_client clients[BED_CLIENTS];
    struct mk_exec writers[BED_WRITERS];
    bool is_writing;
    uint64_t acknowledged; /* bumps */
    struct mk_arena arena;
    struct mk_fault fault; /* of the last call */
} bed;

extern struct mk_surface_spec bed_map;

/** The committee runs, and "a" is "1". */
void bed_open(struct cluster_options o);
/** Also a teardown for cmocka. */
int bed_close(void **state);
/** Of the ith client, which is opened if it is not. */
struct mk_bond *bed_bond(unsigned i);
/** It must be acknowledged. */
void bed_write(const char *format, ...) __attribute__((format(printf, 1, 2)));
/** Sends "bump" without a pause, from now on. */
void bed_keep_writing(void);
/** By the first client. */
int bed_ask(struct mk_query_result *ret, const char *query, enum mk_query_mode mode,
            bool with_proof);
uint64_t bed_number(struct mk_bytes digits);
bool bed_anybody_warns(const char *part);

#define BED_TEST(f) cmocka_unit_test_teardown(f, bed_close)
#define assert_succeeds(call)                          \
    do {                                               \
        if ((call) != 0)                               \
            fail_msg("%s: %s", #call, bed.fault.text); \
    } while (0)

#endif
