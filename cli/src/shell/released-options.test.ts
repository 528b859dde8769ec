import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { commands } from '../commands/index.ts';
import { loadAll, spellingsOf } from './listed-command.ts';

/** Each line has a command of release 0.6.0 and its options, such as `-o,--output=DEFAULT`. */
const RELEASED = new URL('../testing/released-options.txt', import.meta.url);

const loaded = await loadAll(commands);

test('every released option keeps its name, its letter, its kind and its default', () => {
  const declared = loaded.flatMap((command) => {
    const options = Object.entries(command.options).flatMap(
      ([name, { short, value, default: preset = '', formerly }]) =>
        [name, formerly ?? name].map((long) => `${short ? `-${short},` : ''}--${long}${value ? `=${preset}` : ''}`),
    );
    return spellingsOf(command).flatMap((words) => options.map((option) => `${words.join(' ')}: ${option}`));
  });
  const lines = readFileSync(RELEASED, 'utf8').matchAll(/^(.+?): (.+)$/gm);
  const released = [...lines].flatMap(([, command, options]) => options!.split(' ').map((one) => `${command}: ${one}`));
  expect(released).toHaveLength(810);
  expect(released.filter((option) => !declared.includes(option))).toEqual([]);
});
