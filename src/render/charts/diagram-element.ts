/** Identifies the parts of the topology diagram, and the marks that they can carry. */

export type TopologyDiagramElement =
  | { kind: 'cable' | 'nic'; node: string; nic: string }
  | { kind: 'node'; name: string }
  | { kind: 'switch' | 'trunk' | 'client'; name: string }
  | { kind: 'arbiter'; name?: string }
  | { kind: 'serial' };

/** Returns a unique key for the part, by which the diagram looks up its marks. */
export function diagramElementKey(part: TopologyDiagramElement): string {
  switch (part.kind) {
    case 'cable':
    case 'nic':
      return `${part.kind} ${part.node}.${part.nic}`;
    case 'arbiter':
      return part.name === undefined ? 'arbiter' : `arbiter ${part.name}`;
    case 'serial':
      return 'serial';
    default:
      return `${part.kind} ${part.name}`;
  }
}

/** The mark of a part on the topology diagram. */
export interface DiagramElementMark {
  /**
   * `broken` means still failed at the end, `repaired` working again, `single` a single point of failure, and `noted` only
   * mentioned.
   */
  state: 'broken' | 'repaired' | 'single' | 'noted';
  /** The short labels on the diagram, such as the numbers of steps or table rows. */
  badges: string[];
  /** The full text for the tooltip. */
  text: string;
}
