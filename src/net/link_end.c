/* link_end.c - how a connection ends.
 *
 * Every failure, and every end that was wanted, goes through mk_link_fail(), which only notes it
 * and takes the link out of the books of its state. At the end of the turn mk_link_finish() tells
 * the other side (GOAWAY, or TLS's alert), ends the conversations, tells the watchers, and lingers
 * until the other side has read the reason or NET_LINGER_MS is over. Closing at once instead would
 * make the kernel answer unread bytes with a reset, and the reason would be lost with it. */
#include "net/inner.h"
#include "net/net_int.h"

#include <stdio.h>

/* Removes a connection from the counts and lists of its state. */
static void link_leave(struct mk_link *l)
{
    struct mk_net *net = l->net;

    if (mk_link_is_inner(l))
        return;
    if (l->state == LINK_UP) {
        mk_net_table_remove(l);
        net->stats.links--;
        net->n_inbound -= l->dialed ? 0 : 1;
        net->n_strangers -= l->stranger ? 1 : 0;
    } else if (!l->dialed) {
        if (l->known)
            net->stats.links_refused++;
        else
            net->stats.handshakes_refused++;
        net->n_handshakes -= l->known ? 0 : 1;
        net->n_probation -= l->probation && !l->known ? 1 : 0;
        net->n_waiting -= l->state == LINK_WAITING ? 1 : 0;
        mk_net_count_refusal(net, l->close, l->remote, l->detail);
    }
}

void mk_link_fail(struct mk_link *l, unsigned close, bool tell, const char *fmt, ...)
{
    va_list ap;

    if (l->state >= LINK_CLOSING)
        return;
    va_start(ap, fmt);
    vsnprintf(l->detail, sizeof l->detail, fmt, ap);
    va_end(ap);
    if (l->detail[0] == 0)
        snprintf(l->detail, sizeof l->detail, "%s", mk_close_text(close));
    l->close = close;
    l->tell = tell;
    link_leave(l);
    l->state = LINK_CLOSING;
    mk_list_del(&l->node);
    mk_list_add_tail(&l->net->ending, &l->node);
    mk_link_later(l);
}

/* Says why, after what conversations still had to say. */
static void link_say_goodbye(struct mk_link *l)
{
    struct mk_net *net = l->net;

    if (!l->tell || l->sock_ended || !l->chan->ready)
        return;
    mk_link_lift_limit(l);
    mk_link_stage_control(l);
    while (l->was_up && !mk_list_empty(&l->active) && !l->sock_full) {
        mk_conv_emit_next(l);
        if (net->stage.n >= NET_STAGE_MAX)
            mk_link_send_stage(l);
    }
    mk_frame_put_close(&net->stage, 0, l->close, l->detail);
    mk_link_send_stage(l);
    l->chan->ops->finish(l->chan);
    mk_link_send_wire(l);
}

static void link_linger(struct mk_link *l)
{
    struct mk_net *net = l->net;

    l->state = LINK_LINGERING;
    l->deadline_ns = mk_now(net->env) + NET_LINGER_MS * MK_MS;
    mk_net_wake_at(net, l->deadline_ns);
    net->n_ending++;
    mk_list_each_of (struct mk_link, old, &net->ending, node) {
        if (net->n_ending <= NET_ENDING_MAX)
            break;
        if (old->state == LINK_LINGERING)
            mk_link_free(old); /* l itself is last and is never reached */
    }
}

void mk_link_finish(struct mk_link *l)
{
    struct mk_net *net = l->net;
    bool was_up = l->was_up;

    mk_spare_stop(l);
    link_say_goodbye(l);
    mk_conv_end_all(l);
    l->was_up = false;
    l->chan->ops->free(l->chan);
    l->chan = NULL;
    mk_buf_done(&l->tail);
    mk_buf_done(&l->ctl);
    if (l->route != NULL || was_up)
        mk_dial_link_down(net, l);
    if (was_up) {
        mk_net_notify_down(l);
        mk_net_table_settle(l, /* lives= */ false);
    } else if (l->close == MK_CLOSE_OTHER_VERSION || l->close == MK_CLOSE_OTHER_NETWORK ||
               (l->close == MK_CLOSE_REFUSED && l->dialed)) {
        mk_net_notify_refused(l);
    }
    if (l->close == MK_CLOSE_KEY_IN_USE) /* a copy that judges the link has taken it up already */
        mk_net_notify_refused(l);
    if (l->tell && !l->sock_ended && !net->closing)
        link_linger(l);
    else
        mk_link_free(l);
}

void mk_link_free(struct mk_link *l)
{
    if (l->state == LINK_LINGERING)
        l->net->n_ending--;
    MK_ASSERT(l->n_convs == 0);
    mk_later_cancel(&l->task);
    mk_list_del(&l->node);
    mk_sock_close(l->sock);
    mk_free(l->slots);
    mk_free(l);
}

static struct mk_link *link_untold(const struct mk_link *l)
{
    mk_list_each_of (struct mk_link, old, &l->net->ending, node) {
        if (old->was_up && mk_peer_eq(&old->peer, &l->peer))
            return old;
    }
    return NULL;
}

void mk_link_tell_older(struct mk_link *l)
{
    struct mk_link *old;

    while (l->state == LINK_WAITING && (old = link_untold(l)) != NULL) {
        mk_later_cancel(&old->task);
        mk_link_finish(old);
    }
}
