/* unsent.h - how a client reports a command that it knows no member can apply. Not installed. */
#ifndef INTERNAL_UNSENT_H
#define INTERNAL_UNSENT_H

/** Ends the fault of such a command if its status alone would leave the outcome open. A member's
 * text may contain it too, so it counts only at the very end. */
#define MK_PHRASE_UNSENT "; the command was not sent"

#endif
