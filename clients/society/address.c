/* address.c - `society address`: shows or changes where a host is reached, and passes that on to a
 * member who reaches no host.
 *
 * A line only adds contacts, so an old one does no harm. Its signature keeps strangers' machines
 * out of a member's files. */
#include "credentials/credentials.h"
#include "gateway/directory/proxy.h"
#include "gateway/directory/roots.h"
#include "internal.h"
#include "place.h"
#include "toml_out.h"

#include <internal/reach.h>
#include <mosaik/base64.h>

#include <string.h>

#define LINE_PREFIX "coalition-address:"
#define LINE_TAG "society.address"
#define RENEW_MS 3000u /* the host may be down, and the line is useful anyway */
#define PAUSE_MS 100u

MK_STRUCT_DEFINE(society_address_line, "SocietyAddressLine", SOCIETY_ADDRESS_LINE_TABLE)

struct moving {
    struct coa_tool *t;
    struct membership m;
    struct mk_key key;
    const char *path; /* of node.toml */
    struct mk_bytes text;
    struct coa_node_file file;
};

/* In memory only. */
static int address_add(struct moving *x, const struct membership_addresses *contacts,
                       struct mk_fault *reterr)
{
    struct society_peers more = {0};

    for (size_t i = 0; i < contacts->n; i++)
        society_peers_add(&more, contacts->v[i]);
    return society_learn_contacts(&x->m.charter, (struct coa_contacts){more.v, more.n}, reterr);
}

static int address_learn(struct moving *x, const struct membership_addresses *contacts)
{
    struct mk_fault fault;
    int rv = address_add(x, contacts, &fault);

    if (rv == 0)
        rv = membership_charter_write(x->m.charter, x->m.loop, x->m.folder, &fault);
    if (rv == 0)
        rv = door_roots_remember(x->m.loop, x->m.folder, x->m.charter->coalition.peers, &fault);
    return coa_tool_fail(x->t, rv, &fault);
}

/* --- the line --------------------------------------------------------------------------------- */

static const char *address_sign(struct moving *x, const struct membership_move *move)
{
    struct society_address_line line = {x->key.peer, move->routes};
    struct mk_buf text = {0};

    mk_sign_value(&society_address_line_type, &line, LINE_TAG, &x->m.charter->ids.coalition_id,
                  &x->key);
    mk_buf_put_str(&text, LINE_PREFIX);
    mk_base64url_put(&text, mk_encode_in(&x->t->arena, &society_address_line_type, &line));
    return mk_arena_keep(&x->t->arena, &text).p;
}

static bool address_decode(struct society_address_line *ret, struct mk_str text, struct mk_arena *a)
{
    struct mk_buf bytes = {0};
    const bool valid = mk_str_skip(&text, LINE_PREFIX) && mk_base64url_get(&bytes, text) == 0;
    const struct mk_bytes kept = mk_str_bytes(mk_arena_keep(a, &bytes));

    return valid && mk_decode(ret, &society_address_line_type, kept, a, NULL) == 0;
}

static bool address_knows_host(const struct membership *m, const struct mk_peer *peer)
{
    const struct membership_hosts *hosts = &m->state.status.hosts;

    for (size_t i = 0; i < hosts->n; i++) {
        if (mk_peer_eq(&hosts->v[i].peer, peer))
            return true;
    }
    return hosts->n == 0 && mk_peer_eq(&m->charter->founder.peer, peer);
}

/* A host that was added while this member was away proves itself by the chain of rosters. */
static bool address_is_later_host(struct moving *x, const struct society_address_line *line,
                                  uint32_t timeout_ms)
{
    struct membership_call call = {0};
    bool is_host;

    if (address_add(x, &line->contacts, NULL) != 0)
        return false;
    membership_query_wait(&call, &x->m, NULL, &(struct membership_query){membership_query_Show},
                          timeout_ms);
    is_host = mk_roster_has(&call.issuer.roster, &line->host);
    /* The next call learns the roster again. */
    if (is_host)
        (void)membership_keep_roster(&x->m, &call, NULL);
    membership_call_done(&call);
    return is_host;
}

static int address_follow(struct moving *x, const char *text)
{
    struct coa_tool *t = x->t;
    struct society_address_line line;
    struct mk_fault fault;
    uint32_t timeout_ms;
    int status = society_timeout(t, &timeout_ms);

    if (status == 0)
        status =
            coa_tool_fail(t, door_proxy_and_roots_recall(t->loop, x->m.folder, &fault), &fault);
    if (status != 0)
        return status;
    if (!address_decode(&line, mk_str_trim(mk_str_of(text)), &t->arena))
        return coa_tool_misuse(t,
                               "--follow: expected the whole line that begins with " LINE_PREFIX);
    if (mk_verify_value(&society_address_line_type, &line, LINE_TAG,
                        &x->m.charter->ids.coalition_id, &line.host) != 0)
        return coa_tool_error(t, MK_EREFUSED, "the line was altered, or is for another society");
    x->m.awaited = (struct mk_opt_peer){true, line.host};
    if (!address_knows_host(&x->m, &line.host) && !address_is_later_host(x, &line, timeout_ms))
        return coa_tool_error(
            t, MK_EREFUSED,
            "the line is not from a host that %s knows or can verify; ask another host for its "
            "line, or an admin for a new invitation",
            x->m.folder);
    status = address_learn(x, &line.contacts);
    if (status == 0)
        society_renew(t, &x->m, (uint32_t)mk_min(timeout_ms, RENEW_MS));
    if (status == 0 && t->json)
        web_print(t, json_pack("{s:s}", "peer", MK_HEX(&line.host)));
    else if (status == 0)
        coa_tool_print(t, "%s now knows the host's new address.", x->m.folder);
    return status;
}

