name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
    inputs:
      long:
        description: Run ./verify --long
        type: boolean
        default: false

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        jdk: [17, 25]
    runs-on: ubuntu-latest
    # As root on Debian, ./verify installs what it needs, and the tests that mount file systems can run.
    container:
      image: debian:12
      options: --init --privileged --shm-size=8g
    timeout-minutes: ${{ (github.event_name == 'schedule' || inputs.long) && 360 || 60 }}
    env:
      LANG: C.UTF-8
      DEBIAN_FRONTEND: noninteractive
    steps:
      - name: Install Git and the programs that tests call
        run: |
          apt-get -qq update
          apt-get -qq -y install ca-certificates e2fsprogs git procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          # --long builds the previous release from its commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: ${{ matrix.jdk }}
      - name: Install micromamba, with which ./verify installs the S3 servers
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/cache@v6
        with:
          path: /root/.m2/repository
          key: maven-${{ matrix.jdk }}-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-
      - if: matrix.jdk == 17
        run: .ci/run ${{ (github.event_name == 'schedule' || inputs.long) && '--long' || '' }}
      # Without the linters, because each JDK has other warnings.
      - if: matrix.jdk != 17
        run: ./verify
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test-reports-${{ matrix.jdk }}
          path: |
            target/verify-*.log
            **/target/*-reports/
          retention-days: 14
