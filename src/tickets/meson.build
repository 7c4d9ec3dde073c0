mosaik_src += files('claims.c', 'gate.c', 'verdict.c', 'issuers.c', 'json.c', 'jwk.c', 'jws.c', 'jwt.c', 'jwt_policy.c', 'quorum.c', 'scope.c', 'standing.c',
                    'ticket.c', 'times.c', 'wallet.c')
