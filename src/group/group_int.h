/* group_int.h - what the files of a member ask of each other. Their data is in parts.h.
 *
 * Everything that comes from outside (a message, a timer, a durable write) changes its
 * part and asks for one turn (mk_group_wake); the turn proposes, carries out the effects
 * of consensus, applies, answers (turn.c). */
#ifndef GROUP_GROUP_INT_H
#define GROUP_GROUP_INT_H

#include "base/assert.h"
#include "collections/certificate.h"
#include "consensus/consensus.h"
#include "group/core/distance.h"
#include "group/group.h"
#include "group/transport/hub.h"
#include "group/parts.h"
#include "group/readers/serve.h"
#include "state/state.h"
#include "state/table.h"
#include "group/core/wire.h"

#define MK_OUTBOX_MAX                                                                             \
    (8u << 20)                    /* bytes held for a conversation; above it the peer is too slow \
                                   */
#define MK_REFUSED_RETRY_MS 2000u /* a refused or failed conversation is tried again after */
#define MK_PENDING_LIFE_MS 30000u /* a command that nobody answers is given up after */
#define MK_SAY_NS (100 * MK_MS)   /* after so long, and again, a client is told that it waits */
#define MK_SIGNATURES_KEPT 8u     /* newest signatures kept of each member, a surface */
#define MK_PROVING_MAX 65536u     /* clients that wait for certificates */
#define MK_SHOWINGS_MAX 16u /* peers, known or not, who show this group their rosters at once */

/* --- sending ---------------------------------------------------------------------- */

/** Messages in order, held while a conversation has no room. All zero is empty. */
struct mk_outbox {
    struct mk_conv *conv; /* NULL: what is put is dropped */
    struct mk_buf held;   /* u32le length and bytes of each */
    size_t at;
};
/** false: over MK_OUTBOX_MAX, the conversation must be closed. */
bool mk_outbox_put(struct mk_outbox *o, const struct mk_bytes *parts, size_t n);
void mk_outbox_flush(struct mk_outbox *o);
void mk_outbox_done(struct mk_outbox *o);

/* --- members ------------------------------------------------------------------------- */

struct mk_member {
    struct mk_group *g;
    unsigned i; /* its slot: for ever; roster order at the founding */
    struct mk_peer peer;
    bool remembered; /* we had a slot for it before we opened */
    bool used;       /* else a slot for whom comes next */
    bool in_roster;  /* of the newest roster applied here */
    struct mk_conv *conv;
    struct mk_outbox out;
    struct mk_buf late; /* u32le length and bytes of messages that go with the next one, or then: */
    uint64_t late_ns;   /* 0: there are none */
    bool up;            /* hello seen, admitted: messages flow */
    bool told_up;       /* by mk_group_link_news() */
    bool slow;          /* its messages pile up: to be dropped */
    bool lied;          /* it signed another history: to be dropped */
    bool founded;       /* it says */
    uint16_t newest;    /* protocol that it knows, as its link says */
    uint16_t revisions[MK_MACHINE_LAYERS_MAX]; /* that it knows, of the outermost machine first */
    struct mk_id lacked_code; /* hash of the code that it says is in force, if we lack that */
    unsigned estranged; /* the close code, when it was refused, or refused us, for its version or
                         * for a log that it has lost; else 0 */
    bool given;         /* it was given the Founding on this conversation */
    struct mk_id offer; /* found.c: the hash of the Founding that it has shown us */
    bool refused;       /* by a clause: ours or its */
    bool turned_away;   /* it refused us when we greeted it last */
    bool shown;         /* on this link: it and we know the same roster */
    uint32_t show_ms;   /* doubles */
    uint64_t show_ns;   /* when it is shown the rosters, unless it is up */
    bool rejudge;       /* what is known of its quote changed */
    uint64_t raft_id;   /* that it named on the link; 0: not known */
    uint64_t highest_signed;
    uint64_t epoch;       /* the newest that it knows */
    uint64_t hello_epoch; /* the same, before it was shown any change on this link */
    bool reported;        /* highest_signed, since we opened */
    uint64_t applied;     /* what it says, as this Raft id */
    uint64_t vouch_epoch;
    bool vouch_checked;
    struct mk_signature vouch; /* under the change to vouch_epoch */
    uint64_t expires_ms;       /* of its admission; unix */
    struct mk_arena tickets_mem;
    struct mk_bytes *tickets;
    size_t n_tickets;
    uint64_t retry_ns;
    uint32_t retry_ms;   /* doubles up to MK_REFUSED_RETRY_MS */
    uint64_t advance_ns; /* when its last Advance came */
    uint64_t seen_ms;    /* the reading in its last Advance that was applied */
    unsigned clause;
    char detail[MK_REASON_MAX];
    struct mk_list waiters;   /* answers owed to it */
    struct mk_process *rests; /* quiet.c: the group is quiet with it; NULL: not */
    bool waits;               /* somebody there waits for certificates */
    uint64_t told_commit;     /* drive.c: the last that it was sent without entries */
    uint32_t told_rto_ms;     /* drive.c: what consensus knows of its link */
    uint64_t told_transfer_ns;
    unsigned conflicts_owed; /* conflicts.c: files that it is to be sent, as bits */
    unsigned testimonies;    /* that it has sent since testimony_ns */
    uint64_t testimony_ns;
    struct mk_outbox chunks;  /* snap_give.c: its conversation "snapshot", if it has opened one */
    struct mk_giving *giving; /* snap_give.c; NULL: it is given no snapshot */
    struct mk_heard *heard;   /* seals.c; NULL: it has sent no seal */
    struct mk_position asks_held, asked_held, held; /* rejoin.c: its question, ours, its answer */
    bool sign_wait;       /* rejoin.c: it says that it signs nothing yet */
    uint64_t seat_signed; /* reseat.c: the Raft id that it has signed */
    uint64_t ask_seat_ns; /* when it may be asked for that again */
    struct mk_signature seat_signature;
    enum mk_seat_answer seat_told, seat_heard; /* reserved.c: on this conversation */

