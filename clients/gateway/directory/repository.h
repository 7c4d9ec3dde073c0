/* repository.h - what identifies a git repository (docs/how-to/git.md).
 *
 * `git config coalition.project` opts a repository in. Its value is NAME@HEX, where HEX begins the
 * first commit's hash and is left out until that is known. Any other value is a name that the team
 * chose. */
#ifndef DOOR_DIRECTORY_REPOSITORY_H
#define DOOR_DIRECTORY_REPOSITORY_H

#include "gateway/data/text.h"

#define DOOR_REPOSITORY_ROOTS 4u

/** {tag?, name?, roots?: [number]}; given. `tag` is there if `project` opts the repository in, and
 * `name` if the team chose one. roots are the hashes of the first commits, and may be NULL. */
json_t *door_repository_of(struct mk_str project, const json_t *roots);
/** Is this value of coalition.project waiting for the first commit? */
bool door_project_lacks_commit(struct mk_str project);

/* These two run the loop until git has answered, so they are for commands. Results are lent from
 * a. */

struct door_project {
    const char *root;  /* of the checkout whose setting counts: for a submodule, its superproject */
    const char *value; /* of coalition.project */
    bool is_set;       /* false: the value is a proposal */
};
/** MK_EINVALID: the folder is in no repository. */
int door_project_find(struct mk_env *loop, struct door_project *ret, const char *folder,
                      struct mk_arena *a, struct mk_fault *reterr);
/** The tag of the tasks that are posted from that folder. NULL: it is not opted in. */
const char *door_project_tag(struct mk_env *loop, const char *folder, struct mk_arena *a);

#endif
