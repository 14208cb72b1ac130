#!/usr/bin/env bash
# Sends the files of a release to one registry, or says that it is not set up. RELEASING.md explains the setup.
# It leaves out what the registry has already, so you can repeat a run that failed.
#
#   .github/publish.sh crates|npm|pypi FOLDER VERSION
set -euo pipefail
registry=${1:?name a registry}
files=$(cd "${2:?name the folder of the files}" && pwd)
version=${3:?name the version}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

skip_without() {
    [[ -z ${!1:-} ]] || return 0
    echo "::warning::Skipped the registry '$registry', because $1 is not set. See .github/RELEASING.md."
    exit 0
}

publish_crates() {
    skip_without CARGO_REGISTRY_TOKEN
    local missing=() file name
    for file in "$files"/*.crate; do
        name=$(basename "$file" "-$version.crate")
        if cargo info --registry crates-io "$name@$version" >/dev/null 2>&1; then
            echo "crates.io has $name $version already"
        else
            missing+=("--package=$name")
        fi
    done
    [[ ${#missing[@]} -gt 0 ]] || return 0
    # cargo uploads only what it packs itself, so first check that it packs the bytes that were tried.
    tar -xzf "$files/crate-sources-$version.tar.gz"
    cargo package --locked --no-verify --target-dir target "${missing[@]}"
    for file in target/package/*.crate; do cmp "$file" "$files/${file##*/}"; done
    cargo publish --locked --no-verify "${missing[@]}"
}

publish_npm() {
    skip_without NPM_TRUSTED_PUBLISHER
    local file name
    for file in "$files"/npm-*.tgz; do
        name=$(basename "$file" "-$version.tgz")
        if [[ -n $(npm view "${name#npm-}@$version" version 2>/dev/null) ]]; then
            echo "npm has ${name#npm-} $version already"
        else
            npm publish "$file"
        fi
    done
}

publish_pypi() {
    skip_without PYPI_TRUSTED_PUBLISHER
    python3 -m venv tools
    tools/bin/pip install --quiet twine==7.0.0
    tools/bin/twine upload --non-interactive --skip-existing "$files"/*.whl
}

"publish_$registry"
