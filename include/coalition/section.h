/* section.h - one table of a TOML file whose other keys belong to another parser. */
#ifndef COALITION_SECTION_H
#define COALITION_SECTION_H

#include <coalition/service.h>

#ifdef __cplusplus
extern "C" {
#endif

/** As coa_read(), of the table at `path`. MK_ENOTFOUND: the file has none, and ret is untouched. */
MK_NODISCARD int coa_read_section(void *ret, const struct coa_form *f, const char *file,
                                  struct mk_bytes text, const char *path, struct mk_arena *a,
                                  struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
