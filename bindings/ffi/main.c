/* main.c - the `coalition` program, for organisms that are written in other languages. */
#include "ffi.h"

#include <coalition/main.h>
#include <internal/code.h>

void mkf_set_code(const char *runtime, const uint8_t *program, size_t n)
{
    mk_process_set_code(runtime, MK_BYTES(program, n));
}

int mkf_main(int argc, char **argv, const struct coa_service *const *services,
             const char *const *command)
{
    return coa_main(argc, argv, services, command);
}
