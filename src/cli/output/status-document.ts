/** The type of the output of `baton status --json`. */
export type { StatusDocument } from '../../render/status-document.js';
