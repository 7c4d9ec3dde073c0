/* mail.c - letters: an act of `say`, signed again for the workspace, which keeps it.
 *
 * The letter follows from the act and its record alone, so a resumed call posts the same bytes, and
 * the workspace takes them once. The reader checks signature and repetition itself, so not even a
 * whole committee can put words into an author's mouth.
 *
 * An act's layout is fixed. So a worker is named by a citation of a surface
 * that does not exist, which they skip: its `clock` is the role, and its `commit` the label.
 * That would change a message that any program can send too. Such a message names its sender
 * only in a new thread's id, which is arbitrary. */
#include "gateway/calls/member.h"
#include "gateway/calls/member_list.h"
#include "gateway/calls/names.h"
#include "gateway/data/errors.h"
#include "gateway/directory/home.h"
#include "gateway/tools/private.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"
#include "gateway/tools/workspace.h"
#include "membership/membership.h"

#include <mosaik/crypto.h>
#include <mosaik/values.h>

#include <ctype.h>
#include <string.h>

#define SHOWN_MAX 4000u           /* characters: all that `say` takes */
#define MAIL_THREAD_LABEL_MAX 24u /* which leaves four bytes that tell a worker's threads apart */
#define MAIL_THREAD_CHECK 3u      /* bytes */

struct mail_state {
    bool posted;
};
DOOR_CALL_STATE(mail_state, NULL)

struct door_surface *door_mail(struct door *d)
{
    json_t *mandate = door_mandate(d, NULL);
    bool offered = door_mandate_offers(mandate, "mail");

    json_decref(mandate);
    return offered ? door_workspace(d, WORKSPACE_MAIL) : NULL;
}

struct mk_id door_mail_owners_thread(const struct mk_peer *author)
{
    return mk_tagged("door-owner-thread", &MK_BYTES(author, sizeof *author), 1);
}

bool door_mail_is_owners(const struct mk_peer *author, const struct voice_act *act)
{
    const struct mk_id thread = door_mail_owners_thread(author);

    return mk_id_eq(&act->thread, &thread);
}

static struct mk_id mail_workers_surface(void)
{
    return mk_tagged("mail-worker", NULL, 0);
}

void door_mail_name_worker(struct voice_act *io, enum door_mail_role role, struct mk_str label,
                           struct mk_arena *a)
{
    struct mk_evidence_pointer *v;

    _Static_assert(sizeof v->commit >= BOARD_LABEL_MAX, "a label fits a citation");
    if (label.n == 0)
        return;
    v = mk_arena_take(a, (io->cites.n + 1) * sizeof *v);
    for (size_t i = 0; i < io->cites.n; i++)
        v[i] = io->cites.v[i];
    v[io->cites.n] = (struct mk_evidence_pointer){.surface = mail_workers_surface(), .clock = role};
    memcpy(v[io->cites.n].commit.b, label.p, mk_min(label.n, BOARD_LABEL_MAX));
    io->cites = (struct voice_cites){v, io->cites.n + 1};
}

struct mk_str door_mail_worker(const struct voice_act *act, enum door_mail_role role)
{
    const struct mk_id surface = mail_workers_surface();

    for (size_t i = 0; i < act->cites.n; i++) {
        const struct mk_evidence_pointer *p = &act->cites.v[i];
        const char *text = (const char *)p->commit.b;
        const struct mk_str label = {text, strnlen(text, BOARD_LABEL_MAX)};

        if (mk_id_eq(&p->surface, &surface) && p->clock == role && board_label_is_valid(label))
            return label;
    }
    return MK_STR("");
}

static struct mk_id mail_checked_thread(struct mk_id thread, const struct mk_peer *author)
{
    const size_t n = sizeof thread.b - MAIL_THREAD_CHECK;
    const struct mk_bytes parts[] = {MK_BYTES(author, sizeof *author), MK_BYTES(thread.b, n)};
    const struct mk_id check = mk_tagged("mail-worker", parts, MK_COUNT(parts));

    memcpy(thread.b + n, check.b, MAIL_THREAD_CHECK);
    return thread;
}

void door_mail_mark_thread(struct voice_act *io, const struct mk_peer *author, struct mk_str label)
{
    if (io->cites.n > 0 || label.n == 0 || label.n > MAIL_THREAD_LABEL_MAX)
        return;
    io->thread.b[0] = (uint8_t)label.n;
    memcpy(io->thread.b + 1, label.p, label.n);
    io->thread = mail_checked_thread(io->thread, author);
}

struct mk_str door_mail_sender(const struct workspace_letter *letter)
{
    const struct mk_id *thread = &letter->act.thread;
    const struct mk_id checked = mail_checked_thread(*thread, &letter->author);
    const struct mk_str label = {(const char *)thread->b + 1, thread->b[0]};

