/* test_backends.c - what the clouds are asked, what their refusals mean, and their logins. */
#include "unit.h"
#include "bridge/xml.h"

#include "bridge/fleet.h"

#include <string.h>

#define CASE(name) static void name(__attribute__((unused)) void **state)
#define NOW_MS 1800000000000u
#define NOW_TEXT "Fri, 15 Jan 2027 08:00:00 GMT"
#define SECRET "wJalr/XUtn+FEMI/K7MD/ENGbP"

static struct {
    struct bridge_settings settings;
    struct bridge_account account;
    struct compute_order order;
    struct bridge_site site;
    struct bridge_task t;
} c;

static int end_task(void **state)
{
    (void)state;
    bridge_task_done(&c.t);
    bridge_site_done(&c.site);
    memset(&c, 0, sizeof c);
    return 0;
}

static void begin(const struct bridge_backend *b, const char *type, uint64_t days)
{
    end_task(NULL);
    c.settings.runner.v.url = MK_STR("url");
    c.order.until = (NOW_MS + days * COA_DAY_MS) / COA_SECOND_MS;
    c.site = (struct bridge_site){b,
                                  &c.settings,
                                  &c.account,
                                  .stall = {MK_STR("r")},
                                  .endpoint = "http://cloud.example",
                                  .token_until_ms = UINT64_MAX};
    c.t = (struct bridge_task){&c.site, b->provision, &c.order, mk_str_of(type), .wall_ms = NOW_MS};
    bridge_task_ask(&c.t);
}

/* Answers the request, lets the pause pass, and makes the next one. date may be NULL. */
static enum bridge_next dated(unsigned status, const char *body, const char *date)
{
    const struct mk_http_field field = {MK_STR("Date"), mk_str_of(date != NULL ? date : "")};
    const struct mk_http_message m = {status, .fields = &field, 1,
                                      .body = MK_BYTES(body, strlen(body))};
    const enum bridge_next next = bridge_task_hear(&c.t, &m, 0);

    c.t.wall_ms += c.t.wait_ms;
    if (next < BRIDGE_UP)
        bridge_task_ask(&c.t);
    return next;
}

static enum bridge_next answer(unsigned status, const char *body)
{
    return dated(status, body, NULL);
}

static const char *ec2_error(const char *code, const char *message)
{
    return bridge_format(&c.t,
                         "<Response><Errors><Error><Code>%s</Code><Message>%s</Message>"
                         "</Error></Errors></Response>",
                         code, message);
}

/* --- refusals --------------------------------------------------------------------------------- */

CASE(only_credentials_close_a_backend)
{
    static const struct {
        const struct bridge_backend *backend;
        unsigned status;
        const char *code;
        enum bridge_next next;
    } cases[] = {
        {&bridge_aws, 400, "InsufficientFreeAddressesInSubnet", BRIDGE_ELSEWHERE},
        {&bridge_aws, 400, "InvalidParameterValue", BRIDGE_ELSEWHERE},
        {&bridge_aws, 400, "Blocked", BRIDGE_CLOSED},
        {&bridge_aws, 403, "UnauthorizedOperation", BRIDGE_CLOSED},
        {&bridge_gcp, 400, "badRequest", BRIDGE_ELSEWHERE},
        {&bridge_gcp, 403, "limitExceeded", BRIDGE_ELSEWHERE},
        {&bridge_gcp, 200, "IP_SPACE_EXHAUSTED", BRIDGE_ELSEWHERE},
        {&bridge_gcp, 403, "accessNotConfigured", BRIDGE_CLOSED},
        {&bridge_azure, 403, "RequestDisallowedByPolicy", BRIDGE_ELSEWHERE},
        {&bridge_azure, 409, "ReadOnlyDisabledSubscription", BRIDGE_CLOSED},
        {&bridge_azure, 401, "AnyCode", BRIDGE_CLOSED},
    };

    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        begin(cases[i].backend, "t", 1);
        assert_int_equal(bridge_refusal(&c.t, cases[i].status, cases[i].code), cases[i].next);
    }
    c.site.token_until_ms = 0;
    bridge_task_ask(&c.t);
    assert_int_equal(
        answer(400, "{\"error\":\"invalid_request\",\"error_description\":\"No tenant\"}"),
        BRIDGE_CLOSED);
    assert_string_equal(c.t.why.text, "azure: 400 invalid_request: No tenant");
}

