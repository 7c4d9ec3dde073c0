/* commands.c - the table of `coalition signer`, and the commands for signatures and streams. */
#include "signer/commands/commands.h"
#include "signer/os/os.h"

#include <mosaik/feed.h>
#include <string.h>

/* --- signatures ------------------------------------------------------------------------------- */

static int command_hex(struct coa_tool *t, struct mk_bytes *ret, const char *option)
{
    if (web_unhex(ret, mk_str_of(coa_tool_word(t, option, 0)), &t->arena) != 0)
        return coa_tool_misuse(t, "%s takes an even number of hex digits", option);
    return 0;
}

static int command_body(struct coa_tool *t, struct mk_bytes *ret)
{
    const char *text = coa_tool_word(t, "--text", 0), *file = coa_tool_word(t, "--file", 0);

    if (text == NULL)
        return file != NULL ? coa_tool_read(t, file, false, ret) : command_hex(t, ret, "--body");
    *ret = MK_BYTES(text, strlen(text));
    return 0;
}

/* A level's name, or the number by which outcomes show it. */
static int command_floor(struct coa_tool *t, uint8_t *io)
{
    const char *word = coa_tool_word(t, "--floor", 0);
    uint64_t level;

    if (word == NULL ||
        mk_str_u64(&level, mk_str_of(word), signer_level_TdxPlusReproducibleBuild) != 0)
        return coa_tool_value(t, "--floor", 0, &signer_level_type, io);
    *io = (uint8_t)level;
    return 0;
}

int signer_read_call_options(struct coa_tool *t, uint8_t *io_floor, uint32_t *io_deadline_ms)
{
    const char *deadline = coa_tool_word(t, "--deadline", 0);
    uint64_t seconds;

    if (deadline != NULL) {
        if (mk_str_u64(&seconds, mk_str_of(deadline), SIGNER_DEADLINE_MS_MAX / 1000) != 0 ||
            seconds == 0)
            return coa_tool_misuse(t, "--deadline takes 1 to 600 seconds");
        *io_deadline_ms = (uint32_t)seconds * 1000;
    }
    return command_floor(t, io_floor);
}

#define COMMAND_SIGNED_TABLE(F, S) \
    F(S, signer_value, signature)  \
    F(S, signer_value, key)        \
    F(S, mk_id, request)           \
    F(S, mk_u8, level)             \
    F(S, mk_u64, epoch)
MK_STRUCT_DECLARE(signer_signed_facts, COMMAND_SIGNED_TABLE)
MK_STRUCT_DEFINE(signer_signed_facts, "SignerSignedFacts", COMMAND_SIGNED_TABLE)

/* Of a fleet, each signature comes with its key, as --signature of other commands takes it. */
static void command_say_signature(struct coa_tool *t, const struct signer_call *c, bool of_fleet)
{
    struct signer_signed_facts facts = {{c->signature, c->signature_len},
                                        signer_client_key(c->client)->content.key,
                                        c->request,
                                        c->level,
                                        c->epoch};

    if (t->json)
        coa_tool_say(t, &signer_signed_facts_type, &facts);
    else if (of_fleet)
        coa_tool_print(t, "%s=%s", web_hex(facts.key, &t->arena),
                       web_hex(facts.signature, &t->arena));
    else
        coa_tool_print(t, "%s", web_hex(facts.signature, &t->arena));
}

static int command_ask(struct coa_tool *t, struct signer_call *calls, unsigned n)
{
    uint16_t needed = 1;
    int rv, status = coa_tool_value(t, "--need", 0, &mk_u16_type, &needed);

    if (status != 0)
        return status;
    if (needed == 0 || needed > n)
        return coa_tool_misuse(t, "--need is from 1 to the number of signers");
    rv = signer_request_any(calls, n, needed);
    for (unsigned i = 0; i < n; i++) {
        if (rv == 0 && calls[i].status == 0)
            command_say_signature(t, &calls[i], n > 1);
        else if (rv != 0 && calls[i].status != 0 &&
                 (calls[i].status != MK_ECANCELED || rv == MK_ECANCELED))
            status =
                coa_tool_error_from(t, rv, &calls[i].fault, "%s: %s",
                                    signer_client_key(calls[i].client)->name, calls[i].fault.text);
    }
    return status;
}

