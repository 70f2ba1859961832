/** Finds the NICs that carry the traffic, and the marks for them and for lossy links in the topology diagram. */
import type { ScenarioLayout } from '../../../../drivers/scenario/scenario-layout.js';
import { isNodeOnline } from '../../../render/alarm/heard.js';
import { formatLoss } from '../../../render/text/link-words.js';
import { faultSentence } from '../../../render/text/fault-text.js';
import type { DiagramElementMark, TopologyDiagramElement } from '../../../simulation/pages/part.js';
import { statusReportedBy, type ConsoleSnapshot } from '../snapshot.js';

type PartMark = [TopologyDiagramElement, DiagramElementMark];

/** Returns whether the NIC has the addresses of one of its networks. */
export function isActiveNic(snapshot: ConsoleSnapshot, node: string, nic: string): boolean {
  const { status } = snapshot.daemon;
  if (!isNodeOnline(status, node)) return false;
  const links = status.peers.find((peer) => peer.node === node)?.links;
  const reported = statusReportedBy(snapshot, node);
  return reported ? reported.nets.some(({ carrier }) => carrier === nic) : links?.[nic]?.isActive === true;
}

/** The console draws a `noted` cable as a thick line. A later mark replaces an earlier one of the same part. */
export function linkMarks(snapshot: ConsoleSnapshot, setting: ScenarioLayout): PartMark[] {
  const nics = setting.nodes.flatMap(({ name: node, nics: own }) => own.map((nic) => ({ node, ...nic })));
  const markCables = ({ node, cables }: (typeof nics)[number], mark: DiagramElementMark): PartMark[] =>
    cables.map(({ card }) => [{ kind: 'cable', node, nic: card }, mark]);
  const named = (names: readonly string[]): typeof nics =>
    nics.filter(({ node, name }) => names.includes(`${node}/${name}`));
  const active = nics
    .filter(({ node, name }) => isActiveNic(snapshot, node, name))
    .flatMap((nic) => markCables(nic, { state: 'noted', badges: [], text: 'carries the traffic' }));
  const lossy = snapshot.matrices.flatMap(({ quality, links = {} }) =>
    (quality?.faults ?? []).flatMap((fault): PartMark[] => {
      // The diagram draws the state `repaired` in amber.
      const mark: DiagramElementMark = {
        state: 'repaired',
        badges: [formatLoss(fault.lossRatio)],
        text: faultSentence(fault, links),
      };
      if (fault.kind === 'interface') return named([fault.nic]).flatMap((nic) => markCables(nic, mark));
      if (fault.kind !== 'trunk') return [];
      const sides = fault.sides.map((side) => named(side).flatMap(({ cables }) => cables.map((cable) => cable.switch)));
      return setting.trunks
        .filter(({ ends }) => sides.every((side) => ends.filter((end) => side.includes(end)).length === 1))
        .map(({ name }) => [{ kind: 'trunk', name }, mark]);
    }),
  );
  return [...active, ...lossy];
}
