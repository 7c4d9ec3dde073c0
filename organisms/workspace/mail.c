/* mail.c - the rules of mail: each letter is signed, appears once, and is not pushed out early.
 *
 * The stream retains a fixed number of items and bytes. Letters count against a cap below that for
 * as long as they must be kept, so a writer is refused before anybody's letter is lost. A letter is
 * remembered for longer than its date lets it in, so it cannot be posted again. */
#include "workspace/state.h"

#define OVERHEAD 256u        /* bytes that a letter costs besides its own; bounds their number */
#define AHEAD_MS COA_HOUR_MS /* of the machine's time, that a letter may be dated */

static void mail_holders(const void *of, struct mk_holders *io)
{
    for (const struct workspace_author *u = coa_table_oldest(of); u != NULL; u = coa_table_newer(u))
        mk_holders_put(io, &u->author, u->cost);
}

struct mk_cap workspace_mail_cap(const struct workspace_machine *w)
{
    return (struct mk_cap){"mail_bytes",
                           w->totals.mail_bytes,
                           (uint64_t)w->terms.mail_kib << 10,
                           .remedy = "wait until older letters have been kept for their time",
                           .holders = mail_holders,
                           .of = &w->authors};
}

static int mail_admit(struct workspace_machine *w, struct mk_apply *a,
                      const struct workspace_letter *letter, uint64_t cost)
{
    const struct workspace_author *own = coa_table_find(&w->authors, &letter->author);
    const struct mk_cap cap = workspace_mail_cap(w);
    const uint64_t now_ms = mk_apply_time_ms(a);

    if (cost > WORKSPACE_LETTER_MAX + OVERHEAD)
        return mk_refuse(a, "size: a letter has %u bytes at most", WORKSPACE_LETTER_MAX);
    if (letter->sent_ms > now_ms + AHEAD_MS || letter->sent_ms + w->terms.keep <= now_ms)
        return mk_refuse(a, "sent: the letter's date is too far from the committee's time");
    if (mk_verify_value(&workspace_letter_type, letter, WORKSPACE_LETTER_TAG,
                        mk_apply_deployment(a), &letter->author) != 0)
        return mk_refuse(a, "signature: it is not the author's, for this deployment");
    return mk_cap_admit(a, &cap, &letter->author, own != NULL ? own->cost : 0, cost);
}

int workspace_post(struct workspace_machine *w, struct mk_apply *a,
                   const struct workspace_letter *letter)
{
    const struct mk_bytes item = mk_encode_in(mk_apply_arena(a), &workspace_letter_type, letter);
    const struct workspace_posted row = {
        mk_hash(item), letter->author, society_next_seq(a, WORKSPACE_MAIL),
        mk_apply_time_ms(a) + w->terms.keep + AHEAD_MS, (uint32_t)item.n + OVERHEAD};
    const struct workspace_posted *posted = coa_table_find(&w->posted, &row.digest);
    struct workspace_author *author;

    if (!mk_peer_eq(&letter->author, mk_apply_sender(a)))
        return mk_refuse(a, "author: only its author posts a letter");
    if (posted == NULL && mail_admit(w, a, letter, row.cost) != 0)
        return MK_EREFUSED;
    if (posted == NULL) {
        posted = coa_table_put(&w->posted, &row);
        author = coa_table_ensure(&w->authors, &(struct workspace_author){row.author});
        author->cost += row.cost;
        w->totals.mail_bytes += row.cost;
        workspace_wake_at(w, a, row.until_ms);
        mk_stream_append(a, WORKSPACE_MAIL, item);
    }
    mk_apply_answer(a, &mk_u64_type, &posted->index);
    return 0;
}

void workspace_expire_mail(struct workspace_machine *w, struct mk_apply *a)
{
    const struct workspace_posted *row;

    while ((row = coa_table_oldest(&w->posted)) != NULL && row->until_ms <= mk_apply_time_ms(a)) {
        struct workspace_author *author = coa_table_find(&w->authors, &row->author);

        w->totals.mail_bytes = mk_sub_sat(w->totals.mail_bytes, row->cost);
        if (author != NULL && author->cost > row->cost)
            author->cost -= row->cost;
        else
            coa_table_remove(&w->authors, &row->author);
        coa_table_remove(&w->posted, &row->digest);
    }
    if (row != NULL)
        workspace_wake_at(w, a, row->until_ms);
}
