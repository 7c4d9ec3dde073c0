/* http.c - what a node answers to operators' monitoring: /metrics, /livez, /readyz, /status,
 * the operators' page (page.c), and the pages of its drivers.
 *
 * Alive means that the loop turns: any answer proves that. Ready means that the node can do its
 * work now; if not, the answer is 503 and says what it waits for, a line per component. A node that
 * is not ready should get no traffic; one that is not alive should be started again. */
#include "group/certificates/stall.h"
#include "group/files/files.h"
#include "group/core/order.h"
#include "group/roster/standby.h"
#include "node/code/report.h"
#include "node/host/carry.h"
#include "node/caps.h"
#include "node/page.h"
#include "node/status.h"

#include <mosaik/http_guard.h>
#include <mosaik/member.h>

#include <stdio.h>
#include <string.h>

#define PAGE_REQUEST_BODY_MAX (64u << 10) /* no page reads one */

struct page {
    unsigned status;
    const char *type;
    struct mk_buf body;
};

/* A full cap leaves the status as it is. All members are equally full, so a probe that took them
 * out of service would also stop the reads and the withdrawals that make room. */
static void http_page_ready(struct mk_node *n, struct page *p)
{
    if (mk_node_ready(n, &p->body))
        mk_buf_put_str(&p->body, "ready\n");
    else
        p->status = 503;
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        if (mk_host_marker(h).n == 0)
            mk_caps_warn(h, &p->body);
    }
}

static bool http_page_of_driver(struct mk_node *n, struct mk_str target, struct page *p)
{
    const char *type = mk_drivers_page(n, target, &p->body);

    if (type != NULL)
        p->type = type;
    return type != NULL;
}

static void http_page_not_found(struct mk_node *n, struct page *p)
{
    p->status = 404;
    mk_buf_put_str(&p->body, "there are / (the page), /metrics, /livez, /readyz, /status\n");
    mk_list_each_of (const struct mk_host, h, &n->driven, driven) {
        if (h->type != NULL && h->driver->ops->page != NULL)
            mk_buf_printf(&p->body, "%.*s has pages at /%s, but none for this path and query\n",
                          (int)h->label.n, h->label.p, h->type);
    }
}

/* Whoever is on this machine counts as the owner, but not whoever a proxy brings here. */
static bool http_is_from_owner(const struct mk_node *n, const struct mk_http_message *m)
{
    static const char *const of_proxies[] = {"Via", "Forwarded", "X-Forwarded-For",
                                             "X-Forwarded-Proto", "X-Real-IP"};

    for (size_t i = 0; i < MK_COUNT(of_proxies); i++) {
        if (mk_http_value(m, of_proxies[i]).p != NULL)
            return false;
    }
    return n->http_is_loopback && mk_http_is_loopback(mk_http_value(m, "Host"));
}

static void http_page_get(struct mk_node *n, struct mk_str path, const struct mk_http_message *m,
                          struct page *p)
{
    if (mk_str_is(path, "/livez")) {
        mk_buf_put_str(&p->body, "alive\n");
    } else if (mk_str_is(path, "/readyz")) {
        http_page_ready(n, p);
    } else if (mk_str_is(path, "/metrics")) {
        p->type = "text/plain; version=0.0.4; charset=utf-8";
        mk_node_metrics(n, &p->body);
    } else if (mk_str_is(path, "/status")) {
        p->type = "application/json";
        mk_json_write(
            &p->body,
            mk_node_status_for(n, http_is_from_owner(n, m) ? mk_network_peer(n->network) : NULL));
    } else if (!http_page_of_driver(n, m->target, p)) {
        http_page_not_found(n, p);
    }
}

static void http_page_send(struct mk_http_asked *a, const struct page *p)
{
    const struct mk_http_field fields[] = {
        {MK_STR("Content-Type"), mk_str_of(p->type)},
        {MK_STR("Cache-Control"), MK_STR("no-store")},
        {MK_STR("X-Content-Type-Options"), MK_STR("nosniff")},
        {MK_STR("Allow"), MK_STR("GET, HEAD")},
    };
    const struct mk_http_message answer = {.status = p->status,
                                           .fields = fields,
                                           .n_fields = MK_COUNT(fields),
                                           .body = mk_buf_bytes(&p->body)};

    mk_http_answer(a, &answer, /* more= */ false);
}

