/* notices.c - what each member has reported about a job or a batch, where a minority may lie.
 *
 * A notice counts for one round: a binding of the job, or a step of the batch. It is removed with
 * its subject, so a member has at most one for each. */
#include "signer/machine/machine.h"

struct signer_notice signer_notice_of(const struct signer_machine *m, struct signer_topic topic,
                                      const struct mk_peer *peer)
{
    const struct signer_notice blank = {*topic.subject, *peer, topic.round};
    const struct signer_notice *row = coa_table_find(&m->notices, &blank);

    return row != NULL && row->round == topic.round ? *row : blank;
}

uint16_t signer_notices_absent(struct signer_machine *m, struct signer_topic topic,
                               const struct mk_peer *witness, uint16_t holders)
{
    const struct mk_roster *roster = mk_apply_roster(m->apply);
    struct signer_notice notice = signer_notice_of(m, topic, witness);
    uint16_t confirmed = 0;

    notice.absent |= holders;
    coa_table_put(&m->notices, &notice);
    THRESHOLD_EACH (holder, holders) {
        size_t witnesses = 0;

        for (size_t i = 0; i < roster->peers.n; i++)
            witnesses +=
                threshold_has(signer_notice_of(m, topic, &roster->peers.v[i]).absent, holder);
        if (witnesses >= mk_trust_to_forge(mk_apply_trust(m->apply), roster))
            confirmed |= THRESHOLD_ONE(holder);
    }
    return confirmed;
}

void signer_notices_boot(struct signer_machine *m, const struct signer_job *job,
                         const struct mk_peer *peer)
{
    struct signer_notice notice = signer_notice_of(m, SIGNER_JOB_TOPIC(job), peer);

    notice.rebooted = true;
    coa_table_put(&m->notices, &notice);
}

uint16_t signer_notices_rebooted(const struct signer_machine *m, const struct signer_job *job)
{
    const struct mk_peers holders = signer_record_of(m, SIGNER_CURRENT)->holders;
    uint16_t rebooted = 0;

    THRESHOLD_EACH (i, job->bound) {
        if (signer_notice_of(m, SIGNER_JOB_TOPIC(job), &holders.v[i - 1]).rebooted)
            rebooted |= THRESHOLD_ONE(i);
    }
    return rebooted;
}

void signer_notices_drop(struct signer_machine *m, const struct mk_id *subject)
{
    coa_table_remove_range(&m->notices, coa_table_range(&m->notices, subject, sizeof *subject));
}
