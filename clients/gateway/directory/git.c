/* git.c - see git.h. Each question is a shell script, which reads its arguments from standard input
 * and prints lines of a key and a text. */
#include "gateway/directory/git.h"

#include <signal.h>

#define GIT_LINE_MAX 1024u
#define GIT_DEADLINE_NS (120 * MK_S) /* enough to walk millions of commits */

/* A gateway that a git hook has started has that repository in its environment. A partial clone
 * would fetch a missing object with the configured ssh or upload-pack. */
#define GIT_PRELUDE                                                                              \
    "IFS= read -r folder && IFS= read -r argument || exit\n"                                     \
    "exec </dev/null 2>/dev/null\n"                                                              \
    "unset GIT_DIR GIT_WORK_TREE GIT_COMMON_DIR GIT_INDEX_FILE GIT_OBJECT_DIRECTORY GIT_PREFIX " \
    "GIT_ALTERNATE_OBJECT_DIRECTORIES GIT_CONFIG GIT_CONFIG_PARAMETERS GIT_GRAFT_FILE "          \
    "GIT_SHALLOW_FILE GIT_NAMESPACE\n"                                                           \
    "export LC_ALL=C GIT_OPTIONAL_LOCKS=0 GIT_NO_LAZY_FETCH=1 GIT_ALLOW_PROTOCOL= "              \
    "GIT_NO_REPLACE_OBJECTS=1\n"                                                                 \
    "nl='\n'; IFS=$nl; set -f\n"                                                                 \
    "g() { git -C \"$folder\" -c core.fsmonitor= -c core.hooksPath=/dev/null \"$@\"; }\n"        \
    "say() { printf '%s %s\\n' \"$1\" \"${2%%$nl*}\"; }\n"

static const char git_setting[] =
    GIT_PRELUDE "say project \"$(g config --local --includes --get coalition.project)\"\n"
                "say remote \"$(g config --get remote.origin.url)\"\n";

/* The roots are those of the main branch, so a worktree on an orphan branch agrees with the others.
 * The root of the first parents leads, since merging another history leaves it in place. In a
 * shallow clone, a commit may only seem to have no parents. */
static const char git_history[] = GIT_PRELUDE
    "for ref in refs/remotes/origin/main refs/heads/main refs/remotes/origin/master "
    "refs/heads/master refs/remotes/origin/HEAD main-worktree/HEAD HEAD; do\n"
    "  tip=$(g rev-parse -q --verify \"$ref^{commit}\") && break\n"
    "done || exit\n"
    "if [ \"$argument\" = \"$tip\" ] || { [ -n \"$argument\" ] && "
    "new=$(g rev-list --max-parents=0 \"$tip\" \"^$argument\" --) && [ -z \"$new\" ]; }; then\n"
    "  say same; say tip \"$tip\"; exit\n"
    "fi\n"
    "roots=$(g rev-list --max-parents=0 --reverse \"$tip\" --) || exit\n"
    "case $roots in *$nl*)\n"
    "  roots=$(g rev-list --max-parents=0 --first-parent \"$tip\" --)$nl$roots ;;\n"
    "esac\n"
    "for root in $roots; do\n"
    "  commit=$(g cat-file commit \"$root\") || exit\n"
    "  case ${commit#*$nl} in parent*) exit ;; esac\n"
    "done\n"
    "for root in $roots; do say root \"$root\"; done\n"
    "say tip \"$tip\"\n";

/* Comparing a file with the index runs its filter, and git has no switch against that. Turning off
 * each configured one would miss any that is added meanwhile. So that step reads none of the
 * repository's configuration: its common directory is an empty one, below the argument. */
#define GIT_CHANGES                                                                              \
    "format=$(g rev-parse --show-object-format) && own=$(g rev-parse --absolute-git-dir) && "    \
    "objects=$(cd \"$folder\" && cd \"$(g rev-parse --git-path objects)\" && pwd) || exit\n"     \
    "case $format in sha1 | sha256) ;; *) exit ;; esac\n"                                        \
    "empty=$argument/$format\n"                                                                  \
    "umask 077; mkdir -p -- \"$empty/refs\" && empty=$(cd -- \"$empty\" && pwd) || exit\n"       \
    "[ -f \"$empty/config\" ] || { printf '[core]\\nrepositoryformatversion=1\\n[extensions]"    \
    "\\nobjectformat=%s\\n' $format >\"$empty/$$\" && mv \"$empty/$$\" \"$empty/config\"; } || " \
    "exit\n"                                                                                     \
    "set --\n"                                                                                   \
    "for key in autocrlf checkstat eol filemode ignorecase precomposeunicode symlinks "          \
    "trustctime; do\n"                                                                           \
    "  value=$(g config --get core.$key) && set -- \"$@\" -c \"core.$key=${value:-true}\"\n"     \
    "done\n"                                                                                     \
    "changes=$(cd \"$folder\" && env -i PATH=\"$PATH\" GIT_CONFIG_NOSYSTEM=1 GIT_DIR=\"$own\" "  \
    "GIT_WORK_TREE=. GIT_COMMON_DIR=\"$empty\" GIT_OBJECT_DIRECTORY=\"$objects\" "               \
    "git \"$@\" ls-files --modified && "                                                         \
    "g ls-files --others --exclude-standard --directory --no-empty-directory && "                \
    "if [ -z \"$commit\" ]; then g ls-files; else "                                              \
    "g diff-index --cached --name-only --ignore-submodules=dirty \"$commit\" --; fi) || exit\n"  \
    "if [ -n \"$changes\" ]; then say uncommitted yes; else say uncommitted no; fi\n"