    struct mk_member_results results; /* results.c */
    struct mk_disk_report report;     /* reports.c: its last one */
    uint64_t report_ns;
    uint8_t stance; /* stances.c: enum mk_stance_kind; ASKS: it has not replied */
    uint64_t stance_ns;
    unsigned unanswered;              /* questions since then */
    uint64_t ballot_ns;               /* doubts.c: no other ballot of it is logged before */
    struct mk_tracked_write *tracked; /* censorship.c: a write that it finds overdue, or NULL */
    struct mk_peer complains_of;
    uint64_t complains_until_ns;
    uint64_t querying_ns; /* pacing.c: when it last said that it runs queries; 0: it runs none */
    uint64_t pausing_ns;  /* ... the end of its pause after a slow one */
};

void mk_members_open(struct mk_group *g);
void mk_peers_close(struct mk_group *g);
/** Opens what should be open, judges again what has expired; part of the turn. */
void mk_peers_turn(struct mk_group *g);
unsigned mk_peers_accept(struct mk_group *g, struct mk_conv *c, const struct mk_trust_hello *h,
                         char detail[MK_REASON_MAX]);
/** A hello of either form; false: it is another message. */
bool mk_peers_hello_of(const struct mk_member_message *msg, struct mk_trust_hello *ret);
void mk_peers_link_changed(struct mk_group *g, const struct mk_peer *peer);
/** Queues a message of pieces; one to a member that is not up is dropped. A member whose
 * messages pile up is dropped in the next turn. */
void mk_member_put(struct mk_member *m, const struct mk_bytes *parts, size_t n);
/** As mk_member_send(), but the message may wait a moment for another one to go with: what it
 * says is needed soon, not now, and each send wakes a process. */
void mk_member_send_late(struct mk_member *m, const struct mk_member_message *msg);
/** false: not up; the message is dropped. */
bool mk_member_send(struct mk_member *m, const struct mk_member_message *msg);
void mk_member_send_all(struct mk_group *g, const struct mk_member_message *msg);
void mk_member_drop(struct mk_member *m, unsigned close, const char *detail);
/** It and we are of different versions, or its log went back: what was said is kept for the status
 * and the log. */
void mk_member_estranged(struct mk_member *m, unsigned close, const char *detail);
/** By the Raft id that it named on the link; or NULL. */
struct mk_member *mk_member_of_raft(struct mk_group *g, uint64_t raft_id);
/** The slots are those of the roster, of the configuration, and ours. */
void mk_members_roster(struct mk_group *g);
/** A slot for a peer, the one it has or a new one; NULL: there is none left. */
struct mk_member *mk_members_slot(struct mk_group *g, const struct mk_peer *peer);
uint64_t mk_members_forward_id(struct mk_group *g); /* a fresh id for a Forward */
struct mk_member *mk_member_of_peer(struct mk_group *g, const struct mk_peer *peer);
struct mk_member *mk_member_leader(struct mk_group *g); /* NULL: not known, or ourselves */
/** When a large message last advanced between us and a member; 0: never. */
uint64_t mk_members_transfer_ns(const struct mk_group *g);
/** The link of the member that completes our nearest majority; NULL: none is needed or up. */
const struct mk_link *mk_members_majority_link(const struct mk_group *g);
/** The gate's verdict now; a refusal is remembered. */
void mk_group_judge(struct mk_group *g, struct mk_verdict *ret, const struct mk_bearer *b,
                    enum mk_scope scope);
void mk_peers_rejudge(struct mk_group *g);
void mk_peers_retake(struct mk_group *g, const struct mk_peer *peer,
                     const struct mk_wire_tickets *tickets);
/** When the members next need a turn, ns; UINT64_MAX: not. */
uint64_t mk_peers_deadline(const struct mk_group *g);

/* --- commands on their way --------------------------------------------------------------- */

enum mk_waiter_kind { MK_WAITER_CLIENT, MK_WAITER_SUBMIT, MK_WAITER_MEMBER };

struct mk_exec_conv; /* exec.h */
struct mk_pending;