static int command_request(struct coa_tool *t)
{
    struct signer_call *calls = NULL, call = {.timeout_ms = coa_tool_left_ms(t)};
    unsigned n = 0;
    int status = command_body(t, &call.body);

    if (call.timeout_ms > SIGNER_DEADLINE_MS_MAX / 2)
        call.timeout_ms = SIGNER_DEADLINE_MS_MAX / 2;
    if (status == 0)
        status = signer_read_call_options(t, &call.floor, &call.timeout_ms);
    for (; status == 0 && coa_tool_word(t, "ORGANISM", n) != NULL; n++) {
        struct signer_session *s;
        struct mk_fault fault;

        calls = mk_realloc(calls, (n + 1) * sizeof *calls);
        calls[n] = call;
        status = signer_session_open(t, &s, coa_tool_word(t, "ORGANISM", n));
        if (status == 0)
            status = coa_tool_fail(
                t, signer_client_open(&calls[n].client, t->loop, t->network, &s->file, &fault),
                &fault);
    }
    if (status == 0)
        status = command_ask(t, calls, n);
    while (n-- > 0)
        signer_client_close(calls[n].client);
    mk_free(calls);
    return status;
}

static int command_verify(struct coa_tool *t)
{
    struct mk_bytes body, signature;
    struct signer_session *s;
    const char *path = coa_tool_word(t, "ORGANISM", 0);
    int status = (signer_is_folder(path) ? signer_session_open : signer_session_read)(t, &s, path);

    t->reports = true;
    if (status == 0 && s->key.content.key.n == 0)
        return coa_tool_error(t, MK_EINVALID, "%s states no key", s->path);
    if (status == 0)
        status = command_body(t, &body);
    if (status == 0)
        status = command_hex(t, &signature, "--signature");
    if (status != 0)
        return status;
    status = signer_verify(&s->key, body, signature) != 0;
    coa_tool_print(t, t->json ? "{\"verdict\":\"%s\"}" : "%s", status == 0 ? "ok" : "refused");
    return status;
}

/* --- streams ---------------------------------------------------------------------------------- */

int signer_session_each(struct signer_session *s, unsigned surface, uint64_t last,
                        struct signer_each *each)
{
    const struct mk_surface_spec *spec = &signer_all_surfaces[surface];
    struct coa_tool *t = s->tool;
    struct mk_fault fault;
    struct mk_feed *feed;
    uint64_t index = 0;
    int rv = mk_feed_open(s->bond, &feed, spec, NULL, NULL, NULL);

    if (rv != 0)
        return coa_tool_error(t, rv, "%s: %s", spec->name, mk_strerror(rv));
    while (rv == 0 && index < last) {
        struct mk_arena arena = {0};
        void *value = mk_arena_take(&arena, spec->value->size);
        struct mk_bytes item;

        rv = mk_feed_next_wait(feed, &item, &index,
                               last == UINT64_MAX ? UINT32_MAX : coa_tool_left_ms(t), &arena,
                               &fault);
        if (rv == 0)
            rv = mk_decode(value, spec->value, item, &arena, &fault);
        if (rv == 0)
            each->take(each, value, index);
        mk_arena_done(&arena);
    }
    mk_feed_close(feed);
    return coa_tool_fail(t, rv, &fault);
}

struct command_listing {
    struct signer_each each;
    struct coa_tool *tool;
    const struct mk_type *type;
    const uint8_t *floor; /* NULL: every item */
};

static void command_say_item(struct signer_each *each, const void *item, uint64_t index)
{
    const struct command_listing *l = mk_container_of(each, struct command_listing, each);
    struct mk_buf line = {0};

    (void)index;
    if (l->floor != NULL && !signer_admissible(item, *l->floor))
        return;
    mk_print_json(&line, l->type, item);
    coa_tool_print_buf(l->tool, &line);
}

static int command_stream(struct coa_tool *t, unsigned surface, const uint8_t *floor)
{
    struct command_listing l = {{command_say_item}, t, signer_surfaces[surface].value, floor};
    struct signer_session *s;
    uint64_t last;
    int status = signer_session_begin(t, &s);

    if (status != 0)
        return status;
    last = surface == SIGNER_EVENTS ? s->view.events : s->view.outcomes;
    return signer_session_each(s, surface, coa_tool_has(t, "--follow") ? UINT64_MAX : last,
                               &l.each);
}

static int command_events(struct coa_tool *t)
{
    return command_stream(t, SIGNER_EVENTS, NULL);
}

static int command_outcomes(struct coa_tool *t)
{
    uint8_t floor = 0;
    int status = command_floor(t, &floor);

    return status != 0
               ? status
               : command_stream(t, SIGNER_OUTCOMES, coa_tool_has(t, "--floor") ? &floor : NULL);
}

/* --- the table -------------------------------------------------------------------------------- */

