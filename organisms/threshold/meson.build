organisms_src += files('bls.c', 'box.c', 'deal.c', 'group.c', 'json.c', 'polynomial.c')
organisms_headers += ['threshold/bls.h', 'threshold/threshold.h']
