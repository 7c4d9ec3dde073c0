/* proof_file.c - see proof_file.h. */
#include "proof_file.h"

#include "program.h"

#include <internal/ancestry.h>
#include <internal/proof_types.h>
#include <mosaik/receipt.h>

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Scripts replace earlier proofs and temporary files of any name, so only these are protected. */
static bool proof_file_is_source(const char *path)
{
    static const char *const endings[] = {".c",  ".h",    ".cc", ".cpp",  ".py",
                                          ".rs", ".go",   ".js", ".mjs",  ".ts",
                                          ".sh", ".html", ".md", ".toml", ".wasm"};
    const char *ending = strrchr(path, '.');
    struct mk_buf old = {0};
    struct mk_fault unused;
    struct stat st;
    bool is = false;

    for (size_t i = 0; ending != NULL && i < MK_COUNT(endings); i++)
        is |= strcmp(ending, endings[i]) == 0;
    if (!is || stat(path, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size == 0)
        return false;
    /* A proof is one line of hex digits. */
    is = read_file(path, &old, &unused) != 0 ||
         strspn(mk_buf_text(&old), "0123456789abcdef") + 1 < old.n;
    mk_buf_done(&old);
    return is;
}

static bool proof_file_is_receipt(const char *path)
{
    struct mk_buf old = {0};
    struct stat st;
    const bool is = stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
                    read_file(path, &old, NULL) == 0 && mk_is_receipt_proof(mk_buf_bytes(&old));

    mk_buf_wipe(&old);
    return is;
}

/* advice ends the complaint about a receipt. */
static int proof_file_check_replaceable(const char *path, const char *advice)
{
    if (proof_file_is_source(path))
        return complain(STATUS_USAGE,
                        "--proof would overwrite %s, which is not a proof; choose another name, "
                        "such as value.proof",
                        path);
    if (proof_file_is_receipt(path))
        return complain(STATUS_USAGE,
                        "--proof would overwrite %s, a receipt that cannot be fetched again; %s",
                        path, advice);
    return 0;
}

/* Only a write shows that a write works. A file that exists gets its own content again. */
int proof_file_check_for_receipt(const char *path, struct mk_arena *arena)
{
    struct mk_fault fault = {{0}};
    struct mk_bytes old = {0};
    struct stat st;
    const bool exists = lstat(path, &st) == 0;
    int rv = 0;

    if (strcmp(path, "-") == 0)
        return 0;
    if (proof_file_check_replaceable(path, "the command was not sent, so choose another name") != 0)
        return STATUS_USAGE;
    if (exists && S_ISREG(st.st_mode))
        rv = load_kept(arena, path, &old, &fault);
    if (rv == 0)
        rv = write_file(path, old, exists ? st.st_mode & 0777 : 0644, &fault);
    if (rv != 0)
        return complain_from(STATUS_USAGE, &fault, "--proof: %s; the command was not sent",
                             fault.text);
    if (!exists)
        (void)unlink(path);
    return 0;
}

int proof_file_write(const char *path, struct mk_bytes proof, struct mk_arena *arena)
{
    char *line = mk_arena_hex(arena, proof.p, proof.n);

    if (strcmp(path, "-") == 0) {
        puts(line);
        return 0;
    }
    if (proof_file_check_replaceable(path, "choose another name") != 0)
        return STATUS_USAGE;
    line[2 * proof.n] = '\n';
    return save_file(path, MK_BYTES(line, 2 * proof.n + 1), 0644);
}

/* Read replicas give no chain that leads a verifier there. */
void proof_file_warn_if_outdated(const struct mk_reference *file, const struct mk_proof *p)
{
    const struct mk_id *proven = &p->certificate.head.deployment;

    if (file->has_version0 && !mk_id_eq(&file->deployment, proven) &&
        !mk_proof_is_anchored(p, file))
        (void)complain(0,
                       "the proof is of deployment %.16s, which has replaced that of your file; "
                       "whoever verifies it needs the operator's file or handshake of that one",
                       MK_HEX(proven));
}

int proof_file_keep(const char *path, struct mk_bytes proof, const struct mk_reference *file,
                    struct mk_arena *arena)
{
    struct mk_proof origin;

    if (mk_proof_decode_origin(&origin, proof, arena, NULL) == 0)
        proof_file_warn_if_outdated(file, &origin);
    return proof_file_write(path, proof, arena);
}
