/* history_clients.h - what history_clients.c and history_transaction.c share. */
#ifndef TEST_LIVE_HISTORY_CLIENTS_H
#define TEST_LIVE_HISTORY_CLIENTS_H

#include "registers.h"
#include "sim/prng.h"

#include <mosaik/map.h>
#include <mosaik/read_transaction.h>

#define CLIENTS_MAX 32u
#define PATIENCE_MS 3000u
/* An operation stays within keys 0 to 3, or 4 to 7, and so on: a checker can take the groups apart.
 */
#define GROUP_KEYS 4u

enum kind { KIND_GET, KIND_PUT, KIND_QUERY, KIND_TRANSACTION };

struct operation {
    enum kind kind;
    unsigned n;
    uint8_t keys[GROUP_KEYS + 1];
    uint64_t values[GROUP_KEYS + 1]; /* written, or read so far; 0: the key is absent */
};

struct transaction {
    struct mk_read_beginning beginning;
    struct mk_key_reading lookup;
    struct mk_range_reading range;
    struct mk_read_transaction *open;
    unsigned at,
        range_at;    /* among the operation's keys: the next, and the first of the range's two */
    uint64_t due_ms; /* of the next read; 0: it does not pause */
};

struct client {
    struct mk_exec x;
    struct mk_querying querying;
    struct transaction transaction;
    struct mk_network *net;
    struct mk_bond *bond;
    struct mk_map *maps[2];
    struct recorder *all;
    struct operation op;
    unsigned process;
    uint64_t next_ms;              /* no operation before it */
    uint64_t version, deadline_ms; /* of the copy that it awaits */
    bool busy, reads, verifies, awaits_copy;
};

struct recorder {
    struct client v[CLIENTS_MAX];
    const struct mk_surface_spec *surfaces;
    unsigned n, n_surfaces, keys, next_process;
    uint64_t pause_ms, values, answered;
    bool leases, registers;
    struct prng prng;
    struct mk_env *loop;
};

uint64_t history_now_ms(void);
/** Ends the program: the library has done what no fault explains. */
_Noreturn void history_abort(const char *why);
/** Writes a line about the client's operation. */
void history_record(const struct client *x, const char *type);
/** Sets n of the operation's values, from the one at `first` on. */
void history_take_values(struct client *x, unsigned first, unsigned n, struct mk_bytes pc);
/** Records the end of the client's operation. */
void history_finish(struct client *x, int status);

/** Sets the keys of a transaction that reads the group of that key. */
void history_plan_transaction(struct client *x, uint8_t key);
/** As mk_read_begin(). */
int history_begin_transaction(struct client *x);
/** Begins the next read, if that is due. */
void history_continue_transaction(struct client *x);

#endif
