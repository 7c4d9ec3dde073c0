/* ledger.h - the unexpired tickets that one signer has signed, on its disk.
 *
 * The records are spread over a few notes by their bearer. So all tickets of a bearer are found in
 * one note, and a new ticket rewrites only that one. */
#ifndef ISSUANCE_LEDGER_H
#define ISSUANCE_LEDGER_H

#include "node/notes.h"

#include <mosaik/cap.h>
#include <mosaik/issuance.h>

#define MK_LEDGER_SHARDS 16u

struct mk_ledger {
    struct mk_notes *notes;
    struct mk_ledger_shard {
        struct mk_issued *v; /* NULL: not read yet */
        size_t n;
    } shards[MK_LEDGER_SHARDS];
};

unsigned mk_ledger_shard_of(const struct mk_peer *bearer);
/** A shard's records that have not expired by now_s; lent until the next call. MK_ECORRUPT, MK_EIO.
 */
[[nodiscard]] int mk_ledger_read(struct mk_ledger *l, struct mk_issued_list *ret, unsigned shard,
                                 uint64_t now_s, struct mk_fault *reterr);
/** Records tickets of one bearer; the same again is fine. After 0, note's callback says when the
 * record is durable. MK_EREFUSED: a limit is reached, or another ticket has that jti. */
int mk_ledger_add(struct mk_ledger *l, struct mk_note *note, const struct mk_issued *tickets,
                  size_t n, uint64_t now_s, struct mk_fault *reterr);
/** The records of the fullest shard, which is the first to refuse. */
struct mk_cap mk_ledger_cap(struct mk_ledger *l, uint64_t now_s);
/** No callback comes after it. */
void mk_ledger_done(struct mk_ledger *l);

#endif
