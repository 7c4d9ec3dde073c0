/* page_data.c - what the owners' page shows. Every list that is cut comes with its total.
 */
#include "door/calls/member.h"
#include "door/calls/names.h"
#include "door/tools/table.h"
#include "door/tools/tasks/tasks.h"
#include "door/tools/workspace.h"
#include "membership/membership.h"

#include <mosaik/values.h>

#define FEW_ROWS 5u
#define PAGE_ROWS 50u
#define LIST_MAX 100u
#define TAGS_MAX 24u
#define LETTERS_MAX 10u
#define TITLE_BYTES 160u

static json_t *data_list(json_t *items, size_t total)
{
    return json_pack("{s:o,s:I}", "items", items, "total", (json_int_t)total);
}

/* --- tasks ------------------------------------------------------------------------------------ */

/* A card has only the first words, so the line comes from the task's trace while that is held. */
static json_t *data_title(const struct door_board *v, const struct board_card *card)
{
    struct mk_str rest = card->title, line;
    struct board_trace trace;
    size_t n;

    if (v->traces->archive != NULL && door_board_trace(v, &trace, card->posted) &&
        card->title.n > 0 && mk_utf8_valid(trace.body.p, trace.body.n))
        rest = mk_str_trim(mk_bytes_str(trace.body));
    line = mk_str_trim(mk_str_cut(&rest, '\n'));
    n = mk_min(line.n, TITLE_BYTES);
    while (n < line.n && ((uint8_t)line.p[n] & 0xc0) == 0x80)
        n--;
    return json_pack("s%+", n > 0 ? line.p : "", n, n < line.n ? "…" : "");
}

static json_t *data_mention(const struct door_board *v, const struct board_card *card)
{
    return json_pack("{s:o,s:s,s:o*}", "task", door_task_name(card), "state",
                     door_task_state(v, card), "title", data_title(v, card));
}

/* Those of `after` whose bits are set. NULL: it must wait. */
static json_t *data_after(const struct door_board *v, const struct board_card *card, unsigned bits)
{
    json_t *list = json_array();

    for (size_t i = 0; i < card->after.n; i++) {
        const struct mk_id *id = &card->after.v[i];
        const struct board_card *first = NULL;
        json_t *mention;

        if ((bits & 1u << i) == 0)
            continue;
        if (board_copy_find(&v->copy, &first, id, sizeof *id) == MK_ESTALE) {
            json_decref(list);
            return NULL;
        }
        mention = first != NULL ? data_mention(v, first)
                                : json_pack("{s:s,s:s}", "task", board_copy_name(&v->copy, id).text,
                                            "state", "forgotten");
        json_object_set_new(mention, "stuck", json_boolean((card->stuck & 1u << i) != 0));
        json_array_append_new(list, mention);
    }
    return list;
}

/* NULL: it must wait. */
static json_t *data_row(const struct door_board *v, const struct board_card *card, unsigned after)
{
    json_t *firsts = data_after(v, card, after), *row, *details;

    if (firsts == NULL || (details = door_task_details(v, card)) == NULL) {
        json_decref(firsts);
        return NULL;
    }
    row = door_task_row(v, card);
    json_object_update_new(row, details);
    json_object_update_new(row, data_mention(v, card));
    json_object_set_new(row, "after", firsts);
    web_set_number(row, "until_ms", card->until_ms);
    web_set_number(row, "files", card->attachments.n + card->result.v.attachments.n);
    return row;
}

static json_t *data_group(const struct door_board *v, const struct board_page *page)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < page->n; i++) {
        if (json_array_append_new(rows, data_row(v, page->cards[i], page->cards[i]->waiting)) !=
            0) {
            json_decref(rows);
            return NULL;
        }
    }
    return json_pack("{s:o,s:s*}", "items", rows, "next", page->next);
}

/* Sets `counts` and `groups`, both by state. Done tasks come first, since only their list counts
 * them under a tag. */
