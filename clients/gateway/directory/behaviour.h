/* behaviour.h - what the gateway does where releases disagree (docs/reference/compatibility.md).
 *
 * served.c chooses the rules when the mandate is read. Other code asks for a behaviour by its name,
 * and compares no releases. */
#ifndef DOOR_DIRECTORY_BEHAVIOUR_H
#define DOOR_DIRECTORY_BEHAVIOUR_H

#include <stdbool.h>

/** A call keeps the rules with which it began. */
struct door_call_rules {
    bool stored_flag; /* stands for these rules in stored calls and in the keys of kept answers */
    bool shares_once_keys;   /* all callers have the same idempotency keys */
    bool omits_news;         /* a result does not count the news */
    bool shows_ids;          /* `read` leaves ids and pointers as they are */
    bool recalls_all_traces; /* however many bytes that fetches */
    bool retries_by_traces;  /* a queued change is found in the traces, not by its nonce */
    bool finishes_plainly;   /* Conclude is sent only if the arguments need it */
    bool keeps_empty_result; /* of `finish_task` without an outcome */
    bool ties_claims;        /* a claim is renewed while its client is connected, and not watched */
    bool refuses_own_task;   /* taking it again does not extend the claim */
    bool chooses_task_locally; /* `take_task` does not let the board choose */
};

struct door_rules {
    const char *name; /* as the status shows it */
    const struct door_call_rules *calls, *shell_calls;
    bool lists_titles;        /* and all annotations of each tool */
    bool lists_first_schemas; /* those of `tools` in tools.json, and none with anyOf */
};

/** How callers are treated that name no worker. */
struct door_worker_rules {
    const char *name;         /* as the status shows it */
    bool separates_worktrees; /* each is a worker; otherwise all are one */
    bool shares_work;         /* the exceptions of calls/scope.h apply, and clones share the news */
    bool keeps_unlabelled_claims; /* a claim is extended even if its caller is no worker */
    bool ends_untimed_holds;      /* a reservation without a stated time ends with its task */
    bool ends_all_holds;          /* so does one with a stated time */
};

extern const struct door_rules door_rules_default, door_rules_0_2_inferred, door_rules_0_2;
extern const struct door_worker_rules door_workers_mixed, door_workers_0_3, door_workers_named;

/** The rules that have this `stored_flag`; static. */
const struct door_call_rules *door_call_rules_stored(bool flag);

#endif
