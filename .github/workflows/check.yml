# SPDX-License-Identifier: GPL-2.0
name: check

on:
  push:
    branches: [main]
  pull_request:
  # Each week, the job "module" runs check-full and check-long, in shards.
  schedule:
    - cron: '17 2 * * 6'

permissions:
  contents: read

jobs:
  host:
    name: make check-host
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: make check-host

  foreign:
    name: make demo and make check
    strategy:
      fail-fast: false
      matrix:
        image: ['ubuntu:24.04', 'fedora:latest']
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    container:
      image: ${{ matrix.image }}
      options: --init
    env:
      DEBIAN_FRONTEND: noninteractive
    steps:
      # Without git, this unpacks a source archive.
      - uses: actions/checkout@v5
      - name: Run the command that make check advises
        run: |
          if command -v apt-get; then apt-get update; fi
          $(tools/lab/deps.sh smoke 2>&1 | grep -E '^ +(apt|dnf) install') -y
      - name: Test without root
        run: |
          chown -R 65534 .
          for target in demo check; do
            setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent make $target
          done

  arm64:
    name: make demo and make check on arm64
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 40
    container:
      image: debian:13
      options: --init
    env:
      CHECK_STRICT: 1
    steps:
      - uses: actions/checkout@v5
      - run: apt-get update && apt-get install -y --no-install-recommends make
      - run: make demo
      - run: make check

  module:
    name: ${{ matrix.tests == 'ci' && '.ci/run' || format('check.sh {0}', matrix.tests) }}
    strategy:
      fail-fast: false
      matrix:
        tests: >-
          ${{ fromJSON(github.event_name != 'schedule' && '["ci"]' || '[
          "--full --shard 1/3", "--full --shard 2/3", "--full --shard 3/3",
          "--long --shard 1/4", "--long --shard 2/4", "--long --shard 3/4", "--long --shard 4/4"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    container:
      image: debian:12
      # .ci/run allows no skip for a privilege, and two tests mount file systems. User-mode Linux
      # executes its guests' memory in /dev/shm. The init process reaps the tests' orphans.
      options: --privileged --init --tmpfs /dev/shm:rw,exec,size=8g
    env:
      RAFT_CACHE: /var/cache/raft
    steps:
      - name: Install git and make
        id: apt
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-cache policy linux-source-6.12 | sed -n 's/ *Candidate: /linux=/p' >>"$GITHUB_OUTPUT"
      - uses: actions/checkout@v5
        with:
          # The tests build the released versions from the history.
          fetch-depth: 0
      - uses: actions/cache/restore@v4
        id: cache
        with:
          path: ${{ env.RAFT_CACHE }}
          key: lab-${{ steps.apt.outputs.linux }}-${{ hashFiles('tools/lab/kernels/*', 'tests/released/versions.sh') }}
      - name: Build the kernel
        if: steps.cache.outputs.cache-hit != 'true'
        run: |
          tests/check.sh deps kernels
          rm -rf "$RAFT_CACHE/src"
      # Before the tests, so that a failed test does not cost the next run a kernel build.
      - uses: actions/cache/save@v4
        if: steps.cache.outputs.cache-hit != 'true'
        with:
          path: ${{ env.RAFT_CACHE }}
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - run: bash .ci/run
        if: matrix.tests == 'ci'
      - run: CHECK_STRICT=1 tests/check.sh ${{ matrix.tests }}
        if: matrix.tests != 'ci'
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ strategy.job-index }}
          path: build/check/*.log