static bool data_put_backlog(struct door_board *v, json_t *io)
{
    const json_t *arguments = v->call->arguments;
    const bool all = web_get_str(arguments, "state").n == 0;
    json_t *counts = json_object(), *groups = json_object();

    json_object_set_new(io, "counts", counts);
    json_object_set_new(io, "groups", groups);
    for (unsigned i = 0; i < BOARD_STAGES; i++) {
        const unsigned stage = (board_stage_Done + i) % BOARD_STAGES;
        const bool chosen = web_is(arguments, "state", board_stage_names[stage]);
        const struct board_filter f = {1u << stage, .tag = web_get_str(arguments, "tag"),
                                       .after =
                                           chosen ? web_get_str(arguments, "after") : MK_STR(""),
                                       .limit = chosen ? PAGE_ROWS : FEW_ROWS};
        struct board_page page;

        if (!door_board_list(v, &page, &f) ||
            ((all || chosen) &&
             json_object_set_new(groups, board_stage_names[stage], data_group(v, &page)) != 0))
            return false;
        web_set_number(counts, board_stage_names[stage], page.total);
    }
    return true;
}

/* The most frequent tags of unfinished tasks. */
static json_t *data_tags(const struct door_board *v)
{
    json_t *counts = json_object(), *list = json_array(), *count;
    const char *tag;
    size_t total;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];

        for (size_t k = 0; card->stage.tag < board_stage_Done && k < card->tags.n; k++) {
            tag = mk_arena_str(&v->call->arena, card->tags.v[k]).p;
            web_set_number(counts, tag, web_get_number(counts, tag) + 1);
        }
    }
    total = json_object_size(counts);
    while (json_object_size(counts) > 0 && json_array_size(list) < TAGS_MAX) {
        const char *best = NULL;
        json_int_t most = 0;

        json_object_foreach(counts, tag, count)
        {
            if (json_integer_value(count) > most) {
                most = json_integer_value(count);
                best = tag;
            }
        }
        json_array_append_new(list, json_pack("{s:s,s:I}", "tag", best, "count", most));
        json_object_del(counts, best);
    }
    json_decref(counts);
    return data_list(list, total);
}

static json_t *data_claims(const struct door_board *v)
{
    json_t *list = json_array();
    size_t total = 0;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];
        json_t *claim;

        if (board_stage_at(card, v->copy.now_ms) != board_stage_Held || ++total > LIST_MAX)
            continue;
        claim = data_mention(v, card);
        json_object_set_new(claim, "worker", door_name_of(v->call->door, &card->worker.v));
        web_set_number(claim, "until_ms", card->until_ms);
        json_array_append_new(list, claim);
    }
    return data_list(list, total);
}

/* --- the workspace ---------------------------------------------------------------------------- */

/* NULL: there is none, or its copy is not here. */
static struct door_surface *data_peek(struct door_call *c, unsigned surface, bool *io_coming)
{
    struct door_surface *s = door_workspace(c->door, surface);

    return door_peek(c->door, s, io_coming) != NULL ? s : NULL;
}

/* A file that is kept no more has only its id. */
static json_t *data_files(const struct door_surface *artifacts, const struct mk_id *ids, size_t n)
{
    json_t *list = json_array();

    for (size_t i = 0; i < n; i++) {
        json_t *file = json_pack("{s:s}", "artifact", MK_HEX(&ids[i]));
        struct workspace_copy copy = {ids[i]};
        struct workspace_artifact kept;

        if (artifacts != NULL && door_artifact_kept(artifacts, &copy, &kept))
            json_object_update_new(file, json_pack("{s:o,s:I}", "name",
                                                   door_body(mk_str_bytes(kept.name)), "bytes",
                                                   (json_int_t)kept.bytes));
        json_array_append_new(list, file);
    }
    return list;
}

static json_t *data_holds(struct door_call *c, const struct door_surface *s)
{
    json_t *list = json_array();
    size_t total = 0;

    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        if (h.hold.until_ms > door_time_ms(s) && ++total <= LIST_MAX)
            json_array_append_new(list, json_pack("{s:s%,s:o,s:I}", "name", h.name.p, h.name.n,
                                                  "by", door_name_of(c->door, &h.hold.holder),
                                                  "until_ms", (json_int_t)h.hold.until_ms));
    }
    return data_list(list, total);
}

