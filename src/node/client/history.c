/* history.c - the asker's side of history.h. */
#include "node/client/history.h"

#include "node/proof/ancestry.h"

MK_STRUCT_DEFINE(mk_history_question, "HistoryQuestion", MK_HISTORY_QUESTION_TABLE)

static int history_ask(struct mk_history_download *d, struct mk_link *link);

static void history_finish(struct mk_history_download *d, int status)
{
    struct mk_buf answer = d->answer;

    d->answer = (struct mk_buf){0};
    d->conv = NULL;
    d->cb(d, status, mk_buf_bytes(&answer));
    mk_buf_done(&answer);
}

static void history_on_page(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_history_download *d = c->owner;
    struct mk_link *link = c->link;

    mk_buf_put(&d->answer, m.p, m.n);
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
    d->question.page++;
    if (m.n < MK_HISTORY_PAGE)
        history_finish(d, 0);
    else if (d->answer.n >= MK_ANCESTRY_MAX || history_ask(d, link) != 0)
        history_finish(d, MK_EREFUSED);
}

static void history_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)detail;
    history_finish(c->owner, close == MK_CLOSE_NO_PROTOCOL ? MK_ENOTSUP : MK_EREFUSED);
}

static int history_ask(struct mk_history_download *d, struct mk_link *link)
{
    static const struct mk_conv_cbs cbs = {.message = history_on_page, .closed = history_on_closed};

    return mk_conv_open_datum(link, &d->conv, MK_HISTORY_PROTO, &mk_history_question_type,
                              &d->question, &cbs, d);
}

int mk_history_download(struct mk_history_download *d, struct mk_link *link,
                        enum mk_history_topic topic, const struct mk_id *deployment)
{
    mk_history_cancel(d);
    d->question = (struct mk_history_question){(uint8_t)topic, *deployment, 0};
    return link != NULL ? history_ask(d, link) : MK_EUNREACHABLE;
}

void mk_history_cancel(struct mk_history_download *d)
{
    if (d->conv != NULL)
        mk_conv_close(d->conv, MK_CLOSE_NONE, NULL);
    d->conv = NULL;
    mk_buf_done(&d->answer);
}
