organisms_src += files('audit.c', 'book.c', 'chain.c', 'disk/archive.c', 'driver.c', 'machine.c', 'reader.c',
  'service.c', 'types.c')
organisms_headers += 'feed/feed.h'
organisms_live += {'feed_service': files('test/live_feed.py'), 'feed_chain': files('test/live_chain.py')}
