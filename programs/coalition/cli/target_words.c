/* target_words.c - see target_words.h. */
#include "target_words.h"
#include "gateway/directory/autostart.h"
#include "target.h"

#include <internal/folders.h>
#include <mosaik/text.h>

#include <string.h>

static struct usage_item *words_item(struct usage *u, const char *name)
{
    const int at = usage_find(u, name);

    return at >= 0 ? &u->v[at] : NULL;
}

static const char *words_given(struct usage *u, const char *name)
{
    const struct usage_item *item = words_item(u, name);

    return item != NULL && item->n_given > 0 ? item->given[0] : NULL;
}

static bool words_is_positional(const struct usage_item *item)
{
    return item->mark == 0 && !usage_is_option(item);
}

/** The list is separated by spaces. */
static bool words_among(struct mk_str word, const char *list)
{
    for (struct mk_str rest = mk_str_of(list); rest.p != NULL;) {
        if (mk_str_eq(mk_str_cut(&rest, ' '), word))
            return true;
    }
    return false;
}

static bool words_family_among(const struct coa_command *c, const char *list)
{
    return words_among((struct mk_str){c->name, strcspn(c->name, " ")}, list);
}

/* --- the default directory -------------------------------------------------------------------- */

/* A command that parses its own options may get some before HOME. */
static const char *words_first_argument(const char **words, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        if (words[i][0] != '-')
            return words[i];
        if (strcmp(words[i], "--") == 0)
            return i + 1 < n && target_has(words[i + 1], "agent.toml") ? words[i + 1] : NULL;
        i += strchr(words[i], '=') == NULL &&
             !words_among(mk_str_of(words[i]), "--json -j --help -h");
    }
    return NULL;
}

/* A mistyped directory must be an error, and never make the command act on the default one. */
static bool words_lack(const struct usage *u, const char *name, const char **words, unsigned n)
{
    const char *first = words_first_argument(words, n);
    const enum target_kind kind = first != NULL ? target_kind_of(first) : TARGET_FILE;
    unsigned least = 0, most = 0;

    if (u->n == 0 || !words_is_positional(&u->v[0]) || strcmp(u->v[0].name, name) != 0)
        return false;
    if (kind == TARGET_AGENT || (kind == TARGET_SOCIETY && strcmp(name, "DIR") == 0))
        return false;
    for (const struct usage_item *item = u->v; item < u->v + u->n; item++) {
        if (words_is_positional(item)) {
            least += item->depth == 0;
            most += item->repeats ? n + 1 : 1;
        }
    }
    return n < least || (n < most && (first == NULL || strchr(first, '/') == NULL));
}

/* `agent do` takes the word HOME, and with --help any word, in place of a directory. */
static bool words_need_no_agent(const char **words, unsigned n)
{
    for (unsigned i = 0; i < n && strcmp(words[i], "--") != 0; i++) {
        if (strcmp(words[i], "--help") == 0 || strcmp(words[i], "-h") == 0)
            return true;
    }
    return n > 0 && strcmp(words[0], "HOME") == 0;
}

static int words_match_after(struct usage *u, const char *directory, const char **words, unsigned n,
                             struct mk_fault *reterr)
{
    const char **all = mk_arena_take(u->arena, (n + 1) * sizeof *all);

    all[0] = directory;
    for (unsigned i = 0; i < n; i++)
        all[i + 1] = words[i];
    return usage_match(u, all, n + 1, reterr);
}

/* `mcp FILE` stays a guest that only reads, whatever the environment says. */
static void words_default_home(struct usage *u, unsigned n)
{
    struct usage_item *home = words_item(u, "--home");
    const char *folder = words_given(u, "--directory"), *agent;

    if (home == NULL || home->n_given > 0 ||
        (home->depth > 0 && (n > 0 || words_given(u, "--key") != NULL)))
        return;
    agent = target_default_agent(folder != NULL && path_exists(folder) ? folder : ".");
    if (agent != NULL)
        usage_give(u, home, agent);
}

int target_match(struct service_call *call, const char **words, unsigned n, struct mk_fault *reterr)
{
    struct usage *u = &call->usage;
    const char *directory = NULL;

    words_default_home(u, n);
    if (words_lack(u, "HOME", words, n)) {
        directory =
            words_need_no_agent(words, n) ? target_stated_agent() : target_default_agent(".");
        if (directory == NULL && n == 0 && u->v[0].depth == 0)
            return mk_fault(reterr, MK_EINVALID,
                            "name an agent directory as HOME, or set " TARGET_AGENT_VARIABLE);
    } else if (words_family_among(call->command, "society host") &&
               words_lack(u, "DIR", words, n)) {
        directory = target_default_society();
        call->society_is_implied = directory != NULL;
    }
    return directory != NULL ? words_match_after(u, directory, words, n, reterr)
                             : usage_match(u, words, n, reterr);
}

/* --- directories ------------------------------------------------------------------------------ */

/* A verb that is not listed counts as a write. */
static bool words_only_reads(const struct coa_command *c)
{
    const char *space = strrchr(c->name, ' ');

    return space != NULL &&
           words_among(mk_str_of(space + 1), "list get show tail watch status verify successor "
                                             "records ranks where prove keys explain search");
}