/* --- a host's own address --------------------------------------------------------------------- */

static int address_read(struct moving *x, struct mk_fault *reterr)
{
    struct mk_arena *a = &x->t->arena;
    int rv = credentials_key_read(x->m.loop, &x->key,
                                  mk_files_join(a, x->m.folder, MK_STR("node.key")), reterr);

    x->path = mk_files_join(a, x->m.folder, MK_STR("node.toml"));
    if (rv == 0)
        rv = coa_disk_read(x->m.loop, &x->text, x->path, COA_FILE_MAX, a, reterr);
    return rv == 0 ? coa_node_file_parse(&x->file, x->path, x->text, reterr) : rv;
}

static void address_set(struct moving *x, const char *key, const char *value)
{
    struct mk_buf line = {0};

    coa_toml_put(&line, "%s = \"%s\"\n", key, value);
    x->text = mk_str_bytes(society_edit(mk_bytes_str(x->text), key, &line, &x->t->arena));
}

/* The address of a proxy or a relay says nothing of the port, so the listener then stays. */
static int address_edit_place(struct moving *x, struct mk_fault *reterr)
{
    struct coa_tool *t = x->t;
    const char *at = coa_tool_word_or(t, "--at", x->file.advertise.p), *was = x->file.listen.p;
    const char *listen = coa_tool_word(t, "--listen", 0);
    struct coa_place p;

    if (coa_place_parse(&p, at != NULL && strcmp(at, "none") != 0 ? at : NULL, listen, &t->arena,
                        reterr) != 0)
        return MK_EINVALID;
    if (listen == NULL &&
        (mk_address_is_url(mk_str_of(p.at)) || strcmp(p.at, MK_ADDRESS_RELAYED) == 0))
        p.listen = was;
    if (coa_tool_has(t, "--at"))
        address_set(x, "advertise", p.at);
    address_set(x, "listen", p.listen);
    return 0;
}

static int address_edit(struct moving *x)
{
    struct coa_tool *t = x->t;
    struct society_peers via = {0};
    struct mk_buf line = {0};
    struct mk_fault fault;
    const int status = society_relays(t, &via);

    if (status != 0)
        return status;
    if ((coa_tool_has(t, "--at") || coa_tool_has(t, "--listen")) &&
        address_edit_place(x, &fault) != 0)
        return coa_tool_misuse(t, "%s", fault.text);
    if (coa_tool_has(t, "--via")) {
        society_peers_put(&line, &via);
        x->text = mk_str_bytes(society_edit(mk_bytes_str(x->text), "peers", &line, &t->arena));
    }
    coa_node_file_done(&x->file);
    x->file = (struct coa_node_file){0};
    if (coa_node_file_parse(&x->file, x->path, x->text, NULL) != 0)
        return coa_tool_error(t, MK_EINVALID,
                              "%s is unchanged, because of its layout; set `advertise`, `listen` "
                              "and `peers` there with an editor",
                              x->path);
    if (mk_str_is(x->file.advertise, MK_ADDRESS_RELAYED) && x->file.peers.n == 0)
        return coa_tool_misuse(t, "nobody could reach this host; give it --at or --via");
    return coa_tool_fail(t, mk_files_write(t->loop, x->path, 0, x->text, &fault), &fault);
}

static bool address_is_published(struct moving *x, const struct membership_move *move)
{
    struct society_peers all = {0};
    size_t before;

    /* If the folder cannot be read, what was last read counts. */
    (void)membership_read(&x->m, x->m.loop, x->m.folder, NULL);
    for (size_t i = 0; i < x->m.charter->coalition.peers.n; i++)
        society_peers_add(&all, x->m.charter->coalition.peers.v[i].address);
    before = all.n;
    for (size_t i = 0; i < move->routes.n; i++)
        society_peers_add(&all, move->routes.v[i]);
    return all.n == before;
}

