/* check_jwt.c - `coalition check jwt TOKEN --key JWK`: is it signed by that key, and would it
 * count as a ticket now?
 *
 * The payload must be claims, as for a ticket: one JSON object, no key twice, no number out of
 * range, no text with a zero byte; exp must be there and ahead, nbf and iat not be ahead, aud be
 * what --aud says. With --signature-only, only the signature is checked; `claims` then shows the
 * payload if it is claims, and `reason` says that none counted. */
#include "check.h"

#include <mosaik/jwt.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TOKENS_MAX 256u
#define BASE64URL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

struct jwt_input {
    struct words words; /* TOKEN... */
    const char *key;
    const char *algs;
    const char *audience;
    uint64_t at;
    bool timed; /* --at was given */
    bool signature_only;
    bool any_audience;
};

static void jwt_parse(struct jwt_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"key", 'k', "JWK", "A JWK or a JWK set, as a file or as JSON", .text = &in->key,
         .required = true},
        {"alg", 'l', "A,B", "Accept only these algorithms (default: those of the key)",
         .text = &in->algs},
        {"at", 'a', "UNIX_SECONDS", "Verify as of this time (default: now)", .given = &in->timed,
         .number = &in->at, .max = INT64_MAX / 1000},
        {"aud", 'u', "AUDIENCE", "The audience that the token must name", .text = &in->audience},
        {"any-aud", 0, NULL, "Accept any audience", .given = &in->any_audience},
        {"signature-only", 's', NULL, "Verify the signature and ignore the payload",
         .given = &in->signature_only},
        {0},
    };
    const struct syntax syntax = {
        .usage = "TOKEN...",
        .options = options,
        .json = "Print one JSON object per token",
        .least = 1,
        .most = TOKENS_MAX,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->any_audience && in->audience != NULL)
        wrong_usage("give --aud or --any-aud, not both");
    if (in->signature_only && (in->audience != NULL || in->timed))
        wrong_usage("--signature-only checks no claims; leave out --aud and --at");
}

/** Three parts of base64url: an argument like that is meant as a token. */
static bool jwt_is_token(const char *arg)
{
    unsigned dots = 0;

    for (const char *p = arg; *p != '\0'; p++)
        dots += *p == '.';
    return dots == 2 && arg[0] != '.' && arg[strspn(arg, BASE64URL ".")] == '\0';
}

/** A token's first part is the base64 of an object, so it begins with none of these. */
static bool jwt_is_path(const char *arg)
{
    return arg[0] == '/' || arg[0] == '~' || strncmp(arg, "./", 2) == 0 ||
           strncmp(arg, "../", 3) == 0;
}

/* What is meant by the argument: a file's content without the white space around it, or the
 * argument itself. A status. */