static bool words_names_coalition(const struct service_call *call, const struct usage_item *item,
                                  const char *name)
{
    if (strcmp(name, "COALITION") == 0)
        return true;
    if (item != call->usage.v || !words_is_positional(item))
        return false;
    if (strcmp(name, "ORGANISM") == 0)
        return strcmp(call->command->name, "lattice seat") != 0; /* there it is a name */
    return strcmp(name, "FILE") == 0 && strcmp(call->command->name, "searcher show") != 0 &&
           words_family_among(call->command,
                              "advise atlas broker chronicle lattice ledger searcher trust");
}

const struct usage_item *target_pinned_word(const struct usage *u)
{
    const int signer = usage_find(u, "--signer");

    if (signer >= 0)
        return &u->v[signer];
    if (u->n == 0 || !words_is_positional(u->v) || usage_find(u, "--home") >= 0)
        return NULL;
    return words_among(mk_str_of(u->v[0].name), "COALITION ORGANISM FILE OLD") ? u->v : NULL;
}

static int words_check_home(const char *path)
{
    const enum target_kind kind = target_kind_of(path);
    const char *agent = target_stated_agent();

    if (kind == TARGET_AGENT || target_has(path, "agent.toml"))
        return 0;
    if (agent != NULL && strcmp(agent, path) == 0)
        return complain(STATUS_USAGE,
                        TARGET_AGENT_VARIABLE " is %s, which is not an agent directory; set it to "
                                              "the full path that `coalition agent join` printed",
                        path);
    return kind == TARGET_FILE || kind == TARGET_UNKNOWN
               ? 0 /* the gateway explains these */
               : target_refuse(path, "an agent directory");
}

static int words_check_society(const struct coa_command *c, const char *path)
{
    const enum target_kind kind = target_kind_of(path);

    if (kind == TARGET_FILE || kind == TARGET_UNKNOWN || kind == TARGET_SOCIETY ||
        target_has(path, "membership.json") || !words_family_among(c, "society"))
        return 0;
    return target_refuse(path, "a society's directory");
}

static int words_resolve(const struct service_call *call, const struct usage_item *item,
                         const char **io_path)
{
    const char *name = item->value != NULL ? item->value : item->name, *path = *io_path;

    if (strcmp(item->name, "HOME") == 0 || strcmp(item->name, "--home") == 0)
        return words_check_home(path);
    if (strcmp(item->name, "DIR") == 0)
        return words_check_society(call->command, path);
    if (strcmp(item->name, "NODE") == 0 || strcmp(item->name, "--node") == 0) {
        *io_path = file_in_folder(path, "node.toml");
        return target_kind_of(*io_path) == TARGET_FILE ? 0 : target_refuse(path, "a node file");
    }
    if (strcmp(name, "SIGNER") == 0)
        *io_path = target_organism_file(path);
    if (strcmp(item->name, "--with") == 0 && target_kind_of(path) == TARGET_NODE)
        *io_path = target_file(path);
    if (!words_names_coalition(call, item, name))
        return 0;
    *io_path = target_openable(path);
    return target_need_file(path);
}

/* `mcp alice` means `mcp --home alice`. A society admits no guest without a key. */
static int words_move_to_home(struct usage *u)
{
    const char *path = words_given(u, "COALITION");
    struct usage_item *home = words_item(u, "--home");

    if (path == NULL || home == NULL || home->n_given > 0 || words_given(u, "--key") != NULL)
        return 0;
    if (target_kind_of(path) == TARGET_AGENT) {
        usage_give(u, home, path);
        words_item(u, "COALITION")->n_given = 0;
        return target_need_file(path);
    }
    return target_kind_of(path) == TARGET_SOCIETY ? target_refuse(path, "an agent directory") : 0;
}

static void words_lend_credentials(struct service_call *call)
{
    struct usage *u = &call->usage;
    struct usage_item *key = words_item(u, "--key");

    if (call->command->offline || key == NULL || !words_is_positional(&u->v[0]) ||
        u->v[0].n_given == 0)
        return;
    call->reach.key = words_given(u, "--key");
    target_lend_credentials(&call->reach, u->v[0].given[0], words_only_reads(call->command));
    if (key->n_given == 0 && call->reach.key != NULL)
        usage_give(u, key, call->reach.key);
}

/* After a reboot, only a gateway would otherwise start the checkout's host. */
static void words_resume_host(struct service_call *call)
{
    if (call->society_is_implied)
        door_autostart_resume_host(mk_files_env(), words_given(&call->usage, "DIR"));
}

int target_resolve(struct service_call *call)
{
    struct usage *u = &call->usage;
    int status = words_move_to_home(u);

    words_resume_host(call);
    words_lend_credentials(call);
    for (struct usage_item *item = u->v; item < u->v + u->n; item++) {
        for (unsigned i = 0; status == 0 && i < item->n_given; i++)
            status = words_resolve(call, item, &item->given[i]);
    }
    return status;
}