/* The next invitation is made from the public files, so they must have the change first. */
static int address_change(struct moving *x)
{
    struct coa_tool *t = x->t;
    const struct mk_str listened = mk_arena_str(&t->arena, x->file.listen);
    struct membership_move move;
    uint32_t timeout_ms;
    int status = society_timeout(t, &timeout_ms);

    if (status == 0)
        status = address_edit(x);
    if (status != 0)
        return status;
    move = society_move_of(&x->file, &x->key.peer, &t->arena);
    if (!society_is_running(t, x->m.folder)) {
        coa_tool_note(t, "the host will listen on %s, and announces the change when it starts",
                      x->file.listen.p);
        return address_learn(x, &move.routes);
    }
    if (!mk_str_eq(listened, x->file.listen))
        coa_tool_note(t, "restart the host now, so that it listens on %s", x->file.listen.p);
    for (uint32_t waited = 0; !address_is_published(x, &move); waited += PAUSE_MS) {
        if (waited >= timeout_ms || !coa_tool_pause(t, PAUSE_MS)) {
            coa_tool_note(t, "warning: the hosts have not recorded it yet; this one keeps trying");
            break;
        }
    }
    return 0;
}

static int address_show(struct moving *x)
{
    struct coa_tool *t = x->t;
    const struct membership_move move = society_move_of(&x->file, &x->key.peer, &t->arena);
    struct society_place p = {move.address.p, x->file.listen.p};
    json_t *via;

    if (move.address.n == 0)
        return coa_tool_error(t, MK_EINVALID, "%s advertises no address; give one with --at",
                              x->path);
    for (size_t i = 0; i < x->file.peers.n; i++)
        society_peers_add(&p.via, x->file.peers.v[i].address);
    if (!t->json) {
        coa_tool_print(
            t,
            "%s\nMembers who reach any host follow by themselves. Send the others this:\n"
            "  coalition society address YOUR_DIRECTORY --follow %s",
            society_place_text(&p, &x->key.peer, &t->arena), address_sign(x, &move));
        return 0;
    }
    via = json_array();
    for (size_t i = 0; i < p.via.n; i++)
        json_array_append_new(via, json_string(p.via.v[i].address.p));
    web_print(t, json_pack("{s:s, s:s?, s:s, s:o, s:s}", "peer", MK_HEX(&x->key.peer), "at",
                           strcmp(p.at, MK_ADDRESS_RELAYED) != 0 ? p.at : NULL, "listen", p.listen,
                           "via", via, "line", address_sign(x, &move)));
    return 0;
}

static int address_run(struct moving *x)
{
    struct coa_tool *t = x->t;
    const bool changes =
        coa_tool_has(t, "--at") || coa_tool_has(t, "--listen") || coa_tool_has(t, "--via");
    struct mk_fault fault;
    int status;

    if (coa_tool_has(t, "--follow"))
        return changes ? coa_tool_misuse(t, "--follow excludes --at, --listen and --via")
                       : address_follow(x, coa_tool_word(t, "--follow", 0));
    if (!society_is_host(t, x->m.folder))
        return coa_tool_misuse(t, "%s is no host's directory; give it a host's line with --follow",
                               x->m.folder);
    status = coa_tool_fail(t, address_read(x, &fault), &fault);
    if (status == 0 && changes)
        status = address_change(x);
    return status == 0 ? address_show(x) : status;
}

const char *society_address_text(struct coa_tool *t, const char *folder)
{
    struct moving x = {t};
    struct membership_move move = {0};
    const char *line;

    if (membership_read(&x.m, t->loop, folder, NULL) == 0 && address_read(&x, NULL) == 0)
        move = society_move_of(&x.file, &x.key.peer, &t->arena);
    line = move.address.n > 0 ? address_sign(&x, &move) : NULL;
    coa_node_file_done(&x.file);
    mk_key_done(&x.key);
    membership_done(&x.m);
    return line;
}

int society_follow_own_host(struct coa_tool *t, const char *agent, const char *host)
{
    struct moving own = {t}, member = {t};
    struct mk_fault fault;
    int status = society_open(t, &own.m, host);

    if (status == 0)
        status = coa_tool_fail(t, address_read(&own, &fault), &fault);
    if (status == 0)
        status = society_open(t, &member.m, agent);
    if (status == 0) {
        const struct membership_move move = society_move_of(&own.file, &own.key.peer, &t->arena);
        const struct mk_str nearby = society_nearby(&own.key.peer, own.file.listen.p, &t->arena);

        if (!mk_str_eq(nearby, member.m.state.nearby)) {
            member.m.state.nearby = nearby;
            status = address_learn(&member, &move.routes);
            if (status == 0)
                status = coa_tool_fail(t, membership_write_state(&member.m, &fault), &fault);
        }
    }
    coa_node_file_done(&own.file);
    mk_key_done(&own.key);
    membership_done(&own.m);
    membership_done(&member.m);
    return status;
}

int society_address(struct coa_tool *t)
{
    struct moving x = {t};
    int status = society_open(t, &x.m, coa_tool_word(t, "DIR", 0));

    if (status == 0)
        status = address_run(&x);
    coa_node_file_done(&x.file);
    mk_key_done(&x.key);
    membership_done(&x.m);
    return status;
}
