/* test_encryption.c - what a key adds to a node's files. The store's own tests run with one, too.
 */
#include "unit.h"

#include "node/notes.h"
#include "store/store_int.h"
#include "world.h"

#include <mosaik/encryption.h>
#include <mosaik/files.h>

#include <string.h>

#define SECRET "the quote that nobody may see"
#define SLOT "log/000001.seg"

static const struct mk_id group = {{1}};
static uint8_t key; /* of the next start; 0: none */

struct node {
    struct mk_env *env;
    struct mk_store *store;
    struct mk_notes *notes;
    int rv;
    struct mk_fault fault;
};

static void *node_boot(struct mk_env *e, unsigned i, void *arg)
{
    struct node *n = mk_alloc(sizeof *n);

    (void)i;
    (void)arg;
    if (key != 0)
        mk_encrypt_files(e, (uint8_t[32]){key});
    n->env = e;
    n->rv = mk_store_open(e, &n->store, &(struct mk_store_options){0}, &n->fault);
    n->notes = mk_notes_open(e, &group);
    return n;
}

static void node_destroy(void *state)
{
    struct node *n = state;

    mk_notes_close(n->notes);
    mk_store_close(n->store, NULL, NULL);
    mk_free(n);
}

static struct node *start(struct world *w, unsigned i, uint8_t with)
{
    static const struct world_program program = {node_boot, node_destroy};

    key = with;
    world_boot(w, i, &program, NULL);
    return world_state(w, i);
}

static struct node *start_again(struct world *w, uint8_t with)
{
    key = with;
    world_kill(w, 0);
    world_restart(w, 0);
    return world_state(w, 0);
}

static void noted(struct mk_note *n, int status)
{
    (void)n;
    assert_int_equal(status, 0);
}

static void snapped(void *arg, int status, const struct mk_snap_info *info)
{
    (void)arg;
    (void)info;
    assert_int_equal(status, 0);
}

/* The secret goes into every kind of file. */
static void fill(struct world *w, struct node *n)
{
    const struct mk_bytes secret = MK_BYTES(SECRET, strlen(SECRET));
    struct mk_store_group *g = mk_store_group(n->store, &group);
    struct mk_note note = {.cb = noted};
    struct mk_snap_writer *snap;

    assert_int_equal(mk_store_append(g, NULL, &(struct mk_store_entry){1, 1, 1, secret}), 0);
    assert_int_equal(mk_store_put(g, NULL, "fact", secret), 0);
    assert_int_equal(mk_snap_create(g, &snap, 1), 0);
    mk_snap_put(snap, secret, NULL);
    mk_snap_finish(snap, NULL, snapped, NULL);
    mk_notes_put(n->notes, &note, "note", secret);
    assert_int_equal(mk_files_write(n->env, "own", MK_FILES_OWN, secret, NULL), 0);
    assert_int_equal(mk_file_store(n->env, "stored", secret), 0);
    world_run(w, 1000);
    assert_int_equal(mk_store_set_snapshot(g, NULL, 1, secret, 1, false), 0);
    world_run(w, 1000);
}

enum { LOG, SNAPSHOT, NOTE, OWN, STORED, KINDS };

static const char *path_of(unsigned kind, char out[128])
{
    if (kind == SNAPSHOT)
        mk_snap_path(out, &group, 1, "snap");
    else if (kind == NOTE)
        snprintf(out, 128, "notes/%s/note", MK_HEX(&group));
    else
        snprintf(out, 128, "%s", kind == LOG ? SLOT : kind == OWN ? "own" : "stored");
    return out;
}

static int read_back(struct node *n, unsigned kind)
{
    struct mk_store_group *g = mk_store_group(n->store, &group);
    struct mk_bytes fact = {0};
    struct mk_buf b = {0};
    int rv = kind == LOG        ? mk_store_get(g, &fact, "fact")
             : kind == SNAPSHOT ? mk_snap_load(g, &b, 100, 1)
             : kind == NOTE     ? mk_notes_get(n->notes, "note", &b)
             : kind == OWN ? mk_files_read(n->env, &b, "own", MK_FILES_OWN, strlen(SECRET), NULL)
                           : mk_file_load(n->env, "stored", strlen(SECRET), &b);

    mk_buf_put(&b, fact.p, fact.n);
    assert_string_equal(mk_buf_text(&b), rv == 0 ? SECRET : "");
    mk_buf_done(&b);
    return rv;
}

