/* bed.h - an organism on the frame as a replicated state, and members whose keys the test holds.
 *
 * Each entry goes to two replicas. The second is restored from its own snapshot before every entry,
 * and both must have the same hash after it. */
#ifndef SPAN_TEST_BED_H
#define SPAN_TEST_BED_H

#include "unit.h"

#include "state/state.h"
#include "span/span.h"

#define BED_START_MS 1700000000000ull

/** A committee of one with one stream. A copy of it is a fork of its history. */
struct bed_member {
    struct mk_key key, operator_;
    struct mk_id stable_id, deployment, commit;
    uint64_t version, index;
    struct mk_evidence_surface surface;
};

struct bed {
    struct mk_key node, operator_; /* of the organism */
    struct mk_state *replicas[2];
    struct mk_arena arena;
    const struct mk_surface_spec *surfaces;
    uint64_t index, now_ms;
    bool hurried; /* the second replica is not restored, and hashes are not compared; for filling */
    char rule[MK_RULE_MAX];    /* that refused the last command */
    struct span_counts counts; /* the last Observe's answer */
    struct mk_bytes answer;    /* of the last command */
};

/** Members are sorted by their number, up to 255. */
struct bed_member bed_member(unsigned number, struct mk_evidence_surface surface);
struct span_member bed_listed(const struct bed_member *m, enum span_role role);
/** Begins another deployment of it, under the next version. */
void bed_redeploy(struct bed_member *m);
/** Commits and certifies a value of its surface's type, or a marker if value is NULL. */
struct mk_exhibit bed_commit(struct bed *b, struct bed_member *m, const void *value);

/** The same of an insertion, where its surface is a map. */
struct mk_exhibit bed_insert(struct bed *b, struct bed_member *m, const void *key,
                             const void *value);

/** Founds it on two machines of one kind, at BED_START_MS. */
void bed_open(struct bed *b, struct mk_machine *first, struct mk_machine *second);
/** The same for a service, with these lines of TOML as its content. */
void bed_start(struct bed *b, const struct coa_service *service, const char *content);
/** Both stay at revision 0, as while a member of the first release is left, until bed_revise(). */
void bed_open_unrevised(struct bed *b, struct mk_machine *first, struct mk_machine *second);
void bed_start_unrevised(struct bed *b, const struct coa_service *service, const char *content);
void bed_revise(struct bed *b);
void bed_close(struct bed *b);
void bed_advance(struct bed *b, uint64_t ms_since_start);
/** These return 0, or the refusal with b->rule. */
int bed_execute(struct bed *b, const struct mk_key *by, const struct span_command *c,
                const struct mk_exhibit *evidence);
/** A command of an organism that is not on the frame. */
int bed_command(struct bed *b, const struct mk_key *by, const struct mk_type *type,
                const void *command);
int bed_send(struct bed *b, const struct mk_key *by, const struct mk_type *type,
             const void *own_command);
int bed_observe(struct bed *b, const struct mk_exhibit *v, size_t n);
int bed_say(struct bed *b, struct bed_member *m, const void *value); /* commits and observes */
int bed_seal(struct bed *b);
struct span_command bed_enrolment(const struct bed_member *m, enum span_role role);
int bed_enrol(struct bed *b, const struct mk_key *by, const struct bed_member *m,
              enum span_role role);
int bed_dismiss(struct bed *b, const struct mk_key *by, const struct bed_member *m);

/** A new member, enrolled by the organism's operator. A stream's clock is its `seq`, if it has one.
 */
struct bed_member bed_join(struct bed *b, unsigned number, const struct mk_surface_spec *spec,
                           enum span_role role);
/** Observes an item whose first field is `seq`, which is set to the next; it must not be refused.
 */
void bed_speak(struct bed *b, struct bed_member *m, void *item);
/** The same n times, in few commands. */
void bed_speak_often(struct bed *b, struct bed_member *m, void *item, unsigned n);
/** A cap of the organism; the test fails if there is none of that name. */
struct mk_cap bed_cap(struct bed *b, const char *name);
/** Moves time on by ms, and seals what is due. */
void bed_pass(struct bed *b, uint64_t ms);

/** What the organism has published; lent until the bed closes. index 0 is a stream's last item.
 * NULL: there is no such item or key. */
const void *bed_item(struct bed *b, unsigned surface, uint64_t index);
const void *bed_entry(struct bed *b, unsigned surface, const void *key);
/** A surface's commits so far. */
uint64_t bed_length(struct bed *b, unsigned surface);

#define bed_done(b, call)                       \
    do {                                        \
        if ((call) != 0)                        \
            fail_msg("refused: %s", (b)->rule); \
    } while (0)
#define bed_refused(b, call, text)                                      \
    do {                                                                \
        if ((call) != MK_EREFUSED || strstr((b)->rule, (text)) == NULL) \
            fail_msg("wanted \"%s\", got \"%s\"", (text), (b)->rule);   \
    } while (0)

#endif
