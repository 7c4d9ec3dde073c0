organisms_src += files('report.c', 'types.c')
organisms_headers += 'price-oracle/price_oracle.h'
