/** Exports the functions that play histories. Each contender has a bundle of this file. */
export { playGroup } from './groups/play.js';
export { play } from './play.js';
