/* cmd_tickets.c - `coalition tickets`; see also revoke.c and issuer_remote.c
 * (spec/services.md, "Ticket issuer").
 *
 * An issuer is a roster of signers. For `issue` its members come together with their key files:
 * each signs the same claims, a majority makes the ticket, and the ticket is judged as a
 * component would judge it before it is handed out. `show` reads any ticket; with the
 * issuer's coalition file it also says whether the ticket holds. */
#include "issuer.h"
#include "confirm.h"
#include "gateway/directory/proxy.h"
#include "issuer_remote.h"
#include "membership/membership.h"
#include "target.h"

#include <internal/os.h>
#include <mosaik/files.h>
#include <mosaik/text.h>
#include <mosaik/issuers.h>
#include <mosaik/ticket.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define DAY_SECONDS 86400u

struct tickets_input {
    const char *verb, *file; /* issue: the coalition file; show: the ticket */
    const char *keys[MK_ROSTER_MAX];
    unsigned n_keys;
    bool yes;
    const char *sub, *aud, *scope, *out;
    const char *files[REVOKE_MAX]; /* revoke: tickets */
    unsigned n_files;
    const char *issuer;        /* show: the coalition file to judge by */
    struct mk_opt_peer bearer; /* --sub */
    struct reach reach;
    struct revoke revoke;
    uint64_t days, life_s, from;
    bool json;
};

static bool tickets_is(const struct tickets_input *in, const char *verb)
{
    return strcmp(in->verb, verb) == 0;
}

static void tickets_check_input(const struct tickets_input *in)
{
    const bool issues = tickets_is(in, "issue"), requests = tickets_is(in, "request");
    const bool revokes = tickets_is(in, "revoke");

    if (tickets_is(in, "show"))
        return;
    if (in->n_keys == 0)
        wrong_usage("--key is missing");
    if (!issues && !revokes && in->n_keys > 1)
        wrong_usage("%s takes one --key, your own", in->verb);
    if (revokes && in->revoke.n_jti + in->n_files == 0 && in->revoke.list == NULL &&
        in->sub == NULL)
        wrong_usage("--jti is missing");
    if (in->revoke.n_jti + in->n_files > REVOKE_MAX)
        wrong_usage("give --jti and --file at most %u times together", REVOKE_MAX);
    if (revokes && in->revoke.offline && in->out == NULL)
        wrong_usage("--offline needs --output, the file for the list");
    if (issues && in->sub == NULL)
        wrong_usage("--sub is missing");
    if (in->days != 0 && in->life_s != 0)
        wrong_usage("--days and --seconds exclude each other");
    if ((issues || requests) && in->aud == NULL)
        wrong_usage("--aud is missing");
    if (requests && in->from != 0)
        wrong_usage("--from is for issue; a requested ticket is valid at once");
    if ((issues || requests) && in->sub != NULL && in->scope == NULL)
        wrong_usage("--scope is missing: may the bearer read, write, or \"read write\"?");
}

static void tickets_take_jti(const struct cli_option *o, const char *value)
{
    struct mk_b16 *jti = (struct mk_b16 *)o->to + *o->count;

    if (mk_unhex(jti->b, sizeof jti->b, value, strlen(value)) != 0)
        wrong_usage("--jti is \"%s\"; it must be 32 hex digits", value);
}

