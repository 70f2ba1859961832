#!/usr/bin/env bash
# Runs a command in a built clone of the last commit, with another major version of Node from conda-forge. Both are kept
# for the next call, outside root's home directory because some tests run baton as another user. With --work-tree,
# the clone also has the changes that are not committed.
#
#   test/tiers/with-node.sh 24 npm test
set -euo pipefail
tested=commit
if [[ ${1-} == --work-tree ]]; then
  tested=work-tree
  shift
fi
[[ $# -ge 2 && $1 =~ ^[0-9]+$ ]] || { echo "usage: $0 [--work-tree] MAJOR-VERSION COMMAND..." >&2; exit 2; }
major=$1
shift
source=$(cd "$(dirname "$0")/../.." && pwd)

# Prints a commit that has the files of the work tree. It changes neither the index nor a branch.
commit_work_tree() (
  cd "$source"
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  export GIT_INDEX_FILE=$scratch/index
  git read-tree HEAD && git add --all &&
    git -c user.name=baton -c user.email=baton@localhost commit-tree --no-gpg-sign -p HEAD -m 'Work tree' "$(git write-tree)"
)

if [[ $tested == work-tree && -n $(git -C "$source" status --porcelain) ]]; then
  commit=$(commit_work_tree)
else
  commit=$(git -C "$source" rev-parse HEAD)
fi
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
    git fetch --quiet --update-shallow "$source" "$commit"
    git checkout --quiet --force --detach "$commit"
    git clean --quiet --force -d
    node bin/setup.mjs --tests --types
    echo "$commit" > "$home/built"
  fi
) 9> "$home/lock"

echo "Node $(node --version), commit $commit"
exec "$@"
