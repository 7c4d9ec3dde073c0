organisms_src += files('merge.c', 'service.c')
organisms_headers += 'best-bid/best_bid.h'
