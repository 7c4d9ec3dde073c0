/* speak.c - say, forecast and label: words on the agent's own streams.
 *
 * The record holds the hash of the word without its `seq`, and where the stream stood. The machine
 * takes only the next `seq`, and a word is sent with that number only after all earlier items were
 * searched for it. So it appears at most once, however often it is sent.
 *
 * `say` then posts the act as a letter (mail.c). Where it cannot, only this door serves the act, so
 * one that is addressed to somebody keeps the door running for a while. */
#include "agent/agent.h"
#include "gateway/calls/member_list.h"
#include "gateway/calls/names.h"
#include "gateway/tools/private.h"
#include "gateway/tools/staged.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"
#include "gateway/tools/workspace.h"

#include <mosaik/consistency.h>
#include <mosaik/refusal.h>

#include <string.h>
#include <strings.h>

#define UNMAILED_MS 3600000u
#define ROSTER_LEAD 256u /* words by which the majority of a roster may be ahead of this member */

struct speak_state {
    uint64_t seq;  /* with which it was sent, while it has the turn; else 0 */
    uint64_t next; /* the stream's next index when the deadline was last extended */
    bool said;     /* it is on the agent's stream, and only the mail remains */
    json_t *note;  /* further members for its record; or NULL */
};

static void speak_state_done(void *arg)
{
    struct speak_state *s = arg;

    json_decref(s->note);
}

DOOR_CALL_STATE(speak_state, speak_state_done)

static struct door_surface *speak_stream(const struct door *d, enum voice_stream stream)
{
    return door_surface_like(&d->catalog, d->home.component, &voice_surfaces[stream]);
}

/* The stream whose layout the agent's owner chose; or NULL. */
static struct door_surface *speak_own_stream(const struct door *d)
{
    struct door_surface *s = d->catalog.surfaces;

    while (s != NULL && (s->component != d->home.component ||
                         voice_stream_of(mk_str_of(s->spec.name)) < VOICE_STREAMS))
        s = s->next;
    return s;
}

static struct door_surface *speak_target(const struct door_call *c)
{
    struct door_surface *own = c->tool->target(c->door);
    const struct door_component *shadow = c->door->home.shadow;

    if (c->tool == &door_say && door_extra(c, "value") != NULL)
        return speak_own_stream(c->door);
    if (!json_is_true(door_extra(c, "shadow")))
        return own;
    return shadow != NULL ? door_surface_like(&c->door->catalog, shadow, &own->spec) : NULL;
}

struct mk_id door_speech_digest(struct mk_bytes word)
{
    struct mk_reader r = {word.p, word.n};

    mk_read_varint(&r);
    return mk_hash(MK_BYTES(r.p, r.n));
}

static void speak_conclude(struct door_call *c, const struct door_surface *s, uint64_t index)
{
    if (!web_has(c->record, "letter")) {
        c->result = json_pack("{s:o,s:s*}", "ref", door_ref_at(s, index), "note",
                              web_has(c->record, "due")
                                  ? "Not mailed: others read it from your own stream while your "
                                    "gateway runs, which is for at least another hour."
                                  : NULL);
        return;
    }
    if (!speak_state(c)->said) {
        speak_state(c)->said = true;
        speak_state(c)->seq = 0; /* the next word's turn */
        c->limit_ms = c->elapsed_ms + c->door->timeout_ms;
        door_wake(c->door);
    }
    door_mail_post(c, s, index);
}

static bool speak_was_said(struct door_call *c, const struct door_surface *s)
{
    struct mk_id wanted = web_get_id(c->record, "word");
    struct mk_bytes word;

    for (uint64_t i = mk_archive_status(s->archive)->last;
         i > web_get_number(c->record, "from") && mk_archive_item(s->archive, i, &word, NULL);
         i--) {
        struct mk_id digest = door_speech_digest(word);

        if (mk_id_eq(&digest, &wanted)) {
            speak_conclude(c, s, i);
            return true;
        }
    }
    return false;
}

/* After speak_was_said() has failed: did it search the whole stream since the first call? */
static bool speak_is_absent(const struct door_call *c, const struct door_surface *s)
{
    const struct mk_archive_status *held = mk_archive_status(s->archive);

    return held->first <= web_get_number(c->record, "from") + 1 &&
           mk_bond_expected(s->component->bond, &held->newest->head) <= held->last;
}

