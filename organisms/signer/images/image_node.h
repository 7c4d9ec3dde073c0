/* image_node.h - what a node in a guest gets by its [sealing], before it opens anything else. */
#ifndef ORGANISMS_SIGNER_IMAGE_NODE_H
#define ORGANISMS_SIGNER_IMAGE_NODE_H

#include <coalition/file.h>
#include <mosaik/sealed.h>

struct signer_node_keys;

/** Asks the signer of the node file at `path`, on a loop of its own, and blocks for up to five
 * minutes. tell gets the progress and the names of liars. The result is given. Fails as
 * signer_derive_wait(), and with MK_EINVALID for a file. */
int signer_node_keys_fetch(struct signer_node_keys **ret, const char *path,
                           const struct coa_node_file *file,
                           void (*tell)(void *arg, const char *text), void *arg,
                           struct mk_fault *reterr);
/** Opens the files that are sealed to this image; lent from k. */
const struct mk_unsealer *signer_node_keys_unsealer(const struct signer_node_keys *k);
/** The key that the node file's `key` or `store_key` derives, given that text. False: it names a
 * file, or k is NULL. Wipe the key. */
bool signer_node_keys_derived(const struct signer_node_keys *k, struct mk_id *ret,
                              struct mk_str setting);
/** Wipes them. NULL is fine. */
void signer_node_keys_free(struct signer_node_keys *k);

#endif
