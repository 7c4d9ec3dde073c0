/* git.h - asks git about a checkout, in a child process.
 *
 * The gateway may run outside the sandbox that confines an agent to its checkout. So git is kept
 * from running any program that a repository's configuration names, and from the network.
 *
 * The answer is a set of facts: an object with a list of texts for each key. */
#ifndef DOOR_DIRECTORY_GIT_H
#define DOOR_DIRECTORY_GIT_H

#include "gateway/data/text.h"

#include <mosaik/process.h>
#include <mosaik/world.h>

enum door_git_question {
    /* `project`, from the repository's own configuration, and origin's URL as `remote`. */
    DOOR_GIT_SETTING,
    /* `tip` and each `root`, unless the history is empty or cut off. In place of the roots comes
     * `same`, if those of the commit in the argument still hold. */
    DOOR_GIT_HISTORY,
    /* `branch`, `commit`, `remote`, and `pushed` and `uncommitted`, which are "yes" or "no". The
     * argument is a folder for empty repositories, which the agent cannot write to. */
    DOOR_GIT_STATE,
    /* `hooks`, the folder of the hooks, which may be relative. */
    DOOR_GIT_HOOKS,
};

/** All zero but for `ended` at first. It stays in place until door_git_close(). */
struct door_git {
    void (*ended)(struct door_git *g); /* may be NULL */
    json_t *facts;
    bool running;
    struct mk_process process;
    struct mk_timer deadline;
};

/** Ends an earlier question, and asks this. argument may be NULL. A failure leaves facts out. */
void door_git_ask(struct door_git *g, struct mk_env *loop, enum door_git_question question,
                  const char *folder, const char *argument);
/** Ends git if it runs, and frees the facts. No callback follows. */
void door_git_close(struct door_git *g);
/** False: the gateway is part of a program that waits for its own children by SIGCHLD, whose
 * handler a question would replace. */
bool door_git_is_harmless(void);
/** The first text of that key, or ""; lent. */
struct mk_str door_git_fact(const json_t *facts, const char *key);

#endif
