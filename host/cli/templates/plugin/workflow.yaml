# Builds and tests the plugin, searches it for missing constraints, and compares its key with `key.digest`.
#
# Aureole has no published package, so the first run builds it from its source. In this repository's settings, under
# Actions, set the variable AUREOLE_REPOSITORY to the git URL of Aureole's repository.
name: __name__

on:
  push:
  pull_request:

permissions:
  contents: read

env:
  SOURCE_URL: ${{ vars.AUREOLE_REPOSITORY }}
  # The tag or the commit of the `aureole` that you use, because the program brings the SDK.
  SOURCE_REVISION: v__version__

jobs:
  plugin:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    defaults:
      run:
        shell: bash
        # The crate's folder. GitHub reads `.github` only at the top of a repository.
        working-directory: .
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        id: cache
        with:
          path: ${{ runner.temp }}/aureole
          key: aureole-${{ runner.arch }}-${{ env.SOURCE_REVISION }}
      - name: Install aureole
        run: |
          cd "$RUNNER_TEMP"
          if [ ! -x aureole/bin/aureole ]; then
            : "${SOURCE_URL:?set the Actions variable AUREOLE_REPOSITORY to the git URL of Aureole}"
            git clone --no-checkout "$SOURCE_URL" source
            cd source
            git checkout "$SOURCE_REVISION" --
            cargo install --locked --path host/cli --root ../aureole
          fi
          echo "$RUNNER_TEMP/aureole/bin" >> "$GITHUB_PATH"
      # The program is saved now, so that a failed test does not cost another build of it.
      - uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        if: steps.cache.outputs.cache-hit != 'true'
        with:
          path: ${{ runner.temp }}/aureole
          key: ${{ steps.cache.outputs.cache-primary-key }}
      # This also writes `.aureole-sdk`, which cargo needs.
      - name: Build
        run: aureole plugin build
      - name: Test natively
        run: cargo test
      - name: Prove the examples
        run: aureole plugin test
      - name: Search for missing constraints
        run: aureole plugin fuzz
      - name: Compare the key
        run: aureole plugin check --pinned key.digest
