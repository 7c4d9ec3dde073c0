/* take_next.c - `take_task` by the command ClaimNext, without a copy of the backlog (take.h).
 *
 * The nonce is journaled before it is sent, so a repeat sends the same one. Where hosts may lie,
 * the board's answer comes certified, and is the outcome. Otherwise, and for a repeat, the outcome
 * is read from the certified map `claims`, whose look-up is sent with the command. The rest of the
 * answer saves look-ups: it counts if the outcome has its hash.
 *
 * Once the board has had no task, calls ask it before they claim, so that idle workers add little
 * to the log. That query is one member's answer, so it is relied on only for a minute. */
#include "gateway/calls/member.h"
#include "gateway/calls/names.h"
#include "gateway/tools/tasks/take.h"
#include "gateway/tools/tasks/withheld.h"
#include "gateway/tools/workspace.h"

#include "board/archive.h"
#include "board/aside.h"

#include <mosaik/refusal.h>

#define NEXT_TRUSTED_NS (60 * MK_S)
#define NEXT_ASK_MS 100u                   /* at least, between two queries of a call */
#define NEXT_LAPSE_MS 1000u                /* the same while nothing but time changes */
#define NEXT_SPREAD_MAX_MS 2000u           /* over which waiting gateways spread their queries */
#define NEXT_NONCE_MASK ((1ull << 53) - 1) /* JSON keeps these exactly */

enum next_query { NEXT_NO_QUERY, NEXT_REVISION, NEXT_READY };

struct next_state {
    bool began;
    bool declined;         /* the call chooses from a copy */
    enum next_query query; /* whose answer is in the call */
    bool was_told_ready;   /* by the last query */
    bool has_counts;
    bool has_news; /* so it waits no longer */
    struct board_counts counts;
    uint64_t traces;    /* their number when the board was last asked */
    uint64_t ask_ms;    /* the age at which the call asks again; UINT64_MAX: after a new trace */
    uint64_t missed_ns; /* when its last command got no task */
    uint64_t sent;      /* the nonce of its last command */
    bool has_context;   /* that was StartNext */
    bool is_certified;  /* its answer is */

    /* Lent for the step. */
    const struct board_briefing *briefing;
    int (*get)(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret);
};
DOOR_CALL_STATE(next_state, NULL)

static uint64_t next_random(const struct door_call *c)
{
    uint64_t x;

    mk_entropy(c->door->loop, &x, sizeof x);
    return x;
}

/* --- a task that was granted ------------------------------------------------------------------ */

static bool next_is_linked(const struct board_briefing *b, struct mk_bytes id)
{
    for (size_t i = 0; i < b->card.after.n; i++)
        if (mk_bytes_eq(id, MK_ID_BYTES(&b->card.after.v[i])))
            return true;
    return b->detail.parent.some && mk_bytes_eq(id, MK_ID_BYTES(&b->detail.parent.v));
}

/* The entry as the briefing has it, or NULL. */
static const void *next_briefed(const struct board_briefing *b, unsigned surface,
                                struct mk_bytes key)
{
    const bool own = mk_bytes_eq(key, MK_ID_BYTES(&b->card.id));
    struct board_note_key place;

    if (own && surface == BOARD_BACKLOG)
        return &b->card;
    if (own && surface == BOARD_DETAILS)
        return &b->detail;
    if (surface != BOARD_TIMELINE ||
        mk_decode(&place, &board_note_key_type, key, NULL, NULL) != 0 ||
        !mk_id_eq(&place.task, &b->card.id) || place.index >= b->detail.records ||
        b->detail.records - place.index > b->records.n)
        return NULL;
    return &b->records.v[b->detail.records - 1 - place.index];
}

/* board_copy.get. Linked tasks are read only for their names, and one that is not found gets the
 * shortest. */
static int next_get(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret)
{
    const struct door_board *v = arg;
    const struct next_state *s = next_state(v->call);
    const bool has_short_name = s->briefing->short_names && next_is_linked(s->briefing, key);
    const void *value = next_briefed(s->briefing, surface, key);

    if (value != NULL) {
        *ret = mk_encode_in(&v->call->arena, board_surfaces_v3[surface].value, value);
        return 0;
    }
    return has_short_name ? MK_ENOTFOUND : s->get(arg, surface, key, ret);
}

