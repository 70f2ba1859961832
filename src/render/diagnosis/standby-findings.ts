/** Finds the packages that would not survive the failure of one more node. */
import { withReplicaCondition } from '../alarm/fix.js';
import { isNodeOnline } from '../alarm/heard.js';
import { isPackagePossiblyDown, type ServiceState } from '../alarm/service-state.js';
import { splitWords } from '../alarm/subject.js';
import type { NodeStatus, PackageStatus } from '../../core/status.js';
import { createFact } from './fact.js';
import type { Advice, Finding, Topic } from './finding.js';

/** Returns what the failure of one more node would do to each package, except to those that are down already. */
export function standbyFindings(status: NodeStatus, services: readonly ServiceState[]): Finding[] {
  const needed = nodesNeededForQuorum(status);
  return status.packages.flatMap((pkg, i) => {
    if (isPackagePossiblyDown(services[i]!)) return [];
    // After a forced quorum, the standby can be the only voter until the arbiter is back. With `quorum: none`, there is
    // also only one voter, but the other nodes do not need it.
    const hasArbiter = status.membership?.arbiter !== undefined;
    const others =
      pkg.ready?.ok === false || (pkg.ready && hasArbiter) ? needed.filter((node) => node !== pkg.node) : [];
    const also = pkg.ready?.ok === false ? 'also ' : '';
    const stop = `${pkg.name} would ${also}stop if ${others.join(' or ')} failed now, because the cluster would lose its quorum`;
    return [...noHealthyStandbyWarnings(pkg), ...(others.length > 0 ? [stop] : [])].map((text): Finding => ({
      ...createFact(status.node, text === stop ? 'no-spare-vote' : 'no-standby', { package: pkg.name }, text),
      isOrdered: !pkg.enabled || status.halted.length > 0,
      title: `Package ${pkg.name} has no healthy standby`,
      ...advise(status, pkg),
      causedBy: (text === stop ? [stop] : (pkg.ready?.why ?? [])).flatMap((why) => causesOf(status, why)),
    }));
  });
}

function advise(status: NodeStatus, { name, enabled, ready, barred }: PackageStatus): Advice {
  const words = splitWords(ready?.why.join(' ') ?? '');
  const halted = status.halted.find((node) => words.includes(node));
  const reset = `baton package reset-failed ${name}`;
  if (!enabled) return { fix: { command: `baton package enable ${name}` } };
  if (halted !== undefined) {
    const fix = { command: `baton node run ${halted}`, condition: `When ${halted} is ready for service` };
    return { fix: withReplicaCondition(status, fix) };
  }
  if (barred || words.includes('stopAfterMoves'))
    return { fix: { command: reset, condition: 'When you have fixed the cause of the failures' } };
  return { action: `For details, run \`baton why ${name}\`.` };
}

function causesOf({ node: self, peers }: NodeStatus, why: string): Topic[] {
  const nodes = [self, ...peers.map(({ node }) => node)];
  const words = splitWords(why);
  if (words.includes('quorum')) return [...nodes.map((node): Topic => `node ${node}`), 'alarm arbiter-unreachable'];
  return nodes
    .filter((node) => words.includes(node))
    .map((node): Topic => {
      if (words.includes('network')) return `nics ${node}`;
      if (words.includes('locked')) return `lock node ${node}`;
      return words.includes('program') ? 'alarm program-failed' : `node ${node}`;
    });
}

/**
 * Returns the online voters if losing any one of them would lose the quorum. A cluster that was configured with only
 * two votes is always in that situation.
 */
function nodesNeededForQuorum(status: NodeStatus): string[] {
  const { membership, peers } = status;
  if (!membership?.quorum || peers.length + (membership.arbiter === undefined ? 0 : 1) < 2) return [];
  const { voters, arbiter } = membership;
  const online = voters.filter((name) => name !== '@arbiter' && isNodeOnline(status, name));
  const votes = online.length + Number(voters.includes('@arbiter') && arbiter?.reachable === true);
  return 2 * (votes - 1) > voters.length ? [] : online;
}

/** Returns a warning if the package has no healthy standby. It says what a failure of the active node would lead to. */
export function noHealthyStandbyWarnings({ name, node, ready }: PackageStatus): string[] {
  if (ready === undefined || (ready.ok && ready.why.length === 0)) return [];
  const outcome = ready.ok ? 'fail over to an unhealthy node' : 'stay down';
  return [`${name} would ${outcome} if ${node} failed now: ${ready.why.join(', ')}`];
}
