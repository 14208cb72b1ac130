# What a change must pass: the same commands as on a developer's machine.
name: ci

on:
  pull_request:
  push:
    branches: [main]
  # A release passes the same first.
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  plan:
    name: Choose the suites
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.table.outputs.suites }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # A pull request is checked out as a merge, whose first parent is its base.
          fetch-depth: 2
      # A pull request gets the gate, and the suites that cover its files. The main branch and a release get all.
      - name: Read the table
        id: table
        shell: python
        run: |
          import json, os, subprocess, tomllib
          with open("tests/suites.toml", "rb") as file:
              table = tomllib.load(file)
          every = os.environ["GITHUB_EVENT_NAME"] != "pull_request"
          def is_touched(suite):
              paths = suite["covers"] + table["all-cover"]
              return subprocess.check_output(["git", "diff", "--name-only", "HEAD^", "HEAD", "--", *paths])
          suites = {name: suite for name, suite in table.items() if isinstance(suite, dict)}
          names = [name for name, suite in suites.items() if every or suite.get("gate") or is_touched(suite)]
          with open(os.environ["GITHUB_OUTPUT"], "a") as output:
              print(f"suites={json.dumps(names)}", file=output)

  suite:
    name: Suite ${{ matrix.suite }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.plan.outputs.suites) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The newest release is built from the history, for the story of a rolling restart.
          fetch-depth: 0
      # A cache for each suite would exceed GitHub's quota. Two suites save the dependencies that most others need.
      - uses: Swatinem/rust-cache@d1527c8f67ef9af357290475d4af4b0fab8f12e0 # v2.9.3
        with:
          shared-key: ${{ matrix.suite == 'clippy' && 'clippy' || 'core' }}
          save-if: ${{ github.ref == 'refs/heads/main' && (matrix.suite == 'core' || matrix.suite == 'clippy') }}
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
          package-manager-cache: false
      - name: Let the tests install their tools with conda
        run: echo "$CONDA/condabin" >> "$GITHUB_PATH"
      # As root, because a skipped test fails the run, and some tests cut links and mount disks.
      - name: Run the suite
        env:
          SUITE: ${{ matrix.suite }}
        run: sudo --preserve-env env PATH="$PATH" HOME="$HOME" .ci/run --suite "$SUITE"
      - name: Let the cache read the files that root wrote
        run: sudo chown --recursive "$USER" target "$HOME/.cargo"
      # What a browser showed of the console, of a run that failed too.
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: ${{ !cancelled() }}
        with:
          name: console-${{ matrix.suite }}
          path: target/console
          if-no-files-found: ignore

  builds:
    name: Build and prove ${{ matrix.what }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {what: on macOS, system: macos-15, flags: ""}
          - {what: on Linux on Arm, system: ubuntu-24.04-arm, flags: ""}
          - {what: without default features, system: ubuntu-24.04, flags: --no-default-features}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build the program
        env:
          FLAGS: ${{ matrix.flags }}
        run: cargo build --locked --package aureole-cli ${FLAGS:+"$FLAGS"}
      - name: Build a plugin, and prove with it
        run: |
          export PATH="$PWD/target/debug:$PATH"
          cd "$RUNNER_TEMP"
          aureole plugin new circles
          echo '{"factors": [3, 5, 7]}' | aureole plugin prove circles --input - -o proof
          aureole verify proof
      - name: Prove on a node
        run: cargo xtask demo

  deployments:
    name: Validate deployments
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Install validators
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends prometheus shellcheck
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.15.5
          terraform_wrapper: false
      # It installs the other validators. The containers are tried below, with the image from source.
      - name: Check
        run: cargo xtask deploy-check --quick --strict

  image:
    name: Build and try the image
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build the image
        run: docker build --file deployments/containers/Dockerfile --tag aureole .
      - name: Weaknesses of what is in it
        uses: aquasecurity/trivy-action@ed142fd0673e97e23eac54620cfb913e5ce36c25 # v0.36.0
        with:
          scan-type: image
          image-ref: aureole
          scanners: vuln,secret
          severity: HIGH,CRITICAL
          # What nobody has mended yet is no reason to hold a change.
          ignore-unfixed: "true"
          exit-code: "1"
      - name: Build the plugins
        run: cargo xtask plugins
      # With the images of what only looks at the processes, which their registries give.
      - name: Prove, lose a coordinator, prove again, look at it, lose everything and put it back, mend it
        run: deployments/compose/try.sh --watch --backup --mend --change --https