/** Who wants the answer of a command. */
struct mk_waiter {
    struct mk_list node;  /* in the pending's, then (step two) in g->proving.waiters */
    struct mk_list owner; /* in the client's or member's list of what it is owed */
    enum mk_waiter_kind kind;
    union {
        struct mk_exec_conv *client;
        struct mk_submit *submit;
        struct mk_member *member;
    };
    uint64_t id;
    bool certified;
    bool is_signed;
    bool owes_step_one;         /* while proving */
    unsigned nth;               /* its command's place in the Write */
    uint64_t receipt;           /* its index, once the command has one */
    struct mk_pending *pending; /* NULL once it is proving */
    struct mk_buf outcome;      /* while proving */
    uint64_t since_ns;          /* when a client's request came; then when proving began */
    uint64_t surfaces;          /* while proving: bit i: needs surface i's certificate */
};

enum mk_where {
    MK_PENDING_WAITS,     /* no leader to give it to */
    MK_PENDING_QUEUED,    /* we lead: goes with the next batch */
    MK_PENDING_PROPOSED,  /* in our log */
    MK_PENDING_FORWARDED, /* the leader has it */
    MK_PENDING_HELD,      /* applied here, but the answer waits (mk_group_withholds()) */
};

struct mk_pending {
    struct mk_table_node node;
    struct mk_list order; /* g->pending.all, by arrival */
    struct mk_list queue; /* g->pending.queue, while QUEUED */
    enum mk_where where;
    struct mk_peer sender;
    uint64_t session, number;
    uint64_t forward_id;
    struct mk_blob *entry; /* frame byte and pc(Logged) */
    struct mk_list waiters;
    uint64_t since_ns;
    bool is_signed;  /* a Write, under its name (mk_write_name()) */
    uint64_t end_ms; /* the latest of its commands; 0: it is a barrier */
    struct mk_sent sent;
    struct mk_held_answer *held; /* NULL: none */
};

struct mk_waiter *mk_waiter_new(enum mk_waiter_kind kind, uint64_t id, bool certified);
void mk_waiter_free(struct mk_waiter *w);
/** Frees all waiters of an owner's list: nobody is there to hear the answers. */
void mk_waiters_forget(struct mk_group *g, struct mk_list *owner);
/** Takes w. A command of `sender`, new or known; may answer at once (in this call). 0;
 * MK_EFULL, MK_ELIMIT: w is still the caller's. */
int mk_pending_add(struct mk_group *g, const struct mk_peer *sender, uint64_t session,
                   uint64_t number, struct mk_bytes command, struct mk_waiter *w);
/** A command was applied (or found applied): answers its waiters. */
void mk_pending_answer(struct mk_group *g, const struct mk_peer *sender, uint64_t session,
                       uint64_t number, struct mk_bytes outcome);
/** The same of a Write. Takes the n waiters, each for the command that it names. */
int mk_pending_add_signed(struct mk_group *g, const struct mk_signed_write *write,
                          struct mk_waiter **waiters, size_t n);
void mk_pending_written(struct mk_group *g, const struct mk_applied *a);
/** Gives the held answers that may be given now. */
void mk_pending_answer_held(struct mk_group *g);
/** The state is rewound, so those commands find their way anew. */
void mk_pending_forget_held(struct mk_group *g);
/** Time or admissions have changed: Writes that were held may go on, or be turned away. */
void mk_pending_release(struct mk_group *g);
/** The leader answered a forwarded one. */
void mk_pending_forwarded(struct mk_group *g, struct mk_member *m, uint64_t id,
                          const struct mk_outcome *outcome);
/** Leadership or a link changed: everything not answered finds its way anew. */
void mk_pending_routes_changed(struct mk_group *g);
/** Carries that out; false: nothing has changed. */
bool mk_pending_reroute(struct mk_group *g);
/** The entries of the first queued commands, given; these count as proposed. How many. */
unsigned mk_pending_take(struct mk_group *g, struct mk_blob **ret, unsigned room);
/** Queues again, in order of arrival, those whose entries neither a batch nor the log holds. */
void mk_pending_put_back(struct mk_group *g);
void mk_pending_old(struct mk_group *g);  /* explains long waits; part of the turn */
void mk_pending_fail(struct mk_group *g); /* the member has failed: notifies all waiters */
void mk_pending_init(struct mk_group *g);
void mk_pending_close(struct mk_group *g);
uint64_t mk_pending_deadline(const struct mk_group *g);
/** The answer goes to one waiter; frees it, or keeps it for step two. */
void mk_waiter_answer(struct mk_group *g, struct mk_waiter *w, struct mk_bytes outcome);

/** Proposes an entry of the group's own, such as an Advance. Takes blob. */
void mk_batch_add(struct mk_group *g, struct mk_blob *blob);
/** Proposes what is queued; part of the turn. */
void mk_batch_turn(struct mk_group *g);
void mk_batch_persisted(struct mk_group *g, uint64_t index);
void mk_gather_proposed(struct mk_group *g, unsigned n); /* a batch of n entries (gather.c) */
bool mk_gather_holds(struct mk_group *g);                /* the next one is not proposed yet */
uint64_t mk_gather_deadline(const struct mk_group *g);
void mk_batch_init(struct mk_group *g);
void mk_batch_close(struct mk_group *g);

/* --- clients ------------------------------------------------------------------------------- */

unsigned mk_exec_accept(struct mk_group *g, struct mk_conv *c, const struct mk_exec_hello *h,
                        char detail[MK_REASON_MAX]);
