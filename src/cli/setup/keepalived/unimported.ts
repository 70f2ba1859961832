/** Reports every statement that the translation did not read, unless it cannot affect what the cluster does. */

import type { NodeFile } from './node-file.js';
import { statementText, type KeepalivedStatement } from './statement.js';

/** Matches the settings of VRRP's packets and of keepalived's own processes. */
const IRRELEVANT = new RegExp(
  `^(?:${[
    'router_id|lvs_id|(?:vrrp_)?version|native_ipv6|auth_(?:type|pass|hmac)|vrrp_mcast_group[46]|mcast_dst_ip',
    'unicast_ttl|(?:vrrp_)?(?:check_unicast_src|skip_check_adv_addr|lower_prio_no_advert|higher_prio_send_advert)',
    'old_unicast_checksum|v3_checksum_as_v2|vmac_xmit_base|debug|log_unknown_vrids|no_virtual_ipaddress',
    '(?:\\w+_)?process_names?|(?:vrrp|checker|bfd)_(?:priority|no_swap|rt_priority|cpu_affinity|rlimit_rtt?ime)',
    'max_auto_priority|min_auto_priority_delay|\\w+_rcv_bufs(?:_force)?|vrrp_rx_bufs_\\w+|kernel_rx_buf_size',
    'use_pid_dir|child_wait_time|enable_script_security|script_user|smtp_connect_timeout|default_interface',
  ].join('|')})$`,
);

const IPVS =
  'baton is not a load balancer, so keepalived remains the IPVS manager; baton cutover keeps it running without VRRP; leave its file unchanged, because baton cutover --back needs the vrrp_instance blocks';

const REASONS: readonly [keywords: RegExp, reason: string][] = [
  [/^virtual_server(?:_group)?$/, IPVS],
  [/^lvs_sync_daemon/, 'baton does not synchronize IPVS connections; run ipvsadm --start-daemon from a hook'],
  [
    /^(?:lvs_|checker_|nftables_ipvs|rs_init_notifies|no_checker_emails|smtp_alert_checker|SSL$)/,
    'it concerns IPVS, which keepalived continues to manage',
  ],
  [
    /^(?:static_(?:ipaddress|routes|rules)|track_group)$/,
    "baton manages only what moves with a package; put these entries into the host's network configuration",
  ],
  [/^(?:vrrp_)?garp_master_refresh$/, "baton repeats its announcements at the network's announceEvery"],
  [/garp|gna_/, 'baton sends gratuitous ARP and neighbor advertisements on its own schedule'],
  [/down_timer_adverts$/, 'baton declares a node offline after timing.nodeTimeout'],
  [/^init_fail$/, 'baton has no such setting; a required check must always pass before its package starts'],
  [/^init_file$/, 'baton does not write the file; a missing file counts as 0'],
  [/^dont_track_primary$/, 'baton always moves a package when the network of one of its virtual IPs fails'],
  [
    /^(?:track_bfd|bfd_instance)$/,
    "baton does not speak BFD; list the neighbor in the network's targets, or use a command check",
  ],
  [/notify_fifo|notify_priority_changes$/, 'baton writes to no FIFO; use a hook, or an exec receiver under notify'],
  [/^notify_(?:deleted|master_rx_lower_pri)$/, 'baton has no hook for this event, so the script never runs'],
  [
    /^(?:startup|shutdown)_script/,
    'baton has no such script; use ExecStartPre= or ExecStopPost= in a drop-in for batond.service',
  ],
  [/snmp|^enable_traps$/, 'baton has no SNMP agent; for traps, add an snmp receiver under notify'],
  [/dbus/, 'baton has no D-Bus interface; use baton status --json'],
  [/^(?:smtp_helo_name|no_email_faults)$/, "baton's mail receivers under notify have no such setting"],
  [/^net_namespace/, 'batond manages the network namespace in which it is started'],
  [
    /^(?:vrrp_startup_delay|vrrp_delay_after_boot|interface_up_down_delays)$/,
    "baton has no such setting; the closest is the network's upDelay",
  ],
  [/^linkbeat_/, 'baton always polls the carrier of its interfaces'],
  [/^(?:vrrp_ip(?:tables|sets)|nftables)/, 'baton keeps its firewall rules in its own nftables tables'],
  [/^promote_secondaries$/, 'baton manages the kernel settings for its addresses itself'],
  [/^use_ipvlan$/, 'baton puts virtual IPs on the interface itself, or on a macvlan device if they have a mac'],
];

/** Matches the settings without which the host loses an address, a route, a reason to fail over or a script's effect. */
const NEEDS_REPLACEMENT =
  /^(?:static_|lvs_sync_daemon$|track_bfd$|(?:vrrp_)?notify_fifo$|notify_(?:deleted|master_rx_lower_pri)$|(?:startup|shutdown)_script$|net_namespace$)/;

const DEFINITIONS = /^(?:vrrp_script|vrrp_track_process|(?:vrrp_)?track_file)$/;

export function noteUnimported(file: NodeFile, parent: KeepalivedStatement = file.root): void {
  for (const statement of parent.block) {
    const { keyword, words } = statement;
    const isInspected =
      keyword === 'authentication' || IRRELEVANT.test(keyword) ? keyword !== 'auth_hmac' : file.handled.get(statement);
    if (isInspected) noteUnimported(file, statement);
    if (isInspected !== undefined) continue;
    // An interval of 0 is keepalived's default.
    if (/^vrrp_(?:garp|gna)_interval$/.test(keyword) && Number(words[0]) === 0) continue;
    if (parent === file.root && DEFINITIONS.test(keyword)) {
      file.note(statement, `${statementText(statement)} was not imported, because no instance tracks it`);
      continue;
    }
    // The arguments are left out, because those of a misspelled keyword could be a password.
    const reason = REASONS.find(([keywords]) => keywords.test(keyword))?.[1];
    const place = parent === file.root ? 'at the top level' : `in ${parent.keyword}`;
    file[NEEDS_REPLACEMENT.test(keyword) ? 'mustFix' : 'note'](
      statement,
      `${keyword} was not imported: ${reason ?? `baton import has no translation for it ${place}`}`,
    );
  }
}
