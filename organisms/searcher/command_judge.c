/* command_judge.c - `searcher judge` and `searcher forecast`: the two voices of a reputation for
 * knowing the market. Each is an agent's component (agent/agent.h) in a node of its own.
 *
 * The judge asks of each slot how many decimal digits the winning price in gwei will have. The
 * forecaster answers with the recent frequencies. */
#include "offer/bid.h"
#include "searcher/commands.h"
#include "web/http.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define OUTCOMES 10u
#define GWEI 1000000000u
#define OPEN_MAX 64u /* questions that wait for their outcome */
#define FADING 16u   /* each answer moves this part of the forecast to itself */
#define STEP_MS 250u

/** A word that waits for its turn: a question or a forecast, whose first field is `seq`. */
struct word {
    struct mk_list node;
    union {
        struct voice_question question;
        struct voice_forecast forecast;
    } u;
    struct mk_arena arena;
};

struct speaker {
    struct mk_driver driver;
    struct coa_tool *tool;
    const char *stem; /* of its files */
    const struct mk_surface_spec *stream;
    struct mk_env *loop;
    struct mk_key key;
    struct mk_deployment record;
    struct mk_node *node;
    struct mk_host *host;
    struct mk_list words;
    struct mk_exec exec;
    bool speaking;
    struct mk_timer timer;
    int error;
    struct mk_fault fault;
    /* What it listens to. */
    const char *component;
    struct mk_evidence_surface source;
    struct mk_evidence_feed_cbs cbs;
    /* The judge's. */
    const struct offer_content *offer;
    struct mk_id lattice;
    uint64_t asked, answered; /* the last slots */
    /* The forecaster's. */
    uint16_t p[OUTCOMES];
};

/* --- speaking --------------------------------------------------------------------------------- */

static void judge_drop_word(struct speaker *s)
{
    struct word *w = mk_container_of(mk_list_pop(&s->words), struct word, node);

    mk_arena_done(&w->arena);
    mk_free(w);
}

static void judge_speak(struct speaker *s)
{
    struct agent_speak speak = {0};
    struct word *w;

    if (s->speaking || mk_list_empty(&s->words) || !mk_host_founded(s->host))
        return;
    w = mk_container_of(s->words.next, struct word, node);
    w->u.question.seq = mk_surface_index(mk_host_surfaces(s->host), 0) + 1;
    speak.payload = mk_encode_in(&w->arena, s->stream->value, &w->u);
    agent_speak_sign(&speak, &s->record.deployment, &s->key);
    s->speaking = mk_host_execute_value(s->host, &s->exec, &agent_speak_type, &speak) == 0;
}

static void judge_fail(struct speaker *s, int status, const struct mk_fault *fault)
{
    s->error = mk_fault_from(&s->fault, status, fault, "%s",
                             fault != NULL ? fault->text : mk_strerror(status));
    mk_loop_stop(s->loop);
}

static void judge_spoken(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    struct speaker *s = mk_container_of(x, struct speaker, exec);

    (void)outcome;
    s->speaking = false;
    if (status == 0) {
        coa_tool_say(s->tool, s->stream->value,
                     &mk_container_of(s->words.next, struct word, node)->u);
        judge_drop_word(s);
        judge_speak(s);
    } else if (status != MK_ESTALE) { /* that comes while the log is replayed */
        judge_fail(s, status, fault);
    }
}

static void judge_say(struct speaker *s, const void *value)
{
    struct word *w = mk_alloc(sizeof *w);

    mk_datum_copy(&w->u, s->stream->value, value, &w->arena);
    mk_list_add_tail(&s->words, &w->node);
    judge_speak(s);
}

/* --- the judge -------------------------------------------------------------------------------- */

static void judge_say_event(struct speaker *s, uint64_t slot, struct voice_event event)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "price|");
    mk_hasher_put(&h, s->lattice.b, sizeof s->lattice.b);
    mk_hasher_put_u64le(&h, slot);
    judge_say(s, &(struct voice_question){.question = mk_hasher_end(&h), .event = event});
}

static void judge_ask(struct speaker *s)
{
    const uint64_t slot = offer_open_slot(s->offer, mk_host_time_ms(s->host));
    struct voice_ask ask = {OUTCOMES, lattice_time_ms(&s->offer->clock, slot, s->offer->close_ms)};
    struct mk_arena arena = {0};

    if (slot <= s->asked)
        return;
    if (s->asked == 0 || slot - s->answered > OPEN_MAX)
        s->answered = slot - 1;
    s->asked = slot;
    ask.text = mk_str_of(mk_arena_printf(
        &arena, "How many digits has the winning price of slot %" PRIu64 ", in gwei?", slot));
    judge_say_event(s, slot, (struct voice_event){voice_event_Ask, .u.ask = ask});
    mk_arena_done(&arena);
}

