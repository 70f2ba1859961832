/** What is done from the page. Nothing is done but what a dry run has shown, and only once; the journal says who asked for it. */
import { randomUUID } from 'node:crypto';
import type { Charge } from '../companion/duty.js';
import { parseDuration } from '../config/duration.js';
import type { OperatorRequest } from '../request.js';
import { runBaton } from './child-command.js';
import type { Deed, Outcome } from './wire.js';

/** After so long a dry run says too little of the cluster as it is. */
const CONFIRM_WITHIN_MS = 2 * 60_000;
/** Characters of an answer that go into the journal. */
const NOTED_MAX = 1000;

export class Steering {
  readonly #charge: Charge;
  /** Confirmation → the deed that was shown. */
  readonly #shown = new Map<string, Deed>();

  constructor(charge: Charge) {
    this.#charge = charge;
  }

  async dryRun(deed: Deed): Promise<Outcome> {
    if (deed.lasts !== '' && !parseDuration(deed.lasts))
      return { ok: false, text: `found "${deed.lasts}"; expected a duration such as 30m or 2h` };
    const outcome = await this.#do(deed, true);
    if (!outcome.ok) return outcome;
    const confirmation = randomUUID();
    this.#shown.set(confirmation, deed);
    setTimeout(() => this.#shown.delete(confirmation), CONFIRM_WITHIN_MS).unref();
    return { ...outcome, confirmation };
  }

  /** `address`: the browser's. Throws, and does nothing, if the journal cannot be told. */
  async confirm(confirmation: string, address: string): Promise<Outcome> {
    const deed = this.#shown.get(confirmation);
    if (deed === undefined)
      return { ok: false, text: 'this dry run is too old, or was confirmed already; nothing was done' };
    this.#shown.delete(confirmation);
    const { kind, name, by, to } = deed;
    const note = (step: string, more: object = {}): Promise<void> =>
      this.#charge.control.note({
        event: 'console',
        cause: kind,
        ...(kind.startsWith('node-') ? { peer: name } : kind.startsWith('link-') ? {} : { package: name }),
        to: step,
        evidence: { by, address, name, ...(to !== '' && { to }), ...more },
      });
    await note('asked');
    const outcome = await this.#do(deed, false);
    // The watcher is to learn what became of it even if batond has just ended.
    await note(outcome.ok ? 'done' : 'failed', { text: outcome.text.slice(0, NOTED_MAX) }).catch(() => undefined);
    return outcome;
  }

  async #do(deed: Deed, dryRun: boolean): Promise<Outcome> {
    if (deed.kind === 'drill') return this.#drill(deed, dryRun);
    const { ok, text } = await this.#charge.control.ask(requestOf(deed.kind, deed, dryRun));
    return { ok, text };
  }

  /** A drill is not called off when the browser goes away: the package is to come home. */
  async #drill({ name, by }: Deed, dryRun: boolean): Promise<Outcome> {
    const { cluster, runDir, stateDir, config } = this.#charge;
    if (!cluster.packages.some((one) => one.name === name)) return { ok: false, text: `there is no package "${name}"` };
    const places = ['--run-dir', runDir, '--state-dir', stateDir, '--config', config];
    const { stdout, stderr } = await runBaton([
      'drill',
      name,
      ...(dryRun ? ['--dry-run'] : []),
      '--json',
      `--by=${by}`,
      ...places,
    ]);
    try {
      const { ok, text, error } = JSON.parse(stdout) as Partial<Outcome> & { error?: { message?: string } };
      return { ok: ok === true, text: text ?? error?.message ?? stderr };
    } catch {
      return { ok: false, text: stderr.trim() || 'baton drill gave no answer' };
    }
  }
}

function requestOf(
  ask: Exclude<Deed['kind'], 'drill'>,
  { name, by, to, reason, lasts }: Deed,
  dryRun: boolean,
): OperatorRequest {
  const forMs = parseDuration(lasts);
  const lock = { owner: by, reason: reason || 'no reason given', ...(forMs ? { forMs } : {}), dryRun };
  const move = { ...(to !== '' && { to }), dryRun };
  switch (ask) {
    case 'package-move':
      return { ask, package: name, ...move };
    case 'package-lock':
      return { ask, package: name, ...lock };
    case 'package-unlock':
      return { ask, package: name, dryRun };
    case 'node-lock':
      return { ask, node: name, ...lock };
    case 'node-unlock':
      return { ask, node: name, dryRun };
    case 'link-switch':
      return { ask, net: name, ...move };
    case 'link-lock':
      return { ask, nic: name, ...lock };
    case 'link-unlock':
      return { ask, nic: name, dryRun };
  }
}
