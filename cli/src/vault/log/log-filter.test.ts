import { expect, test } from 'vitest';
import { filterOf } from './log-filter.ts';

const filterFor = (options: Record<string, string>) => filterOf({ text: (name) => options[name] });

test('--since and --until both include their day', () => {
  expect(filterFor({ since: '2026-03-31', until: '2026-03-31' })).toMatchObject({
    since: Date.parse('2026-03-31T00:00Z'),
    until: Date.parse('2026-04-01T00:00Z'),
  });
});

test.each([
  ['until', '2026-02-30', '--until takes a day'],
  ['outcome', 'lost', '--outcome takes'],
])('--%s %s is refused', (name, value, message) => {
  expect(() => filterFor({ [name]: value })).toThrow(message);
});
