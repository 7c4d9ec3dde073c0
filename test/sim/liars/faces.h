/* faces.h - the processes of the liars, and what they do all the time (faces.c), for lies.c. */
#ifndef SIM_LIARS_FACES_H
#define SIM_LIARS_FACES_H

#include "group/certificates/seals.h"
#include "liars.h"

#define TWINS_MAX 4u
#define TWINS_NODE 16u  /* of the first */
#define BACKUP_NODE 24u /* and those that follow: an early copy of each liar's disk */

struct face {
    unsigned member, node;
    bool usurps;       /* it takes the lead without votes, and commits without the unreachable */
    unsigned audience; /* the members that it reaches */
    bool withholds;    /* it sends no seal and no signature */
    bool answers;      /* it tells clients that their commands are certified */
    void (*forge)(struct liars *l, struct mk_state *s); /* what it does to its next snapshot */
    uint64_t usurped_ms;
    unsigned tactics, victims; /* bits, by enum lie and by place on the roster */
};

/** A false entry, until an honest member applies it. */
struct bait {
    struct mk_id hash; /* without the frame byte */
    enum lie lie;
};

struct liars {
    struct cluster *c;
    struct audit *audit;
    struct lie_counts *counts;
    unsigned members;
    struct face faces[CLUSTER_MEMBERS_MAX + TWINS_MAX]; /* one of each liar, then the twins */
    unsigned n_liars, n_faces;
    bool may_wipe, wiped;
    struct mk_buf baits;
    struct mk_buf logs[CLUSTER_MEMBERS_MAX]; /* of honest members: the log hash, by index */
    struct mk_buf forged;                    /* states that snapshots were made of */
    struct mk_buf echoes;                    /* tactics.c */
    size_t next_kind;
};

static inline uint64_t liars_draw(struct liars *l, uint64_t below)
{
    return world_chaos(l->c->w, below);
}

/** The honest members of the newest roster, as bits. */
unsigned liars_honest(const struct liars *l);
/** NULL: it is down, has stopped, or has no log. */
struct mk_group *face_group(const struct liars *l, const struct face *f);
/** Ends its process if there is one, and its lies. */
void face_kill(struct liars *l, struct face *f);
void face_boot(struct liars *l, struct face *f);
/** One more face of that liar, on a copy of its disk; not booted. */
struct face *face_twin(struct liars *l, const struct face *of);
/** Makes it the leader, if the protocol has a stable one. NULL: it cannot be. */
struct mk_group *face_lead(struct liars *l, struct face *f);
/** As the leader, it logs that entry. */
void face_log(struct liars *l, struct mk_group *g, enum lie lie, const struct mk_logged *e);
/** How many pairs of these honest members have applied different logs. */
unsigned liars_pairs_apart(const struct liars *l, unsigned members);

#endif
