/* claims.c - see claims.h. */
#include "gateway/tools/tasks/claims.h"

#include "board/aside.h"
#include "gateway/calls/connection.h"
#include "gateway/calls/moves.h"
#include "gateway/calls/site.h"
#include "gateway/directory/checkout.h"
#include "gateway/directory/home.h"
#include "gateway/tools/reservations.h"
#include "gateway/tools/table.h"

#include <mosaik/consistency.h>
#include <mosaik/files.h>

#include <string.h>

#define EXTENSIONS_PER_CLAIM 10u
#define SLEEP_MS COA_MINUTE_MS /* between two steps, which normally come every second */
#define CLAIMS_HEAD_MAX 300u   /* bytes of git's file HEAD */
#define RETRY_MS 2000u

struct claims_state {
    bool ended;
    uint64_t stepped_ms;   /* by the wall clock */
    uint64_t release_ms;   /* the age of the duty from which it may send a Release */
    uint64_t renew_ms;     /* the same for renewing reservations */
    struct mk_id reported; /* a hash of the last report of progress */
    bool reporting;        /* that was the last command */
    uint64_t report_ms;    /* the age of the duty from which it may send another */
};
DOOR_CALL_STATE(claims_state, NULL)

static void claims_plan_reports(const struct door_board *v, const struct board_card *card)
{
    struct door_call *c = v->call;
    const struct mk_str label = door_task_label_for(v, card);
    json_t *mandate = door_mandate(c->door, NULL);
    struct door_checkout checkout;
    const bool describes =
        door_site_tag(c).n > 0 && !json_is_false(json_object_get(mandate, "git_results")) &&
        door_checkout_find(c->door->loop, &checkout, door_site_folder(c), &c->arena);

    if (describes || web_has(mandate, "keep_tasks"))
        json_object_set_new(c->record, "progress",
                            json_pack("{s:s%,s:b,s:o*}", "label", label.n > 0 ? label.p : "",
                                      label.n, "keep", web_has(mandate, "keep_tasks"), "head",
                                      describes ? json_sprintf("%s/HEAD", checkout.git) : NULL));
    if (web_has(mandate, "keep_tasks") && door_worker(c)[0] != '\0')
        json_object_set_new(json_object_get(c->record, "progress"), "for_worker", json_true());
    json_decref(mandate);
}

void door_claim_watch(const struct door_board *v, const struct board_card *card, uint64_t extend_ms)
{
    json_t *record = v->call->record;

    /* With `client`, the duty does not keep an idle gateway running. */
    json_object_set_new(record, "client", door_client_of(v->call->request));
    web_set_number(record, "due", mk_wall_ms(v->call->door->loop) + v->terms->longest_claim);
    web_set_number(record, "fence", card->fence);
    web_set_number(record, "extend_ms", extend_ms);
    claims_plan_reports(v, card);
    door_moves_renew(v->call);
}

static bool claims_is_duty(const struct door_call *c)
{
    return c->is_duty && c->result == NULL && c->tool == &door_take_task;
}

bool door_worker_has_claim(const struct door_call *c)
{
    mk_list_each_of (struct door_call, other, &c->door->calls, node) {
        if (other != c && claims_is_duty(other) && !claims_state(other)->ended &&
            strcmp(door_worker(other), door_worker(c)) == 0)
            return true;
    }
    return false;
}

/* The journal tells, so a worker that reserves nothing never needs the workspace. */
static bool claims_may_have_files(const struct door_call *c)
{
    return door_reservations_any_for_task(c) && !door_worker_has_claim(c) &&
           door_workspace(c->door, WORKSPACE_HOLDS) != NULL;
}

bool door_claim_is_ending(const struct door *d, const struct mk_id *task)
{
    mk_list_each_of (const struct door_call, c, &d->calls, node) {
        if (claims_is_duty(c) && web_is(c->record, "task", MK_HEX(task)) &&
            claims_may_have_files(c))
            return true;
    }
    return false;
}

