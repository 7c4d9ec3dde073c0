/* service.c - the watchdog's rules for the frame: one case is always open, the window (watchdog.h).
 */
#include "watchdog/watchdog.h"

#include "span/observer.h"

MK_STRUCT_DEFINE(watchdog, "Watchdog", WATCHDOG_TABLE)
MK_ENUM_DEFINE(watchdog_verdict, "WatchdogVerdict", WATCHDOG_VERDICT_TABLE)
MK_STRUCT_DEFINE(watchdog_report, "Report", WATCHDOG_REPORT_TABLE)

#define ACTIVITY_TABLE(F, S)                   \
    F(S, mk_member_id, member)                 \
    F(S, mk_u32, commits) /* in this window */ \
    F(S, mk_opt_evidence_pointer, latest)
MK_STRUCT_DECLARE(watchdog_activity, ACTIVITY_TABLE)
MK_STRUCT_DEFINE(watchdog_activity, "WatchdogActivity", ACTIVITY_TABLE)

#define READER_TABLE(F, S)              \
    F(S, mk_member_id, cited)           \
    F(S, mk_peer, by) /* an operator */ \
    F(S, mk_u64, cites)
MK_STRUCT_DECLARE(watchdog_reader, READER_TABLE)
MK_STRUCT_DEFINE(watchdog_reader, "WatchdogReader", READER_TABLE)

const struct mk_surface_spec watchdog_surfaces[WATCHDOG_SURFACES] = {
    {MK_SURFACE_STREAM, "reports", NULL, &watchdog_report_type},
};

static const struct mk_metric metrics[] = {
    {"watchdog_verdicts_total", "verdict", "Reports that this process has applied.", true},
    SPAN_METRICS,
    {0},
};

struct watchdog_machine {
    struct society_machine base;
    enum voice_stream stream;
    uint64_t window;
    uint32_t least_cites, least_readers;
    struct span_rules rules;
    struct coa_table heard, activity, readers;
    uint64_t verdicts[watchdog_verdict_Forked + 1]; /* for metrics alone */
};

enum watchdog_verdict_tag watchdog_judge(const struct watchdog_report *r, uint32_t cites,
                                         uint32_t readers)
{
    if (r->commits == 0)
        return watchdog_verdict_Silent;
    if (r->cites >= cites && r->readers >= readers)
        return watchdog_verdict_Active;
    return r->cites >= cites || r->readers >= readers ? watchdog_verdict_AtRisk
                                                      : watchdog_verdict_Abandoned;
}

static void watchdog_begin(struct mk_machine *m, struct span *s)
{
    span_open(s, MK_BYTES("w", 1),
              mk_add_sat(span_now(s), SOCIETY_OF(m, watchdog_machine)->window));
}

static void watchdog_count(struct watchdog_machine *w, const struct span *s,
                           const struct span_datum *d, struct voice_cites cites)
{
    struct watchdog_activity *own =
        coa_table_ensure(&w->activity, &(struct watchdog_activity){d->commit->pointer.member});

    own->commits++;
    own->latest = (struct mk_opt_evidence_pointer){true, d->commit->pointer};
    for (size_t i = 0; i < cites.n; i++) {
        const struct span_member *cited = span_member_find(s, &cites.v[i].member);
        struct watchdog_reader *reader;

        if (cited == NULL || mk_peer_eq(d->operator_, &cited->operator))
            continue;
        reader = coa_table_ensure(&w->readers,
                                  &(struct watchdog_reader){cites.v[i].member, *d->operator_});
        reader->cites++;
    }
}

static int watchdog_key(struct mk_machine *m, struct span *s, struct mk_apply *a,
                        const struct span_datum *d, struct mk_buf *ret_key)
{
    struct watchdog_machine *w = SOCIETY_OF(m, watchdog_machine);

    (void)a;
    (void)ret_key;
    if (society_hear(&w->heard, w->stream, d) != NULL)
        watchdog_count(w, s, d, voice_cites_of(d->commit->spec->value, d->value));
    return MK_ENOTFOUND;
}