/* One list serves all commands: each shows the lines of its own options. */
static const char *const command_options[] = {
    "--body: The body, in hex",
    "--text: The body, as text",
    "--file: A file with the body; - is standard input",
    "--signature: The signature, in hex",
    "--floor: The level of attestation that each signer must have, as 2 or tdx-remote",
    "--deadline: How long a request stays open, up to 10m",
    "--keys: For a validator's signer, generate keys until it has N; needs the operator's --key",
    "--need: With several signers, wait for K signatures (default: 1)",
    "--follow: Keep printing new items",
    "--outcome: Show only the quotes of the signers of this outcome",
    "--overlap: How long both generations sign (default: 1h)",
    "--node: The provider's node file, whose settings have a `card`",
    "--listen: Where to serve (default: 127.0.0.1:9000)",
    "--public: Serve validators off loopback, to whoever can connect",
    "--minority: Accept that half of the members, or fewer, can compute the key",
    "--genesis-fork: GENESIS_FORK_VERSION, for registrations on a chain that does not state it",
    "--password-file: A file whose first line is the password; for a folder, also a folder of them",
    NULL,
};
static const char *const command_share_options[] = {
    "--key: The node's key",
    "--password-file: A file whose first line is the password",
    "--key-file: The `key_file` of the member's settings",
    "--new-password-file: Encrypt the share with the password in this file",
    "--new-key-file: Encrypt the share with this file's bytes",
    NULL,
};

#define COMMAND_SIGNER_HELP "--signer: The file of a signer whose type_tag is image-key.v1"
static const char *const command_guest_options[] = {
    COMMAND_SIGNER_HELP,
    "--signer-key: The `key` that this file must have; put it into the image",
    "--name: The name that it was sealed under, if FILE has another or is - for standard input",
    "--label: The label that selects one of the image's keys",
    "-o: Write the secret to this new file, which should be in memory",
    "--raw: Write the key's 32 bytes instead of a key file",
    NULL,
};

#define COMMAND_BODY "(--body HEX | --text TEXT | --file FILE)"
#define COMMAND_LOCK "(--key FILE | --key-file FILE | --password-file FILE)"
#define COMMAND_KEY_FACTS "key, epoch, deployment, file"
#define COMMAND_PROVIDER_FACTS \
    "peer, operator, claimed, attested, fee_wei, capacity, address, id, retired, successor"

