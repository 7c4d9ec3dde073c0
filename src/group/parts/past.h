/* past.h - the data of ../past. parts.h says who may use it. */
#ifndef GROUP_PARTS_PAST_H
#define GROUP_PARTS_PAST_H

/** The way to the floor. */
struct mk_migration_part {
    bool is_under_way; /* this process has applied an entry below the floor */
    bool has_old_data; /* so a snapshot is due at the floor */
};

#endif
