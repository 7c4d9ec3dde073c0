/* newest.h - the one linearizable query that a member answers itself, for any machine. */
#ifndef READER_NEWEST_H
#define READER_NEWEST_H

/* Followed by a surface's id. The outcome's one commit has that surface's last index. */
#define MK_QUERY_NEWEST "mosaik.newest.v1"

#endif
