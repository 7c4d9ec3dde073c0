/* parts.h - the data of a member's file store, and what its source files ask of each other.
 *
 * Each event changes its part and asks for a turn (store.c). Disk work is done in slices of
 * MK_FILE_PIECE_MAX bytes, and syncs run on the disk's thread. */
#ifndef GROUP_FILES_PARTS_H
#define GROUP_FILES_PARTS_H

#include "group/files/disk.h"
#include "group/files/files.h"
#include "group/files/wire.h"
#include "group/parts/parts.h"

/* A source of files is a bit: a place in `peers`, or this node's own disk. */
#define MK_FILE_LOCAL MK_FILE_PEERS_MAX
#define MK_FILE_SOURCES (MK_FILE_LOCAL + 1)
#define MK_FILE_BIT(source) (1ull << (source))

/** Each file is in one of these queues. Within a queue all wait equally long. */
enum mk_file_queue {
    MK_FILES_KEPT,    /* here, and named */
    MK_FILES_UNNAMED, /* on the disk, and to be deleted */
    MK_FILES_ADDED,   /* the same, but the state may be about to name it */
    MK_FILES_WANTED,  /* missing, like all that follow */
    MK_FILES_FETCHING,
    MK_FILES_RETRY,   /* a source was busy or went away */
    MK_FILES_NOWHERE, /* no source has it */
    MK_FILES_NO_ROOM, /* it could not be written */
    MK_FILE_QUEUES
};

struct mk_file_uploader {
    struct mk_file_uploader *next;
    struct mk_peer peer;
    uint32_t n_names;
};

/** A file that the state names, or that is on the disk. */
struct mk_file_entry {
    struct mk_table_node by_id;
    struct mk_list node;
    struct mk_file_id id;
    struct mk_file_uploader *uploaders;
    uint64_t lacking;  /* sources that did not have it when they were last asked */
    uint64_t since_ns; /* in its queue */
    uint32_t n_names, n_committed;
    uint8_t queue;
    bool present; /* durable, and not known to be damaged */
    bool on_disk; /* perhaps damaged */
    bool recheck; /* the next fetch also asks the sources that lack it */
};

/** A member, a standby, or a peer of the previous roster. */
struct mk_file_peer {
    struct mk_filestore *store;
    struct mk_peer peer;
    bool used;
    bool linked;              /* in the last turn */
    struct mk_conv *out, *in; /* Tell */
    uint64_t reopen_ns;       /* of `out` */
    uint32_t reopen_ms;
    uint64_t told;      /* the version of our summary that it has */
    uint64_t asked_ns;  /* when a fetch last waited for it */
    uint64_t waited_ns; /* for its files, less the time that those it gave were worth */
    bool has_summary;
    struct mk_file_summary summary; /* `exhausted` is lent from the next field */
    struct mk_peer exhausted[MK_FILE_PEERS_MAX];
};

struct mk_filestore {
    struct mk_group *g;
    struct mk_env *env;
    const struct mk_file_hooks *hooks;
    struct mk_group_watch watch;
    struct mk_net_watch links;
    struct mk_task task;
    struct mk_timer timer;
    uint64_t due_ns; /* of the next turn, while one runs */
    size_t spent;    /* since the timer last ended */
    char protocol[MK_NET_PROTO_MAX];
    struct mk_service outer, inner;
    struct mk_filestore_status logged;
    bool was_complete;
    bool has_caught_up; /* it has been complete while it was up to date */

    /* index.c */
    struct mk_trie seen[MK_SURFACES_MAX]; /* the maps as they were last read */
    struct mk_buf released;               /* of mk_named_file: still counted, but not in `seen` */
    struct mk_table table;
    struct mk_list queues[MK_FILE_QUEUES];
    struct mk_filestore_status counts;
    uint64_t n_lacking[MK_FILE_SOURCES]; /* of the missing committed files */
    struct mk_id committed;              /* their digest, present or not */
    uint64_t n_renames;                  /* how often the names have changed */
    struct mk_file_id last_damaged;

    /* writer.c */
    struct mk_list writers, partials;
    bool has_folder;
    int write_error, last_error; /* of the last write; of the last that failed */
    uint64_t write_error_ns;

    /* peers.c */
    struct mk_file_peer peers[MK_FILE_PEERS_MAX];
    struct mk_file_said {
        struct mk_id committed;
        uint64_t exhausted, n_renames;
        bool has_all, has_index;
    } said;
    uint64_t said_version;

