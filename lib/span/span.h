/* span.h - the frame for organisms that observe others (spec/society.md).
 *
 * Such an organism follows a surface of each of its members, puts every commit into its own log
 * with the evidence that resolves it, gathers the commits into cases, and publishes when a case is
 * over. The frame does all of that; the organism supplies the functions of struct span_rules.
 *
 *   member --commit--> driver --Observe + evidence--> key() --> fold() into the case
 *                        '------Seal, when it is due----------> seal() publishes
 *
 * README.md in this folder has the keys of a file, the limits and the metrics. organisms/correlate
 * is a small example. */
#ifndef ORGANISMS_SPAN_H
#define ORGANISMS_SPAN_H

#include <coalition/modules.h>
#include <coalition/service.h>
#include <mosaik/cap.h>
#include <mosaik/driver.h>
#include <mosaik/evidence.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SPAN_CITED_MAX 3u         /* surfaces of one member */
#define SPAN_MEMBERS_MAX 64u      /* members that a content names */
#define SPAN_DEPLOYMENTS_MAX 240u /* present ones, so also the most members at once */
#define SPAN_HISTORIES_MAX 8u     /* deployments of one member whose progress is remembered */
#define SPAN_CASES_MAX 4096u      /* open at once */
#define SPAN_KEPT_MAX (48u << 10) /* bytes that an organism keeps in one case */
#define SPAN_RATE_MAX 1024u       /* commits of one voice that are observed in a minute */
#define SPAN_SEALS_MAX 64u        /* cases that one Seal ends */

/* --- the content ------------------------------------------------------------------------------ */

enum span_role {
    SPAN_VOICE,
    SPAN_JUDGE,
    SPAN_RANKS,
    SPAN_MARKET,
    SPAN_FABRIC,
    SPAN_CLOCK,
    SPAN_ROLES
};
/** An enum span_role as a u8 with names. */
#define SPAN_ROLE_TABLE(F, S) \
    F(S, Voice, SPAN_VOICE)   \
    F(S, Judge, SPAN_JUDGE)   \
    F(S, Ranks, SPAN_RANKS)   \
    F(S, Market, SPAN_MARKET) \
    F(S, Fabric, SPAN_FABRIC) \
    F(S, Clock, SPAN_CLOCK)
MK_CHOICE_DECLARE(span_role, SPAN_ROLE_TABLE)
/** "voice", "judge", ...; role is below SPAN_ROLES. */
const char *span_role_name(unsigned role);

/** Who may add members later. */
#define SPAN_ENROLMENT_TABLE(F, S)                 \
    F(S, Fixed, 0)   /* nobody */                  \
    F(S, Curated, 1) /* the organism's operator */ \
    F(S, Open, 2)    /* also anybody, as a voice */
MK_CHOICE_DECLARE(span_enrolment, SPAN_ENROLMENT_TABLE)

#define SPAN_MEMBER_TABLE(F, S)                               \
    F(S, mk_id, stable_id) /* of a module: its module_root */ \
    F(S, span_role, role)                                     \
    F(S, mk_peer, operator) /* who signs its Deployments */
MK_STRUCT_DECLARE(span_member, SPAN_MEMBER_TABLE)
MK_SEQ_DECLARE(span_members, span_member) /* sorted by stable id */

/** The first field, `frame`, of each content. Times are in the clock's unit. */
#define SPAN_FRAME_TABLE(F, S)                                                              \
    F(S, span_members, members)                                                             \
    F(S, span_enrolment, enrol)                                                             \
    F(S, mk_u16, per_operator) /* voices that one operator may enrol */                     \
    F(S, coa_clock, clock)     /* machine time, or the ticks of the member `clock` */       \
    F(S, coa_ms, window)       /* a case ends so long after it opened; 0: never */          \
    F(S, mk_u16, quorum)       /* voices that a case needs */                               \
    F(S, coa_ms, patience)     /* a voice silent for longer is not waited for; 0: always */ \
    F(S, mk_u16, attested_bps) /* above 0: signers need such a card of the member `fabric` */
MK_STRUCT_DECLARE(span_frame, SPAN_FRAME_TABLE)

