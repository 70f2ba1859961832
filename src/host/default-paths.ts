/**
 * The default paths of the configuration file, run directory and state directory, and the environment variables that
 * override them.
 */
export const DEFAULT_PATHS = {
  config: { env: 'BATON_CONFIG', preset: '/etc/baton/cluster.yaml' },
  'run-dir': { env: 'BATON_RUN_DIR', preset: '/run/baton' },
  'state-dir': { env: 'BATON_STATE_DIR', preset: '/var/lib/baton' },
} as const;

/** Returns the path given on the command line, or else the environment variable's value, or else the default. */
export function resolvePathOption(
  name: keyof typeof DEFAULT_PATHS,
  given: string | undefined,
  env = process.env,
): string {
  return given ?? (env[DEFAULT_PATHS[name].env] || DEFAULT_PATHS[name].preset);
}
