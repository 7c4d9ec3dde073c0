/* driver_int.h - what the files of Simplex's driver share. Their prefix is mk_sx_.
 *
 *   inputs --> queues.c --payload--> instance.c (the core) --finalized--> blocks.c --> log.c
 *                                        |                                              |
 *                                        +--votes, certificates--> journal.c <--entries-+
 */
#ifndef GROUP_SIMPLEX_DRIVER_INT_H
#define GROUP_SIMPLEX_DRIVER_INT_H

#include "collections/seal.h"
#include "group/certificates/signers.h"
#include "group/simplex/driver.h"
#include "group/simplex/formats.h"
#include "simplex/simplex.h"

#include <internal/duties.h>

#define MK_SX_WEIGHT_MAX 1024u /* commands and other inputs of a block */
/* A queue that has reached either limit takes no more. */
#define MK_SX_QUEUE_BYTES ((size_t)4 << 20)
#define MK_SX_QUEUE_INPUTS 4096u
_Static_assert(MK_MEMBERS_MAX <= 32, "a set of slots is a uint32_t");
#define MK_SX_POLL_NS (100 * MK_MS) /* for a condition whose end causes no event */

struct mk_sx_turns {
    uint64_t total, missed, missed_ns;
    uint32_t recent; /* a set bit for each missed one; the newest is the lowest */
    unsigned n_recent;
};

/** The run of the protocol that orders one epoch. */
struct mk_sx_instance {
    struct mk_sx *x;
    struct mk_id origin, id;          /* of its votes; a recovery changes both */
    struct mk_id first_origin, chain; /* those two without recoveries; blocks name `chain` */
    struct mk_roster roster;
    struct mk_peer peers[MK_ROSTER_MAX];
    struct mk_trust trust;
    bool has_forked;
    struct mk_simplex_ref tip; /* its last block in the log */
    uint64_t end;              /* the index of the Changed that has ended it; 0: none has */
    struct mk_simplex *core;   /* NULL until its first turn */
    struct mk_sx_turns turns[MK_ROSTER_MAX]; /* by place */
};

struct mk_sx_entry {
    enum mk_sx_stored type;
    struct mk_blob *blob;
    uint64_t epoch, view;  /* of the last header up to here; zeros if that is not kept */
    uint64_t bytes, marks; /* running sums of the entries' sizes, and of their marks */
    /* Slots as bits: whose queues held it, and who proposed it. Zeros where that is not known. */
    uint32_t senders, leader;
    struct mk_id input; /* the hash of an input without its frame byte */
    struct mk_id log;   /* the hash of the log up to here; only after the snapshot */
};

struct mk_sx_queue {
    struct mk_list inputs;
    struct mk_table by_hash;
    size_t n, bytes;
};

/** The turns that a member has missed in a row. */
struct mk_sx_misses {
    uint64_t n, first_ns, last_ns;
};

/** How a member keeps up (conduct.c). */
struct mk_sx_conduct {
    uint64_t voted, voted_ns;    /* the view of its last vote, and when that came */
    uint64_t awaited, ended_ns;  /* a view without its vote, and when that was finalized; 0: none */
    struct mk_lateness lateness; /* of its votes */
    uint64_t stored, linked_at;  /* its last claim; this member's last entry when it linked */
};

/** See mk_host_expect(). */
struct mk_sx_duty {
    uint64_t step, within_ms, since_ns;
    uint64_t holders; /* of the role, who have left this step undone */
};

struct mk_sx_account {
    uint64_t paid_ns, over_ns; /* when it will be paid off, and be within its limit again */
    uint64_t bytes;            /* charged since it was last paid off */
};

/** See shares.c. It outlasts the member's conversations. */
struct mk_sx_share {
    struct mk_peer peer;
    struct mk_sx_account relayed, led, link, fetched;
    uint64_t next_ns; /* before which its inputs enter no block */
};

