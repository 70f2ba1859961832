/**
 * The shell script that stands at each end of a copy. It is sent along, so the other node needs no batond, nor the same version of it.
 *
 * Arguments: the job's state folder, its path, the seconds to wait for the lock, and rsync's filter options. It holds the lock until its
 * input ends or is silent for a minute. Each line is an order, whose answer ends with `=ok`; any failure ends the script.
 */

/** In the job's folder: what an operator had overwritten. */
export const KEPT = '.baton-kept';
/** In the state folder. The rsync that writes holds it, since that may outlive the script by a moment. */
export const RECEIVER_LOCK = 'receiver.lock';
/** The script's exit code when another copy has the lock. */
export const LOCKED = 75;

export const END_SCRIPT = String.raw`
set -euo pipefail
export LC_ALL=C
umask 077
state=$1 path=$2 patience=$3
shift 3
fail() { echo "$1" >&2; exit 1; }

command -v rsync >/dev/null || fail "rsync is not installed"
mkdir -p "$state"
exec 9>>"$state/lock"
flock -E ${LOCKED} -w "$patience" 9
flock -E ${LOCKED} -w "$patience" "$state/${RECEIVER_LOCK}" true

# rsync names what the job covers, with \#012 for odd characters. A file that vanishes meanwhile is left out.
listing() {
  { rsync -n -rlDx -8 --out-format=/%n "$@" ./ "$state/nowhere/" </dev/null || [ $? = 24 ]; } |
    sed -n 's/\\/\\\\/g; s/\\\\#\([0-7]\{3\}\)/\\0\1/g; s|^/|./|p' | sort |
    xargs -r -d '\n' printf '%b\0' | { xargs -r -0 stat -c '%f %u %g %s %.9Y %N' 2>/dev/null || [ $? = 123 ]; }
}

# Size and time of a folder do not count, since excluded files change them.
fingerprint() {
  listing "$@" | awk '
    { if (/^4... /) $4 = $5 = ""; else files++; print | "sha256sum" }
    END { close("sha256sum"); print files + 0 }' | tr -d '\n'
}

while read -r -t 60 order rest; do
  case $order in
    look)
      [ ! -f "$state/mark" ] || printf '=mark %s\n' "$(tr -d '\n' <"$state/mark")"
      if [ -e "$path" ]; then
        cd "$path" 2>/dev/null || fail "$path is no folder"
        mount=$(findmnt -n -o TARGET -T . | tail -n 1)
        found=$(fingerprint "$@")
        printf '=mount %s\n=found %s\n' "$mount" "$found"
      fi ;;
    mark)
      printf '%s\n' "$rest" >"$state/mark.new"
      sync "$state/mark.new"
      mv "$state/mark.new" "$state/mark"
      sync "$state" ;;
    keep)
      kept=$path/${KEPT}
      if [ -d "$path" ]; then
        [ -e "$kept" ] || mkdir "$kept"
        [ ! -L "$kept" ] && [ -O "$kept" ] || fail "$kept is not a folder of root"
      fi ;;
    flush) sync -f "$path" ;;
    *) continue ;;
  esac
  echo =ok
done
`;
