# A failure must not prevent the removal.
free_virtual_ips() {
  # In a chroot, the addresses and tables belong to another installation.
  if systemd-detect-virt --quiet --chroot 2>/dev/null; then return 0; fi
  /usr/bin/baton daemon --clean-up ||
    echo "baton: baton's nftables rules may still block the virtual IPs. To remove the rules, run: nft delete table inet baton; nft delete table arp baton" >&2
  for rules in $(grep -ls 'exe=#HOME#/' /etc/audit/rules.d/*.rules); do
    echo "baton: Delete baton's rule from $rules, because auditctl stops loading rules at a path that no longer exists."
  done
}