static void tickets_parse(struct tickets_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"key", 'k', "FILE",
         "issue, request, list, revoke: your own key, or the keys of members of the issuer's "
         "roster, one --key each",
         .text = in->keys, .count = &in->n_keys, .max = MK_ROSTER_MAX},
        {"sub", 's', "PEER",
         "issue, request, list, revoke: the bearer's peer id (request: by default your own; "
         "revoke: all its tickets)",
         .text = &in->sub},
        {"aud", 'a', "ID",
         "issue, request: a component of FILE by role, name or kind, or any stable id",
         .text = &in->aud},
        {"scope", 'c', "SCOPE",
         "issue, request: read, write, or \"read write\"; in place of read, read:SURFACE for each "
         "surface",
         .text = &in->scope},
        {"days", 'd', "N", "issue, request: the lifetime, 1 to 90 days (default: 30)",
         .number = &in->days, .min = 1, .max = MK_TICKET_DAYS_MAX, .unit_ms = 24 * HOUR_MS},
        {"seconds", 'e', "S", "issue, request: the lifetime, instead of --days",
         .number = &in->life_s, .min = 1, .max = MK_TICKET_DAYS_MAX * DAY_SECONDS,
         .unit_ms = SECOND_MS},
        {"from", 'f', "UNIX_SECONDS", "issue: when its lifetime begins (default: now)",
         .number = &in->from, .min = 1, .max = UINT64_C(1) << 40},
        {"output", 'o', "OUT", "issue, request, revoke: write the ticket or the list to this file",
         .text = &in->out},
        {"jti", 'r', "HEX", "revoke: the ticket's jti, as issue and show print it; may be repeated",
         .take = tickets_take_jti, .to = in->revoke.jti, .count = &in->revoke.n_jti,
         .max = REVOKE_MAX},
        {"file", 0, "TICKET", "revoke: the ticket in this file; may be repeated", .text = in->files,
         .count = &in->n_files, .max = REVOKE_MAX},
        {"list", 'l', "FILE", "revoke: an earlier list, whose tickets stay revoked",
         .text = &in->revoke.list},
        {"replace", 'R', NULL,
         "revoke: replace the newest list; tickets that --jti and --list do not name are admitted "
         "again",
         .given = &in->revoke.replace},
        {"offline", 'n', NULL, "revoke: write the list without distributing it",
         .given = &in->revoke.offline},
        {"ticket", 0, "FILE", "request: present this ticket to the issuer; may be repeated",
         .text = in->reach.tickets, .count = &in->reach.n_tickets, .max = MK_TICKETS_MAX},
        {"attest", 0, "FILE", "request: settings for presenting a TDX quote",
         .text = &in->reach.attest},
        {"yes", 0, NULL, "revoke: do not ask for confirmation on a terminal", .given = &in->yes},
        OPTION_TIMEOUT(&in->revoke, "the signers, or for a node to receive the revocation"),
        {"issuer", 'i', "FILE", "show: verify the ticket against this coalition file's issuer",
         .text = &in->issuer},
        {0},
    };
    const struct syntax syntax = {
        .usage = "request FILE\nissue FILE\nlist FILE\nrevoke FILE\nshow TICKET",
        .options = options,
        .json = JSON_ONE,
        .verbs = (const char *const[]){"request", "issue", "list", "revoke", "show", NULL},
        .least = 2,
        .most = 2,
    };
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    in->verb = w.v[0];
    in->file = w.v[1];
    in->json = w.json;
    tickets_check_input(in);
}

/* As a component would: the roster, the signatures, the times. */
static int tickets_judge(const struct issuer *i, struct mk_bytes ticket, const struct mk_claims *c,
                         uint64_t now_s, struct mk_fault *reterr)
{
    struct mk_issuer_book *book = mk_issuer_book_new();
    struct mk_claims again;
    int rv = mk_issuer_book_add(book, &i->ids.tickets_root, &i->roster, reterr);

    if (rv == 0)
        rv = mk_ticket_check(&again, ticket, mk_issuer_book_issuers(book), &i->ids.tickets_root,
                             &c->aud, &c->sub, MK_SCOPE_HOST, now_s * 1000, reterr);
    mk_issuer_book_free(book);
    return rv;
}

/* --- issue ------------------------------------------------------------------------------- */

static int tickets_take_scope(struct mk_claims *c, const char *scope)
{
    if (mk_scope_parse(c, mk_str_of(scope != NULL ? scope : "read write"), NULL) == 0)
        return 0;
    return complain(STATUS_USAGE,
                    "--scope is \"%s\"; it must be read, write or \"read write\", or list surfaces "
                    "as in \"read:refunds read:pool\"",
                    scope);
}

static int tickets_take_audience(struct mk_claims *c, const struct issuer *i, const char *aud)
{
    struct coa_component named;
    enum coa_module_kind kind;
    struct mk_arena arena = {0};
    struct mk_fault fault;
    int rv;

    if (mk_id_unhex(&c->aud, mk_str_of(aud)) == 0)
        return 0;
    rv = coa_file_component(&named, &i->f, aud, &arena, &fault);
    mk_arena_done(&arena);
    if (rv != 0 && coa_module_kind_of(&kind, mk_str_of(aud)) == 0)
        return complain(STATUS_CHECK, "--aud: the coalition does not ship %s", aud);
    if (rv != 0)
        return complain_from(
            STATUS_USAGE, &fault,
            "--aud is \"%s\"; it must be a stable id of 64 hex digits, without 0x, or "
            "a component of the file: %s",
            aud, fault.text);
    c->aud = named.reference.stable_id;
    return 0;
}

