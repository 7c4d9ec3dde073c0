/* follow_int.h - what the files of a follower share.
 *
 *   follow.c          opening and closing; what the owner is told
 *   follow_member.c   choosing a member, asking it, and leaving a silent one
 *   follow_receive.c  the member's messages
 *   follow_partial.c  how a follower of only some keys gets its first entries
 *   follow_gap.c      what a thorough follower tries before it accepts a gap
 *   follow_stored.c   continuing from a stored copy
 *   follow_erased.c   verifying and reporting erasures
 *   follow_current.c  whether it has what the committee has now
 *   follow_share.c    one subscription for the followers of a bond */
#ifndef READER_FOLLOW_INT_H
#define READER_FOLLOW_INT_H

#include "reader/chain.h"
#include "reader/choose.h"
#include "reader/pace.h"
#include "reader/rooting.h"

enum follow_state {
    FOLLOW_IDLE,
    FOLLOW_HELLO,
    FOLLOW_LOOKUP,
    FOLLOW_SNAPSHOT,
    FOLLOW_FOLLOWS,
    FOLLOW_SUBSCRIBED, /* to another follower */
    FOLLOW_FAILED
};

/** The search for a member that still has the next commit. */
struct follow_gap {
    unsigned asked; /* members that lack it */
    struct mk_peer best;
    uint64_t best_next;         /* the lowest commit that any of them offered */
    uint64_t ask_after, margin; /* of a map: where the present member is asked to begin */
};

struct follow_erased {
    struct mk_erasures list;  /* of a stream, as the member has sent it */
    struct mk_id told;        /* the root up to which the owner knows it */
    uint64_t past, told_past; /* of a map */
    bool any;                 /* a commit has come as erased */
    bool delivered;           /* the commit that is delivered is */
};

struct mk_follow {
    /* What every commit needs comes first, and is prefetched. */
    struct mk_list shared;      /* in its source's subscribers, in mk_env_sources(), or in none */
    struct mk_list subscribers; /* of a source */
    const struct mk_follow_cbs *cbs;
    void *owner;
    struct mk_env *env;
    struct mk_reader_memory *memory;
    enum follow_state state;
    unsigned depth; /* events being handled */
    bool closed;    /* in one of them */
    bool paused;
    bool due_certified, due_snapshot; /* to be reported */
    bool has_certificate;
    bool omitted; /* the payload of the commit that is delivered */
    uint64_t gap_from, gap_to;
    struct mk_follow_options o;
    struct mk_chain chain;
    struct mk_id before, delivered; /* the hashes before and of the commit that is delivered */
    struct mk_certificate certificate;
    struct mk_peer_signature signatures[MK_ROSTER_MAX];

    struct mk_rooting rooting; /* of chain.base: nothing else looks at it meanwhile */
    struct mk_conv *conv;
    struct mk_peer peer; /* the member in use */
    struct mk_pace pace;
    uint64_t owing_ns;     /* since when the copy is known to be behind; 0: it is not */
    unsigned misses;       /* members in a row that left it so */
    unsigned diverged;     /* members whose history lacks a point that the reader knew before */
    bool was_contradicted; /* a member's history lacks the follower's commit */
    bool heard_newest; /* a member has shown this follow a certificate that it has not reached */
    bool resumed;      /* what was held back by the pause goes on in the next turn */
    bool snap_begun;
    bool restored;      /* the map came from disk */
    bool catches_up;    /* its first head must be at `welcomed` or later */
    bool loading;       /* a partial copy needs its entries, for the first time or after a gap */
    bool scans;         /* it gets them from a snapshot, and not by a look-up */
    uint64_t welcomed;  /* the index that the member's welcome named */
    uint64_t snap_left; /* items to come */
    size_t owed;        /* credit not given back while paused */
    struct mk_follow *source; /* while it is SUBSCRIBED */
    uint64_t asked_ns;        /* when the conversation was opened */
    uint64_t owed_index;      /* the index that the last welcome named */
    uint64_t renewed_ns;      /* when it last reached a new certificate */
    bool must_ask;            /* again, because this process has paused */
    struct follow_gap gap;
    bool asks_all, tells_start; /* see gap.h */
    struct follow_erased erased;
    struct mk_from_after remembered; /* the head to check; index 0: none */
    bool probing;                    /* the member in use was asked for that */
    struct mk_chooser chooser;
    struct mk_component component;

