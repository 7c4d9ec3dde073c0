/* member.h - what runs on a member of the committee: the machine, and the parts of its driver. */
#ifndef CHRONICLE_MEMBER_H
#define CHRONICLE_MEMBER_H

#include "chronicle/log.h"

#include <coalition/service.h>
#include <mosaik/cap.h>
#include <mosaik/driver.h>

/* An empty text is not stated. */
#define CHRONICLE_SETTINGS_TABLE(F, S)           \
    F(S, mk_text, archive) /* a folder */        \
    F(S, mk_text, path)    /* the anchor file */ \
    F(S, mk_text, rpc_url)                       \
    F(S, mk_text, account)
MK_STRUCT_DECLARE(chronicle_settings, CHRONICLE_SETTINGS_TABLE)

/* --- machine.c -------------------------------------------------------------------------------- */

/** A checkpoint and the cosignatures that it has so far. */
struct chronicle_round {
    uint64_t epoch; /* 0: there is none */
    uint64_t size;
    struct chronicle_cosignature v[MK_ROSTER_MAX];
    size_t n;
};

/** Part of the rules. */
struct chronicle_limits {
    uint64_t keep;    /* bytes of the newest entries that stay in the state */
    uint64_t backlog; /* bytes that no majority has stored, at which authors are refused */
    uint32_t span;    /* of chronicle_nonces */
    uint64_t segment; /* bytes at which revision 0 takes nothing but a seal */
};

#define CHRONICLE_CLASSES 1024u
#define CHRONICLE_STORED_TAG "chronicle.stored.v1"

struct chronicle_holder {
    struct mk_peer peer;
    uint64_t bundles;
};
struct chronicle_window {
    struct chronicle_holder reports[MK_ROSTER_MAX];
    size_t n;
    /* The first entry that no majority has stored. Those from before the revision count for nobody,
     * so a full segment takes new ones at once. */
    uint64_t counted_from;
    uint64_t counted, classes[CHRONICLE_CLASSES]; /* bytes from there on: all, and by authors */
};

struct chronicle_machine {
    struct mk_machine machine;
    struct chronicle_limits limits;
    struct chronicle_window window;
    struct chronicle_log log;
    struct chronicle_round published, pending;
    uint64_t time_ms;
    struct coa_opt_continuation continues;
    struct chronicle_manifest manifest;
    struct mk_bytes manifest_file; /* empty before the founding */
    struct mk_arena arena;         /* holds these two */
};

int chronicle_machine_new(struct mk_machine **ret, const struct coa_start *s,
                          struct mk_fault *reterr);
/** The same with other limits (copied), which all members must share. */
int chronicle_machine_new_within(struct mk_machine **ret, const struct coa_start *s,
                                 const struct chronicle_limits *limits, struct mk_fault *reterr);
/** The newest roster of the manifest. */
const struct mk_roster *chronicle_machine_roster(const struct chronicle_machine *m);
bool chronicle_round_has(const struct chronicle_round *r, const struct mk_peer *peer);
/** A published file, lent from the machine or from scratch. p is NULL if there is none; it is empty
 * if this member cannot read it back. */
struct mk_bytes chronicle_machine_file(const struct chronicle_machine *m, struct mk_str path,
                                       struct mk_buf *scratch);

/* --- window.c --------------------------------------------------------------------------------- */

struct mk_cap chronicle_window_cap(const struct chronicle_machine *m);
/** May the author add so many bytes? 0, or the result of mk_refuse(). */
int chronicle_window_admit(const struct chronicle_machine *m, struct mk_apply *a,
                           const struct mk_peer *author, size_t bytes);
void chronicle_window_appended(struct chronicle_machine *m);
/** Applies the command Stored; what a member has last reported with it. */
int chronicle_window_report(struct chronicle_machine *m, struct mk_apply *a,
                            const struct chronicle_stored *report);
uint64_t chronicle_window_stored_by(const struct chronicle_machine *m, const struct mk_peer *peer);
/** What a member signs under CHRONICLE_STORED_TAG, for at least one full bundle; lent from a. */
struct mk_bytes chronicle_stored_record(const struct chronicle_log *l, uint64_t bundles,
                                        struct mk_arena *a);
/** Stops counting what a majority has stored, and drops the bundles that may go. */
void chronicle_window_trim(struct chronicle_machine *m, const struct mk_roster *roster);
/** The window and the log's past as bytes, and back into empty ones. Once the log has its entries
 * too, _recount() checks that they are `size`, as many as it has nonces. MK_EMALFORMED. */
