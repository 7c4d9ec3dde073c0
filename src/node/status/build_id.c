/* build_id.c - the hash that the linker stores in the program or library that holds this code. It
 * differs whenever the code does, and needs neither a checkout nor a date at build time. */
#include "os/build_id.h"

#include <mosaik/node.h>

#include <stdio.h>

const char *mk_build_id(char out[MK_BUILD_ID_TEXT])
{
    const struct mk_bytes id = mk_os_build_id();

    if (id.n >= MK_BUILD_ID_TEXT / 2)
        mk_hex(out, id.p, MK_BUILD_ID_TEXT / 2);
    else
        (void)snprintf(out, MK_BUILD_ID_TEXT, "unknown");
    return out;
}
