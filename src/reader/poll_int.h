/* poll_int.h - what the files of polls share: whom to ask (poll.c), the conversations
 * (poll_members.c), and what the answers add up to (poll_votes.c). */
#ifndef READER_POLL_INT_H
#define READER_POLL_INT_H

#include "reader/client_int.h"
#include "reader/poll.h"

/** A member of the newest roster. */
struct mk_poll_member {
    struct mk_polls *of;
    struct mk_peer peer;
    struct mk_conv *conv;
    bool blocked;
    bool defers;       /* it has sent MK_EXEC_STEP_DEFERS */
    uint64_t retry_ns; /* of the member in this process, which the chooser does not know */
};

/** All polls of a client. */
struct mk_polls {
    struct mk_client *client;
    struct mk_chooser chooser;
    struct mk_task task;
    struct mk_timer timer;
    uint64_t epoch; /* of `members`; 0: they are not listed yet */
    struct mk_poll_member members[MK_ROSTER_MAX];
    uint8_t order[MK_ROSTER_MAX]; /* in which they are asked */
    unsigned n_members;
    bool tolerates_liars;
    size_t to_forge, quorum;
    uint64_t patience_ns; /* after which a further member is asked */
    uint64_t changing_ns; /* until when answers are expected to change while a poll runs */
    struct mk_list all;   /* oldest first */
    struct mk_list due;   /* in this turn */
    unsigned n;
    uint64_t ids;
    struct mk_list kept; /* the read transactions that have begun and not ended */
};

/** What one member has been asked in one poll. */
struct mk_poll_ask {
    enum { MK_ASK_NONE, MK_ASK_OPEN, MK_ASK_VOTED, MK_ASK_FAILED } state;
    bool is_deferred;
    bool has_begun;       /* OPEN: it has said that the query runs, perhaps before its turn */
    bool was_lost;        /* while it ran the query, */
    bool is_missed;       /* and it has not answered since */
    bool is_recent;       /* it has voted, and is asked with MK_POLL_RECENT once */
    uint64_t least_entry; /* that of this vote: an earlier one may be stale */
    unsigned tries;
    uint64_t again_ns; /* NONE: not before */
    uint64_t until_ns; /* OPEN: when another member is asked too */
    uint64_t begun_ns; /* OPEN: when it said that the query runs; or 0 */
    int status;        /* FAILED, with: */
    enum mk_cause cause;
};

struct mk_poll_vote {
    unsigned member;
    struct mk_id outcome; /* its hash */
    uint64_t entry, time_ms;
    bool needs_quorum;
    struct mk_vouch_signature signature;
};

struct mk_poll {
    struct mk_list node, due;
    struct mk_polls *of;
    struct mk_polling *user;
    struct mk_poll_options o;
    struct mk_buf query;
    uint64_t id, began_ns, deadline_ns;
    struct mk_buf awaited; /* the versions of o.change, which is not kept; with: */
    uint64_t after_entry, await_ns;
    bool follows;      /* the first answers differed, or it begins a read transaction */
    bool is_slow;      /* a member took long to run it */
    bool was_sent;     /* to any member */
    bool has_repeated; /* those who had voted were asked again, beside the last member */
    uint64_t pause_ns; /* a member was lost while it ran the query: no other runs it before */
    struct mk_poll_ask asks[MK_ROSTER_MAX];
    struct mk_buf votes;
    bool has_reported; /* a dissent */
    /* The answer, which may wait for the signature of a member that has contradicted it. */
    bool is_decided;
    struct mk_poll_vote winner;
    struct mk_buf outcome;
    uint64_t linger_ns;
    int failure;          /* that so many members have given that one is honest; or 0 */
    struct mk_fault said; /* that failure, or why a member waits */
    struct mk_peer said_by;
};

/* --- poll.c ----------------------------------------------------------------------------------- */

void mk_polls_wake(struct mk_polls *s);
/** Takes a member's message about a poll. */
void mk_polls_receive(struct mk_poll_member *m, const struct mk_exec_answer *a);
/** That member's conversation has ended. */
void mk_polls_lose(struct mk_poll_member *m);

/* --- poll_members.c --------------------------------------------------------------------------- */

/** Lists the members anew if the roster has changed, which closes their conversations, and then
 * returns true. */
bool mk_poll_members_refresh(struct mk_polls *s);
void mk_poll_members_close(struct mk_polls *s);
/** Are answers of that epoch those of the listed members, under their trust? */
bool mk_poll_members_count_for(const struct mk_polls *s, uint64_t epoch);
/** Opens a conversation if it must. False: the member cannot be asked now. */
bool mk_poll_member_connect(struct mk_poll_member *m);
/** False: it was not sent. */
bool mk_poll_member_send(struct mk_poll_member *m, const struct mk_exec_request *r);
void mk_poll_member_drop(struct mk_poll_member *m, unsigned close, const char *detail, bool lied);
/** When a member that has failed may be asked again; UINT64_MAX: none is waited for. */
uint64_t mk_poll_members_retry_ns(struct mk_polls *s);
/** Has every member refused the client, or lied? */
bool mk_poll_members_are_hopeless(struct mk_polls *s);
/** Those of the bits are asked first from now on. */
void mk_poll_members_prefer(struct mk_polls *s, unsigned members);

/* --- poll_votes.c ----------------------------------------------------------------------------- */

enum mk_poll_verdict {
    MK_POLL_UNDECIDED,
    MK_POLL_AGREED,            /* on the vote that was added */
    MK_POLL_DIFFERS,           /* the members may be at different entries */
    MK_POLL_NOT_DETERMINISTIC, /* honest members differ at one entry */
};
/** False: its signature is needed, and is invalid. */
[[nodiscard]] bool mk_votes_verify(const struct mk_poll *p, const struct mk_poll_vote *v);
enum mk_poll_verdict mk_votes_add(struct mk_poll *p, const struct mk_poll_vote *v);
/** How many members must answer alike, as far as is known. */
size_t mk_votes_needed(const struct mk_poll *p);
/** The members, as bits, whose votes count together with v. */
unsigned mk_votes_like(const struct mk_poll *p, const struct mk_poll_vote *v);
/** Have two members given different answers at one entry? */
bool mk_votes_contradict(const struct mk_poll *p);
/** Sets the lowest entry and time among the winners, so that a liar cannot make an answer look
 * newer than it is. */
void mk_votes_date(const struct mk_poll *p, struct mk_poll_result *io);
/** Has that member contradicted the winner at one entry, and signed nothing yet? */
bool mk_votes_owes_signature(const struct mk_poll *p, unsigned member);
/** Tells the members if two of them have signed different answers at v's entry. */
void mk_votes_report_dissent(struct mk_poll *p, const struct mk_poll_vote *v);
struct mk_certificate mk_votes_certificate(const struct mk_poll *p,
                                           struct mk_peer_signature room[MK_ROSTER_MAX]);

#endif
