/* admissions.h - who may write, where a minority of the members may lie (spec/trust.md, "Admission
 * in the log").
 *
 * Tickets are judged by clocks, revocation lists and quotes, which are not in the log. So each
 * member signs until when it admits a writer, and an Admit holds so many of these shares that one
 * is an honest member's. The writer is admitted until the time that so many of them reach. */
#ifndef STATE_ADMISSIONS_H
#define STATE_ADMISSIONS_H

#include "state/state.h"
#include "state/table.h"

#include <mosaik/key.h>

#define MK_ADMISSIONS_MAX 65536u
#define MK_ADMIT_LIFE_MS 600000u /* a member signs for at most so long, by its own clock */

/** Stands for every peer. Members sign for it, without an end, if the ACL is open to writers. */
extern const struct mk_peer mk_anybody;

struct mk_admissions {
    bool of_members; /* the machine asks for them; not replicated */
    struct mk_table table;
    struct mk_list order; /* the earliest end first */
};

void mk_admissions_init(struct mk_admissions *a, uint64_t seed);
void mk_admissions_done(struct mk_admissions *a);
void mk_admissions_expire(struct mk_admissions *a, uint64_t now_ms);
/** The earliest end; UINT64_MAX: there is none. */
uint64_t mk_admissions_waits_for(const struct mk_admissions *a);
void mk_admissions_snapshot(const struct mk_admissions *a, struct mk_buf *out);
/** Into an empty one. False when the bytes are malformed. */
[[nodiscard]] bool mk_admissions_restore(struct mk_admissions *a, struct mk_reader *in);

struct mk_admit_share mk_admit_sign(const struct mk_key *key, const struct mk_id *deployment,
                                    const struct mk_peer *writer, uint64_t until_ms);
/** Is it a present member's, for that writer? */
[[nodiscard]] bool mk_admit_share_valid(const struct mk_state *s, const struct mk_peer *writer,
                                        const struct mk_admit_share *share);
/** The time that enough of these valid shares of distinct members reach; 0: they are too few. */
uint64_t mk_admit_until_ms(const struct mk_state *s, const struct mk_admit_shares *shares);

/** Until when the log admits this writer; 0: it does not. */
uint64_t mk_state_admitted_ms(const struct mk_state *s, const struct mk_peer *writer);
/** Has the machine asked whether a member is admitted (internal/admitted.h)? Not replicated. */
bool mk_state_admits_members(const struct mk_state *s);

#endif
