/** The companion's duty for `notify`: follows journal and status, asks the teller what is to be told, and posts that. */
import { Control } from '../client/control.js';
import type { Note } from '../client/document.js';
import type { Charge, Duty } from '../companion/duty.js';
import { Feed } from './feed.js';
import { PostOffice } from './post-office.js';
import { receiversOf } from './receiver.js';
import { isRecent, Store } from './store.js';
import { Teller } from './teller.js';

const BUSY_LOOKS_MS = 250;
/** For what changes without a line in the journal, and for digests that become due. */
const IDLE_LOOKS_MS = 5000;

export const duty: Duty = async (charge) => {
  // Following the journal ends only with the connection, so the shared one would keep a follower for each time that this duty fails.
  const control = await Control.connect(charge.runDir);
  const note = (it: Note): void => void control.note(it).catch(() => undefined);
  const store = new Store(charge.stateDir);
  const damage = await store.load();
  if (damage !== null)
    note({ event: 'notify', cause: 'begun-anew', evidence: { text: `${damage}: messages that waited are lost` } });
  const office = new PostOffice(receiversOf(charge.cluster.notify), { store, note, alarm: charge.alarm });
  try {
    await watch({ ...charge, control }, store, office);
  } finally {
    await office.close();
    control.close();
  }
};

async function watch({ cluster, node, control, signal }: Charge, { state }: Store, office: PostOffice): Promise<void> {
  const teller = new Teller(state.book, { cluster: cluster.name, sender: node }, cluster.timing.nodeTimeoutMs);
  const feed = new Feed(control, signal);
  await feed.open(state.cursor, ({ time }) => isRecent(time, state.cursor, Date.now()));
  let { status } = await control.status();
  for (;;) {
    const lines = feed.take();
    // The engine of a daemon that stops answers no more, and its last lines are still to be told.
    const fresh = await feed.unlessEnded(control.status().catch(() => null));
    status = fresh?.status ?? status;
    const messages = lines.flatMap((line) => teller.read(line, status));
    if (lines.length > 0) state.cursor = lines.at(-1)!;
    state.cursor ??= { time: new Date().toISOString() };
    if (fresh !== null) messages.push(...teller.look(status, Date.now()));
    office.post(messages);
    if (feed.isOver) return;
    await feed.wait(teller.isBusy ? BUSY_LOOKS_MS : IDLE_LOOKS_MS);
  }
}
