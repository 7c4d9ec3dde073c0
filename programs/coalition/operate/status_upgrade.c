/* status_upgrade.c - see status_upgrade.h. */
#include "status_upgrade.h"

#include <string.h>

const char *upgrade_cause_text(const json_t *failed)
{
    static const char *const texts[][2] = {{"time", "ran out of time"},
                                           {"memory", "ran out of memory"},
                                           {"stack", "overflowed the stack"},
                                           {"crash", "crashed"}};

    for (size_t i = 0; i < MK_COUNT(texts); i++) {
        if (strcmp(text_at(failed, "cause"), texts[i][0]) == 0)
            return texts[i][1];
    }
    return "ended with an error";
}