static int tickets_take_claims(struct mk_claims *ret, const struct tickets_input *in,
                               const struct issuer *i)
{
    struct mk_claims c = {.iss = i->ids.tickets_root, .iat = (uint64_t)time(NULL)};
    const uint64_t life_s =
        in->life_s != 0 ? in->life_s : (in->days != 0 ? in->days : 30) * DAY_SECONDS;
    int status = tickets_take_scope(&c, in->scope);
    char date[MK_DATE_TEXT];

    if (status == 0)
        status = tickets_take_audience(&c, i, in->aud);
    if (status != 0)
        return status;
    c.sub = in->bearer.v;
    mk_os_random(c.jti, sizeof c.jti);
    c.nbf = in->from != 0 ? in->from : c.iat;
    c.exp = mk_min(mk_max(c.nbf, c.iat) + life_s, c.iat + MK_TICKET_DAYS_MAX * DAY_SECONDS);
    if (c.nbf >= c.exp)
        return complain(
            STATUS_USAGE,
            "--from is after the ticket's end, which is at most %u days from now; issue it later",
            MK_TICKET_DAYS_MAX);
    if (c.exp < c.nbf + life_s)
        complain(STATUS_DONE,
                 "warning: a ticket ends at most %u days after it is issued, so this one ends "
                 "early, at %s",
                 MK_TICKET_DAYS_MAX, mk_date_text(c.exp, date));
    *ret = c;
    return 0;
}

static json_t *tickets_json_claims(const struct mk_claims *c)
{
    struct mk_buf text = {0};
    json_t *o;

    mk_claims_format(c, &text);
    o = json_loadb((const char *)text.p, text.n, 0, NULL);
    mk_buf_done(&text);
    return o;
}

static void tickets_print_claims(const struct mk_claims *c)
{
    struct mk_buf scope = {0};
    char hex[MK_ID_HEX];

    printf("iss    %s\n", mk_id_hex(&c->iss, hex));
    printf("sub    %s\n", mk_peer_hex(&c->sub, hex));
    printf("aud    %s\n", mk_id_hex(&c->aud, hex));
    mk_scope_format(c, &scope);
    printf("scope  %s\n", mk_buf_text(&scope));
    mk_buf_done(&scope);
    printf("iat    %llu\nnbf    %llu\nexp    %llu\n", (unsigned long long)c->iat,
           (unsigned long long)c->nbf, (unsigned long long)c->exp);
    mk_hex(hex, c->jti, sizeof c->jti);
    printf("jti    %s\n", hex);
}

static int tickets_hand_out(const struct tickets_input *in, const struct mk_claims *c,
                            struct mk_bytes ticket)
{
    int status = in->out != NULL ? save_file(in->out, ticket, 0600) : 0;

    if (status != 0)
        return status;
    if (in->json) {
        print_report(json_pack("{s:o, s:o}", "ticket", json_hex(ticket.p, ticket.n), "claims",
                               tickets_json_claims(c)));
    } else {
        tickets_print_claims(c);
        if (in->out == NULL)
            print_hex(ticket);
    }
    return STATUS_DONE;
}

static int tickets_issue_by(const struct tickets_input *in, const struct issuer *i)
{
    struct mk_buf ticket = {0};
    struct mk_fault fault = {{0}};
    struct mk_claims c = {0};
    int status = tickets_take_claims(&c, in, i);

    if (status == 0)
        status = issuer_ticket(i, &ticket, &c, in->keys, in->n_keys);
    if (status == 0)
        status = complain_of(tickets_judge(i, mk_buf_bytes(&ticket), &c, c.nbf, &fault), &fault);
    if (status == 0)
        status = tickets_hand_out(in, &c, mk_buf_bytes(&ticket));
    mk_buf_done(&ticket);
    return status;
}

/* --- a running issuer ------------------------------------------------------------------------- */

