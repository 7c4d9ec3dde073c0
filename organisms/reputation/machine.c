/* machine.c - the reputation's rules for the frame, with the samples of forecasts and games
 * (state.h). */
#include "reputation/state.h"

MK_STRUCT_DEFINE(reputation_subject, "ReputationSubject", REPUTATION_SUBJECT_TABLE)
MK_STRUCT_DEFINE(reputation_signer, "ReputationSigner", REPUTATION_SIGNER_TABLE)
MK_STRUCT_DEFINE(reputation_progress, "ReputationProgress", REPUTATION_PROGRESS_TABLE)

enum { METRIC_RANKED, METRIC_ANSWERS, METRIC_SCORED };
const struct mk_metric reputation_metrics[] = {
    {"reputation_ranked", "", "Members that had a rank in the last round.", false},
    {"reputation_answers_total", "", "Questions that a majority of the judges answered.", true},
    {"reputation_scored_time", "", "When the last round ended, in unix seconds.", false},
    SPAN_METRICS,
    {0},
};

static struct reputation_machine *machine_of(const struct mk_machine *m)
{
    return SOCIETY_OF(m, reputation_machine);
}

/* --- forecasts and games ---------------------------------------------------------------------- */

/* Silence scores like knowing nothing, so answering only easy questions gains nothing. */
static void machine_score_voice(struct reputation_machine *r, struct span *s,
                                const struct span_member *voice,
                                const struct society_statement *answer)
{
    const struct society_statement *said =
        society_questions_said(&r->questions, &answer->question, voice);
    struct mk_member_id id = mk_member_id_of(&voice->stable_id);

    if (said == NULL || said->p.n < 2 || answer->outcome >= said->p.n)
        reputation_sample(r, s, &id, SOCIETY_NEUTRAL_BPS, 1, &answer->pointer);
    else if (r->content.rule == reputation_rule_Log)
        reputation_sample(r, s, &id, reputation_log(&said->p, answer->outcome), 1, &said->pointer);
    else
        reputation_sample(r, s, &id, reputation_brier(&said->p, answer->outcome), 1,
                          &said->pointer);
}

static void machine_await(struct reputation_machine *r, const struct mk_apply *a,
                          const struct society_question *q)
{
    if (q->closes_ms > mk_apply_time_ms(a) && q->closes_ms < r->progress.closes_ms)
        r->progress.closes_ms = q->closes_ms;
}

static int machine_hear_question(struct reputation_machine *r, struct span *s, struct mk_apply *a,
                                 const struct span_datum *d)
{
    struct society_statement answer = {.pointer = d->commit->pointer};
    const struct society_question *q;
    int rv = society_questions_hear(&r->questions, &q, s, a, d);

    if (rv != 0)
        return rv;
    machine_await(r, a, q);
    if (d->role != SPAN_JUDGE ||
        !society_questions_decided(&r->questions, &answer.outcome, s, &q->id))
        return MK_ENOTFOUND;
    answer.question = q->id;
    if (answer.outcome != SOCIETY_VOID) {
        r->progress.answers++;
        for (size_t i = 0; i < span_member_count(s); i++)
            if (society_question_asked(q, i) && span_member_at(s, i) != NULL)
                machine_score_voice(r, s, span_member_at(s, i), &answer);
    }
    society_questions_end(&r->questions, &answer.question);
    return MK_ENOTFOUND;
}

static void machine_hear_game(struct reputation_machine *r, struct span *s,
                              const struct span_datum *d)
{
    const struct voice_game *game =
        d->role == SPAN_JUDGE ? society_hear(&r->heard, VOICE_GAMES, d) : NULL;

    if (game == NULL || !reputation_present(r, s, &game->a) || !reputation_present(r, s, &game->b))
        return;
    reputation_sample(r, s, &game->a, game->a_bps, 1, &d->commit->pointer);
    reputation_sample(r, s, &game->b, SOCIETY_BPS - game->a_bps, 1, &d->commit->pointer);
    reputation_elo_play(&reputation_subject(r, &game->a)->elo,
                        &reputation_subject(r, &game->b)->elo, game->a_bps);
}

/* --- the frame's calls ------------------------------------------------------------------------ */