static uint8_t judge_digits(const struct offer_outcome *o)
{
    uint8_t digits = 0;

    for (evm_wei gwei = o->winner.some ? o->winner.v.price / GWEI : 0;
         gwei > 0 && digits + 1u < OUTCOMES; gwei /= 10)
        digits++;
    return digits;
}

static void judge_hear_outcome(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    struct speaker *s = mk_evidence_feed_owner(feed);
    struct mk_arena arena = {0};
    struct offer_outcome o;

    if (!e->marker && mk_decode(&o, &offer_outcome_type, e->payload, &arena, NULL) == 0) {
        const bool held =
            o.cause.tag != lattice_cause_Late && o.cause.tag != lattice_cause_Overtaken;

        while (s->answered < o.slot && s->answered < s->asked) {
            s->answered++;
            judge_say_event(s, s->answered,
                            (struct voice_event){held && s->answered == o.slot ? voice_event_Answer
                                                                               : voice_event_Void,
                                                 .u.answer = {judge_digits(&o)}});
        }
    }
    mk_arena_done(&arena);
}

/* --- the forecaster --------------------------------------------------------------------------- */

static void judge_hear_question(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    struct speaker *s = mk_evidence_feed_owner(feed);
    struct voice_question q;

    if (e->marker || voice_decode(&q, VOICE_QUESTIONS, e->payload, NULL, NULL) != 0)
        return;
    if (q.event.tag == voice_event_Ask && q.event.u.ask.outcomes == OUTCOMES &&
        q.event.u.ask.closes_ms > mk_host_time_ms(s->host))
        judge_say(s, &(struct voice_forecast){
                         .question = q.question, .p = {s->p, OUTCOMES}, .cites = {&e->pointer, 1}});
    if (q.event.tag != voice_event_Answer || q.event.u.answer.outcome >= OUTCOMES)
        return;
    for (unsigned i = 0; i < OUTCOMES; i++) {
        const uint16_t moved = s->p[i] / FADING;

        s->p[i] -= moved;
        s->p[q.event.u.answer.outcome] += moved;
    }
}

/* --- the node --------------------------------------------------------------------------------- */

static void judge_step(struct mk_timer *t)
{
    struct speaker *s = mk_container_of(t, struct speaker, timer);

    if (s->offer != NULL)
        judge_ask(s);
    judge_speak(s);
    mk_timer_start(s->loop, t, mk_now(s->loop) + STEP_MS * MK_MS);
}

static int judge_driver_start(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr)
{
    struct speaker *s = mk_container_of(d, struct speaker, driver);

    (void)reterr;
    s->host = h;
    s->exec.cb = judge_spoken;
    s->timer.cb = judge_step;
    mk_timer_start(s->loop, &s->timer, 0);
    return 0;
}

static void judge_driver_stop(struct mk_driver *d)
{
    struct speaker *s = mk_container_of(d, struct speaker, driver);

    mk_timer_stop(&s->timer);
    mk_loop_stop(s->loop);
}

static void judge_feed_ended(struct mk_evidence_feed *feed, int status,
                             const struct mk_fault *fault)
{
    judge_fail(mk_evidence_feed_owner(feed), status, fault);
}

static int judge_host(struct speaker *s, const struct coa_organism_file *own)
{
    static const struct mk_driver_ops ops = {.start = judge_driver_start,
                                             .stop = judge_driver_stop};
    const struct mk_deployment *r = &s->record;
    const struct mk_opt_peer owner = own->notes.operator;
    const struct mk_founding founding = {r->deployment, r->roster, .default_operator = owner};
    struct mk_component_options o = {own->config.name,     r->stable_id, r->content_hash,
                                     r->deployment,        &r->roster,   r->addresses.v,
                                     r->addresses.n,       &founding,    &own->config.acl,
                                     .driver = &s->driver, .found = true};
    const char *listen = strchr(own->notes.committee.v[0].address.p, '@') + 1;
    int rv = mk_node_open(s->loop, &s->node, &(struct mk_node_options){&s->key, .listen = listen},
                          &s->fault);

    s->driver.ops = &ops;
    o.record = mk_encode_in(&s->tool->arena, &mk_deployment_type, r);
    if (rv == 0)
        rv = agent_machine_new(&o.machine, &(struct coa_start){own->content}, &s->fault);
    if (rv == 0)
        rv = mk_node_add(s->node, &o, &s->fault);
    return rv;
}

