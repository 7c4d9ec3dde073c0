/* society.h - what a node does beside its components when its folder is a society's. Every host
 * renews its tickets and files. The founder's also answers applications, writes the map `names`
 * and changes the rosters. The manual: docs/tutorials/team.md. */
#ifndef SOCIETY_SOCIETY_H
#define SOCIETY_SOCIETY_H

#include <mosaik/node.h>
#include <mosaik/registrar.h>

struct coa_command;
struct coa_tool;
struct society_node;

/** All of it is borrowed until the society closes. */
struct society_node_options {
    struct mk_env *loop;
    struct mk_node *node;
    const struct mk_key *key;
    struct mk_issuer_signer *signer; /* NULL: the node runs no issuer */
    const char *folder, *listen;
    void (*log)(void *arg, const struct mk_log_line *line);
    void *log_arg;
};
/** *ret is NULL where the folder is no society's. */
int society_node_open(struct society_node **ret, const struct society_node_options *o,
                      struct mk_fault *reterr);
/** Is it time for society_node_work()? s may be NULL here and below. */
bool society_node_is_due(const struct society_node *s);
/** Runs the loop while it waits, so it must not be called from a callback. Appends to news what the
 * person who started the node should read. */
void society_node_work(struct society_node *s, struct mk_buf *news);
/** Close it after the signer, and before the node. */
void society_node_close(struct society_node *s);

/** A node that is no host and serves read replicas of a society's organisms. o->folder has the
 * society's files; *ret is NULL if it has none. Close it before the node; NULL is fine. */
struct society_replica;
int society_replica_open(struct society_replica **ret, const struct society_node_options *o,
                         struct mk_fault *reterr);
void society_replica_close(struct society_replica *r);

/** A word as a shell takes it; lent from a. */
const char *society_quote(struct mk_arena *a, const char *word);
/** The absolute path of this program. If that is in a cache such as npx's, it makes a lasting copy
 * and returns its path. Lent from t's arena. */
const char *society_program(struct coa_tool *t);

/** Does a unit or a gateway start a society's host in dir, which may have been deleted? */
bool society_starts_by_itself(const char *dir);
/** The file of that unit, which may not exist; lent from a. */
const char *society_unit_path(struct mk_arena *a, const char *dir);

/** What the verbs of `coalition host` do in a society's directory. The first only checks that its
 * host can start in this process. */
extern const struct coa_command society_host_check, society_host_start, society_host_stop,
    society_host_remove;

#endif
