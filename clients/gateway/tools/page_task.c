/* page_task.c - the tool `page_task` of {task, history?}: one task on the owner's page (page.h). */
#include "board/aside.h"
#include "board/erasure.h"
#include "gateway/calls/member_list.h"
#include "gateway/calls/names.h"
#include "gateway/tools/page.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/source_fields.h"
#include "gateway/tools/workspace.h"
#include "membership/roles.h"

#include <mosaik/values.h>

#define HISTORY_ENTRIES 20u
#define CHILDREN_MAX 20u

/* The trace of a result has its text. Once that is gone, the task's entry has its hash, and the
 * archive's index that of its record. NULL: it must wait. */
static json_t *task_proof(const struct door_board *v, const struct board_card *card)
{
    const uint64_t seq = card->result.v.seq;
    const struct door_archived *archived = door_archived_loaded(v, &card->id);
    const struct door_surface *s = v->traces;
    const struct mk_certificate *certificate;
    json_t *ref = door_ref_unless_erased(s, seq), *signers, *arguments;
    struct door *d = v->call->door;
    struct mk_bond_status bond;
    struct mk_answer_proof proof;

    if (archived != NULL) {
        const struct mk_bytes key =
            mk_encode_in(&v->call->arena, &board_page_key_type, &archived->page);

        json_decref(ref);
        s = door_board_surface(v, BOARD_INDEX);
        certificate = mk_archive_status(s->archive)->newest;
        arguments = json_pack("{s:s,s:s+}", "surface", s->name, "key",
                              "hex:", mk_arena_hex(&v->call->arena, key.p, key.n));
    } else if (ref != NULL) {
        mk_archive_prove_items(s->archive, &proof, seq, seq, &v->call->arena);
        certificate = mk_answer_certificate(&proof);
        arguments = json_pack("{s:o}", "ref", ref);
    } else {
        s = door_board_need(v,
                            card->stage.tag == board_stage_Done ? BOARD_FINISHED : BOARD_BACKLOG);
        if (s == NULL)
            return NULL;
        certificate = mk_archive_status(s->archive)->newest;
        arguments = json_pack("{s:s,s:s}", "surface", s->name, "key", MK_HEX(&card->id));
    }
    mk_bond_status(s->component->bond, &bond);
    signers = json_array();
    for (size_t i = 0; i < certificate->signatures.n; i++)
        json_array_append_new(signers, door_page_host_name(d, &certificate->signatures.v[i].peer));
    return json_pack("{s:s,s:o,s:o,s:i,s:b,s:o}", "tool", s == v->traces ? "verify" : "read",
                     "arguments", arguments, "signers", signers, "members",
                     (int)mk_archive_members(s->archive, certificate), "majority",
                     mk_trust_tolerates_liars(&bond.trust, certificate->head.epoch), "file",
                     mk_json_string(d->file));
}

static json_t *task_dependents(const struct door_board *v, const struct board_card *first)
{
    json_t *list = json_array();
    size_t total = 0;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];

        for (size_t k = 0; k < card->after.n; k++) {
            if (mk_id_eq(&card->after.v[k], &first->id) && ++total <= DOOR_PAGE_LIST_MAX)
                json_array_append_new(list, door_page_mention(v, card));
        }
    }
    return door_page_list(list, total);
}

static json_t *task_fields(const struct door_board *v, const struct board_fields *f)
{
    json_t *after = json_array();

    for (size_t i = 0; i < f->after.n; i++)
        json_array_append_new(after, door_task_name_of(v, &f->after.v[i]));
    return json_pack("{s:i,s:o*,s:o*,s:o*,s:b,s:o,s:o*}", "priority", f->priority, "parent",
                     f->parent.some ? door_task_name_of(v, &f->parent.v) : NULL, "assignee",
                     door_task_member(v, &f->assignee), "reviewer",
                     door_task_member(v, &f->reviewer), "review", f->review, "after", after, "tags",
                     door_task_tags(v, f->tags));
}

/* NULL: it is an ordinary edit. */
static const char *task_aside(const struct board_edit *edit)
{
    return (edit->changed & BOARD_ASK) != 0      ? "asked"
           : (edit->changed & BOARD_ANSWER) != 0 ? "answered"
           : (edit->changed & BOARD_KEEP) != 0   ? "kept"
                                                 : NULL;
}

static json_t *task_entry(const struct door_board *v, const struct door_surface *artifacts,
                          const struct board_record *r, uint64_t index)
{
    static const char *const kinds[] = {[board_kind_Note] = "note",
                                        [board_kind_Edited] = "edited",
                                        [board_kind_Claimed] = "claimed",
                                        [board_kind_Result] = "result",
                                        [board_kind_Imported] = "imported"};
    const struct board_edit *edit = &r->kind.u.edited;
    json_t *entry = json_pack(
        "{s:I,s:s,s:o,s:I,s:o*,s:o}", "index", (json_int_t)index, "kind",
        r->kind.tag == board_kind_Outcome ? door_task_causes[r->kind.u.outcome.cause.tag]
        : board_record_is_erasure(r)      ? "erased"
                                          : kinds[r->kind.tag],
        "by", door_page_worker(v->call->door, &r->by, r->worker), "at_ms", (json_int_t)r->at_ms,
        "text", r->kind.tag != board_kind_Imported ? door_body(r->text) : NULL, "files",
        door_page_files_of(artifacts, r->attachments.v, r->attachments.n));

    door_mark(v->call->door, entry, "by", &r->by);
    if (r->source.some)
        json_object_set_new(entry, "source", web_json_of(&board_source_type, &r->source.v));
    if (r->kind.tag == board_kind_Edited)
        json_object_update_new(entry, json_pack("{s:s*,s:o,s:o,s:o}", "aside", task_aside(edit),
                                                "changed", door_task_changed(edit->changed), "from",
                                                task_fields(v, &edit->from), "to",
                                                task_fields(v, &edit->to)));
    return entry;
}