    /* fetch.c */
    struct mk_list fetches;
    unsigned next_source;
    uint64_t counted_ns;          /* up to when the peers' waited_ns is counted */
    uint64_t recheck_ns, room_ns; /* no file leaves NOWHERE, or NO_ROOM, before */

    /* serve.c, receive.c, add.c */
    struct mk_list downloads, uploads, adds;

    /* upkeep.c */
    uint64_t sweep_ns, scrub_ns;
    struct mk_file_id scrubbed; /* the file that is being verified */
    uint64_t scrub_offset, pass_ns;
    uint64_t presence_ns; /* when the next files are opened, to see that they exist */
    bool in_round;
    struct mk_file_id next_in_round;
};

/* --- store.c ---------------------------------------------------------------------------------- */

void mk_filestore_wake(struct mk_filestore *s);
/** During a turn: asks for another at that time. A past time means the loop's next turn. */
void mk_filestore_due(struct mk_filestore *s, uint64_t at_ns);
#define MK_FILE_TURN_BYTES (1u << 20)
/** During a turn: may work be done that is worth reading so many bytes? If not, another turn
 * follows once the loop has served its other events. */
bool mk_filestore_spend(struct mk_filestore *s, size_t bytes);
/** The hello that this member sends; its tickets are lent from room. */
struct mk_file_hello mk_filestore_hello(const struct mk_filestore *s,
                                        struct mk_bytes room[MK_TICKETS_MAX],
                                        struct mk_file_request request);
/** Do the others compare their applied index with this member's? */
bool mk_filestore_tells_index(struct mk_filestore *s);
/** Has this member applied all that its committee is known to have committed? */
bool mk_filestore_is_current(struct mk_filestore *s);

/** report.c: as mk_filestore_status.complete. */
bool mk_filestore_is_complete(struct mk_filestore *s);

/* --- index.c ---------------------------------------------------------------------------------- */

int mk_file_index_open(struct mk_filestore *s);
void mk_file_index_close(struct mk_filestore *s);
/** Takes in what the state has changed. It may free entries and end their fetches. */
void mk_file_index_refresh(struct mk_filestore *s);
struct mk_file_entry *mk_file_find(const struct mk_filestore *s, const struct mk_file_id *id);
struct mk_file_entry *mk_file_first(const struct mk_filestore *s, enum mk_file_queue queue);
/** To the end of a queue. */
void mk_file_move(struct mk_filestore *s, struct mk_file_entry *f, enum mk_file_queue queue);
/** A missing file is fetched next, unless that is under way or the disk is full. */
void mk_file_hurry(struct mk_filestore *s, struct mk_file_entry *f);
void mk_file_set_lacking(struct mk_filestore *s, struct mk_file_entry *f, uint64_t lacking);
/** What that source lacked, it may have now. */
void mk_file_forget_lacking(struct mk_filestore *s, unsigned source);
bool mk_file_expects(const struct mk_file_entry *f,
                     const struct mk_peer *uploader); /* f: or NULL */
void mk_file_arrived(struct mk_filestore *s, const struct mk_file_id *id);
void mk_file_damaged(struct mk_filestore *s, struct mk_file_entry *f);
void mk_file_forget(struct mk_filestore *s, struct mk_file_entry *f); /* it was deleted */

/* --- writer.c --------------------------------------------------------------------------------- */

struct mk_file_writer;
struct mk_file_writer_cbs {
    /** First: `offset` bytes of an earlier attempt are kept, and the rest may be put. Later: all
     * whole blocks so far are durable. */
    void (*ready)(void *owner, uint64_t offset);
    /** The writer is gone. 0: the file is durable, which the index learns next. MK_ECORRUPT: the
     * content has another hash; MK_ENOSPACE, MK_EIO. Nothing is kept after an error. */
    void (*done)(void *owner, int status);
};
/** Begins or resumes what that peer sends. MK_EINUSE: another writer still has that name. */
int mk_file_writer_open(struct mk_filestore *s, struct mk_file_writer **ret,
                        const struct mk_file_id *id, const struct mk_peer *sender,
                        const struct mk_file_writer_cbs *cbs, void *owner);
