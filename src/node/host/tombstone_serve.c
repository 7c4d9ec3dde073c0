/* tombstone_serve.c - answers the readers of a freed deployment from its tombstone, in the messages
 * that its members would send. So those of every release still learn the marker. */
#include "node/host/tombstones.h"
#include "state/retirement.h"

#include <internal/cause.h>

#include <stdio.h>

static bool tombstone_send(struct mk_conv *c, struct mk_surface_message m)
{
    return mk_conv_send_datum(c, &mk_surface_message_type, &m) == 0;
}

static const struct mk_last_head *tombstone_head(const struct mk_tombstone *t,
                                                 const struct mk_id *surface)
{
    for (size_t i = 0; i < t->heads.n; i++) {
        if (mk_id_eq(&t->heads.v[i].certificate.head.surface, surface))
            return &t->heads.v[i];
    }
    return NULL;
}

/* --- look-ups --------------------------------------------------------------------------------- */

struct tombstone_reader {
    struct mk_tombstone_guest guest;
    bool asks_ranges;
    struct mk_gone gone;
};

void mk_tombstone_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_tombstone_guest *r = c->owner;

    (void)close;
    (void)detail;
    mk_list_del(&r->node);
    mk_arena_done(&r->arena);
    mk_free(r);
}

void mk_tombstone_dismiss(struct mk_conv *c, unsigned close)
{
    mk_tombstone_on_closed(c, close, NULL);
    mk_conv_close(c, close, NULL);
}

static void tombstone_on_lookup(struct mk_conv *c, struct mk_bytes m)
{
    struct tombstone_reader *r = c->owner;
    struct mk_range_lookup range = {0};
    struct mk_lookup key = {0};
    struct mk_arena arena = {0};
    const int rv = r->asks_ranges ? mk_decode(&range, &mk_range_lookup_type, m, &arena, NULL)
                                  : mk_decode(&key, &mk_lookup_type, m, &arena, NULL);

    mk_arena_done(&arena);
    mk_conv_consumed(c, m.n);
    r->gone.id = r->asks_ranges ? range.id : key.id;
    if (rv != 0 ||
        !tombstone_send(c, (struct mk_surface_message){mk_surface_message_Gone, .u.gone = r->gone}))
        mk_tombstone_dismiss(c, rv != 0 ? MK_CLOSE_MALFORMED : MK_CLOSE_SLOW);
}

void mk_tombstone_dismiss_all(struct mk_list *guests)
{
    mk_list_each_of (struct mk_tombstone_guest, r, guests, node)
        mk_tombstone_dismiss(r->conv, MK_CLOSE_SHUTDOWN);
}

/* --- followers -------------------------------------------------------------------------------- */

static bool tombstone_only_looks_up(const struct mk_from *from)
{
    return from->tag == mk_from_Lookups || from->tag == mk_from_Ranges;
}

static bool tombstone_is_behind(const struct mk_from *from, const struct mk_head *last)
{
    return from->tag == mk_from_Snapshot || from->tag == mk_from_Oldest ||
           (from->tag == mk_from_After && from->u.after.index != last->index - 1);
}

static bool tombstone_send_snapshot(struct mk_conv *c, const struct mk_last_head *last)
{
    const struct mk_snap_begin begin = {last->certificate.head.index - 1, last->before,
                                        last->entries.v.n};

    return tombstone_send(c, (struct mk_surface_message){mk_surface_message_SnapBegin,
                                                         .u.snap_begin = begin}) &&
           tombstone_send(c, (struct mk_surface_message){mk_surface_message_SnapItems,
                                                         .u.snap_items = last->entries.v}) &&
           tombstone_send(c, (struct mk_surface_message){.tag = mk_surface_message_SnapEnd});
}

