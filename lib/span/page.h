/* page.h - the page /society, for the driver of any organism of a society.
 *
 * It shows the recent items of the organism's own streams, and of the other societies in the node's
 * coalition file. Those are followed only while somebody looks. An organism that gates its readers
 * is never shown, since whoever reaches the port may read the page. */
#ifndef ORGANISMS_SPAN_PAGE_H
#define ORGANISMS_SPAN_PAGE_H

#include <coalition/service.h>
#include <mosaik/evidence.h>

/** The page holds only a stream's newest items, so it cannot count what is older. A machine may
 * answer this query with a SocietySummary. */
#define SOCIETY_SUMMARY_QUERY MK_BYTES("summary", 7)
#define SOCIETY_OVERDUE_MAX 256u

#define SOCIETY_COUNT_TABLE(F, S) \
    F(S, mk_text, state)          \
    F(S, mk_u64, n)
MK_STRUCT_DECLARE(society_count, SOCIETY_COUNT_TABLE)
MK_SEQ_DECLARE(society_counts, society_count)
#define SOCIETY_SUMMARY_TABLE(F, S) \
    F(S, society_counts, counts)    \
    F(S, mk_ids, overdue) /* whose lease has ended, of which no item tells */
MK_STRUCT_DECLARE(society_summary, SOCIETY_SUMMARY_TABLE)

struct society_page;

/** For a member's driver. The other functions do nothing if p is NULL. */
struct society_page *society_page_new(const struct coa_start *s);
void society_page_start(struct society_page *p, struct mk_host *h);
void society_page_free(struct society_page *p);

/** As mk_driver_page: "" is the page, and ".json" its data. */
bool society_page_get(struct society_page *p, struct mk_str path, struct mk_buf *ret);
/** Counts whom an observed item cites. */
void society_page_observed(struct society_page *p, const struct mk_surface_spec *spec,
                           const struct mk_exhibit *e);

#endif /* ORGANISMS_SPAN_PAGE_H */
