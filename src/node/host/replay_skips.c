/* replay_skips.c - see replay_skips.h. */
#include "node/host/replay_skips.h"

#include "consensus/consensus.h"
#include "group/core/core.h"
#include "group/core/skip_record.h"

#include <stdio.h>

static int replay_skips_collect(void *arg, const struct mk_store_entry *e)
{
    struct mk_replay_skips *k = arg;
    struct mk_arena none = {0};
    struct mk_skip_ballot b;

    if (e->type != MK_ENTRY_COMMAND || !mk_state_foresees(e->bytes))
        return 0;
    mk_buf_put_u64le(&k->ballots, e->index);
    mk_buf_put_u64le(&k->ballots, e->bytes.n);
    mk_buf_put(&k->ballots, e->bytes.p, e->bytes.n);
    /* A skip would change how the runs after it end. */
    if (e->index > k->completed && e->bytes.p[1] == mk_logged_Ballot &&
        mk_decode(&b, &mk_skip_ballot_type, MK_BYTES(e->bytes.p + 2, e->bytes.n - 2), &none,
                  NULL) == 0)
        k->certain = mk_min(k->certain, mk_sub_sat(b.place.index, 1));
    return 0;
}

/* A run that the member is trying again has not finished either. */
static void replay_skips_recall(const struct mk_replay_skips *k, struct mk_state *s,
                                const struct mk_stored_run *x)
{
    struct mk_run_note note = {{x->index, x->skips, x->number, x->attempt, x->log},
                               x->index > (x->abandoned ? k->certain : k->completed),
                               (enum mk_run_cause)x->cause,
                               x->limit_ms};

    (void)snprintf(note.why, sizeof note.why, "%.*s", (int)x->why.n, x->why.p);
    mk_state_add_note(s, &note);
}

void mk_replay_skips_open(struct mk_replay_skips *k, struct mk_store_group *log, struct mk_state *s,
                          uint64_t signed_index)
{
    struct mk_stored_doubts doubts;
    struct mk_arena arena = {0};

    if (!mk_state_skips_inputs(s))
        return;
    (void)mk_fact_get(log, &k->completed, FACT_COMPLETED, &mk_u64_type, &arena);
    k->completed = mk_max(k->completed, signed_index);
    k->certain = k->completed;
    mk_state_recall(s, k->completed, /* recorded= */ 0); /* so that every run has a limit */
    (void)mk_store_each_entry(log, replay_skips_collect, k);
    if (mk_fact_get(log, &doubts, FACT_DOUBTS, &mk_stored_doubts_type, &arena))
        for (size_t i = 0; i < doubts.runs.n; i++)
            replay_skips_recall(k, s, &doubts.runs.v[i]);
    mk_arena_done(&arena);
}

void mk_replay_skips_done(struct mk_replay_skips *k)
{
    mk_buf_done(&k->ballots);
    json_decref(k->skipped);
    json_decref(k->undecided);
}

void mk_replay_skips_begin(struct mk_replay_skips *k, struct mk_state *s)
{
    const struct mk_skips before = mk_state_skips(s);

    mk_state_forget_foreseen(s);
    k->shown = 0;
    if (k->undecided != NULL)
        return; /* this pass will end early, so the list of the last one is kept */
    json_decref(k->skipped);
    k->skipped = json_array();
    for (size_t i = 0; i < before.n; i++)
        json_array_append_new(k->skipped, mk_skipped_json(s, &before.v[i]));
}

void mk_replay_skips_foresee(struct mk_replay_skips *k, struct mk_state *s)
{
    while (k->shown < k->ballots.n) {
        struct mk_reader in = {k->ballots.p + k->shown, k->ballots.n - k->shown, false};
        const uint64_t index = mk_read_u64le(&in), n = mk_read_u64le(&in);

        if (!mk_state_foresee(s, index, mk_read_bytes(&in, n)))
            return;
        k->shown = k->ballots.n - in.n;
    }
}

void mk_replay_skips_applied(struct mk_replay_skips *k, const struct mk_state *s)
{
    const struct mk_skips all = mk_state_skips(s);

    if (k->undecided == NULL && all.n > 0 && all.v[all.n - 1].decided_at == mk_state_index(s))
        json_array_append_new(k->skipped, mk_skipped_json(s, &all.v[all.n - 1]));
}

int mk_replay_skips_give_up(struct mk_replay_skips *k, const struct mk_state *s,
                            const struct mk_run_place *p, struct mk_fault *reterr)
{
    struct mk_buf text = {0};

    json_decref(k->undecided);
    k->undecided = mk_undecided_json(s, p);
    if (p->index > k->certain)
        return 0;
    mk_run_text(&text, k->undecided);
    mk_fault(reterr, MK_ENOTSUP,
             "the member has completed a run that does not finish here; use the program that it "
             "ran: %s",
             mk_buf_text(&text));
    mk_buf_done(&text);
    return MK_ENOTSUP;
}

uint64_t mk_replay_skips_beyond(const struct mk_replay_skips *k, uint64_t last)
{
    for (size_t i = 0; i < json_array_size(k->skipped); i++) {
        const json_t *run = json_array_get(k->skipped, i);

        if ((uint64_t)json_integer_value(json_object_get(run, "decided_at")) > last)
            return (uint64_t)json_integer_value(json_object_get(run, "entry"));
    }
    return UINT64_MAX;
}
