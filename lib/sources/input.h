/* input.h - where lines come from: "-" (standard input), "file:PATH" or "exec:COMMAND". */
#ifndef ORGANISMS_SOURCES_INPUT_H
#define ORGANISMS_SOURCES_INPUT_H

#include <mosaik/driver.h>

/** Sets the kind of such a source, and its path or command, which is lent from it. MK_EINVALID. */
[[nodiscard]] int sources_input_parse(struct mk_input_spec *io, const char *source,
                                      struct mk_fault *reterr);

#endif /* ORGANISMS_SOURCES_INPUT_H */