/* Newest first. `older` is the argument `mail` of the next page. */
static json_t *data_mail(struct door_call *c, const struct door_surface *s,
                         const struct door_surface *artifacts)
{
    const struct mk_archive_status *held = mk_archive_status(s->archive);
    const uint64_t from = web_get_number(c->arguments, "mail"), first = mk_max(held->first, 1);
    uint64_t at = from > 0 ? mk_min(from, held->last) : held->last;
    json_t *list = json_array(), *mail = data_list(list, mk_sub_sat(held->last + 1, first));
    struct workspace_letter l;

    for (unsigned n = 0; n < LETTERS_MAX && at >= first; n++, at--) {
        if (door_decode(&l, s, &workspace_surfaces[WORKSPACE_MAIL], at, &c->arena) &&
            door_mail_is_genuine(s, at, &l))
            json_array_append_new(
                list, json_pack("{s:I,s:o,s:o*,s:I,s:o,s:o}", "index", (json_int_t)at, "from",
                                door_name_of(c->door, &l.author), "to",
                                l.to.some       ? door_name_of(c->door, &l.to.v)
                                : l.act.to.some ? json_sprintf("%.8s", MK_HEX(&l.act.to.v))
                                                : NULL,
                                "sent_ms", (json_int_t)mk_min(l.sent_ms, door_time_ms(s)), "text",
                                door_body(l.act.body), "files",
                                data_files(artifacts, l.attachments.v, l.attachments.n)));
    }
    if (at >= first)
        web_set_number(mail, "older", at);
    return mail;
}

/* --- hosts and proofs ------------------------------------------------------------------------- */

static struct membership_hosts data_hosts_of(const struct door *d)
{
    const struct membership *m = door_membership(d);

    return m != NULL ? m->state.status.hosts : (struct membership_hosts){0};
}

static json_t *data_hosts(const struct door *d)
{
    const struct membership_hosts hosts = data_hosts_of(d);
    json_t *list = json_array();

    for (size_t i = 0; i < hosts.n; i++) {
        if (hosts.v[i].seated)
            json_array_append_new(list, door_body(mk_str_bytes(hosts.v[i].name)));
    }
    return list;
}

static json_t *data_host_name(struct door *d, const struct mk_peer *peer)
{
    const struct membership_hosts hosts = data_hosts_of(d);

    for (size_t i = 0; i < hosts.n; i++) {
        if (mk_peer_eq(&hosts.v[i].peer, peer))
            return door_body(mk_str_bytes(hosts.v[i].name));
    }
    return door_name_of(d, peer);
}

/* The trace of a result has its words. Once that is gone, the task's entry has their hash. NULL: it
 * must wait. */
static json_t *data_proof(const struct door_board *v, const struct board_card *card)
{
    const uint64_t seq = card->result.v.seq;
    const struct door_surface *s = v->traces;
    const struct mk_certificate *certificate;
    json_t *ref = door_ref_at(s, seq), *signers, *arguments;
    struct door *d = v->call->door;
    struct mk_bond_status bond;
    struct mk_answer_proof proof;

    if (ref != NULL) {
        mk_archive_prove_items(s->archive, &proof, seq, seq, &v->call->arena);
        certificate = mk_answer_certificate(&proof);
        arguments = json_pack("{s:o}", "ref", ref);
    } else {
        s = door_board_need(v, !v->revised                           ? BOARD_TASKS
                               : card->stage.tag == board_stage_Done ? BOARD_FINISHED
                                                                     : BOARD_BACKLOG);
        if (s == NULL)
            return NULL;
        certificate = mk_archive_status(s->archive)->newest;
        arguments = json_pack("{s:s,s:s}", "surface", s->name, "key", MK_HEX(&card->id));
    }
    mk_bond_status(s->component->bond, &bond);
    signers = json_array();
    for (size_t i = 0; i < certificate->signatures.n; i++)
        json_array_append_new(signers, data_host_name(d, &certificate->signatures.v[i].peer));
    return json_pack("{s:s,s:o,s:o,s:i,s:b,s:o}", "tool", s == v->traces ? "verify" : "read",
                     "arguments", arguments, "signers", signers, "members",
                     (int)mk_archive_members(s->archive, certificate), "majority",
                     mk_trust_tolerates_liars(&bond.trust, certificate->head.epoch), "file",
                     mk_json_string(d->file));
}

