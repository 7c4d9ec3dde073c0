/* restless.h - a machine that is rebuilt from its own snapshot before each step, for `replay
 * --snapshots`: its commits differ from the plain machine's if a snapshot omits something. */
#ifndef PROGRAMS_RESTLESS_H
#define PROGRAMS_RESTLESS_H

#include <coalition/service.h>

/** s is borrowed while entries are applied. Fails as the service's machine() does. */
int restless_new(struct mk_machine **ret, const struct coa_service *service,
                 const struct coa_start *s, struct mk_fault *reterr);
/** Why a snapshot could not be restored, or NULL; lent. */
const char *restless_failure(const struct mk_machine *m);

#endif
