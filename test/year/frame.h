/* frame.h - what the workloads of organisms on the frame share (lib/span).
 *
 * The members that they observe are committees of one whose keys the test holds. It brings their
 * certified commits in the leader's name, as the driver would. The real driver seals. */
#ifndef TEST_YEAR_FRAME_H
#define TEST_YEAR_FRAME_H

#include "workload.h"

#include "span/test/bed.h"

#define FRAME_VOICES 3u

struct frame_member {
    struct bed_member bed;
    enum span_role role;
};

/** A voice's next item about a subject, lent from r->scratch. */
typedef void *frame_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                         uint64_t now_ms);

/** A value of that struct in r->scratch, for a frame_item. */
#define FRAME_ITEM(r, name, ...) \
    mk_arena_copy(&(r)->scratch, &(struct name){__VA_ARGS__}, sizeof(struct name))

/** The fields of a workload whose begin() calls frame_begin(). */
#define FRAME_WORKLOAD(type, name) \
    type, name##_use, frame_careless, name##_fills, .begin = name##_begin, .daily = frame_daily

/** What r->own points to. */
struct frame {
    struct frame_member voices[FRAME_VOICES], roles[SPAN_ROLES]; /* roles: all but the voices */
    unsigned n_voices;
    bool listed; /* the content names its members, and they stay */
    frame_item *item;
    uint64_t slot; /* the last, for those that follow lattices */
    /* private */
    struct bed bed;
    struct mk_exhibit waiting[MK_EVIDENCE_MAX];
    size_t n_waiting;
};

/** Enrols the members that the content lists, or else new voices. */
struct frame *frame_begin(struct run *r, frame_item *item);
/** Enrols a new member in the name of the organism's operator. */
struct frame_member frame_join(struct run *r, enum span_role role);

/** Commits an item, and sets its first field if that is `seq`. It is observed by frame_flush() at
 * the latest, which wants each commit to be taken or late. */
void frame_say(struct run *r, struct frame_member *m, void *item);
void frame_flush(struct run *r);
/** n new subjects, lent from r->scratch. */
const struct mk_id *frame_subjects(struct run *r, unsigned n);
/** Each voice speaks of each subject, and that is flushed. */
void frame_all_say(struct run *r, const struct mk_id *subjects, unsigned n);
/** One of the organism's own commands. */
int frame_send_own(struct run *r, const struct mk_key *sender, const struct mk_type *type,
                   const void *command);

/** For fills: a voice is enrolled for that key; voices are enrolled and dismissed; a voice of that
 * key speaks of a new subject. */
int frame_add_member(struct run *r, const struct mk_key *writer);
int frame_add_barred(struct run *r, const struct mk_key *writer);
int frame_add_case(struct run *r, const struct mk_key *writer);

/** A voice renews its deployment. Unless they are listed, the others make way for new ones. */
void frame_daily(struct run *r);
/** A voice speaks too much and by a wrong clock, and deploys itself again and again. Then one key
 * enrols voices and lets them leave. */
void frame_careless(struct run *r);

#endif