/* The answer to the call's present nonce, or NULL; lent for the step. */
static const struct board_started *next_answer(struct door_call *c)
{
    const struct next_state *s = next_state(c);
    const struct mk_bytes bytes = mk_buf_bytes(&c->answer);
    struct board_started *x = mk_arena_take(&c->arena, sizeof *x);
    int rv;

    if (!c->sent || c->queried || c->status != 0 || s->sent != web_get_number(c->record, "claim"))
        return NULL;
    *x = (struct board_started){0};
    rv = s->has_context ? mk_decode(x, &board_started_type, bytes, &c->arena, NULL)
                        : mk_decode(&x->claimed, &board_claimed_type, bytes, &c->arena, NULL);
    return rv == 0 ? x : NULL;
}

/* NULL unless the call has the answer that the grant proves. */
static const struct board_started *next_proven_answer(struct door_call *c,
                                                      const struct board_grant *grant)
{
    const struct board_started *x = next_answer(c);
    const struct mk_id digest = x != NULL ? board_started_digest(x, &c->arena) : MK_ZERO_ID;

    return x != NULL && x->claimed.briefing.some && mk_id_eq(&digest, &grant->digest) ? x : NULL;
}

static void next_use_briefing(struct door_board *v, const struct board_started *answer)
{
    const struct board_briefing *b = &answer->claimed.briefing.v;
    const struct board_card *card;

    /* Renewing and finishing the task will need these look-ups, but this call does not. */
    door_board_card_by_id(v, &card, &b->card.id);
    v->pending = 0;
    next_state(v->call)->briefing = b;
    next_state(v->call)->get = v->copy.get;
    v->copy.get = next_get;
    v->context = answer->context.some ? &answer->context.v : NULL;
}

static void next_granted(struct door_call *c, const struct board_grant *grant)
{
    const struct board_started *proven = next_proven_answer(c, grant);
    const struct board_claimed *answer = proven != NULL ? &proven->claimed : NULL;
    /* The traces arrive after the answer, so the call waits for them only if it shows one. */
    const bool needs_traces = answer == NULL || !answer->briefing.v.posting.some;
    struct door_task_texts texts = {0};
    const struct board_card *card;
    struct door_board v;
    json_t *ref = NULL;

    json_object_set_new(c->record, "task", web_json_hex(MK_ID_BYTES(&grant->task)));
    if (!door_board_light_view(&v, c) ||
        (needs_traces && door_board_need(&v, BOARD_TRACES) == NULL))
        return;
    if (answer != NULL) {
        next_use_briefing(&v, proven);
        texts.body = (struct mk_opt_blob){true, answer->entry.v.body};
    }
    if (!door_tasks_recorded(&v, &card, 0)) {
        /* A task that has left the board cannot be held, whatever became of the claim. */
        if (c->resumed && web_is(json_object_get(c->result, "error"), "code", "not_found"))
            door_act_found_unapplied(c);
        return;
    }
    if (card->fence < grant->fence ||
        (!door_task_text_is_whole(&texts.body) && !door_task_texts(&v, &texts, card)))
        return;
    if (answer != NULL && answer->briefing.v.posting.some)
        ref = door_ref(v.traces->name, card->posted, &answer->briefing.v.posting.v);
    else if (answer != NULL)
        ref = door_ref_at(v.traces, card->claimed);
    json_object_set_new(c->record, "name", door_task_name(card));
    door_take_succeed(&v, card, &texts, ref,
                      answer != NULL ? &answer->briefing.v.parent_title : NULL);
    json_decref(ref);
    if (c->result != NULL)
        c->door->claiming = (struct door_claiming){.spread_ms = c->door->claiming.spread_ms / 2};
}

/* --- the command ------------------------------------------------------------------------------ */

static int next_look_up(const struct door_board *v, struct board_receipt *ret)
{
    struct door_call *c = v->call;
    const struct board_claim_key key = {c->door->key.peer, web_get_number(c->record, "claim")};
    struct door_surface *claims = door_surface_like(&c->door->catalog, v->traces->component,
                                                    &board_surfaces_v5[BOARD_CLAIMS]);
    struct mk_bytes value;
    const int rv = door_lookup_peek(c->door, claims, &value,
                                    mk_encode_in(&c->arena, &board_claim_key_type, &key), 0);

    if (rv == MK_ESTALE && next_state(c)->sent == key.nonce)
        door_need_part(c, claims, DOOR_HEAD); /* for its error */
    return rv != 0 ? rv : mk_decode(ret, &board_receipt_type, value, NULL, NULL);
}

static int next_outcome(const struct door_board *v, struct board_receipt *ret)
{
    const struct board_started *x = next_state(v->call)->is_certified ? next_answer(v->call) : NULL;

    if (x == NULL)
        return next_look_up(v, ret);
    *ret = x->claimed.receipt;
    return 0;
}

