/* card.c - see card.h. A card holds no member with a default value, since A2A's libraries drop
 * those before they verify it. */
#include "gateway/protocols/card.h"
#include "gateway/calls/call.h"
#include "gateway/directory/home.h"
#include "gateway/tools/table.h"

#include <mosaik/base64.h>

#include <inttypes.h>
#include <string.h>

#define EXTENSION "urn:coalition:card:1"
#define SIGNATURES_MAX 8u

MK_STRUCT_DEFINE(door_card_subject, "CardSubject", DOOR_CARD_SUBJECT_TABLE)

static json_t *card_encode(const json_t *v)
{
    struct mk_buf text = {0};
    json_t *encoded;

    door_canonical(&text, v);
    encoded = door_base64url(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return encoded;
}

static struct mk_bytes card_signing_input(struct mk_buf *out, json_t *card, const char *protected)
{
    json_t *bare = json_copy(card), *payload;

    json_object_del(bare, "signatures");
    payload = card_encode(bare);
    mk_buf_printf(out, "%s.%s", protected, json_string_value(payload));
    json_decref(payload);
    json_decref(bare);
    return mk_buf_bytes(out);
}

void door_card_sign(json_t *card, const char *url, const struct mk_key *key, const char *nonce,
                    uint64_t now_ms)
{
    json_t *header = json_pack("{s:s,s:s+,s:o,s:s}", "alg", "EdDSA", "jku", url, DOOR_JWKS_PATH,
                               "kid", web_json_hex(MK_ID_BYTES(&key->peer)), "typ", "JOSE");
    struct mk_signature signature;
    struct mk_buf input = {0};
    json_t *protected;

    if (nonce != NULL)
        json_object_update_new(header, json_pack("{s:s,s:s,s:I}", "nonce", nonce, "url", url, "iat",
                                                 (json_int_t)(now_ms / 1000)));
    protected = card_encode(header);
    mk_sign(key, card_signing_input(&input, card, json_string_value(protected)), &signature);
    json_array_append_new(json_object_get(card, "signatures"),
                          json_pack("{s:o,s:o}", "protected", protected, "signature",
                                    door_base64url(MK_ID_BYTES(&signature))));
    mk_buf_done(&input);
    json_decref(header);
}

static json_t *card_interfaces(const char *url)
{
    return json_pack("[{s:s+,s:s,s:s}]", "url", url, "/a2a", "protocolBinding", "JSONRPC",
                     "protocolVersion", "1.0");
}

json_t *door_card_new(const struct door_card_facts *f, const char *url, const struct mk_key *key)
{
    json_t *card = json_pack("{s:s%,s:s%,s:o,s:o}", "name", f->name.p, f->name.n, "description",
                             f->description.p, f->description.n, "version",
                             json_sprintf("%" PRIu64, f->version), "supportedInterfaces",
                             card_interfaces(url));
    json_t *subject = json_pack(
        "{s:o,s:o,s:o}", "coalition", web_json_hex(MK_ID_BYTES(&f->coalition)), "stable_id",
        web_json_hex(MK_ID_BYTES(&f->stable_id)), "peer", web_json_hex(MK_ID_BYTES(&key->peer)));

    json_object_set_new(
        card, "capabilities",
        json_pack("{s:[{s:s,s:s,s:o}]}", "extensions", "uri", EXTENSION, "description",
                  "What this card stands for, to be checked with `coalition check card`.", "params",
                  subject));
    json_object_set_new(
        card, "securitySchemes",
        json_pack("{s:{s:{s:s}}}", "token", "httpAuthSecurityScheme", "scheme", "Bearer"));
    json_object_set_new(card, "securityRequirements",
                        json_pack("[{s:{s:{s:o*}}}]", "schemes", "token", "list",
                                  f->scope != NULL ? json_pack("[s]", f->scope) : NULL));
    json_object_set_new(card, "defaultInputModes", json_pack("[s]", "text/plain"));
    json_object_set_new(card, "defaultOutputModes", json_pack("[s]", "text/plain"));
    if (f->takes_tasks)
        json_object_set_new(card, "skills",
                            json_pack("[{s:s,s:s,s:s,s:[s]}]", "id", "task", "name", "Do a task",
                                      "description",
                                      "Puts the message on the board. An agent of this society "
                                      "takes it; its result is the artifact.",
                                      "tags", "tasks"));
    else
        json_object_set_new(card, "skills",
                            json_pack("[{s:s,s:s,s:s,s:[s]}]", "id", "read", "name", "Show tasks",
                                      "description",
                                      "Lists the tasks of this society's board, if it has one, "
                                      "with their results. It takes no new ones.",
                                      "tags", "tasks"));
    json_object_set_new(card, "signatures", json_array());
    door_card_sign(card, url, key, NULL, 0);
    return card;
}

json_t *door_card_of(struct door *d, const char *url)
{
    const struct coa_coalition_file *file = &d->catalog.file;
    bool guest = d->home.component == NULL;
    struct door_card_facts facts = {
        .name = file->config.instance_name,
        .description =
            file->publish.notes.n > 0 ? file->publish.notes : MK_STR("A coalition of agents."),
        .version = guest ? 1 : door_hosting_version(d),
        .coalition = d->catalog.fingerprint,
        .stable_id = guest ? d->catalog.fingerprint : d->home.component->reference.stable_id,
        .takes_tasks = door_offers(d, door_post_task.name)};

    facts.scope = facts.takes_tasks ? "write" : "read";
    return door_card_new(&facts, url, &d->key);
}

json_t *door_card_jwks(const struct mk_peer *peer)
{
    return json_pack("{s:[{s:s,s:s,s:o,s:o,s:s,s:s}]}", "keys", "kty", "OKP", "crv", "Ed25519", "x",
                     door_base64url(MK_ID_BYTES(peer)), "kid", web_json_hex(MK_ID_BYTES(peer)),
                     "alg", "EdDSA", "use", "sig");
}

/* --- checking --------------------------------------------------------------------------------- */

static bool card_subject(struct door_card_subject *ret, const json_t *card)
{
    json_t *extensions = json_object_get(json_object_get(card, "capabilities"), "extensions");

    for (size_t i = 0; i < json_array_size(extensions); i++) {
        json_t *params = json_object_get(json_array_get(extensions, i), "params");

        if (web_is(json_array_get(extensions, i), "uri", EXTENSION)) {
            ret->coalition = web_get_id(params, "coalition");
            ret->stable_id = web_get_id(params, "stable_id");
            return mk_peer_unhex(&ret->peer, web_get_str(params, "peer")) == 0;
        }
    }
    return false;
}

/* The protected header of a signature by that peer; NULL: it is wrong. */
static json_t *card_verify(json_t *card, const json_t *jws, const struct mk_peer *peer)
{
    const char *protected = web_get_text(jws, "protected");
    struct mk_buf input = {0}, signature = {0}, text = {0};
    json_t *header = NULL;

    if (mk_base64url_get(&signature, mk_str_of(web_get_text(jws, "signature"))) == 0 &&
        signature.n == sizeof(struct mk_signature) &&
        mk_verify(peer, card_signing_input(&input, card, protected), (const void *)signature.p) ==
            0 &&
        mk_base64url_get(&text, mk_str_of(protected)) == 0)
        header = door_parse(mk_buf_bytes(&text));
    mk_buf_done(&input);
    mk_buf_done(&signature);
    mk_buf_done(&text);
    return header;
}

int door_card_check(struct door_card_subject *ret, json_t *card, const char *url, const char *nonce,
                    struct mk_fault *reterr)
{
    json_t *signatures = json_object_get(card, "signatures"), *interfaces = card_interfaces(url);
    bool here = json_equal(interfaces, json_object_get(card, "supportedInterfaces"));
    bool is_signed = false, fresh = false;

    json_decref(interfaces);
    if (!card_subject(ret, card))
        return mk_fault(reterr, MK_EREFUSED, "this is no card with the extension " EXTENSION);
    for (size_t i = 0; i < json_array_size(signatures) && i < SIGNATURES_MAX; i++) {
        json_t *header = card_verify(card, json_array_get(signatures, i), &ret->peer);

        is_signed |= header != NULL;
        fresh |= web_is(header, "nonce", nonce) && web_is(header, "url", url);
        json_decref(header);
    }
    if (!is_signed)
        return mk_fault(reterr, MK_ESIGNATURE, "the signature is wrong: the card was altered");
    if (!here)
        return mk_fault(reterr, MK_EREFUSED, "the card was made for another address than %s", url);
    if (!fresh)
        return mk_fault(reterr, MK_ESIGNATURE,
                        "our nonce was not signed: this is a stored copy of the card");
    return 0;
}

int door_tool_url(struct coa_tool *t, const char *name, const char **ret)
{
    const char *word = coa_tool_word(t, name, 0), *host;
    size_t n = 0;

    *ret = NULL;
    if (word == NULL)
        return 0;
    while (word[n] > ' ' && word[n] <= '~' && strchr("\"\\?#@", word[n]) == NULL)
        n++;
    host = word + (strncmp(word, "https://", 8) == 0  ? 8
                   : strncmp(word, "http://", 7) == 0 ? 7
                                                      : n);
    if (word[n] != '\0' || strcspn(host, "/") == 0)
        return coa_tool_misuse(
            t, "%s: expected the gateway's address, such as https://agents.example", name);
    if (strstr(word, DOOR_CARD_PATH) != NULL)
        n = (size_t)(strstr(word, DOOR_CARD_PATH) - word);
    while (word[n - 1] == '/')
        n--;
    *ret = mk_arena_str(&t->arena, (struct mk_str){word, n}).p;
    return 0;
}
