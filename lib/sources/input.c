/* input.c - see input.h. */
#include "sources/input.h"

#include <string.h>

int sources_input_parse(struct mk_input_spec *io, const char *source, struct mk_fault *reterr)
{
    if (strncmp(source, "file:", 5) == 0) {
        io->kind = MK_INPUT_FILE;
        io->path = source + 5;
    } else if (strncmp(source, "exec:", 5) == 0) {
        io->kind = MK_INPUT_COMMAND;
        io->command = source + 5;
    } else if (strcmp(source, "-") == 0) {
        io->kind = MK_INPUT_FD;
        io->fd = 0;
    } else {
        return mk_fault(reterr, MK_EINVALID,
                        "source: \"-\", \"file:PATH\" or \"exec:COMMAND\" is wanted");
    }
    return 0;
}
