/* azure.c - Azure Resource Manager. Each grant has a resource group, so deleting that removes the
 * machine with its disk, interface and address, however far it had come. */
#include "bridge/backend.h"
#include "sources/json.h"

#include <stdio.h>
#include <string.h>

#define AZURE_SCOPE "https://management.azure.com/.default" /* a name; it is never called */
#define AZURE_GROUPS "?api-version=2021-04-01"
#define AZURE_VM "/providers/Microsoft.Compute/virtualMachines/vm?api-version=2024-03-01"
#define AZURE_NETWORK_VERSION "2022-11-01"
#define AZURE_ADMIN "admin-by-hand"

static const struct bridge_step azure_put_vm, azure_poll, azure_mark, azure_get_vm, azure_address,
    azure_deleted;

/* --- credentials ------------------------------------------------------------------------------ */

/* The file's tenant is not read: `token_endpoint` names it. */
static const char *azure_login(struct bridge_site *s, struct mk_str file)
{
    static const char *const id[] = {"clientid", "appid", NULL};
    static const char *const secret[] = {"clientsecret", "password", NULL};

    return bridge_site_login(s, &(struct bridge_login_form){"azure", {id, secret}}, file);
}

static const char *azure_sign_in(struct bridge_task *t)
{
    struct bridge_pair pairs[] = {{"client_id", bridge_kept(&t->site->identity)},
                                  {"client_secret", bridge_kept(&t->site->password)},
                                  {"grant_type", "client_credentials"},
                                  {"scope", AZURE_SCOPE}};

    return bridge_form(t, pairs, MK_COUNT(pairs));
}

static const char *azure_code(struct bridge_task *t, const struct bridge_answer *a)
{
    (void)t;
    return json_is_object(a->json) ? bridge_json_at(a->json, "/error/code") : NULL;
}

static const char *azure_message(struct bridge_task *t, const struct bridge_answer *a)
{
    (void)t;
    return bridge_json_at(a->json, "/error/message");
}

/* --- names ------------------------------------------------------------------------------------ */

static const char *azure_subscription(struct bridge_task *t)
{
    snprintf(t->machine.id, sizeof t->machine.id, "%s", bridge_place(t, "subscription"));
    return bridge_format(t, "%s/subscriptions/%s", t->site->endpoint,
                         bridge_percent(t, t->machine.id));
}

static const char *azure_group(struct bridge_task *t, const char *rest)
{
    return bridge_format(t, "%s/resourcegroups/g-%s%s", azure_subscription(t), t->machine.grant,
                         rest);
}

/* The bearer token goes wherever a link leads, so it must lead to the endpoint. */
static bool azure_is_ours(struct bridge_task *t, struct mk_str url)
{
    return mk_str_starts(url, bridge_format(t, "%s/", t->site->endpoint)) ||
           mk_str_starts(url, bridge_format(t, "%s:443/", t->site->endpoint));
}

/* --- making ----------------------------------------------------------------------------------- */

static json_t *azure_resource(struct bridge_task *t)
{
    return json_pack("{s:s, s:o}", "location", bridge_string(t, t->site->stall.region), "tags",
                     bridge_marks(t));
}

static void azure_ask_put_group(struct bridge_task *t)
{
    bridge_request(t, "PUT", azure_group(t, AZURE_GROUPS), azure_resource(t));
}

static enum bridge_next azure_hear_put_group(struct bridge_task *t, const struct bridge_answer *a)
{
    (void)a;
    t->machine.created_ms = t->wall_ms;
    return bridge_then(t, &azure_put_vm);
}

/* A 404 for something that was just made, or that it is to be made in. */
static enum bridge_next azure_not_yet(struct bridge_task *t, const struct bridge_answer *a)
{
    const enum bridge_next refused = bridge_refusal(t, a->status, a->code);

    return bridge_unknown(t) == BRIDGE_WAIT ? BRIDGE_WAIT : refused;
}