/* A member has one vote in a stream, so its words take turns. */
static bool speak_has_turn(const struct door_call *c)
{
    mk_list_each_of (struct door_call, other, &c->door->calls, node) {
        if (other != c && other->tool == c->tool && other->result == NULL &&
            speak_state(other)->seq != 0)
            return false;
    }
    return true;
}

/* A word that waits for its turn gets its whole timeout again whenever the stream moves. */
static void speak_extend_deadline(struct door_call *c, uint64_t next)
{
    if (speak_state(c)->seq != 0 || speak_state(c)->next == next)
        return;
    speak_state(c)->next = next;
    c->limit_ms = c->elapsed_ms + c->door->timeout_ms;
}

/* The `seq` with which the word is to be sent now; 0: it was said, or failed, or must wait. */
static uint64_t speak_next(struct door_call *c)
{
    struct door_surface *s = speak_target(c);
    uint64_t next;

    if (s == NULL)
        return door_fail(c, "not_found", "the agent has no %s",
                         door_extra(c, "value") != NULL ? "stream of its own" : "shadow");
    if (!door_need(c, s) || (c->record != NULL && speak_was_said(c, s)))
        return 0;
    if (c->resumed && speak_is_absent(c, s))
        door_act_found_unapplied(c);
    if (c->sent && c->status != 0 && c->status != MK_ESTALE) {
        door_fail_by(c, s->component, c->status, &c->fault);
        if (c->tool == &door_say && mk_fault_is(&c->fault, "cites"))
            door_advise(c, "Leave out `kind` to send a plain message. This kind answers an earlier "
                           "message, and needs its ref in `cites`.");
        return 0;
    }
    next = mk_archive_status(s->archive)->last + 1;
    speak_extend_deadline(c, next);
    return speak_has_turn(c) && next > speak_state(c)->seq ? next : 0;
}

static void speak_send_encoded(struct door_call *c, enum voice_stream stream, struct mk_bytes word,
                               const struct door_found *about)
{
    struct door_surface *s = speak_target(c);
    const struct mk_archive_status *held = mk_archive_status(s->archive);
    const struct agent_content *content = s->component->organism->content;
    uint64_t lead = mk_archive_members(s->archive, held->newest) > 1 ? ROSTER_LEAD : 0;
    uint64_t from = mk_sub_sat(held->last, lead);
    struct agent_speak speak = {0};
    struct mk_id digest;
    json_t *note;

    while (voice_stream_of(content->speaks.v[speak.surface]) != stream)
        speak.surface++;
    speak.payload = word;
    digest = door_speech_digest(speak.payload);
    note = json_pack("{s:o,s:I}", "word", web_json_hex(MK_ID_BYTES(&digest)), "from",
                     (json_int_t)from);
    json_object_update(note, speak_state(c)->note);
    if (door_act_begin(c, note, about) && !speak_was_said(c, s)) {
        speak_state(c)->seq = held->last + 1;
        agent_speak_sign(&speak, &held->newest->head.deployment, &c->door->key);
        door_send(c, s->component, &agent_speak_type, &speak);
    }
}

static void speak_send(struct door_call *c, enum voice_stream stream, const void *word,
                       const struct door_found *about)
{
    speak_send_encoded(c, stream, mk_encode_in(&c->arena, voice_surfaces[stream].value, word),
                       about);
}

/* --- say -------------------------------------------------------------------------------------- */

static struct door_address speak_address(const struct door_call *c)
{
    return door_address_of(mk_str_trim(web_get_str(c->arguments, "to")));
}

/* An act names a member by its stable id. One that is known only by its key goes by that. */
static bool speak_addressee(struct door_call *c, struct voice_opt_member *ret,
                            struct mk_opt_peer *ret_peer)
{
    const struct mk_str to = speak_address(c).member;
    const struct door_component *k = door_component_named(&c->door->catalog, to);
    struct door_surface *names = door_surface_like(&c->door->catalog, NULL, &door_names_spec);

