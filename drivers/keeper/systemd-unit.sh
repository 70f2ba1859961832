# shellcheck shell=sh
# Starts, stops, monitors or kills the unit of a `systemd:` resource. docs/configuring/systemd-units.md describes the
# behavior, and systemd-unit.ts builds the command line.
#
#   systemd-unit.sh start|halt|monitor|look|kill UNIT EXCLUSIVE START_MS STOP_MS PATIENCE_MS DAEMON
#
# EXCLUSIVE is empty for a unit that may run on two nodes. START_MS and STOP_MS are baton's timeouts for the resource.
# DAEMON is the unit of batond, and is empty if batond is not a service.
#
# Exit codes:
#   start, halt   the exit code of systemctl; 1 if processes of an exclusive unit outlive its stop by STOP_MS
#   monitor       0: running, or an administrator is restarting it; 3: failed; 75: systemd is restarting it after a crash, or
#                 does not answer while no failure is known
#   look          0: part of the unit is still present; 3, with the last line `inactive` or `failed`: it is gone
#   kill          0: no process is left
#
# A monitor also prints these lines, which systemd-unit.ts takes out of the output:
#   main-process PID              a process whose exit calls for another monitor
#   inactive-period FROM UNTIL    when the unit was last down, in microseconds of CLOCK_MONOTONIC
#   unit-state changing|stopped   a stop or restart is in progress, or the unit has ended without an error
action=$1 unit=$2 is_exclusive=$3 start_ms=$4 stop_ms=$5 patience_ms=$6 daemon=$7

NOT_RUNNING=3 NO_ANSWER=75 RECOVERING=75
# A unit that systemd restarts this often within this time is in a crash loop.
LOOP_RESTARTS=3 LOOP_WINDOW_MS=60000
STATE=/run/baton/units
DROP_IN=zz-baton-blocked.conf
PROPERTIES=Id,Type,ActiveState,SubState,Job,NRestarts,ControlGroup,ConditionResult,ConditionTimestampMonotonic
PROPERTIES=$PROPERTIES,ConsistsOf,Wants,Requires,BindsTo,Upholds,TriggeredBy,UpheldBy,RefuseManualStop
PROPERTIES=$PROPERTIES,MainPID,Result,Restart,RestartUSec
PROPERTIES=$PROPERTIES,ActiveExitTimestampMonotonic,ActiveEnterTimestampMonotonic,InactiveExitTimestampMonotonic
CGROUPS=/sys/fs/cgroup
[ ! -d $CGROUPS/systemd ] || CGROUPS=$CGROUPS/systemd

say() { printf '%s\n' "$*"; }
contains() { case " $1 " in *" $2 "*) return 0 ;; esac; return 1; }

read_clock() {
  read -r now _ </proc/uptime
  now=${now%.*}${now#*.}0
}

# Runs systemctl, and repeats the call while systemd cannot be reached, as during daemon-reexec. Sets $answer to its output.
# If $is_bounded is set, it returns NO_ANSWER after PATIENCE_MS. Otherwise the keeper's timeout ends the script.
ask() {
  read_clock
  ask_until=$((now + patience_ms))
  while :; do
    answer=$(${is_bounded:+timeout $((patience_ms / 1000)).$((patience_ms % 1000 / 100))} /bin/systemctl "$@" 2>&1) &&
      return 0
    code=$?
    case $code:$answer in
      124:* | *'Failed to connect to'* | *'D-Bus connection'* | *': Connection '* | *'is not connected'* | *' disconnected '*) ;;
      *'Broken pipe'* | *'Failed to wait for response'* | *'org.freedesktop.systemd1'*) ;;
      *) return $code ;;
    esac
    [ -d /run/systemd/system ] || return $code
    read_clock
    [ -z "$is_bounded" ] || [ "$now" -lt $ask_until ] || return $NO_ANSWER
    sleep 0.1
  done
}

# Like ask, and prints the output of systemctl.
order() {
  ask "$@"
  code=$?
  [ -z "$answer" ] || say "$answer"
  return $code
}