/* Probes, scrapes and feed readers come under any name. So does the page, which has its token. */
static bool http_takes_any_host(struct mk_str path)
{
    return mk_str_is(path, "/livez") || mk_str_is(path, "/readyz") || mk_str_is(path, "/metrics") ||
           mk_str_is(path, "/chronicle/feed.atom");
}

static void http_page_asked(struct mk_http_server *s, struct mk_http_asked *a,
                            const struct mk_http_message *m)
{
    struct mk_node *n = mk_container_of(s, struct mk_node, http);
    struct page p = {.status = 200, .type = "text/plain; charset=utf-8"};
    bool reads = mk_str_is(m->method, "GET") || mk_str_is(m->method, "HEAD");
    struct mk_arena arena = {0};
    struct mk_str path = mk_http_path(m, &arena);

    n->http_requests += reads;
    if (!reads) {
        p.status = 405;
        mk_buf_put_str(&p.body, "only GET\n");
        http_page_send(a, &p);
    } else if (!mk_page_answer(n, a, m, path) &&
               (http_takes_any_host(path) || mk_http_admit(a, m))) {
        http_page_get(n, path, m, &p);
        http_page_send(a, &p);
    }
    mk_buf_done(&p.body);
    mk_arena_done(&arena);
}

int mk_node_http_open(struct mk_node *n, const char *address, struct mk_fault *reterr)
{
    char loopback[MK_HOST_PORT_MAX];
    int rv;

    if (address[strspn(address, "0123456789")] == '\0') { /* a port alone */
        snprintf(loopback, sizeof loopback, "127.0.0.1:%s", address);
        address = loopback;
    }
    n->http = (struct mk_http_server){.asked = http_page_asked, .body_max = PAGE_REQUEST_BODY_MAX};
    n->http_is_loopback = mk_http_is_loopback(mk_str_of(address));
    rv = mk_http_listen(n->env, &n->http, address, reterr);
    if (rv == 0)
        n->history = mk_page_history_open(n);
    return rv;
}

void mk_node_http_close(struct mk_node *n)
{
    mk_http_close(&n->http);
    mk_page_history_close(n->history);
    n->history = NULL;
    json_decref(n->outline);
    n->outline = NULL;
}

uint16_t mk_node_http_port(const struct mk_node *n)
{
    return mk_http_port(&n->http);
}

bool mk_node_ready(struct mk_node *n, struct mk_buf *why)
{
    struct mk_buf unread = {0}, *out = why != NULL ? why : &unread;
    int dead = mk_store_status(n->store);
    bool ready = dead == 0;

    if (dead != 0)
        mk_buf_printf(out, "store: %s\n", mk_strerror(dead));
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        struct mk_group_status st;
        struct mk_stall stall;
        bool runs;

        if (mk_host_marker(h).n > 0 || mk_host_has_ended(h))
            continue; /* the other members of a retired component may leave */
        if (mk_filestore_is_catching_up(mk_group_filestore(h->group))) {
            mk_host_put_name(h, out);
            mk_buf_put_str(out, ": catching up with the other members' files\n");
            ready = false;
        }
        if (mk_standby_is_current(h->group) || mk_host_awaits_marker(h))
            continue;
        mk_group_status(h->group, &st);
        runs = (st.state == MK_GROUP_LEADING || st.state == MK_GROUP_FOLLOWING) && st.has_leader;
        if (!runs || st.why[0] != '\0') {
            mk_host_put_name(h, out);
            mk_buf_printf(out, ": %s%s%s\n", mk_group_state_name(st.state),
                          st.why[0] != '\0' ? ": " : "", st.why);
        } else if (mk_group_stall(h->group, &stall)) {
            mk_host_put_name(h, out);
            mk_buf_put_str(out, ": ");
            mk_stall_put_cause(out, &stall);
            mk_buf_put_u8(out, '\n');
            ready = false;
        } else if (st.state == MK_GROUP_FOLLOWING && !mk_order_is(h->group, MK_ORDER_WAS_CURRENT)) {
            mk_host_put_name(h, out);
            mk_buf_printf(out, ": catching up with the %s\n",
                          mk_order_is(h->group, MK_ORDER_LEADERLESS) ? "others" : "leader");
            ready = false;
        }
        ready &= runs && st.why[0] == '\0';
    }
    ready &= mk_code_is_ready(n, out);
    mk_buf_done(&unread);
    return ready;
}
