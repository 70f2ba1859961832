%pre
#KERNEL#

%posttrans
# This runs after the transaction, because rpm removes the files of the previous version only after the post scriptlet.
set -e
#COPIES#

# Releases up to 0.3.0 were installed in this directory. Its link stays, because scripts import the client through it.
former_home=/usr/lib/baton
if [ -e "$home/current" ] || [ -e "$former_home/current" ]; then is_upgrade=yes; else is_upgrade=no; fi
switch_to_new_copy
if [ -L "$former_home/current" ]; then ln -sfT "$home/current" "$former_home/current"; fi
warn_of_other_installation
# The unit restarts batond with SIGHUP, which leaves addresses and programs in place. No unit is enabled here, because
# keepalived may still be managing the same addresses.
if [ -d /run/systemd/system ]; then
  systemctl --system daemon-reload || true
  [ "$is_upgrade" = no ] || systemctl try-restart batond.service ||
    echo "baton: batond failed to start. For details, run: journalctl -u batond" >&2
  [ "$is_upgrade" = no ] || systemctl try-restart baton-tie-breaker.service ||
    echo "baton: The tie-breaker failed to start. For details, run: journalctl -u baton-tie-breaker" >&2
fi
remove_unused_copies "$home"
remove_unused_copies "$former_home"
print_first_steps

%triggerin -- nodejs
#COPIES#

write_code_cache "$home/current"

%preun
#REMOVAL#

# The argument is the number of versions that remain installed. During an upgrade, batond keeps running.
if [ "$1" -eq 0 ]; then
  if [ -d /run/systemd/system ]; then systemctl stop batond.service baton-gate.service baton-tie-breaker.service || true; fi
  systemctl --no-reload --quiet disable batond.service baton-gate.service baton-tie-breaker.service || true
  free_virtual_ips
  rm -rf #HOME#/current #HOME#/next #HOME#/copy-* /usr/lib/baton
fi

%postun
if [ "$1" -eq 0 ]; then
  if [ -d /run/systemd/system ]; then systemctl --system daemon-reload || true; fi
  if [ -d /etc/baton ]; then
    echo "baton: The configuration, the cluster key and the state were kept. To remove them, run: rm -rf /etc/baton /var/lib/baton /run/baton"
  fi
  if [ -d /var/lib/private/baton-tie-breaker ]; then
    echo "baton: The tie-breaker's record was kept. To remove it, run: rm -rf /var/lib/baton-tie-breaker /var/lib/private/baton-tie-breaker"
  fi
fi
