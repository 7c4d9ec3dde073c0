/* sessions.c - the door's side of one connection to its socket (share.h).
 *
 *     the client sends                       the door answers
 *     {status: {}}                           {status: what `agent status` prints}
 *     {stop: {}}                             {bye: "stopped"}, and the end of its process
 *     {yield: {}}                            the same with "replaced", if only clients keep it
 *     {hello: a setup, with protocol, kind,  {welcome: {secrets, note?}}
 *             build?, network?, proxy?, questions?, connection?}
 *   and after that
 *     {mcp: a message, or null for rubbish}  {mcp: a message}, also unasked
 *     {end: {}}, for the end of MCP's input  {bye: "done"}, once all calls are answered
 *     {call: {id, tool, arguments, word,     {answer: {id, value, question?, meta?: its proof}}
 *             raw?, confirmed?,
 *             unattended?, by_owner?,
 *             progress?}}                    with `progress`, first {downloaded: bytes} now and
 * then {cancel: id} {listen: {"--listen": [text], ...}}    {listening: {lines, port}}; it lasts as
 * the connection
 *
 * Any request may get {refused: {code, what}}, and {bye: why} comes before the door ends. `status`,
 * `stop` and the `protocol` of a hello keep their form, so that any release can replace any door.
 */
#include "gateway/daemon/share.h"
#include "gateway/daemon/upkeep.h"

#include <mosaik/cause.h>
#include <mosaik/files.h>
#include <mosaik/version.h>

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define SESSION_OF(p, member) mk_container_of(p, struct door_session, member)

struct call {
    struct mk_list node;
    struct door_session *session;
    struct door_request request;
    json_t *asked;
};

static void sessions_refuse(struct door_session *s, int err, const char *what)
{
    door_channel_send(&s->channel, "refused",
                      json_pack("{s:i,s:o}", "code", err, "what", json_string(what)));
}

static void sessions_leave(struct door_session *s, const char *farewell)
{
    door_channel_send(&s->channel, "bye", json_string(farewell));
    door_channel_finish(&s->channel);
}

/* --- without a greeting ----------------------------------------------------------------------- */

static void sessions_status(struct door_session *s, json_t *unused)
{
    static const char *const owners[] = {[DOOR_OWNER_PROGRAM] = "program",
                                         [DOOR_OWNER_USER] = "user",
                                         [DOOR_OWNER_CLIENTS] = "clients"};
    struct door *d = s->share->door;
    json_t *troubles = json_array(), *causes = json_array(), *why;
    const char *path;

    (void)unused;
    door_upkeep_look(d);
    json_object_foreach(d->upkeep.troubles, path, why)
    {
        const bool is_rollback =
            d->upkeep.rollback_path != NULL && strcmp(path, d->upkeep.rollback_path) == 0;

        json_array_append_new(
            causes, json_string(mk_cause_name(is_rollback ? MK_CAUSE_ROLLBACK : MK_CAUSE_OTHER)));
        json_array_append_new(troubles, json_string(web_str(why).p));
    }
    door_channel_send(
        &s->channel, "status",
        json_pack("{s:b,s:i,s:s,s:s,s:I,s:o,s:s,s:o,s:o,s:o,s:o}", "running", true, "pid",
                  (int)getpid(), "kept_by", owners[s->share->owner], "release", MK_RELEASE, "up_s",
                  (json_int_t)((mk_now(d->loop) - d->opened_ns) / MK_S), "file",
                  json_string(d->file), "fingerprint", MK_HEX(&d->catalog.fingerprint), "clients",
                  door_share_clients(s->share), "duties", door_share_duties(s->share), "troubles",
                  troubles, "trouble_causes", causes));
}

