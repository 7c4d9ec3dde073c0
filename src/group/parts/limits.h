/* limits.h - a member's sizes and periods. */
#ifndef GROUP_PARTS_LIMITS_H
#define GROUP_PARTS_LIMITS_H

#include "group/group.h"

#define MK_OUTBOX_MAX (8u << 20)  /* bytes held for a conversation; more: the peer is too slow */
#define MK_REFUSED_RETRY_MS 2000u /* a refused or failed conversation is tried again after */
#define MK_PENDING_LIFE_MS 30000u /* a command that nobody answers is given up after */
#define MK_SAY_NS (100 * MK_MS)   /* after so long, and again, a client is told that it waits */
#define MK_SIGNATURES_KEPT 8u     /* newest signatures kept of each member, a surface */
#define MK_PROVING_MAX 65536u     /* clients that wait for certificates */
#define MK_SHOWINGS_MAX 16u /* peers, known or not, who show this group their rosters at once */

#define MK_MEMBERS_MAX (2 * MK_ROSTER_MAX + 1) /* slots: a roster, the one before, ourselves */

#endif
