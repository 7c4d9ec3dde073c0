/* machine.h - the common part of a lattice's machines.
 *
 * It decodes commands, resolves the evidence of a Take, counts Turns, answers the slot query and
 * takes snapshots. An organism keeps its own state in tables and scalars (span/publish.h) and
 * states its rules in a struct lattice_rules.
 *
 * An organism with stages works on one slot at a time. A Turn or lattice_enter() moves it to a
 * later slot, and lattice_finish() makes the slot's one commit. */
#ifndef ORGANISMS_LATTICE_MACHINE_H
#define ORGANISMS_LATTICE_MACHINE_H

#include "lattice/lattice.h"
#include "span/publish.h"

#include <coalition/service.h>
#include <mosaik/cap.h>

#define LATTICE_STAGES_MAX 3u
#define LATTICE_SOURCES_MAX 3u

struct lattice_machine;

struct lattice_rules {
    const char *name; /* "unseal" */
    uint32_t version;
    const struct mk_surface_spec *surfaces;
    unsigned n_surfaces;
    unsigned result;               /* the stream that has the commit which ends a slot */
    const struct mk_type *command; /* an enum */
    /** Applies any decoded command but a Turn. */
    int (*apply)(struct lattice_machine *m, struct mk_apply *a, const void *command);
    /** Appends the report's text. item is the slot's decoded commit; where it is NULL, the text
     * says what the slot waits for. With stages that is asked only of the present slot. */
    void (*describe)(const struct lattice_machine *m, struct mk_buf *text, uint64_t slot,
                     const void *item);

    unsigned n_stages; /* 0: it takes no Turns, and the following may be NULL */
    /** A stage before the last has begun. */
    void (*stage)(struct lattice_machine *m, struct mk_apply *a, unsigned stage);
    /** Ends the present slot without a result, by lattice_finish(). The cause is Overtaken, or Late
     * at the last stage; the organism may name a better one. */
    void (*abandon)(struct lattice_machine *m, struct mk_apply *a, enum lattice_cause_tag cause);

    /** A surface that may be cited of any organism of this one's own operator; or NULL. */
    const struct mk_evidence_surface *siblings;
    /** Answers queries in place of the slot report and `describe`; or NULL. */
    void (*summarize)(const struct lattice_machine *m, struct mk_buf *answer);
    /** As mk_machine_ops.caps; or NULL. */
    void (*caps)(const struct lattice_machine *m, const struct mk_surfaces *s, struct mk_caps *io);
    /** As mk_machine_ops.revision. Revision 0 takes the commands up to the tag `last_unrevised`. */
    uint16_t revision;
    uint32_t last_unrevised;
    uint32_t last_of_revision_1; /* likewise; 0: revision 2 adds no command */
    uint16_t baseline;           /* as in mk_machine_ops */
};

/** The first field of an organism's machine. */
struct lattice_machine {
    struct society_machine state;
    const struct lattice_rules *rules;
    struct mk_id deployment;
    uint64_t slot;                  /* the present one */
    unsigned stages;                /* how many of its stages have begun */
    bool over;                      /* it has its commit */
    bool restored;                  /* what it holds of the slot came from a snapshot */
    uint64_t ended[LATTICE_CAUSES]; /* slots, for metrics; not part of the state */
    /* private */
    struct mk_machine_ops ops;
    struct coa_table turns;
    struct lattice_source sources[LATTICE_SOURCES_MAX];
    const struct mk_evidence_surface *cited[LATTICE_SOURCES_MAX];
    unsigned n_sources;
    struct mk_evidence_surface anchored[LATTICE_SOURCES_MAX]; /* *cited[i], as anchors list them */
    bool has_second[LATTICE_SOURCES_MAX];
};

/* --- making one ------------------------------------------------------------------------------- */

/** Allocates an organism's machine of `size` bytes. */
void *lattice_machine_new(size_t size, const struct lattice_rules *rules,
                          const struct coa_start *s);
/** Lets commands cite this surface of the source. They then travel as pc(Evidenced). */
void lattice_machine_reads(struct lattice_machine *m, const struct lattice_source *source,
                           const struct mk_evidence_surface *surface);
/** A second surface of the source of the last such call. */
void lattice_machine_reads_also(struct lattice_machine *m,
                                const struct mk_evidence_surface *surface);
/** What the service's machine() returns; call it last. */
struct mk_machine *lattice_machine_ready(struct lattice_machine *m);
/** The organism's machine behind that, for its driver. */
const void *lattice_machine_of(const struct mk_machine *m);

/** Is revision 1 in force? */
bool lattice_is_revised(const struct lattice_machine *m);

/* --- rules: each returns 0, or refuses the command -------------------------------------------- */

/** The slot is the present one, and is not over. */
[[nodiscard]] int lattice_check_slot(const struct lattice_machine *m, struct mk_apply *a,
                                     uint64_t slot);
/** Refuses with "slot: N is over" and MK_ESTALE. */
int lattice_refuse_over(struct mk_apply *a, uint64_t slot);
/** The record has its peer's signature. */
[[nodiscard]] int lattice_check_signed(const struct lattice_machine *m, struct mk_apply *a,
                                       const struct mk_type *t, const void *record);
/** The same, and the peer is in the present roster. */
[[nodiscard]] int lattice_check_member(const struct lattice_machine *m, struct mk_apply *a,
                                       const struct mk_type *t, const void *record);
/** Decodes the commit that the command's i-th pointer cites, which must be of this surface and of
 * its source's deployment. `field` begins the refusal. ret is lent until the command ends. */
int lattice_cited(struct lattice_machine *m, struct mk_apply *a, void *ret, size_t i,
                  const struct mk_evidence_surface *surface, const char *field);
/** Makes the slot the present one unless it is over. This may commit, so refuse nothing after it.
 */
int lattice_enter(struct lattice_machine *m, struct mk_apply *a, uint64_t slot);

/* --- commits ---------------------------------------------------------------------------------- */

/** Appends to the stream `result`, which ends the item's slot. */
void lattice_finish(struct lattice_machine *m, struct mk_apply *a, const void *item);
/** The index of a slot's commit on a stream, and its bytes (lent); 0 if none is retained. */
uint64_t lattice_find(const struct mk_surfaces *s, unsigned surface, uint64_t slot,
                      struct mk_bytes *ret);

/** Completes a report that has its slot. The text is lent from `text`, an empty buffer. */
void lattice_machine_report(const struct lattice_machine *m, const struct mk_surfaces *s,
                            struct lattice_report *io, struct mk_buf *text);
/** Is the slot before the present one, or has it its commit? */
bool lattice_is_over(const struct lattice_machine *m, uint64_t slot);
/** Would this member's Turn tell the machine anything? */
bool lattice_needs_turn(const struct lattice_machine *m, const struct mk_peer *member,
                        uint64_t slot, unsigned stage);

#endif /* ORGANISMS_LATTICE_MACHINE_H */