static void sessions_end_door(struct door_session *s, bool may, const char *farewell,
                              const char *why)
{
    struct mk_fault fault;

    if (!may) {
        mk_fault(&fault, MK_EINUSE, "this agent's gateway runs %s; end its process, %d",
                 s->share->owner == DOOR_OWNER_PROGRAM ? "as part of a program" : "already",
                 (int)getpid());
        sessions_refuse(s, MK_EINUSE, fault.text);
        return;
    }
    /* This copy stays open, so the client sees the end only when the HOME is free. */
    (void)fcntl(s->channel.fd, F_DUPFD_CLOEXEC, 0);
    door_share_end(s->share, farewell, why);
}

static void sessions_stop(struct door_session *s, json_t *unused)
{
    (void)unused;
    sessions_end_door(s, s->share->owner != DOOR_OWNER_PROGRAM, "stopped", "it was stopped");
}

static void sessions_yield(struct door_session *s, json_t *unused)
{
    (void)unused;
    sessions_end_door(s, s->share->owner == DOOR_OWNER_CLIENTS, "replaced",
                      "`agent run` takes over");
}

/* Only an MCP server is there for as long as its worker. Listeners, pages and hooks are not.  */
static int sessions_connect(struct door_session *s, const json_t *hello, struct mk_fault *reterr)
{
    const json_t *folder =
        json_object_get(hello, web_has(hello, "directory") ? "directory" : "folder");
    uint64_t id = 0;

    if (web_is(hello, "kind", "mcp") && !web_get_u64(&id, hello, "connection"))
        id = door_connection_id(s->share->door->loop);
    return door_connection_open(&s->connection, s->share->door,
                                door_setup_unpack(json_object_get(hello, "worker"), &s->tool.arena),
                                door_setup_unpack(folder, &s->tool.arena), id, reterr);
}

static void sessions_hello(struct door_session *s, json_t *hello)
{
    const char *note = NULL;
    struct mk_fault fault;
    int rv = door_share_admit(s->share, &note, hello, &fault);

    if (rv == 0)
        rv = sessions_connect(s, hello, &fault);
    if (rv != 0 && rv != MK_ECLOSED)
        sessions_refuse(s, rv, fault.text);
    if (rv != 0)
        return;
    s->client.connection = &s->connection;
    memcpy(s->client.worker, s->connection.worker, sizeof s->client.worker);
    s->client.worker_named = s->connection.named;
    s->kind = mk_arena_printf(&s->tool.arena, "%.16s", web_get_text(hello, "kind"));
    s->timeout_ms = (uint32_t)web_get_number(hello, "timeout_ms");
    s->client.brief = json_is_true(json_object_get(hello, "brief"));
    s->client.call_tools = json_is_true(json_object_get(hello, "call_tools"));
    s->client.questions = web_get_number(hello, "questions");
    door_channel_send(
        &s->channel, "welcome",
        json_pack("{s:b,s:s*}", "secrets", s->share->door->broker != NULL, "note", note));
}

/* --- MCP -------------------------------------------------------------------------------------- */

static void sessions_end_when_answered(struct door_session *s)
{
    if (s->input_ended && mk_list_empty(&s->client.exchanges))
        sessions_leave(s, "done");
}

static void sessions_send(struct door_client *client, json_t *message, unsigned status)
{
    struct door_session *s = SESSION_OF(client, client);

    (void)status;
    door_channel_send(&s->channel, "mcp", json_incref(message));
    sessions_end_when_answered(s);
}

static void sessions_mcp(struct door_session *s, json_t *message)
{
    struct mk_buf text = {0};

    if (message != NULL && !json_is_null(message))
        web_dump(&text, message, 0);
    door_mcp_receive(&s->client, mk_buf_bytes(&text), NULL);
    mk_buf_done(&text);
}

static void sessions_end_input(struct door_session *s, json_t *unused)
{
    (void)unused;
    s->input_ended = true;
    door_mcp_end_input(&s->client);
    sessions_end_when_answered(s);
}

