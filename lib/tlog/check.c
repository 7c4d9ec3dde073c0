/* check.c - `coalition check merkle` and `check note`, for the proofs and notes of any log. */
#include "tlog/tlog.h"
#include "web/json.h"

#include <coalition/service.h>
#include <inttypes.h>
#include <jansson.h>
#include <mosaik/base64.h>
#include <string.h>

/** Begins the line, or the JSON object, of one verdict. reason NULL: it is ok. */
static void check_put_verdict(struct mk_buf *out, bool json, const char *file, const char *reason)
{
    if (!json) {
        mk_buf_printf(out, "%s: %s%s", file,
                      reason == NULL ? "ok" : "refused: ", reason == NULL ? "" : reason);
        return;
    }
    mk_buf_put_str(out, "{\"file\":");
    mk_print_json_str(out, mk_str_of(mk_utf8_valid(file, strlen(file)) ? file : "?"));
    mk_buf_printf(out, ",\"verdict\":\"%s\",\"reason\":", reason == NULL ? "ok" : "refused");
    if (reason == NULL)
        mk_buf_put_str(out, "null");
    else
        mk_print_json_str(out, mk_str_of(reason));
}

static void check_print(struct coa_tool *t, struct mk_buf *line)
{
    coa_tool_print(t, "%.*s%s", (int)line->n, (const char *)line->p, t->json ? "}" : "");
    mk_buf_done(line);
}

/* --- merkle ----------------------------------------------------------------------------------- */

static bool check_number(uint64_t *ret, const json_t *proof, const char *key)
{
    const json_t *j = json_object_get(proof, key);

    *ret = (uint64_t)json_integer_value(j);
    return json_is_integer(j) && json_integer_value(j) >= 0;
}

static bool check_hash(struct mk_b32 *ret, const json_t *j)
{
    return tlog_hash_parse(ret, (struct mk_str){json_string_value(j), json_string_length(j)}) == 0;
}

static const char *check_inclusion(const json_t *j, const struct tlog_path *path)
{
    struct tlog_subtree tree = {0};
    struct mk_b32 leaf;
    uint64_t index;

    if (!check_number(&index, j, "leafIdx") ||
        !(check_number(&tree.end, j, "treeSize") ||
          (check_number(&tree.start, j, "start") && check_number(&tree.end, j, "end"))))
        return "expected the numbers leafIdx and treeSize (or start and end)";
    if (!check_hash(&tree.root, json_object_get(j, "root")) ||
        !check_hash(&leaf, json_object_get(j, "leafHash")))
        return "root and leafHash must be 32 bytes in base64";
    return tlog_includes(&tree, index, &leaf, path) ? NULL
                                                    : "the proof does not put the leaf in the tree";
}

static const char *check_consistency(const json_t *j, const struct tlog_path *path)
{
    const json_t *root1 = json_object_get(j, "root1"), *root2 = json_object_get(j, "root2");
    struct tlog_subtree tree = {0}, part = {0};

    if (check_number(&part.end, j, "size1") && check_number(&tree.end, j, "size2")) {
        if (part.end == 0)
            return "no consistency proof starts from the empty tree";
    } else if (!check_number(&part.start, j, "start") || !check_number(&part.end, j, "end") ||
               !check_number(&tree.end, j, "size")) {
        return "expected the numbers size1 and size2 (or start, end and size)";
    }
    /* A root that is only compared, or not used at all, need not be a SHA-256 hash. */
    if (part.start == 0 && part.end > 0 && part.end == tree.end && path->n == 0)
        return json_string_length(root1) > 0 && json_equal(root1, root2)
                   ? NULL
                   : "trees of one size have different roots";
    if (!check_hash(&part.root, root1) ||
        (part.start != part.end && !check_hash(&tree.root, root2)))
        return "root1 and root2 must be 32 bytes in base64";
    return tlog_extends(&tree, &part, path) ? NULL : "the proof does not lead from root1 to root2";
}

