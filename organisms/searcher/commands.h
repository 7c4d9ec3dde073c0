/* commands.h - the `coalition searcher` commands. Each int is an exit status (coalition/tool.h). */
#ifndef ORGANISMS_SEARCHER_COMMANDS_H
#define ORGANISMS_SEARCHER_COMMANDS_H

#include "evm/rpc.h"
#include "searcher/home.h"
#include "evm/txmgr.h"

int searcher_command_new(struct coa_tool *t);
int searcher_command_candidate(struct coa_tool *t);
int searcher_command_run(struct coa_tool *t);
int searcher_command_practice(struct coa_tool *t);
int searcher_command_show(struct coa_tool *t);
int searcher_command_promote(struct coa_tool *t);
int searcher_command_withdraw(struct coa_tool *t);
int searcher_command_fill(struct coa_tool *t);
int searcher_command_decide(struct coa_tool *t);
int searcher_command_backtest(struct coa_tool *t);
int searcher_command_judge(struct coa_tool *t);
int searcher_command_forecast(struct coa_tool *t);

/** Reads the word FILE, a lattice file. */
int searcher_tool_lattice(struct coa_tool *t, const struct coa_lattice_file **ret);
/** Reads --share, if it is given. */
int searcher_tool_share(struct coa_tool *t, uint16_t *io_bps);
/** An amount in coins, with its sign; lent from t. */
const char *searcher_tool_coins(struct coa_tool *t, mk_i128_d wei);
/** Reads the files of the word NODE, and runs a command on them. */
int searcher_tool_at_home(struct coa_tool *t,
                          int (*run)(struct coa_tool *t, struct searcher_home *h));
/** Reads the key of --operator, or else the one that the bot's files have. */
int searcher_tool_operator(struct coa_tool *t, struct mk_key *ret, const struct searcher_home *h);
int searcher_tool_summary(struct coa_tool *t, struct mk_bond *bond, struct searcher_summary *ret);
/** Is the node of that chain, and can it simulate if this kind of bot needs that? */
[[nodiscard]] int searcher_tool_check_node(struct coa_tool *t, const char *url,
                                           const struct searcher_content *c);
/** Sends data, which is freed, from an account file, and waits for its block. sender has its
 * `tool` set; the caller ends it. */
int searcher_tool_send(struct evm_txmgr *sender, struct evm_send_options o, const char *account,
                       struct mk_buf *data);

/* --- folder.c: the files of a committee of one ------------------------------------------------ */

struct searcher_folder {
    struct coa_tool *tool;
    struct coa_disk_writer out;
    const char *listen; /* "host:port" */
    struct mk_fault fault;
    struct mk_opt_peer node; /* the key of a node that exists; else one is drawn */
    enum coa_public open;    /* unstated: it can be founded only on loopback */
};
/** Takes the address from --listen, or draws one on loopback. */
void searcher_folder_open(struct searcher_folder *ret, struct coa_tool *t, const char *dir);
const char *searcher_folder_path(const struct searcher_folder *f, const char *name);
bool searcher_folder_has(const struct searcher_folder *f, const char *name);
/** Draws a key, and saves it. */
void searcher_folder_key(struct searcher_folder *f, struct mk_key *ret, const char *name);
/** Saves node.key, STEM.toml and STEM.deployment. */
void searcher_folder_organism(struct searcher_folder *f, const char *stem, const char *name,
                              const struct coa_service *service, const void *content,
                              const struct mk_key *operator_);

#endif /* ORGANISMS_SEARCHER_COMMANDS_H */
