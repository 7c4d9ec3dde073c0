/* notice.c - an entry in words: what happened, and what the holder of a file must do (notice.h).
 *
 * A republished coalition may repeat in its own log the changes that led to it. So an entry calls
 * for action only where the reader's file does not reflect it yet. */
#include "chronicle/notice.h"

#include "chronicle/log.h"

#include <string.h>

#define NOTICE_NEW_FILE                                                                        \
    "Get the new coalition file from the operator, compare it with `coalition diff OLD NEW`, " \
    "and restart with it once `coalition committee NEW --wait` succeeds."

struct wording {
    const struct chronicle_channel *channel;
    struct mk_str component;
    struct mk_buf text;
    const char *action;
};

static void notice_put_id(struct wording *w, const char *before, const struct mk_id *id)
{
    mk_buf_printf(&w->text, "%s%s.", before, MK_HEX(id));
}

/** The file's role counts, so that one member's operator cannot write under another's name. */
static const struct mk_component_ref *notice_about(struct wording *w, const struct mk_id *stable_id,
                                                   struct mk_str stated)
{
    const struct mk_component_ref *ours = chronicle_channel_find(w->channel, stable_id);

    w->component = ours != NULL ? ours->role : stated;
    return ours;
}

static void notice_published(struct wording *w, const struct chronicle_published *p)
{
    const struct mk_id *ours = &w->channel->ids.coalition_id;

    if (mk_id_eq(&p->coalition, ours) || mk_id_eq(&p->coalition, &w->channel->sealed_as)) {
        notice_put_id(w, "This coalition was published.\nIts fingerprint is ", ours);
        return;
    }
    /* A seal's id is not the final fingerprint, so showing it would mislead. */
    notice_put_id(w, "A new coalition file was published.\nIt replaces the fingerprint ",
                  p->previous.some ? &p->previous.v : ours);
    mk_buf_put_str(&w->text, "\nThe new committees may not run yet. The new fingerprint depends on "
                             "this entry, so only the operator's new handshake can state it.");
    w->action = NOTICE_NEW_FILE;
}

static void notice_membership(struct wording *w, const struct coa_atlas_member *m, bool added)
{
    bool in_file = notice_about(w, &m->stable_id, m->role) != NULL;

    mk_buf_printf(&w->text, "The member was %s.", added ? "added" : "removed");
    notice_put_id(w, "\nIts stable id is ", &m->stable_id);
    if (in_file != added)
        w->action = NOTICE_NEW_FILE;
}

static void notice_rotated(struct wording *w, const struct chronicle_member_rotated *r)
{
    const struct mk_component_ref *ours = notice_about(w, &r->stable_id, MK_STR("member"));

    mk_buf_put_str(&w->text, "The member runs new content.");
    if (!r->new.some)
        return;
    notice_put_id(w, "\nIts content hash is ", &r->new.v);
    if (ours != NULL && ours->content_hash.some && !mk_id_eq(&ours->content_hash.v, &r->new.v))
        w->action = "Your file pins other content. " NOTICE_NEW_FILE;
}

/* An organism may go on under its stable id; only its marker says whether it does. */
static void notice_retired(struct wording *w, const struct chronicle_retired *r)
{
    const struct mk_component_ref *ours =
        notice_about(w, &r->component.stable_id, r->component.role);

    mk_buf_put_str(&w->text, "A deployment was retired.");
    if (r->component.deployment.some)
        notice_put_id(w, "\nIts id is ", &r->component.deployment.v);
    if (ours != NULL && ours->kind == MK_COMPONENT_MODULE)
        w->action = NOTICE_NEW_FILE;
}

static void notice_module(struct wording *w, const struct chronicle_module_changed *m,
                          const char *verb)
{
    const struct coa_module_ids *ours;

    mk_buf_printf(&w->text, "A module was %s.", verb);
    notice_put_id(w, "\nIts new id is ", &m->new);
    if (m->kind >= COA_MODULE_KINDS)
        return;
    w->component = mk_str_of(coa_module_name(m->kind));
    ours = &w->channel->ids.modules[m->kind];
    if (!mk_id_eq(&m->new, &ours->module_id) && !mk_id_eq(&m->new, &ours->module_fp))
        w->action = NOTICE_NEW_FILE;
}

