/* journal_liar.h - a host of journal_bed.h that serves whatever a test makes of its journal. */
#ifndef SIM_JOURNAL_LIAR_H
#define SIM_JOURNAL_LIAR_H

#include "journal_bed.h"

#define LIAR 1u
#define BLOCKS_MAX 256u
#define RECORDS_MAX 512u

struct block {
    struct mk_block_head head;
    struct mk_block_chain *chains;
    struct mk_certificate *certificates;
    struct mk_block_record *v;
    size_t n, cut; /* cut: bytes that its end lacks */
};

/** What the liar serves. */
extern struct told {
    struct mk_journal_lineage lineage;
    struct block v[BLOCKS_MAX];
    size_t n;
    bool is_endless, omits_lineage, names_end;
} told;

struct spot {
    struct block *b;
    struct mk_block_record *r;
};

struct mk_kept_journal *kept_by(unsigned host, unsigned deployment);
void load_truth(void);
unsigned deployment_of(const struct block *b);
void write_folder(void);
void begin_lying(void);
struct bed_history read_liar(struct mk_journal_request request);
struct mk_journal_reader *reader_beginning_at_liar(struct mk_journal_request request);
/** The first signed command of that deployment with so many changes. */
struct spot find(unsigned deployment, size_t n_commits);
struct block *first_of_successor(void);
void flip_last(struct mk_bytes b);
void insert_record(struct block *b, struct mk_block_record *at, struct mk_block_record r);
void insert_block(struct block *at, struct block b);
void remove_blocks(struct block *from, struct block *to);
/** An empty block where that one begins. */
struct block empty_at(const struct block *b);
/** The same point, as the beginning of the successor. */
struct block empty_successor_at(const struct block *b);
struct mk_block_record changes_of(const struct mk_block_record *r);
size_t first_commit_size(const struct mk_block_record *r);
void sign_as_first_roster(struct mk_certificate *io);

#endif
