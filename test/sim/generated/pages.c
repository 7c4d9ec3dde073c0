/* pages.c - what a liar sends a reader of its journal (node/journal/serve.c).
 *
 * The real code ends the conversation after a page's last piece. So to withhold or delay a piece,
 * the liar tells that code that there is no room, and the reader is left waiting. */
#include "liar.h"

#include "journal/page.h"

#include <mosaik/values.h>

/* A piece has a byte that says whether it is the last. The first one goes on with the host's own
 * claims, and then with blocks, which a quorum has signed. */
static struct mk_bytes pages_alter(struct mk_bytes piece, const struct alterer *a)
{
    struct mk_reader in = {piece.p + 1, piece.n - 1};
    struct mk_journal_answer *claims =
        mk_decode_in(a->arena, &mk_journal_answer_type, mk_read_sized(&in));
    struct mk_bytes rest = MK_BYTES(in.p, in.n);
    struct mk_buf out = {0};

    mk_buf_put_u8(&out, piece.p[0]);
    if (claims == NULL)
        rest = MK_BYTES(piece.p + 1, piece.n - 1);
    if (claims == NULL || (rest.n > 0 && fuzz_below(a->random, 2) == 0))
        alter_field(a, &mk_blob_type, &rest);
    else
        alter_field(a, &mk_journal_answer_type, claims);
    if (claims != NULL) {
        mk_put_varint(&out, mk_encoded_len(&mk_journal_answer_type, claims));
        mk_encode(&out, &mk_journal_answer_type, claims);
    }
    mk_buf_put(&out, rest.p, rest.n);
    return mk_arena_keep_bytes(a->arena, &out);
}

int pages_send(struct liar *l, struct mk_conv *c, struct mk_bytes piece)
{
    const struct kind *kind = kinds_find(FAMILY_JOURNAL, journal_reply_Page);
    const struct rule *r = liar_rule(l, kind);
    struct samples *s = liar_samples(l, kind);
    struct mk_arena arena = {0};

    liar_sample(s, CHANNEL_PAGES, piece);
    if (r != NULL && r->action == ACTION_delay)
        liar_send_later(l, c, piece, r->ms);
    if (r != NULL && (r->action == ACTION_delay || r->action == ACTION_withhold))
        return MK_EFULL;
    if (r != NULL && r->action == ACTION_old)
        piece = s->old;
    if (r != NULL && r->action == ACTION_alter) {
        const struct alterer a = liar_alterer(l, r, &arena);

        piece = pages_alter(piece, &a);
    }
    liar_send(c, piece);
    mk_arena_done(&arena);
    return 0;
}
