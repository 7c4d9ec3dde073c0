/* repository.c - see repository.h. */
#include "gateway/directory/repository.h"

#include "gateway/data/git_urls.h"
#include "gateway/directory/checkout.h"
#include "gateway/directory/git.h"

#include <mosaik/loop.h>

#include <string.h>

#define REPOSITORY_DIGITS 8u
/* Bytes that leave room in a tag for "repo:", '@' and the digits. */
#define REPOSITORY_NAME_MAX 50u

static bool repository_is_hash(const char *text)
{
    return strspn(text, "0123456789abcdef") >= REPOSITORY_DIGITS;
}

static void repository_add_root(json_t *io, const char *hash)
{
    json_int_t root = 0;

    if (!repository_is_hash(hash) || json_array_size(io) == DOOR_REPOSITORY_ROOTS)
        return;
    for (size_t i = 0; i < REPOSITORY_DIGITS; i++)
        root = 16 * root + (hash[i] <= '9' ? hash[i] - '0' : hash[i] - 'a' + 10);
    for (size_t i = 0; i < json_array_size(io); i++) {
        if (json_integer_value(json_array_get(io, i)) == root)
            return;
    }
    json_array_append_new(io, json_integer(root));
}

/* In lower case, and cut between two characters. */
static const char *repository_name(struct mk_arena *a, struct mk_str text, size_t most)
{
    char *name = mk_arena_take(a, most + 1);
    size_t n = mk_min(text.n, most);

    while (!mk_utf8_valid(text.p, n))
        n--;
    for (size_t i = 0; i < n; i++)
        name[i] = (char)(text.p[i] >= 'A' && text.p[i] <= 'Z' ? text.p[i] - 'A' + 'a' : text.p[i]);
    name[n] = '\0';
    return name;
}

bool door_project_lacks_commit(struct mk_str project)
{
    project = mk_str_trim(project);
    return project.n > 0 && project.p[project.n - 1] == '@';
}

json_t *door_repository_of(struct mk_str project, const json_t *roots)
{
    struct mk_arena a = {0};
    const struct mk_str value = mk_arena_str(&a, mk_str_trim(project));
    const char *at = strrchr(value.p, '@'), *name, *tag = NULL;
    const bool chosen = at == NULL || (at[1] != '\0' && !repository_is_hash(at + 1));
    json_t *known = json_array(), *repository;

    name = chosen ? repository_name(&a, value, REPOSITORY_NAME_MAX + 1 + REPOSITORY_DIGITS)
                  : repository_name(&a, (struct mk_str){value.p, (size_t)(at - value.p)},
                                    REPOSITORY_NAME_MAX);
    if (!chosen)
        repository_add_root(known, at + 1);
    for (size_t i = 0; i < json_array_size(roots); i++)
        repository_add_root(known, web_str(json_array_get(roots, i)).p);
    if (!chosen && json_array_size(known) > 0)
        tag = mk_arena_printf(&a, "repo:%s@%08x", name,
                              (unsigned)json_integer_value(json_array_get(known, 0)));
    else if (value.n > 0)
        tag = mk_arena_printf(&a, "repo:%s", name);
    repository =
        json_pack("{s:s*,s:s*,s:O*}", "tag", tag, "name", chosen && value.n > 0 ? name : NULL,
                  "roots", json_array_size(known) > 0 ? known : NULL);
    json_decref(known);
    mk_arena_done(&a);
    return repository;
}

/* --- for commands ----------------------------------------------------------------------------- */

static bool repository_has_ended(void *g)
{
    return !((const struct door_git *)g)->running;
}

/* Given. */
static json_t *repository_ask(struct mk_env *loop, enum door_git_question question,
                              const char *root)
{
    struct door_git git = {0};
    json_t *facts;

    door_git_ask(&git, loop, question, root, NULL);
    mk_loop_run_until(loop, repository_has_ended, &git, UINT32_MAX);
    facts = json_incref(git.facts);
    door_git_close(&git);
    return facts;
}

/* Clones agree on the remote's name more often than on their folders'. */
static const char *repository_propose(struct mk_env *loop, const struct door_checkout *c,
                                      struct mk_str remote, struct mk_arena *a)
{
    json_t *history = repository_ask(loop, DOOR_GIT_HISTORY, c->root);
    struct mk_str name = door_remote_name(a, remote);
    const char *value;

    if (name.n == 0)
        name = door_remote_name(a, mk_str_of(c->common));
    value = mk_arena_printf(a, "%s@%.*s", repository_name(a, name, REPOSITORY_NAME_MAX),
                            (int)REPOSITORY_DIGITS, door_git_fact(history, "root").p);
    json_decref(history);
    return value;
}

int door_project_find(struct mk_env *loop, struct door_project *ret, const char *folder,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    struct door_checkout checkout;
    struct mk_str set;
    json_t *setting;

    if (!door_checkout_find(loop, &checkout, folder, a))
        return mk_fault(reterr, MK_EINVALID, "%s is in no git repository", folder);
    setting = repository_ask(loop, DOOR_GIT_SETTING, checkout.root);
    set = mk_arena_str(a, mk_str_trim(door_git_fact(setting, "project")));
    *ret = (struct door_project){
        checkout.root,
        set.n > 0 ? set.p
                  : repository_propose(loop, &checkout, door_git_fact(setting, "remote"), a),
        set.n > 0};
    json_decref(setting);
    return 0;
}

const char *door_project_tag(struct mk_env *loop, const char *folder, struct mk_arena *a)
{
    struct door_checkout checkout;
    json_t *setting, *history = NULL, *repository;
    const char *tag;

    if (!door_checkout_find(loop, &checkout, folder, a))
        return NULL;
    setting = repository_ask(loop, DOOR_GIT_SETTING, checkout.root);
    if (door_project_lacks_commit(door_git_fact(setting, "project")))
        history = repository_ask(loop, DOOR_GIT_HISTORY, checkout.root);
    repository =
        door_repository_of(door_git_fact(setting, "project"), json_object_get(history, "root"));
    tag = web_has(repository, "tag") ? mk_arena_str(a, web_get_str(repository, "tag")).p : NULL;
    json_decref(repository);
    json_decref(history);
    json_decref(setting);
    return tag;
}
