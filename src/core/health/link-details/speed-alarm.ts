/** Warns about a link that has negotiated a reduced speed or half duplex. The alarm never causes a failover. */
import { clearAlarm, raiseAlarm } from '../../journal.js';
import type { HealthContext } from '../state.js';
import type { DeviceState } from './state.js';

const KEY_PREFIX = 'link-slow ';

interface Cable {
  nic: string;
  device: DeviceState;
}

/** Raises one alarm for each slow device, even if several VLANs share it, and clears the others. */
export function updateSpeedAlarms(context: HealthContext): void {
  const { state } = context;
  const raised = new Set<string>();
  for (const net of Object.values(state.nets)) {
    const cables = net.nics.flatMap((nic): Cable[] => {
      const link = state.links.own[nic];
      const devices = link === undefined ? [] : (link.ports ?? [link.device]);
      return devices.filter(({ reading }) => !reading.isVirtual).map((device) => ({ nic, device }));
    });
    for (const { nic, device } of cables) {
      const problem = describeProblem(device);
      const { name } = device.reading;
      const key = KEY_PREFIX + name;
      if (problem === null || raised.has(key)) continue;
      raised.add(key);
      const subject = name === nic ? nic : `${name}, which carries ${nic},`;
      raiseAlarm(context, key, 'link-slow', `${subject} ${problem}`, { net: net.name, nic });
    }
  }
  for (const key of Object.keys(state.alarms))
    if (key.startsWith(KEY_PREFIX) && !raised.has(key)) clearAlarm(context, key);
}

/** A device is compared only with its own past, because a standby or a bond's port may be slower on purpose. */
function describeProblem({ reading, highestMbps }: DeviceState): string | null {
  const { speedMbps, duplex } = reading;
  if (speedMbps === undefined) return duplex === 'half' ? 'runs at half duplex' : null;
  const runs = `runs at ${formatSpeed(speedMbps)}${duplex === 'half' ? ' and half duplex' : ''}`;
  if (speedMbps < highestMbps) return `${runs}, but ran at ${formatSpeed(highestMbps)} before`;
  return duplex === 'half' ? runs : null;
}

function formatSpeed(mbps: number): string {
  return mbps < 1000 ? `${mbps} Mbit/s` : `${mbps / 1000} Gbit/s`;
}
