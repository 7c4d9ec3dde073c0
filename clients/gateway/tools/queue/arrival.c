/* arrival.c - the checks around one attempt to deliver an entry (queue.h).
 *
 * An attempt first looks for what earlier ones did. If it finds nothing, the tool runs as for a new
 * call. An earlier command may still arrive after that, but it has the same nonce. */
#include "board/erasure.h"
#include "gateway/calls/member.h"
#include "gateway/calls/outage.h"
#include "gateway/calls/stored.h"
#include "gateway/directory/home.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/action.h"
#include "gateway/tools/workspace.h"
#include "membership/membership.h"

#include <internal/cause.h>
#include <mosaik/refusal.h>

#include <string.h>

struct arrival_state {
    bool admitted;       /* the issuer has confirmed the membership */
    bool searched;       /* for earlier attempts */
    bool checked;        /* the tool's step may run */
    uint64_t refused_ns; /* when the workspace refused the message's date */
};
DOOR_CALL_STATE(arrival_state, NULL)

static bool arrival_fail_unknown(struct door_call *c, const char *why)
{
    door_fail(c, "unknown", "it was first sent long ago, and %s", why);
    json_object_set_new(json_object_get(c->result, "error"), "final", json_true());
    return false;
}

/* --- membership ------------------------------------------------------------------------------- */

json_t *door_queue_membership(const struct door *d)
{
    const struct membership *m = door_membership(d);

    return json_pack("{s:s,s:I}", "coalition", MK_HEX(&d->catalog.fingerprint), "member_since",
                     (json_int_t)(m != NULL ? m->state.status.since_s : 0));
}

/* A member that was removed and admitted again has a later date of joining. */
static const char *arrival_former_membership(const struct door *d, const json_t *entry,
                                             char why[MK_FAULT_MAX])
{
    const struct membership *m = door_membership(d);

    if (!web_is(entry, "coalition", MK_HEX(&d->catalog.fingerprint)))
        return "it was queued for another coalition";
    if (door_member_obstacle(d, why) != NULL)
        return why;
    if (web_get_number(entry, "member_since") != (m != NULL ? m->state.status.since_s : 0))
        return "it was queued under an earlier membership of this agent";
    return NULL;
}

void door_queue_check_membership(struct door *d)
{
    const json_t *entries = door_queue_entries(d);
    char text[MK_FAULT_MAX];

    for (size_t i = 0; i < json_array_size(entries); i++) {
        json_t *entry = json_array_get(entries, i);
        const char *why =
            door_queue_is_open(entry) ? arrival_former_membership(d, entry, text) : NULL;

        if (why != NULL && web_has(entry, "record"))
            json_object_set_new(entry, "may_have_arrived", json_true());
        if (why != NULL)
            door_queue_give_up(d, entry, json_pack("{s:s,s:s}", "code", "refused", "what", why));
    }
}

static bool arrival_need_membership(struct door_call *c)
{
    char why[MK_FAULT_MAX];

    if (!arrival_state(c)->admitted && !door_member_has_confirmed(c))
        return false;
    arrival_state(c)->admitted = true;
    return arrival_former_membership(c->door, c->delivery, why) == NULL ||
           door_fail(c, "refused", "the membership has changed");
}

/* --- the mandate ------------------------------------------------------------------------------ */

/* The rate and `confirm` were applied when the change was queued. But the owner may have withdrawn
 * the tool since. A mandate that cannot be read may be in the middle of an edit. */
static bool arrival_check_mandate(struct door_call *c)
{
    const char *tool = web_get_text(c->delivery, "tool");
    struct mk_fault fault;
    json_t *mandate;
    bool offered, ended;

    if (c->record != NULL) /* it has been sent, so its outcome is still to be found */
        return true;
    mandate = door_mandate(c->door, &fault);
    if (mandate == NULL)
        return door_fail(c, "unreachable", "%s", fault.text);
    offered = door_mandate_offers(mandate, tool);
    ended = mk_wall_ms(c->door->loop) >= web_get_number(mandate, "until");
    json_decref(mandate);
    if (ended)
        return door_fail(c, "mandate", "`until` in mandate.toml has passed");
    return offered || door_fail(c, "mandate", "mandate.toml no longer allows `%s`", tool);
}

