#!/usr/bin/env bash
# Runs a command in a built clone of the last commit, with another major version of Node from conda-forge. Both are kept
# for the next call, outside root's home directory because some tests run baton as another user.
#
#   test/tiers/with-node.sh 24 npm test
set -euo pipefail
[[ $# -ge 2 && $1 =~ ^[0-9]+$ ]] || { echo "usage: $0 MAJOR-VERSION COMMAND..." >&2; exit 2; }
major=$1
shift
source=$(cd "$(dirname "$0")/../.." && pwd)
commit=$(git -C "$source" rev-parse HEAD)
home=/var/cache/baton-tests/node-$major
mkdir -p "$home/bin" "$home/baton"
cd "$home/baton"
export PATH=$home/bin:$PATH
unset npm_execpath npm_config_local_prefix

(
  flock 9
  if [[ ! -x $home/bin/node ]]; then
    hash micromamba patchelf || { echo "micromamba and patchelf are needed to install Node $major." >&2; exit 1; }
    micromamba create --yes --quiet --prefix "$home/conda" --channel conda-forge "nodejs=$major"
    # Some tests mount the binary at another path, from which it must still find its libraries.
    patchelf --force-rpath --set-rpath "$home/conda/lib" --output "$home/node" "$home/conda/bin/node"
    mv "$home/node" "$home/conda/bin/node"
    # The environment's other programs, such as openssl, must not hide those of the host.
    ln -sf "$home"/conda/bin/{npm,npx,node} "$home/bin"
  fi
  if ! grep -qsx "$commit" "$home/built"; then
    rm -f "$home/built"
    git init --quiet
    git fetch --quiet "$source" HEAD
    git checkout --quiet --force --detach "$commit"
    node bin/setup.mjs --tests
    echo "$commit" > "$home/built"
  fi
) 9> "$home/lock"

echo "Node $(node --version), commit $commit"
exec "$@"