static int jwt_read_argument(struct mk_buf *ret, const char *arg)
{
    struct mk_fault fault = {{0}};

    if (strcmp(arg, "-") != 0 && access(arg, F_OK) != 0) {
        if (jwt_is_path(arg))
            return complain(STATUS_USAGE, "%s: %s", arg, strerror(errno));
        mk_buf_put_str(ret, arg);
        return STATUS_DONE;
    }
    if (read_file(arg, ret, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    while (ret->n > 0 && strchr(" \t\r\n", ret->p[ret->n - 1]) != NULL)
        ret->n--;
    return STATUS_DONE;
}

static int jwt_allow_all(struct mk_jwt_keys *keys, const char *algs)
{
    struct mk_fault fault = {{0}};

    for (struct mk_str rest = mk_str_of(algs); rest.p != NULL;) {
        if (mk_jwt_keys_allow(keys, mk_str_cut(&rest, ','), &fault) != 0)
            return complain_from(STATUS_USAGE, &fault, "--alg: %s", fault.text);
    }
    return STATUS_DONE;
}

static int jwt_load_keys(struct mk_jwt_keys *keys, const struct jwt_input *in)
{
    struct mk_buf json = {0};
    struct mk_fault fault = {{0}};
    int status;

    if (strcmp(in->key, "-") != 0 && in->key[strspn(in->key, " \t\r\n")] != '{' &&
        access(in->key, F_OK) != 0)
        return complain(STATUS_USAGE, "--key: %s: %s, and it is not JSON", in->key,
                        strerror(errno));
    status = jwt_read_argument(&json, in->key);

    if (status == STATUS_DONE) {
        int rv = mk_jwt_keys_add_jwk(keys, mk_buf_bytes(&json), &fault);

        /* A key that is well formed, but not for this, refuses; anything else is a bad file. */
        if (rv != 0 && rv != MK_EINVALID && rv != MK_ENOTSUP)
            status = complain_from(STATUS_USAGE, &fault, "--key: %s", fault.text);
        else if (rv != 0)
            fprintf(stderr, "coalition check jwt: --key: %s\n", fault.text);
    }
    mk_buf_wipe(&json);
    return status == STATUS_DONE ? jwt_allow_all(keys, in->algs) : status;
}

/* The payload as claims; NULL, with the rule that it broke. */
static json_t *jwt_claims_of(struct mk_bytes payload, struct mk_fault *why)
{
    json_error_t at;
    json_t *claims = json_loadb((const char *)payload.p, payload.n,
                                JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &at);

    if (claims == NULL) {
        mk_fault(why, MK_EMALFORMED, "the signature is valid, but the payload is malformed: %s",
                 at.text);
    } else if (!json_is_object(claims)) {
        mk_fault(why, MK_EMALFORMED,
                 "the signature is valid, but the payload is malformed: claims are a JSON object");
        json_decref(claims);
        claims = NULL;
    }
    return claims;
}

/* 0, or the error with the reason; *claims is given, or NULL. */
static int jwt_judge(const struct mk_jwt_keys *keys, const struct jwt_input *in,
                     struct mk_bytes token, json_t **claims, struct mk_fault *why)
{
    struct mk_str audience = in->audience != NULL ? mk_str_of(in->audience) : MK_STR("");
    struct mk_jwt_policy policy = {.keys = keys,
                                   .audiences = &audience,
                                   .n_audiences = in->audience != NULL,
                                   .any_audience = in->any_audience};
    struct mk_buf payload = {0};
    uint64_t expires;
    int rv = mk_jwt_verify(keys, &payload, token, why);

    if (rv == 0)
        *claims = jwt_claims_of(mk_buf_bytes(&payload), why);
    mk_buf_done(&payload);
    if (rv != 0)
        return rv;
    if (in->signature_only) {
        mk_fault(why, 0, "the signature alone was verified; no claim was checked");
        return 0;
    }
    return *claims == NULL ? MK_EMALFORMED
                           : mk_jwt_judge(&policy, token, in->at * 1000, &expires, NULL, why);
}

static int jwt_check_one(const struct mk_jwt_keys *keys, const struct jwt_input *in,
                         const char *arg)
{
    struct mk_fault why = {{0}};
    struct mk_buf token = {0};
    json_t *claims = NULL;
    bool is_file = strcmp(arg, "-") == 0 || path_exists(arg);
    int status = jwt_read_argument(&token, arg), rv;

    if (status != STATUS_DONE) {
        mk_buf_done(&token);
        return status;
    }
    rv = jwt_judge(keys, in, mk_buf_bytes(&token), &claims, &why);
    if (rv != 0 && !is_file && !jwt_is_token(arg)) {
        struct mk_fault as_token = why;

        mk_fault_from(&why, rv, &as_token, "there is no file of that name, and as a token: %s",
                      as_token.text);
    }
    print_item(json_pack("{s:s, s:o, s:o}", "verdict", rv == 0 ? "ok" : "refused", "reason",
                         why.text[0] != '\0' ? json_string(why.text) : json_null(), "claims",
                         claims != NULL ? claims : json_null()),
               in->words.json);
    mk_buf_done(&token);
    return rv == 0 ? STATUS_DONE : STATUS_CHECK;
}

int check_jwt(int argc, char **argv)
{
    struct jwt_input in = {.at = unix_now()};
    struct mk_jwt_keys *keys = mk_jwt_keys_new();
    int status, worst = STATUS_DONE;

    jwt_parse(&in, argc, argv);
    status = jwt_load_keys(keys, &in);
    for (unsigned i = 0; i < in.words.n && status != STATUS_USAGE; i++) {
        status = jwt_check_one(keys, &in, in.words.v[i]);
        worst = status > worst ? status : worst;
    }
    mk_jwt_keys_free(keys);
    return status == STATUS_USAGE ? status : worst;
}
