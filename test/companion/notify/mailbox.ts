/** Takes steps on a simulated cluster with default settings, and collects the mail that all its nodes send. */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { INCIDENT_QUIET_PERIOD_MS } from '../../../src/companion/notify/incidents.js';
import { mailSubject } from '../../../src/companion/notify/transport/mail.js';
import { startLab } from '../../kit/simulator.js';
import { takeSteps } from '../../render/diagnosis/outages.js';
import { SimulatedNotifiers, type NotifierClass, type TimedMessage } from './simulated-delivery.js';

export class Mailbox {
  readonly lab: SimulatorLab;
  readonly notifiers: SimulatedNotifiers;

  private constructor(lab: SimulatorLab, notifiers: SimulatedNotifiers) {
    this.lab = lab;
    this.notifiers = notifiers;
  }

  /** Starts the cluster, and discards the messages about its start. */
  static async open(scenario: Scenario, version?: NotifierClass): Promise<Mailbox> {
    const lab = await startLab(scenario);
    const mailbox = new Mailbox(lab, new SimulatedNotifiers(lab, Object.keys(scenario.topology.nodes), version));
    await mailbox.after(['wait 4', 'quiet']);
    for (const messages of Object.values(mailbox.notifiers.delivered)) messages.length = 0;
    return mailbox;
  }

  /**
   * Returns the mail that arrives during the steps. In addition to what `takeSteps` accepts, a step can be `mail off`, `mail on`, and
   * `quiet`, which lets a minute pass on the wall clock.
   */
  async after(steps: readonly string[]): Promise<TimedMessage[]> {
    const { person } = this.notifiers.delivered;
    const before = person.length;
    for (const step of steps) {
      if (step === 'quiet') await this.notifiers.skip(INCIDENT_QUIET_PERIOD_MS);
      else if (step.startsWith('mail ')) this.notifiers.isMailServerUp = step === 'mail on';
      else await takeSteps(this.lab, [step]);
    }
    return person.slice(before);
  }

  /** Returns whether the client gets an answer. */
  async isServed(): Promise<boolean> {
    const before = this.lab.probes()[0]!.answered;
    await this.after(['wait 0.2']);
    return this.lab.probes()[0]!.answered > before;
  }
}

/** Returns the subjects without the name of the cluster. A duration is `N s`. */
export function subjectsOf(messages: readonly TimedMessage[]): string[] {
  return messages.map((it) =>
    mailSubject(it)
      .replace('[shop] ', '')
      .replace(/[\d.]+ (?:min \d+ s|min|s)\b/, 'N s'),
  );
}
