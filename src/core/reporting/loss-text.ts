/** Formats a fraction of lost frames as a percentage, with no more digits than a measurement can support. */
export function formatLossRatio(ratio: number): string {
  const percent = 100 * ratio;
  return `${percent < 3 ? Number(percent.toFixed(1)) : Math.round(percent)}%`;
}
