organisms_src += files('voice.c')
organisms_headers += 'voice/voice.h'