/* `image` is a resource id, or publisher:offer:sku:version as Azure's own command line takes it. */
static json_t *azure_image(const char *text)
{
    static const char *const parts[] = {"publisher", "offer", "sku", "version"};
    json_t *image;

    if (text[0] == '/')
        return json_pack("{s:s}", "id", text);
    image = json_object();
    for (size_t i = 0; i < MK_COUNT(parts); i++) {
        const size_t n = strcspn(text, ":");

        json_object_set_new(image, parts[i], json_stringn(text, n));
        text += n + (text[n] == ':');
    }
    return image;
}

static json_t *azure_storage(struct bridge_task *t)
{
    json_t *disk = json_pack("{s:s, s:s}", "createOption", "FromImage", "deleteOption", "Delete");

    if (t->site->stall.tdx)
        json_object_set_new(disk, "managedDisk",
                            json_pack("{s:{s:s}}", "securityProfile", "securityEncryptionType",
                                      "VMGuestStateOnly"));
    return json_pack("{s:o, s:o}", "imageReference", azure_image(bridge_place(t, "image")),
                     "osDisk", disk);
}

static json_t *azure_network(struct bridge_task *t)
{
    json_t *address =
        json_pack("{s:s, s:{s:s}, s:{s:s, s:s}}", "name", "out", "sku", "name", "Standard",
                  "properties", "deleteOption", "Delete", "publicIPAllocationMethod", "Static");
    json_t *ip = json_pack("{s:s, s:{s:{s:s}, s:o}}", "name", "ip", "properties", "subnet", "id",
                           bridge_place(t, "subnet"), "publicIPAddressConfiguration", address);
    json_t *interface = json_pack("{s:s, s:b, s:{s:s}, s:[o]}", "deleteOption", "Delete", "primary",
                                  true, "networkSecurityGroup", "id",
                                  bridge_place(t, "security_group"), "ipConfigurations", ip);

    return json_pack("{s:s, s:[{s:s, s:o}]}", "networkApiVersion", AZURE_NETWORK_VERSION,
                     "networkInterfaceConfigurations", "name", "nic", "properties", interface);
}

static json_t *azure_system(struct bridge_task *t)
{
    json_t *key = json_pack("{s:s, s:s}", "keyData", bridge_place(t, "admin_key"), "path",
                            "/home/" AZURE_ADMIN "/.ssh/authorized_keys");

    return json_pack("{s:s, s:s, s:s, s:{s:b, s:{s:[o]}}}", "adminUsername", AZURE_ADMIN,
                     "computerName", "grant", "customData", bridge_base64(t, bridge_script(t)),
                     "linuxConfiguration", "disablePasswordAuthentication", true, "ssh",
                     "publicKeys", key);
}

static void azure_ask_put_vm(struct bridge_task *t)
{
    json_t *vm = azure_resource(t);
    json_t *properties =
        json_pack("{s:{s:s}, s:o, s:o, s:o}", "hardwareProfile", "vmSize",
                  bridge_string(t, t->type), "networkProfile", azure_network(t), "osProfile",
                  azure_system(t), "storageProfile", azure_storage(t));

    if (t->site->stall.tdx)
        json_object_set_new(properties, "securityProfile",
                            json_pack("{s:s, s:{s:b, s:b}}", "securityType", "ConfidentialVM",
                                      "uefiSettings", "secureBootEnabled", true, "vTpmEnabled",
                                      true));
    json_object_set_new(vm, "properties", properties);
    bridge_request(t, "PUT", azure_group(t, AZURE_VM), vm);
}

static enum bridge_next azure_hear_put_vm(struct bridge_task *t, const struct bridge_answer *a)
{
    const struct mk_str operation = mk_http_value(a->head, "Azure-AsyncOperation");

