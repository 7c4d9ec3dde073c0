/* aws.c - Amazon EC2: the Query API with Signature Version 4. ClientToken makes RunInstances
 * idempotent, and finds a machine whose id was never heard. */
#include "bridge/backend.h"
#include "bridge/xml.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

#define AWS_ALGORITHM "AWS4-HMAC-SHA256"
#define AWS_NOT_FOUND "InvalidInstanceID.NotFound"
#define AWS_PAIRS_MAX 24u
#define AWS_INSTANCE "*/reservationSet/item/instancesSet/item"
#define AWS_CALL(t, action, pairs) aws_call(t, action, pairs, MK_COUNT(pairs))

static const struct bridge_step aws_describe, aws_mark;

/* --- credentials and signatures --------------------------------------------------------------- */

static const char *aws_login(struct bridge_site *s, struct mk_str file)
{
    static const char *const id[] = {"accesskeyid", NULL};
    static const char *const secret[] = {"secretaccesskey", "secretkey", NULL};
    static const char *const token[] = {"sessiontoken", "securitytoken", "token", NULL};

    return bridge_site_login(s, &(struct bridge_login_form){"aws", {id, secret, token}}, file);
}

static const char *aws_digest(struct bridge_task *t, const char *text)
{
    struct mk_b32 digest;

    mk_sha256(digest.b, MK_BYTES(text, strlen(text)));
    return bridge_hex(t, digest.b);
}

/* The key is chained through each part of the scope, and then signs the text. */
static const char *aws_signature(struct bridge_task *t, const char *scope, const char *text)
{
    const char *secret = bridge_format(t, "AWS4%s", bridge_kept(&t->site->password));
    struct mk_bytes key = MK_BYTES(secret, strlen(secret));
    struct mk_b32 chained, mac;

    while (*scope != '\0') {
        const size_t n = strcspn(scope, "/");

        mk_hmac_sha256(mac.b, key, MK_BYTES(scope, n));
        chained = mac;
        key = MK_ID_BYTES(&chained);
        scope += n + (scope[n] == '/');
    }
    mk_hmac_sha256(mac.b, key, MK_BYTES(text, strlen(text)));
    mk_wipe(&chained, sizeof chained);
    return bridge_hex(t, mac.b);
}

/* Signs all fields of the call, which are in lower case and sorted. */
static void aws_sign(struct bridge_task *t, const char *path, const char *date)
{
    const char *scope =
        bridge_format(t, "%.8s/%.*s/ec2/aws4_request", date, BRIDGE_TEXT(t->site->stall.region));
    const char *names = "", *lines = "", *text;

    for (size_t i = 0; i < t->call.n_fields; i++) {
        const struct mk_http_field *f = &t->call.fields[i];

        names = bridge_format(t, "%s%s%s", names, i > 0 ? ";" : "", f->name.p);
        lines = bridge_format(t, "%s%s:%s\n", lines, f->name.p, f->value.p);
    }
    text =
        bridge_format(t, "POST\n%s\n\n%s\n%s\n%s", path, lines, names, aws_digest(t, t->call.body));
    text = bridge_format(t, AWS_ALGORITHM "\n%s\n%s\n%s", date, scope, aws_digest(t, text));
    bridge_field(t, "authorization",
                 bridge_format(t, AWS_ALGORITHM " Credential=%s/%s, SignedHeaders=%s, Signature=%s",
                               bridge_kept(&t->site->identity), scope, names,
                               aws_signature(t, scope, text)));
}

static void aws_call(struct bridge_task *t, const char *action, const struct bridge_pair *pairs,
                     size_t n)
{
    struct bridge_pair all[AWS_PAIRS_MAX] = {{"Action", action}, {"Version", "2016-11-15"}};
    const char *url = bridge_format(t, "%s/", t->site->endpoint), *host = strstr(url, "//") + 2;
    const size_t host_length = strcspn(host, "/");
    const char *iso = mk_date_text(bridge_task_now_ms(t) / 1000, (char[MK_DATE_TEXT]){0});
    /* The same without its dashes and colons. */
    const char *date =
        bridge_format(t, "%.4s%.2s%.5s%.2s%s", iso, iso + 5, iso + 8, iso + 14, iso + 17);

    memcpy(all + 2, pairs, n * sizeof *pairs);
    t->call = (struct bridge_call){"POST", url, .body = bridge_form(t, all, n + 2)};
    bridge_field(t, "content-type", "application/x-www-form-urlencoded; charset=utf-8");
    bridge_field(t, "host", bridge_string(t, (struct mk_str){host, host_length}));
    bridge_field(t, "x-amz-date", date);
    if (t->site->token.n > 0)
        bridge_field(t, "x-amz-security-token", bridge_kept(&t->site->token));
    aws_sign(t, host + host_length, date);
}

/* --- answers ---------------------------------------------------------------------------------- */