static bool tombstone_greet(struct mk_conv *c, const struct mk_tombstone *t, struct mk_bytes marker,
                            const struct mk_surface_hello *hello)
{
    const struct mk_last_head *last = tombstone_head(t, &hello->surface);
    const struct mk_head *head = &last->certificate.head;
    const bool follows =
        !tombstone_is_behind(&hello->from, head) || hello->from.tag == mk_from_Oldest;
    const struct mk_welcome w = {head->index, head->index, head->epoch,
                                 follows,     head->index, last->before};
    const struct mk_records records = {head->index, {&(struct mk_record){true, marker}, 1}};
    bool sent = tombstone_send(
                    c, (struct mk_surface_message){mk_surface_message_Welcome, .u.welcome = w}) &&
                (follows || tombstone_send_snapshot(c, last));

    for (uint64_t i = mk_sub_sat(hello->epoch, 1); sent && i < t->changes.n; i++)
        sent = tombstone_send(c, (struct mk_surface_message){mk_surface_message_RosterChange,
                                                             .u.roster_change = t->changes.v[i]});
    if (!sent || tombstone_only_looks_up(&hello->from))
        return sent;
    return tombstone_send(
               c, (struct mk_surface_message){mk_surface_message_Records, .u.records = records}) &&
           tombstone_send(c, (struct mk_surface_message){mk_surface_message_Certificate,
                                                         .u.certificate = last->certificate});
}

/* --- opening ---------------------------------------------------------------------------------- */

void mk_tombstone_explain(const struct mk_tombstone *t, struct mk_fault *ret)
{
    struct mk_arena arena = {0};

    if (mk_carry_is_marker(&t->marker)) {
        mk_fault(ret, 0, MK_CARRY_RULE ": deployment %s", MK_HEX(mk_tombstone_successor(t)));
        mk_fault_set_carried(ret);
    } else {
        mk_retired_fault(ret, mk_encode_in(&arena, &mk_retirement_marker_type, &t->marker));
    }
    mk_fault_set_cause(ret, MK_CAUSE_RETIRED);
    mk_arena_done(&arena);
}

/* A follower that is behind must get its commits from the successor, and not a gap from here. */
static unsigned tombstone_refusal(const struct mk_tombstone *t,
                                  const struct mk_surface_hello *hello)
{
    const struct mk_last_head *last = tombstone_head(t, &hello->surface);

    if (last == NULL)
        return mk_carry_is_marker(&t->marker) ? MK_CLOSE_OTHER_DEPLOYMENT : MK_CLOSE_NOT_FOUND;
    return tombstone_is_behind(&hello->from, &last->certificate.head) && !last->entries.some
               ? MK_CLOSE_OTHER_DEPLOYMENT
               : MK_CLOSE_NONE;
}

unsigned mk_tombstone_accept_reader(struct mk_list *guests, struct mk_conv *c,
                                    const struct mk_tombstone *t,
                                    const struct mk_surface_hello *hello,
                                    char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = tombstone_on_lookup,
                                           .closed = mk_tombstone_on_closed};
    struct mk_arena arena = {0};
    const struct mk_bytes marker = mk_encode_in(&arena, &mk_retirement_marker_type, &t->marker);
    unsigned close =
        hello->from.tag == mk_from_Held ? MK_CLOSE_NOT_FOUND : tombstone_refusal(t, hello);
    const struct mk_last_head *last;
    struct tombstone_reader *r;

    if (close == MK_CLOSE_NONE && !tombstone_greet(c, t, marker, hello))
        close = MK_CLOSE_BUSY;
    if (close != MK_CLOSE_NONE) {
        struct mk_fault why;

        mk_tombstone_explain(t, &why);
        (void)snprintf(detail, MK_REASON_MAX, "%.*s", (int)MK_REASON_MAX - 1, why.text);
        mk_conv_set_cause(c, mk_cause_tag_of(&why));
        mk_arena_done(&arena);
        return close;
    }
    last = tombstone_head(t, &hello->surface);
    r = mk_alloc(sizeof *r);
    *r = (struct tombstone_reader){.guest = {.conv = c, .arena = arena},
                                   .asks_ranges = hello->from.tag == mk_from_Ranges,
                                   .gone = {.before = last->before, .marker = marker}};
    mk_datum_copy(&r->gone.certificate, &mk_certificate_type, &last->certificate, &r->guest.arena);
    mk_list_add_tail(guests, &r->guest.node);
    c->owner = r;
    c->cbs = &cbs;
    return MK_CLOSE_NONE;
}
