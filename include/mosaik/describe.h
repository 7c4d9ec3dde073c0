/* describe.h - what a member says of the component that it runs, to those who have only a
 * reference to it (spec/committees.md, "Asking a member").
 *
 * An answer is one member's word. The asker checks a config against the bond's deployment id
 * (coalition/members.h does), and a retirement by reading the certified marker. */
#ifndef MOSAIK_DESCRIBE_H
#define MOSAIK_DESCRIBE_H

#include <mosaik/node.h>
#include <mosaik/world.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Has the node give this text (copied) to anybody who asks for the config of a deployment that
 * runs here. Does nothing if it is no member of that deployment. */
void mk_node_describe(struct mk_node *n, const struct mk_id *deployment, struct mk_bytes config);

enum mk_ask_for {
    MK_ASK_CONFIG,   /* the text of mk_node_describe() */
    MK_ASK_RETIRED,  /* nothing; MK_ENOTFOUND while the member knows no marker */
    MK_ASK_STANDING, /* pc(MemberStanding) */
};

/** What one member says of its deployment; unverified. */
#define MK_MEMBER_STANDING_TABLE(F, S)                             \
    F(S, mk_peer, peer)                                            \
    F(S, mk_bool, retired)                                         \
    F(S, mk_u64, epoch)                 /* of its newest roster */ \
    F(S, mk_opt_peer, present_operator) /* as its committee records it */
MK_STRUCT_DECLARE(mk_member_standing, MK_MEMBER_STANDING_TABLE)

/** A question to the members of a bond, one at a time. Zero it and set cb. It may be used again,
 * and then asks the next member. */
struct mk_member_ask {
    /** Comes once, from the loop. answer is lent. MK_ENOTFOUND; MK_ETIMEDOUT; MK_EREFUSED: the
     * member gives no such answer, and fault says why. */
    void (*cb)(struct mk_member_ask *x, int status, struct mk_bytes answer,
               const struct mk_fault *fault);
    /* private */
    void *conv;
    struct mk_timer timer;
    struct mk_id deployment;
    enum mk_ask_for what;
    size_t turn;
};
/** Asks one linked member. 0 and later cb; MK_EUNREACHABLE: none is linked; MK_EFULL: x is under
 * way, or the link is full. */
int mk_bond_ask(struct mk_bond *b, struct mk_member_ask *x, enum mk_ask_for what);
/** No cb follows. Fine for one that is not under way. Call it before the network closes. */
void mk_member_ask_cancel(struct mk_member_ask *x);

/** The operator's Deployment by which b is bound; lent until the loop is entered again.
 * MK_ENOTFOUND: it is not bound, or by a file alone. */
int mk_bond_record(struct mk_bond *b, struct mk_deployment *ret);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_DESCRIBE_H */
