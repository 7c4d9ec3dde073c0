/* ledger.h - a machine whose commits say who sent which command, and when.
 *
 * A command names one of two surfaces and has a serial number. Heads of the two never contradict
 * each other, which a lying leader could use. Any other command does nothing. */
#ifndef SIM_LIARS_LEDGER_H
#define SIM_LIARS_LEDGER_H

#include <mosaik/machine.h>

enum ledger_surface { LEDGER_MAP, LEDGER_STREAM, LEDGER_SURFACES };
extern const struct mk_surface_spec ledger_surfaces[LEDGER_SURFACES];

#define LEDGER_NOTE_TABLE(F, S) \
    F(S, mk_peer, sender)       \
    F(S, mk_u64, serial)        \
    F(S, mk_u64, time_ms)       \
    F(S, mk_u64, seen) /* how many commits of its surface the machine could read */
MK_STRUCT_DECLARE(ledger_note, LEDGER_NOTE_TABLE)

struct mk_machine *ledger_new(void);

/** Even serial numbers go to the map, odd ones to the stream. */
static inline enum ledger_surface ledger_surface_of(uint64_t serial)
{
    return serial % LEDGER_SURFACES;
}

/** The bytes of a command are those of its serial number, lent from it. */
static inline struct mk_bytes ledger_command(const uint64_t *serial)
{
    return MK_BYTES(serial, sizeof *serial);
}

/** The note in a commit; false: it is none of this machine's. */
bool ledger_read(struct ledger_note *ret, enum ledger_surface surface, struct mk_bytes payload);

#endif
