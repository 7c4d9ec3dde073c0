/* behaviour.c - the table of each release's behaviours (behaviour.h). */
#include "gateway/directory/behaviour.h"

static const struct door_call_rules behaviour_calls = {0};
static const struct door_call_rules behaviour_calls_0_2 = {
    .stored_flag = true,
    .shares_once_keys = true,
    .omits_news = true,
    .shows_ids = true,
    .recalls_all_traces = true,
    .retries_by_traces = true,
    .finishes_plainly = true,
    .keeps_empty_result = true,
    .ties_claims = true,
    .refuses_own_task = true,
    .chooses_task_locally = true,
};

const struct door_rules door_rules_default = {
    .name = "0.3", .calls = &behaviour_calls, .shell_calls = &behaviour_calls};
/* Its clients may be of either release, so what 0.3.0 added stays. */
const struct door_rules door_rules_0_2_inferred = {
    .name = "0.2",
    .calls = &behaviour_calls_0_2,
    .shell_calls = &behaviour_calls,
    .lists_titles = true,
};
/* The mandate asks for it. */
const struct door_rules door_rules_0_2 = {
    .name = "0.2",
    .calls = &behaviour_calls_0_2,
    .shell_calls = &behaviour_calls_0_2,
    .lists_titles = true,
    .lists_first_schemas = true,
};

const struct door_worker_rules door_workers_mixed = {
    .name = "mixed", .separates_worktrees = true, .shares_work = true, .ends_untimed_holds = true};
const struct door_worker_rules door_workers_0_3 = {.name = "0.3"};
/* Release 0.4.0 treats each worktree like a named worker. */
const struct door_worker_rules door_workers_named = {
    .name = "0.4",
    .separates_worktrees = true,
    .keeps_unlabelled_claims = true,
    .ends_untimed_holds = true,
    .ends_all_holds = true,
};

const struct door_call_rules *door_call_rules_stored(bool flag)
{
    return flag ? &behaviour_calls_0_2 : &behaviour_calls;
}