CASE(an_expired_request_with_the_right_date_is_an_expired_login)
{
    begin(&bridge_aws, "t", 1);
    assert_int_equal(answer(400, ec2_error("RequestExpired", "")), BRIDGE_AGAIN);
    c.t.wall_ms -= COA_HOUR_MS;
    bridge_task_ask(&c.t);
    c.site.skew_ms = COA_HOUR_MS; /* another task has learnt it meanwhile */
    assert_int_equal(dated(400, ec2_error("RequestExpired", ""), NOW_TEXT), BRIDGE_AGAIN);
    assert_int_equal(dated(400, ec2_error("RequestExpired", ""), NOW_TEXT), BRIDGE_CLOSED);
}

CASE(the_clouds_words_are_kept_without_secrets)
{
    begin(&bridge_aws, "t", 1);
    bridge_keep(&c.site.password, MK_STR(SECRET));
    answer(400, ec2_error("InvalidSubnetID.NotFound",
                          "No 'subnet-0123456789abcdef0'\x1b\n for key=" SECRET ", Utn+FEMI/K, "
                          "host:00112233445566778899aabbccddeeff, IyEvYmluL3NoCnNldCAtZXUKdW1hc2s= "
                          "\xe2\x80\xae in InsufficientFreeAddressesInSubnet"));
    assert_string_equal(
        c.t.why.text,
        "aws: 400 InvalidSubnetID.NotFound: No "
        "'subnet-0123456789abcdef0' for [hidden], [hidden], host:[hidden], [hidden] in "
        "InsufficientFreeAddressesInSubnet");
    begin(&bridge_gcp, "t", 1);
    answer(400,
           "{\"error\":{\"message\":\"No such type.\",\"errors\":[{\"reason\":\"invalid\"}]}}");
    assert_string_equal(c.t.why.text, "gcp: 400 invalid: No such type.");
}

/* --- Google and Azure ------------------------------------------------------------------------- */

static bool gcp_sends(const char *type, uint64_t days, const char *key)
{
    begin(&bridge_gcp, type, days);
    return strstr(c.t.call.body, key) != NULL;
}

CASE(google_is_asked_only_for_what_it_allows)
{
    assert_false(gcp_sends("e2-medium", 1, "onHostMaintenance"));
    assert_true(gcp_sends("g2-standard-4", 1, "onHostMaintenance"));
    assert_true(gcp_sends("c3-highcpu-192-metal", 1, "onHostMaintenance"));
    assert_false(gcp_sends("new-1", 1, "onHostMaintenance"));
    c.account.types =
        (struct bridge_types){&(struct bridge_type){c.t.type, .no_migration = true}, 1};
    bridge_task_ask(&c.t);
    assert_non_null(strstr(c.t.call.body, "onHostMaintenance"));
    assert_true(gcp_sends("t", 119, "maxRunDuration"));
    assert_false(gcp_sends("t", 120, "maxRunDuration"));
    assert_false(gcp_sends("t", 120, "instanceTerminationAction"));
}

CASE(a_throttled_operation_is_begun_again_under_a_new_id)
{
    for (unsigned deletes = 0; deletes < 2; deletes++) {
        char first[MK_FAULT_MAX];

        begin(&bridge_gcp, "t", 1);
        c.t.step = deletes ? bridge_gcp.terminate : bridge_gcp.provision;
        bridge_task_ask(&c.t);
        snprintf(first, sizeof first, "%s", c.t.call.url);
        assert_int_equal(answer(200, "{\"name\":\"op\"}"), BRIDGE_CALL);
        assert_true(BRIDGE_CALL_MS + c.t.call.held_ms > 2 * COA_MINUTE_MS);
        assert_int_equal(answer(200, "{\"name\":\"op\",\"status\":\"DONE\",\"error\":{\"errors\":"
                                     "[{\"code\":\"RESOURCE_OPERATION_RATE_EXCEEDED\"}]}}"),
                         BRIDGE_AGAIN);
        assert_memory_equal(c.t.call.url, first, strcspn(first, "=") + 1);
        assert_string_not_equal(c.t.call.url, first);
    }
}

