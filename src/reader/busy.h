/* busy.h - what a member says of a command that it holds back (group/requests/throttle.h). */
#ifndef READER_BUSY_H
#define READER_BUSY_H

#define MK_PHRASE_BUSY "busy: commands come faster than the rules run; send fewer, or wait longer"

#endif
