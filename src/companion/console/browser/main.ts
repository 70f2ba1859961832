/**
 * The browser's entry point, which handles buttons and keyboard shortcuts. The server renders the content, so this code
 * knows nothing about the cluster.
 */

import { openActionDialog, initActionDialog } from './action-dialog.js';
import { storeToken } from './api.js';
import { elementById, inputById } from './dom.js';
import { connectLiveUpdates } from './live.js';
import { initPathChart, showPathChart, toggleAllPaths } from './path-chart.js';
import { showDialog, showQueryResult } from './query-dialog.js';
import { scrollTimelineBy, scrollTimelineTo, initTimeline } from './timeline.js';

function setName(name: string): void {
  localStorage.setItem('name', (inputById('name').value = name.trim()));
  connectLiveUpdates();
}

function changeTheme(): void {
  const { dataset } = document.documentElement;
  const isDark = dataset['theme'] ? dataset['theme'] === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  localStorage.setItem('theme', (dataset['theme'] = isDark ? 'light' : 'dark'));
}

function whatIf(faults: string): void {
  void showQueryResult(`What if: ${faults}`, 'Simulating the fault …', 'what-if', { faults });
}

function showKeys(): void {
  showDialog('Keyboard shortcuts', elementById<HTMLTemplateElement>('key-list').content.cloneNode(true));
}

const BUTTONS: Readonly<Record<string, () => void>> = {
  theme: changeTheme,
  keys: showKeys,
  worst: () => showPathChart(''),
  'all-paths': toggleAllPaths,
  poll: () => void showQueryResult('Connectivity matrix', 'Testing all interfaces …', 'hearing', {}),
  audit: () =>
    void showQueryResult(
      'Audit',
      'Simulating each possible fault in turn. This can take several minutes …',
      'audit',
      {},
    ),
};

const FORMS: Readonly<Record<string, () => void>> = {
  'what-if': () => whatIf(inputById('fault').value),
  login: () => {
    storeToken(inputById('token').value);
    inputById('token').value = '';
    connectLiveUpdates();
  },
};

const focusOn = (id: string) => () => elementById(id).focus();

const KEYS: Readonly<Record<string, () => void>> = {
  n: focusOn('cluster-head'),
  p: focusOn('packages-head'),
  h: focusOn('hearing-head'),
  c: focusOn('quality-head'),
  l: focusOn('past-head'),
  w: focusOn('fault'),
  '/': focusOn('find'),
  '[': () => scrollTimelineBy(-1),
  ']': () => scrollTimelineBy(1),
  '.': () => scrollTimelineTo(Infinity),
  t: changeTheme,
  '?': showKeys,
};

document.addEventListener('click', ({ target }) => {
  const button = (target as Element).closest<HTMLElement>('button, [data-path]');
  if (button === null) return;
  const { action, event, faults, path } = button.dataset;
  if (action !== undefined) openActionDialog(button);
  else if (event !== undefined) void showQueryResult('Event details', 'Loading …', 'cause', { id: Number(event) });
  else if (faults !== undefined) whatIf(faults);
  else if (path !== undefined) showPathChart(path);
  else BUTTONS[button.id]?.();
});

document.addEventListener('keydown', (event) => {
  const isTyping = (event.target as Element).matches('select, input:not([type=range], [type=checkbox])');
  // Some keyboards need AltGr, which is Ctrl and Alt, for brackets.
  const isChord = event.metaKey || event.ctrlKey !== event.altKey;
  const act = KEYS[event.key];
  if (act === undefined || isTyping || isChord || document.querySelector('dialog[open]') !== null) return;
  event.preventDefault();
  act();
});

for (const [id, act] of Object.entries(FORMS)) {
  elementById(id).addEventListener('submit', (event) => {
    event.preventDefault();
    act();
  });
}

const theme = localStorage.getItem('theme');
if (theme !== null) document.documentElement.dataset['theme'] = theme;
inputById('name').value = localStorage.getItem('name') ?? '';
elementById('name').addEventListener('change', () => setName(inputById('name').value));
document.addEventListener('visibilitychange', connectLiveUpdates);
addEventListener('hashchange', connectLiveUpdates);
initTimeline();
initPathChart();
initActionDialog(setName);
connectLiveUpdates();
