mosaik_src += files('collateral.c', 'collateral_judge.c', 'dates.c', 'der.c', 'eventlog.c',
                    'intel_root.c', 'measure.c', 'p256.c', 'pem.c', 'pieces.c', 'quote.c',
                    'quote_format.c', 'root.c', 'seen.c', 'tcb_judge.c', 'tcb_parse.c', 'verify.c',
                    'x509.c', 'x509_asn1.c', 'x509_platform.c')
mosaik_src += files('pins.c')
