test('live_origins', python, args: [apart, files('live_origins.py'), coalition_exe], protocol: 'tap', suite: 'live', timeout: 300)
