/* finding.h - finds the texts that contain a secret.
 *
 * The search runs in the command's process, on what an export reads. A finding is a JSON object:
 *
 *     subject    such as a task's short id
 *     texts      [{what, by}], which never quote a text
 *     tool, arguments    the gateway's call that erases them; it answers {erased, denied}
 *     more       if present, that call leaves some of them for another search
 *
 * In place of a finding there may be {gap}: a sentence on where the secret may remain, which makes
 * the command fail. Or {remark}: one on something that the user did not ask to erase. */
#ifndef ERASE_FINDING_H
#define ERASE_FINDING_H

#include "erase/secret.h"
#include "import/session.h"

/** These take the sentence. */
void erase_add_gap(json_t *io_findings, json_t *sentence);
void erase_add_remark(json_t *io_findings, json_t *sentence);
/** Calls a tool that lists something, and takes the arguments. False: the search ends here, with
 * *ret_status. An error is reported, unless `searched` names what is listed: then it is a gap. */
bool erase_list(struct import_session *s, json_t *io_findings, int *ret_status, const char *tool,
                json_t *arguments, const char *searched);

/** Appends the findings among all tasks, archived ones too. Returns an exit status. */
int erase_find_in_tasks(struct import_session *s, json_t *io_findings,
                        const struct erase_secret *secret);

/** unsent.c. Among the queued changes and open approvals of the agent directory. */
int erase_find_in_unsent(struct coa_tool *t, json_t *io_findings,
                         const struct erase_secret *secret);

/* posts.c. With a secret, these skip what the coalition does not have, and add a gap for what
 * cannot be read. */

/** Among all messages, archived ones too; or, without a secret, the message with that index. */
int erase_find_in_messages(struct import_session *s, json_t *io_findings,
                           const struct erase_secret *secret, uint64_t index);
/** Among the versions of all notes; or, without a secret, all versions of the note with that key.
 */
int erase_find_in_notes(struct import_session *s, json_t *io_findings,
                        const struct erase_secret *secret, const char *key);
/** Adds a gap if the name of a reservation contains it, since those cannot be erased. */
int erase_find_in_reservations(struct import_session *s, json_t *io_findings,
                               const struct erase_secret *secret);

/* attachments.c */

/** Among the names and contents of all attachments. Each that cannot be searched is a gap. */
int erase_find_in_attachments(struct import_session *s, json_t *io_findings,
                              const struct erase_secret *secret);
/** Appends the attachment with that id, if the workspace has it. added_by may be NULL, or has the
 * keys that added it to a task. If none of them attached it, it is a gap instead. */
int erase_find_attachment(struct import_session *s, json_t *io_findings, const char *id,
                          const json_t *added_by);
/** Adds a remark for each file in the agent's inbox and outbox that contains it. */
void erase_find_in_own_files(struct coa_tool *t, json_t *io_findings,
                             const struct erase_secret *secret);

#endif
