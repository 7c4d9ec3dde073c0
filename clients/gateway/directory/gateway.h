/* gateway.h - the state of one running gateway.
 *
 * Every layer keeps its state here. The types of higher layers are opaque, and daemon/lifecycle.c
 * sets the members through which a lower layer reaches a higher one. */
#ifndef DOOR_DIRECTORY_GATEWAY_H
#define DOOR_DIRECTORY_GATEWAY_H

#include "agent/life.h"
#include "credentials/credentials.h"
#include "gateway/data/catalog.h"
#include "gateway/data/folder.h"
#include "gateway/data/schema.h"
#include "gateway/directory/journal.h"
#include "gateway/directory/mandate.h"
#include "gateway/directory/workers.h"

#include <mosaik/world.h>

/** Marks a record or stored call whose idempotency key counts in all checkouts (past/convert.h). */
#define DOOR_SHARED_KEY "shared"

struct door_call;

/** A deployment that runs in this process. */
struct door_hosted {
    struct door_hosted *next;
    struct door_component *component;
    struct coa_organism_ids ids;
    struct mk_roster roster;
    struct mk_driver driver;
    struct mk_host *host;
};

/** The agent's folder, and its component, which runs in this process. */
struct door_home {
    const char *path, *mandate_path;
    struct door_component *component; /* NULL: a guest */
    struct door_component *shadow;    /* NULL before the first trial */
    struct compute_ask *workload;     /* of [life], or NULL */
    struct agent_life life;
    struct door_hosted *hosted;
    json_t *history; /* of deployments */
    struct mk_node *node;
    struct mk_network *reader; /* of the component, since a network cannot link to itself */
    struct mk_key reader_key;
    struct door_journal acts_file, purse_file;
    json_t *acts; /* the records that still matter, oldest first, by the hash of tool and `once` */
    size_t acts_unswept;     /* begun since the expired records were last removed */
    struct door_deeds deeds; /* the acts that count against the mandate */
    json_t *purse;
    uint64_t spoke_ms; /* the date of its last act on a stream of its own; or 0 */
};

/** What was last read from the files that may change while the gateway runs. */
struct door_upkeep {
    struct mk_timer timer;
    json_t *named_tickets; /* by path, in hex: the last that was read there */
    struct mk_id shown;    /* the hash of the tickets that the network shows */
    struct mk_id offered;  /* that of the mandate */
    json_t *tools;         /* the names of those that are offered, and the allowed calls */
    json_t *added;         /* the files of HOME/with by path: their hashes when they were read */
    json_t *troubles;      /* by path: why a file is not taken up */
    const char *rollback_path; /* the key of the trouble that is a rollback; may be NULL */
    uint64_t tools_version, surfaces_version; /* each grows when its list changes */
    unsigned surfaces;
};

/** What the calls of `take_task` share. */
struct door_claiming {
    uint64_t missed_ns; /* when a claim got no task; 0: the last one got one */
    uint64_t spread_ms; /* the longest random delay of a waiting call's query */
};

/** The attachment that a search is reading in pages. It is kept only in memory. */
struct door_searched {
    struct mk_id artifact; /* zero: none */
    struct mk_buf bytes;
};

struct door {
    struct mk_env *loop;
    struct mk_network *net;
    struct mk_key key;
    struct credentials_attest attest;
    struct door_catalog catalog;
    struct door_home home;
    struct door_upkeep upkeep;
    struct door_workers workers;
    struct door_member *member; /* NULL: it has joined no society */
    struct door_share *share;   /* NULL: a guest, or offline */
    const char *file;           /* the coalition's, as an absolute path */
    struct mk_id files;         /* the hash of what it and HOME say of who runs where */
    void (*log)(void *arg, const char *line); /* may be NULL */
    void *log_arg;
    struct door_broker *broker;             /* NULL: a guest, or the coalition has none */
    struct door_approvals *approvals;       /* NULL until they are needed */
    struct door_queue *queue;               /* NULL: a guest, or offline */
    struct door_member_list *member_list;   /* NULL until a call needs it */
    struct door_keys *keys;                 /* NULL until they are needed */
    struct door_board_state *board;         /* NULL until a call needs the board */
    struct door_watch *watches;             /* tools/watches.c */
    struct door_attempt *attempts;          /* calls/attempts.h */
    struct door_transactions *transactions; /* NULL until they are needed */
    struct door_scans *scans;               /* NULL until they are needed */
    struct door_claiming claiming;
    struct door_searched searched;
    struct door_copy_reading *copy_reading; /* NULL outside door_read_copies() */
    uint64_t copies_wanted_ns;              /* until when the owner's page needs whole copies */
    unsigned answers_kept;
    json_t *schema;
    json_t *counts; /* of calls, by their labels in Prometheus' text */
    uint64_t answered, busy_ms;
    uint64_t opened_ns;
    uint32_t timeout_ms; /* while a step runs, that of its call */
    struct mk_list calls;

    const struct door_tool *const *tools;  /* ends with NULL */
    const struct door_tool *program_tools; /* only for raw calls of an agent; ends with a zero */
    /** Is this client, as door_client_of() gave it, still connected? */
    bool (*is_connected)(const struct door_share *s, const json_t *client);
    /** Runs after each step of a call, and may answer it from the last copies. */
    void (*answer_offline)(struct door_call *c);
    /** Runs before each step of a call. False: the tool's step does not run. */
    bool (*before_step)(struct door_call *c);
    /** Runs once a call has a result, which it may replace. */
    void (*after_step)(struct door_call *c);
    /** Runs after each step of a call. False: its result must wait. */
    bool (*add_news)(struct door_call *c);
};

#endif
