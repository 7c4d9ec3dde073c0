/* checkout.h - finds the git worktree around a folder, without running git. */
#ifndef DOOR_DIRECTORY_CHECKOUT_H
#define DOOR_DIRECTORY_CHECKOUT_H

#include "gateway/data/text.h"

/** A submodule is part of the worktree around it. All paths but `prefix` are absolute. */
struct door_checkout {
    const char *root;
    const char *git;    /* its own git directory, which `git worktree move` leaves in place */
    const char *common; /* the one that all worktrees of the repository share */
    const char *prefix; /* the folder's submodule, as in "vendor/lib/"; else "" */
};

/** folder may be NULL. *ret is lent from a. False: the folder is missing, or outside git. */
bool door_checkout_find(struct mk_env *loop, struct door_checkout *ret, const char *folder,
                        struct mk_arena *a);

#endif
