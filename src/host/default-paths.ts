/** Default paths of cluster file, run directory and state directory, and the environment variables that change them. */
export const PLACES = {
  config: { env: 'BATON_CONFIG', preset: '/etc/baton/cluster.yaml' },
  'run-dir': { env: 'BATON_RUN_DIR', preset: '/run/baton' },
  'state-dir': { env: 'BATON_STATE_DIR', preset: '/var/lib/baton' },
} as const;

/** As it was said, else as the environment has it. */
export function placeOf(name: keyof typeof PLACES, said: string | undefined, env = process.env): string {
  return said ?? (env[PLACES[name].env] || PLACES[name].preset);
}
