/** `console`: where the live page and the metrics are served. */

export interface WebPage {
  listen: string;
  control: boolean;
}
