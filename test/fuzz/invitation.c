/* invitation.c - the text of an invitation, and the files that it holds. */
#include "targets.h"

#include "membership/charter.h"
#include "society/invitation.h"

bool fuzz_invitation(const uint8_t *p, size_t n)
{
    const struct membership_file file = {MK_STR(MEMBERSHIP_COALITION), {(const char *)p, n}};
    struct membership_charter *charter = NULL;
    struct society_invitation x, again;
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    const bool accepted = society_invitation_read(&x, MK_BYTES(p, n), &arena, NULL) == 0;

    if (accepted) {
        const struct mk_id digest = society_invitation_digest(&x);
        struct mk_id other;

        society_invitation_put(&text, &x);
        FUZZ_CHECK(society_invitation_read(&again, mk_buf_bytes(&text), &arena, NULL) == 0);
        other = society_invitation_digest(&again);
        FUZZ_CHECK(mk_id_eq(&digest, &other));
    }
    /* A society has at least one organism's file. */
    FUZZ_CHECK(membership_charter_parse(&charter, &(struct membership_files){&file, 1}, NULL) != 0);
    mk_buf_done(&text);
    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_invitation(struct fuzz_random *r, struct mk_buf *out)
{
    const struct membership_file file = {MK_STR("a.toml"), {"a = 1\n", fuzz_below(r, 7)}};
    const struct society_invitation x = {MK_STR("bob"), fuzz_below(r, 2) == 0, fuzz_odd_number(r),
                                         .files = {&file, 1}};

    mk_buf_put_str(out, "> Hello\r\n");
    society_invitation_put(out, &x);
}