static int tickets_request(const struct tickets_input *in, const struct issuer *i)
{
    struct mk_buf ticket = {0};
    struct mk_claims c = {0};
    int status = tickets_take_claims(&c, in, i);
    const struct mk_ticket_request r = {c.iss,   c.aud,         in->bearer, c.read,
                                        c.write, c.exp - c.iat, c.surfaces};

    if (status == 0)
        status = remote_request(&ticket, in->file, &in->reach, &r);
    if (status == 0 && mk_ticket_claims(&c, mk_buf_bytes(&ticket)))
        status = tickets_hand_out(in, &c, mk_buf_bytes(&ticket));
    mk_buf_done(&ticket);
    return status;
}

/** Is the only key the operator's, and not a majority by itself? Then running signers are asked. */
static bool tickets_by_operator(const struct tickets_input *in, const struct issuer *i)
{
    const struct mk_opt_peer *stated =
        i->f.issuer.operator.some ? &i->f.issuer.operator : &i->f.operator;
    struct mk_key key;
    bool is;

    if (in->n_keys != 1 || !stated->some || load_key(&key, in->keys[0], NULL) != 0)
        return false;
    is = mk_peer_eq(&key.peer, &stated->v) &&
         !(i->roster.peers.n == 1 && mk_peer_eq(&key.peer, i->roster.peers.v));
    mk_key_done(&key);
    return is;
}

/* Would a society's hosts obey this revocation? MK_EREFUSED: no. Another error: they decide by
 * quorum, and none answered. It is 0 for any other issuer. */
static int tickets_ask_hosts(const struct tickets_input *in, const struct issuer *i,
                             struct membership_revocation what, struct mk_fault *reterr)
{
    const struct membership_query q = {membership_query_CheckRevocation, .u.revocation = what};
    struct mk_arena a = {0};
    struct membership m = {.folder = mk_files_beside(&a, in->file, MK_STR("."))};
    struct membership_call call = {0};
    struct mk_env *loop = NULL;
    int rv = mk_loop_open(&loop, NULL, reterr);

    _Static_assert(REVOKE_MAX <= MEMBERSHIP_JTIS_MAX, "the query has room for every --jti");
    m.loop = loop;
    if (rv == 0 && membership_read(&m, loop, m.folder, NULL) != 0) /* a copy of the public files */
        /* The charter stays NULL if this fails too. */
        (void)membership_charter_read(&m.charter, loop, m.folder, NULL);
    if (m.charter != NULL && mk_id_eq(&m.charter->ids.tickets_root, &i->ids.tickets_root)) {
        door_proxy_and_roots_recall(loop, m.folder, NULL);
        rv = membership_query_wait(&call, &m, NULL, &q, in->revoke.timeout_ms / 2);
        *reterr = call.fault;
        /* A sole signer may be stopped, or not belong to a society. */
        if (call.issuer.roster.epoch <= 1 &&
            (rv != MK_EREFUSED ||
             (m.state.name.n == 0 && mk_cause_of(rv, reterr) != MK_CAUSE_INVALID)))
            rv = 0;
    }
    membership_call_done(&call);
    membership_done(&m);
    mk_loop_free(loop);
    mk_arena_done(&a);
    return rv;
}

/* Puts the ids of --file before those of --jti. */
static int tickets_take_files(struct revoke *r, const struct tickets_input *in,
                              const struct issuer *i)
{
    struct mk_fault fault = {{0}};
    struct mk_arena a = {0};
    int status = 0;

    memmove(r->jti + in->n_files, r->jti, r->n_jti * sizeof *r->jti);
    r->n_jti += in->n_files;
    r->n_verified = in->n_files;
    for (unsigned k = 0; status == 0 && k < in->n_files; k++) {
        const char *path = in->files[k];
        struct mk_bytes ticket;
        struct mk_claims c;

        if (load_kept(&a, path, &ticket, &fault) != 0)
            status = complain_from(STATUS_USAGE, &fault, "%s", fault.text);
        else if (!mk_ticket_claims(&c, ticket))
            status =
                complain(STATUS_USAGE, "%s: not a ticket of an issuer" TICKET_FILE_ADVICE, path);
        else if (!mk_id_eq(&c.iss, &i->ids.tickets_root))
            status = complain(STATUS_CHECK,
                              "nothing was revoked: %s is another issuer's ticket; give that "
                              "issuer's coalition file",
                              path);
        else
            memcpy(r->jti[k].b, c.jti, sizeof c.jti);
        if (status == 0 && c.exp <= (uint64_t)time(NULL))
            complain(STATUS_DONE, "warning: %s has expired, so revoking it changes nothing", path);
    }
    mk_arena_done(&a);
    return status;
}