/* The remote is one that has the commit, or else the one that a push would go to. */
static const char git_state[] = GIT_PRELUDE
    "branch=$(g symbolic-ref -q HEAD) && branch=${branch#refs/heads/} && say branch \"$branch\"\n"
    "commit=$(g rev-parse -q --verify HEAD) && say commit \"$commit\"\n"
    "pushed=no url=\n"
    "for remote in $(g config --get \"branch.$branch.pushRemote\" || "
    "g config --get remote.pushDefault || g config --get \"branch.$branch.remote\") "
    "origin $(g remote); do\n"
    "  next=$(g remote get-url -- \"$remote\") || continue\n"
    "  url=${url:-$next}\n"
    "  ahead=$(g rev-list -n 1 \"$commit\" --not \"--remotes=$remote/*\" --) && "
    "[ -z \"$ahead\" ] && pushed=yes url=$next && break\n"
    "done\n"
    "say remote \"$url\"\n"
    "[ -z \"$commit\" ] || say pushed $pushed\n" GIT_CHANGES;

static const char git_hooks[] =
    GIT_PRELUDE "say hooks \"$(git -C \"$folder\" rev-parse --git-path hooks)\"\n";

static void git_line(struct mk_process *p, struct mk_str line, int status)
{
    struct door_git *g = mk_container_of(p, struct door_git, process);
    const struct mk_str key = mk_str_cut(&line, ' ');

    if (status != 0 || line.p == NULL)
        return;
    if (json_object_getn(g->facts, key.p, key.n) == NULL)
        json_object_setn_new(g->facts, key.p, key.n, json_array());
    json_array_append_new(json_object_getn(g->facts, key.p, key.n), json_text(line));
}

static void git_stop(struct door_git *g)
{
    mk_process_close(&g->process);
    mk_timer_stop(&g->deadline);
    g->running = false;
}

static void git_ended(struct mk_process *p, int status)
{
    struct door_git *g = mk_container_of(p, struct door_git, process);

    (void)status;
    git_stop(g);
    if (g->ended != NULL)
        g->ended(g);
}

static void git_overdue(struct mk_timer *t)
{
    git_ended(&mk_container_of(t, struct door_git, deadline)->process, MK_ETIMEDOUT);
}

static bool git_has_run; /* then SIGCHLD's handler may be the loop's */

bool door_git_is_harmless(void)
{
    struct sigaction now;

    return git_has_run || sigaction(SIGCHLD, NULL, &now) != 0 || now.sa_handler == SIG_DFL ||
           now.sa_handler == SIG_IGN;
}

void door_git_ask(struct door_git *g, struct mk_env *loop, enum door_git_question question,
                  const char *folder, const char *argument)
{
    static const char *const scripts[] = {[DOOR_GIT_SETTING] = git_setting,
                                          [DOOR_GIT_HISTORY] = git_history,
                                          [DOOR_GIT_STATE] = git_state,
                                          [DOOR_GIT_HOOKS] = git_hooks};

    git_has_run = true;
    door_git_close(g);
    g->facts = json_object();
    g->process = (struct mk_process){git_line, git_ended};
    g->deadline.cb = git_overdue;
    g->running =
        mk_process_open(loop, &g->process, scripts[question], '\n', GIT_LINE_MAX, NULL) == 0 &&
        mk_process_write(&g->process, mk_str_of(folder)) == 0 &&
        mk_process_write(&g->process, mk_str_of(argument != NULL ? argument : "")) == 0;
    if (g->running)
        mk_timer_start(loop, &g->deadline, mk_now(loop) + GIT_DEADLINE_NS);
    else
        git_stop(g);
}

void door_git_close(struct door_git *g)
{
    git_stop(g);
    json_decref(g->facts);
    g->facts = NULL;
}

struct mk_str door_git_fact(const json_t *facts, const char *key)
{
    return web_str(json_array_get(json_object_get(facts, key), 0));
}
