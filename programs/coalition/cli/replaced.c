/* replaced.c - see replaced.h. */
#include "replaced.h"
#include "commands.h"

#include <mosaik/text.h>

#include <string.h>

static const struct replaced {
    const char *entry;
    const char *words; /* the verbs that follow it, or its options; separated by spaces */
    const char *successor;
} replaced_forms[] = {
    {"", "node", "host start NODE --unsupervised"},
    {"", "map", "get FILE [KEY] --map NAME [--watch]"},
    {"check", "answer", "check proof RESULT --trust COALITION"},
    {"collection", "get list watch", "get FILE [KEY] --collection NAME [--watch]"},
    {"committee list",
     "--add --remove --cancel --trust --quorum --force --order --yes --transfer --check --recover "
     "--accept-loss --key --signature --message",
     "committee FILE"},
    {"society", "run", "host start DIR --unsupervised"},
    {"society", "start", "host start DIR"},
    {"society", "stop", "host stop DIR"},
    {"society remove", "--host", "host remove DIR NAME"},
    {"stream", "tail", "get FILE --stream NAME"},
    {"trust", "check", "check proof PROOF --trust TRUST --expect FINGERPRINT"},
};

static bool replaced_has(const struct replaced *r, struct mk_str word)
{
    for (struct mk_str rest = mk_str_of(r->words); rest.n > 0;) {
        if (mk_str_eq(mk_str_cut(&rest, ' '), word))
            return true;
    }
    return false;
}

/** The word of the line that makes it this form; or NULL. */
static const char *replaced_find(const struct replaced *r, char *const *rest)
{
    for (char *const *word = rest; *word != NULL && strcmp(*word, "--") != 0; word++) {
        if ((word == rest || r->words[0] == '-') &&
            replaced_has(r, (struct mk_str){*word, strcspn(*word, "=")}))
            return *word;
    }
    return NULL;
}

int replaced_refuse(const struct catalog_entry *e, char *const *rest)
{
    for (size_t i = 0; i < MK_COUNT(replaced_forms); i++) {
        const struct replaced *r = &replaced_forms[i];
        const char *word = strcmp(r->entry, e->name) == 0 ? replaced_find(r, rest) : NULL;

        if (word == NULL)
            continue;
        commands_note_json(rest);
        return complain(STATUS_USAGE, "coalition: `%s%s%.*s` was removed; use `coalition %s`",
                        e->name, e->parent != NULL ? " " : "", (int)strcspn(word, "="), word,
                        r->successor);
    }
    return 0;
}