/** For the struct coa_form and the struct coa_service of a content that begins with a frame. */
int span_shorten(struct coa_tree *table, struct mk_fault *reterr); /* role: voice by default */
void span_complete(void *content, struct coa_tree *table);         /* patience: ten windows */
MK_NODISCARD int span_check(const void *content, struct mk_fault *reterr);
MK_NODISCARD int span_check_span(const void *content, const struct coa_organism_config *config,
                                 struct mk_fault *reterr);
/** span_check(), and that each member is the fabric, the clock, or has a role of the mask `roles`.
 */
MK_NODISCARD int span_check_roles(const struct span_frame *f, unsigned roles,
                                  struct mk_fault *reterr);
extern const struct coa_command span_commands[]; /* `enrol`, `dismiss` and `accept-...` */
/** The name of a choice among a service's `values`, from which `enrol --as` takes its roles. */
#define SPAN_ROLE_NAMES "SourceRole"
/** Like coa_tool_execute(), for one of the organism's own commands. */
int span_tool_execute(struct coa_tool *t, struct mk_bond *bond, const struct mk_type *type,
                      const void *command, struct mk_outcome *ret);

/* --- commands: each travels as pc(Evidenced) -------------------------------------------------- */

MK_SEQ_DECLARE(span_pointers, mk_evidence_pointer) /* 1 to MK_EVIDENCE_MAX */
#define SPAN_OBSERVE_TABLE(F, S) F(S, span_pointers, pointers)
MK_STRUCT_DECLARE(span_observe, SPAN_OBSERVE_TABLE)
#define SPAN_ENROL_TABLE(F, S) \
    F(S, span_role, role)      \
    F(S, mk_deployment, record)
MK_STRUCT_DECLARE(span_enrol, SPAN_ENROL_TABLE)
#define SPAN_DISMISS_TABLE(F, S) F(S, mk_member_id, member)
MK_STRUCT_DECLARE(span_dismiss, SPAN_DISMISS_TABLE)
#define SPAN_OWN_TABLE(F, S) F(S, mk_blob, command)
MK_STRUCT_DECLARE(span_own, SPAN_OWN_TABLE)
/** The sender cannot get the commits between `after` and `next` of one surface of a member. Only
 * where a minority may lie. */
#define SPAN_SKIP_TABLE(F, S)                                     \
    F(S, mk_member_id, member)                                    \
    F(S, mk_u8, surface) /* its number among those of the role */ \
    F(S, mk_id, deployment)                                       \
    F(S, mk_u64, after)                                           \
    F(S, mk_u64, next)
MK_STRUCT_DECLARE(span_skip, SPAN_SKIP_TABLE)
/** A member has passed to the operator who signed `record` (mosaik/handover.h). */
#define SPAN_HANDOVER_TABLE(F, S) \
    F(S, mk_deployment, record)   \
    F(S, mk_roster_changes, chain) /* from the key that is enrolled */
MK_STRUCT_DECLARE(span_handover, SPAN_HANDOVER_TABLE)
/** The commits of a member that were missed have been dealt with, so `doctor` may pass again. */
#define SPAN_ACCEPT_TABLE(F, S) \
    F(S, mk_member_id, member)  \
    F(S, mk_u64, missing) /* how many; a gap that the sender has not seen refuses the command */
MK_STRUCT_DECLARE(span_accept, SPAN_ACCEPT_TABLE)
/** A member's committee has carried its state to a new deployment (spec/committees.md). */
#define SPAN_CARRY_TABLE(F, S)                                                           \
    F(S, mk_member_id, member)                                                           \
    F(S, mk_roster_changes, chain) /* from the enrolled roster to the one that signed */ \
    F(S, mk_blob, carried)         /* pc(Carried) */