static void next_send(const struct door_board *v, const struct board_match *match)
{
    struct door_call *c = v->call;
    struct door_component *board = v->traces->component;
    struct next_state *s = next_state(c);
    const struct board_claim_next claim = {web_get_number(c->record, "claim"),
                                           web_get_number(c->record, "from"),
                                           {true, door_task_label(v)},
                                           door_take_claim_ms(c),
                                           *match};

    s->sent = claim.nonce;
    s->query = NEXT_NO_QUERY;
    s->has_context = door_board_last_revision(c->door) >= BOARD_CONTEXT_REVISION;
    s->is_certified = board->hosted == NULL && mk_bond_tolerates_liars(board->bond);
    next_look_up(v, &(struct board_receipt){0}); /* also an answer that is lost then does no harm */
    door_task_prefetch_messages(c->door);
    door_send(c, board, &board_command_type,
              s->has_context
                  ? &(struct board_command){board_command_StartNext, .u.start_next = claim}
                  : &(struct board_command){board_command_ClaimNext, .u.claim_next = claim});
    door_board_await_command(c);
}

static void next_claim(const struct door_board *v, const struct board_match *match)
{
    struct door_call *c = v->call;
    json_t *note =
        json_pack("{s:I,s:I}", "claim", (json_int_t)((next_random(c) & NEXT_NONCE_MASK) | 1),
                  "from", (json_int_t)door_tasks_head(v)->index);

    if (door_act_begin(c, note, NULL))
        next_send(v, match);
}

/* The nonce is spent, so no call with this `once` has had or will have an effect through it. */
static void next_missed(struct door_call *c, const struct board_counts *counts)
{
    struct door_claiming *all = &c->door->claiming;
    struct next_state *s = next_state(c);

    if (s->was_told_ready) /* another agent was faster */
        all->spread_ms = mk_min(2 * all->spread_ms + NEXT_ASK_MS, NEXT_SPREAD_MAX_MS);
    s->was_told_ready = counts->ready;
    s->has_counts = !c->resumed && !counts->ready; /* those of an earlier call may be old */
    s->counts = *counts;
    s->traces = web_get_number(c->record, "from");
    s->ask_ms = counts->held > 0 ? c->elapsed_ms + NEXT_ASK_MS : UINT64_MAX;
    if (s->has_counts)
        s->missed_ns = all->missed_ns = mk_now(c->door->loop);
    door_act_withdraw(c);
}

/* The board accepts a nonce again that it knows, unless the key has become a reader. */
static void next_refused(const struct door_board *v)
{
    struct door_call *c = v->call;

    if (c->resumed && door_act_was_rejected(c) && !mk_fault_is(&c->fault, "from") &&
        !mk_fault_is(&c->fault, "role"))
        door_act_found_unapplied(c);
    door_fail_by(c, v->traces->component, c->status, &c->fault);
}

/* For a call with a record. True: it got no task, and may go on. */
static bool next_settle(const struct door_board *v, const struct board_match *match)
{
    struct door_call *c = v->call;
    const bool sent = next_state(c)->sent == web_get_number(c->record, "claim");
    struct board_receipt receipt;
    const int rv = next_outcome(v, &receipt);

    if (c->result != NULL)
        return false;
    if (rv == 0 && receipt.tag == board_receipt_Missed) {
        next_missed(c, &receipt.u.missed);
        return true;
    }
    if (rv == 0)
        next_granted(c, &receipt.u.granted);
    else if (!sent && match != NULL)
        next_send(v, match);
    else if (!sent && rv == MK_ENOTFOUND)
        door_fail(c, "refused", "task: too many members were removed to repeat this claim");
    else if (sent && c->status != 0 && (rv == MK_ENOTFOUND || !c->resumed))
        next_refused(v);
    return false;
}

/* --- waiting for a task ----------------------------------------------------------------------- */

static void next_ask(const struct door_board *v, const struct board_match *match)
{
    struct door_call *c = v->call;
    const struct board_wanted wanted = {c->door->key.peer, *match};

    next_state(c)->query = NEXT_READY;
    next_state(c)->traces = door_tasks_head(v)->index;
    door_query(c, v->traces->component, &board_query_type,
               door_board_last_revision(c->door) >= BOARD_EXCLUSIVE_REVISION
                   ? &(struct board_query){board_query_ReadyFor,
                                           .u.ready_for = {wanted, door_task_label(v)}}
                   : &(struct board_query){board_query_Ready, .u.ready = wanted});
}

