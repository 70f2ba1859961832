/** Runs a scenario on the simulator with a teller on each node, fed as the duty feeds it. */
import type { SimulatorLab } from '../../drivers/simulator/lab.js';
import { runDrill } from '../../src/drill/drill.js';
import { openLab } from '../../src/drill/labs.js';
import { loadScenario } from '../../src/drill/load.js';
import type { Message } from '../../src/notify/message.js';
import { emptyBook, Teller, type Book } from '../../src/notify/teller.js';

const LOOKS_MS = 250;
/** The wall clock at the drill's beginning. */
const EPOCH = Date.parse('2030-01-01T00:00:00Z');

/** What was told, with `at` in the drill's time. The world goes on for `moreMs` after the scenario's end. */
export async function toldIn(name: string, moreMs: number): Promise<(Message & { at: number })[]> {
  const scenario = loadScenario(name);
  const lab = (await openLab('simulator', scenario)) as SimulatorLab;
  const nodes = Object.keys(scenario.topology.nodes).map((node) => ({
    ...{ node, book: emptyBook(), read: 0 },
    teller: null as Teller | null,
  }));
  const told: (Message & { at: number })[] = [];
  const look = async (): Promise<void> => {
    const [journal, at] = [lab.journal(), lab.now()];
    for (const one of nodes) {
      const status = await lab.status(one.node);
      if (status === null) continue;
      const lines = journal.filter(({ node }) => node === one.node).slice(one.read);
      one.read += lines.length;
      if (one.teller === null || lines.some(({ event }) => event === 'node-started')) {
        one.book = JSON.parse(JSON.stringify(one.book)) as Book;
        const { nodeTimeoutMs } = lab.clusterOf(one.node).timing;
        one.teller = new Teller(one.book, { cluster: 'shop', sender: one.node }, nodeTimeoutMs);
      }
      const { teller } = one;
      const read = lines.flatMap((line) =>
        teller.read({ ...line, time: new Date(EPOCH + line.at).toISOString() }, status),
      );
      told.push(...[...read, ...teller.look(status, EPOCH + at)].map((message) => ({ ...message, at })));
    }
  };
  const [runUntil, destroy] = [lab.runUntil.bind(lab), lab.destroy.bind(lab)];
  let lookAt = LOOKS_MS;
  lab.runUntil = async (end) => {
    for (; lookAt <= end; lookAt += LOOKS_MS) await runUntil(Math.max(lookAt, lab.now())).then(look);
    await runUntil(end);
  };
  lab.destroy = () => lab.runUntil(lab.now() + moreMs).then(destroy);
  await runDrill(scenario, lab);
  return told;
}
