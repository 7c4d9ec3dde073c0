/* reserved_commands.h - the commands that every author's organism has. It is not installed. */
#ifndef INTERNAL_RESERVED_COMMANDS_H
#define INTERNAL_RESERVED_COMMANDS_H

/* Reserved numbers of commands. They are above MK_COMMAND_MAX to pass the observer framework. */
#define ORGANISM_TAG_APPROVE 999995u
#define ORGANISM_TAG_TEST_GAP 999996u
#define ORGANISM_TAG_TEST_SOURCE 999997u
#define ORGANISM_TAG_POLL 999998u
#define ORGANISM_TAG_REPORT 999999u
#define ORGANISM_TAG_COMPOSITE 1000000u /* a composite's first command */

#endif