/* True once none is left. */
static bool claims_release_files(struct door_call *c)
{
    struct door_surface *s = door_workspace(c->door, WORKSPACE_HOLDS);
    struct door_held files[WORKSPACE_NAMES_MAX];
    struct workspace_command command;
    bool coming = false;
    uint64_t index;
    size_t n = 0;

    if (door_peek(c->door, s, &coming) == NULL || !door_reservations_are_current(c) ||
        door_reservations_are_changing(c, s))
        return false;
    if (c->sent_to == s->component &&
        (c->status == 0 ? !door_workspace_shows(c, s, &index)
                        : door_before(c, claims_state(c)->release_ms)))
        return false;
    for (struct door_held h = {0}; n < MK_COUNT(files) && door_holds_next(c, s, &h);) {
        if (h.is_own && web_has(h.record, "for_task"))
            files[n++] = h;
    }
    claims_state(c)->release_ms = c->elapsed_ms + RETRY_MS;
    command = door_reservations_release(files, n, &c->arena);
    if (n > 0)
        door_send(c, s->component, &workspace_command_type, &command);
    return n == 0;
}

/* A program that starts again knows nothing of its earlier claims, so those go by its process. */
static uint64_t claims_absence_ms(const struct door_call *c)
{
    const json_t *client = json_object_get(c->record, "client");

    if (json_is_integer(client))
        return c->door->is_connected(c->door->share, client) ? 0 : UINT64_MAX;
    if (web_has(c->record, "pinned") && door_connection_is_open(c->door, c->record))
        return 0;
    return door_worker_absence_ms(c->door, door_worker(c));
}

/* The claim should last extend_ms from when its worker was last there, but not beyond `due`. True:
 * a command was sent. */
static bool claims_extend(struct door_call *c, const struct door_surface *backlog,
                          const struct board_card *card)
{
    const uint64_t extend_ms = web_get_number(c->record, "extend_ms");
    const uint64_t ms =
        mk_min(mk_sub_sat(extend_ms, claims_absence_ms(c)),
               mk_sub_sat(web_get_number(c->record, "due"), mk_wall_ms(c->door->loop)));

    if (ms <=
            mk_sub_sat(card->until_ms, door_time_ms(backlog)) + extend_ms / EXTENSIONS_PER_CLAIM ||
        !door_every(c, RETRY_MS) || !door_offers(c->door, c->tool->name))
        return false;
    door_send(
        c, backlog->component, &board_command_type,
        &(struct board_command){board_command_Extend, .u.extend = {card->id, card->fence, ms}});
    return true;
}

/* They get one extension more than the claim has, so that they are not renewed as often. */
static void claims_extend_files(struct door_call *c, const struct board_card *card)
{
    const uint64_t extend_ms = web_get_number(c->record, "extend_ms");
    struct claims_state *s = claims_state(c);

    if (extend_ms > 0 && c->elapsed_ms >= s->renew_ms && door_reservations_any_for_task(c) &&
        door_reservations_renew(c, card->until_ms, card->until_ms + extend_ms))
        s->renew_ms = c->elapsed_ms + RETRY_MS;
}

/* Empty on a detached HEAD, as during a rebase, and with reftables, whose HEAD names `.invalid`. */
static struct mk_str claims_branch_line(struct door_call *c, const char *head)
{
    struct mk_buf text = {0};
    struct mk_str branch;

    /* An unreadable file names no branch. */
    if (head[0] != '\0')
        (void)mk_files_read(c->door->loop, &text, head, 0, CLAIMS_HEAD_MAX, NULL);
    branch = mk_str_trim(mk_arena_keep(&c->arena, &text));
    /* messages: data, git's HEAD file */
    if (!mk_str_skip(&branch, "ref: refs/heads/") || mk_str_starts(branch, "."))
        return MK_STR("");
    return mk_str_of(mk_arena_printf(&c->arena, "git: branch=%.*s", (int)branch.n, branch.p));
}