    *ret_peer = (struct mk_opt_peer){0};
    if (to.n == 0)
        return true;
    if (!door_need_names(c))
        return false;
    ret_peer->some = door_peer_named(c->door, &ret_peer->v, to);
    if (ret_peer->some && c->record == NULL && door_former_state(c->door, &ret_peer->v) != NULL)
        return door_fail(c, "argument",
                         "to: no longer a member (%s), so nobody would read this; "
                         "coalition_overview lists the members",
                         door_former_state(c->door, &ret_peer->v));
    ret->some = true;
    if (k != NULL)
        ret->v = mk_member_id_of(&k->reference.stable_id);
    else if (ret_peer->some)
        memcpy(ret->v.b, ret_peer->v.b, sizeof ret->v.b);
    else if (mk_unhex(ret->v.b, sizeof ret->v.b, to.p, to.n) != 0)
        ret->some = false;
    if (ret->some || strcasecmp(web_get_text(c->arguments, "to"), "all") == 0)
        return true;
    if (names == NULL)
        return door_fail(c, "argument", "to: an agent's name, or a member id of 40 hex digits");
    /* The argument is at fault only if the names could be read, and a member who has just joined
     * may not be in their copy yet. */
    return door_need_current(c, names) && door_patience_ended(c) &&
           door_fail(c, "argument", "to: no member has that name; read names:names");
}

/* Notes for the record how the act is to reach those who are away. */
static bool speak_plan_delivery(struct door_call *c, const struct voice_act *act,
                                const struct mk_opt_peer *to)
{
    const bool is_own =
        !json_is_true(door_extra(c, "shadow")) && !json_is_true(door_extra(c, "unmailed"));
    struct door_surface *mail = is_own ? door_mail(c->door) : NULL;
    const bool is_private = door_private_is_wanted(c);
    json_t *note = NULL;
    struct mk_ids attachments;

    if (c->record != NULL)
        return true;
    if (!door_private_check_choice(c) || (is_private && !door_private_check_recipient(c, mail, to)))
        return false;
    if (mail == NULL && json_array_size(json_object_get(c->arguments, "attachments")) > 0)
        return door_fail(c, "argument",
                         "attachments: they need a workspace, and `mail` in mandate.toml");
    if (!door_attachments(c, &attachments) ||
        (mail != NULL && !door_need_time_part(c, mail, DOOR_HEAD)))
        return false;
    if (mail != NULL)
        note = json_pack(
            "{s:{s:I,s:I,s:s*,s:o*,s:o*}}", "letter", "sent_ms", (json_int_t)door_time_ms(mail),
            "after", (json_int_t)mk_archive_status(mail->archive)->newest->head.index, "to",
            to->some ? MK_HEX(&to->v) : NULL, "private", is_private ? json_true() : NULL,
            "attachments", is_private ? door_attachments_shown(attachments) : NULL);
    else if (is_own && act->to.some)
        note = json_pack("{s:I}", "due", (json_int_t)(mk_wall_ms(c->door->loop) + UNMAILED_MS));
    json_decref(speak_state(c)->note);
    speak_state(c)->note = note;
    return true;
}

/* That plan, if the message is private; else NULL. A retry keeps the first call's recipient. */
static const json_t *speak_private_plan(struct door_call *c)
{
    const json_t *plan =
        json_object_get(c->record != NULL ? c->record : speak_state(c)->note, "letter");

    return web_has(plan, "private") ? plan : NULL;
}

static void speak_stay(struct door_call *c)
{
    if (mk_wall_ms(c->door->loop) >= web_get_number(c->record, "due"))
        c->result = json_object();
}

/* The act behind a ref of an agent's stream, or of the mail. */
static bool speak_cited(struct door_call *c, struct voice_act *ret, const struct door_found *f)
{
    struct workspace_letter letter;

    if (!door_decode(&letter, f->surface, &workspace_surfaces[WORKSPACE_MAIL], f->ref.index,
                     &c->arena))
        return door_decode(ret, f->surface, &voice_surfaces[VOICE_ACTS], f->ref.index, &c->arena);
    *ret = letter.act;
    return true;
}

/* An act continues the thread of the first act that it cites. Only work counts hops, so that agents
 * may talk for ever but not hand a job around for ever. */