/* The entries before the index `history`, or the newest. NULL: the call has failed or waits. */
static json_t *task_history(const struct door_board *v, const struct door_surface *artifacts,
                            const struct board_detail *detail)
{
    const uint64_t before = web_get_number(v->call->arguments, "history");
    const uint64_t end = before > 0 ? mk_min(before, detail->records) : detail->records;
    const uint64_t first = mk_sub_sat(end, HISTORY_ENTRIES);
    json_t *items;

    if (end > 0 && door_archived_loaded(v, &detail->id) == NULL &&
        door_board_need(v, BOARD_TIMELINE) == NULL)
        return NULL;
    items = json_array();
    for (uint64_t i = first; i < end; i++) {
        const struct board_record *r = door_task_record(v, &detail->id, i);

        if (r != NULL)
            json_array_append_new(items, task_entry(v, artifacts, r, i));
    }
    return json_pack("{s:o,s:I}", "items", items, "older", (json_int_t)first);
}

/* NULL: the call has failed or waits. */
static json_t *task_children(struct door_board *v, const struct board_detail *detail)
{
    const struct board_filter f = {BOARD_ANY_STAGE, .limit = CHILDREN_MAX, .parent = &detail->id};
    struct board_page page = {0};
    json_t *items;

    if (detail->children > 0 && !door_board_list(v, &page, &f))
        return NULL;
    items = json_array();
    for (size_t i = 0; i < page.n; i++)
        json_array_append_new(items, door_page_mention(v, page.cards[i]));
    return door_page_list(items,
                          page.left_out > 0 ? mk_max(page.total, detail->children) : page.total);
}

membership_role_d door_page_role(struct door *d)
{
    const struct membership_list *l = door_member_list_all(d);
    const struct membership_record *x = membership_list_of(l, &d->key.peer);

    return x != NULL ? membership_list_role(l, x) : membership_role_Member;
}

/* The permissions only choose the buttons; the board enforces its own. */
static bool task_put_details(struct door_board *v, json_t *io, const struct board_card *card,
                             const struct door_surface *artifacts)
{
    const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
    const struct mk_peer *me = &v->call->door->key.peer;
    const membership_role_d role = door_page_role(v->call->door);
    const struct door_surface *admins = door_board_need(v, BOARD_ADMINS);
    struct mk_bytes unused;
    bool is_admin;
    bool may = mk_peer_eq(&card->author, me) ||
               (mk_peer_eq(board_reviewer_of(card, &detail), me) && !board_is_worker(card, me));

    if (admins == NULL ||
        json_object_set_new(io, "history", task_history(v, artifacts, &detail)) != 0)
        return false;
    is_admin = mk_archive_get(door_present(admins), MK_BYTES(me, sizeof *me), &unused) == 0;
    json_object_set_new(io, "may_erase_all", json_boolean(is_admin));
    may = (may || is_admin) && role != membership_role_Reader;
    json_object_set_new(io, "may_triage", json_boolean(role == membership_role_Editor));
    json_object_update_new(
        io, json_pack(
                "{s:I,s:b,s:b,s:b,s:o?}", "version", (json_int_t)detail.version, "may_review", may,
                "may_edit", may, "outdated",
                detail.worked_version > 0 && detail.text_version > detail.worked_version, "source",
                detail.source.some ? web_json_of(&board_source_type, &detail.source.v) : NULL));
    json_object_update_new(json_object_get(io, "source"), door_task_source_fields(v, &detail));
    return json_object_set_new(io, "children", task_children(v, &detail)) == 0;
}

static void task_step(struct door_call *c)
{
    bool coming = false;
    const struct door_surface *artifacts = door_page_peek(c, WORKSPACE_ARTIFACTS, &coming);
    const struct board_attachments *handed;
    const struct board_card *card;
    struct door_task_texts texts;
    json_t *task, *proof = NULL;
    struct door_board v;

    if (!door_board_view(&v, c) || (coming && !door_patience_ended(c)) ||
        !door_board_find(&v, &card, "task", json_object_get(c->arguments, "task")) ||
        !door_task_texts(&v, &texts, card) || (task = door_page_row(&v, card, UINT16_MAX)) == NULL)
        return;
    if (card->result.some && !web_has(task, "stated_by") &&
        (proof = task_proof(&v, card)) == NULL) {
        json_decref(task);
        return;
    }
    if (!task_put_details(&v, task, card, artifacts)) {
        json_decref(proof);
        json_decref(task);
        return;
    }
    handed = &card->result.v.attachments;
    json_object_update_new(
        task, json_pack("{s:o*,s:b,s:o,s:o,s:o*,s:o,s:o*}", "text",
                        texts.body.some ? door_body(texts.body.v) : NULL, "uncertified",
                        web_has(task, "stated_by"), "attachments",
                        door_page_files_of(artifacts, card->attachments.v, card->attachments.n),
                        "dependents", task_dependents(&v, card), "result",
                        texts.result.some ? door_body(texts.result.v) : NULL, "result_attachments",
                        door_page_files_of(artifacts, handed->v, handed->n), "proof", proof));
    json_object_set_new(task, "proof_is_cut", json_boolean(texts.result.v.n > BOARD_BODY_MAX));
    c->result = task;
}

const struct door_tool door_page_task = {"page_task", task_step};
