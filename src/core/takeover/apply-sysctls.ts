/**
 * Kernel settings that each NIC needs. They are set once, when the NIC is first seen, and put back at a clean stop. If somebody
 * changes them later, `baton doctor` says so.
 */
import { nicNames } from '../health/place.js';
import type { NicObservation } from '../input.js';
import { journal } from './account.js';
import { announce } from './announce/announce.js';
import type { Context } from './context.js';
import { withoutNic } from './ledger.js';
import { nicsOf } from './own-nets.js';
import { askKernel } from './pending-changes.js';
import { runRecord } from './run-record.js';
import { type SettingRecord, settingsOfOtherRole, settingStep, wantedSettings } from './settings.js';

/** Looks at NICs just seen: a new one, also a new card under an old name, gets its settings. */
export function setUp(context: Context, nics: readonly NicObservation[]): void {
  const { world, state } = context;
  const mine = nicNames(world.self);
  const changes: SettingRecord[][] = [];
  for (const seen of nics.filter(({ nic }) => mine.includes(nic))) {
    const key = `${seen.nic} ${seen.ifindex}`;
    if (state.settingsDone.includes(key)) continue;
    state.settingsDone = [...state.settingsDone.filter((x) => !x.startsWith(`${seen.nic} `)), key];
    if (state.ledger.settings.some((x) => x.nic === seen.nic && x.ifindex !== seen.ifindex)) {
      const settings = state.ledger.settings.filter((x) => x.nic !== seen.nic);
      state.ledger = { ...withoutNic(state.ledger, seen.nic), settings };
    }
    const role = world.self.nets.some((own) => own.standby.includes(seen.nic)) ? 'standby' : 'primary';
    const wanted = wantedSettings(seen, role);
    const undone = settingsOfOtherRole(seen, role, state.ledger.settings);
    state.ledger = {
      ...state.ledger,
      settings: [...without(state.ledger.settings, [...wanted, ...undone]), ...wanted],
    };
    if (wanted.length + undone.length > 0) changes.push([...wanted, ...undone]);
  }
  if (changes.length === 0) return;
  // One record before the first change covers them all, for hundreds of NICs make it long.
  const record = runRecord(context);
  changes.forEach((records, i) => {
    const steps = records.map((x) => settingStep(x, x.value));
    const undo = records.map((x) => settingStep(x, x.original));
    askKernel(context, { for: 'settings', records }, { steps, undo, ...(i === 0 && { record }) });
  });
}

function without(settings: SettingRecord[], records: SettingRecord[]): SettingRecord[] {
  const names = new Set(records.map((x) => `${x.nic} ${x.name}`));
  return settings.filter((x) => !names.has(`${x.nic} ${x.name}`));
}

/** The kernel has answered. */
export function settingsSet(context: Context, records: SettingRecord[], failure: string | null): void {
  const { state } = context;
  const nic = records[0]?.nic ?? '';
  const evidence = Object.fromEntries(
    records.map((x) => [x.name.replace('{nic}', x.nic), `${x.original} → ${x.value}`]),
  );
  if (failure === null) {
    journal(context, { event: 'settings', nic, cause: 'needed', evidence });
    tellWhereCarried(context, nic);
  } else {
    state.ledger = { ...state.ledger, settings: without(state.ledger.settings, records) };
    const refused = records.map((x) => `${x.nic} ${x.ifindex} ${x.name}`);
    state.settingsRefused = [...new Set([...(state.settingsRefused ?? []), ...refused])];
    journal(context, { event: 'settings', nic, cause: 'refused', evidence: { ...evidence, failure } });
  }
}

/**
 * Until `arp_ignore` was set a standby answered for the active NIC's addresses too, and who believed it sends there still: what
 * comes in on a NIC without addresses is dropped by `rp_filter`.
 */
function tellWhereCarried({ world, state, now }: Context, nic: string): void {
  for (const own of world.self.nets.filter((x) => nicsOf(x).includes(nic))) {
    const net = state.nets[own.net];
    if (!net || net.active === nic) continue;
    const addresses = net.portfolio.addresses.filter((x) => x.family === 4);
    for (const { local } of addresses)
      announce(state.announcer, now, { net: own.net, nic: net.active, address: local, cause: 'settings' });
  }
}

/**
 * Settings of these NICs that nobody else has changed, to be put back. One seen at its original may be set all the same: the
 * hands' answer comes before the next look. To write the original where it is already does no harm.
 */
export function settingsToPutBack({ world, state }: Context, nics: readonly string[]): SettingRecord[] {
  return state.ledger.settings.filter((x) => {
    const seen = world.host[x.nic];
    if (!nics.includes(x.nic) || seen?.ifindex !== x.ifindex) return false;
    return [x.value, x.original].includes(seen.settings[x.name] ?? '');
  });
}