/** Step one; takes w: frees it, or keeps it for step two. */
void mk_exec_answered(struct mk_group *g, struct mk_waiter *w, struct mk_bytes outcome);
/** Tells a client, once, who leads: its command was passed on. */
void mk_exec_hint(struct mk_exec_conv *x, const struct mk_peer *leader);
/** A step one, or an answer of a query, that no waiter stands for. */
void mk_exec_plain(struct mk_exec_conv *x, uint64_t id, unsigned step, struct mk_bytes outcome);
/** Step 0, of the request that is nth in line. in_time: the paths explain its wait so far. */
void mk_exec_say(struct mk_exec_conv *x, uint64_t id, unsigned nth, const char *why, bool in_time);
/** Do the round trips between members explain a wait since then? */
bool mk_exec_in_time(const struct mk_group *g, uint64_t since_ns);
void mk_exec_init(struct mk_group *g);
void mk_exec_close(struct mk_group *g);
/** Every client is told to find another member. */
void mk_exec_dismiss(struct mk_group *g, const char *detail);
/** What is known of a peer changed: its conversations are judged again in the next turn. */
void mk_exec_rejudge(struct mk_group *g, const struct mk_peer *peer);
void mk_exec_retake(struct mk_group *g, const struct mk_peer *peer,
                    const struct mk_wire_tickets *tickets);
void mk_exec_turn(struct mk_group *g); /* expiries, and memory of those that ended */
uint64_t mk_exec_deadline(const struct mk_group *g);

/** Takes w, whose outcome is o, and answers step two once that is certified. */
void mk_proving_start(struct mk_group *g, struct mk_waiter *w, const struct mk_outcome *o,
                      struct mk_bytes outcome);
void mk_proving_stop(struct mk_group *g, struct mk_waiter *w);   /* it waits no more */
void mk_proving_certified(struct mk_group *g, unsigned surface); /* a newer certificate is there */
void mk_proving_say(struct mk_group *g); /* tells clients that they wait; part of the turn */
uint64_t mk_proving_deadline(const struct mk_group *g);
void mk_proving_init(struct mk_group *g);

/* --- reads ------------------------------------------------------------------------------------ */

/** Answers a client (x) or member (m) under id, now or when leadership was confirmed. */
void mk_query_start(struct mk_group *g, struct mk_exec_conv *x, struct mk_member *m, uint64_t id,
                    enum mk_read read, struct mk_bytes query);
void mk_query_confirmed(struct mk_group *g, uint64_t ticket, uint64_t index);
void mk_query_applied(struct mk_group *g);
void mk_query_answer_held(struct mk_group *g); /* those whose state is agreed now */
void mk_query_forget_held(struct mk_group *g); /* the state that they saw is replaced */
void mk_query_forwarded(struct mk_member *from, uint64_t id, const struct mk_outcome *outcome);
void mk_query_role_changed(struct mk_group *g);
void mk_query_forget(struct mk_group *g, const struct mk_exec_conv *x, struct mk_member *m);
void mk_query_init(struct mk_group *g);
void mk_query_close(struct mk_group *g);
void mk_query_turn(struct mk_group *g);
uint64_t mk_query_deadline(const struct mk_group *g);

/* --- heads ----------------------------------------------------------------------------------- */

struct mk_kept_signature {
    bool have, verified;
    struct mk_head head;
    struct mk_signature signature;
};

void mk_overdue_open(struct mk_group *g);
void mk_overdue_close(struct mk_group *g);
/** No present commit counts as waiting: it came with a snapshot, or from an earlier run. */
void mk_overdue_forget(struct mk_group *g);
/** Entries were applied in this turn. */
void mk_overdue_applied(struct mk_group *g);
/** For how long somebody has waited here for the certificate of a commit, which is *ret_commit. It
 * counts as waiting itself. 0: every commit of the surface has one. */
uint64_t mk_overdue_awaited_ms(struct mk_group *g, uint64_t *ret_commit, unsigned surface);

/** What is known of one surface's heads. */
struct mk_surface_heads {
    struct mk_head own[MK_SIGNATURES_KEPT]; /* ring, computed at marks */
    unsigned n_own;                         /* ever */
    unsigned signed_n;                      /* own heads signed, as n_own counts */
    struct mk_kept_signature *kept;         /* NULL, or [member][MK_SIGNATURES_KEPT] by kept_n */
    unsigned *kept_n;
    bool has_certificate;
    struct mk_certificate certificate;
    struct mk_peer_signature signatures[MK_ROSTER_MAX];
    unsigned interest; /* who waits for certificates of this surface */
    bool ask;          /* try to assemble one in this turn */
};

/** The number of a surface whose heads are signed, the receipts included; -1: there is none. */
int mk_heads_surface(const struct mk_group *g, const struct mk_id *id);
void mk_heads_open(struct mk_group *g);
void mk_heads_close(struct mk_group *g);
/** The surfaces of the bits are due; called right after the marked entry was applied. */
void mk_heads_marked(struct mk_group *g, uint64_t surfaces);
/** Signs what is due now, if it was put off. */
void mk_heads_hurry(struct mk_group *g);
/** Computes the heads that are due; called before the next entry is applied. */
void mk_heads_settle(struct mk_group *g);
/** A head of the mark at that index was withheld, and may be signed now. */
void mk_heads_release(struct mk_group *g, unsigned surface, const struct mk_head *h,
                      uint64_t index);
