/* code_bed.h - an organism with a code map, whose modules are made up and whose rules are native.
 *
 * A chain is a text with one letter for each module, oldest first:
 *
 *   A  revision 0
 *   B  revision 1; adds the map `extra`
 *   R  revision 1; B's rival, which adds a stream instead
 *   F  revision 2; the second of its two upgrades fails
 *   C  revision 3; follows B, has an interpreter, and can be the first
 *   L  revision 1; its state limit is BED_SMALL_LIMIT
 *   S  revision 1; adds the first source
 *
 * Each rule chooses its module by the revision, as the engine does. `start`, `upgrade` and Note
 * append that letter and the revision to the stream `notes`. */
#ifndef ORGANISM_TEST_CODE_BED_H
#define ORGANISM_TEST_CODE_BED_H

#include "organism/code.h"

#define BED_LIMIT 4000u
#define BED_SMALL_LIMIT 1000u
#define BED_NOTES_KEPT 4096u
#define BED_TAPE_KEPT 4u

enum bed_surface { BED_NOTES, BED_VALUES, BED_TAPE, BED_LATER };
enum bed_command { BED_NOTE, BED_DO };

#define BED_NOTE_TABLE(F, S) \
    F(S, mk_u8, module)      \
    F(S, mk_u16, revision)
MK_STRUCT_DECLARE(bed_note, BED_NOTE_TABLE)

/** A script of steps with a letter and two numbers each, as in "s1,100 d2,0":
 *   s  sets a key to that many bytes     d  deletes a key
 *   a  appends that many bytes to `tape` t  sets a timer that many ms ahead     c  cancels it
 * A timer sets its own number as a key of 1000 bytes, unless it is 0; that one sets itself again.
 */
#define BED_DO_TABLE(F, S) F(S, mk_text, script)
MK_STRUCT_DECLARE(bed_do, BED_DO_TABLE)

struct coa_code_module bed_module(char letter);
/** Lent until bed_done(). */
const struct coa_service *bed_service(const char *chain);
struct mk_machine *bed_machine(const char *chain);
/** The definition of a chain's newest module; lent likewise. */
struct coa_organism *bed_definition(const char *chain);
void bed_set_limit(uint64_t bytes);         /* of all modules but L, until bed_done() */
void bed_spare(const struct mk_machine *m); /* F's upgrade succeeds on it, until bed_done() */
void bed_done(void);

/** The modules of the code map as a chain, and the notes as in "A0 B1"; lent until the next call.
 */
const char *bed_history(const struct mk_machine *m, const struct mk_surfaces *s);
const char *bed_notes(const struct mk_surfaces *s);
/** Is each note from the module that the code map names for its index? */
bool bed_notes_match_map(const struct mk_machine *m, const struct mk_surfaces *s);

#endif