/** A copy, since the answer is freed before its task is. */
static const char *aws_text(struct bridge_task *t, const json_t *xml, const char *path)
{
    return bridge_string(t, mk_str_of(bridge_xml_text(xml, path)));
}

static const char *aws_code(struct bridge_task *t, const struct bridge_answer *a)
{
    if (strstr(bridge_xml_name(bridge_xml_at(a->json, "*")), "Response") == NULL)
        return NULL;
    return aws_text(t, a->json, "*/Errors/Error/Code");
}

static const char *aws_message(struct bridge_task *t, const struct bridge_answer *a)
{
    return a->status == 200 ? "" : aws_text(t, a->json, "*/Errors/Error/Message");
}

static const char *aws_tag(struct bridge_task *t, const json_t *instance, const char *key)
{
    const json_t *tags = bridge_xml_at(instance, "tagSet"), *tag;

    for (size_t i = 0; (tag = bridge_xml_child(tags, i)) != NULL; i++)
        if (strcmp(bridge_xml_text(tag, "key"), key) == 0)
            return aws_text(t, tag, "value");
    return "";
}

static bool aws_state_is(const json_t *instance, const char *state)
{
    return strcmp(bridge_xml_text(instance, "instanceState/name"), state) == 0;
}

static bool aws_take_id(struct bridge_task *t, const json_t *instance)
{
    const char *id = aws_text(t, instance, "instanceId");

    if (id[0] != '\0')
        snprintf(t->machine.id, sizeof t->machine.id, "%s", id);
    return id[0] != '\0';
}

/* --- steps ------------------------------------------------------------------------------------ */

static const char *aws_client_token(struct bridge_task *t)
{
    const struct mk_id token = bridge_token(t, t->token_number);

    return bridge_hex(t, token.b);
}

static void aws_ask_run(struct bridge_task *t)
{
    const struct bridge_pair pairs[] = {
        {"ClientToken", aws_client_token(t)},
        {"ImageId", bridge_place(t, "image")},
        {"InstanceInitiatedShutdownBehavior", "terminate"},
        {"InstanceType", bridge_string(t, t->type)},
        {"MaxCount", "1"},
        {"MetadataOptions.HttpPutResponseHopLimit", "1"},
        {"MetadataOptions.HttpTokens", "required"},
        {"MinCount", "1"},
        {"NetworkInterface.1.AssociatePublicIpAddress", "true"},
        {"NetworkInterface.1.DeviceIndex", "0"},
        {"NetworkInterface.1.SecurityGroupId.1", bridge_place(t, "security_group")},
        {"NetworkInterface.1.SubnetId", bridge_place(t, "subnet")},
        {"TagSpecification.1.ResourceType", "instance"},
        {"TagSpecification.1.Tag.1.Key", BRIDGE_MARK},
        {"TagSpecification.1.Tag.1.Value", t->site->mark},
        {"TagSpecification.1.Tag.2.Key", BRIDGE_GRANT},
        {"TagSpecification.1.Tag.2.Value", t->machine.grant},
        {"UserData", bridge_base64(t, bridge_script(t))},
    };

    AWS_CALL(t, "RunInstances", pairs);
}

static enum bridge_next aws_hear_run(struct bridge_task *t, const struct bridge_answer *a)
{
    if (a->status == 400 && strcmp(a->code, "IdempotentParameterMismatch") == 0) {
        t->warning = "a ClientToken was used with other parameters; taking the next one";
        t->token_number++;
        return BRIDGE_WAIT;
    }
    if (a->status == 400)
        return bridge_refusal(t, a->status, a->code);
    if (!aws_take_id(t, bridge_xml_at(a->json, "*/instancesSet/item")))
        return BRIDGE_GARBLED;
    t->made = true;
    t->machine.created_ms = t->wall_ms;
    return bridge_then(t, &aws_describe);
}

static void aws_ask_describe(struct bridge_task *t)
{
    const bool known = t->machine.id[0] != '\0';
    const struct bridge_pair pairs[] = {{"InstanceId.1", t->machine.id},
                                        {"Filter.1.Name", known ? "" : "client-token"},
                                        {"Filter.1.Value.1", known ? "" : aws_client_token(t)}};

    AWS_CALL(t, "DescribeInstances", pairs);
}

static enum bridge_next aws_not_found(struct bridge_task *t, const struct bridge_answer *a)
{
    if (a->status == 400 && strcmp(a->code, AWS_NOT_FOUND) != 0)
        return bridge_refusal(t, a->status, a->code);
    return bridge_unknown(t);
}

static enum bridge_next aws_hear_describe(struct bridge_task *t, const struct bridge_answer *a)
{
    const json_t *instance = bridge_xml_at(a->json, AWS_INSTANCE);

    if (!aws_take_id(t, instance))
        return aws_not_found(t, a);
    if (aws_state_is(instance, "pending"))
        return BRIDGE_WAIT;
    if (!aws_state_is(instance, "running"))
        return BRIDGE_GONE;
    if (strcmp(aws_tag(t, instance, BRIDGE_MARK), t->site->mark) != 0 ||
        strcmp(aws_tag(t, instance, BRIDGE_GRANT), t->machine.grant) != 0)
        return bridge_then(t, &aws_mark);
    return bridge_addressed(t, aws_text(t, instance, "ipAddress"));
}

