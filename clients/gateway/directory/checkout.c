/* checkout.c - see checkout.h. */
#include "gateway/directory/checkout.h"

#include "gateway/data/folder.h"

#include <mosaik/files.h>

#include <limits.h>
#include <stdlib.h>
#include <string.h>

static const char *checkout_resolve(struct mk_arena *a, const char *path)
{
    const char *real = realpath(path, mk_arena_take(a, PATH_MAX));

    return real != NULL ? real : path;
}

/* The path that a file holds after `label`, or NULL. */
static const char *checkout_link(struct mk_env *loop, const char *file, const char *label,
                                 struct mk_arena *a)
{
    struct mk_buf text = {0};
    struct mk_str link;

    /* An unreadable file links nowhere. */
    (void)mk_files_read(loop, &text, file, 0, PATH_MAX, NULL);
    link = mk_arena_keep(a, &text);
    return link.n > 0 && mk_str_skip(&link, label) ? mk_files_beside(a, file, mk_str_trim(link))
                                                   : NULL;
}

bool door_checkout_find(struct mk_env *loop, struct door_checkout *ret, const char *folder,
                        struct mk_arena *a)
{
    char *root = folder != NULL ? realpath(folder, mk_arena_take(a, PATH_MAX)) : NULL;
    const char *submodule = NULL;

    for (char *slash; root != NULL && (slash = strrchr(root, '/')) != NULL; *slash = '\0') {
        const char *own = mk_arena_printf(a, "%s/.git", root);
        const char *linked = checkout_link(loop, own, "gitdir:", a), *git, *common;

        if (linked == NULL && !door_path_exists(mk_arena_printf(a, "%s/HEAD", own)))
            continue;
        git = checkout_resolve(a, linked != NULL ? linked : own);
        common = checkout_link(loop, mk_arena_printf(a, "%s/commondir", git), "", a);
        if (linked == NULL || common != NULL || strstr(linked, "/modules/") == NULL) {
            *ret = (struct door_checkout){root, git,
                                          common != NULL ? checkout_resolve(a, common) : git,
                                          submodule != NULL ? submodule + strlen(root) + 1 : ""};
            return true;
        }
        if (submodule == NULL)
            submodule = mk_arena_printf(a, "%s/", root);
    }
    return false;
}
