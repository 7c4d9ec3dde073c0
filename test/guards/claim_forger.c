/* claim_forger.c - linked into the program with --wrap, it makes a board's member lie about claims.
 * Its maps stay true. A granted task gets another text, and a miss is answered with the last grant.
 */
#include "board/claim.h"

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(mk_apply_answer) __real_mk_apply_answer, __wrap_mk_apply_answer;

void __wrap_mk_apply_answer(struct mk_apply *a, const struct mk_type *t, const void *value)
{
    static struct mk_buf last_grant;
    const struct board_claimed *true_answer = value;
    struct board_claimed forged;

    if (t == &board_claimed_type && true_answer->briefing.some) {
        mk_buf_clear(&last_grant);
        mk_encode(&last_grant, t, value);
    }
    if (t == &board_claimed_type &&
        mk_decode(&forged, t, mk_buf_bytes(&last_grant), mk_apply_arena(a), NULL) == 0) {
        forged.entry.v.body = MK_BYTES("forged", 6);
        forged.briefing.v.card.text = mk_hash(forged.entry.v.body);
        forged.briefing.v.card.worker.v = *mk_apply_sender(a);
        forged.receipt.u.granted.digest = board_claimed_digest(&forged, mk_apply_arena(a));
        value = &forged;
    }
    __real_mk_apply_answer(a, t, value);
}
