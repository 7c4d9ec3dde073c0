/* page.h - the operators' page: static files (page/), and the JSON that they fetch with a token.
 *
 * The JSON holds counts, and names and ids of components. It holds no peer id, address or payload,
 * and none of the explanations of `status`, because those quote peers. The exceptions are
 * the cause of a stall, and mk_page_coalition(), which has the hosts and the proposals' summaries.
 */
#ifndef NODE_PAGE_H
#define NODE_PAGE_H

#include "node/node.h"
#include "node/status.h"

#define MK_PAGE_COMPONENTS 64u /* with charts; the overview adds as many that are not ready */
#define MK_PAGE_BONDS 128u
#define MK_PAGE_ID_BYTES 8u /* of an id, as in the labels of metrics */

/** Answers a GET or HEAD; false: the path is not the page's. */
bool mk_page_answer(struct mk_node *n, struct mk_http_asked *a, const struct mk_http_message *m,
                    struct mk_str path);

/** The present state. Given, as all JSON here. */
json_t *mk_page_overview(struct mk_node *n);
/** The coalition, its hosts and its open proposals. */
json_t *mk_page_coalition(struct mk_node *n);
/** [{id, state, lag_commits, lag_ms}], from `members` of the driver's status
 * (docs/reference/drivers.md). */
json_t *mk_page_spanned(const struct mk_host *h);
/** Entries by which the slowest member lags; false: this member does not lead, so cannot know. */
bool mk_page_slowest(const struct mk_host *h, const struct mk_group_status *st, uint64_t *ret);

/** The newest commits of the component whose deployment begins so; NULL: none runs here. */
json_t *mk_page_commits(struct mk_node *n, struct mk_str id);
/** For mk_group_options.cited: remembers the evidence of the host's newest commands. */
void mk_page_note_citations(void *host, const struct mk_applied *a);

/** Samples the node for the charts until it is closed. Closing NULL is fine. */
struct mk_page_history *mk_page_history_open(struct mk_node *n);
void mk_page_history_close(struct mk_page_history *h);
/** As mk_trends_json(). */
json_t *mk_page_history_json(const struct mk_page_history *h, struct mk_str range);

#endif