/** What is kept for a member's slot while its conversation lasts. */
struct mk_sx_peer {
    struct mk_sx_queue queue;
    struct mk_sx_role role, told_role;
    struct mk_sx_misses misses;
    struct mk_sx_conduct conduct;
    uint64_t stored, told_stored; /* its last durable entry, and what it knows of ours */
    struct mk_sx_report report;
    bool has_reported;
    struct mk_sx_wish wish;
    bool lacks_report, lacks_wish;    /* the present ones of this member */
    uint64_t relayed;                 /* the number of the last own input that it was sent */
    bool no_waiters, told_no_waiters; /* for certificates: there, and here */
    bool needs_repair;                /* it may have missed messages of the core */
    uint64_t asks;                    /* its round of reads that is not answered yet; 0: none */
    struct mk_sx_highest highest;     /* its last answer */
    struct mk_buf offer;              /* pc(AnchoredSnapshot), until it is tried */
    uint64_t snapshot_size;           /* that it has claimed */
    uint64_t sync_ns, told_sync_ns;   /* of its disk, and what it knows of ours */
};

struct mk_sx {
    struct mk_group *g;
    struct mk_sx_instance *current;  /* NULL while the log is empty */
    struct mk_sx_instance *previous; /* for members that have missed its end; or NULL */
    struct mk_sx_peer peers[MK_MEMBERS_MAX];
    struct mk_sx_share shares[MK_MEMBERS_MAX];
    uint32_t returning;     /* slots that have needed a snapshot and are still behind, as bits */
    struct mk_buf payload;  /* of a proposal; lent to the core */
    struct mk_arena loaded; /* old payloads; lent to the core */
    uint64_t deadline;      /* of the next turn */
    uint64_t opened_at;     /* the last index then */
    bool was_available, was_waiting, has_sent; /* in the last turn of the core */
    struct {
        struct mk_sx_entry *v;
        size_t n, room;
        uint64_t first, snapshot;
        struct mk_id base; /* the hash of the log at the snapshot */
    } log;
    struct {
        struct mk_list records;
        struct mk_list syncs;
        uint64_t sequence, written; /* of the last record, and the last one given to the store */
        uint64_t stored, durable;   /* indices of the log */
        uint64_t synced;            /* the sequence number of the last durable record */
        uint64_t lsn;
    } journal;
    uint64_t waiter_at; /* the last index when somebody here waited for a certificate */
    struct {
        uint64_t number;     /* of the last own input */
        uint64_t reading_at; /* the index of the last own clock reading */
        bool has_refused;    /* a command, for lack of room */
    } queues;
    struct {
        uint64_t view, view_ns; /* the present one, and when it began */
        uint64_t certified_ns;  /* of the last block; 0: not yet */
        size_t expected;        /* its inputs, and those that waited behind it */
    } batching;
    struct {
        uint64_t gap_ns, voted_ns; /* between two votes for blocks with inputs; the last one */
        bool is_full;              /* commands are held back */
        uint64_t full_ns;          /* since when; 0: the lag is smaller */
    } pace;
    struct {
        uint64_t finalized, view;
        uint64_t finalized_ns, view_ns; /* since when those have stood, while the timer ran */
        unsigned awaited;               /* places whose votes that view lacks, as bits */
        unsigned delayed;               /* those that have held a view up since that finalization */
    } conduct;
    struct {
        uint64_t round, again_ns;
        bool is_asking, is_wanted;
        uint64_t goal;       /* the index from the first round since a quorum returned; 0: none */
        uint64_t first_goal; /* the first such since the start */
    } reads;
    struct {
        uint64_t stuck_at; /* the last index when a member lacked the blocks after it */
        uint64_t ask_ns;
        unsigned giver;             /* the slot that was tried last */
        struct mk_buf fetched;      /* pc(AnchoredSnapshot); empty: no fetch runs */
        struct mk_log_point sealed; /* of the state that was fetched last */
        bool is_verified;
        uint64_t began_ns, began_bytes; /* of the giver's turn */
        unsigned n_slow;                /* turns that were ended since the last installation */
    } transfer;
    struct mk_sx_evidence *evidence; /* NULL until its first use */
    struct {
        bool is_admitted;
        uint64_t again_ns;
    } seat;
    struct {
        uint64_t term;               /* 0: none is known yet */
        const struct mk_member *hub; /* in the last turn */
        uint64_t offered, offer_ns;  /* the term that a transfer asks for, and until when */
        uint64_t join_ns;            /* when it stops waiting for agreement; 0: it does not wait */
        uint64_t request_ns[MK_MEMBERS_MAX]; /* when that slot has its whole allowance again */
        uint64_t barred_ns[MK_MEMBERS_MAX];  /* before which no member may ask for that slot */
        uint64_t ousted_ns[MK_MEMBERS_MAX];  /* the same, if only others have objected */
        bool was_offered, objects;           /* by the present holder; this member, to it */
        uint64_t progress_ns;                /* before which no further Stored is sent */
        bool can_work;
    } role;
    struct mk_sx_duty duties[MK_DUTY_ANY_COMMAND + 1];
    struct {
        struct mk_sx_restart record;
        struct mk_sx_generation agreed; /* the last recovery whose base the owners have signed */
        uint64_t lsn;                   /* of the record; 0: it has been reported */
        bool has_reported;
    } restart;
    struct {
        struct mk_roster roster; /* that this member's owner asks for */
        struct mk_peer peers[MK_ROSTER_MAX];
        uint64_t until_ns; /* 0: there is no request */
        uint64_t again_ns;
        struct mk_fault obstacle; /* why the change was last refused */
    } wishes;
    struct {
        uint64_t epoch;
        struct mk_buf ids; /* of the roster changes that were asked for in it */
    } requests;
    struct mk_sx_change *change; /* NULL: none is being prepared */
};

