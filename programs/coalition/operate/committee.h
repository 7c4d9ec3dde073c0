/* committee.h - what the files of `coalition committee` share. An int is an exit status. */
#ifndef PROGRAMS_COMMITTEE_H
#define PROGRAMS_COMMITTEE_H

#include "agent.h"
#include "committee_print.h"
#include "owners.h"
#include "present.h"
#include "signing.h"

#define COMMITTEE_AGAIN_MS 100u
#define COMMITTEE_LOOK_MS \
    3000u /* for a member to answer, or to apply what the leader has committed */
#define COMMITTEE_WAIT_MS 60000u

struct committee_input {
    const char *file, *component;
    struct signing signing;
    struct mk_peer add[MK_ROSTER_MAX], leaving[MK_ROSTER_MAX];
    struct mk_peer leader; /* of --transfer PEER; without PEER, the one that is to give way */
    const char *adding[MK_ROSTER_MAX], *remove[MK_ROSTER_MAX], *to; /* as they were typed */
    unsigned n_add, n_remove;
    const char *order;
    bool force, yes, cancel, may_stop;
    enum mk_trust_rule takes; /* with the next roster */
    bool keeps_majority;      /* --quorum majority */
    bool transfer, check, recover, accept_loss, wait, trace, json, timeout_given;
    uint32_t timeout_ms;
    bool follows;               /* `file` may be from before a rotation */
    bool has_successor;         /* of the committee at hand; it is shown too */
    const struct present *node; /* of `file`; NULL if that has the committee's successor */
};

/** What the members said when they were last asked. */
struct committee_view {
    struct mk_survey *survey;
    uint32_t look_ms; /* grows with the time that answers take */
    json_t *recovery; /* the plan that was carried out; owned, or NULL */
    struct health health;
    json_t *course; /* [{peer, unix_ms, epoch, step, of}] of all who answered; owned */
    const struct mk_component_status
        *component;        /* as the leader has it, else the member that knows most */
    struct mk_str address; /* of that member, or of the one through which it answered */
};

/** Asks the members again. false: none answered. */
bool committee_survey(const struct component *c, struct committee_view *v, uint32_t timeout_ms);
/** Frees the answers. The survey and the recovery stay. */
void committee_view_done(struct committee_view *v);
/** Waits for a first answer. */
int committee_reach(const struct committee_input *in, struct agent *a, const struct component *c,
                    struct committee_view *v, uint64_t deadline);
/** Prints the committee, after waiting for its health if `in` asks for that. */
int committee_report(const struct committee_input *in, struct agent *a, const struct component *c,
                     struct committee_view *v, uint64_t deadline);

bool committee_changes_roster(const struct committee_input *in);
/** Carries out the change, check or recovery that `in` asks for, if any. v has answers. */
int committee_change(struct committee_input *in, struct agent *a, const struct component *c,
                     struct committee_view *v, uint64_t deadline);

#endif