CASE(azure_has_a_minute_to_know_what_it_made)
{
    static const char unknown[] = "{\"error\":{\"code\":\"ResourceGroupNotFound\"}}";

    /* After the group, after the machine, and after its state. */
    for (unsigned answered = 1; answered <= 3; answered++) {
        enum bridge_next next;

        begin(&bridge_azure, "t", 1);
        for (unsigned i = 0; i < answered; i++)
            assert_int_equal(answer(200, "{}"), BRIDGE_CALL);
        while ((next = answer(404, unknown)) == BRIDGE_WAIT)
            assert_true(c.t.wait_ms > 0);
        assert_int_equal(next, answered == 1 ? BRIDGE_ELSEWHERE : BRIDGE_GONE);
        assert_in_range(c.t.wall_ms - NOW_MS, 60000, 65000);
    }
}

/* --- logins ----------------------------------------------------------------------------------- */

static void is_taken(const struct bridge_backend *b, struct mk_str file, const char *token)
{
    c.site.account = &c.account;
    bridge_site_done(&c.site);
    assert_null(b->login(&c.site, file));
    assert_string_equal(bridge_kept(&c.site.identity), "ID");
    assert_string_equal(bridge_kept(&c.site.password), SECRET);
    assert_string_equal(bridge_kept(&c.site.token), token);
}

#define PROFILE(name, id) \
    "[" name "]\naws_access_key_id = " id "\naws_secret_access_key = " SECRET "\n"

CASE(logins_are_taken_as_the_clouds_hand_them_out)
{
    static const struct {
        const struct bridge_backend *backend;
        const char *file, *token;
    } cases[] = {
        {&bridge_aws,
         "access_key_id = \"\\u0049D\"\nsecret_access_key = '" SECRET "'\nsession_token = 'T'",
         "T"},
        {&bridge_aws, PROFILE("other", "X") "aws_session_token = T\n" PROFILE("default", "ID"), ""},
        {&bridge_aws,
         "; mine\n" PROFILE("profile only", "ID # new") "aws_session_token=T==\nregion = r", "T=="},
        {&bridge_aws, "export AWS_ACCESS_KEY_ID=\"ID\"\nexport AWS_SECRET_ACCESS_KEY=" SECRET, ""},
        {&bridge_aws, "AWSAccessKeyId=ID\r\nAWSSecretKey=" SECRET, ""},
        {&bridge_aws,
         "\xef\xbb\xbf"
         "Access key ID,Secret access key\r\nID," SECRET "\r\n",
         ""},
        {&bridge_aws, "User name;Password;Access key ID;Secret access key\n\"a;b\";;\"ID\";" SECRET,
         ""},
        {&bridge_aws, "{\"AccessKey\":{\"AccessKeyId\":\"ID\",\"SecretAccessKey\":\"" SECRET "\"}}",
         ""},
        {&bridge_aws,
         "{\"Version\":1,\"AccessKeyId\":\"ID\",\"SecretAccessKey\":\"" SECRET
         "\",\"SessionToken\":\"T\"}",
         "T"},
        {&bridge_azure, "tenant = 't'\nclient_id = 'ID'\nclient_secret = '" SECRET "'", ""},
        {&bridge_azure,
         "WARNING: keep it safe\n{\"appId\":\"ID\",\"displayName\":\"a 橋\",\"password\":\"" SECRET
         "\"}",
         ""},
        {&bridge_azure, "{\"clientId\":\"ID\",\"clientSecret\":\"" SECRET "\",\"tenantId\":\"t\"}",
         ""},
    };

    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        struct mk_buf wide = {0};

        is_taken(cases[i].backend, mk_str_of(cases[i].file), cases[i].token);
        mk_buf_put_str(&wide, "\xff\xfe");
        for (const char *p = cases[i].file; *p != '\0'; p++)
            mk_buf_put(&wide, (char[]){*p, 0}, (uint8_t)*p < 0x80 ? 2 : 0);
        if (strchr(cases[i].file, '\\') == NULL)
            is_taken(cases[i].backend, mk_buf_str(&wide), cases[i].token);
        mk_buf_done(&wide);
    }
    c.account.profile.v = MK_STR("work");
    is_taken(&bridge_aws, MK_STR(PROFILE("default", "X") PROFILE("work", "ID")), "");
    assert_non_null(strstr(bridge_aws.login(&c.site, MK_STR(PROFILE("default", "X"))), "profile"));
}

