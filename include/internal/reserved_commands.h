/* reserved_commands.h - the commands that no author declares. It is not installed. */
#ifndef INTERNAL_RESERVED_COMMANDS_H
#define INTERNAL_RESERVED_COMMANDS_H

/* The runtime applies a member's command that begins so, in every committee. */
#define MK_CAPACITY_PREFIX "\xff\xffmosaik.size.v1"
#define MK_HEADROOM_PREFIX "\xff\xffmosaik.room.v1"

/* The numbers that every author's organism has. They are above MK_COMMAND_MAX to pass the observer
 * framework. */
#define ORGANISM_TAG_APPROVE 999995u
#define ORGANISM_TAG_TEST_GAP 999996u
#define ORGANISM_TAG_TEST_SOURCE 999997u
#define ORGANISM_TAG_POLL 999998u
#define ORGANISM_TAG_REPORT 999999u
#define ORGANISM_TAG_COMPOSITE 1000000u /* a composite's first command */

#endif