void mk_heads_received(struct mk_group *g, struct mk_member *m,
                       const struct mk_head_signatures *signatures);
/** A member came up: it gets our newest. */
void mk_heads_greet(struct mk_group *g, struct mk_member *m);
/** Tries to assemble a newer certificate of the surface. */
void mk_heads_assemble(struct mk_group *g, unsigned surface);
/** Somebody waits for certificates of a surface (+1), or does not any more (-1). */
void mk_heads_interest(struct mk_group *g, unsigned surface, int more);
void mk_heads_turn(struct mk_group *g);
void mk_heads_replaced(struct mk_group *g); /* a snapshot was installed */
void mk_heads_epoch(struct mk_group *g);    /* a new epoch began: the heads of the old one go */
/** The state was taken back from that index. */
void mk_heads_rewound(struct mk_group *g, uint64_t index);
/** Entries up to index come from an earlier life or from a snapshot. */
void mk_heads_start_after(struct mk_group *g, uint64_t index);
/** There are more slots than before. */
void mk_heads_members(struct mk_group *g, unsigned before);
void mk_heads_slot_free(struct mk_group *g, unsigned member);
/** The change of the present epoch is certified: so may be its heads. */
void mk_heads_ask_all(struct mk_group *g);

/* --- seats, epochs, operators -------------------------------------------------------------- */

void mk_reseat_init(struct mk_group *g);
void mk_reseat_open(struct mk_group *g); /* what is durable of rosters */
/** The state's roster or seats changed, or it was replaced as a whole. */
void mk_reseat_applied(struct mk_group *g);
/** An entry that others wait for was applied: they are notified once it is durable. */
void mk_reseat_say(struct mk_group *g);
void mk_reseat_greet(struct mk_group *g, struct mk_member *m);
void mk_reseat_received(struct mk_group *g, struct mk_member *m, uint64_t index);
void mk_reseat_signed(struct mk_group *g, struct mk_member *m, const struct mk_signature *s);
/** A later epoch, from anybody: checked, and its peers may be linked with. 0; MK_ESIGNATURE,
 * MK_EMALFORMED: not the next one, or not signed by both majorities; MK_ELIMIT. */
int mk_reseat_learn(struct mk_group *g, const struct mk_roster_change *c, struct mk_fault *reterr);
/** The newest roster that is known here, applied or not; lent until another one is. */
const struct mk_roster *mk_reseat_newest(const struct mk_group *g);
/** What we are (voter, joining, outside); as leader, the next step. Part of the turn. */
void mk_reseat_turn(struct mk_group *g);
/** Something that steps depend on is another: links, ids, the role. */
void mk_reseat_look(struct mk_group *g);
uint64_t mk_reseat_deadline(const struct mk_group *g);
/** The log is dropped: the next start knows this roster, and no other peers. */
void mk_reseat_reset(struct mk_group *g, const struct mk_roster *r);
void mk_reseat_close(struct mk_group *g);
/** A change was certified: sends it to the peers that lack it. */
void mk_reseat_certified(struct mk_group *g);
uint64_t mk_reseat_epoch(const struct mk_group *g); /* the newest that is known here */
/** Up, but not with the Raft id of its seat. */
bool mk_reseat_lost_disk(const struct mk_group *g, const struct mk_member *m);

/** Somebody shows what it knows; takes c when it is 0. */
unsigned mk_lineage_accept(struct mk_group *g, struct mk_conv *c, const struct mk_roster_known *k,
                           char detail[MK_REASON_MAX]);
/** The certified change that led to an epoch, applied or still in the log; lent from arena, until
 * the loop is entered again. false: it is not here. */
bool mk_lineage_change(const struct mk_group *g, struct mk_roster_change *ret, uint64_t epoch,
                       struct mk_arena *arena);
void mk_lineage_link(struct mk_member *m); /* its link came up or went */
/** A link came up, of a peer without a slot. */
void mk_lineage_meet(struct mk_group *g, struct mk_link *l);
/** Shows a member what we know of rosters, when it is time; part of its turn. */
void mk_lineage_offer(struct mk_member *m);
uint64_t mk_lineage_due(const struct mk_member *m); /* when that is; UINT64_MAX: not */
void mk_lineage_turn(struct mk_group *g);
uint64_t mk_lineage_deadline(const struct mk_group *g);
void mk_lineage_init(struct mk_group *g);
void mk_lineage_close(struct mk_group *g);

void mk_epoch_turn(struct mk_group *g);
void mk_epoch_greet(struct mk_group *g, struct mk_member *m);
void mk_epoch_received(struct mk_group *g, struct mk_member *m,
                       const struct mk_change_signature *s);

/* --- versions -------------------------------------------------------------------------------- */

void mk_level_turn(struct mk_group *g); /* as leader: the next protocol, when all know it */
uint64_t mk_level_deadline(const struct mk_group *g);
/** A hello: its group's level as it knows it, the newest protocol of its link. 0, or the close
 * code that refuses it, with both numbers. */
