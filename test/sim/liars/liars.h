/* liars.h - members with a real key and a changed program.
 *
 * A liar runs the real member, whose memory and inputs the test changes. It may run several
 * processes at once, its faces. Between lies it behaves, except that it signs whatever an honest
 * member has signed, and sends that signature back. */
#ifndef SIM_LIARS_LIARS_H
#define SIM_LIARS_LIARS_H

#include "audit.h"

enum lie {
    LIE_SENDER,
    LIE_STRANGER,
    LIE_LATE,
    LIE_REPLAY,
    LIE_FLOOD,
    LIE_TIME,
    LIE_ROSTER,
    LIE_SEAT,
    LIE_SNAPSHOT,
    LIE_ANSWER,
    LIE_HEAD,
    LIE_ACCUSATION,
    LIE_WITHHOLDING,
    LIE_TWO_LOGS,
    LIE_ALL_LOGS,
    LIE_TWICE,
    LIE_FORGETTING,
    LIE_USURPATION,
    LIE_COSIGNING,
    /* Only on Simplex (tactics.h). */
    LIE_SILENCE,
    LIE_NO_BLOCKS,
    LIE_CENSORSHIP,
    LIE_EQUIVOCATION,
    LIE_ALL_VOTES,
    LIE_LATER_VIEWS,
    LIE_ENTRIES,
    LIE_ONLY_ORDERING,
    LIES
};

/** A lie has had its chance once an honest party had to judge it. */
struct lie_counts {
    uint64_t told[LIES], chances[LIES];
};

struct liars;

/** members: bits. counts is borrowed, and added to. */
struct liars *liars_new(struct cluster *c, struct audit *a, unsigned members,
                        struct lie_counts *counts);
void liars_free(struct liars *l); /* after the cluster */
/** Any member has applied an entry. */
void liars_applied(struct liars *l, struct process *p, uint64_t index);
/** The liars may have one honest member lose its disk, at the moment that suits them. */
void liars_may_wipe(struct liars *l);
/** Never LIE_FLOOD, which costs as much as many seeds. */
enum lie liars_draw_lie(struct liars *l);
/** Runs the world while it is told. It may go on afterwards, until the next one. */
void liars_tell(struct liars *l, enum lie lie);

/** Now and then, those that lead log a lawful command. */
void liars_write(struct liars *l);
/** Have two honest members applied different logs? */
bool liars_have_split(const struct liars *l);
bool liars_have_wiped(const struct liars *l);
/** Have all stopped, after a restart from a snapshot that they forged? */
bool liars_are_broken(const struct liars *l);

/** Each liar is one process again, with the disk of any of its faces, and behaves. */
void liars_regroup(struct liars *l);

bool lie_fits_protocol(enum lie lie);
const char *lie_name(enum lie lie);

#endif
