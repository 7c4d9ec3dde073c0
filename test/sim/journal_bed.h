/* journal_bed.h - nodes that keep journals, and clients that record what they send. One bed at a
 * time. Hosts 0 to 3 are the first roster, and the last one is a spare. */
#ifndef SIM_JOURNAL_BED_H
#define SIM_JOURNAL_BED_H

#include "world.h"

#include "group/group_int.h"
#include "node/journal/keeper.h"

#include <internal/retry.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define BED_HOSTS 5u
#define BED_ALL_HOSTS 0x1fu
#define BED_CLIENTS 3u /* the first two write and may read; no host names the last */
#define BED_WRITERS 4u
#define BED_KEYS 6u
#define BED_COMMANDS_MAX 4096u
#define BED_FIRST_CLIENT 10u /* its node */
#define BED_COPY 20u         /* the node on which folders are read */
#define BED_SET_TIMER 4u     /* a command's first byte; the timer changes each surface once */
#define BED_BURST 5u         /* with the key 0, it makes more commits than an outcome names */
#define BED_MS 120000u

enum bed_surface { BED_LEFT, BED_RIGHT, BED_STREAM, BED_SURFACES };

struct bed_options {
    uint64_t seed;
    bool majority;
    /** The machine of collections, with transactions and leases, and without the stream. Otherwise
     * one that has a timer and a second revision. */
    bool collections;
    unsigned keepers;          /* bits: the hosts that keep a journal, from their next start on */
    unsigned snapshot_entries; /* 0: the default */
    uint16_t protocol;         /* the newest that the hosts know; 0: this build's */
    struct mk_machine *(*machine)(void); /* in the place of either; may be NULL */
    bool is_public;                      /* the hosts serve their journals to every client */
    bool has_operator;                   /* the committee obeys bed.operator_ */
};

struct bed_command {
    const struct mk_peer *sender;
    struct mk_bytes bytes, answer;
    enum { BED_UNKNOWN, BED_ACCEPTED, BED_REFUSED } result;
};

struct bed_client {
    struct mk_key key;
    struct mk_network *network;
    struct mk_bond *bond;
};

struct bed_writer {
    struct mk_exec exec;
    struct mk_retry retry;
    struct mk_timer timer;
    struct bed_client *client;
    struct bed_command *command; /* NULL: it is idle */
    bool grants;
    uint64_t lease;
};

extern struct bed {
    struct bed_options o;
    struct world *w;
    struct mk_key keys[BED_HOSTS], operator_;
    struct mk_peer peers[BED_HOSTS], successors[BED_HOSTS];
    struct mk_str addresses[BED_HOSTS];
    struct mk_node *nodes[BED_HOSTS]; /* NULL while it is down */
    struct mk_reference references[2];
    unsigned rule;       /* enum mk_trust_rule, of the newest roster */
    unsigned members;    /* bits */
    unsigned deployment; /* the newest that is released */
    unsigned revision;   /* that a host knows from its next start on */
    unsigned n_surfaces;
    struct bed_client clients[BED_CLIENTS];
    struct bed_writer writers[BED_WRITERS];
    struct bed_command commands[BED_COMMANDS_MAX];
    size_t n_commands, n_wanted, n_retries;
    struct mk_arena arena;
    struct mk_fault fault; /* of the last call */
} bed;

extern const struct mk_surface_spec bed_surfaces[BED_SURFACES];

void bed_open(struct bed_options o);
/** That client connects again, with the operator's key. */
void bed_become_operator(unsigned client);
/** Also a teardown for cmocka. */
int bed_close(void **state);
/** Of the newest deployment. NULL: that host is down. */
struct mk_group *bed_group(unsigned host);
struct mk_bytes bed_key(unsigned key);

/** The writers send so many more commands, and retry each until they know its outcome. */
void bed_send(size_t n);
void bed_await_outcomes(void);
/** Both. */
void bed_write(size_t n);
/** Runs until the committee has that roster and that trust. */
void bed_change_roster(unsigned members, enum mk_trust_rule rule);
/** Runs until the members have carried the state to the second deployment. */
void bed_rotate(void);

/** All pages of one reader. */
struct bed_history {
    int status;
    struct mk_journal_record *v;
    size_t n;
    uint64_t missing, behind;
    bool is_complete;
    struct mk_fault warning;
};
/** Appends copies of its records to a list of struct mk_journal_record. */
void bed_keep_page(struct mk_buf *out, const struct mk_journal_page *page);
/** Reads to the end, with pages of at most `limit` records, and closes the reader. */
struct bed_history bed_drain(struct mk_journal_reader *r, uint32_t limit);
/** By the first client; the bed fills in `surfaces`. */
struct mk_journal_reader *bed_reader(struct mk_journal_request request);
struct bed_history bed_read(struct mk_journal_request request);
/** Replaces the disk of BED_COPY by a copy of that host's, or by an empty one for BED_HOSTS. */
struct mk_env *bed_copy_disk(unsigned host);
/** From the disk of BED_COPY, with that deployment's file. */
struct bed_history bed_read_copy(unsigned file, struct mk_journal_request request);
/** Do they have the same cursor, command, outcome and changes? */
bool bed_records_equal(const struct mk_journal_record *a, const struct mk_journal_record *b);
bool bed_histories_equal(const struct bed_history *a, const struct bed_history *b);

#define BED_TEST(f) cmocka_unit_test_teardown(f, bed_close)
#define bed_assert(condition)                                                          \
    do {                                                                               \
        if (!(condition))                                                              \
            fail_msg("seed %llu: %s (%s)", (unsigned long long)bed.o.seed, #condition, \
                     bed.fault.text);                                                  \
    } while (0)

#endif
