/* trouble.c - see trouble.h. */
#include "trouble.h"

#include <string.h>

bool coa_trouble_note(struct mk_fault *last, const char *why)
{
    struct mk_fault next;

    /* Compared as it is kept, or a text that is cut or cleaned would be new each time. */
    mk_fault(&next, 0, "%s", why);
    if (strcmp(next.text, last->text) == 0)
        return false;
    *last = next;
    return true;
}
