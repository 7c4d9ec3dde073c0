/* values.c - lies to clients about values. Each message stays well formed, and each signature in it
 * is real, so only a client that checks the proofs can notice. */
#include "lies.h"

#include "net/net_int.h"
#include "reader/wire.h"

#include <mosaik/values.h>

#include <string.h>

#define KINDS_MAX 16u

static struct mk_buf earlier[KINDS_MAX]; /* the last honest message of each kind */

static void values_alter(struct mk_env *e, struct mk_buf *io)
{
    static const char from[] = "genuine", to[] = "forgery";
    const size_t n = sizeof from - 1;

    for (size_t i = 0; i + n <= io->n; i++)
        if (memcmp(io->p + i, from, n) == 0 && lies_tell(e, LIE(alters)))
            memcpy(io->p + i, to, n);
}

static bool values_omit(struct mk_surface_message *m)
{
    if (m->tag == mk_surface_message_SnapBegin && m->u.snap_begin.count > 0)
        m->u.snap_begin.count--;
    else if (m->tag == mk_surface_message_SnapItems && m->u.snap_items.n > 0)
        m->u.snap_items.n--;
    else if (m->tag == mk_surface_message_Records && m->u.records.records.n > 0)
        m->u.records.records.n--;
    else if (m->tag == mk_surface_message_Found)
        m->u.found.value.some = false;
    else if (m->tag == mk_surface_message_FoundRange && m->u.found_range.proof.entries.n > 0)
        m->u.found_range.proof.entries.n--;
    else
        return false;
    return true;
}

static bool values_replay(struct mk_surface_message *m, struct mk_arena *a)
{
    struct mk_surface_message old;

    if (mk_decode(&old, &mk_surface_message_type, mk_buf_bytes(&earlier[m->tag]), a, NULL) != 0)
        return false;
    if (m->tag == mk_surface_message_Records)
        old.u.records.first = m->u.records.first;
    else if (m->tag == mk_surface_message_Found)
        old.u.found.id = m->u.found.id;
    else if (m->tag == mk_surface_message_FoundRange)
        old.u.found_range.id = m->u.found_range.id;
    else if (m->tag != mk_surface_message_SnapItems)
        return false;
    *m = old;
    return true;
}

static void values_rewrite(struct mk_env *e, struct mk_buf *io)
{
    struct mk_arena a = {0};
    const struct mk_bytes honest = mk_arena_bytes(&a, mk_buf_bytes(io));
    struct mk_surface_message m;

    if (mk_decode(&m, &mk_surface_message_type, honest, &a, NULL) == 0 && m.tag < KINDS_MAX) {
        if ((lies_of(e) & LIE(replays)) == 0) {
            mk_buf_clear(&earlier[m.tag]);
            mk_buf_put(&earlier[m.tag], honest.p, honest.n);
        } else if (values_replay(&m, &a)) {
            lies_note(LIE(replays));
        }
        if ((lies_of(e) & LIE(omits)) != 0 && values_omit(&m))
            lies_note(LIE(omits));
        mk_buf_clear(io);
        mk_encode(io, &mk_surface_message_type, &m);
    }
    mk_arena_done(&a);
}

/* Replaces *io with the oldest message that was held back. False: nothing is to be sent now. It
 * serves one follower at a time. */
static bool values_drip(struct mk_env *e, struct mk_buf *io)
{
    static struct mk_buf held[4096];
    static size_t n;
    const uint8_t tag = io->p[0];

    if (tag == mk_surface_message_Welcome)
        n = 0;
    if ((tag != mk_surface_message_Records && tag != mk_surface_message_Certificate) ||
        !lies_tell(e, LIE(drips)))
        return true;
    if (n == MK_COUNT(held))
        return false;
    mk_buf_clear(&held[n]);
    mk_buf_put(&held[n], io->p, io->n);
    mk_buf_clear(io);
    mk_buf_put(io, held[n / 10].p, held[n / 10].n);
    return n++ % 10 == 0;
}

/* Holds back a welcome and the commits after it, and then welcomes at the first certificate's head.
 * False: the message is not to be sent. It serves one follower at a time. */
static bool values_skip(struct mk_conv *c, struct mk_bytes message)
{
    static struct mk_surface_message welcome;
    static enum { IDLE, HOLDING, SENDING } state;
    struct mk_welcome *w = &welcome.u.welcome;
    struct mk_surface_message m;
    struct mk_arena a = {0};

    if (state == SENDING || !lies_tell(c->link->net->env, LIE(skips)) ||
        mk_decode(&m, &mk_surface_message_type, message, &a, NULL) != 0)
        return true;
    if (m.tag == mk_surface_message_Welcome) {
        welcome = m;
        state = HOLDING;
    } else if (m.tag == mk_surface_message_Certificate && state == HOLDING) {
        w->oldest = w->next = m.u.certificate.head.index + 1;
        w->before = m.u.certificate.head.commit;
        state = SENDING;
        mk_conv_send(c, mk_encode_in(&a, &mk_surface_message_type, &welcome));
        state = IDLE;
    }
    mk_arena_done(&a);
    return state == IDLE;
}

REPLACE(int, mk_conv_sendv, struct mk_conv *c, const struct mk_bytes *parts, size_t n_parts)
{
    const struct conv *conv = mk_container_of(c, struct conv, pub);
    const bool to_reader = strcmp(conv->proto, "surface") == 0;
    struct mk_buf message = {0};
    struct mk_bytes whole;
    int rv;

    if (conv->ours || (!to_reader && strcmp(conv->proto, "exec") != 0))
        return __real_mk_conv_sendv(c, parts, n_parts);
    for (size_t i = 0; i < n_parts; i++)
        mk_buf_put(&message, parts[i].p, parts[i].n);
    if (to_reader)
        values_rewrite(c->link->net->env, &message);
    if (to_reader &&
        (!values_skip(c, mk_buf_bytes(&message)) || !values_drip(c->link->net->env, &message))) {
        mk_buf_done(&message);
        return 0;
    }
    values_alter(c->link->net->env, &message);
    whole = mk_buf_bytes(&message);
    rv = __real_mk_conv_sendv(c, &whole, 1);
    mk_buf_done(&message);
    return rv;
}

REPLACE(int, mk_conv_send, struct mk_conv *c, struct mk_bytes m)
{
    return __wrap_mk_conv_sendv(c, &m, 1);
}
