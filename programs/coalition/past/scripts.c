/* scripts.c - a node's copy of a Python organism may import the package as `mosaik`, which releases
 * up to 0.7.0 allowed. The node needs that copy to replay its log, and its digest covers the text,
 * so it is run through python/coalition/past/mosaik.py instead of being edited. */
#include "past.h"
#include "gateway/data/folder.h"
#include "program.h"
#include "project.h"
#include "self.h"
#include "target.h"

#include <internal/cleanup.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* A mention that is no import costs only a slower start. */
static bool scripts_mention_name(const char *path)
{
    MK_AUTO_ARENA(a);
    struct mk_bytes text;
    struct stat st;
    json_t *below;
    bool found = false;

    if (lstat(path, &st) != 0)
        return false;
    if (!S_ISDIR(st.st_mode))
        return project_is_script(path) && load_kept(&a, path, &text, NULL) == 0 &&
               strstr(mk_arena_str(&a, mk_bytes_str(text)).p, "mosaik") != NULL;
    below = door_folder_list(path);
    for (size_t i = 0; !found && i < json_array_size(below); i++)
        found = scripts_mention_name(json_string_value(json_array_get(below, i)));
    json_decref(below);
    return found;
}

const char *const *past_script_words(struct mk_arena *a, const char *config,
                                     const char *const *scripts)
{
    char node[PATH_MAX], script[PATH_MAX];

    if (realpath(target_directory(config), node) == NULL)
        return scripts;
    for (const char *const *word = scripts; *word != NULL; word++) {
        if (!project_is_script(*word) || realpath(*word, script) == NULL)
            continue;
        /* A copy has a folder to itself, with the modules that it imports. */
        if (mk_str_starts(mk_str_of(script), mk_arena_printf(a, "%s/", node)) &&
            strchr(script + strlen(node) + 1, '/') != NULL)
            *strrchr(script, '/') = '\0';
        if (scripts_mention_name(script))
            return words_join(a, (const char *const[]){"-P", "-m", "coalition.past", NULL},
                              scripts);
    }
    return scripts;
}
