/* values.h - the calls of machines, drivers and clients for values instead of their encodings.
 *
 *     static int notes_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
 *     {
 *         const struct note *note = mk_apply_command(a, &note_type, command);
 *
 *         if (note == NULL)
 *             return MK_EREFUSED;
 *         if (mk_apply_get(a, NOTES, &note->id) != NULL)
 *             return mk_refuse(a, "id: it is taken");
 *         return mk_apply_set(a, NOTES, &note->id, note);
 *     } */
#ifndef MOSAIK_VALUES_H
#define MOSAIK_VALUES_H

#include <mosaik/machine.h>
#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_host;

/** mk_decode() into a new value, which is lent from `in` and the arena. NULL: it is malformed. */
MK_NODISCARD void *mk_decode_in(struct mk_arena *arena, const struct mk_type *t,
                                struct mk_bytes in);
/** H(tag || scope || pc(*value)). scope may be NULL. */
struct mk_id mk_hash_value(const char *tag, const struct mk_id *scope, const struct mk_type *t,
                           const void *value);

/* --- in a machine: keys, values and items have the types that their surface declares ---------- */

/** Memory that is freed when apply(), founded() or advanced() returns. */
struct mk_arena *mk_apply_arena(struct mk_apply *a);
/** Decodes the command into that arena. NULL: it is malformed, and has been refused. */
const void *mk_apply_command(struct mk_apply *a, const struct mk_type *t, struct mk_bytes command);
/** The same as if the enum t ended with the variant `last`. A machine calls it while later variants
 * are not in force, so that it refuses them in the very words of a build that lacks them. */
const void *mk_apply_command_until(struct mk_apply *a, const struct mk_type *t, uint32_t last,
                                   struct mk_bytes command);
/** A copy of a map's value in that arena, so it outlasts mutations. NULL: there is no such key. */
void *mk_apply_get(struct mk_apply *a, unsigned surface, const void *key);
/** As mk_map_insert(), or as mk_map_remove() if value is NULL. */
int mk_apply_set(struct mk_apply *a, unsigned surface, const void *key, const void *value);
/** As mk_stream_append(). */
void mk_apply_append(struct mk_apply *a, unsigned surface, const void *item);
/** As mk_answer(). */
void mk_apply_answer(struct mk_apply *a, const struct mk_type *t, const void *value);

/* --- in a driver or a client ------------------------------------------------------------------ */

/** As mk_host_execute(). */
int mk_host_execute_value(struct mk_host *h, struct mk_exec *x, const struct mk_type *t,
                          const void *command);
/** As mk_execute(). */
int mk_execute_value(struct mk_bond *b, struct mk_exec *x, const struct mk_type *t,
                     const void *command, enum mk_step step, uint32_t timeout_ms);
/** Stops waiting for a command or query that is in flight on a bond: its cb does not come, and x
 * may be freed or used again. A command may still commit. Not for mk_host_execute(). */
void mk_exec_abandon(struct mk_exec *x);

/* --- signed records: structs whose last field is an mk_signature ------------------------------ */

/** Appends what is signed: tag || deployment || the encoding of all other fields. */
void mk_signed_message(struct mk_buf *out, const struct mk_type *t, const void *record,
                       const char *tag, const struct mk_id *deployment);
/** Fills in the signature. */
void mk_sign_value(const struct mk_type *t, void *record, const char *tag,
                   const struct mk_id *deployment, const struct mk_key *key);
/** 0 or MK_ESIGNATURE. */
MK_NODISCARD int mk_verify_value(const struct mk_type *t, const void *record, const char *tag,
                                 const struct mk_id *deployment, const struct mk_peer *signer);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_VALUES_H */