/* Which of a bearer's tickets the signers had on record is known only afterwards. */
static int tickets_ask_about_held(const struct tickets_input *in, const struct issuer *i,
                                  const struct mk_buf *held, struct mk_fault *reterr)
{
    const size_t n = mk_min(held->n / sizeof(struct mk_b16), MEMBERSHIP_JTIS_MAX);

    return tickets_ask_hosts(
        in, i, (struct membership_revocation){.jtis = {(const void *)held->p, n}}, reterr);
}

static int tickets_revoke(const struct tickets_input *in, const struct issuer *i)
{
    struct revoke r = in->revoke;
    const bool remote = !r.offline && !r.replace && r.list == NULL && tickets_by_operator(in, i);
    struct mk_fault fault = {{0}};
    struct mk_buf held = {0};
    struct mk_arena a = {0};
    int rv = 0, status = tickets_take_files(&r, in, i);

    if (status != 0)
        return status;
    if (!remote && in->bearer.some)
        return complain(STATUS_USAGE, "--sub needs the running signers' records: give the "
                                      "operator's key alone, or name each --jti");
    if (!r.offline)
        rv = tickets_ask_hosts(in, i, (struct membership_revocation){in->bearer, {r.jti, r.n_jti}},
                               &fault);
    /* Read replicas still refuse an earlier ticket once it is listed. */
    if (rv == MK_EREFUSED && mk_cause_of(rv, &fault) != MK_CAUSE_STALE)
        return complain_from(STATUS_CHECK, &fault, "nothing was revoked: %s", fault.text);
    if (path_exists(mk_files_beside(&a, in->file, MK_STR(MEMBERSHIP_STATE))))
        fputs("warning: a society's members get new tickets regularly; to end a membership, use "
              "`coalition society remove`\n",
              stderr);
    mk_arena_done(&a);
    status = remote ? remote_revoke(&r, &held, &in->reach, in->bearer.some ? &in->bearer.v : NULL)
                    : revoke_run(&r);
    if (status == 0 && rv == 0 && held.n > 0)
        rv = tickets_ask_about_held(in, i, &held, &fault);
    mk_buf_done(&held);
    if (status != 0 || rv == 0)
        return status;
    if (rv == MK_EREFUSED)
        return complain_from(STATUS_CHECK, &fault, "the list is stored, but %s", fault.text);
    return complain_from(
        STATUS_TIMEOUT, &fault,
        "the list is stored, but its effect is not confirmed: %s; repeat this command "
        "when a majority of the hosts runs",
        fault.text);
}

static int tickets_run(const struct tickets_input *in)
{
    struct issuer i;
    int status = issuer_open(&i, in->file);

    if (status != 0)
        return status;
    if (tickets_is(in, "issue"))
        status = tickets_issue_by(in, &i);
    else if (tickets_is(in, "request"))
        status = tickets_request(in, &i);
    else if (tickets_is(in, "revoke"))
        status = confirm(in->yes, "A revoked ticket of %s can never be used again.", in->file) == 0
                     ? tickets_revoke(in, &i)
                     : STATUS_CHECK;
    else
        status =
            remote_list(in->file, &in->reach, in->bearer.some ? &in->bearer.v : NULL, in->json);
    issuer_done(&i);
    return status;
}

/* --- show -------------------------------------------------------------------------------- */

struct shown {
    struct mk_claims claims;
    struct mk_signed_ticket signed_;
};

static int tickets_read(struct shown *ret, struct mk_bytes bytes, struct mk_arena *arena,
                        struct mk_fault *reterr)
{
    struct mk_ticket t;
    int rv = bytes.n > MK_TICKET_MAX
                 ? mk_fault(reterr, MK_ELIMIT, "a ticket has at most %u bytes", MK_TICKET_MAX)
                 : mk_decode(&t, &mk_ticket_type, bytes, arena, reterr);

    if (rv == 0)
        rv = mk_decode(&ret->signed_, &mk_signed_ticket_type, t.data, arena, reterr);
    if (rv == 0)
        rv = mk_claims_parse(&ret->claims, ret->signed_.claims, reterr);
    if (rv == 0 && !mk_id_eq(&t.class, &ret->claims.iss))
        rv = mk_fault(reterr, MK_EMALFORMED, "its class is not its issuer's root");
    return rv;
}

