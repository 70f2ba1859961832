/** Returns how often a test repeats its work: the usual count, multiplied by `BATON_REPEAT` if that is set. */
export function repetitions(usual: number): number {
  const text = process.env['BATON_REPEAT'] ?? '1';
  const factor = Number(text);
  if (!Number.isFinite(factor) || factor <= 0) throw new Error(`BATON_REPEAT must be a positive number, not "${text}"`);
  return Math.max(1, Math.round(usual * factor));
}
