/* texts.c - a task's text and result (tasks.h).
 *
 * They come from the traces that are held, else from look-ups, and from a query where the maps lack
 * them. */
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/pages.h"

#define EXCERPT_MIN 16000u /* bytes; board_excerpt() makes none that is shorter */

static void texts_offer(struct mk_opt_blob *io, const struct mk_id *hash, struct mk_bytes bytes)
{
    const struct mk_id has = mk_hash(bytes);

    if (!io->some && mk_id_eq(&has, hash))
        *io = (struct mk_opt_blob){true, bytes};
}

static void texts_offer_trace(const struct door_board *v, struct mk_opt_blob *io,
                              const struct mk_id *hash, uint64_t seq)
{
    struct board_trace trace;

    if (door_board_trace(v, &trace, seq))
        texts_offer(io, hash, trace.body);
}

struct texts_state {
    uint64_t seq; /* of the card whose texts were last queried */
};
DOOR_CALL_STATE(texts_state, NULL)

/* Each as its board_excerpt(). The answer to a claim has the text too. */
static bool texts_find_held(const struct door_board *v, struct door_task_texts *ret,
                            const struct board_card *card)
{
    const struct door_call *c = v->call;
    struct board_entry claimed;

    *ret = (struct door_task_texts){0};
    if (!c->offline && (door_board_need(v, BOARD_TRACES) == NULL ||
                        mk_archive_status(v->traces->archive)->last < card->seq ||
                        !door_board_recall(v, card->posted) ||
                        (card->result.some && !door_board_recall(v, card->result.v.seq))))
        return false;
    texts_offer_trace(v, &ret->body, &card->text, card->posted);
    texts_offer_trace(v, &ret->body, &card->text, card->claimed);
    if (c->sent && !c->queried &&
        mk_decode(&claimed, &board_entry_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0)
        texts_offer(&ret->body, &card->text, claimed.body);
    if (card->result.some)
        texts_offer_trace(v, &ret->result, &card->result.v.hash, card->result.v.seq);
    return true;
}

static bool texts_query(const struct door_board *v, struct door_task_texts *ret,
                        const struct board_card *card)
{
    const struct mk_id *result = &card->result.v.hash;
    struct door_call *c = v->call;
    struct board_texts said;

    if (ret->body.some && ret->result.some == card->result.some)
        return true;
    if (!c->queried || texts_state(c)->seq != card->seq) {
        texts_state(c)->seq = card->seq;
        door_query(c, v->traces->component, &board_query_type,
                   &(struct board_query){board_query_Texts, .u.show = {card->id}});
        return false;
    }
    if (c->status != 0)
        return door_fail_by(c, v->traces->component, c->status, &c->fault);
    if (mk_decode(&said, &board_texts_type, mk_buf_bytes(&c->answer), NULL, NULL) != 0)
        said = (struct board_texts){0};
    texts_offer(&ret->body, &card->text, said.body);
    if (card->result.some)
        texts_offer(&ret->result, result, said.result);
    return true;
}

bool door_task_text_is_whole(const struct mk_opt_blob *text)
{
    return text->some && text->v.n < EXCERPT_MIN;
}

/* False: the copy that it came from is ahead of the card, or behind it. */
static bool texts_complete(const struct door_board *v, struct mk_opt_blob *io,
                           const struct mk_id *hash, struct mk_bytes whole)
{
    const struct mk_id has = mk_hash(board_excerpt(whole, &v->call->arena));

    *io = (struct mk_opt_blob){true, whole};
    return mk_id_eq(&has, hash);
}

/* False: wait. */
static bool texts_look_up(const struct door_board *v, struct door_task_texts *io,
                          const struct board_card *card)
{
    const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
    const struct board_record *result = NULL;
    struct mk_bytes value, text;
    bool here = true;

    if (!door_task_text_is_whole(&io->body)) {
        const int rv = v->copy.get(v->copy.arg, BOARD_TEXTS, MK_ID_BYTES(&card->id), &value);

        here = rv != MK_ESTALE &&
               (rv != 0 || mk_decode(&text, &board_long_text_type, value, NULL, NULL) != 0 ||
                text.n == 0 || texts_complete(v, &io->body, &card->text, text));
    }
    if (!card->result.some || detail.result == 0 || door_task_text_is_whole(&io->result))
        return here;
    result = door_task_record(v, &card->id, detail.result - 1);
    return result != NULL && texts_complete(v, &io->result, &card->result.v.hash, result->text) &&
           here;
}

void door_task_prefetch(const struct door_board *v, const struct board_card *card)
{
    struct door_task_list lists[DOOR_TASK_LISTS];
    struct door_task_texts texts;

    door_task_lists(v, lists, card, /* first_page= */ true);
    if (texts_find_held(v, &texts, card))
        texts_look_up(v, &texts, card);
}

bool door_task_texts(const struct door_board *v, struct door_task_texts *ret,
                     const struct board_card *card)
{
    const struct door_archived *x = door_archived_loaded(v, &card->id);

    if (x != NULL) {
        const struct mk_bytes result = board_archived_result(&x->record);

        *ret = (struct door_task_texts){{x->record.text.some, x->record.text.v}};
        texts_offer(&ret->result, &card->result.v.hash, board_excerpt(result, &v->call->arena));
        ret->result =
            (struct mk_opt_blob){card->result.some && (ret->result.some || result.n > 0), result};
        return door_board_need(v, BOARD_TRACES) != NULL;
    }
    /* An edit with if_version must not rest on a new version number beside an old text. */
    if (board_copy_detail(&v->copy, &card->id).updated > v->seq &&
        door_before(v->call, v->call->limit_ms / 2)) {
        door_board_ask_again(v->call);
        return false;
    }
    if (v->call->tool == &door_tasks || v->call->tool == &door_take_task)
        door_task_prefetch(v, card);
    return texts_find_held(v, ret, card) && texts_look_up(v, ret, card) &&
           texts_query(v, ret, card);
}