    if (letter->act.cites.n > 0) /* its thread may be another worker's */
        return door_mail_worker(&letter->act, DOOR_MAIL_FROM);
    return label.n <= MAIL_THREAD_LABEL_MAX && mk_id_eq(thread, &checked) &&
                   board_label_is_valid(label)
               ? label
               : MK_STR("");
}

const struct mk_id *door_mail_deployment(const struct door_surface *mail)
{
    return &mk_archive_status(mail->archive)->newest->head.deployment;
}

static void mail_send(struct door_call *c, struct door_surface *mail,
                      const struct door_surface *acts, uint64_t index)
{
    struct workspace_command command = {workspace_command_Post};
    struct workspace_letter *letter = &command.u.post;
    const json_t *noted = json_object_get(c->record, "letter");
    struct mk_ids attachments;

    if (!door_attachments(c, &attachments) ||
        !door_decode(&letter->act, acts, &voice_surfaces[VOICE_ACTS], index, &c->arena))
        return;
    letter->author = c->door->key.peer;
    letter->to.some = mk_peer_unhex(&letter->to.v, web_get_str(noted, "to")) == 0;
    letter->sent_ms = web_get_number(noted, "sent_ms");
    letter->attachments = (struct workspace_attachments){attachments.v, attachments.n};
    mk_sign_value(&workspace_letter_type, letter, WORKSPACE_LETTER_TAG, door_mail_deployment(mail),
                  &c->door->key);
    mail_state(c)->posted = true;
    door_send(c, mail->component, &workspace_command_type, &command);
}

/* Only a member's own gateway knows its workers. */
static void mail_warn_of_unknown_worker(struct door_call *c)
{
    const struct mk_str to = mk_str_trim(web_get_str(c->arguments, "to"));
    const struct mk_str worker = door_address_of(to).worker;
    struct mk_peer member;

    if (worker.n > 0 && door_peer_named(c->door, &member, to) &&
        door_is_own_key(c->door, &member) &&
        !door_worker_is_known(c->door, mk_arena_str(&c->arena, worker).p))
        json_object_set_new(
            c->result, "warning",
            json_string("You have no worker of that name, so all of your workers "
                        "get the message. coalition_overview names those at work."));
}

void door_mail_post(struct door_call *c, const struct door_surface *acts, uint64_t index)
{
    struct door_surface *mail = door_workspace(c->door, WORKSPACE_MAIL);
    const json_t *plan = json_object_get(c->record, "letter");
    uint64_t at;

    if (mail == NULL) {
        door_fail(c, "not_found", "the coalition has no mail any more");
    } else if (!mail_state(c)->posted) {
        if (door_need_part(c, mail, DOOR_HEAD))
            mail_send(c, mail, acts, index);
    } else if (door_workspace_shows(c, mail, &at)) {
        c->result = json_pack("{s:o*,s:o*,s:O*,s:O*}", "ref", door_ref_at(acts, index), "mail",
                              door_ref_at(mail, at), "private", json_object_get(plan, "private"),
                              "attachments", json_object_get(plan, "attachments"));
        mail_warn_of_unknown_worker(c);
    } else if (c->status == MK_EREFUSED &&
               web_has(json_object_get(c->result, "error"), "untrusted")) {
        json_object_set_new(
            json_object_get(c->result, "error"), "what",
            json_string("the message is on your own stream, but the workspace refused it; "
                        "its reason is under `untrusted`"));
        json_object_set_new(json_object_get(c->result, "error"), DOOR_QUOTED, json_true());
        door_error_set_uncertain(json_object_get(c->result, "error"));
    }
}

/* --- reading ---------------------------------------------------------------------------------- */

/* The sender cannot check a worker's name, so all workers get a message to an unknown one. */
static bool mail_is_for_other_worker(struct door_call *c, const struct voice_act *act)
{
    const struct mk_str label = door_mail_worker(act, DOOR_MAIL_TO);

    return label.n > 0 && !door_is_own_worker(c, label) &&
           door_worker_is_known(c->door, mk_arena_str(&c->arena, label).p);
}

static bool mail_concerns(struct door_call *c, const struct workspace_letter *letter)
{
    struct door *d = c->door;
    const struct mk_member_id own = mk_member_id_of(&d->home.component->reference.stable_id);
    const struct membership *m = door_membership(d);

    if (letter->to.some)
        return door_is_own_key(d, &letter->to.v) && !mail_is_for_other_worker(c, &letter->act);
    if (m != NULL && m->lease.lease_s != 0 && letter->sent_ms / 1000 < m->state.status.since_s)
        return false; /* it is from before this job */
    if (letter->act.to.some)
        return memcmp(&letter->act.to.v, &own, sizeof own) == 0;
    return !door_is_own_key(d, &letter->author);
}