    if (a->status == 404)
        return azure_not_yet(t, a);
    t->made = true;
    t->machine.created_ms = t->wall_ms;
    if (operation.n == 0)
        return bridge_then(t, &azure_get_vm);
    if (!azure_is_ours(t, operation))
        return mk_fault(&t->why, BRIDGE_ELSEWHERE, "operation: other host");
    bridge_keep(&t->link, operation);
    return bridge_then(t, &azure_poll);
}

static void azure_ask_link(struct bridge_task *t)
{
    bridge_request(t, "GET", bridge_kept(&t->link), NULL);
}

/* An operation that failed was authorised, so whatever its code, it closes nothing. */
static enum bridge_next azure_hear_poll(struct bridge_task *t, const struct bridge_answer *a)
{
    const char *status = bridge_json_at(a->json, "/status");

    if (a->status == 404)
        return azure_not_yet(t, a);
    if (strcmp(status, "Succeeded") == 0) {
        t->machine.created_ms = t->wall_ms;
        return bridge_then(t, &azure_address);
    }
    if (strcmp(status, "Failed") != 0 && strcmp(status, "Canceled") != 0)
        return BRIDGE_WAIT;
    bridge_refusal(t, a->status, a->code);
    t->made = !bridge_listed(bridge_azure.elsewhere, mk_str_of(a->code));
    return BRIDGE_ELSEWHERE;
}

/* --- looking ---------------------------------------------------------------------------------- */

static void azure_ask_group(struct bridge_task *t)
{
    bridge_request(t, "GET", azure_group(t, AZURE_GROUPS), NULL);
}

static enum bridge_next azure_hear_group(struct bridge_task *t, const struct bridge_answer *a)
{
    if (a->status == 404)
        return bridge_unknown(t);
    return bridge_then(t, bridge_is_marked(t, json_object_get(a->json, "tags")) ? &azure_get_vm
                                                                                : &azure_mark);
}

static void azure_ask_vm(struct bridge_task *t)
{
    bridge_request(t, "GET", azure_group(t, AZURE_VM "&$expand=instanceView"), NULL);
}

static enum bridge_next azure_hear_vm(struct bridge_task *t, const struct bridge_answer *a)
{
    static const char *const ended[] = {"Failed", "Deleting", "PowerState/stopped",
                                        "PowerState/deallocated", NULL};
    const json_t *statuses =
        sources_json_pointer(a->json, MK_STR("/properties/instanceView/statuses"));
    const struct mk_str state = mk_str_of(bridge_json_at(a->json, "/properties/provisioningState"));

    if (a->status == 404)
        return bridge_unknown(t);
    if (bridge_listed(ended, state))
        return BRIDGE_GONE;
    if (mk_str_is(state, "Creating"))
        return BRIDGE_WAIT;
    for (size_t i = 0; i < json_array_size(statuses); i++)
        if (bridge_listed(ended, web_get_str(json_array_get(statuses, i), "code")))
            return BRIDGE_GONE;
    return bridge_then(t, &azure_address);
}

static void azure_ask_address(struct bridge_task *t)
{
    bridge_request(t, "GET",
                   bridge_format(t,
                                 "%s/resourceGroups/g-%s/providers/Microsoft.Network/"
                                 "publicIPAddresses?api-version=" AZURE_NETWORK_VERSION,
                                 azure_subscription(t), t->machine.grant),
                   NULL);
}

static enum bridge_next azure_hear_address(struct bridge_task *t, const struct bridge_answer *a)
{
    return a->status == 404
               ? bridge_unknown(t)
               : bridge_addressed(t, bridge_json_at(a->json, "/value/0/properties/ipAddress"));
}

static void azure_ask_list(struct bridge_task *t)
{
    const char *filter =
        bridge_format(t, "tagName eq '" BRIDGE_MARK "' and tagValue eq '%s'", t->site->mark);

    if (t->link.n > 0)
        azure_ask_link(t);
    else
        bridge_request(t, "GET",
                       bridge_format(t, "%s/resourcegroups" AZURE_GROUPS "&$filter=%s",
                                     azure_subscription(t), bridge_percent(t, filter)),
                       NULL);
}