unsigned mk_level_judge(const struct mk_member *m, uint16_t theirs, uint16_t newest,
                        char detail[MK_REASON_MAX]);
/** The log goes on at a protocol that is not known here. */
/** Is it of the roster, or still of the configuration? Then it is given the log. */
bool mk_level_takes_part(const struct mk_group *g, const struct mk_member *m);
void mk_level_propose(struct mk_group *g, const struct mk_logged *e);
void mk_level_checked(struct mk_group *g, uint64_t index, uint64_t nonce);

/* revise.c */
void mk_revise_greet(struct mk_group *g, struct mk_member *m);
void mk_revise_received(struct mk_group *g, struct mk_member *m, const struct mk_revises *known);
/** Do all members know a revision that is not in force? */
bool mk_revise_due(const struct mk_group *g);
/** Must this member's first clock reading wait for a revision? And mk_time_deadline() with that. */
bool mk_revise_holds_time(struct mk_group *g);
uint64_t mk_revise_time_deadline(const struct mk_group *g);
void mk_revise_propose(struct mk_group *g);
/** A Revise entry was applied or refused. */
void mk_revise_applied(struct mk_group *g);

/* --- the rest -------------------------------------------------------------------------------- */

void mk_found_open(struct mk_group *g);
void mk_found_turn(struct mk_group *g);
void mk_found_received(struct mk_group *g, struct mk_member *m, const struct mk_founding *f);
/** Is that pc(Founding) the stored one? */
bool mk_found_is_stored(const struct mk_group *g, struct mk_bytes founding);
/** The state has its Founding: the member fails unless it is the stored one. */
void mk_found_compare(struct mk_group *g);
/** For carry.c. _join keeps the Founding and starts with an empty log. _inherit stores it with the
 * Raft id that it lists for this member, and _tell tells the others once consensus runs. */
bool mk_found_as_planned(const struct mk_group *g, const struct mk_founding *f);
void mk_found_join(struct mk_group *g, const struct mk_founding *f);
void mk_found_inherit(struct mk_group *g, const struct mk_founding *f, uint64_t raft_id);
void mk_found_tell(struct mk_group *g);
void mk_found_close(struct mk_group *g);
void mk_found_withdraw(struct mk_group *g); /* the Raft id is named to nobody from now on */
void mk_found_forget(struct mk_group *g);   /* what was read from the disk does not count */
/** Nothing is stored any more: draws another Raft id. */
void mk_found_anew(struct mk_group *g);
/** It has caught up with what it may have signed before its disk was lost. */
void mk_found_joined(struct mk_group *g);

/** Founded: starts consensus, from what is durable. */
int mk_drive_open(struct mk_group *g, const struct mk_consensus_start *start,
                  struct mk_fault *reterr);
int mk_drive_recover(struct mk_group *g, struct mk_fault *reterr);
void mk_drive_received(struct mk_group *g, struct mk_member *m, struct mk_bytes raft);
void mk_drive_turn(struct mk_group *g);
/** The leader tells m of the commit index, in its next turn, if m may lack it. */
void mk_drive_tell_commit(struct mk_group *g, struct mk_member *m);
void mk_drive_link(struct mk_group *g, struct mk_member *m, bool up);
/** Tells consensus again which members it may speak to. */
void mk_drive_relink(struct mk_group *g);
void mk_drive_init(struct mk_group *g);
void mk_drive_close(struct mk_group *g);
uint64_t mk_drive_now_ms(const struct mk_group *g);

/** These entries are proposed, n > 0 of them, some marked already: marks those that are due. */
void mk_marks_set(struct mk_group *g, struct mk_blob **batch, unsigned n);
void mk_marks_leads(struct mk_group *g); /* we lead from now on */
/** What was marked last was not proposed after all; so many entries were without a mark before. */
void mk_marks_refused(struct mk_group *g, unsigned unmarked);
/** Proposes a mark, unless the log has one from that index on that is not a Check. */
void mk_marks_plain_from(struct mk_group *g, uint64_t index);
void mk_marks_interest(struct mk_group *g, int more);
void mk_marks_turn(struct mk_group *g);
/** Somebody may wait for certificates, here or at another member. */
bool mk_marks_awaited(const struct mk_group *g);
void mk_marks_abandoned(struct mk_group *g); /* a client left without its answers */
uint64_t mk_marks_deadline(const struct mk_group *g);

struct mk_process; /* beat.h */
/** Something happened: it is not idle. */
void mk_quiet_stir(struct mk_group *g);
void mk_quiet_ask(struct mk_group *g);  /* a leader that is idle; part of the turn */
void mk_quiet_turn(struct mk_group *g); /* it fell quiet, or woke */
/** It said something: its process lives. */
void mk_quiet_said(struct mk_member *m);
/** Called before anything that may wake: how long was the leader's process silent? */
void mk_quiet_heard(struct mk_group *g);
/** That process is silent, or gone: a group that rests with it wakes. */
void mk_quiet_lost(struct mk_group *g, struct mk_process *p);
uint64_t mk_quiet_deadline(const struct mk_group *g);
void mk_quiet_close(struct mk_group *g);

