# A tag vX.Y.Z makes a release: the image, with its bill of materials and provenance; the packages of
# `cargo xtask release`, which for Linux hold the image's binary; and the plugin merkle, which test-services.sh uploads.
# The files that were tried go to GitHub's release, and then to crates.io, npm and PyPI.
#
# A registry that is not set up is skipped with a warning. .github/RELEASING.md lists the secrets and variables.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}
  # One that was begun is finished.
  cancel-in-progress: false

env:
  # Who answers for the Debian package.
  DEBFULLNAME: ${{ github.repository_owner }}
  DEBEMAIL: ${{ github.repository_owner }}@users.noreply.github.com

jobs:
  ci:
    name: Check
    uses: ./.github/workflows/ci.yaml # zizmor: ignore[self-repository]
    permissions:
      contents: read

  modules:
    name: Compare the committed modules with their sources
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The suites' passes name earlier commits.
          fetch-depth: 0
      - run: cargo xtask release --check plugins verifier prover licences suites

  security:
    name: Audit
    uses: ./.github/workflows/security.yaml # zizmor: ignore[self-repository]
    permissions:
      contents: read
      # What was found is shown beside the code.
      security-events: write

  image:
    name: Build the image and the packages for ${{ matrix.processor }}
    needs: [ci, modules, security]
    strategy:
      matrix:
        include:
          - {processor: amd64, system: ubuntu-24.04, artifact: files}
          - {processor: arm64, system: ubuntu-24.04-arm, artifact: files-arm64}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 180
    environment: release
    permissions:
      contents: read
      # The attestations are signed as this workflow.
      id-token: write
      attestations: write
    env:
      IMAGE: ${{ vars.IMAGE }}
      PROCESSOR: ${{ matrix.processor }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: The tag is the version of the program
        run: |
          version=$(sed -n 's/^version = "\(.*\)"$/\1/p' host/cli/Cargo.toml)
          if [ "v$version" != "$GITHUB_REF_NAME" ]; then
            echo "the tag is $GITHUB_REF_NAME, host/cli/Cargo.toml says $version" >&2
            exit 1
          fi
      - name: Build the image
        run: |
          docker build --file deployments/containers/Dockerfile \
            --label "org.opencontainers.image.title=aureole" \
            --label "org.opencontainers.image.version=${GITHUB_REF_NAME#v}" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.licenses=MIT OR Apache-2.0" \
            --tag aureole .
      - name: Build the plugins
        run: cargo xtask plugins
      - name: The image works in every role
        run: |
          deployments/compose/try.sh
          docker run --rm --entrypoint grep aureole '^halo2_proofs ' /usr/share/doc/aureole/LICENSES
      - name: Skip the registry
        if: env.IMAGE == ''
        run: echo "::warning::Skipped the image's registry, because IMAGE is not set. See .github/RELEASING.md."
      - name: Push the image that was tried
        if: env.IMAGE != ''
        id: push
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          printf '%s' "$REGISTRY_PASSWORD" | docker login --username "$REGISTRY_USER" --password-stdin "${IMAGE%%/*}"
          tag=$IMAGE:${GITHUB_REF_NAME#v}-$PROCESSOR
          docker tag aureole "$tag"
          docker push "$tag"
          digest=$(docker buildx imagetools inspect "$tag" --format '{{json .Manifest}}' | jq -er .digest)
          echo "digest=$digest" >> "$GITHUB_OUTPUT"
      - name: Bill of materials
        if: env.IMAGE != ''
        uses: anchore/sbom-action@e22c389904149dbc22b58101806040fa8d37a610 # v0.24.0
        with:
          image: ${{ vars.IMAGE }}@${{ steps.push.outputs.digest }}
          registry-username: ${{ secrets.REGISTRY_USER }}
          registry-password: ${{ secrets.REGISTRY_PASSWORD }}
          format: spdx-json
          output-file: aureole.spdx.json
          upload-artifact: "false"
          upload-release-assets: "false"
      - name: Attest the bill of materials
        if: env.IMAGE != ''
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ vars.IMAGE }}
          subject-digest: ${{ steps.push.outputs.digest }}
          sbom-path: aureole.spdx.json
          push-to-registry: true
          create-storage-record: false
      - name: Attest the provenance
        if: env.IMAGE != ''
        uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-name: ${{ vars.IMAGE }}
          subject-digest: ${{ steps.push.outputs.digest }}
          push-to-registry: true
          create-storage-record: false
      # The image's binary runs with the C library of Debian 12. One built on the runner would need a newer one.
      - name: What is published beside the image
        env:
          DIGEST: ${{ steps.push.outputs.digest }}
        run: |
          docker cp "$(docker create aureole):/usr/local/bin/aureole" aureole
          options=(--binary ./aureole --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY")
          if [ "$PROCESSOR" = amd64 ]; then
            cargo xtask release crates npm chart program "${options[@]}" --image "${IMAGE:-aureole}"
            mv target/dist files
            cp target/plugins/merkle.wasm files/
          else
            cargo xtask package "${options[@]}" --out files
          fi
          if [ -n "$IMAGE" ]; then
            mv aureole.spdx.json "files/aureole-${GITHUB_REF_NAME#v}-$PROCESSOR.spdx.json"
            echo "$IMAGE@$DIGEST" > "files/image-$PROCESSOR.txt"
          fi
          cd files
          rm SHA256SUMS
          sha256sum -- * > SHA256SUMS
          cat SHA256SUMS
      - name: The Debian package is as Debian wants it
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends lintian
          lintian --fail-on error files/*.deb
      - name: Attest the files
        uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-checksums: files/SHA256SUMS
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: ${{ matrix.artifact }}
          path: files
          if-no-files-found: error

  packages:
    name: Package on macOS
    needs: [ci, modules, security]
    runs-on: macos-15
    timeout-minutes: 180
    environment: release
    permissions:
      contents: read
      # The attestation is signed as this workflow.
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build and package
        run: cargo xtask package --out files --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - name: Attest the files
        uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-checksums: files/SHA256SUMS
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: files-macos
          path: files
          if-no-files-found: error

  try:
    name: Install and use the packages
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      # The files of this run.
      actions: read
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Take the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh run download "$GITHUB_RUN_ID" --repo "$GITHUB_REPOSITORY" --name files --dir files
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: tests/packages/try.sh files
        env:
          IMAGE: ${{ vars.IMAGE }}

  tag:
    name: Give both images the tag that the chart names
    needs: [try, packages]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    permissions:
      # The files of this run.
      actions: read
      # The attestation is signed as this workflow.
      id-token: write
      attestations: write
    env:
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - name: Tag
        if: env.IMAGE != ''
        id: tag
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          gh run download "$GITHUB_RUN_ID" --repo "$GITHUB_REPOSITORY" --pattern 'files*' --dir parts
          printf '%s' "$REGISTRY_PASSWORD" | docker login --username "$REGISTRY_USER" --password-stdin "${IMAGE%%/*}"
          tag=$IMAGE:${GITHUB_REF_NAME#v}
          docker buildx imagetools create --tag "$tag" \
            "$(cat parts/files/image-amd64.txt)" "$(cat parts/files-arm64/image-arm64.txt)"
          digest=$(docker buildx imagetools inspect "$tag" --format '{{json .Manifest}}' | jq -er .digest)
          echo "digest=$digest" >> "$GITHUB_OUTPUT"
      - name: Attest the provenance
        if: env.IMAGE != ''
        uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-name: ${{ vars.IMAGE }}
          subject-digest: ${{ steps.tag.outputs.digest }}
          push-to-registry: true
          create-storage-record: false

  publish:
    name: Publish
    needs: tag
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      # The files of this run.
      actions: read
      # The release.
      contents: write
    steps:
      - name: Take the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh run download "$GITHUB_RUN_ID" --repo "$GITHUB_REPOSITORY" --pattern 'files*' --dir parts
      - name: They are what was attested
        run: |
          mkdir files
          for part in parts/*/; do
            (cd "$part" && sha256sum --check SHA256SUMS)
            cat "$part/SHA256SUMS" >> files/SHA256SUMS
            rm "$part/SHA256SUMS"
            mv --no-clobber "$part"/* files/
          done
          cd files && sha256sum --check SHA256SUMS
      - name: Release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" files/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes \
            --title "$GITHUB_REF_NAME"

  registries:
    name: Publish to ${{ matrix.registry }}
    needs: publish
    strategy:
      fail-fast: false
      matrix:
        registry: [crates, npm, pypi]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      # The files of this run.
      actions: read
      contents: read
      # npm and PyPI give this workflow a short-lived token.
      id-token: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Take the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh run download "$GITHUB_RUN_ID" --repo "$GITHUB_REPOSITORY" --pattern 'files*' --dir parts
          cp parts/files-*/*.whl parts/files/
      # Trusted publishing needs npm 11.5.1 or later, which comes with this Node.
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        if: matrix.registry == 'npm'
        with:
          node-version: 26
          package-manager-cache: false
      - name: Upload
        env:
          REGISTRY: ${{ matrix.registry }}
          CARGO_REGISTRY_TOKEN: ${{ matrix.registry == 'crates' && secrets.CARGO_REGISTRY_TOKEN || '' }}
          NPM_TRUSTED_PUBLISHER: ${{ vars.NPM_TRUSTED_PUBLISHER }}
          PYPI_TRUSTED_PUBLISHER: ${{ vars.PYPI_TRUSTED_PUBLISHER }}
        run: .github/publish.sh "$REGISTRY" parts/files "${GITHUB_REF_NAME#v}"