MK_STRUCT_DECLARE(span_carry, SPAN_CARRY_TABLE)
/** The observer's owners follow a record that does not descend from the member's roster. */
#define SPAN_ACCEPT_DEPLOYMENT_TABLE(F, S) F(S, mk_deployment, record)
MK_STRUCT_DECLARE(span_accept_deployment, SPAN_ACCEPT_DEPLOYMENT_TABLE)
#define SPAN_COMMAND_TABLE(F, S)                                                                \
    F(S, Observe, 0, span_observe, observe)       /* from the roster; answers pc(SpanCounts) */ \
    F(S, Seal, 1, mk_unit, seal)                  /* from the roster; ends what is due */       \
    F(S, Enrol, 2, span_enrol, enrol)             /* a new member, or a newer record of one */  \
    F(S, Dismiss, 3, span_dismiss, dismiss)       /* from our operator or the member's */       \
    F(S, Own, 4, span_own, own)                   /* for span_rules.command */                  \
    F(S, Skip, 5, span_skip, skip)                /* from the roster */                         \
    F(S, Handover, 6, span_handover, handover)    /* from the roster; revision 2 */             \
    F(S, AcceptGaps, 7, span_accept, accept_gaps) /* from our operator or roster; revision 3 */ \
    F(S, Carry, 8, span_carry, carry)             /* from the roster; revision 3 */             \
    F(S, AcceptDeployment, 9, span_accept_deployment, accept_deployment) /* revision 5 */
MK_ENUM_DECLARE(span_command, SPAN_COMMAND_TABLE)
/** Appends a command as it travels. evidence: one exhibit a pointer of an Observe; else NULL. */
void span_command_put(struct mk_buf *out, const struct span_command *c,
                      const struct mk_exhibit *evidence);

/** The same of pc(*command), one of the organism's own. */
void span_own_put(struct mk_buf *out, const struct mk_type *type, const void *command);

/** What became of observed commits. */
#define SPAN_COUNTS_TABLE(F, S)                                          \
    F(S, mk_u64, taken)                                                  \
    F(S, mk_u64, repeated)   /* not above the last one of its surface */ \
    F(S, mk_u64, late)       /* its case is over */                      \
    F(S, mk_u64, flood)      /* dropped for lack of room */              \
    F(S, mk_u64, unattested) /* a signer has no card */
MK_STRUCT_DECLARE(span_counts, SPAN_COUNTS_TABLE)

/** An item of a fabric's stream `attested`, from which the frame learns who has a card. */
#define SPAN_ATTESTED_TABLE(F, S)           \
    F(S, mk_u64, seq)                       \
    F(S, mk_peer, peer)                     \
    F(S, mk_u16, score_bps)                 \
    F(S, mk_u64, valid_until_ms)            \
    F(S, mk_opt_measurements, measurements) \
    F(S, mk_id, evidence)
MK_STRUCT_DECLARE(span_attested, SPAN_ATTESTED_TABLE)

/* --- what an organism supplies ---------------------------------------------------------------- */

struct span; /* the frame's state; lent for the call, as is all that follows */

/** A member's commit, proven. Retirement markers stay with the frame. */
struct span_datum {
    const struct mk_resolved *commit;
    enum span_role role;
    const struct mk_peer *operator_, *signers; /* signers: the keys that certified it */
    size_t n_signers;
    /** The stream's item, or the value that a map inserts, decoded. NULL: there is none, or it is
     * malformed. */
    const void *value;
    struct mk_id before; /* the hash of the previous commit */
};

/** Commits of a member that will never be observed, since it no longer retains them. */
struct span_missed {
    const struct mk_id *stable_id;
    const struct mk_surface_spec *spec;
    uint64_t first, last;
};

struct span_case {
    struct mk_bytes key;
    uint64_t opened, due;   /* in the clock's unit; due UINT64_MAX: never */
    unsigned spoke, voices; /* how many voices spoke of it; how many are waited for */
    struct mk_buf *kept;    /* the organism's, up to SPAN_KEPT_MAX; part of the snapshot */
};