    struct mk_arena arena; /* of component */
    struct mk_net *net;
    struct mk_peers through;
    struct mk_net_watch watch;
    struct mk_task task;
    struct mk_timer timer; /* next try, or silence */
    struct mk_ack first;   /* what a map's first snapshot must include */
    struct mk_watch acks;
};

/* follow.c */
/** These enclose each event, since a callback may close the follower. */
void mk_follow_enter(struct mk_follow *f);
void mk_follow_leave(struct mk_follow *f);
void mk_follow_wake(struct mk_follow *f);
void mk_follow_fail(struct mk_follow *f, int status, const struct mk_fault *fault);
void mk_follow_forget_shown(struct mk_follow *f);
void mk_follow_lose_member(struct mk_follow *f, unsigned close, const struct mk_fault *why,
                           bool lied);
void mk_follow_drop_member(struct mk_follow *f, unsigned close, const char *detail, bool lied);
void mk_follow_reject_liar(struct mk_follow *f, const char *detail);
/** The member's history lacks the commit that the follower has. */
void mk_follow_reject_diverging(struct mk_follow *f);
/** Moves to the newest known head, if what has arrived leads there. True: it has. */
[[nodiscard]] bool mk_follow_verify(struct mk_follow *f);
/** Verifies, and tells the owner and the subscribers. */
void mk_follow_certify(struct mk_follow *f);
void mk_follow_deliver(struct mk_follow *f);

/* follow_member.c */
/** Opens a conversation on the link. It replaces the present one, if there is any. */
void mk_follow_ask(struct mk_follow *f, struct mk_link *link);
void mk_follow_note_behind(struct mk_follow *f);
void mk_follow_advance(struct mk_follow *f);

/* follow_receive.c */
extern const struct mk_conv_cbs mk_follow_conv_cbs;
/** Adds a certificate to the reader's memory. False: the member was dropped, or the follower
 * failed. */
bool mk_follow_accept(struct mk_follow *f, const struct mk_certificate *c);

/* follow_gap.c */
/** True: the welcome skips commits, and the follower has asked again, here or elsewhere. */
bool mk_follow_avoids_gap(struct mk_follow *f, const struct mk_welcome *w);

/* follow_erased.c */
void mk_follow_on_erased(struct mk_follow *f, const struct mk_erased_record *r);
void mk_follow_on_erasures(struct mk_follow *f, const struct mk_erasure_list *l);
void mk_follow_on_past_erased(struct mk_follow *f, uint64_t index);
/** Does that head certify each erasure that the member claims among the commits up to it? */
bool mk_follow_erased_are_certified(const struct mk_follow *f, const struct mk_head *head);
/** These call the owner, if there is news. */
void mk_follow_tell_erasures(struct mk_follow *f);
void mk_follow_tell_past_erased(struct mk_follow *f);

/* follow_stored.c */
/** True: the welcome shows a restored map to be useless, and the follower has asked again. */
bool mk_follow_discards_restored(struct mk_follow *f, const struct mk_welcome *w);
/** Changes *ret if the member is to be asked for the remembered head. */
void mk_follow_probe(struct mk_follow *f, struct mk_from *ret);
/** True: the welcome answers that, and the follower has asked again or dropped the member. */
bool mk_follow_ends_probe(struct mk_follow *f, const struct mk_welcome *w);

/* follow_partial.c */
/** Where a follower that is loading asks to begin. */
struct mk_from mk_follow_partial_from(const struct mk_follow *f);
/** Sends the look-up that goes with a hello. */
void mk_follow_partial_ask(struct mk_follow *f);
/** False: the welcome is to be handled as for a whole copy. */
bool mk_follow_partial_welcome(struct mk_follow *f, const struct mk_welcome *w);
/** Is it reading the pages of a range? It then takes certificates too. */
bool mk_follow_partial_pages(const struct mk_follow *f);
/** m is Found, FoundRange or Gone, or such a certificate. */
void mk_follow_partial_answer(struct mk_follow *f, const struct mk_surface_message *m);

/* follow_share.c */
/** After a delivery: subscribes to an equal follower, or offers itself as a source. */
void mk_follow_share(struct mk_follow *f);
/** f stops being a subscriber or a source. */
void mk_follow_unshare(struct mk_follow *f);
/** Commits have come: loads what their delivery to f and its subscribers will touch. */
void mk_follow_prefetch(const struct mk_follow *f);
/** Delivers what f has just verified to its owner, and then to its subscribers. */
void mk_follow_deliver_all(struct mk_follow *f);

#endif
