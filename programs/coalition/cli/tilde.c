/* tilde.c - see tilde.h. */
#include "tilde.h"

#include <mosaik/text.h>

#include <ctype.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *const path_names[] = {
    "ACCOUNT",  "BACKUP",   "COALITION", "CONFIG", "DEAL",  "DIR",    "DIRECTORY",
    "FILE",     "FOLDER",   "HISTORY",   "HOME",   "INFO",  "JSON",   "JWK",
    "KEYSTORE", "LOG",      "NEW",       "NEXT",   "NODE",  "OLD",    "OUT",
    "PATH",     "ORGANISM", "PEM",       "PROOF",  "QUOTE", "RECORD", "SHARE",
    "SOURCE",   "STORE",    "TICKET",    "TOKEN",  "TOML"};

static struct mk_arena tilde_arena; /* of the few paths that a command line names */
static bool tilde_left_missing;

/** name may have brackets and dots: "[FILE...]". */
static bool tilde_is_path(struct mk_str name)
{
    while (name.n > 0 && !isalpha((unsigned char)name.p[0]))
        name = (struct mk_str){name.p + 1, name.n - 1};
    while (name.n > 0 && !isalpha((unsigned char)name.p[name.n - 1]))
        name.n--;
    for (size_t i = 0; i < MK_COUNT(path_names); i++) {
        if (mk_str_is(name, path_names[i]))
            return true;
    }
    return false;
}

static const char *tilde_home(void)
{
    const char *home = getenv("HOME");
    const struct passwd *user;

    if (home != NULL && home[0] != '\0')
        return home;
    user = getpwuid(getuid());
    return user != NULL ? user->pw_dir : NULL;
}

/* What lies in a folder that is really named ~ keeps its name. */
static const char *tilde_expand_as(struct mk_str name, const char *value)
{
    const char *home;

    if (value == NULL || value[0] != '~' || access(value, F_OK) == 0)
        return value;
    home = (value[1] == '/' || value[1] == '\0') && tilde_is_path(name) ? tilde_home() : NULL;
    tilde_left_missing |= home == NULL;
    return home != NULL ? mk_arena_printf(&tilde_arena, "%s%s", home, value + 1) : value;
}

bool tilde_left_a_missing_path(void)
{
    return tilde_left_missing;
}

const char *tilde_expand(const char *name, const char *value)
{
    const char *path = value != NULL ? strstr(value, "=file:") : NULL;

    if (path == NULL || !mk_str_is(mk_str_of(name), "NAME=SOURCE"))
        return tilde_expand_as(mk_str_of(name), value);
    path += strlen("=file:");
    return mk_arena_printf(&tilde_arena, "%.*s%s", (int)(path - value), value,
                           tilde_expand_as(MK_STR("FILE"), path));
}

/** verbs is "get" or "grant|revoke". */
static bool tilde_is_verb(struct mk_str verbs, const char *word)
{
    while (verbs.n > 0) {
        if (mk_str_is(mk_str_cut(&verbs, '|'), word))
            return true;
    }
    return false;
}

/* The words of a form end at its first option, and it does not apply if a verb differs. */
static void tilde_expand_form(struct mk_str form, const char **words, unsigned n)
{
    struct mk_str name = {0};

    for (unsigned i = 0; i < n; i++) {
        if (name.n == 0 || memchr(name.p, '.', name.n) == NULL) /* "FILE..." takes the rest */
            name = mk_str_cut(&form, ' ');
        if (name.n == 0 || name.p[0] == '-' || (name.n > 1 && name.p[1] == '-') ||
            (islower((unsigned char)name.p[0]) && !tilde_is_verb(name, words[i])))
            return;
        words[i] = tilde_expand_as(name, words[i]);
    }
}

void tilde_expand_words(const char *usage, const char **words, unsigned n)
{
    for (struct mk_str forms = mk_str_of(usage); forms.n > 0;)
        tilde_expand_form(mk_str_cut(&forms, '\n'), words, n);
}