void door_sessions_tell(struct door *d, const char *method)
{
    mk_list_each_of (struct door_session, s, &d->share->sessions, node) {
        if (s->client.greeted && !s->input_ended)
            door_rpc_send(&s->client, json_pack("{s:s}", "method", method));
    }
}

/* --- plain calls ------------------------------------------------------------------------------ */

static void sessions_forget(struct call *c)
{
    door_cancel(&c->request);
    mk_list_del(&c->node);
    json_decref(c->asked);
    mk_free(c);
}

static void sessions_answer(struct door_request *r, const struct door_answer *a)
{
    struct call *c = mk_container_of(r, struct call, request);

    door_channel_send(&c->session->channel, "answer",
                      json_pack("{s:O?,s:O,s:s*,s:o*}", "id", json_object_get(c->asked, "id"),
                                "value", a->value, "question", a->question, "meta",
                                a->proof != NULL ? door_mcp_proof(a) : NULL));
    sessions_forget(c);
}

static void sessions_waiting(struct door_request *r)
{
    struct call *c = mk_container_of(r, struct call, request);

    if (r->downloaded > 0 && json_is_true(json_object_get(c->asked, "progress")))
        door_channel_send(&c->session->channel, "downloaded",
                          json_integer((json_int_t)r->downloaded));
}

static void sessions_call(struct door_session *s, json_t *asked)
{
    struct call *c = mk_alloc(sizeof *c);

    c->session = s;
    c->asked = json_incref(asked);
    c->request =
        (struct door_request){.done = sessions_answer,
                              .waiting = sessions_waiting,
                              .raw = json_is_true(json_object_get(asked, "raw")),
                              .confirmed = json_is_true(json_object_get(asked, "confirmed")),
                              .word = web_get_text(asked, "word"),
                              .timeout_ms = &s->timeout_ms,
                              .pid = &s->pid};
    if (strcmp(s->kind, "command") == 0)
        door_worker_note(s->share->door, s->client.worker, 0);
    c->request.from_shell = !c->request.raw;
    c->request.unattended = json_is_true(json_object_get(asked, "unattended"));
    c->request.by_person = json_is_true(json_object_get(asked, "by_owner")) ||
                           (c->request.from_shell && c->request.confirmed);
    if (json_is_true(json_object_get(asked, "by_owner"))) {
        memcpy(c->request.worker, DOOR_OWNER_WORKER, sizeof DOOR_OWNER_WORKER);
        c->request.worker_named = true;
    } else {
        c->request.connection = s->client.connection;
    }
    mk_list_add_tail(&s->calls, &c->node);
    door_call(s->share->door, &c->request, web_get_text(asked, "tool"),
              json_object_get(asked, "arguments"));
}

static void sessions_cancel(struct door_session *s, json_t *id)
{
    mk_list_each_of (struct call, c, &s->calls, node) {
        if (id == NULL || json_equal(id, json_object_get(c->asked, "id")))
            sessions_forget(c);
    }
}

/* --- HTTP: the server reads the client's command line, and reports to it ---------------------- */

static const char *sessions_word(const struct coa_tool *t, const char *name, unsigned i)
{
    struct door_session *s = SESSION_OF(t, tool);

    return door_setup_unpack(json_array_get(json_object_get(s->words, name), i), &s->tool.arena);
}

static int sessions_fail(struct coa_tool *t, int err, const struct mk_fault *fault)
{
    if (err != 0)
        sessions_refuse(SESSION_OF(t, tool), err, fault->text);
    return err != 0;
}

static int sessions_read(struct coa_tool *t, const char *path, bool secret, struct mk_bytes *ret)
{
    struct mk_buf file = {0};
    struct mk_fault fault;
    int rv =
        mk_files_read(t->loop, &file, path, secret ? MK_FILES_SECRET : 0, COA_FILE_MAX, &fault);

    *ret = mk_str_bytes(mk_arena_keep(&t->arena, &file));
    return sessions_fail(t, rv != 0 ? MK_EINVALID : 0, &fault);
}