static void aws_ask_mark(struct bridge_task *t)
{
    const struct bridge_pair pairs[] = {{"ResourceId.1", t->machine.id},
                                        {"Tag.1.Key", BRIDGE_MARK},
                                        {"Tag.1.Value", t->site->mark},
                                        {"Tag.2.Key", BRIDGE_GRANT},
                                        {"Tag.2.Value", t->machine.grant}};

    AWS_CALL(t, "CreateTags", pairs);
}

static void aws_ask_list(struct bridge_task *t)
{
    const struct bridge_pair pairs[] = {
        {"Filter.1.Name", "tag:" BRIDGE_MARK},
        {"Filter.1.Value.1", t->site->mark},
        {"Filter.2.Name", "instance-state-name"},
        {"Filter.2.Value.1", "pending"},
        {"Filter.2.Value.2", "running"},
        {"Filter.2.Value.3", "stopping"},
        {"Filter.2.Value.4", "stopped"},
        {"Filter.2.Value.5", "shutting-down"},
        {"MaxResults", "100"},
        {"NextToken", bridge_kept(&t->link)},
    };

    AWS_CALL(t, "DescribeInstances", pairs);
}

static enum bridge_next aws_hear_list(struct bridge_task *t, const struct bridge_answer *a)
{
    const json_t *reservations = bridge_xml_at(a->json, "*/reservationSet"), *reservation, *item;

    for (size_t r = 0; (reservation = bridge_xml_child(reservations, r)) != NULL; r++) {
        const json_t *instances = bridge_xml_at(reservation, "instancesSet");

        for (size_t i = 0; (item = bridge_xml_child(instances, i)) != NULL; i++) {
            const char *id = aws_text(t, item, "instanceId");

            if (id[0] != '\0' && !aws_state_is(item, "shutting-down"))
                bridge_found(t, aws_tag(t, item, BRIDGE_MARK), aws_tag(t, item, BRIDGE_GRANT), id,
                             aws_text(t, item, "launchTime"));
        }
    }
    return bridge_turn_page(t, aws_text(t, a->json, "*/nextToken"));
}

static void aws_ask_terminate(struct bridge_task *t)
{
    const struct bridge_pair pairs[] = {{"InstanceId.1", t->machine.id}};

    if (t->machine.id[0] == '\0')
        aws_ask_describe(t);
    else
        AWS_CALL(t, "TerminateInstances", pairs);
}

/* An instance that is shutting down costs nothing and cannot come back, so it counts as gone. */
static enum bridge_next aws_hear_terminate(struct bridge_task *t, const struct bridge_answer *a)
{
    if (a->status == 400)
        return aws_not_found(t, a);
    return t->machine.id[0] == '\0' && aws_take_id(t, bridge_xml_at(a->json, AWS_INSTANCE))
               ? BRIDGE_CALL
               : BRIDGE_GONE;
}

static const struct bridge_step aws_run = {aws_ask_run, aws_hear_run, 400, .creates = true};
static const struct bridge_step aws_describe = {aws_ask_describe, aws_hear_describe, 400};
static const struct bridge_step aws_mark = {aws_ask_mark, bridge_hear_marked};
static const struct bridge_step aws_list = {aws_ask_list, aws_hear_list};
static const struct bridge_step aws_terminate = {aws_ask_terminate, aws_hear_terminate, 400};

const struct bridge_backend bridge_aws = {
    .kind = "aws",
    .place = (const char *const[]){"image", "subnet", "security_group", NULL},
    .login_keys = "a credentials file with access_key_id and secret_access_key (`profile` picks "
                  "one of several), the console's CSV, or the JSON of `aws`",
    .login = aws_login,
    .parse = bridge_xml_parse,
    .code = aws_code,
    .message = aws_message,
    .elsewhere = (const char *const[]){"InstanceLimitExceeded", "InsufficientHostCapacity",
                                       "InsufficientInstanceCapacity", "Unsupported",
                                       "VcpuLimitExceeded", NULL},
    .again = (const char *const[]){AWS_NOT_FOUND, "RequestExpired", "RequestLimitExceeded",
                                   "RequestResourceCountExceeded", "Throttling", NULL},
    .closed =
        (const char *const[]){"AccessDenied", "AuthFailure", "Blocked", "ExpiredToken",
                              "IncompleteSignature", "InvalidClientTokenId",
                              "MissingAuthenticationToken", "OptInRequired", "PendingVerification",
                              "SignatureDoesNotMatch", "UnauthorizedOperation", NULL},
    .expired = "RequestExpired",
    .provision = &aws_run,
    .watch = &aws_describe,
    .usage = &bridge_door,
    .list = &aws_list,
    .terminate = &aws_terminate,
};