static enum bridge_next azure_hear_list(struct bridge_task *t, const struct bridge_answer *a)
{
    const char *next = bridge_json_at(a->json, "/nextLink");
    json_t *group;
    size_t i;

    if (next[0] != '\0' && !azure_is_ours(t, mk_str_of(next)))
        return mk_fault(&t->why, BRIDGE_ELSEWHERE, "list: other host");
    json_array_foreach(json_object_get(a->json, "value"), i, group)
    {
        const char *name = bridge_json_at(group, "/name");
        /* A list that is filtered by a tag may come without any tags. */
        const char *mark = json_object_size(json_object_get(group, "tags")) > 0
                               ? bridge_json_at(group, "/tags/" BRIDGE_MARK)
                               : t->site->mark;

        if (mk_str_starts(mk_str_of(name), "g-"))
            bridge_found(t, mark, name + strlen("g-"), t->machine.id, "");
    }
    return bridge_turn_page(t, next);
}

/* --- ending ----------------------------------------------------------------------------------- */

static void azure_ask_delete(struct bridge_task *t)
{
    bridge_request(t, "DELETE", azure_group(t, AZURE_GROUPS), NULL);
}

static enum bridge_next azure_hear_delete(struct bridge_task *t, const struct bridge_answer *a)
{
    if (a->status == 404 && t->step != &azure_deleted)
        return bridge_unknown(t);
    t->step = &azure_deleted;
    return a->status == 404 ? BRIDGE_GONE : BRIDGE_WAIT;
}

static const struct bridge_step azure_put_group = {azure_ask_put_group, azure_hear_put_group};
static const struct bridge_step azure_put_vm = {azure_ask_put_vm, azure_hear_put_vm, 404,
                                                .creates = true};
static const struct bridge_step azure_poll = {azure_ask_link, azure_hear_poll, 404};
static const struct bridge_step azure_get_group = {azure_ask_group, azure_hear_group, 404};
static const struct bridge_step azure_mark = {azure_ask_put_group, bridge_hear_marked};
static const struct bridge_step azure_get_vm = {azure_ask_vm, azure_hear_vm, 404};
static const struct bridge_step azure_address = {azure_ask_address, azure_hear_address, 404};
static const struct bridge_step azure_list = {azure_ask_list, azure_hear_list};
static const struct bridge_step azure_delete = {azure_ask_delete, azure_hear_delete, 404};
static const struct bridge_step azure_deleted = {azure_ask_group, azure_hear_delete, 404};

const struct bridge_backend bridge_azure = {
    .kind = "azure",
    .tdx = true,
    .place = (const char *const[]){"subscription", "image", "subnet", "security_group", "admin_key",
                                   NULL},
    .login_keys =
        "the JSON of `az ad sp create-for-rbac`, or TOML with client_id and client_secret",
    .login = azure_login,
    .sign_in = azure_sign_in,
    .code = azure_code,
    .message = azure_message,
    .elsewhere = (const char *const[]){"AllocationFailed", "OperationNotAllowed",
                                       "OverconstrainedAllocationRequest", "QuotaExceeded",
                                       "SkuNotAvailable", "ZonalAllocationFailed", NULL},
    .again = (const char *const[]){"AnotherOperationInProgress", "ResourceGroupBeingDeleted",
                                   "RetryableError", "TooManyRequests", NULL},
    .closed = (const char *const[]){"AuthorizationFailed", "InvalidSubscriptionId",
                                    "LinkedAuthorizationFailed", "MissingSubscriptionRegistration",
                                    "ReadOnlyDisabledSubscription", "SubscriptionNotFound", NULL},
    .provision = &azure_put_group,
    .watch = &azure_get_group,
    .usage = &bridge_door,
    .list = &azure_list,
    .terminate = &azure_delete,
};