struct span_rules {
    /** What is followed of a member in each role; spec NULL: no more. A role without a surface
     * cannot be enrolled. The frame itself fills in SPAN_FABRIC and SPAN_CLOCK. */
    struct mk_evidence_surface cited[SPAN_ROLES][SPAN_CITED_MAX];
    /** A case ends before its window once a quorum and all that are waited for have spoken. */
    bool early;
    /** With `early`: a quorum of 0 stands for more than half of all voices. */
    bool majority;
    /** Which case does d belong to? 0 and its key; MK_ENOTFOUND: none, or the machine took what it
     * wanted; MK_ESTALE: that case is over; MK_ELIMIT: the machine had no room for it, which counts
     * as `flood`. It may publish, and must not refuse. */
    int (*key)(struct mk_machine *m, struct span *s, struct mk_apply *a, const struct span_datum *d,
               struct mk_buf *ret_key);
    /** Adds d to c->kept. May be NULL if key() never returns 0. */
    void (*fold)(struct mk_machine *m, struct span_case *c, const struct span_datum *d);
    /** Publishes a case that has ended, with or without a quorum. The frame then forgets it. */
    void (*seal)(struct mk_machine *m, struct span *s, struct mk_apply *a, struct span_case *c);
    /** Applies the organism's own command, like mk_machine_ops.apply. May be NULL. */
    int (*command)(struct mk_machine *m, struct span *s, struct mk_apply *a,
                   struct mk_bytes command);
    /** The clock has its first reading. May be NULL. */
    void (*started)(struct mk_machine *m, struct span *s);
    /** Reports the organism's own metrics. May be NULL. */
    void (*metrics)(const struct mk_machine *m, const struct mk_surfaces *s,
                    struct mk_metrics *out);
    /** Machine time has moved; the machine's own waits_for() can ask for that. May be NULL. */
    void (*advanced)(struct mk_machine *m, struct span *s, struct mk_apply *a);
    /** With `early`: should a case go on although only silent voices are missing? May be NULL. */
    bool (*undecided)(const struct mk_machine *m, const struct span *s, const struct span_case *c);
    /** Its voices are services, whose commits come at the pace of their users. SPAN_RATE_MAX does
     * not hold them back. */
    bool unpaced;
    /** The member of this number has left, and a new one gets its number. Drops all that is kept of
     * it. May be NULL. */
    void (*forget_member)(struct mk_machine *m, size_t number, const struct mk_member_id *member);
    /** The same for one deployment; if it comes back, it is observed from the start. May be NULL.
     */
    void (*forget_deployment)(struct mk_machine *m, const struct mk_member_id *member,
                              const struct mk_id *deployment);
    /** The name and the remedy of the cap on cases (cap.h). NULL: the frame's own. */
    const char *cases, *cases_remedy;
    /** Its `holders`, which is called with the machine. May be NULL. */
    void (*cases_holders)(const void *machine, struct mk_holders *io);
    /** `command` also gets unwrapped commands: those that begin with a number above MK_COMMAND_MAX,
     * as no pc(Evidenced) does. */
    bool unwrapped;
    /** For its status and messages. NULL: span_role_name(). */
    const char *role_names[SPAN_ROLES];
    /** Called from revision 3, just before key() gets the commit after a gap. It may publish, and
     * must not refuse. May be NULL. */
    void (*missed)(struct mk_machine *m, struct mk_apply *a, const struct span_missed *gap);
    /** Old commits of this role are of no use, like old prices. A backlog is cut to its last 1,025,
     * and a gap is only counted. The frame itself sets it for SPAN_CLOCK. */
    bool recent_only[SPAN_ROLES];
    /** How many commits of a backlog the machine has room for in one command. At 0 the driver waits
     * up to a minute, and then goes on regardless. Replicated. May be NULL. */
    size_t (*backlog_room)(const struct mk_machine *m);
    /** Must this member's commits wait? Its cursor then stays. Replicated. May be NULL. */
    bool (*holds)(const struct mk_machine *m, const struct mk_id *stable_id);
    /** The revision of the machine that added each of `cited`; they rise along a role. A content
     * lists nobody in a role that was added, so the operator enrols its members, even if `enrol` is
     * fixed. */
    uint16_t since[SPAN_ROLES][SPAN_CITED_MAX];
    /** As `holds`. If key() or missed() makes this true, that call has changed nothing else, and
     * its commit or gap is offered again afterwards. May be NULL. */
    bool (*defers)(const struct mk_machine *m, const struct mk_id *stable_id);
    /** Is a deferred commit of that member still expected? This must end by itself, since the
     * commit may be gone. May be NULL. */
    bool (*expects)(const struct mk_machine *m, const struct mk_id *stable_id);
};

