/* names.h - members' names in the place of ids, for what a command prints and for its words.
 *
 * The names are those of the coalition file that the command opened last. JSON output has none. */
#ifndef PROGRAMS_NAMES_H
#define PROGRAMS_NAMES_H

#include <coalition/file.h>
#include <mosaik/datum.h>

/** Copies the names of f. */
void names_learn(const struct coa_coalition_file *f);
/** The name of a stable id or member id in hex; lent until the next names_learn(). NULL: none. */
const char *names_of(struct mk_str hex);
/** Names the members whose ids stand in the text, each once in a run. It writes to standard error,
 * since a script would take a name for part of the value. */
void names_note(struct mk_str text);
/** The same of an encoded value, which may be empty. */
void names_note_of(const struct mk_type *t, struct mk_bytes value);
/** A word for a value of that type, bare or JSON, with an id for each name where the type wants an
 * id. Lent from word or arena. */
const char *names_resolve(const struct mk_type *t, const char *word, struct mk_arena *arena);

#endif