static const char *check_proof(const json_t *j)
{
    const json_t *hashes = json_object_get(j, "proof");
    struct tlog_path path = {.n = json_array_size(hashes)};

    if (!json_is_array(hashes) && !json_is_null(hashes))
        return "expected a JSON object in UTF-8 with a list `proof` and numbers below 2^63";
    if (path.n > TLOG_PATH_MAX)
        return "the proof is longer than any tree is high";
    for (size_t i = 0; i < path.n; i++) {
        if (!check_hash(&path.v[i], json_array_get(hashes, i)))
            return "each hash of the proof must be 32 bytes in base64";
    }
    return json_object_get(j, "leafIdx") != NULL ? check_inclusion(j, &path)
                                                 : check_consistency(j, &path);
}

static int check_merkle_file(struct coa_tool *t, const char *path)
{
    struct mk_buf line = {0};
    struct mk_bytes file;
    struct mk_fault fault;
    const char *reason;
    json_t *j;
    int status = coa_tool_read(t, path, false, &file);

    if (status != 0)
        return status;
    j = web_parse(file, &fault);
    reason = j != NULL ? check_proof(j) : fault.text;
    json_decref(j);
    check_put_verdict(&line, t->json, path, reason);
    check_print(t, &line);
    return reason != NULL;
}

static int check_merkle(struct coa_tool *t)
{
    const char *path;
    int worst = 0;

    t->reports = true;
    for (unsigned i = 0; (path = coa_tool_word(t, "FILE", i)) != NULL; i++) {
        int status = check_merkle_file(t, path);

        worst = status > worst ? status : worst;
    }
    return worst;
}

/* --- note ------------------------------------------------------------------------------------- */

static void check_put_checkpoint(struct mk_buf *out, bool json, struct mk_str text)
{
    struct tlog_checkpoint c;

    if (tlog_checkpoint_parse(&c, text, NULL) != 0) {
        mk_buf_put_str(out, json ? ",\"origin\":null,\"size\":null,\"root\":null" : "");
        return;
    }
    mk_buf_put_str(out, json ? ",\"origin\":" : ", origin ");
    mk_print_json_str(out, c.origin);
    mk_buf_printf(out, json ? ",\"size\":%" PRIu64 ",\"root\":\"" : ", size %" PRIu64 ", root ",
                  c.size);
    mk_base64_put(out, MK_ID_BYTES(&c.root));
    mk_buf_put_str(out, json ? "\"" : "");
}

static int check_note(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "FILE", 0), *vkey;
    struct mk_buf line = {0};
    struct tlog_note note;
    struct mk_fault fault;
    struct mk_bytes file;
    int rv, status = coa_tool_read(t, path, false, &file);

    t->reports = true;
    if (status != 0)
        return status;
    rv = tlog_note_parse(&note, tlog_text_clean(file, &t->arena), &fault);
    for (unsigned i = 0; (vkey = coa_tool_word(t, "--key", i)) != NULL; i++) {
        struct tlog_key key;

        if (tlog_key_parse(&key, mk_str_of(vkey), &t->arena, &fault) != 0)
            return coa_tool_misuse(t, "--key: %s", fault.text);
        if (rv == 0 && (rv = tlog_note_verify(&note, &key)) != 0)
            mk_fault(&fault, rv, "the signature of key %u is %s", i + 1,
                     rv == MK_ENOTFOUND ? "missing" : "invalid");
    }
    check_put_verdict(&line, t->json, path, rv == 0 ? NULL : fault.text);
    check_put_checkpoint(&line, t->json, rv == 0 ? note.text : MK_STR(""));
    check_print(t, &line);
    return rv != 0;
}

static const struct coa_command check_commands[] = {
    {"check merkle", "FILE...", "Verify RFC 6962 inclusion and consistency proofs in JSON.",
     "file, verdict, reason", check_merkle, .offline = true},
    {"check note", "FILE --key VKEY...", "Verify a signed note or a log's checkpoint.",
     "file, verdict, reason, origin, size, root", check_note,
     (const char *const[]){"--key: A verifier key, NAME+ID+BASE64; each must have signed", NULL},
     true},
    {0},
};

const struct coa_service tlog_service = {
    .about = "Checks the proofs and checkpoints of transparency logs.",
    .commands = check_commands,
};
