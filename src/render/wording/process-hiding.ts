/** Words the effect of the mount option `hidepid` and its remedy, for the alarm, `baton apply` and `baton doctor`. */

import type { AlarmFacts } from '../../core/reporting/alarm.js';

export function describeProcessHiding({ hidepid, gid, packages }: AlarmFacts['processes-hidden']): {
  text: string;
  fix: string;
} {
  const effect =
    packages.length > 0
      ? `The process checks of ${packages.join(', ')} fail even while the service runs`
      : 'It cannot log who gave an order as root, and a process check would fail';
  const text = `batond cannot see other processes, because /proc is mounted with hidepid=${hidepid}. ${effect}`;
  const fix =
    hidepid === 'ptraceable'
      ? 'mount /proc with hidepid=invisible instead, because hidepid=ptraceable exempts no group'
      : `check that group ${gid} exists, write the lines "[Service]" and "SupplementaryGroups=${gid}" to /etc/systemd/system/batond.service.d/hidepid.conf, and run "systemctl daemon-reload && systemctl restart batond"`;
  return { text, fix };
}
