/* admission.h - the count of refusals that `status` shows. */
#ifndef GROUP_ADMISSION_H
#define GROUP_ADMISSION_H

struct mk_group;
struct mk_verdict;

/** Counts the verdict if it is a refusal. */
void mk_admission_note(struct mk_group *g, const struct mk_verdict *v);

#endif