CASE(a_login_in_doubt_is_refused_and_the_last_one_stays)
{
    static const char *const cases[][2] = {
        {PROFILE("a", "X") PROFILE("b", "Y"), "several"},
        {"Access key ID,Secret access key\nX,s\nY,t\n", "several"},
        {"access_key_id = \"X\"\nsecret_access_key = \"cut", "quote"},
        {"{\"AccessKeyId\":\"X\",\"SecretAccessKey\":\"cut", "cut off"},
        {"[default]\naws_access_key_id = X\n" PROFILE("b", "Y"), "no secret"},
        {"User name,Password,Console sign-in URL\na,b,c", "no id"},
    };

    is_taken(&bridge_aws, MK_STR(PROFILE("default", "ID")), "");
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        assert_non_null(strstr(bridge_aws.login(&c.site, mk_str_of(cases[i][0])), cases[i][1]));
        assert_string_equal(bridge_kept(&c.site.identity), "ID");
    }
}

#define TEST(name) cmocka_unit_test_teardown(name, end_task)

static json_t *xml_of(const char *text)
{
    return bridge_xml_parse(mk_str_bytes(mk_str_of(text)));
}

static void test_xml_is_whole_and_has_no_dtd(void **state)
{
    static const char *const refused[] = {"<a><b></a>",
                                          "<a>",
                                          "<a/><a/>",
                                          "<a>&e;</a>",
                                          "<a>\xff</a>",
                                          "<!DOCTYPE a><a/>",
                                          "<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>"};
    json_t *xml =
        xml_of("<a x='>'><!-- <b> --><c><b>no</b></c> <b>&lt;&#252;<![CDATA[&]]></b></a>");

    (void)state;
    assert_string_equal(bridge_xml_text(xml, "*/b"), "<\xc3\xbc&");
    assert_string_equal(bridge_xml_text(xml, "a/d/b"), "");
    json_decref(xml);
    for (size_t i = 0; i < MK_COUNT(refused); i++)
        assert_null(xml_of(refused[i]));
    for (unsigned depth = BRIDGE_XML_DEPTH_MAX; depth <= BRIDGE_XML_DEPTH_MAX + 2; depth++) {
        struct mk_buf text = {0};

        for (unsigned i = 1; i < 2 * depth; i++)
            mk_buf_put_str(&text, i < depth ? "<a>" : i == depth ? "<a/>" : "</a>");
        xml = xml_of(mk_buf_text(&text));
        assert_int_equal(xml != NULL, depth == BRIDGE_XML_DEPTH_MAX);
        json_decref(xml);
        mk_buf_done(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_xml_is_whole_and_has_no_dtd),
        TEST(only_credentials_close_a_backend),
        TEST(an_expired_request_with_the_right_date_is_an_expired_login),
        TEST(the_clouds_words_are_kept_without_secrets),
        TEST(google_is_asked_only_for_what_it_allows),
        TEST(a_throttled_operation_is_begun_again_under_a_new_id),
        TEST(azure_has_a_minute_to_know_what_it_made),
        TEST(logins_are_taken_as_the_clouds_hand_them_out),
        TEST(a_login_in_doubt_is_refused_and_the_last_one_stays),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
