mosaik_src += files('cells.c', 'certificate.c', 'history.c', 'label.c', 'order.c', 'reader.c', 'retention.c', 'seal.c', 'shape.c', 'snapshot.c', 'surface.c', 'trie.c', 'trie_fold.c', 'trie_hash.c', 'trust.c', 'versions.c', 'view.c')
mosaik_src += files('authored.c', 'lease_clock.c', 'leases.c', 'request.c', 'stage.c', 'transact.c')
mosaik_src += files('dossier.c', 'judge.c', 'signatures.c')
mosaik_src += files('ordered.c', 'ordered_check.c', 'ordered_prove.c', 'trie_diff.c')