# Reads the properties of one unit into variables.
inspect() {
  ask show --property=$PROPERTIES -- "$1" || return
  # In lists, systemctl quotes names that contain a backslash.
  case $answer in *\"*) answer=$(say "$answer" | sed '/"/ { s/"//g; s/\\\\/\\/g; }') ;; esac
  id= type= active= sub= job= restarts=0 group= condition= condition_at=0 parts= pulls= triggers= upholders= refuses_stop=
  left_at=0 entered_at=0 launched_at=0 main=0 result=success policy=no restart_delay=0
  while IFS='=' read -r key value; do
    case $key in
      Id) id=$value ;;
      Type) type=$value ;;
      ActiveState) active=$value ;;
      SubState) sub=$value ;;
      Job) job=${value#0} ;;
      NRestarts) restarts=$value ;;
      MainPID) main=$value ;;
      Result) result=$value ;;
      Restart) policy=$value ;;
      RestartUSec) restart_delay=$value ;;
      ControlGroup) group=${value%/} ;;
      ConditionResult) condition=$value ;;
      ConditionTimestampMonotonic) condition_at=$value ;;
      ConsistsOf) parts=$value ;;
      Wants | Requires | BindsTo | Upholds) pulls="$pulls $value" ;;
      TriggeredBy) triggers=$value ;;
      UpheldBy) upholders=$value ;;
      RefuseManualStop) refuses_stop=$value ;;
      ActiveExitTimestampMonotonic) left_at=$value ;;
      ActiveEnterTimestampMonotonic) entered_at=$value ;;
      InactiveExitTimestampMonotonic) launched_at=$value ;;
    esac
  done <<END
$answer
END
  [ -n "$active" ]
}

# Inspects the unit and calls the function $1 for it. An umbrella unit (a target or a oneshot service) is followed to its members,
# which are the units with PartOf= on it. Sets $units and $groups, and $required to the units that its start should have started.
survey() {
  visit=$1 units= groups= required=$unit queued=$unit
  set -- "$unit"
  while [ $# -gt 0 ]; do
    inspect "$1" || return
    name=$1
    shift
    units="$units $id" groups="$groups${group:+ $group}"
    $visit
    case $type:$id in oneshot:* | *.target) ;; *) continue ;; esac
    for part in $parts; do
      case $part in *.service | *.target | *.mount) ;; *) continue ;; esac
      if contains "$required" "$name" && contains "$pulls" "$part"; then required="$required $part"; fi
      contains "$queued" "$part" && continue
      queued="$queued $part"
      set -- "$@" "$part"
    done
  done
}

# Sets $pids to the processes in the given control groups and below them. Returns whether there are any.
find_processes() {
  pids=
  for path; do add_processes "$CGROUPS$path"; done 2>/dev/null
  [ -n "$pids" ]
}