static int sessions_write(struct coa_tool *t, const char *path, bool secret,
                          struct mk_bytes content)
{
    struct mk_fault fault;
    int rv = mk_files_store(path, secret ? MK_FILES_NEW : 0, secret ? 0600 : 0644, content, &fault);

    return sessions_fail(t, rv, &fault);
}

static void sessions_print(struct coa_tool *t, struct mk_bytes line)
{
    json_array_append_new(SESSION_OF(t, tool)->printed, json_stringn((const char *)line.p, line.n));
}

static void sessions_listen(struct door_session *s, json_t *words)
{
    if (s->words != NULL)
        return;
    s->words = json_incref(words);
    s->printed = json_array();
    if (door_http_open(&s->http, s->share->door, &s->tool, &s->timeout_ms) != 0)
        return;
    door_http_set_brief(s->http, s->client.brief);
    door_http_set_call_tools(s->http, s->client.call_tools);
    door_http_set_worker(s->http, s->client.worker, s->client.worker_named);
    door_channel_send(
        &s->channel, "listening",
        json_pack("{s:O,s:i}", "lines", s->printed, "port", (int)door_http_port(s->http)));
}

/* --- the connection --------------------------------------------------------------------------- */

static void sessions_message(struct door_channel *channel, json_t *message)
{
    static const struct {
        const char *key;
        void (*handle)(struct door_session *s, json_t *value);
        bool greeted;
    } kinds[] = {{"mcp", sessions_mcp, true},        {"call", sessions_call, true},
                 {"cancel", sessions_cancel, true},  {"end", sessions_end_input, true},
                 {"listen", sessions_listen, true},  {"hello", sessions_hello, false},
                 {"status", sessions_status, false}, {"stop", sessions_stop, false},
                 {"yield", sessions_yield, false}};
    struct door_session *s = SESSION_OF(channel, channel);

    if (s->share->farewell != NULL)
        return;
    for (size_t i = 0; i < MK_COUNT(kinds); i++) {
        json_t *value = json_object_get(message, kinds[i].key);

        if (value != NULL && kinds[i].greeted == (s->kind != NULL)) {
            kinds[i].handle(s, value);
            return;
        }
    }
    if (message == NULL && s->kind != NULL) /* its wrapping has nested a message too deeply */
        sessions_mcp(s, NULL);
    else
        sessions_refuse(s, MK_EMALFORMED, "the gateway knows no such message");
}

static void sessions_end(struct door_channel *channel)
{
    door_session_close(SESSION_OF(channel, channel));
}

void door_session_open(struct door_share *share, int fd, int pid)
{
    static const struct coa_tool_ops ops = {.word = sessions_word,
                                            .read = sessions_read,
                                            .write = sessions_write,
                                            .print = sessions_print,
                                            .fail = sessions_fail};
    struct door_session *s = mk_alloc(sizeof *s);

    *s = (struct door_session){
        .share = share,
        .channel = {sessions_message, sessions_end, .paced = true},
        .pid = pid,
        .client = {share->door, sessions_send, DOOR_STDIO_CALLER, .timeout_ms = &s->timeout_ms},
        .tool = {&ops, "coalition mcp", .loop = share->door->loop}};
    mk_list_init(&s->client.exchanges);
    mk_list_init(&s->calls);
    mk_list_add_tail(&share->sessions, &s->node);
    door_channel_open(&s->channel, share->door->loop, fd);
}

void door_session_close(struct door_session *s)
{
    if (s->kind != NULL)
        s->share->used_ns = mk_now(s->share->door->loop);
    door_connection_close(&s->connection);
    door_http_close(s->http);
    door_rpc_drop_all(&s->client);
    sessions_cancel(s, NULL);
    door_channel_close(&s->channel);
    mk_list_del(&s->node);
    json_decref(s->words);
    json_decref(s->printed);
    mk_arena_done(&s->tool.arena);
    mk_free(s);
}