/* --- earlier attempts on the board ------------------------------------------------------------ */

static void arrival_resume(struct door_call *c)
{
    c->record = json_deep_copy(json_object_get(c->delivery, "record"));
    c->resumed = c->record != NULL;
}

/* True: it has not arrived.  */
static bool arrival_find_post(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct board_card *card;

    if (door_tasks_recorded(v, &card, 0)) {
        c->result = json_pack("{s:o,s:s}", "task", door_task_name(card), "id", MK_HEX(&card->id));
        return false;
    }
    if (!web_is(json_object_get(c->result, "error"), "code", "not_found"))
        return false;
    json_decref(c->result);
    c->result = NULL;
    return true;
}

/* True: neither the change nor its note has arrived. */
static bool arrival_find_change(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct board_record *r;
    const struct board_card *card;

    if (!door_board_find(v, &card, "task", json_object_get(c->arguments, "task")) ||
        !door_tasks_find_record(v, &r, card))
        return false;
    if (r == NULL)
        return true;
    c->result = json_pack("{s:o,s:s,s:I,s:o*}", "task", door_task_name(card), "state",
                          door_task_state(v, card), "version", (json_int_t)r->version, "applied",
                          r->kind.tag != board_kind_Note ? json_true() : NULL);
    return false;
}

/* Even an entry without a record is looked for, since it may have been restored from a backup. */
static bool arrival_search(struct door_board *v)
{
    struct door_call *c = v->call;
    const json_t *sent = json_object_get(c->delivery, "record");
    const uint64_t from = sent != NULL ? web_get_number(sent, "from") : UINT64_MAX;
    bool absent;

    /* A stored entry with this flag may have been sent without a nonce, so the traces must tell. */
    if (sent != NULL && json_is_true(json_object_get(c->delivery, "as_0_2")) &&
        web_is(c->delivery, "state", "waiting")) {
        arrival_resume(c);
        return true;
    }
    c->record =
        json_pack("{s:O*,s:I}", "task",
                  sent != NULL ? json_object_get(sent, "task") : json_object_get(c->delivery, "id"),
                  "from", (json_int_t)mk_min(from, web_get_number(c->delivery, "from")));
    absent = door_board_is_current(v) &&
             (c->tool == &door_post_task ? arrival_find_post(v) : arrival_find_change(v));
    json_decref(c->record);
    c->record = NULL;
    if (absent)
        door_board_forget_miss(c);
    return absent;
}

/* A text that was written from an old copy may repeat what has been erased since. */
static bool arrival_check_note(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct board_card *card;

    if (!web_is(c->delivery, "state", "noting") ||
        !web_has(json_object_get(c->delivery, "arguments"), "text"))
        return true;
    if (!door_board_find(v, &card, "task", json_object_get(c->arguments, "task")))
        return false;
    for (uint32_t i = board_copy_detail(&v->copy, &card->id).records; i > 0; i--) {
        const struct board_record *r = door_task_record(v, &card->id, i - 1);

        if (r == NULL)
            return false;
        if (board_record_is_erasure(r))
            return door_fail(c, "refused", "a text of the task was erased");
    }
    return true;
}

static bool arrival_check_board(struct door_call *c)
{
    struct arrival_state *s = arrival_state(c);
    struct door_board v;

    /* The next attempt finds the edit or the earlier post that came in between. */
    if (c->sent && c->status == MK_EREFUSED && !c->resumed &&
        (mk_fault_is(&c->fault, "version") || mk_fault_is(&c->fault, "nonce")))
        return door_fail(c, "unreachable", "the task changed during the attempt");
    if (s->checked)
        return true;
    if (!door_board_light_view(&v, c))
        return false;
    s->searched = s->searched || arrival_search(&v);
    s->checked = s->searched && door_queue_check_edit(&v) && arrival_check_note(&v);
    return s->checked;
}

/* --- messages --------------------------------------------------------------------------------- */

static bool arrival_is_own_message(struct door_call *c, const struct workspace_letter *message)
{
    const struct mk_id wanted = web_get_id(c->record, "word");
    const struct mk_id digest =
        door_speech_digest(mk_encode_in(&c->arena, &voice_act_type, &message->act));

    return mk_peer_eq(&message->author, &c->door->key.peer) && mk_id_eq(&digest, &wanted);
}

