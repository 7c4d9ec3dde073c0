/* main.c - the `coalition` program, for organisms that are written in other languages. */
#include "ffi.h"

#include <coalition/main.h>

int mkf_main(int argc, char **argv, const struct coa_service *const *services,
             const char *const *command)
{
    return coa_main(argc, argv, services, command);
}