const struct coa_command signer_commands[] = {
    {"signer create", "ORGANISM [--keys N] [--minority]",
     "Wait for key generation, and write the public key into the file.\n"
     "The members must be running the file without a key. With the operator's --key, that keyless "
     "deployment is then retired.",
     COMMAND_KEY_FACTS, signer_cmd_create, command_options},
    {"signer keys", "ORGANISM", "List a validator signer's public keys, starting with the file's.",
     "key", signer_cmd_keys},
    {"signer request", "ORGANISM... " COMMAND_BODY " [--floor L] [--deadline S] [--need K]",
     "Ask for a signature, verify it, and print it.", "signature, key, request, level, epoch",
     command_request, command_options},
    {"signer verify", "ORGANISM " COMMAND_BODY " --signature HEX",
     "Verify a signature under the file's key.", "verdict", command_verify, command_options, true},
    {"signer reshare", "ORGANISM --key FILE", "Give the members new shares of the same key.",
     COMMAND_KEY_FACTS, signer_cmd_reshare},
    {"signer rotate", "ORGANISM --key FILE [--overlap DURATION]",
     "Generate the next key, then retire the current one.", COMMAND_KEY_FACTS, signer_cmd_rotate,
     command_options},
    {"signer carry", "OLD NEW --key FILE... [--minority]",
     "Retire a signer permanently, and move its key to another committee.\n"
     "The old members transfer their shares only if their settings name NEW as `successor`. Give "
     "the key of NEW's operator first, then that of OLD's. Under majority trust it prints the "
     "commands by which OLD's owners retire it.",
     COMMAND_KEY_FACTS, signer_cmd_carry, command_options},
    {"signer import", "ORGANISM KEYSTORE [--password-file FILE] [--minority]",
     "Split an existing key into shares for the members.\n"
     "KEYSTORE is an EIP-2335 keystore, 64 hex digits or a key file. The first run writes the "
     "public key into ORGANISM. Start the members, then run it again with the operator's --key. "
     "For validators it may be a directory of keystores (*.json) and keys (*.hex); run it again to "
     "resume or to add more.",
     COMMAND_KEY_FACTS, signer_cmd_import, command_options},
    {"signer interchange import", "ORGANISM JSON --key FILE",
     "Import slashing protection data from an EIP-3076 file.\n"
     "It prints the highest slot and epochs that it imported. Standard error counts the records "
     "and keys, and what was skipped.",
     "slot, source, target", signer_cmd_interchange_import},
    {"signer interchange export", "ORGANISM JSON",
     "Export a retired validator's slashing protection data (EIP-3076).", "slot, source, target",
     signer_cmd_interchange_export},
    {"signer chain", "ORGANISM [--file FILE] [--fork FORK...]",
     "Show a validator's chain, describe it, or add a fork.\nA change needs the operator's --key.",
     "genesis_s, seconds_per_slot, slots_per_epoch, committees, forks", signer_cmd_chain,
     (const char *const[]){"--file: A chain file, for a chain that is not a public network",
                           "--fork: NAME:VERSION:EPOCH; it replaces a fork of that name", NULL}},
    {"signer guard free", "ORGANISM JSON --key FILE",
     "Unlock a key that a far-future request has blocked, if that is safe.\n"
     "JSON is an EIP-3076 file with all that the key has signed, from the stopped validator "
     "client.",
     "slot, source, target", signer_cmd_guard_free},
    {"signer http",
     "ORGANISM... [--listen ADDR] [--public] [--floor L] [--deadline S] [--genesis-fork HEX]",
     "Serve the remote signer API for validators, and drand's for beacons.", "port",
     signer_cmd_http, command_options},
    {"signer outcomes", "ORGANISM [--floor L] [--follow]", "List the outcomes of signing requests.",
     "seq, request, result, at_ms", command_outcomes, command_options},
    {"signer events", "ORGANISM [--follow]", "List ceremonies, faults and elections.",
     "Begun, Ended, Fault, Elected", command_events, command_options},
    {"signer quotes", "ORGANISM [--outcome SEQ | --follow]",
     "List attestation levels, with the quotes that members verified.",
     "provider, judge, peer, level, until_ms, next_outcome, report_data, quote", signer_cmd_quotes,
     command_options},
    {"signer providers", "ORGANISM",
     "List who offers to hold a share, with claimed and attested levels.", COMMAND_PROVIDER_FACTS,
     signer_cmd_providers},
    {"signer card", "ORGANISM --node NODE",
     "Publish a provider's offer, as a running node does automatically.",
     "peer, operator, address, schemes, level, quote, capacity, fee_wei, refreshed_ms, until_ms, "
     "successor, signature",
     signer_cmd_card, command_options},
    {"signer elect", "ORGANISM --key FILE", "Propose the next committee from the providers.",
     COMMAND_PROVIDER_FACTS, signer_cmd_elect},
    {"signer share show", "SHARE " COMMAND_LOCK,
     "Describe a share file without revealing a secret.\n"
     "The node's key encrypts the file unless the settings say otherwise.",
     "deployment, scheme, key, epochs, ceremony", signer_cmd_share_show, command_share_options,
     true},
    {"signer share passwd",
     "SHARE " COMMAND_LOCK " (--new-password-file FILE | --new-key-file FILE)",
     "Encrypt a stopped member's share file with another secret.", NULL, signer_cmd_share_passwd,
     command_share_options, true},
    {"seal", "FILE --signer SIGNER --to MEASUREMENTS... -o OUT [--expect HEX]",
     "Encrypt a credential so that only certain TDX images can open it.\n"
     "It needs no network. FILE - is standard input. OUT opens only under its own name, in any "
     "directory.",
     NULL, signer_cmd_seal,
     (const char *const[]){COMMAND_SIGNER_HELP,
                           "--to: An image's directory, or a file of published measurements; each "
                           "image in it can open OUT",
                           "-o: The sealed file", NULL},
     true},
    {"seal show", "FILE", "List the images that a sealed file names.",
     "name, signer, mr_td, rtmr1, rtmr2", signer_cmd_seal_show, NULL, true},
    {"seal open", "FILE --signer SIGNER --signer-key HEX [--name NAME] [-o OUT]",
     "In a guest, print the credential that was sealed to its image.", NULL, signer_cmd_seal_open,
     command_guest_options},
    {"seal derive", "--signer SIGNER --signer-key HEX --label LABEL [-o OUT] [--raw]",
     "In a guest, derive a key of its image and print that key's peer id.\nWith --key, only a "
     "guest that has that key too derives it, as with a node's `host_key`.",
     "peer", signer_cmd_seal_derive, command_guest_options},
    {0},
};