static bool mail_is_repeated(const struct door_surface *mail, uint64_t index)
{
    struct mk_bytes letter, earlier;

    mk_archive_item(mail->archive, index, &letter, NULL);
    while (mk_archive_item(mail->archive, --index, &earlier, NULL)) {
        if (mk_bytes_eq(letter, earlier))
            return true;
    }
    return false;
}

bool door_mail_is_genuine(const struct door_surface *mail, uint64_t index,
                          const struct workspace_letter *letter)
{
    return mk_verify_value(&workspace_letter_type, letter, WORKSPACE_LETTER_TAG,
                           door_mail_deployment(mail), &letter->author) == 0 &&
           !mail_is_repeated(mail, index);
}

/* NULL for a plain `say`. */
static json_t *mail_kind(struct door_call *c, uint32_t tag)
{
    const struct mk_field *f = voice_kind_type.fields;
    char *name;

    while (f->tag != tag)
        f++;
    name = mk_arena_copy(&c->arena, f->name, strlen(f->name) + 1);
    name[0] = (char)tolower(name[0]);
    return tag != voice_kind_Say ? json_string(name) : NULL;
}

static void mail_put_workers(json_t *io_row, const struct workspace_letter *letter)
{
    const struct mk_str from = door_mail_sender(letter);
    const struct mk_str to = door_mail_worker(&letter->act, DOOR_MAIL_TO);

    if (from.n > 0)
        json_object_set_new(
            io_row, "reply_to",
            json_sprintf("%s/%.*s", web_get_text(io_row, "from"), (int)from.n, from.p));
    if (to.n > 0)
        json_object_set_new(io_row, "to_worker", json_stringn(to.p, to.n));
}

/* It takes ref, which is NULL for an archived message. */
static json_t *mail_row(struct door_call *c, const struct door_surface *mail,
                        const struct workspace_letter *letter, json_t *ref)
{
    json_t *text, *row;

    row = json_pack(
        "{s:s,s:o,s:s,s:o*,s:I,s:O*,s:o*}", "news", "mail", "from",
        door_name_of(c->door, &letter->author), "to",
        letter->to.some || letter->act.to.some ? "you" : "all", "kind",
        mail_kind(c, letter->act.kind.tag), "age_s",
        (json_int_t)(mk_sub_sat(door_time_ms(mail), letter->sent_ms) / 1000), "ref", ref,
        "attachments",
        door_attachments_shown((struct mk_ids){letter->attachments.v, letter->attachments.n}));
    mail_put_workers(row, letter);
    text = door_body(door_private_read(c, row, mail, letter).text);
    json_object_set_new(row, "untrusted",
                        c->raw ? json_incref(text)
                               : door_shown(text, SHOWN_MAX, ref != NULL ? web_str(ref).p : ""));
    json_object_set_new(row, "tasks", door_tasks_cited(c, letter->act.cites));
    if (door_mail_is_owners(&letter->author, &letter->act))
        json_object_set_new(row, "by_owner", json_true());
    json_decref(text);
    json_decref(ref);
    return row;
}

json_t *door_mail_row(struct door_call *c, const struct door_surface *mail, uint64_t index)
{
    struct workspace_letter letter;
    struct mk_bytes item;

    if (!door_decode(&letter, mail, &workspace_surfaces[WORKSPACE_MAIL], index, &c->arena) ||
        !mail_concerns(c, &letter) || !door_mail_is_genuine(mail, index, &letter) ||
        !mk_archive_item(mail->archive, index, &item, NULL) ||
        (c->tool == &door_wait && !door_private_keep_message(c, &letter, item)))
        return NULL;
    return mail_row(c, mail, &letter, door_ref_at(mail, index));
}

json_t *door_mail_archived_row(struct door_call *c, const struct door_surface *mail,
                               struct mk_bytes item)
{
    const struct workspace_letter *letter = mk_decode_in(&c->arena, &workspace_letter_type, item);
    json_t *row;

    if (letter == NULL || !mail_concerns(c, letter) ||
        mk_verify_value(&workspace_letter_type, letter, WORKSPACE_LETTER_TAG,
                        door_mail_deployment(mail), &letter->author) != 0 ||
        !door_private_keep_message(c, letter, item))
        return NULL;
    row = mail_row(c, mail, letter, NULL);
    json_object_set_new(row, "archived", json_true());
    return row;
}
