/* guest.c - the records of a guest's input disk: an accepted path stays in its folder. */
#include "targets.h"

#include "guest/guest.h"

#include <stdio.h>
#include <string.h>

bool fuzz_guest_record(const uint8_t *p, size_t n)
{
    struct guest_record record;
    char path[GUEST_HEADER];

    if (n != GUEST_HEADER || guest_record_parse(&record, p, NULL) != 0)
        return false;
    snprintf(path, sizeof path, "/%s/", record.path);
    if (record.kind == GUEST_RECORD_FILE)
        FUZZ_CHECK(strstr(path, "//") == NULL && strstr(path, "/../") == NULL);
    else
        FUZZ_CHECK(record.path[0] == '\0');
    return true;
}

void fuzz_make_guest_record(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const paths[] = {"a", "a/b", "a/..b", "a../b", ".../.a"};
    struct guest_record record = {GUEST_RECORD_FILE, fuzz_odd_number(r)};

    snprintf(record.path, sizeof record.path, "%s", paths[fuzz_below(r, MK_COUNT(paths))]);
    guest_record_format(mk_buf_grow(out, GUEST_HEADER), &record);
}
