/* commands.h - the `coalition lattice` commands of the lattice as a whole. Each returns an exit
 * status. */
#ifndef ORGANISMS_LATTICE_COMMANDS_H
#define ORGANISMS_LATTICE_COMMANDS_H

#include "lattice/plan.h"

int lattice_command_new(struct coa_tool *t);
int lattice_command_prepare(struct coa_tool *t);
int lattice_command_install(struct coa_tool *t);
int lattice_command_deal(struct coa_tool *t);
int lattice_command_join(struct coa_tool *t);
int lattice_command_seat(struct coa_tool *t);
int lattice_command_check(struct coa_tool *t);
int lattice_command_send(struct coa_tool *t);
int lattice_command_slot(struct coa_tool *t);

/** Fails with the first thing that `lattice check` would name. */
[[nodiscard]] int lattice_files_check(struct coa_tool *t, const struct lattice_files *f);
/** Sets a member's settings of atelier, relay and tally, besides its seat, from the command's
 * options. They are lent from the tool. */
void lattice_chain_settings(struct coa_tool *t, const char *io[COA_LATTICE_ORGANISMS],
                            const struct atelier_content *atelier);

#endif /* ORGANISMS_LATTICE_COMMANDS_H */