void mk_apply_turn(struct mk_group *g);
/** Nothing is applied before the loop's next turn, when what is sent now has left. */
void mk_apply_yield(struct mk_group *g);
/** A new turn of the loop has begun, so the next slice may be applied. */
void mk_apply_resume(struct mk_group *g);
uint64_t mk_apply_deadline(const struct mk_group *g);

void mk_time_open(struct mk_group *g);
void mk_time_want(struct mk_group *g);              /* asks for one Advance */
void mk_time_readers(struct mk_group *g, int more); /* one came (+1) or went (-1) */
void mk_time_turn(struct mk_group *g);
void mk_time_received(struct mk_group *g, struct mk_member *m, const struct mk_advance *a);
void mk_time_applied(struct mk_group *g);
uint64_t mk_time_deadline(const struct mk_group *g);

/** Reports damaged stored bytes, with file and position. The repair is up to the caller. */
void mk_group_damaged(struct mk_group *g, const char *what);
/* mend.c */
/** Opens as damaged: nothing that is stored is used. */
void mk_mend_begin(struct mk_group *g, const char *why);
/** The leader says that we acknowledged more than we have: stops, and is damaged at the next start.
 */
void mk_mend_forgot(struct mk_member *m, const char *detail);
void mk_mend_voting(struct mk_group *g); /* it has its vote: a repair is complete */
void mk_mend_close(struct mk_group *g);
void mk_mend_turn(struct mk_group *g);
void mk_mend_answered(struct mk_group *g, uint64_t id, const struct mk_outcome *o);
uint64_t mk_mend_deadline(const struct mk_group *g);
/* rollback.c */
struct mk_filling;
uint64_t mk_rollback_open(struct mk_group *g); /* the commit index that is stored; 0: none */
void mk_rollback_writing(struct mk_group *g);  /* entries are about to be stored */
void mk_rollback_check(struct mk_group *g,
                       const struct mk_member *from); /* after its raft message */
/** A snapshot was fetched from that Raft id. true: it is of another history, and the member stops.
 */
bool mk_rollback_refuses_snapshot(struct mk_group *g, uint64_t from, uint64_t index,
                                  const struct mk_filling *f);
void mk_rollback_erase(struct mk_group *g); /* from the store: the log is dropped */
void mk_rollback_close(struct mk_group *g);
/* snap_take.c */
void mk_snap_turn(struct mk_group *g);    /* takes one when it is time */
void mk_snap_release(struct mk_group *g); /* starts from a written one, if it may */
bool mk_snap_is_due(const struct mk_group *g);
bool mk_snap_is_busy(const struct mk_group *g); /* one is being taken, fetched or installed */
/** The present state is to be a snapshot: returns how many entries stay below it. */
unsigned mk_snap_begin(struct mk_group *g);
/** Writes the image of that index, which is taken. sealed is copied; NULL: it has no seals. */
void mk_snap_write(struct mk_group *g, struct mk_image *image, uint64_t index, unsigned trailing,
                   const struct mk_sealed_copy *sealed);
/** A whole file of that index, which came from another member, becomes the stored snapshot. */
void mk_snap_adopt(struct mk_group *g, uint64_t index, const struct mk_snap_info *info,
                   const struct mk_sealed_copy *sealed);
/** Our entries hold the log's oldest slot: frees it now, unless a new snapshot can and must. */
void mk_snap_unpin(struct mk_group *g, bool can_take);
void mk_snap_applied(struct mk_group *g, size_t bytes); /* an entry of that size */
void mk_snap_spent(struct mk_group *g, uint64_t ns);    /* on applying entries */
/** The state was replaced by a snapshot of that index and size. */
void mk_snap_loaded(struct mk_group *g, uint64_t index, uint64_t bytes);
/** Fills in the handle of a snapshot's file. */
void mk_snap_name(struct mk_snapshot_meta *meta, const struct mk_snap_info *info);
void mk_snap_vacate(struct mk_group *g); /* the next one keeps no entry below it */
/** The one at hand is not to be trusted: the next turn takes another, of the state in memory. */
void mk_snap_again(struct mk_group *g);
/** Our entries hold the log's oldest slot (mk_store_on_behind()). */
bool mk_snap_behind(void *group, bool pressed);
void mk_snap_take_stop(struct mk_group *g); /* forgets the one that is being taken */
/* snap_give.c */
#define MK_SNAP_WANTS_MAX 64u /* chunks that a member has asked for and not been sent */
void mk_snap_wanted(struct mk_group *g, struct mk_member *m, const struct mk_snap_want *w);
void mk_snap_give_stop(struct mk_member *m);
void mk_snap_give_stop_below(struct mk_group *g, uint64_t index); /* giving any older snapshot */
/** A conversation "snapshot": 0, or the close code that refuses it. */
unsigned mk_snap_give_accept(struct mk_group *g, struct mk_conv *c, char detail[MK_REASON_MAX]);
void mk_snap_give_close(struct mk_member *m); /* that conversation, if there is one */
void mk_snap_give_old(struct mk_group *g);    /* forgets those that nobody asks for any more */
uint64_t mk_snap_give_deadline(const struct mk_group *g);
bool mk_snap_gives(const struct mk_group *g);
/* snap_fetch.c */
#define MK_SNAP_HANDLE 40u /* bytes: u64le size, root */
void mk_snap_fetch(struct mk_group *g, const struct mk_snapshot_meta *meta, uint64_t from);
/** The same beside consensus, for bypass.c. It ends if it pauses. */
void mk_snap_fetch_beside(struct mk_group *g, const struct mk_snapshot_meta *meta, uint64_t from);
void mk_snap_fetch_stop_beside(struct mk_group *g);
void mk_snap_install(struct mk_group *g, const struct mk_snapshot_meta *meta);
void mk_snap_chunk_received(struct mk_group *g, struct mk_member *m, const struct mk_snap_chunk *c);
void mk_snap_link_lost(struct mk_group *g, struct mk_member *m);
void mk_snap_fetch_stop(struct mk_group *g);
void mk_snap_stalled(struct mk_group *g); /* part of the turn */
uint64_t mk_snap_deadline(const struct mk_group *g);
/* snap_load.c */
bool mk_snap_handle_get(const struct mk_snapshot_meta *m, struct mk_snap_info *ret);
/** Reads the file of that index into the next state. */
int mk_snap_fill(struct mk_group *g, uint64_t index, struct mk_filling **ret,
                 struct mk_fault *reterr);