static int judge_open(struct speaker *s, struct coa_coalition_file *own,
                      const struct searcher_folder *f)
{
    struct mk_arena *a = &s->tool->arena;
    const char *record = mk_arena_printf(a, "%s/%s.deployment", f->out.folder, s->stem);
    int rv = searcher_file_open(
        f->out.loop, own, mk_arena_printf(a, "%s/%s.toml", f->out.folder, s->stem), &s->fault);

    if (rv == 0 && (own->alone == NULL || own->alone->service != &agent_service ||
                    own->alone->content == NULL || own->alone->notes.committee.n != 1))
        rv = mk_fault(&s->fault, MK_EINVALID, "%s was not made by this command", f->out.folder);
    if (rv == 0)
        rv = searcher_record_read(f->out.loop, &s->record, record, a, &s->fault);
    if (rv == 0)
        rv =
            searcher_key_read(f->out.loop, &s->key, searcher_folder_path(f, "node.key"), &s->fault);
    if (rv == 0)
        rv = mk_loop_open(&s->loop, searcher_folder_path(f, "data"), &s->fault);
    if (rv == 0)
        rv = judge_host(s, own->alone);
    if (rv == 0)
        coa_tool_note(s->tool, "enrol %s at a reputation with `coalition enrol`; Ctrl-C ends it",
                      record);
    return rv;
}

static int judge_serve(struct speaker *s, const struct searcher_folder *f)
{
    struct coa_coalition_file own;
    struct mk_evidence_feed *feed = NULL;
    struct mk_bond *bond = NULL;

    mk_list_init(&s->words);
    s->error = judge_open(s, &own, f);
    if (s->error == 0)
        s->error = searcher_file_bond(s->loop, mk_node_network(s->node), &bond,
                                      coa_tool_word(s->tool, "FILE", 0), s->component, &s->fault);
    if (s->error == 0) {
        s->cbs.ended = judge_feed_ended;
        mk_evidence_feed_open(bond, &feed, &s->source, 0, NULL, &s->cbs, s);
        mk_loop_stop_on_signal(s->loop);
        mk_loop_run(s->loop);
    }
    mk_evidence_feed_close(feed);
    mk_bond_close(bond);
    mk_node_close(s->node);
    if (s->loop != NULL)
        mk_loop_turn(s->loop, 0);
    mk_loop_free(s->loop);
    while (!mk_list_empty(&s->words))
        judge_drop_word(s);
    coa_coalition_file_done(&own);
    mk_key_done(&s->key);
    return coa_tool_fail(s->tool, s->error, &s->fault);
}

/** Makes its files at the first start. */
static int judge_run(struct speaker *s, struct agent_content content)
{
    const char *name = coa_tool_word(s->tool, "--name", 0);
    const struct mk_str speaks = mk_str_of(s->stream->name);
    struct mk_arena *a = &s->tool->arena;
    struct searcher_folder f;
    struct mk_key operator_;

    searcher_folder_open(&f, s->tool, coa_tool_word_or(s->tool, "--dir", s->stem));
    if (!searcher_folder_has(&f, mk_arena_printf(a, "%s.toml", s->stem))) {
        content.speaks = (struct agent_streams){&speaks, 1};
        f.open = COA_PUBLIC_READ; /* it exists to publish */
        searcher_folder_key(&f, &operator_, "operator.key");
        if (name == NULL)
            name = mk_arena_printf(a, "searcher-%.8s.%s", MK_HEX(&operator_.peer), s->stem);
        searcher_folder_organism(&f, s->stem, name, &agent_service, &content, &operator_);
        mk_key_done(&operator_);
    }
    return f.out.error != 0 ? coa_tool_fail(s->tool, f.out.error, &f.fault) : judge_serve(s, &f);
}

int searcher_command_judge(struct coa_tool *t)
{
    struct speaker s = {.tool = t,
                        .stem = "judge",
                        .stream = &voice_surfaces[VOICE_QUESTIONS],
                        .component = "offer",
                        .source = offer_evidence,
                        .cbs.evidence = judge_hear_outcome};
    const struct coa_lattice_file *l;
    const int status = searcher_tool_lattice(t, &l);

    if (status != 0)
        return status;
    s.offer = l->organisms[LATTICE_OFFER]->content;
    s.lattice = coa_lattice_stable_id(&l->config);
    return judge_run(&s, (struct agent_content){mk_id_of_text(
                             MK_STR("Ask for each slot's winning price, and tell it."))});
}

int searcher_command_forecast(struct coa_tool *t)
{
    struct speaker s = {.tool = t,
                        .stem = "forecaster",
                        .stream = &voice_surfaces[VOICE_FORECASTS],
                        .source = {&voice_surfaces[VOICE_QUESTIONS], "seq"},
                        .cbs.evidence = judge_hear_question};
    const int status = coa_tool_coalition(t, coa_tool_word(t, "FILE", 0));
    struct mk_id judge;

    if (status != 0)
        return status;
    if (t->coalition->alone == NULL)
        return coa_tool_misuse(t, "FILE is the judge.toml that `coalition searcher judge` writes");
    judge = coa_organism_stable_id(&t->coalition->alone->config);
    for (unsigned i = 0; i < OUTCOMES; i++)
        s.p[i] = VOICE_BPS / OUTCOMES;
    return judge_run(
        &s, (struct agent_content){mk_id_of_text(MK_STR("Forecast each slot's winning price.")),
                                   .judges = {&judge, 1}});
}
