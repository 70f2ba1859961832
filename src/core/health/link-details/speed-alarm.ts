/** Warns about a link that has negotiated a reduced speed or half duplex. The alarm never causes a failover. */

import { raiseAlarm, clearAlarmsWhere } from '../../reporting/journal.js';
import type { HealthContext } from '../state.js';
import type { DeviceState } from './state.js';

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
      const { highestMbps, reading } = device;
      const { name, speedMbps } = reading;
      const isHalfDuplex = reading.duplex === 'half';
      const key = `link-slow ${name}` as const;
      // A device is compared only with its own past, because a standby or a bond's port may be slower on purpose.
      if (raised.has(key) || !(isHalfDuplex || (speedMbps ?? highestMbps) < highestMbps)) continue;
      raised.add(key);
      raiseAlarm(context, key, 'link-slow', { net: net.name, nic, device: name, speedMbps, highestMbps, isHalfDuplex });
    }
  }
  clearAlarmsWhere(context, ({ what }, key) => what === 'link-slow' && !raised.has(key));
}
