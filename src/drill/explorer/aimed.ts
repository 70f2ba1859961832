/**
 * Aimed schedules: where drawn blows would meet too seldom, an aim lets them fall together, with everything that does not
 * matter to it left out. Each has dice of its own, so that its seeds stay what they are when others change.
 */
import { Random } from '../../../drivers/simulator/random.js';
import { BLINDNESS } from './aim/blindness.js';
import { CHANGES } from './aim/changes.js';
import { CUT_OFF } from './aim/cut-off.js';
import type { Aim, Aimed } from './aim/ground.js';
import { HOUSEWORK } from './aim/housework.js';
import { LINKS } from './aim/links.js';
import { MISSED_FILE } from './aim/missed-file.js';
import { OFFICE } from './aim/office.js';
import { PROGRAMS } from './aim/programs.js';
import { SERVICES } from './aim/services.js';
import { STORAGE } from './aim/storage.js';
import { pick } from './dice.js';

export const AIMS: Readonly<Record<string, Aim>> = {
  ...CUT_OFF,
  ...OFFICE,
  ...BLINDNESS,
  ...HOUSEWORK,
  ...LINKS,
  ...SERVICES,
  ...PROGRAMS,
  ...STORAGE,
  ...CHANGES,
  ...MISSED_FILE,
};

const SHARE = 0.2;

/** The aim that a seed has by itself; null: none. */
export function aimOf(seed: number): string | null {
  const names = Object.keys(AIMS);
  const later = names.filter((name) => AIMS[name]!.isLater);
  const own = later.find((name) => new Random(seed).stream(`has aim ${name}`).unit() < SHARE / names.length);
  if (own !== undefined) return own;
  const random = new Random(seed).stream('aim');
  return random.unit() < SHARE
    ? pick(
        random,
        names.filter((name) => !later.includes(name)),
      )
    : null;
}

export function drawAimed(name: string, seed: number): Aimed {
  const aim = AIMS[name];
  if (aim === undefined) throw new Error(`there is no aim "${name}"; there are ${Object.keys(AIMS).join(', ')}`);
  return aim.draw(new Random(seed).stream(`aim ${name}`));
}
