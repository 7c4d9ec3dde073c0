/* kept.h - the rings of struct mk_surface_heads. A pointer into one lasts until the next add. */
#ifndef GROUP_CERTIFICATES_KEPT_H
#define GROUP_CERTIFICATES_KEPT_H

#include "group/certificates/heads.h"

bool mk_head_is_newer(const struct mk_head *a, const struct mk_head *b);
/** The own head of that number, from `first_own` up to but not including `n_own`. */
struct mk_own_head *mk_kept_own(const struct mk_surface_heads *s, uint64_t number);
/** That member's signatures, as many as the surface has `room`. */
struct mk_kept_signature *mk_kept_ring(struct mk_group *g, unsigned surface, unsigned member);
/** NULL: that member's signature of h is not kept. */
struct mk_kept_signature *mk_kept_find(struct mk_group *g, unsigned surface, unsigned member,
                                       const struct mk_head *h);
/** k is copied, unless that member's signature of the head is kept already. */
void mk_kept_add(struct mk_group *g, unsigned surface, unsigned member,
                 const struct mk_kept_signature *k);
void mk_kept_add_own(struct mk_group *g, unsigned surface, const struct mk_own_head *h);
void mk_kept_open(struct mk_group *g);
void mk_kept_close(struct mk_group *g);

#endif
