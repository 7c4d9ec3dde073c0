/* mail.c - the rules of mail: each letter is signed, appears once, and is not pushed out early.
 *
 * The stream retains a fixed number of items and bytes. Letters count against a cap below that for
 * as long as they must be kept, so a writer is refused before anybody's letter is lost. A letter is
 * remembered for longer than its date lets it in, so it cannot be posted again.
 *
 * Where mail is archived (mail_archive.c), it counts only until then, and only the newest digests
 * are kept. Each author then has a floor: the date up to which its messages are refused without
 * one. */
#include "workspace/state.h"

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
                           .remedy = w->storage.archives_mail
                                         ? "wait until the hosts have archived older messages"
                                         : "wait until older letters have been kept for their time",
                           .holders = mail_holders,
                           .of = &w->authors};
}

static int mail_admit(struct workspace_machine *w, struct mk_apply *a,
                      const struct workspace_letter *letter, uint64_t cost)
{
    const struct workspace_author *own = coa_table_find(&w->authors, &letter->author);
    const struct workspace_floor *floor = coa_table_find(&w->floors, &letter->author);
    const struct mk_cap cap = workspace_mail_cap(w);
    const uint64_t now_ms = mk_apply_time_ms(a);

    if (cost > WORKSPACE_LETTER_MAX + WORKSPACE_MAIL_OVERHEAD)
        return mk_refuse(a, "size: a letter has %u bytes at most", WORKSPACE_LETTER_MAX);
    if (letter->sent_ms > now_ms + AHEAD_MS || letter->sent_ms + w->terms.keep <= now_ms)
        return mk_refuse(a, "sent: the letter's date is too far from the committee's time");
    if (floor != NULL && letter->sent_ms <= floor->sent_ms)
        return mk_refuse(
            a, "sent: it is older than archived messages of its author, so it may be a repeat");
    if (mk_verify_value(&workspace_letter_type, letter, WORKSPACE_LETTER_TAG,
                        mk_apply_deployment(a), &letter->author) != 0)
        return mk_refuse(a, "signature: it is not the author's, for this deployment");
    return mk_cap_admit(a, &cap, &letter->author, own != NULL ? own->cost : 0, cost);
}

/* The row's end follows from the message's date, which is otherwise not kept. That of a row from
 * before the archive began is later, so its floor is safe too. */
static uint64_t mail_forget_at(const struct workspace_machine *w, const struct mk_apply *a,
                               const struct workspace_letter *letter)
{
    return w->terms.keep +
           (w->storage.archives_mail ? letter->sent_ms : mk_apply_time_ms(a) + AHEAD_MS);
}

/* It keeps as many digests as the cap has KiB, besides those of mail that is not archived. */
static void mail_trim_digests(struct workspace_machine *w)
{
    const struct workspace_posted *row;

    while (w->posted.n > w->terms.mail_kib + (w->storage.counted - w->storage.archived) + 1) {
        const struct workspace_floor *was;
        struct workspace_floor floor;

        row = coa_table_oldest(&w->posted);
        was = coa_table_find(&w->floors, &row->author);
        floor = (struct workspace_floor){row->author, row->until_ms - w->terms.keep};
        if (was == NULL || was->sent_ms < floor.sent_ms)
            coa_table_put(&w->floors, &floor);
        coa_table_remove(&w->posted, &row->digest);
    }
}

static struct workspace_posted mail_row_of(const struct workspace_machine *w, struct mk_apply *a,
                                           const struct workspace_letter *letter,
                                           struct mk_bytes item)
{
    return (struct workspace_posted){
        mk_hash(item), letter->author, society_next_seq(a, WORKSPACE_MAIL),
        mail_forget_at(w, a, letter), (uint32_t)item.n + WORKSPACE_MAIL_OVERHEAD};
}

static void mail_append(struct workspace_machine *w, struct mk_apply *a,
                        const struct workspace_posted *row, struct mk_bytes item)
{
    struct workspace_author *author;

    coa_table_put(&w->posted, row);
    if (w->storage.archives_mail) {
        workspace_archive_mail(w, a); /* it must see a fork's empty stream */
        mail_trim_digests(w);
    } else {
        author = coa_table_ensure(&w->authors, &(struct workspace_author){row->author});
        author->cost += row->cost;
        w->totals.mail_bytes += row->cost;
    }
    workspace_wake_at(w, a, row->until_ms);
    mk_stream_append(a, WORKSPACE_MAIL, item);
}

int workspace_post(struct workspace_machine *w, struct mk_apply *a,
                   const struct workspace_letter *letter)
{
    const struct mk_bytes item = mk_encode_in(mk_apply_arena(a), &workspace_letter_type, letter);
    const struct workspace_posted row = mail_row_of(w, a, letter, item);
    const struct workspace_posted *posted = coa_table_find(&w->posted, &row.digest);

    if (!mk_peer_eq(&letter->author, mk_apply_sender(a)))
        return mk_refuse(a, "author: only its author posts a letter");
    if (posted == NULL && mail_admit(w, a, letter, row.cost) != 0)
        return MK_EREFUSED;
    mk_apply_answer(a, &mk_u64_type, posted != NULL ? &posted->index : &row.index);
    if (posted == NULL)
        mail_append(w, a, &row, item);
    return 0;
}

void workspace_append_notice(struct workspace_machine *w, struct mk_apply *a,
                             const struct workspace_letter *notice)
{
    const struct mk_bytes item = mk_encode_in(mk_apply_arena(a), &workspace_letter_type, notice);
    const struct workspace_posted row = mail_row_of(w, a, notice, item);

    mail_append(w, a, &row, item);
}

static void mail_refund(struct workspace_machine *w, const struct workspace_posted *row)
{
    struct workspace_author *author = coa_table_find(&w->authors, &row->author);

    w->totals.mail_bytes = mk_sub_sat(w->totals.mail_bytes, row->cost);
    if (author != NULL && author->cost > row->cost)
        author->cost -= row->cost;
    else
        coa_table_remove(&w->authors, &row->author);
}

void workspace_expire_mail(struct workspace_machine *w, struct mk_apply *a)
{
    const struct workspace_posted *row;
    const struct workspace_floor *floor;

    while ((row = coa_table_oldest(&w->posted)) != NULL && row->until_ms <= mk_apply_time_ms(a)) {
        if (!w->storage.archives_mail)
            mail_refund(w, row);
        coa_table_remove(&w->posted, &row->digest);
    }
    if (row != NULL)
        workspace_wake_at(w, a, row->until_ms);
    while ((floor = coa_table_oldest(&w->floors)) != NULL &&
           floor->sent_ms + w->terms.keep <= mk_apply_time_ms(a))
        coa_table_remove(&w->floors, &floor->author);
}