static inline uint64_t mk_sx_last(const struct mk_sx *x)
{
    return x->log.first + x->log.n - 1;
}

/** Asks for a turn at that time. Each turn forgets the earlier requests. */
static inline void mk_sx_wake_at(struct mk_sx *x, uint64_t ns)
{
    x->deadline = mk_min(x->deadline, ns);
}

/* --- payload.c -------------------------------------------------------------------------------- */

/** The inputs of a payload are in this order. A snapshot can be taken only at an ANCHORED one. */
enum mk_sx_rank { MK_SX_PLAIN, MK_SX_ANCHORED, MK_SX_ENDING };

/* An input is a pc(Logged), or empty for a bare mark. */
enum mk_sx_rank mk_sx_input_rank(struct mk_bytes input);
unsigned mk_sx_input_weight(struct mk_bytes input);
bool mk_sx_input_is_command(struct mk_bytes input);
[[nodiscard]] bool mk_sx_input_is_valid(struct mk_bytes input);
void mk_sx_payload_put(struct mk_buf *out, struct mk_bytes input);
/** Takes the first input off *io. false: there is no whole one. */
bool mk_sx_payload_next(struct mk_bytes *io, struct mk_bytes *ret);
[[nodiscard]] bool mk_sx_payload_is_valid(struct mk_bytes payload);

/* --- log.c ------------------------------------------------------------------------------------ */

/** Lent until the log changes; NULL: it is not kept. */
const struct mk_sx_entry *mk_sx_log_at(const struct mk_sx *x, uint64_t index);
/** bytes are copied. false: it is no entry of this driver. */
[[nodiscard]] bool mk_sx_log_append(struct mk_sx *x, enum mk_sx_stored type, struct mk_bytes bytes);
/** Empties the log, which then continues the member's present state. */
void mk_sx_log_reset(struct mk_sx *x);
void mk_sx_log_drop_below(struct mk_sx *x, uint64_t first);
/** The hash of the log up to an index that is not before the snapshot. */
struct mk_id mk_sx_log_hash(const struct mk_sx *x, uint64_t index);
/** The index of that block's header, which is lent like an entry; 0: it is not kept. */
uint64_t mk_sx_log_find(const struct mk_sx *x, struct mk_sx_header *ret, uint64_t epoch,
                        uint64_t view);