/* why: empty when it holds, else the reason. */
static int tickets_judged(const struct tickets_input *in, const struct shown *s,
                          struct mk_bytes ticket, struct mk_fault *why)
{
    struct issuer i;
    int status = issuer_open(&i, in->issuer);

    if (status != 0)
        return status;
    if (tickets_judge(&i, ticket, &s->claims, (uint64_t)time(NULL), why) == 0)
        why->text[0] = '\0';
    issuer_done(&i);
    return 0;
}

static void tickets_show_text(const struct shown *s, const struct mk_fault *why)
{
    tickets_print_claims(&s->claims);
    printf("epoch  %llu\n", (unsigned long long)s->signed_.epoch);
    for (size_t i = 0; i < s->signed_.signatures.n; i++)
        printf("signed %s\n", MK_HEX(&s->signed_.signatures.v[i].peer));
    if (why == NULL)
        puts("the signatures were not verified: --issuer was not given");
    else
        printf("%s%s\n", why->text[0] == '\0' ? "it holds" : "refused: ", why->text);
}

static json_t *tickets_show_json(const struct shown *s, struct mk_bytes ticket,
                                 const struct mk_fault *why)
{
    json_t *signers = json_array();

    for (size_t i = 0; i < s->signed_.signatures.n; i++)
        json_array_append_new(signers, json_id(&s->signed_.signatures.v[i].peer));
    return json_pack("{s:o, s:o, s:I, s:o, s:s, s:o}", "ticket", json_hex(ticket.p, ticket.n),
                     "claims", tickets_json_claims(&s->claims), "epoch",
                     (json_int_t)s->signed_.epoch, "signers", signers, "verdict",
                     why == NULL            ? "unchecked"
                     : why->text[0] == '\0' ? "ok"
                                            : "refused",
                     "reason",
                     why != NULL && why->text[0] != '\0' ? json_string(why->text) : json_null());
}

static int tickets_show_bytes(const struct tickets_input *in, struct mk_bytes ticket)
{
    struct mk_fault fault = {{0}};
    struct mk_arena arena = {0};
    struct shown s;
    bool judging = in->issuer != NULL;
    int status, rv = tickets_read(&s, ticket, &arena, &fault);

    if (rv != 0) {
        status = complain_from(STATUS_USAGE, &fault,
                               "%s: not a ticket of an issuer: %s" TICKET_FILE_ADVICE, in->file,
                               fault.text);
    } else {
        status = judging ? tickets_judged(in, &s, ticket, &fault) : 0;
        if (status == 0 && in->json)
            print_report(tickets_show_json(&s, ticket, judging ? &fault : NULL));
        else if (status == 0)
            tickets_show_text(&s, judging ? &fault : NULL);
        if (status == 0 && fault.text[0] != '\0')
            status = STATUS_CHECK;
    }
    mk_arena_done(&arena);
    return status;
}

static int tickets_show(const struct tickets_input *in)
{
    struct mk_buf b = {0};
    struct mk_fault fault = {{0}};
    int rv = read_named(in->file, &b, &fault);

    rv = rv != 0 ? complain_of(rv, &fault) : tickets_show_bytes(in, mk_buf_bytes(&b));
    mk_buf_done(&b);
    return rv;
}

int cmd_tickets(int argc, char **argv)
{
    struct tickets_input in = {.revoke.timeout_ms = TIMEOUT_MS_DEFAULT};

    tickets_parse(&in, argc, argv);
    if (tickets_is(&in, "show"))
        return tickets_show(&in);
    in.file = target_openable(in.file);
    in.bearer.some = in.sub != NULL;
    if (in.bearer.some && mk_peer_unhex(&in.bearer.v, mk_str_of(in.sub)) != 0)
        return complain(STATUS_USAGE,
                        "--sub is \"%s\"; it must be a peer id of 64 hex digits, without 0x",
                        in.sub);
    in.reach.key = in.keys[0];
    in.reach.timeout_ms = in.revoke.timeout_ms;
    in.revoke.file = in.file;
    in.revoke.keys = in.keys;
    in.revoke.n_keys = in.n_keys;
    in.revoke.out = in.out;
    in.revoke.json = in.json;
    return tickets_run(&in);
}