/* A machine may go off without notice, so the board learns beforehand where the work is and that
 * it should be kept. Agents often create their branch after the claim. True: a report was sent. */
static bool claims_report(struct door_call *c, const struct door_surface *backlog,
                          const struct board_card *card)
{
    const json_t *plan = json_object_get(c->record, "progress");
    const bool keeps = json_is_true(json_object_get(plan, "keep"));
    const uint64_t until_ms = keeps ? board_keep_deadline(card->until_ms) : 0;
    struct board_update u = {card->id, web_get_str(plan, "label"),
                             .set = BOARD_PROGRESS | (keeps ? BOARD_KEEP : 0)};
    struct claims_state *s = claims_state(c);
    struct mk_id report;

    if (s->reporting && c->status != 0 && c->status != MK_EREFUSED) {
        s->reported = MK_ZERO_ID;
        s->report_ms = c->elapsed_ms + RETRY_MS;
    }
    s->reporting = false;
    if (plan == NULL || card->until_ms <= door_time_ms(backlog) || c->elapsed_ms < s->report_ms)
        return false;
    if (web_has(plan, "for_worker"))
        board_name_worker(&u.fields.tags, u.worker, &c->arena);
    u.note = mk_str_bytes(claims_branch_line(c, web_get_text(plan, "head")));
    report = mk_hash_many((struct mk_bytes[]){MK_BYTES(&until_ms, sizeof until_ms), u.note}, 2);
    if (mk_id_eq(&report, &s->reported) || !door_offers(c->door, c->tool->name))
        return false;
    s->reported = report;
    s->reporting = true;
    door_send(c, backlog->component, &board_command_type,
              &(struct board_command){board_command_Update, .u.update = u});
    return true;
}

/* True: the claim has ended. An outage or a refusal is waited out. */
static bool claims_follow(struct door_call *c, const struct door_surface *traces)
{
    struct door_surface *backlog =
        door_surface_like(&c->door->catalog, traces->component, &board_all_surfaces[BOARD_BACKLOG]);
    const struct mk_id task = web_get_id(c->record, "task");
    const uint64_t fence = web_get_number(c->record, "fence");
    struct board_card card;
    struct mk_bytes value;
    const int rv = door_lookup_peek(c->door, backlog, &value, MK_ID_BYTES(&task), 0);

    /* A claim can be answered before the copy has its task. */
    if (rv == MK_ESTALE ||
        (rv == MK_ENOTFOUND &&
         mk_bond_expected(traces->component->bond,
                          &mk_archive_status(backlog->archive)->newest->head) > 0))
        return false;
    if (rv != 0 || mk_decode(&card, &board_card_type, value, &c->arena, NULL) != 0)
        return true;
    if (card.fence != fence || card.stage.tag != board_stage_Held)
        return card.fence >= fence;
    if (!claims_report(c, backlog, &card) && !claims_extend(c, backlog, &card))
        claims_extend_files(c, &card);
    return false;
}

/* The time that the machine slept does not count, so a claim that survived a night is kept. */
static uint64_t claims_overdue_ms(struct door_call *c)
{
    const uint64_t now_ms = mk_wall_ms(c->door->loop), last_ms = claims_state(c)->stepped_ms;

    if (last_ms != 0 && now_ms > last_ms + SLEEP_MS)
        web_set_number(c->record, "due", web_get_number(c->record, "due") + now_ms - last_ms);
    claims_state(c)->stepped_ms = now_ms;
    return mk_sub_sat(now_ms, web_get_number(c->record, "due"));
}

void door_claim_duty(struct door_call *c)
{
    const struct door_surface *traces = door_board_traces(c->door);
    const uint64_t overdue_ms = claims_overdue_ms(c);
    struct claims_state *state = claims_state(c);

    state->ended = state->ended || traces == NULL || overdue_ms > 0 || claims_follow(c, traces);
    if (state->ended &&
        (overdue_ms > WORKSPACE_HOLD_MS || !claims_may_have_files(c) || claims_release_files(c)))
        c->result = json_object();
}
