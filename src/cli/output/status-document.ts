/** Exports the status document from the path at which released versions have it, for programs that import it from there. */
export * from '../../render/status-document.js';
