/* commands.h - the gateway's commands. Those that take a coa_tool return an exit status. */
#ifndef DOOR_COMMANDS_COMMANDS_H
#define DOOR_COMMANDS_COMMANDS_H

#include "gateway/daemon/lifecycle.h"

#define DOOR_INVOKE_HELP                                                                       \
    "The value - is standard input, and --text-file PATH reads --text from a file (also for\n" \
    "--note and --result). Each tool also takes --json, --timeout S, --with FILE,\n"           \
    "--ticket FILE, --worker NAME, and --file COALITION where HOME has no coalition.toml."

int door_relay_stdio(struct coa_tool *t, const struct door_options *o);
/** options are those that door_http_open() reads; they end with NULL. */
int door_relay_http(struct coa_tool *t, const struct door_options *o, const char *const *options);
int door_daemon_run(struct coa_tool *t, const struct door_options *o);
int door_daemon_status(struct coa_tool *t);
[[nodiscard]] int door_check_commit(struct coa_tool *t, const struct door_options *o);
int door_invoke(struct coa_tool *t);
/** Calls attach with FILE, or fetch or detach with ID, and prints the id or the path alone. */
int door_invoke_artifact(struct coa_tool *t, const struct door_options *o, const char *tool);
/** A value for people: one line for each member, nested ones indented. With --json, as it is. */
void door_outline(struct coa_tool *t, json_t *value);

/** Ends the door that `agent run` keeps for a HOME, and waits until that is free. MK_ENOTFOUND:
 * none runs; MK_EREFUSED: it is part of a program; MK_EINVALID: it is no HOME; MK_ETIMEDOUT. */
int door_stop(struct mk_env *loop, const char *home, struct mk_fault *reterr);
/** The same, and no gateway starts until `state`, a descriptor of HOME/state, is closed. */
int door_stop_and_lock(struct coa_tool *t, const char *home, int state, struct mk_fault *reterr);
/** Like door_stop(), but only for a gateway that started on demand and has no client or duty.
 * Returns 0 also if it leaves the gateway running, or none runs. */
int door_stop_if_unused(struct mk_env *loop, const char *home, struct mk_fault *reterr);
/** `agent resync HOME`; returns an exit status. */
int door_resync(struct coa_tool *t);
/** The command `check trial` (trial.c); returns an exit status. */
[[nodiscard]] int door_check_trial(struct door *d, struct coa_tool *t);
/** `agent page`. It is a client of the gateway, so the page keeps its address when that is
 * replaced. tools/page_data.c supplies the data, and page/ has what runs in the browser. */
int door_page_serve(struct coa_tool *t, const struct door_options *o);

#endif
