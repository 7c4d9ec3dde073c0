/* files_bed.h - nodes whose state machine names files, clients that upload and fetch them, and
 * members that lie about them. */
#ifndef SIM_FILES_BED_H
#define SIM_FILES_BED_H

#include "world.h"

#include "group/files/parts.h"
#include "node/node.h"

#define FILES_NODES 5u
#define FILES_CLIENTS 3u /* the last one is not on the ACL's list */
#define FILES_PATIENCE_MS 60000ul

enum files_lie {
    FILES_HONEST,
    FILES_WRONG_BYTES,
    FILES_WRONG_START, /* and then it hangs up */
    FILES_SILENT,
    FILES_BUSY,
    FILES_CLAIMS_STORED,
};

struct files_member {
    struct files_bed *bed;
    unsigned i;
    struct mk_node *node; /* NULL while it is down */
    bool has_successor;   /* it also runs the deployment that inherits the state */
    enum files_lie lie;
    struct mk_service liar;
    unsigned n_lies;
};

struct files_client {
    struct mk_key key;
    struct mk_network *network;
    struct mk_bond *bond;
    struct mk_exec exec;
    struct mk_file_upload upload;
    struct mk_file_fetch fetch;
    struct mk_buf piece;
    bool done;
    int status;
    struct mk_fault fault;
};

struct files_options {
    unsigned members; /* the first nodes; the others are started by files_join() */
    bool closed;      /* only listed clients may write or read */
    bool encrypted, private_network;
    bool no_files; /* the machine has no file store */
    struct mk_trust trust;
};

struct files_bed {
    struct world *w;
    struct files_options options;
    struct mk_key keys[FILES_NODES], operator_;
    struct mk_peer peers[FILES_NODES], listed[FILES_CLIENTS - 1];
    char address[FILES_NODES][100];
    struct mk_str addresses[FILES_NODES];
    struct mk_acl_clause clauses[2];
    struct mk_acl_composition acl;
    struct files_member members[FILES_NODES];
    struct files_client clients[FILES_CLIENTS];
    unsigned deployment; /* that the calls below look at */
    struct mk_arena arena;
};

struct files_file {
    struct mk_file_id id;
    struct mk_bytes content;
};

/** The committee has a leader, and the clients are bound. */
struct files_bed *files_bed_new(uint64_t seed, struct files_options o);
void files_bed_free(struct files_bed *b);
/** Starts a node that is on no roster yet. */
void files_join(struct files_bed *b, unsigned member);
struct mk_group *files_group(struct files_bed *b, unsigned member);
struct mk_filestore *files_store(struct files_bed *b, unsigned member);
struct mk_filestore_status files_status(struct files_bed *b, unsigned member);
unsigned files_leader(struct files_bed *b); /* runs until there is one */
/** Until its next start, that member answers requests for files so. */
void files_make_liar(struct files_bed *b, unsigned member, enum files_lie lie);

/** Random content, lent from the bed. */
struct files_file files_make(struct files_bed *b, size_t size);
struct mk_file_path files_path(struct files_bed *b, const struct files_file *f);
uint64_t files_disk_used(struct files_bed *b, unsigned member);

enum files_step { FILES_EXPECT, FILES_COMMIT, FILES_REMOVE };
/** Commits a command on that client's entry for the file. */
void files_command(struct files_bed *b, unsigned client, enum files_step step,
                   const struct files_file *f);
void files_upload_start(struct files_bed *b, unsigned client, const struct files_file *f);
/** Runs until the client's request has ended, and returns its status. */
int files_await_client(struct files_bed *b, unsigned client);
int files_upload(struct files_bed *b, unsigned client, const struct files_file *f);
/** Expects, uploads and commits a new file. */
struct files_file files_attach(struct files_bed *b, size_t size);
/** On success the piece has been compared with the content. */
int files_fetch(struct files_bed *b, unsigned client, const struct files_file *f, size_t offset,
                size_t length);
/** Runs until those members (bits) have the file, and verifies their disks. */
void files_await_holders(struct files_bed *b, unsigned members, const struct files_file *f);

/** Asks the leader for a roster of those members (bits). */
int files_propose(struct files_bed *b, unsigned members, struct mk_fault *reterr);
/** Has that member settled on this roster within so long? */
bool files_await_roster(struct files_bed *b, unsigned member, unsigned members, uint64_t ms);
/** Carries the state to the next deployment, which the calls above then look at. */
void files_carry(struct files_bed *b);

#endif