static void no_file_shows_its_content(void **state)
{
    (void)state;
    for (uint8_t with = 0; with < 2; with++) {
        struct world *w = world_new(1);
        struct node *n;
        char path[128];

        fill(w, start(w, 0, with));
        n = start_again(w, with);
        for (unsigned kind = 0; kind < KINDS; kind++) {
            struct mk_buf file = {0};

            assert_int_equal(world_disk_read(w, 0, path_of(kind, path), &file), 0);
            assert_int_equal(memmem(file.p, file.n, SECRET, strlen(SECRET)) == NULL, with);
            assert_int_equal(read_back(n, kind), 0);
            mk_buf_done(&file);
        }
        world_free(w);
    }
}

static void expect_refusal(const struct node *n, const char *words)
{
    assert_int_equal(n->rv, MK_EINVALID);
    assert_non_null(strstr(n->fault.text, words));
}

static void a_wrong_or_missing_key_is_named_and_harms_nothing(void **state)
{
    struct world *w = world_new(2);

    (void)state;
    fill(w, start(w, 0, 1));
    expect_refusal(start_again(w, 2), "another store key");
    expect_refusal(start_again(w, 0), "no key is given");
    assert_int_equal(read_back(start_again(w, 1), LOG), 0);
    world_free(w);

    w = world_new(3);
    fill(w, start(w, 0, 0));
    expect_refusal(start_again(w, 1), "it is not encrypted");
    assert_int_equal(read_back(start_again(w, 0), LOG), 0);
    world_free(w);
}

/* These files are whole by their checksums, which anybody can compute. */
static void files_that_were_made_without_the_key_are_refused(void **state)
{
    struct world *w = world_new(4);
    struct node *n;
    char path[128];

    (void)state;
    fill(w, start(w, 0, 1));
    fill(w, start(w, 1, 0));
    for (unsigned kind = SNAPSHOT; kind < KINDS; kind++) {
        struct mk_buf file = {0};

        assert_int_equal(world_disk_read(w, 1, path_of(kind, path), &file), 0);
        world_disk_put(w, 0, path, mk_buf_bytes(&file));
        mk_buf_done(&file);
    }
    n = start_again(w, 1);
    for (unsigned kind = SNAPSHOT; kind < KINDS; kind++)
        assert_int_not_equal(read_back(n, kind), 0);
    world_free(w);
}

static void a_file_counts_only_whole_and_under_its_name(void **state)
{
    struct world *w = world_new(5);
    struct node *n = start(w, 0, 1);
    struct mk_buf file = {0};

    (void)state;
    fill(w, n);
    assert_int_equal(world_disk_read(w, 0, "own", &file), 0);
    world_disk_put(w, 0, "stored", mk_buf_bytes(&file));
    assert_int_equal(read_back(n, STORED), MK_ECORRUPT);
    for (size_t i = 0; i < file.n; i++) {
        world_disk_put(w, 0, "own", MK_BYTES(file.p, i));
        assert_int_equal(read_back(n, OWN), MK_ECORRUPT);
        file.p[i] ^= 1;
        world_disk_put(w, 0, "own", mk_buf_bytes(&file));
        assert_int_equal(read_back(n, OWN),
                         i < MK_CIPHER_FILE_MORE - MK_BOX_MORE ? 0 : MK_ECORRUPT);
        file.p[i] ^= 1;
    }
    mk_buf_done(&file);
    world_free(w);
}

/* The same records go to the same place of the same disk twice. A nonce that followed from the
 * disk's state would give the same ciphertext. */
static void a_disk_that_was_put_back_repeats_no_nonce(void **state)
{
    struct world *w = world_new(6);
    struct mk_buf before = {0}, lives[2] = {{0}};
    size_t wraps = 0;

    (void)state;
    start(w, 0, 1);
    world_run(w, 1000);
    assert_int_equal(world_disk_read(w, 0, SLOT, &before), 0);
    for (unsigned i = 0; i < 2; i++) {
        world_disk_put(w, 0, SLOT, mk_buf_bytes(&before));
        fill(w, start_again(w, 1));
        assert_int_equal(world_disk_read(w, 0, SLOT, &lives[i]), 0);
    }
    for (size_t at = 0; at + 32 <= before.n; at += 8) {
        if (memcmp(lives[0].p + at, "MKWR", 4) != 0 || memcmp(before.p + at, "MKWR", 4) == 0)
            continue;
        assert_null(memmem(lives[1].p, lives[1].n, lives[0].p + at + 8, 24));
        wraps++;
    }
    assert_true(wraps >= 4);
    mk_buf_done(&before);
    mk_buf_done(&lives[0]);
    mk_buf_done(&lives[1]);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_file_shows_its_content),
        cmocka_unit_test(a_wrong_or_missing_key_is_named_and_harms_nothing),
        cmocka_unit_test(files_that_were_made_without_the_key_are_refused),
        cmocka_unit_test(a_file_counts_only_whole_and_under_its_name),
        cmocka_unit_test(a_disk_that_was_put_back_repeats_no_nonce),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