static void notice_issuer(struct wording *w, const struct chronicle_issuer_rotated *r)
{
    const struct coa_coalition_ids *ours = &w->channel->ids;

    w->component = MK_STR("ticket_issuer");
    if (!r->new.some) {
        mk_buf_put_str(&w->text, "The ticket issuer was removed.");
        if (!mk_id_eq(&ours->ticket_issuer_fp, &MK_ZERO_ID))
            w->action = NOTICE_NEW_FILE;
        return;
    }
    notice_put_id(w, "There is a new ticket issuer.\nIts id is ", &r->new.v);
    if (!mk_id_eq(&r->new.v, &ours->tickets_root) && !mk_id_eq(&r->new.v, &ours->ticket_issuer_fp))
        w->action = "Ask the new issuer for tickets. " NOTICE_NEW_FILE;
}

static void notice_ended(struct wording *w, const struct chronicle_coalition_retired *r)
{
    struct mk_str next = r->next_instance.v;

    if (!r->next_instance.some) {
        mk_buf_put_str(&w->text, "The coalition retires without a successor.");
        w->action = "Stop using its modules. Its members go on: bind them through their own files.";
        return;
    }
    mk_buf_printf(&w->text, "The coalition goes on as %.*s.", (int)next.n, next.p);
    if (!mk_str_eq(next, w->channel->name))
        w->action = NOTICE_NEW_FILE;
}

static void notice_advisory(struct wording *w, const struct chronicle_advisory *a)
{
    notice_about(w, &a->component.stable_id, a->component.role);
    mk_buf_put(&w->text, a->text.p, a->text.n);
}

static void notice_word(struct wording *w, enum chronicle_kind_tag kind, const void *value)
{
    switch (kind) {
    case chronicle_kind_Published:
        notice_published(w, value);
        break;
    case chronicle_kind_MemberAdded:
    case chronicle_kind_MemberRemoved:
        notice_membership(w, value, kind == chronicle_kind_MemberAdded);
        break;
    case chronicle_kind_MemberRotated:
        notice_rotated(w, value);
        break;
    case chronicle_kind_OrganismRetired:
    case chronicle_kind_ModuleRetired:
        notice_retired(w, value);
        break;
    case chronicle_kind_ModuleShipped:
    case chronicle_kind_ModuleUpgraded:
        notice_module(w, value, kind == chronicle_kind_ModuleShipped ? "shipped" : "upgraded");
        break;
    case chronicle_kind_TicketIssuerRotated:
        notice_issuer(w, value);
        break;
    case chronicle_kind_CoalitionRetired:
        notice_ended(w, value);
        break;
    case chronicle_kind_Advisory:
        notice_advisory(w, value);
        break;
    case chronicle_kind_BeaconChallenge:
    case chronicle_kind_Other:
        break;
    }
}

/** The length of a character at p that terminals obey or XML forbids; else 0. p is terminated. */
static size_t notice_unprintable(const uint8_t *p)
{
    if ((p[0] < ' ' && p[0] != '\n') || p[0] == 0x7f)
        return 1;
    if (p[0] == 0xc2 && p[1] >= 0x80 && p[1] < 0xa0) /* U+0080 to U+009F */
        return 2;
    return p[0] == 0xef && p[1] == 0xbf && p[2] >= 0xbe ? 3 : 0; /* U+FFFE, U+FFFF */
}

const char *chronicle_printable(struct mk_str text, struct mk_arena *a)
{
    uint8_t *copy = mk_arena_take(a, text.n + 1);

    if (text.n > 0)
        memcpy(copy, text.p, text.n);
    for (size_t i = 0; i < text.n; i++)
        memset(copy + i, ' ', notice_unprintable(copy + i));
    return (const char *)copy;
}

/** text is taken. */
static const char *notice_keep(struct mk_buf *text, struct mk_arena *a)
{
    const char *kept = chronicle_printable(mk_buf_str(text), a);

    mk_buf_done(text);
    return kept;
}

bool chronicle_notice_of(const struct chronicle_channel *c, struct chronicle_notice *ret,
                         const struct chronicle_entry *e, struct mk_arena *a)
{
    const void *value = chronicle_is_notice(c, e) ? chronicle_entry_value(e, a) : NULL;
    struct wording w = {c, c->subjects[0].ref.role};
    struct mk_buf kind = {0};

    if (value == NULL)
        return false;
    notice_word(&w, e->kind.tag, value);
    chronicle_kind_print(&kind, e->kind.tag);
    *ret = (struct chronicle_notice){notice_keep(&kind, a), chronicle_printable(w.component, a),
                                     notice_keep(&w.text, a), w.action};
    return true;
}