/* --- the tools -------------------------------------------------------------------------------- */

static json_t *data_society(const struct door_board *v)
{
    struct door *d = v->call->door;
    const struct mk_str name = d->catalog.file.config.instance_name;
    struct mk_bond_status bond;

    mk_bond_status(v->traces->component->bond, &bond);
    return json_pack("{s:o,s:s,s:o,s:o,s:o,s:i,s:i}", "name", door_body(mk_str_bytes(name)),
                     "fingerprint", MK_HEX(&d->catalog.fingerprint), "you",
                     door_name_of(d, &d->key.peer), "agents", door_names_all(d), "hosts",
                     data_hosts(d), "seats", (int)bond.members, "linked", (int)bond.linked);
}

static void data_view(struct door_call *c)
{
    bool coming = false;
    const struct door_surface *holds = data_peek(c, WORKSPACE_HOLDS, &coming);
    const struct door_surface *mail = data_peek(c, WORKSPACE_MAIL, &coming);
    const struct door_surface *artifacts = data_peek(c, WORKSPACE_ARTIFACTS, &coming);
    struct door_board v;
    json_t *view;

    door_peek(c->door, door_board_traces(c->door), &coming);
    if (!door_board_view(&v, c) || (coming && !door_patience_ended(c)))
        return;
    view = json_object();
    if (!data_put_backlog(&v, view)) {
        json_decref(view);
        return;
    }
    json_object_update_new(
        view, json_pack("{s:o,s:I,s:o,s:o,s:o*,s:o*}", "society", data_society(&v), "now_ms",
                        (json_int_t)v.copy.now_ms, "tags", data_tags(&v), "claims", data_claims(&v),
                        "holds", holds != NULL ? data_holds(c, holds) : NULL, "mail",
                        mail != NULL ? data_mail(c, mail, artifacts) : NULL));
    c->result = view;
}

static json_t *data_dependents(const struct door_board *v, const struct board_card *first)
{
    json_t *list = json_array();
    size_t total = 0;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];

        for (size_t k = 0; k < card->after.n; k++) {
            if (mk_id_eq(&card->after.v[k], &first->id) && ++total <= LIST_MAX)
                json_array_append_new(list, data_mention(v, card));
        }
    }
    return data_list(list, total);
}

static void data_task(struct door_call *c)
{
    bool coming = false;
    const struct door_surface *artifacts = data_peek(c, WORKSPACE_ARTIFACTS, &coming);
    const struct board_attachments *handed;
    const struct board_card *card;
    struct door_task_texts texts;
    json_t *task, *proof = NULL;
    struct door_board v;

    if (!door_board_view(&v, c) || (coming && !door_patience_ended(c)) ||
        !door_board_find(&v, &card, "task", json_object_get(c->arguments, "task")) ||
        !door_task_texts(&v, &texts, card) || (task = data_row(&v, card, UINT16_MAX)) == NULL)
        return;
    if (card->result.some && (proof = data_proof(&v, card)) == NULL) {
        json_decref(task);
        return;
    }
    if (!door_task_put_history(&v, task, card)) {
        json_decref(proof);
        json_decref(task);
        return;
    }
    handed = &card->result.v.attachments;
    json_object_update_new(
        task, json_pack("{s:o*,s:b,s:o,s:o,s:o*,s:o,s:o*}", "text",
                        texts.body.some ? door_body(texts.body.v) : NULL, "uncertified",
                        texts.uncertified, "attachments",
                        data_files(artifacts, card->attachments.v, card->attachments.n),
                        "dependents", data_dependents(&v, card), "result",
                        texts.result.some ? door_body(texts.result.v) : NULL, "result_attachments",
                        data_files(artifacts, handed->v, handed->n), "proof", proof));
    c->result = task;
}

/** Of {state?, tag?, after?, mail?}: counts, a page of tasks, members, holds, and the letters up to
 * the index `mail`. Without a state it gives the first few tasks of each. */
const struct door_tool door_page_view = {"page_view", data_view};
/** Of {task}: its texts, files and dependencies, and the call that proves its result. */
const struct door_tool door_page_task = {"page_task", data_task};