add_processes() {
  # The kernel lists a process of another PID namespace as 0.
  while read -r pid; do [ "$pid" = 0 ] || pids="$pids $pid"; done <"$1/cgroup.procs"
  for child in "$1"/*/; do [ ! -d "$child" ] || add_processes "${child%/}"; done
}

signal_processes() {
  signal=$1
  shift
  find_processes "$@" || return
  kill -s "$signal" $pids 2>/dev/null
  return 0
}

# Loads the state that earlier monitor runs saved: the control groups that had processes, the deadline of a restart in
# progress, and the restart counter at the start of the current crash-loop window.
recall() {
  known_groups= restart_until=0 window_at=0 window_restarts=0
  [ ! -s "$STATE/$unit.state" ] || read -r restart_until window_at window_restarts known_groups <"$STATE/$unit.state"
}

remember() {
  [ -d $STATE ] || mkdir -p $STATE
  say "$restart_until $window_at $window_restarts $known_groups" >"$STATE/$unit.state"
} 2>/dev/null

# At shutdown systemd stops this transient unit before the managed units, and its stop command waits until batond has stopped.
# Ordering the managed units directly before batond would form a cycle with many of them, and make a restart of batond wait for them.
order_shutdown() {
  [ -n "$daemon" ] || return 0
  set -- $units
  # An @ in the name would make the unit a template instance. The member count changes the name when an umbrella unit
  # gains a member.
  case $1 in *@*) anchor=${1%%@*}-${1#*@} ;; *) anchor=$1 ;; esac
  anchor=baton-shutdown-$anchor-$#.service
  [ ! -e "/run/systemd/transient/$anchor" ] || return 0
  # ignore-dependencies cancels batond's own ordering, so this unit must keep the network and the storage up in its place.
  needed=$(systemctl show --property=After --value -- "$daemon")
  systemd-run --quiet --no-block --collect --unit="$anchor" --description="Stop baton before $unit at shutdown" \
    --property=DefaultDependencies=no --property=Conflicts=shutdown.target --property=Before=shutdown.target \
    --property="After=${units# } $needed" --property=RefuseManualStop=yes --property=RemainAfterExit=yes \
    --property=TimeoutStopSec=infinity --property="ExecStop=-/bin/systemctl stop --job-mode=ignore-dependencies $daemon" \
    /bin/true
} >/dev/null 2>&1

# Prevents every start of $units, by systemd or anybody else, until unblock runs or the host reboots.
block() {
  mkdir -p $STATE
  for each in $units; do
    mkdir -p "/run/systemd/system/$each.d"
    say "$unit" >"$STATE/$each.blocked"
    {
      say "# baton has stopped this unit, and it must not run on this node. To start it by hand, remove the file named below."
      say '[Unit]'
      say "ConditionPathExists=!$STATE/%n.blocked"
      case $each in *.service) say '[Service]' && say 'Restart=no' ;; esac
    } >"/run/systemd/system/$each.d/$DROP_IN"
  done
  order daemon-reload
}

# Allows a blocked unit to start again. This needs no daemon-reload, so it does not delay a failover. The next monitor
# run removes the drop-in.
unblock() {
  [ -e "$STATE/$id.blocked" ] || return 0
  rm -f "$STATE/$id.blocked"
  blocked_triggers="$blocked_triggers $triggers"
}

remove_drop_ins() {
  is_removed=
  for each in $units; do
    [ -e "/run/systemd/system/$each.d/$DROP_IN" ] || continue
    rm -f "/run/systemd/system/$each.d/$DROP_IN" "$STATE/$each.blocked"
    is_removed=1
  done
  [ -z "$is_removed" ] || ask daemon-reload
}

prepare_start() {
  unblock
  [ "$active" != failed ] || failed_units="$failed_units $id"
}

do_start() {
  failed_units= blocked_triggers=
  survey prepare_start || { say "$answer"; return 1; }
  [ ! -e "$STATE/$unit.state" ] || rm -f "$STATE/$unit.state"
  # After a crash loop, systemd's start rate limit would refuse the start.
  [ -z "$failed_units" ] || ask reset-failed -- $failed_units
  # A socket or path unit fails when it has triggered a blocked unit too often.
  for each in $blocked_triggers; do
    ask is-failed -- "$each" && ask reset-failed -- "$each" && order start -- "$each"
  done
  order_shutdown &
  order start -- "$unit" || return
  # The start of an umbrella unit succeeds even if its members fail.
  [ "$required" != "$unit" ] || return 0
  fault= all_restarts=0
  survey judge
  [ -z "$fault" ] || { say "$fault"; return 1; }
}

prepare_halt() {
  [ "$name" = "$unit" ] || [ "$refuses_stop" = yes ] || members="$members $id"
  [ -z "$triggers$upholders" ] || starts_by_itself=1
}

do_halt() {
  members= starts_by_itself= mode=replace
  survey prepare_halt || { say "$answer"; return 1; }
  if [ -n "$is_exclusive" ] && [ -n "$starts_by_itself" ]; then block; fi
  # At shutdown a plain stop would wait until batond has stopped (see order_shutdown), which is a deadlock.
  if ask list-jobs --no-legend shutdown.target; then
    case $answer in *shutdown.target*) mode=ignore-dependencies ;; esac
  fi
  # The members are named because systemctl waits only for the units on its command line.
  order stop --job-mode=$mode -- "$unit" $members || return
  [ -n "$is_exclusive" ] && signal_processes TERM $groups || return 0
  say "systemd has stopped $unit, but processes remain in its control group:$pids; waiting for them to exit"
  # The unit's own timeout does not cover these processes, and the keeper allows a planned stop up to an hour.
  read_clock
  wait_until=$((now + stop_ms))
  while find_processes $groups; do
    read_clock
    [ "$now" -lt $wait_until ] || return 1
    sleep 0.1
  done
}

report_inactive_period() {
  # A forking daemon may answer long before its start command returns, as Debian's PostgreSQL does by two seconds.
  if [ "$type:$active" = forking:active ]; then entered_at=$launched_at; fi
  [ "$left_at" = 0 ] || say "inactive-period $left_at $entered_at"
}

# Sets $ms to a time span that systemctl has printed, such as `1min 30s` or `1.500000s`. A day or more counts as one day.
parse_span() {
  ms=0
  for span in $1; do
    number=${span%%[!0-9]*}
    case $span in
      0 | *us) ;;
      *ms) ms=$((ms + number)) ;;
      *[0-9]min) ms=$((ms + number * 60000)) ;;
      *[0-9]h) ms=$((ms + number * 3600000)) ;;
      *.*s) ms=$((ms + number * 1000 + 1000)) ;;
      *[0-9]s) ms=$((ms + number * 1000)) ;;
      *) ms=86400000 ;;
    esac
  done
}

# Judges a unit that has crashed, and that Restart= is bringing back. A delay beyond baton's start timeout is no repair.
judge_recovery() {
  parse_span "$restart_delay"
  if [ "$action" != monitor ]; then
    fault="$subject$active after a crash"
  elif [ $ms -gt "$start_ms" ]; then
    fault="$subject$active after a crash, and RestartSec=$restart_delay is longer than startTimeout"
  else
    transition=$active recovery="$subject$active after a crash; systemd is restarting it"
    [ $ms -le $delay_ms ] || delay_ms=$ms
  fi
}

# Sets $fault if the unit has failed, and $transition if systemd or an administrator is restarting it.
judge() {
  contains "$required" "$name" || return 0
  all_restarts=$((all_restarts + restarts))
  [ "$action" != monitor ] || report_inactive_period
  if [ -n "$group" ] && [ "$sub" = running ]; then running_groups="$running_groups $group"; fi
  case $active in active | reloading | refreshing)
    [ "$main" = 0 ] || [ "$action" != monitor ] || say "main-process $main"
    # systemd handles the exit of the main process only after the reload.
    case $active:$type:$main in reloading:oneshot:0 | reloading::0) ;; reloading:*:0) is_unsettled=1 ;; esac
    return 0
    ;;
  esac
  subject=
  if [ "$name" != "$unit" ]; then
    subject="its member $id is "
    # A member may have finished its work, or have been skipped by a condition.
    case $active:$job:$type:$condition:$condition_at in inactive::oneshot:* | inactive::*:no:[1-9]*) return 0 ;; esac
  fi
  # A restart by an administrator has a job, and resets the counter of automatic restarts.
  case $active:$sub:$restarts:$policy:$job in
    *:auto-restart* | activating:*:[1-9]*:*:*) judge_recovery ;;
    deactivating:*:no: | inactive:*: | failed:*:)
      fault=$subject$active
      [ "$result" != success ] || stopped=$fault
      ;;
    # systemd first stops what is left of a crashed unit, and only then decides whether to restart it.
    deactivating:*:) judge_recovery ;;
    *:) fault=$subject$active ;;
    *) transition=$active ;;
  esac
}

# Without an answer from systemd, the unit counts as running as long as its control groups have processes.
monitor_without_systemd() {
  for each in $known_groups; do
    find_processes "$each" && continue
    # This may still be a restart, so keep asking until the monitor times out.
    is_bounded=
    survey judge
    return
  done
  say "systemd does not respond; the unit is assumed to be running"
  exit $NO_ANSWER
}

do_monitor() {
  fault= transition= recovery= stopped= is_unsettled= delay_ms=0 running_groups= all_restarts=0 is_bounded=1
  recall
  survey judge || {
    [ $? = $NO_ANSWER ] && all_restarts=0 && monitor_without_systemd || { say "$answer"; return 1; }
  }
  read_clock
  if [ -z "$transition" ]; then
    restart_until=0 known_groups=$running_groups
  elif [ "$restart_until" = 0 ]; then
    restart_until=$((now + delay_ms + start_ms))
    [ "$transition" = activating ] || restart_until=$((restart_until + stop_ms))
  elif [ "$now" -ge "$restart_until" ]; then
    : "${fault:=still $transition; its restart has exceeded the timeout}"
  fi
  crashes=$((all_restarts - window_restarts))
  if [ "$window_at" != 0 ] && [ $crashes -ge $LOOP_RESTARTS ]; then
    : "${fault:=in a crash loop; systemd has restarted it $crashes times in quick succession}"
  fi
  # The window stays open for a while after each crash, or slow restarts would hide a crash loop.
  if [ -n "$recovery" ] && [ "$window_at" != 0 ]; then
    earliest=$((now + LOOP_WINDOW_MS / LOOP_RESTARTS - LOOP_WINDOW_MS))
    [ "$window_at" -ge $earliest ] || window_at=$earliest
  fi
  if [ "$window_at" = 0 ] || [ $crashes -lt 0 ] || [ $((now - window_at)) -ge $LOOP_WINDOW_MS ]; then
    window_at=$now window_restarts=$all_restarts
  fi
  remember
  if [ -n "$fault" ]; then
    [ "$fault" != "$stopped" ] || say 'unit-state stopped'
    say "$fault"
    return $NOT_RUNNING
  fi
  [ -z "$transition$is_unsettled" ] || say 'unit-state changing'
  [ -z "$recovery" ] || { say "$recovery"; return $RECOVERING; }
  # A unit that was started by an earlier release, or has gained a member, is not yet ordered for shutdown.
  [ -n "$transition" ] || { order_shutdown; remove_drop_ins; }
  say "${transition:-active}"
}

note_presence() {
  [ "$name" != "$unit" ] || own_state=$active
  case $active:$job in inactive: | failed:) ;; *) : "${presence:=$id is $active${job:+ and has a pending job}}" ;; esac
}

do_look() {
  presence=
  survey note_presence || { say "$answer"; return 1; }
  if [ -z "$presence" ] && find_processes $groups; then presence="$unit is $own_state, but its processes are running:$pids"; fi
  say "${presence:-$own_state}"
  [ -n "$presence" ] || return $NOT_RUNNING
}

# A stop cancels a pending automatic restart, and in this state it runs no ExecStop= command.
kill_unit() {
  case $active:$sub in
    *:auto-restart*) ask stop --no-block -- "$id" ;;
    inactive:* | failed:*) [ -n "$group" ] && signal_processes KILL "$group" || return 0 ;;
    # The unit is not killed in this state, so that its ExecStopPost= command can clean up.
    *:stop-post) ;;
    *) [ -n "$group" ] && signal_processes KILL "$group" || [ "$active" = deactivating ] || return 0 ;;
  esac
  is_settled=
}

do_kill() {
  is_bounded=1
  recall
  # SIGSTOP ends all writes immediately and, unlike SIGKILL, does not make systemd restart the unit before Restart= is
  # disabled.
  [ -z "$is_exclusive" ] || signal_processes STOP $known_groups
  if survey : && [ -n "$is_exclusive" ]; then
    signal_processes STOP $groups
    block
  fi
  signal_processes KILL $known_groups $groups
  # If systemd did not answer above, the unit has not been blocked yet.
  is_bounded=
  [ -n "$units" ] || [ -z "$is_exclusive" ] || { survey : && block; }
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    is_settled=1
    survey kill_unit || { say "$answer"; return 1; }
    [ -z "$is_settled" ] || return 0
    sleep 0.05
  done
  ! find_processes $groups || { say "processes of $unit have survived SIGKILL:$pids"; return 1; }
}

is_bounded=
"do_$action"