/** Takes filling. */
int mk_snap_replace_state(struct mk_group *g, struct mk_filling *filling,
                          const struct mk_snapshot_meta *meta, struct mk_fault *reterr);
int mk_snap_recover(struct mk_group *g, const struct mk_snapshot_meta *meta,
                    struct mk_fault *reterr);

/* warning.c */
/** Two processes use that member's key, or it says so of ours. May drop its conversation. */
void mk_warning_copied_key(struct mk_member *m, const char *detail);
/** That node is refused a surface, whose commits its release would lose. */
void mk_warning_older_reader(struct mk_group *g, const struct mk_peer *peer, const char *surface);
/** What that member (may be NULL) said or sent is not believed. The text follows its name. */
void mk_warning_doubt(struct mk_group *g, const struct mk_member *m, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* operate.c */
void mk_operate_turn(struct mk_group *g); /* a leader whose disk hangs hands over */

/* placement.c */
void mk_placement_leads(struct mk_group *g); /* we lead from now on */
/** The lead is being handed over, and is to stay where it goes. */
void mk_placement_hold(struct mk_group *g);
void mk_placement_received(struct mk_group *g, struct mk_member *m, const struct mk_placement *p);
void mk_placement_turn(struct mk_group *g);
uint64_t mk_placement_deadline(const struct mk_group *g);

/* --- elections (candidacy.c) ---------------------------------------------------------------- */

#define MK_CANDIDATES_MAX 32u /* groups of a process that stand for election at once */
/** The timer of a member that does not lead has ended: may it stand? False: it waits in line, and
 * gets a turn when it may. */
bool mk_candidacy_may(struct mk_group *g);
/** Whether we are linked to a majority of the voters, counting ourselves. */
bool mk_candidacy_can_win(struct mk_group *g);
/** When its timer is to be looked at, ms; UINT64_MAX: it has none. */
uint64_t mk_candidacy_deadline(const struct mk_group *g);
/** After consensus had its say: a place that is needed no more is given to the next. */
void mk_candidacy_turn(struct mk_group *g);
void mk_candidacy_close(struct mk_group *g);
/** Before it leaves the hub. */
void mk_candidacy_gone(struct mk_group *g);

/** Only while g->trace.active: at the end of a turn, and when a command was applied. */
void mk_trace_turn(struct mk_group *g);
void mk_trace_command(struct mk_group *g, uint64_t index, const struct mk_applied *a);
void mk_trace_close(struct mk_group *g);

/** A step of the change to an epoch. */
void mk_course_epoch(struct mk_group *g, enum mk_course_step step, uint64_t epoch);
void mk_course_turn(struct mk_group *g);
void mk_course_close(struct mk_group *g);

/* --- turn.c, life.c ------------------------------------------------------------------------- */

void mk_turn_init(struct mk_group *g);
void mk_turn_close(struct mk_group *g);
/** Asserts that the move is allowed. false: it is in that state already, or has failed. */
bool mk_life_move(struct mk_group *g, enum mk_group_state to);
/** Stops the member for a removal, which will open it again. */
void mk_life_halt(struct mk_group *g, const char *why);
/** As mk_group_fail(), also of a member that has failed, and no removal brings it back. */
void mk_life_give_up(struct mk_group *g, int err, const char *what);
/** The same, with this text alone. */
void mk_life_stop(struct mk_group *g, const char *why);
bool mk_life_has_given_up(const struct mk_group *g);
/** Closes the member and opens it from its store, but for its watches and its removal. With a
 * reason, it stays halted. Inside its turn only as the first step, which then ends the turn. */
void mk_group_reopen(struct mk_group *g, const char *halt);
/** Asks for a turn. */
void mk_group_wake(struct mk_group *g);
void mk_group_changed(struct mk_group *g); /* tells the watches */
/** This member stops: its disk failed, or its log and consensus contradict each other. */
void mk_group_fail(struct mk_group *g, int err, const char *what);
bool mk_group_leads(const struct mk_group *g);
void mk_group_why(const struct mk_group *g, char out[256]);

#endif
