/** The exit codes that all commands use. */
export const EXIT = { done: 0, refused: 1, usage: 2, noDaemon: 3, noQuorum: 4, degraded: 5 } as const;
