/* types.c - the descriptors of searcher.h and policy.h. */
#include "searcher/policy.h"

MK_ENUM_DEFINE(searcher_kind, "SearcherKind", SEARCHER_KIND_TABLE)
MK_STRUCT_DEFINE(searcher_model, "SearcherModel", SEARCHER_MODEL_TABLE)
MK_ENUM_DEFINE(searcher_successor, "SearcherSuccessor", SEARCHER_SUCCESSOR_TABLE)
MK_STRUCT_DEFINE(searcher_content, "SearcherContent", SEARCHER_CONTENT_TABLE)
MK_STRUCT_DEFINE(searcher_observation, "Observation", SEARCHER_OBSERVATION_TABLE)
MK_STRUCT_DEFINE(searcher_intent, "SealedSubmissionIntent", SEARCHER_INTENT_TABLE)
MK_ENUM_DEFINE(searcher_result, "SearcherResult", SEARCHER_RESULT_TABLE)
MK_STRUCT_DEFINE(searcher_report, "OutcomeReport", SEARCHER_REPORT_TABLE)
MK_SEQ_DEFINE(searcher_reports, searcher_report, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(searcher_budget, "Budget", SEARCHER_BUDGET_TABLE)
MK_STRUCT_DEFINE(searcher_experiment, "ExperimentReport", SEARCHER_EXPERIMENT_TABLE)
MK_STRUCT_DEFINE(searcher_quote, "Quote", SEARCHER_QUOTE_TABLE)
MK_STRUCT_DEFINE(searcher_fill, "FillReport", SEARCHER_FILL_TABLE)
MK_STRUCT_DEFINE(searcher_spend, "SearcherSpend", SEARCHER_SPEND_TABLE)
MK_STRUCT_DEFINE(searcher_filled, "SearcherFilled", SEARCHER_FILLED_TABLE)
MK_ENUM_DEFINE(searcher_command, "SearcherCommand", SEARCHER_COMMAND_TABLE)
MK_STRUCT_DEFINE(searcher_summary, "SearcherSummary", SEARCHER_SUMMARY_TABLE)
MK_STRUCT_DEFINE(searcher_terms, "SearcherTerms", SEARCHER_TERMS_TABLE)
MK_STRUCT_DEFINE(searcher_desk, "SearcherDesk", SEARCHER_DESK_TABLE)
MK_OPTION_DEFINE(searcher_opt_desk, searcher_desk)

const struct mk_surface_spec searcher_surfaces[SEARCHER_SURFACES] = {
    {MK_SURFACE_STREAM, "observations", NULL, &searcher_observation_type},
    {MK_SURFACE_STREAM, "intents", NULL, &searcher_intent_type},
    {MK_SURFACE_MAP, "outcomes", &society_at_type, &searcher_report_type},
    {MK_SURFACE_CELL, "budget", NULL, &searcher_budget_type},
    {MK_SURFACE_STREAM, "experiments", NULL, &searcher_experiment_type},
    {MK_SURFACE_STREAM, "quotes", NULL, &searcher_quote_type},
    {MK_SURFACE_MAP, "fills", &mk_id_type, &searcher_fill_type},
};
const struct mk_evidence_surface searcher_evidence = {&searcher_surfaces[SEARCHER_OBSERVATIONS],
                                                      "slot"};

struct mk_id searcher_fill_key(const struct searcher_filled *f)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, f->fill.tx.b, sizeof f->fill.tx.b);
    mk_hasher_put_u64le(&h, f->log);
    return mk_hasher_end(&h);
}