static void speak_continue(struct door_call *c, struct voice_act *io)
{
    json_t *refs = json_object_get(c->arguments, "cites");
    struct voice_act cited;
    struct door_found f;

    io->thread =
        mk_derive(&c->door->home.component->reference.stable_id, web_get_str(c->arguments, "once"));
    if (speak_private_plan(c) != NULL) /* or others could guess `once`, which may name the topic */
        io->thread = door_act_secret(c->door, c->arguments, UINT64_MAX);
    for (size_t i = json_array_size(refs); i-- > 0;) {
        /* A task id is not a ref, and belongs to no thread. */
        if (!door_ref_parse(&f.ref, web_str(json_array_get(refs, i))) ||
            !door_find(c, &f, "cites", json_array_get(refs, i)) || !speak_cited(c, &cited, &f))
            continue;
        if (!door_mail_is_owners(&c->door->key.peer, &cited))
            io->thread = cited.thread;
        if (io->kind.tag != voice_kind_Say && cited.hops >= io->hops)
            io->hops = cited.hops < VOICE_HOPS_MAX ? cited.hops + 1u : VOICE_HOPS_MAX + 1;
    }
    if (strcmp(door_worker(c), DOOR_OWNER_WORKER) == 0)
        io->thread = door_mail_owners_thread(&c->door->key.peer);
}

/* A program may state the thread, and give the text in hex. */
static bool speak_take_extras(struct door_call *c, struct voice_act *io)
{
    if (door_extra(c, "thread") != NULL)
        io->thread = web_get_id(json_object_get(c->arguments, "extra"), "thread");
    return door_extra(c, "hex") == NULL ||
           web_unhex(&io->body, mk_bytes_str(io->body), &c->arena) == 0 ||
           door_fail(c, "argument", "text: hex digits");
}

/* The owner's thread says who wrote. An act that lacks a citation must still be refused. */
static void speak_name_workers(struct door_call *c, struct voice_act *io)
{
    const struct mk_str to = speak_address(c).worker;
    const struct mk_str from =
        strcmp(door_worker(c), DOOR_OWNER_WORKER) != 0 ? mk_str_of(door_worker(c)) : MK_STR("");

    if (!web_has(c->record != NULL ? c->record : speak_state(c)->note, "letter") ||
        voice_check(VOICE_ACTS, io, NULL) != 0)
        return;
    if (to.n == 0) {
        door_mail_mark_thread(io, &c->door->key.peer, from);
        return;
    }
    door_mail_name_worker(io, DOOR_MAIL_TO, to, &c->arena);
    door_mail_name_worker(io, DOOR_MAIL_FROM, from, &c->arena);
}

static void speak_act(struct door_call *c)
{
    struct mk_str text = web_get_str(c->arguments, "text");
    struct voice_act act = {.seq = speak_next(c), .body = mk_str_bytes(text)};
    struct mk_opt_peer to;

    if (act.seq == 0 || !speak_addressee(c, &act.to, &to) ||
        !door_cites_with_tasks(c, &act.cites, NULL) || !speak_plan_delivery(c, &act, &to))
        return;
    for (size_t i = 0; i < voice_kind_type.n_fields; i++) {
        if (strcasecmp(voice_kind_type.fields[i].name, web_get_text(c->arguments, "kind")) == 0)
            act.kind.tag = voice_kind_type.fields[i].tag;
    }
    speak_continue(c, &act);
    speak_name_workers(c, &act);
    if (!speak_take_extras(c, &act) || (speak_private_plan(c) != NULL &&
                                        !door_private_encrypt(c, &act.body, speak_private_plan(c))))
        return;
    /* The agent's machine refuses an invalid act, so its files stay here. */
    if (voice_check(VOICE_ACTS, &act, NULL) != 0 || door_staged_send(c, NULL))
        speak_send(c, VOICE_ACTS, &act, NULL);
}

/* A program gives the encoded value in hex. */
static void speak_statement(struct door_call *c)
{
    const uint64_t seq = speak_next(c);
    struct voice_cites cites = {0};
    struct mk_buf item = {0};
    struct mk_bytes value;

    if (seq == 0 || !door_cites_with_tasks(c, &cites, NULL))
        return;
    if (web_unhex(&value, web_str(door_extra(c, "value")), &c->arena) != 0) {
        door_fail(c, "argument", "value: hex digits");
        return;
    }
    mk_put_varint(&item, seq);
    mk_encode(&item, &voice_cites_type, &cites);
    mk_buf_put(&item, value.p, value.n);
    speak_send_encoded(c, VOICE_STREAMS, mk_arena_keep_bytes(&c->arena, &item), NULL);
}