/* --- blocks.c --------------------------------------------------------------------------------- */

/** Appends the next finalized block of the current instance, which that may end. */
void mk_sx_block_append(struct mk_sx *x, const struct mk_simplex_ref *ref,
                        const struct mk_simplex_block *b);
/** Appends the entries of a valid payload, or of its tail, for the current instance's tip. */
void mk_sx_block_expand(struct mk_sx *x, struct mk_bytes payload);
/** Appends the payload that the entries from `index` to the end of their block came from. */
void mk_sx_block_collect(const struct mk_sx *x, struct mk_buf *out, uint64_t index);
void mk_sx_anchor_put(struct mk_buf *out, const struct mk_simplex_ref *block, struct mk_bytes tail);
/** The block that the anchor at that index names. false: there is no anchor. */
bool mk_sx_anchor_get(const struct mk_sx *x, struct mk_simplex_ref *ret, uint64_t index);

/* --- journal.c -------------------------------------------------------------------------------- */

/** r is copied. Returns its sequence number. */
uint64_t mk_sx_journal_add(struct mk_sx *x, const struct mk_simplex_record *r);
/** Takes a record from the store. false: it is malformed. */
bool mk_sx_journal_recover(struct mk_sx *x, struct mk_bytes pc);
bool mk_sx_journal_is_durable(const struct mk_sx_instance *in); /* all its records are */
/** Gives a new core its records. The errors are those of mk_simplex_restore(). */
int mk_sx_journal_replay(struct mk_sx_instance *in);
/** A block that is not in the log, lent until the next flush. false: there is none. */
bool mk_sx_journal_block(const struct mk_sx_instance *in, struct mk_simplex_block *ret,
                         const struct mk_simplex_ref *ref);
/** Writes the new entries and records, and lets the member apply those entries. */
void mk_sx_journal_flush(struct mk_sx *x);
/** The same, and writes all that the store has once more. */
void mk_sx_journal_rewrite(struct mk_sx *x);
void mk_sx_journal_check(const struct mk_sx *x); /* asserts that its records are in order */
void mk_sx_journal_close(struct mk_sx *x);

/* --- epochs.c --------------------------------------------------------------------------------- */

/** Replaces all instances by the one that continues the member's present state, after `tip`. */
void mk_sx_epoch_resume(struct mk_sx *x, const struct mk_simplex_ref *tip);
/** The input is the log's last entry. If it ends the current instance, the next one begins. */
void mk_sx_epoch_follow(struct mk_sx *x, struct mk_bytes input);
/** Gives it the id that follows from the known recoveries. With a new id, its core starts anew. */
void mk_sx_instance_name(struct mk_sx_instance *in);
void mk_sx_instance_free(struct mk_sx_instance **io); /* leaves NULL, which is fine too */
unsigned mk_sx_quorum(const struct mk_sx_instance *in);

/* --- instance.c ------------------------------------------------------------------------------- */

void mk_sx_instances_turn(struct mk_sx *x);
void mk_sx_instances_receive(struct mk_member *m, const struct mk_simplex_message *msg);
void mk_sx_instances_link(struct mk_member *m, bool up);
void mk_sx_instances_durable(struct mk_sx *x, uint64_t sequence);
/** Of the current instance; zeros if that does not run. */
struct mk_simplex_status mk_sx_status(const struct mk_sx *x);

/* --- evidence.c ------------------------------------------------------------------------------- */

/** Stores a valid certificate, and reports a conflict with an earlier one. */
void mk_sx_evidence_keep(const struct mk_sx_instance *in, const struct mk_simplex_cert *c);
/** Reports conflicting votes of the member at that place on the roster. */
void mk_sx_evidence_accuse(const struct mk_sx_instance *in, unsigned member,
                           const struct mk_simplex_vote *a, const struct mk_simplex_vote *b);
