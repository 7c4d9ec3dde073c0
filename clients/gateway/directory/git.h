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
    /* `project`, which comes first and may be empty; `remote`; and, unless the history is empty or
     * cut off, `tip` with each `root`. In place of the roots comes `same`, if those of the commit
     * `known` still hold. */
    DOOR_GIT_IDENTITY,
    /* `branch`, `commit`, `remote`, and `pushed` and `uncommitted`, which are "yes" or "no". */
    DOOR_GIT_STATE,
};

/** All zero but for `changed` at first. It stays in place until door_git_close(). */
struct door_git {
    void (*changed)(struct door_git *g); /* a fact has come, or git has ended; may be NULL */
    json_t *facts;
    bool running;
    struct mk_process process;
    struct mk_timer deadline;
};

/** Ends an earlier question and starts this one. known may be NULL. A failure leaves facts out. */
void door_git_ask(struct door_git *g, struct mk_env *loop, enum door_git_question question,
                  const char *folder, const char *known);
/** Ends git if it runs, and frees the facts. No callback follows. */
void door_git_close(struct door_git *g);
/** The first text of that key, or ""; lent. */
struct mk_str door_git_fact(const json_t *facts, const char *key);

#endif