void chronicle_window_put(struct mk_buf *out, const struct chronicle_machine *m);
void chronicle_window_read(struct chronicle_machine *m, struct mk_reader *in);
int chronicle_window_recount(struct chronicle_machine *m, uint64_t size);

/* --- duty.c ----------------------------------------------------------------------------------- */

/** A recurring job of the driver. One attempt runs at a time; a failed one is counted and repeated
 * after a pause that doubles. It is the first member of its owner's struct. */
struct chronicle_duty {
    const char *name;
    uint64_t pace_ns; /* between two attempts that succeed */
    bool (*due)(const struct chronicle_duty *d);
    void (*attempt)(struct chronicle_duty *d); /* ends with chronicle_duty_end(), now or later */
    void (*cancel)(struct chronicle_duty *d);
    struct mk_host *host;
    const struct chronicle_machine *machine;
    uint64_t entries; /* that it has dealt with */
    uint32_t every;   /* of anchoring: the entries from one anchor to the next */
    uint64_t failures;
    int status; /* of the last attempt, as is the fault */
    struct mk_fault fault;
    /* private */
    bool busy;
    uint64_t retry_ns, next_ns;
    struct mk_timer timer;
};
/** Plans an attempt if one is due. */
void chronicle_duty_wake(struct chronicle_duty *d);
void chronicle_duty_end(struct chronicle_duty *d, int status, const struct mk_fault *fault);
/** Ends an attempt that was one step of several: the status stays, and the next follows at pace. */
void chronicle_duty_go_on(struct chronicle_duty *d);
void chronicle_duty_free(struct chronicle_duty *d);

/** The duties; given. Paths are borrowed, and flags are those of mosaik/files.h. */
struct chronicle_duty *chronicle_cosigning_new(void);
struct chronicle_duty *chronicle_archiving_new(const char *folder, unsigned flags);
struct chronicle_duty *chronicle_storing_new(void);
/** Has this member the files that it has reported? A report outlives a lost disk. */
bool chronicle_storing_is_true(const struct chronicle_duty *d);
struct chronicle_duty *chronicle_fetching_new(const char *archive, unsigned flags);
/** How many bundles that duty has yet to go through, from the first that it found missing. */
uint64_t chronicle_fetching_missing(const struct chronicle_duty *d);
/** Has this member a file for every dropped bundle? False also while that is not known yet. */
bool chronicle_fetching_is_done(const struct chronicle_duty *d);
struct chronicle_duty *chronicle_file_anchoring_new(uint32_t every, const char *path,
                                                    unsigned flags);
struct chronicle_contract;
/** url or account NULL: each attempt fails and says what is missing. */
struct chronicle_duty *chronicle_evm_anchoring_new(uint32_t every,
                                                   const struct chronicle_contract *c,
                                                   const char *url, const char *account);

/* --- recorder.c ------------------------------------------------------------------------------- */

/** The nonce of the committee's own first entry, which revision 1 takes only into an empty log. */
#define CHRONICLE_FIRST_NONCE UINT64_C(0x636f616c6974)

/** Fills in the node as the author, and its signature (entry.c). */
void chronicle_draft_sign_as_member(struct chronicle_draft *io, struct mk_host *h);

struct chronicle_channel;
struct chronicle_recorder;
/** Passes the entries that are new to chronicle_recorder_read(). False: some are still to come. */
struct chronicle_reader {
    bool (*catch_up)(void *arg);
    void *arg;
};
/** Given; independent of f. The channel and the machine are borrowed. */
struct chronicle_recorder *chronicle_recorder_new(const struct coa_coalition_file *f,
                                                  const struct chronicle_channel *channel,
                                                  const struct chronicle_machine *m,
                                                  struct chronicle_reader reader);
void chronicle_recorder_start(struct chronicle_recorder *w, struct mk_host *h);
void chronicle_recorder_changed(struct chronicle_recorder *w);
void chronicle_recorder_read(struct chronicle_recorder *w, const struct chronicle_entry *e);
void chronicle_recorder_free(struct chronicle_recorder *w); /* NULL is fine */

/* --- driver.c, commands.c --------------------------------------------------------------------- */

int chronicle_driver_new(struct mk_driver **ret, const struct coa_start *s,
                         struct mk_fault *reterr);
extern const struct mk_metric chronicle_metrics[];
extern const struct coa_command chronicle_commands[];

#endif /* CHRONICLE_MEMBER_H */
