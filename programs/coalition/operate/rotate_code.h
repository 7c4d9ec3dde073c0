/* rotate_code.h - makes the WebAssembly modules of a rotation's new file available to the owners,
 * who must see them before they can agree. */
#ifndef PROGRAMS_ROTATE_CODE_H
#define PROGRAMS_ROTATE_CODE_H

#include <stdbool.h>

/** If `old` is a node's directory, copies the modules there that lie beside the new files, and has
 * that node offer them. It allows none. With `warns`, it names each module that no node will serve.
 * A status, after a complaint. */
int rotate_offer_code(const char *old, const char *new, bool warns);

#endif