static void watchdog_fill(struct watchdog_machine *w, struct watchdog_report *io)
{
    const struct watchdog_activity *own =
        coa_table_ensure(&w->activity, &(struct watchdog_activity){io->member});
    struct coa_range readers = coa_table_range(&w->readers, &io->member, sizeof io->member);
    uint64_t cites = 0;

    for (size_t i = readers.first; i < readers.end; i++)
        cites += ((const struct watchdog_reader *)coa_table_at(&w->readers, i))->cites;
    io->commits = own->commits;
    io->latest = own->latest;
    io->cites = cites < UINT32_MAX ? (uint32_t)cites : UINT32_MAX;
    io->readers = (uint32_t)(readers.end - readers.first);
}

static void watchdog_seal(struct mk_machine *m, struct span *s, struct mk_apply *a,
                          struct span_case *c)
{
    struct watchdog_machine *w = SOCIETY_OF(m, watchdog_machine);
    struct span_voice voice;

    for (size_t at = 0; span_next_voice(s, &at, &voice);) {
        struct watchdog_report r = {.member = voice.member, .from = c->opened, .to = span_now(s)};

        watchdog_fill(w, &r);
        r.verdict.tag = voice.forked ? watchdog_verdict_Forked
                                     : watchdog_judge(&r, w->least_cites, w->least_readers);
        w->verdicts[r.verdict.tag]++;
        society_publish(a, WATCHDOG_REPORTS, &r);
    }
    for (size_t i = 0; i < w->activity.n; i++)
        ((struct watchdog_activity *)coa_table_at(&w->activity, i))->commits = 0;
    coa_table_clear(&w->readers);
    watchdog_begin(m, s);
}

static void watchdog_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                             struct mk_metrics *out)
{
    static const char *const names[] = {"active", "at_risk", "abandoned", "silent", "forked"};

    (void)s;
    for (size_t i = 0; i < MK_COUNT(names); i++)
        mk_metric_put(out, &metrics[0], &names[i], SOCIETY_OF(m, watchdog_machine)->verdicts[i]);
}

static void watchdog_forget(struct mk_machine *m, size_t number, const struct mk_member_id *member)
{
    struct watchdog_machine *w = SOCIETY_OF(m, watchdog_machine);

    (void)number;
    society_forget(&w->activity, member);
    society_forget(&w->readers, member);
}

static int watchdog_check(const void *content, struct mk_fault *reterr)
{
    enum voice_stream stream = voice_stream_of(((const struct watchdog *)content)->watch);

    if (stream != VOICE_ACTS && stream != VOICE_FORECASTS && stream != VOICE_OPINIONS)
        return mk_fault(
            reterr, MK_EMALFORMED,
            "watch: watch must name a stream whose items cite: acts, forecasts or opinions");
    return society_check_window(content, reterr);
}

static int watchdog_open(struct mk_machine **ret, const struct coa_start *start,
                         struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("watchdog", watchdog_surfaces),
                                              .query = society_query_length};
    const struct watchdog *c = start->content;
    struct watchdog_machine *w;

    if (watchdog_check(c, reterr) != 0)
        return MK_EMALFORMED;
    w = mk_alloc(sizeof *w);
    *w = (struct watchdog_machine){
        {{&ops}}, voice_stream_of(c->watch), c->frame.window, c->cites, c->readers};
    w->rules = (struct span_rules){.cited[SPAN_VOICE] = {{&voice_surfaces[w->stream], "seq"}},
                                   .key = watchdog_key,
                                   .seal = watchdog_seal,
                                   .started = watchdog_begin,
                                   .metrics = watchdog_metrics,
                                   .forget_member = watchdog_forget};
    society_machine_heard(&w->base, &w->heard);
    society_machine_table(&w->base, &w->activity, &watchdog_activity_type,
                          COA_KEY_SIZE(watchdog_activity, member));
    society_machine_table(&w->base, &w->readers, &watchdog_reader_type,
                          COA_KEY_SIZE(watchdog_reader, by));
    return society_observe(ret, &w->base, &w->rules, &c->frame, reterr);
}

const struct coa_service watchdog_service = {
    .type = "watchdog",
    .about =
        "Reports each window which participants are cited by others, and which have gone silent.",
    .content = SOCIETY_FORM(watchdog, watchdog_check, .frame = SOCIETY_FRAME(COA_HOUR_MS, 0),
                            .watch = {"acts", 4}, .cites = 3, .readers = 2),
    COA_SURFACES(watchdog_surfaces),
    .machine = watchdog_open,
    .metrics = metrics,
    SOCIETY_OBSERVER,
};
