# Every test that ci.yml leaves out: docs/development/testing.md. test/static/test_schedule.py checks that none is missing.
name: Slow tests

on:
  schedule:
    - cron: '17 1 * * 3,6'
  workflow_dispatch:

permissions:
  contents: read

concurrency: slow-tests

jobs:
  # A job may take six hours, so the longest stages are divided. One that does not finish fails.
  test:
    strategy:
      fail-fast: false
      matrix:
        make:
          - test-slow
          - interop
          - day SOCIETY_MINUTES=240
          - nightly STAGE=plain SHARD=1/4
          - nightly STAGE=plain SHARD=2/4
          - nightly STAGE=plain SHARD=3/4
          - nightly STAGE=plain SHARD=4/4
          - nightly STAGE=asan SHARD=1/4
          - nightly STAGE=asan SHARD=2/4
          - nightly STAGE=asan SHARD=3/4
          - nightly STAGE=asan SHARD=4/4
          - nightly STAGE=tsan
          - nightly STAGE=valgrind
          - nightly STAGE=swarm
          - nightly STAGE=long SHARD=1/8
          - nightly STAGE=long SHARD=2/8
          - nightly STAGE=long SHARD=3/8
          - nightly STAGE=long SHARD=4/8
          - nightly STAGE=long SHARD=5/8
          - nightly STAGE=long SHARD=6/8
          - nightly STAGE=long SHARD=7/8
          - nightly STAGE=long SHARD=8/8
          - nightly STAGE=fuzz
          - nightly STAGE=repeat
    name: make ${{ matrix.make }}
    runs-on: ubuntu-24.04
    container: {image: 'debian:12', options: --privileged --init}
    timeout-minutes: 360
    env:
      DEBIAN_FRONTEND: noninteractive
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchains
      - run: make ${{ matrix.make }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ strategy.job-index }}
          path: build*/meson-logs

  # GitHub mails a scheduled run's failure only to whoever last edited the schedule.
  report:
    needs: test
    if: failure()
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      issues: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      TITLE: The slow tests fail
      BODY: 'They failed at ${{ github.sha }}: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}'
    steps:
      - run: |
          number=$(gh issue list --author app/github-actions --search "\"$TITLE\" in:title" --json number --jq '.[0].number // empty')
          if [ -n "$number" ]; then
            gh issue comment "$number" --body "$BODY"
          else
            gh issue create --title "$TITLE" --body "$BODY"
          fi
