/* behind.h - the phrases by which a reader notices a member at an earlier epoch than it knows. */
#ifndef READER_BEHIND_H
#define READER_BEHIND_H

#define MK_PHRASE_EARLIER_EPOCH "this member knows only epoch "
#define MK_PHRASE_ENDED_EPOCH "the head is of epoch "

#endif