static void speak_say(struct door_call *c)
{
    if (door_extra(c, "value") != NULL)
        speak_statement(c);
    else
        speak_act(c);
}

/* --- forecast, label -------------------------------------------------------------------------- */

/* Three times 33.3 is fine: what rounding leaves, up to a tenth of a percent each, goes to the
 * likeliest outcome. */
static bool speak_probabilities(struct door_call *c, uint16_t *ret, unsigned outcomes)
{
    json_t *percent = json_object_get(c->arguments, "percent");
    unsigned sum = 0, likeliest = 0, slack = outcomes * (VOICE_BPS / 1000);

    if (json_array_size(percent) != outcomes)
        return door_fail(c, "argument", "percent: the question has %u outcomes", outcomes);
    for (unsigned i = 0; i < outcomes; i++) {
        ret[i] = (uint16_t)(json_number_value(json_array_get(percent, i)) * VOICE_BPS / 100 + 0.5);
        likeliest = ret[i] > ret[likeliest] ? i : likeliest;
        sum += ret[i];
    }
    if (sum + slack < VOICE_BPS || sum > VOICE_BPS + slack)
        return door_fail(c, "argument", "percent: together they must be 100");
    ret[likeliest] += VOICE_BPS - sum;
    return true;
}

static void speak_forecast(struct door_call *c)
{
    uint16_t p[VOICE_OUTCOMES_MAX];
    struct voice_forecast forecast = {.seq = speak_next(c)};
    struct voice_question q;
    struct door_found f;

    if (forecast.seq == 0 ||
        !door_find(c, &f, "question", json_object_get(c->arguments, "question")))
        return;
    if (!door_decode(&q, f.surface, &voice_surfaces[VOICE_QUESTIONS], f.ref.index, &c->arena) ||
        q.event.tag != voice_event_Ask) {
        door_fail(c, "argument", "question: the ref of an Ask in a stream `questions`");
    } else if (q.event.u.ask.closes_ms < door_time_ms(f.surface)) {
        if (door_need_time(c, f.surface))
            door_fail(c, "stale", "question: it has closed");
    } else if (speak_probabilities(c, p, q.event.u.ask.outcomes) &&
               door_cites_with_tasks(c, &forecast.cites, &f)) {
        forecast.question = q.question;
        forecast.p = (struct voice_probabilities){p, q.event.u.ask.outcomes};
        speak_send(c, VOICE_FORECASTS, &forecast, &f);
    }
}

/* An input goes by the hash of its commit, which every agent derives alike from the ref. */
static void speak_label(struct door_call *c)
{
    struct voice_opinion opinion = {.seq = speak_next(c),
                                    .label = (uint32_t)web_get_number(c->arguments, "label")};
    struct door_found f;

    if (opinion.seq == 0 || !door_find(c, &f, "input", json_object_get(c->arguments, "input")) ||
        !door_cites_with_tasks(c, &opinion.cites, &f))
        return;
    opinion.input = f.pointer.commit;
    speak_send(c, VOICE_OPINIONS, &opinion, &f);
}

bool door_is_judge_of(const struct door_component *agent, const struct door_surface *s)
{
    const struct agent_content *content = agent->organism->content;

    for (size_t i = 0; i < content->judges.n; i++) {
        struct mk_id questions =
            mk_surface_id(&voice_surfaces[VOICE_QUESTIONS], &content->judges.v[i]);

        if (mk_id_eq(&questions, &s->id))
            return true;
    }
    return false;
}

static bool speak_answers(const struct door *d, const struct door_surface *s)
{
    return door_is_judge_of(d->home.component, s);
}

static struct door_surface *speak_acts(const struct door *d)
{
    return speak_stream(d, VOICE_ACTS);
}

static struct door_surface *speak_forecasts(const struct door *d)
{
    return speak_stream(d, VOICE_FORECASTS);
}

static struct door_surface *speak_opinions(const struct door *d)
{
    return speak_stream(d, VOICE_OPINIONS);
}

const struct door_tool door_say = {"say", speak_say, speak_acts, speak_stay};
const struct door_tool door_forecast = {"forecast", speak_forecast, speak_forecasts,
                                        .acts_on = speak_answers};
const struct door_tool door_label = {"label", speak_label, speak_opinions};