#define SPAN_REVISION_RUNS 3u    /* from which backlogs are observed whole, and gaps reported */
#define SPAN_REVISION_GROWTH 3u  /* from which fields that a source has added are skipped */
#define SPAN_REVISION_LOSSES 4u  /* from which no peer that may lie has data dropped alone */
#define SPAN_REVISION_DESCENT 5u /* from which a member's operator does not outrank its owners */
/** In key(): reports the commit as a gap of its own. */
void span_report_unreadable(struct span *s, struct mk_apply *a, const struct mk_resolved *c);
/** The revision of the frame's rules that is in force (machine.h). */
uint16_t span_revision(const struct span *s);

/** The time in the clock's unit. Machine time moves once a second, so it lags the wall clock. */
uint64_t span_now(const struct span *s);
/** Opens a case, or moves its end. key is copied. False: SPAN_CASES_MAX are open. */
bool span_open(struct span *s, struct mk_bytes key, uint64_t due);
/** The cap on open cases, for mk_cap_admit(). */
struct mk_cap span_cases_cap(const struct span *s);
/** span_open() for a case that mk_cap_admit() has admitted, perhaps into the reserve. */
void span_open_admitted(struct span *s, struct mk_bytes key, uint64_t due);
/** Forgets a case without sealing it, if it is open. */
void span_drop(struct span *s, struct mk_bytes key);

/** How many numbers are given out. Once all are, a new member gets that of one who has left. */
size_t span_member_count(const struct span *s);
/** A member by number or by id; NULL if it is unknown, dismissed or forked. */
const struct span_member *span_member_at(const struct span *s, size_t number);
const struct span_member *span_member_find(const struct span *s, const struct mk_member_id *id);
/** A voice that was not dismissed. */
struct span_voice {
    struct mk_member_id member;
    bool forked, waited_for;
};
/** Goes through the voices in the order of their numbers; *cursor starts at 0. False at the end. */
bool span_next_voice(const struct span *s, size_t *cursor, struct span_voice *ret);
/** Did the organism's operator send this command? */
bool span_sent_by_operator(const struct mk_apply *a);

/** Puts the frame around an organism's machine, of which it uses name, version, surfaces, query,
 * snapshot, restore, waits_for, free, caps and revisions. machine is taken, rules are borrowed,
 * frame is copied. MK_EMALFORMED: the frame breaks a rule, or names a role that the rules do not
 * cite. */
int span_machine_new(struct mk_machine **ret, struct mk_machine *machine,
                     const struct span_rules *rules, const struct span_frame *frame,
                     struct mk_fault *reterr);
/** The same for a machine that observed nothing before its revision `since`. It keeps its signature
 * and the numbers of its commands, and until then its snapshots and refusals too. Only
 * span_driver_new() takes the result. */
int span_machine_new_late(struct mk_machine **ret, struct mk_machine *machine,
                          const struct span_rules *rules, uint16_t since, struct mk_fault *reterr);
/** Of a machine of span_machine_new(): the organism's machine inside, which is lent, and how many
 * of its members' commits were lost or dropped as a flood. */
struct mk_machine *span_machine_inner(const struct mk_machine *of);
uint64_t span_machine_missed(const struct mk_machine *of);
/** The driver for a machine of span_machine_new(), which is borrowed. */
struct mk_driver *span_driver_new(struct mk_machine *of);
/** The same with the page /society, as coa_service.driver; a replica gets none. */
int span_service_driver(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);

/** The driver's metrics, as items of a service's list. */
/* clang-format off */
#define SPAN_METRICS                                                                               \
    {"span_lag_commits", "member", "Commits received from a member and not yet observed.", false}, \
    {"span_lag_seconds", "member", "How long the oldest of them has waited.", false},              \
    {"span_data_total", "outcome", "Commits of members, by what became of them.", true},           \
    {"span_lost_total", "", "Commits of members that were never observed.", true}
/* clang-format on */

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SPAN_H */