/** Copies the next bytes. The caller limits how much it puts between two calls of `ready`. */
void mk_file_writer_put(struct mk_file_writer *w, struct mk_bytes bytes);
/** No callback follows, and what was written is kept for the next attempt. NULL is fine. */
void mk_file_writer_cancel(struct mk_file_writer *w);
bool mk_file_has_writer(const struct mk_filestore *s, const struct mk_file_id *id);
/** Notes the start of a file that lies on the disk. */
void mk_file_partial_add(struct mk_filestore *s, const struct mk_file_id *id,
                         const struct mk_peer *sender);
/** Deletes those that are of no use any more. */
void mk_file_partials_sweep(struct mk_filestore *s);
void mk_file_writers_close(struct mk_filestore *s);

/* --- peers.c ---------------------------------------------------------------------------------- */

void mk_file_peers_turn(struct mk_filestore *s);
void mk_file_peers_tell(struct mk_filestore *s); /* our summary, if it has changed */
void mk_file_peers_close(struct mk_filestore *s);
struct mk_file_peer *mk_file_peer_find(struct mk_filestore *s, const struct mk_peer *peer);
/** The link of a peer that answers pings; else NULL. */
struct mk_link *mk_file_peer_link(const struct mk_file_peer *p);
/** The sources that can be asked now. */
uint64_t mk_file_sources(const struct mk_filestore *s);
/** Has the group admitted that peer as a member or standby? */
bool mk_file_is_member(const struct mk_filestore *s, const struct mk_peer *peer);
void mk_file_peers_announce(struct mk_filestore *s, const struct mk_file_id *id);
unsigned mk_file_peers_accept(struct mk_filestore *s, struct mk_conv *c);

/* --- fetch.c ---------------------------------------------------------------------------------- */

void mk_file_fetches_turn(struct mk_filestore *s);
void mk_file_fetches_close(struct mk_filestore *s);
/** Ends the fetch of that file, if there is one. The caller moves the entry. */
void mk_file_fetch_stop(struct mk_filestore *s, const struct mk_file_entry *f);
/** That source may have the file now, whatever it is about to answer. MK_FILE_SOURCES: any peer. */
void mk_file_fetch_renew(struct mk_filestore *s, const struct mk_file_entry *f, unsigned source);
/** Does that source lack all the missing committed files, or has it withheld them too long? */
bool mk_file_is_exhausted(const struct mk_filestore *s, unsigned source);
/** Bytes that the fetch of that file has received; 0 without one. */
uint64_t mk_file_fetch_progress(const struct mk_filestore *s, const struct mk_file_entry *f);

/* --- clients.c, serve.c, receive.c ------------------------------------------------------------ */

/** The client of a conversation. */
struct mk_file_client {
    struct mk_list node;
    struct mk_filestore *store;
    struct mk_conv *conv;
    struct mk_bearer bearer;
    struct mk_arena mem;
    uint64_t active_ns;
};
/** Checks the ACL: 0, or the close code. */
unsigned mk_file_client_check(struct mk_filestore *s, struct mk_conv *c, const struct mk_bearer *b,
                              enum mk_scope scope, char detail[MK_REASON_MAX]);
/** Is there room in the list for another client of that peer? It may close an idle one for it. */
bool mk_file_clients_admit(struct mk_list *all, const struct mk_peer *peer,
                           void (*drop)(struct mk_file_client *c));
void mk_file_client_init(struct mk_file_client *c, struct mk_filestore *s, struct mk_conv *conv,
                         const struct mk_bearer *b);
/** Takes it off its list, and closes its conversation unless that is NULL. */
void mk_file_client_done(struct mk_file_client *c, unsigned close, const char *detail);
#define MK_FILE_CLIENT_IDLE_NS (60 * MK_S)

unsigned mk_file_serve_accept(struct mk_filestore *s, struct mk_conv *c, const struct mk_bearer *b,
                              const struct mk_file_get *get, char detail[MK_REASON_MAX]);
void mk_file_serve_turn(struct mk_filestore *s);
void mk_file_serve_close(struct mk_filestore *s);
unsigned mk_file_receive_accept(struct mk_filestore *s, struct mk_conv *c,
                                const struct mk_bearer *b, const struct mk_file_put *put,
                                char detail[MK_REASON_MAX]);
void mk_file_receive_turn(struct mk_filestore *s);
void mk_file_receive_close(struct mk_filestore *s);

/* --- add.c, upkeep.c -------------------------------------------------------------------------- */

void mk_file_adds_turn(struct mk_filestore *s);
void mk_file_adds_close(struct mk_filestore *s);
void mk_file_upkeep_open(struct mk_filestore *s);
void mk_file_upkeep_turn(struct mk_filestore *s);

#endif