static int machine_key(struct mk_machine *m, struct span *s, struct mk_apply *a,
                       const struct span_datum *d, struct mk_buf *ret_key)
{
    struct reputation_machine *r = machine_of(m);
    bool new_signer = false;

    (void)ret_key;
    for (size_t i = 0; i < d->n_signers && d->role == SPAN_VOICE; i++)
        new_signer |= reputation_add_signer(r, &d->commit->pointer.member, &d->signers[i]);
    switch ((enum reputation_rule_number)r->content.rule) {
    case reputation_rule_Brier:
    case reputation_rule_Log:
        return machine_hear_question(r, s, a, d);
    case reputation_rule_Share:
    case reputation_rule_Trust:
        reputation_ratings_hear(r, s, d, new_signer);
        break;
    case reputation_rule_Elo:
        machine_hear_game(r, s, d);
        break;
    case reputation_rule_Served:
        return reputation_served_hear(r, s, d) ? MK_ENOTFOUND : MK_ELIMIT;
    case reputation_rule_Landed:
        reputation_landed_hear(r, s, d);
        break;
    }
    return MK_ENOTFOUND;
}

static void machine_seal(struct mk_machine *m, struct span *s, struct mk_apply *a,
                         struct span_case *c)
{
    if (c->key.n == 0)
        reputation_end_round(machine_of(m), s, a);
    else
        reputation_served_end(machine_of(m), s, c->key);
}

static int machine_command(struct mk_machine *m, struct span *s, struct mk_apply *a,
                           struct mk_bytes command)
{
    const struct reputation_command *c = mk_apply_command_until(
        a, &reputation_command_type,
        m->revision >= 2 ? reputation_command_Report : reputation_command_Staff, command);

    if (c == NULL)
        return MK_EREFUSED;
    return c->tag == reputation_command_Report
               ? reputation_served_report(machine_of(m), a, &c->u.report)
               : reputation_set_staff(machine_of(m), s, a, &c->u.staff.peers);
}

static uint64_t machine_waits_for(const struct mk_machine *m)
{
    return mk_min(machine_of(m)->progress.renew_ms, machine_of(m)->progress.closes_ms);
}

static void machine_advanced(struct mk_machine *m, struct span *s, struct mk_apply *a)
{
    struct reputation_machine *r = machine_of(m);

    if (mk_apply_time_ms(a) >= r->progress.renew_ms)
        reputation_issue_cards(r, s, a);
    if (mk_apply_time_ms(a) < r->progress.closes_ms)
        return;
    r->progress.closes_ms = UINT64_MAX;
    for (size_t i = 0; i < r->questions.open.n; i++)
        machine_await(r, a, coa_table_at(&r->questions.open, i));
}

static int machine_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    uint64_t last = mk_surface_index(s, REPUTATION_RANKS);
    struct mk_bytes item;

    (void)m;
    if (query.n > 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "a reputation answers only the empty query, with its ranks");
    if (last > 0 && mk_stream_get(s, REPUTATION_RANKS, last, &item) == 0)
        mk_buf_put(answer, item.p, item.n);
    else
        mk_encode(answer, &reputation_ranks_type, &(struct reputation_ranks){0});
    return 0;
}

static void machine_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                            struct mk_metrics *out)
{
    const struct reputation_machine *r = machine_of(m);
    size_t ranked = 0;

    (void)s;
    for (size_t i = 0; i < r->subjects.n; i++)
        ranked +=
            ((const struct reputation_subject *)coa_table_at(&r->subjects, i))->entry.rank > 0;
    mk_metric_put(out, &reputation_metrics[METRIC_RANKED], NULL, ranked);
    mk_metric_put(out, &reputation_metrics[METRIC_ANSWERS], NULL, r->progress.answers);
    if (r->scored_ms > 0)
        mk_metric_put(out, &reputation_metrics[METRIC_SCORED], NULL, r->scored_ms / 1e3);
}

/* The tables of the other rules are empty. */
static void machine_forget(struct mk_machine *m, size_t number, const struct mk_member_id *member)
{
    struct reputation_machine *r = machine_of(m);

    society_questions_forget(&r->questions, number, member);
    reputation_ratings_forget(r, member);
    reputation_forget_signers(r, member);
    coa_table_remove(&r->subjects, member);
    if (m->revision == 0) /* the frame's revision comes first, and snapshots lack the table yet */
        coa_table_clear(&r->former);
}

static void machine_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    const struct reputation_machine *r = machine_of(m);

    (void)s;
    mk_caps_put(io, society_rolling_cap("scores", r->subjects.n, REPUTATION_SUBJECTS_MAX));
    mk_caps_put(io, society_rolling_cap("keys", r->signers.n, SOCIETY_KEYS_MAX));
    mk_caps_put(io, society_rolling_cap("former_keys", r->former.n, REPUTATION_FORMER_MAX));
    if (r->questions.open.type != NULL)
        society_questions_caps(&r->questions, io);
    if (r->deals.type != NULL) {
        mk_caps_put(io, society_rolling_cap("rights_to_rate", r->deals.n, SOCIETY_KEYS_MAX));
        mk_caps_put(io, society_rolling_cap("waiting_statements", r->waiting.n, SOCIETY_KEYS_MAX));
    }
    if (r->slots.type != NULL) {
        mk_caps_put(io, society_rolling_cap("slots", r->slots.n, REPUTATION_SLOTS_MAX));
        mk_caps_put(io, society_rolling_cap("open_bids", r->bids.n, REPUTATION_SLOTS_MAX));
    }
    if (r->grants.type != NULL)
        mk_caps_put(io, society_rolling_cap("grants", r->grants.n, SOCIETY_KEYS_MAX));
}

