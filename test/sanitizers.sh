#!/bin/bash
# Runs the tests of the C code under ASan and UBSan, in a temporary copy of the tree. It fails if a test fails, if any
# process writes a report, or if one of the sanitized binaries never ran. Arguments name additional test files.
set -euo pipefail
cd "$(dirname "$0")/.."

TESTS=(
  test/drivers/linux/{native/crypto,native/socket-kernel,interfaces/carrier-kernel,sockets/heartbeat-sockets-kernel,serial-kernel}.test.ts
  test/drivers/agent/{launcher,runner-slow,check-runner}.test.ts
  test/drivers/keeper/keeper-kernel.test.ts
  test/drivers/arbiter/disk-kernel.test.ts
  test/daemon/busy-device-kernel.test.ts
)

fail() {
  echo "sanitizers: $*" >&2
  exit 1
}

[ "$(id -u)" = 0 ] || fail 'The tests need root.'
command -v patchelf >/dev/null || fail 'patchelf is missing. Run: apt-get install patchelf'

scratch=$(mktemp -dt baton-sanitizers-XXXXXX)
trap 'grep -rh "" "$scratch/reports" >&2 || true; rm -rf "$scratch"' EXIT
chmod 755 "$scratch"
mkdir -p "$scratch"/{tree/node_modules,compiler,node/bin}
mkdir -m 1777 "$scratch"/{reports,used}
cp -r bin docs drivers packaging scenarios src test binding.gyp package*.json tsconfig.json vitest.config.ts "$scratch/tree"
ln -s "$PWD"/node_modules/* "$scratch/tree/node_modules"
cd "$scratch/tree"

# GCC's UBSan ignores log_path next to ASan, so it traps instead. Fortified functions would bypass ASan's checks.
cat >"$scratch/compiler/cc" <<END
#!/bin/bash
[[ " \$* " != *" -c "* && " \$* " =~ " -o "([^ ]+) ]] &&
  set -- "\$@" -fPIC '-DSCRATCH="$scratch"' "-DBINARY=\"\${BASH_REMATCH[1]##*/}\"" "$PWD/test/sanitizers.c"
exec gcc "\$@" -g -U_FORTIFY_SOURCE -fno-omit-frame-pointer -fsanitize=address,undefined -fsanitize-undefined-trap-on-error
END
chmod +x "$scratch/compiler/cc"
sanitized() { PATH="$scratch/compiler:$PATH" CC=cc LINK=cc "$@"; }

# ASan must be loaded before the addon. LD_PRELOAD would miss some Node processes and reach the host's tools, so a copy
# of Node is linked to it. The library with the options must come first.
node=$(node -p 'fs.realpathSync(process.execPath)')
ln -s "${node%/*/*}"/{lib,include} "$scratch/node"
cp "$node" "$scratch/node/bin/node"
sanitized cc -shared -o "$scratch/options.so"
patchelf --add-needed "$(realpath "$(gcc -print-file-name=libasan.so)")" "$scratch/node/bin/node"
patchelf --add-needed "$scratch/options.so" "$scratch/node/bin/node"

# Deliberate faults prove that both sanitizers report, from a program and from an addon, without an environment.
for fault in 'char *volatile p = __builtin_malloc(1); p[1] = 0' 'volatile int n = __INT_MAX__; n++'; do
  echo "__attribute__((constructor)) static void fault(void) { $fault; } int main(void) {}" >fault.c
  sanitized cc -o fault fault.c
  sanitized cc -shared -o fault.node fault.c
  env -i ./fault 2>/dev/null || true
  env -i "$scratch/node/bin/node" -e "require('./fault.node')" 2>/dev/null || true
  [ "$(grep -rl ' in fault ' "$scratch/reports" | wc -l)" = 2 ] || fail "This fault was not reported: $fault"
  rm "$scratch"/reports/*
done

PATH="$scratch/node/bin:$PATH"
sanitized node bin/setup.mjs --build
sanitized node -e "import('./dist/drivers/namespaces/lab-program.js').then((it) => ['prober', 'line'].map(it.compileLabProgram))"
rmdir "$scratch"/used/*

status=0
BATON_COMPILED=1 node node_modules/vitest/vitest.mjs run --maxWorkers 1 "${TESTS[@]}" "$@" || status=$?

[ -z "$(ls "$scratch/reports")" ] || fail 'The sanitizers wrote these reports:'
for binary in build/Release/{socket.node,baton-keeper,baton-device} build/{prober,line}-*; do
  grep -q __asan_report "$binary" || fail "$binary is not instrumented."
  compgen -G "$scratch/used/${binary##*/}*" >/dev/null || fail "No test ran $binary."
done
[ "$status" = 0 ] || fail 'Tests failed without a sanitizer report.'
echo 'sanitizers: Every sanitized binary ran, and there was no report.'
