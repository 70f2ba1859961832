/** The page in the browser: what its buttons and keys do. The server draws; nothing here knows a cluster. */
import { showAnswer, showQuestion } from './answer.js';
import { openDeed, wireDeed } from './deed.js';
import { element, field } from './element.js';
import { connect } from './live.js';
import { scrollBy, scrollTo, wirePast } from './past.js';
import { keepToken } from './server.js';

function setName(name: string): void {
  localStorage.setItem('name', (field('name').value = name.trim()));
  connect();
}

function changeTheme(): void {
  const { dataset } = document.documentElement;
  const isDark = dataset['theme'] ? dataset['theme'] === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  localStorage.setItem('theme', (dataset['theme'] = isDark ? 'light' : 'dark'));
}

function whatIf(faults: string): void {
  void showQuestion(`What if: ${faults}`, 'Rehearsing in the simulator …', 'what-if', { faults });
}

function showKeys(): void {
  showAnswer('Keys', element<HTMLTemplateElement>('key-list').content.cloneNode(true));
}

const BUTTONS: Readonly<Record<string, () => void>> = {
  theme: changeTheme,
  keys: showKeys,
  poll: () => void showQuestion('Who hears whom', 'Every NIC sends poll frames …', 'hearing', {}),
  audit: () =>
    void showQuestion('Audit', 'Trying every single fault in the simulator. That may take minutes …', 'audit', {}),
};

const FORMS: Readonly<Record<string, () => void>> = {
  'what-if': () => whatIf(field('fault').value),
  login: () => {
    keepToken(field('token').value);
    field('token').value = '';
    connect();
  },
};

const focusOn = (id: string) => () => element(id).focus();

const KEYS: Readonly<Record<string, () => void>> = {
  n: focusOn('cluster-head'),
  p: focusOn('packages-head'),
  h: focusOn('hearing-head'),
  l: focusOn('past-head'),
  w: focusOn('fault'),
  '/': focusOn('find'),
  '[': () => scrollBy(-1),
  ']': () => scrollBy(1),
  '.': () => scrollTo(Infinity),
  t: changeTheme,
  '?': showKeys,
};

document.addEventListener('click', ({ target }) => {
  const button = (target as Element).closest('button');
  if (button === null) return;
  const { deed, event, faults } = button.dataset;
  if (deed !== undefined) openDeed(button);
  else if (event !== undefined) void showQuestion('Why', 'Asking …', 'cause', { id: Number(event) });
  else if (faults !== undefined) whatIf(faults);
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

for (const [id, act] of Object.entries(FORMS))
  element(id).addEventListener('submit', (event) => {
    event.preventDefault();
    act();
  });

const theme = localStorage.getItem('theme');
if (theme !== null) document.documentElement.dataset['theme'] = theme;
field('name').value = localStorage.getItem('name') ?? '';
element('name').addEventListener('change', () => setName(field('name').value));
document.addEventListener('visibilitychange', connect);
addEventListener('hashchange', connect);
wirePast();
wireDeed(setName);
connect();
