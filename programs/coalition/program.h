/* program.h - what the commands of `coalition` share: the table, how they complain
 * (complain.h), how they read files.
 *
 * A command is one file cmd_<name>.c with a row in cli/commands.c and a text in help/. It parses
 * its options by a table (options.h), prints facts on standard output (one JSON object with
 * --json), and errors on standard error as one line: what, where, which rule, what would be right.
 */
#ifndef PROGRAMS_PROGRAM_H
#define PROGRAMS_PROGRAM_H

#include "complain.h"
#include "durable.h"
#include "json_values.h"
#include "options.h"

#include <coalition/file.h>
#include <internal/output.h>
#include <mosaik/bytes.h>
#include <mosaik/error.h>
#include <mosaik/files.h>
#include <mosaik/key.h>

#include <stdbool.h>

struct command {
    const char *name;
    int (*run)(int argc, char **argv); /* argv[0] is "coalition <name>"; a status */
};

int cmd_id(int argc, char **argv);
int cmd_derive(int argc, char **argv);
int cmd_stable_id(int argc, char **argv);
int cmd_freeze(int argc, char **argv);
int cmd_anchor(int argc, char **argv);
int cmd_organism(int argc, char **argv);
int cmd_compose(int argc, char **argv);
int cmd_verify(int argc, char **argv);
int cmd_diff(int argc, char **argv);
int cmd_rotate(int argc, char **argv);
int cmd_key(int argc, char **argv);
int cmd_deploy(int argc, char **argv);
int cmd_tickets(int argc, char **argv);
int cmd_up(int argc, char **argv);
int cmd_handshake(int argc, char **argv);
int cmd_host(int argc, char **argv);
int cmd_relay(int argc, char **argv);
int cmd_page(int argc, char **argv);
int cmd_status(int argc, char **argv);
int cmd_doctor(int argc, char **argv);
int cmd_committee(int argc, char **argv);
int cmd_conflicts(int argc, char **argv);
int cmd_failures(int argc, char **argv);
int cmd_handover(int argc, char **argv);
int cmd_writers(int argc, char **argv);
int cmd_upgrade(int argc, char **argv);
int cmd_retire(int argc, char **argv);
int cmd_bind(int argc, char **argv);
int cmd_call(int argc, char **argv);
int cmd_stream(int argc, char **argv);
int cmd_put(int argc, char **argv);
int cmd_code(int argc, char **argv);
int cmd_get(int argc, char **argv);
int cmd_history(int argc, char **argv);
int cmd_del(int argc, char **argv);
int cmd_collection(int argc, char **argv);
int cmd_watch(int argc, char **argv);
int cmd_backup(int argc, char **argv);
int cmd_restore(int argc, char **argv);
int cmd_fork(int argc, char **argv);
int cmd_replay(int argc, char **argv);
int cmd_help(int argc, char **argv);
int cmd_completion(int argc, char **argv);
int cmd_version(int argc, char **argv);
int cmd_emulator(int argc, char **argv);
int cmd_services(int argc, char **argv);
int cmd_new(int argc, char **argv);
int cmd_build(int argc, char **argv);

/** An id in hex, or the id of the text; one that was likely meant as an id is warned of. */
struct mk_id id_of_word(const char *what, const char *word, bool *ret_hashed);

/** The whole file, "-" for standard input; at most COA_SERIALISED_MAX bytes. MK_ENOTFOUND,
 * MK_ELIMIT, MK_EIO with the reason in reterr. */
[[nodiscard]] int read_file(const char *path, struct mk_buf *ret, struct mk_fault *reterr);
/** path/name if path is a folder with such a file, else path itself. */
const char *file_in_folder(const char *path, const char *name);
/** As read_file(), for a file that the user named: whatever is wrong with it is MK_EINVALID (status
 * 2). */
[[nodiscard]] int read_named(const char *path, struct mk_buf *ret, struct mk_fault *reterr);
/** As read_named(), lent from arena. */
[[nodiscard]] int load_kept(struct mk_arena *arena, const char *path, struct mk_bytes *ret,
                            struct mk_fault *reterr);
/** write_file(); a status. */
[[nodiscard]] int save_file(const char *path, struct mk_bytes content, unsigned mode);
/** If it does not, errno says why. */
bool path_exists(const char *path);
/** A loader that reads from the disk. */
struct coa_loader *disk_loader(void);
/** What clients/host needs of this process; static. */
struct host_io *program_io(void);
void print_warnings(const struct coa_warnings *w);
/** print_report() of an object, which gets the warnings about TDX pins so far as `unpinned`. */
void print_json_warned(json_t *taken);
/** Reads and parses; prints warnings on standard error. A status; 0 fills ret. */
[[nodiscard]] int load_coalition(struct coa_coalition_file *ret, const char *path);
[[nodiscard]] int load_bindable(struct coa_coalition_file *ret,
                                const char *path); /* coa_file_open() */
[[nodiscard]] int load_organism(struct coa_organism_file *ret, const char *path);
[[nodiscard]] int load_lattice(struct coa_lattice_file *ret, const char *path);
/** Reads and parses; the errors are those of read_file() and coa_node_file_parse(). */
[[nodiscard]] int load_node(struct coa_node_file *ret, const char *path, struct mk_fault *reterr);
/** What kind of file it is. A status; a file on standard input could not be read twice, so "-"
 * is refused. */
[[nodiscard]] int load_kind(enum coa_file_kind *ret, const char *path);
/** A peer key from a file made by `coalition key new`; MK_EINVALID when it is not there, no key, or
 * others may read it. */
[[nodiscard]] int load_key(struct mk_key *ret, const char *path, struct mk_fault *reterr);
/** A new key in a new file of mode 0600. MK_EEXISTS: a file is there already; MK_EIO. */
int make_key(struct mk_key *ret, const char *path, struct mk_fault *reterr);
/** Its two halves: a new key; a key into a new file. */
void draw_key(struct mk_key *ret);
[[nodiscard]] int write_key(const char *path, const struct mk_key *k, struct mk_fault *reterr);

/** A type by its name, or by its layout (coa_type_of); NULL: neither. */
const struct mk_type *type_named(const char *text);

/** Prints a line of hex digits. */
void print_hex(struct mk_bytes b);
/** Prints an object on one line and releases it. */
void print_json(json_t *taken);
/** The same for a result after which the command ends, and may fail (complain_hold_report()). */
void print_report(json_t *taken);
/** Flushes standard output, and leaves a failure for flush_output() to report. */
void flush_output_quietly(void);
/** Flushes standard output. Commands that print indefinitely call it after each fact, and main() at
 * the end. If it fails the command ends here: as by SIGPIPE when the reader has gone, else with a
 * message and STATUS_CHECK. */
void flush_output(void);
/** {name: id} under a stable id. */
json_t *json_surfaces(struct coa_surfaces s, const struct mk_id *stable_id);

#endif
