/* commands.h - the `coalition lattice` commands of the lattice as a whole. Each returns an exit
 * status. */
#ifndef ORGANISMS_LATTICE_COMMANDS_H
#define ORGANISMS_LATTICE_COMMANDS_H

#include "lattice/plan.h"

int lattice_command_new(struct coa_tool *t);
int lattice_command_deal(struct coa_tool *t);
int lattice_command_join(struct coa_tool *t);
int lattice_command_seat(struct coa_tool *t);
int lattice_command_check(struct coa_tool *t);
int lattice_command_send(struct coa_tool *t);
int lattice_command_slot(struct coa_tool *t);

#endif /* ORGANISMS_LATTICE_COMMANDS_H */