static bool machine_has_usages(const struct mk_machine *m)
{
    return m->revision >= 2 && machine_of(m)->content.rule == reputation_rule_Served;
}

static void machine_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    if (machine_has_usages(m))
        coa_table_save(&machine_of(m)->usages, out);
    society_machine_snapshot(m, out);
}

static void machine_free(struct mk_machine *m)
{
    coa_table_clear(&machine_of(m)->usages);
    society_machine_free(m);
}

static int machine_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct reputation_machine *r = machine_of(m);
    struct mk_reader in = {snapshot.p, snapshot.n};
    int rv;

    coa_table_clear(&r->usages);
    if (machine_has_usages(m))
        coa_table_load(&r->usages, &in);
    if (in.failed)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: the grants' usage is damaged");
    rv = society_machine_restore(m, MK_BYTES(in.p, in.n), reterr);
    if (rv == 0 && (r->subjects.n > REPUTATION_SUBJECTS_MAX || r->staff.n > REPUTATION_STAFF_MAX))
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: it has too many members or staff");
    return rv;
}

/* --- opening ---------------------------------------------------------------------------------- */

static void machine_follow(struct reputation_machine *r, enum voice_stream of_voices,
                           enum voice_stream of_judges)
{
    r->rules.cited[SPAN_VOICE][0] = (struct mk_evidence_surface){&voice_surfaces[of_voices], "seq"};
    r->rules.cited[SPAN_JUDGE][0] = (struct mk_evidence_surface){&voice_surfaces[of_judges], "seq"};
}

static void machine_init_rule(struct reputation_machine *r)
{
    switch ((enum reputation_rule_number)r->content.rule) {
    case reputation_rule_Brier:
    case reputation_rule_Log:
        machine_follow(r, VOICE_FORECASTS, VOICE_QUESTIONS);
        society_questions_init(&r->base, &r->questions);
        break;
    case reputation_rule_Share:
    case reputation_rule_Trust:
        reputation_ratings_init(r);
        break;
    case reputation_rule_Elo:
        machine_follow(r, VOICE_ACTS, VOICE_GAMES); /* acts only show which keys are a player's */
        break;
    case reputation_rule_Served:
        reputation_served_init(r);
        break;
    case reputation_rule_Landed:
        reputation_landed_init(r);
        break;
    }
}

int reputation_machine_open(struct mk_machine **ret, const struct coa_start *s,
                            struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {.name = "reputation",
                                              .version = 1,
                                              .surfaces = reputation_surfaces,
                                              .n_surfaces = REPUTATION_SURFACES,
                                              .query = machine_query,
                                              .snapshot = machine_snapshot,
                                              .restore = machine_restore,
                                              .waits_for = machine_waits_for,
                                              .free = machine_free,
                                              .revision = 2,
                                              .baseline = 2,
                                              .caps = machine_caps};
    const struct reputation *c = s->content;
    struct reputation_machine *r = mk_alloc(sizeof *r);

    r->base = (struct society_machine){{&ops}, &reputation_progress_type, &r->progress};
    mk_datum_copy(&r->content, &reputation_type, c, &r->base.arena);
    r->rules = (struct span_rules){.key = machine_key,
                                   .seal = machine_seal,
                                   .command = machine_command,
                                   .metrics = machine_metrics,
                                   .advanced = machine_advanced,
                                   .forget_member = machine_forget};
    r->progress.renew_ms = r->progress.closes_ms = UINT64_MAX;
    society_machine_table(&r->base, &r->subjects, &reputation_subject_type,
                          sizeof(struct mk_member_id));
    society_machine_table(&r->base, &r->signers, &reputation_signer_type,
                          COA_KEY_SIZE(reputation_signer, key));
    society_machine_table(&r->base, &r->staff, &mk_peer_type, sizeof(struct mk_peer));
    society_machine_heard(&r->base, &r->heard);
    machine_init_rule(r);
    society_machine_since(&r->base, 1, NULL, NULL);
    society_machine_table(&r->base, &r->former, &reputation_former_type, sizeof(struct mk_peer));
    return society_observe(ret, &r->base, &r->rules, &c->frame, reterr);
}
