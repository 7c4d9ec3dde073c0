mosaik_src += files('base64url.c', 'collection.c', 'decode.c', 'encode.c', 'growth.c', 'json.c', 'json_values.c', 'layout.c', 'records.c', 'type_of_layout.c', 'types.c', 'validate.c', 'wire.c')
