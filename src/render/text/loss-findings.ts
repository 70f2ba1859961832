/** Says in sentences where a network loses frames. */
import type { LinkDetails, LinkFaultStatus, LinkQualityStatus } from '../../core/link-status.js';
import { formatLoss, formatSwitchPort, switchPortsOf } from './link-words.js';
import { abbreviateList, pluralize } from './words.js';

export interface MeasuredNetwork {
  quality?: LinkQualityStatus;
  /** The speed and switch port of each NIC, by `node/nic`. */
  links?: Record<string, LinkDetails>;
}

const DIRECTIONS = {
  sends: { verb: 'sends', check: 'the outbound direction of the interface' },
  receives: { verb: 'receives', check: 'the inbound direction of the interface' },
  both: { verb: 'sends and receives', check: 'the interface' },
} as const;

/** Returns a sentence for each fault, or one for the lossy paths if there is no fault yet. It is empty without loss. */
export function lossFindings({ quality, links = {} }: MeasuredNetwork): string[] {
  if (quality === undefined) return [];
  if (quality.faults.length > 0) return quality.faults.map((fault) => faultSentence(fault, links));
  const lossy = quality.paths.filter(({ state }) => state === 'lossy').sort((a, b) => b.lossRatio - a.lossRatio);
  if (lossy.length === 0) return [];
  const { from, to, lossRatio } = lossy[0]!;
  const others = lossy.length > 1 ? `, and frames are also lost on ${pluralize(lossy.length - 1, 'other path')}` : '';
  return [
    `${formatLoss(lossRatio)} of the frames from ${from} to ${to} are lost${others}. The fault has not been located.`,
  ];
}

export function faultSentence(fault: LinkFaultStatus, links: Record<string, LinkDetails>): string {
  const share = `${formatLoss(fault.lossRatio)} of the ${fault.isOnlyLarge ? 'full-size ' : ''}frames`;
  switch (fault.kind) {
    case 'interface': {
      const { verb, check } = DIRECTIONS[fault.direction];
      const ports = switchPortsOf(links[fault.nic]).map(formatSwitchPort).join('; ');
      const advice = fault.isOnlyLarge
        ? 'its MTU, its cable and its switch port'
        : `${check}, its cable and its switch port`;
      return `${fault.nic} loses ${share} that it ${verb}${ports && ` (${ports})`}. Check ${advice}.`;
    }
    case 'trunk': {
      const [first, second] = fault.sides.map((nics) => sideText(nics, links));
      return `${share} between ${first} and ${second} are lost. Check the trunk between the switches.`;
    }
    case 'path':
      return `${share} from ${fault.from} to ${fault.to} are lost. The fault could be at either end, or between them.`;
  }
}

function sideText(nics: readonly string[], links: Record<string, LinkDetails>): string {
  const switches = new Set(nics.flatMap((nic) => switchPortsOf(links[nic]).map((port) => port.switch)));
  const names = abbreviateList(nics);
  return switches.size === 1 ? `switch ${[...switches][0]} (${names})` : `the switch of ${names}`;
}

/** Returns a clause for a network that has no lossy path but is not spotless either, or null if it is. */
export function lossCaveat({ quality }: MeasuredNetwork): string | null {
  const paths = quality?.paths ?? [];
  const congested = paths.filter(({ state }) => state === 'congested').length;
  if (congested > 0) return `${pluralize(congested, 'path is', 'paths are')} congested`;
  if (quality?.isTesting) return 'a frame was lost, and a test for loss is still running';
  const losing = paths.filter(({ lossRatio }) => lossRatio > 0).length;
  return losing > 0 ? `${pluralize(losing, 'path')} lost a few frames recently` : null;
}