/* If the query has failed, the command says why. */
static void next_read_answer(struct door_call *c)
{
    struct next_state *s = next_state(c);
    struct board_ready ready;

    if (c->status != 0 ||
        mk_decode(&ready, &board_ready_type, mk_buf_bytes(&c->answer), NULL, NULL) != 0)
        ready = (struct board_ready){.counts.ready = true};
    s->query = NEXT_NO_QUERY;
    s->was_told_ready = ready.counts.ready;
    s->has_counts = !ready.counts.ready;
    s->counts = ready.counts;
    s->ask_ms = ready.lapse_ms > 0
                    ? mk_add_sat(c->elapsed_ms, mk_max(ready.lapse_ms, NEXT_LAPSE_MS))
                    : UINT64_MAX;
}

/* Gateways that have lost races ask after random delays, so that most of them see the winner's
 * claim and send none. */
static bool next_should_ask(const struct door_board *v)
{
    struct door_call *c = v->call;
    struct next_state *s = next_state(c);
    const uint64_t head = door_tasks_head(v)->index;

    if (head > s->traces) {
        s->traces = head;
        s->ask_ms =
            mk_min(s->ask_ms, c->elapsed_ms + next_random(c) % (c->door->claiming.spread_ms + 1));
    }
    return !s->has_counts || (!door_before(c, s->ask_ms) && door_every(c, NEXT_ASK_MS));
}

static void next_seek(const struct door_board *v, const struct board_match *match)
{
    struct door_call *c = v->call;
    struct next_state *s = next_state(c);
    const uint64_t missed_ns = mk_max(s->missed_ns, c->door->claiming.missed_ns);
    bool may_wait;

    if (s->query == NEXT_READY)
        next_read_answer(c);
    if (!s->has_news && door_take_has_news(c)) {
        s->has_news = true;
        s->has_counts = false; /* the news may be a task to take */
    }
    may_wait = !s->has_news && door_before(c, door_take_wait_ms(c));
    if (s->has_counts && !may_wait)
        door_take_fail_none(c, &s->counts);
    else if (s->was_told_ready || missed_ns == 0 ||
             mk_now(c->door->loop) - missed_ns > NEXT_TRUSTED_NS)
        next_claim(v, match);
    else if (next_should_ask(v))
        next_ask(v, match);
}

/* --- a step ----------------------------------------------------------------------------------- */

/* Any member's revision will do, and that answer comes together with the first heads. False: wait.
 */
static bool next_has_revision(const struct door_board *v)
{
    struct door_call *c = v->call;
    struct next_state *s = next_state(c);
    struct board_heads heads;

    if (s->query != NEXT_REVISION && door_board_last_revision(c->door) == 0) {
        s->query = NEXT_REVISION;
        door_need_names(c);
        door_query_any(c, v->traces->component, &board_query_type,
                       &(struct board_query){board_query_Heads});
        return false;
    }
    if (s->query == NEXT_REVISION && c->status == 0 &&
        mk_decode(&heads, &board_heads_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0)
        door_board_note_revision(c->door, heads.revision);
    if (s->query == NEXT_REVISION) {
        s->query = NEXT_NO_QUERY;
        c->queried = false;
        c->status = 0;
    }
    s->declined = door_board_last_revision(c->door) == 0;
    return true;
}

bool door_take_next(struct door_call *c)
{
    const struct door_board v = {c, door_board_traces(c->door)};
    struct next_state *s = next_state(c);
    struct board_match match = {0};
    bool has_names, fits;

    if (v.traces == NULL || (c->record != NULL ? !web_has(c->record, "claim") : s->declined))
        return false;
    if (!door_take_match(c, &match) || !door_member_has_renewed(c))
        return true;
    /* A person confirms the claim of a certain task, and ClaimNext gives no postponed one. */
    if (c->record == NULL && !s->began)
        s->declined = door_follow_part(c->door, v.traces, DOOR_HEAD) == NULL ||
                      door_act_needs_consent(c) || door_withheld_are_asked_for(c);
    if (c->record == NULL && !s->began && !s->declined && !next_has_revision(&v))
        return true;
    s->began = true;
    if (c->record == NULL && s->declined)
        return false;
    has_names = door_need_names(c);
    if (c->result != NULL || !door_need_part(c, v.traces, DOOR_HEAD) || !has_names)
        return true;
    fits = door_board_match_held_back(c, &match);
    if (c->record != NULL && !next_settle(&v, fits ? &match : NULL))
        return true;
    s->declined = !fits;
    if (fits)
        next_seek(&v, &match);
    return fits;
}
