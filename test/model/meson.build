# The rules of docs/explanation/trust.md in Promela, checked by spin.
test('model', python, args: [files('test_model.py')], env: harness_env, protocol: 'tap', suite: 'model',
     timeout: 600)
test('model_large', python, args: [files('test_model.py'), '--nightly'], env: harness_env, protocol: 'tap',
     suite: ['model', 'nightly'], timeout: 1800)