/** Asks for the certificates that are not compared yet. */
void mk_sx_evidence_ask(struct mk_member *m);
void mk_sx_evidence_ask_all(struct mk_sx *x);
void mk_sx_evidence_asked(struct mk_member *m, const struct mk_sx_span *span);
void mk_sx_evidence_answered(struct mk_member *m, const struct mk_sx_certs *answer);
void mk_sx_evidence_close(struct mk_sx *x);

/* --- links.c ---------------------------------------------------------------------------------- */

/** false: m is not linked or its link is congested, and the message is dropped. */
bool mk_sx_send(struct mk_member *m, const struct mk_sx_message *msg);
/** Sends what each new link is sent anyway. *ret_due: the link is congested, and a turn follows. */
void mk_sx_send_once(struct mk_member *m, bool *ret_due, const struct mk_sx_message *msg);
void mk_sx_send_all(struct mk_sx *x, const struct mk_sx_message *msg);
bool mk_sx_is_linked(const struct mk_member *m); /* and it has a log */
bool mk_sx_has_room(const struct mk_member *m);  /* for messages that can wait */
bool mk_sx_is_available(const struct mk_sx *x);  /* a quorum answers */
void mk_sx_tell_sync_time(struct mk_sx *x);
void mk_sx_tell_demand(struct mk_sx *x);
void mk_sx_tell_progress(struct mk_sx *x);
uint64_t mk_sx_timeout_ns(const struct mk_sx *x);

/* --- queues.c --------------------------------------------------------------------------------- */

/** Queues a copy of an input of this member. false: the queue is full, or the input too large. */
bool mk_sx_queue_own(struct mk_sx *x, struct mk_bytes input);
/** The same for a copy of a direct write, which is not relayed. */
bool mk_sx_queue_copy(struct mk_sx *x, struct mk_bytes input);
bool mk_sx_queue_has_own(const struct mk_sx *x, struct mk_bytes input);
bool mk_sx_queue_has_reading(const struct mk_sx *x); /* of its own clock, and not applied yet */
void mk_sx_queue_received(struct mk_member *m, const struct mk_sx_input *in);
void mk_sx_queue_clear(struct mk_sx_queue *q);
/** That slot's conversation has ended. */
void mk_sx_queue_abandon(struct mk_sx *x, unsigned slot);
/** The last entry of the log has that input. */
void mk_sx_queues_logged(struct mk_sx *x, struct mk_bytes input);
void mk_sx_queues_relay(struct mk_sx *x);
bool mk_sx_queues_wait(const struct mk_sx *x); /* something could be proposed */
/** Do they hold nothing but commands, and less than both limits? */
bool mk_sx_queues_have_few_commands(const struct mk_sx *x, size_t commands, size_t bytes);
/** Fills x->payload with inputs that are in none of the `pending` payloads. */
void mk_sx_queues_draw(struct mk_sx *x, const struct mk_bytes *pending, size_t n_pending);
/** false: too much is not applied or not sealed yet to vote for that valid payload. */
bool mk_sx_queues_accept(const struct mk_sx *x, struct mk_bytes payload);

/* --- pace.c ----------------------------------------------------------------------------------- */

void mk_sx_pace_turn(struct mk_sx *x);
/** May this member vote for a block with inputs now? Then it is taken to have done so. */
bool mk_sx_pace_vote(struct mk_sx *x);
void mk_sx_pace_note_held(struct mk_sx *x); /* an input of the kind that it holds back is logged */

/* --- shares.c --------------------------------------------------------------------------------- */

/** The last entry of the log is an input that the queues of those slots held. */
void mk_sx_shares_logged(struct mk_sx *x, uint32_t senders);
void mk_sx_shares_applied(struct mk_sx *x, const struct mk_applied *a); /* the state's last entry */
/** Inputs of that slot count as waste. */
void mk_sx_shares_charge(struct mk_sx *x, unsigned slot, size_t bytes);
void mk_sx_shares_received(struct mk_member *m, size_t bytes); /* any message */
bool mk_sx_shares_hold(const struct mk_sx *x, unsigned slot);  /* its inputs wait for now */
/** May a block that has so much from that slot's queue take more? */
bool mk_sx_shares_allow_more(const struct mk_sx *x, unsigned slot, size_t inputs, size_t bytes);
bool mk_sx_shares_bar_leader(const struct mk_member *m);
void mk_sx_shares_served(struct mk_member *m, size_t bytes); /* that it has asked for */
void mk_sx_shares_turn(struct mk_sx *x);
/** Is that slot over one of its shares? `why` then continues a sentence that names the member. */
bool mk_sx_floods(const struct mk_sx *x, unsigned slot, char why[MK_REASON_MAX]);

