home=#HOME#

# A V8 code cache works only with the version of Node that wrote it, and batond starts more slowly without one. A
# package that uses the system's Node therefore writes its cache here, and again whenever Node is upgraded. So does
# a package that was built on another architecture, which has no cache.
write_code_cache() {
  [ -L "$1/bin/node" ] || [ -z "$(find "$1/dist/bundles" -name '*.v8')" ] || return 0
  (cd "$1" && umask 022 && bin/node -e "import('./bin/bundle.mjs').then(({ precompile }) => precompile())") ||
    echo "baton: The code cache could not be written, so batond will start more slowly." >&2
}

# batond may start threads and processes from its files at any time, and the package manager replaces those files one
# by one, possibly minutes before this script runs. baton therefore runs from a copy that the package manager does not
# know. The copy uses hard links and takes no space.
switch_to_new_copy() {
  copy=$(mktemp -d "$home/copy-XXXXXX")
  # A real copy is the fallback, because some file systems do not support hard links.
  cp -alT "$home/unpacked" "$copy" 2>/dev/null || cp -aT --remove-destination "$home/unpacked" "$copy"
  write_code_cache "$copy"
  ln -sfT "${copy##*/}" "$home/next"
  mv -T "$home/next" "$home/current"
}

# A copy is kept until the next upgrade if a baton process, such as a manually started one, still runs from it.
# The argument is the directory of the copies.
remove_unused_copies() {
  for old in "$1"/copy-*; do
    [ "$old" != "$copy" ] || continue
    [ -z "$(find /proc/[0-9]*/exe -maxdepth 0 -lname "$old/bin/node" 2>/dev/null)" ] || continue
    # With the system's Node, only the command line names the copy.
    grep -qsF "$old/bin/baton.js" /proc/[0-9]*/cmdline || rm -rf "$old"
  done
}

# Files that npm installed take precedence over this package's files, both in the shell and in systemd.
warn_of_other_installation() {
  for other in /usr/local/bin/baton /etc/systemd/system/batond.service /etc/systemd/system/baton-gate.service \
    /etc/systemd/system/baton-tie-breaker.service; do
    if [ -f "$other" ]; then echo "baton: $other overrides the file that this package installs. Remove it to use the packaged version." >&2; fi
  done
}

print_first_steps() {
  [ ! -e /etc/baton/cluster.yaml ] && [ ! -e /etc/baton/tie-breaker.key ] || return 0
  echo "baton: batond was not started, because /etc/baton/cluster.yaml does not exist yet."
  echo "baton: On the first node, run: baton init ADDRESS --check CHECK"
  echo "baton: On each other node, run: baton join FIRST-NODE"
  echo "baton: On a host that only breaks ties, run: baton join FIRST-NODE --tie-breaker"
}