/* The workspace recognises a repeat only while it accepts the message's date. After that the stream
 * shows whether the message has arrived. If not, the next attempt writes it again, with a new date.
 */
static void arrival_find_old_message(struct door_call *c)
{
    const uint64_t first = web_get_number(json_object_get(c->record, "letter"), "after") + 1;
    struct door_surface *mail = door_workspace(c->door, WORKSPACE_MAIL);
    struct arrival_state *s = arrival_state(c);
    const struct mk_archive_status *status;
    struct workspace_letter message;
    bool complete;

    if (s->refused_ns == 0)
        s->refused_ns = mk_now(c->door->loop);
    c->limit_ms = mk_max(c->limit_ms, 3ull * c->timeout_ms);
    if (!door_need_current_part(c, mail, first))
        return;
    status = mk_archive_status(mail->archive);
    if (status->heard_ns < s->refused_ns)
        return;
    complete = status->first <= first;
    for (uint64_t i = mk_max(first, status->first); i <= status->last; i++) {
        if (!door_decode(&message, mail, &workspace_surfaces[WORKSPACE_MAIL], i, &c->arena)) {
            complete = false;
        } else if (arrival_is_own_message(c, &message)) {
            c->result = json_pack("{s:o*}", "mail", door_ref_at(mail, i));
            return;
        }
    }
    if (!complete) {
        arrival_fail_unknown(c, "not all messages since then can be searched for it");
        return;
    }
    json_object_del(c->delivery, "record");
    door_fail(c, "unreachable", "the message needs a new date");
}

static bool arrival_check_message(struct door_call *c)
{
    struct door_surface *mail = door_workspace(c->door, WORKSPACE_MAIL);

    if (!arrival_state(c)->checked)
        arrival_resume(c);
    arrival_state(c)->checked = true;
    if (mail != NULL && c->sent && c->sent_to == mail->component && c->status == MK_EREFUSED &&
        mk_fault_is(&c->fault, "sent")) {
        arrival_find_old_message(c);
        return false;
    }
    return c->record != NULL || door_mail(c->door) != NULL ||
           door_fail(c, "mandate", "mandate.toml no longer allows `mail`");
}

/* --- the hooks -------------------------------------------------------------------------------- */

bool door_queue_check_attempt(struct door_call *c)
{
    return arrival_need_membership(c) &&
           (c->tool == &door_say ? arrival_check_message(c) : arrival_check_board(c)) &&
           arrival_check_mandate(c);
}

/* Does the refusal say nothing about the change itself? A reader's refusal does. */
static bool arrival_refusal_may_pass(const struct door_call *c)
{
    const struct membership *m = door_membership(c->door);
    const struct door_surface *used[] = {
        door_board_traces(c->door),
        c->tool == &door_say ? door_workspace(c->door, WORKSPACE_MAIL) : NULL};

    for (size_t i = 0; i < MK_COUNT(used); i++) {
        const struct door_component *k = used[i] != NULL ? used[i]->component : NULL;

        if (k != NULL && (k->rollback != NULL || (k->refuses_reads && c->sent_to == NULL)))
            return true;
    }
    return c->status == MK_EREFUSED &&
           (mk_cause_of(c->status, &c->fault) == MK_CAUSE_NO_ROOM ||
            (mk_is_acl_refusal(c->status, &c->fault) && (m == NULL || m->may_write)));
}

void door_queue_classify_result(struct door_call *c)
{
    json_t *error = json_object_get(c->result, "error");

    /* The trace of a lapsed claim looks like that of giving the task back. */
    if (error == NULL && c->tool == &door_finish_task && !c->resumed && c->sent && c->status != 0)
        door_fail(c, "unreachable", "the task changed during the attempt");
    if (error == NULL && c->tool != &door_say)
        door_note_presence(c->door, door_board_traces(c->door));
    if (error == NULL || door_error_is_temporary(error))
        return;
    if (web_is(error, "code", "refused") && arrival_refusal_may_pass(c))
        json_object_set_new(error, "code", json_string("unreachable"));
    else if (c->resumed && !c->unapplied)
        json_object_update_new(error, json_pack("{s:s,s:b}", "code", "unknown", "final", true));
}