/* --- batching.c ------------------------------------------------------------------------------- */

void mk_sx_batching_note_block(struct mk_sx *x); /* it is finalized, and its inputs still queued */
bool mk_sx_batching_holds(struct mk_sx *x);      /* the present view waits for more inputs */

/* --- submit.c, start.c, snapshots.c, status.c: as in struct mk_order_ops ---------------------- */

int mk_sx_submit(struct mk_group *g, struct mk_order_input *in, struct mk_fault *reterr);
bool mk_sx_is_lost(struct mk_group *g, struct mk_order_input *in);
int mk_sx_begin(struct mk_group *g, struct mk_order_snapshot *first);
int mk_sx_open(struct mk_group *g, enum mk_order_start start, const struct mk_order_snapshot *first,
               struct mk_fault *reterr);
int mk_sx_snapshot(struct mk_group *g, enum mk_snapshot_step step, struct mk_order_snapshot *s);
struct mk_order_entry mk_sx_entry(const struct mk_group *g, uint64_t index);
uint64_t mk_sx_index(const struct mk_group *g, enum mk_order_index which);
bool mk_sx_holds(struct mk_group *g, enum mk_order_fact fact, const struct mk_member *m);
struct mk_order_standing mk_sx_standing(const struct mk_member *m);
uint64_t mk_sx_stored_by(const struct mk_member *m);
void mk_sx_describe(const struct mk_group *g, struct mk_group_status *io);
bool mk_sx_warn(const struct mk_group *g, bool of_disk, char ret[MK_REASON_MAX]);

/** Is it live, with the disk of its seat, and no longer rejoining? m may be NULL. */
bool mk_sx_can_sign(const struct mk_member *m);
/** The stored snapshot, lent until the next one. false: there is none, or it is malformed. */
bool mk_sx_snapshot_stored(const struct mk_sx *x, struct mk_sx_snapshot *ret);
struct mk_order_snapshot mk_sx_snapshot_file(const struct mk_sx_snapshot *s);
/** Notes whether m is catching up, so that the entries which it needs are kept. */
void mk_sx_snapshot_note_needs(struct mk_member *m);

/* --- transfer.c ------------------------------------------------------------------------------- */

void mk_sx_transfer_asked(struct mk_member *m);
void mk_sx_transfer_offered(struct mk_member *m, const struct mk_sx_snapshot *s);
/** Could a snapshot of that size from m be honest? */
bool mk_sx_transfer_allows(const struct mk_sx *x, const struct mk_member *m, uint64_t size);
void mk_sx_transfer_end(struct mk_sx *x);
void mk_sx_transfer_turn(struct mk_sx *x);

/* --- role.c ----------------------------------------------------------------------------------- */

struct mk_member *mk_sx_hub(struct mk_group *g);
bool mk_sx_holds_term(const struct mk_member *m); /* the present one, whether it leads or not */
int mk_sx_role_transfer(struct mk_group *g, const struct mk_peer *to,
                        const struct mk_member *asker);
/** If this member leads, it hands over to one of those slots, as bits. */
void mk_sx_role_step_aside(struct mk_sx *x, uint64_t slots);
void mk_sx_role_received(struct mk_member *m, const struct mk_sx_role *r);
void mk_sx_role_turn(struct mk_sx *x);

/* --- duties.c --------------------------------------------------------------------------------- */

/** A block of that view, with a parent of that view, is finalized. */
void mk_sx_count_turns(struct mk_sx *x, uint64_t parent, uint64_t view);
struct mk_order_turns mk_sx_turns_of(const struct mk_sx *x, size_t place);
bool mk_sx_misses_turns(const struct mk_member *m);
void mk_sx_expect(struct mk_group *g, unsigned duty, uint64_t step, uint64_t within_ms);
void mk_sx_duties_note_input(struct mk_sx *x, struct mk_bytes input); /* it is finalized */
void mk_sx_duties_turn(struct mk_sx *x);
void mk_sx_duties_pass_on(struct mk_sx *x); /* to a new holder of the role */
bool mk_sx_duties_are_overdue(struct mk_sx *x);
/** The changes of the role since the oldest known work became due, divided by the roster's size. */
uint64_t mk_sx_duties_rounds(const struct mk_sx *x);

/* --- conduct.c -------------------------------------------------------------------------------- */

void mk_sx_conduct_note_votes(struct mk_member *m, const struct mk_simplex_votes *votes);
void mk_sx_conduct_note_block(struct mk_sx *x, uint64_t view); /* it is finalized */
void mk_sx_conduct_turn(struct mk_sx *x);
void mk_sx_judge(struct mk_member *m, struct mk_member_health *io);

/* --- reads.c ---------------------------------------------------------------------------------- */

void mk_sx_read(struct mk_group *g, struct mk_query *q);
void mk_sx_reads_answered(struct mk_member *m, const struct mk_sx_highest *h);
void mk_sx_reads_turn(struct mk_sx *x);

/* --- seat.c ----------------------------------------------------------------------------------- */

/** Stores that this disk has every vote that the member may still need. The store's errors. */
int mk_sx_seat_admit(struct mk_sx *x);
/** Is this member on the roster that orders, or on the one that is about to? */
bool mk_sx_takes_part(const struct mk_sx *x);
void mk_sx_seat_turn(struct mk_sx *x);

/* --- restart.c -------------------------------------------------------------------------------- */

/** Before any instance exists. MK_ECORRUPT: the stored record is malformed. */
int mk_sx_restart_open(struct mk_sx *x, struct mk_fault *reterr);
int mk_sx_recover(struct mk_group *g, const struct mk_recovery *r, const struct mk_log_end *end,
                  struct mk_fault *reterr);
struct mk_recovery_progress mk_sx_recovery_progress(const struct mk_group *g,
                                                    const struct mk_recovery *r,
                                                    const struct mk_log_end *end);
/** Have the owners named m as the survivor from which this member is still being filled? */
bool mk_sx_restart_relies_on(const struct mk_sx *x, const struct mk_member *m);
void mk_sx_restart_note_backup(struct mk_sx *x);         /* its log was restored from one */
bool mk_sx_restart_allows_votes(const struct mk_sx *x);  /* in the current instance */
uint64_t mk_sx_restart_hold_from(const struct mk_sx *x); /* see struct mk_simplex_turn */
void mk_sx_restart_received(struct mk_member *m, const struct mk_sx_report *r);
void mk_sx_restart_turn(struct mk_sx *x);

/* --- invariants.c ----------------------------------------------------------------------------- */

void mk_sx_check_invariants(const struct mk_group *g);

/* --- wishes.c --------------------------------------------------------------------------------- */

int mk_sx_force(const struct mk_forced *a, struct mk_fault *reterr);
void mk_sx_wishes_turn(struct mk_sx *x);

/* --- change.c --------------------------------------------------------------------------------- */

/** Prepares a verified change, or cancels one; p is copied. MK_EREFUSED: it could not finish. */
int mk_sx_change_submit(struct mk_sx *x, const struct mk_proposal *p, struct mk_fault *reterr);
void mk_sx_change_received(struct mk_member *m, const struct mk_proposal *p);
void mk_sx_change_seated(struct mk_member *m, const struct mk_signed_claim *seat);
void mk_sx_change_greet(struct mk_member *m);
void mk_sx_change_turn(struct mk_sx *x);
void mk_sx_change_close(struct mk_sx *x);

#endif
