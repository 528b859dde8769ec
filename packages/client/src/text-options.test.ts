import { expect, test } from 'vitest';
import { UsageError } from './errors.ts';
import { askOptions } from './text-options.ts';

const parsed = (texts: Record<string, string | undefined>) =>
  askOptions({
    text: (name) => texts[name],
    texts: (name) => texts[name]?.split(';') ?? [],
    flag: (name) => name in texts,
    now: () => new Date(0),
  });

test.each([
  [{}, {}],
  [
    { budget: '100 %', within: '2.25 %', fresh: '' },
    { budget: 100, within: '2.25%', fresh: true },
  ],
  [
    { epsilon: '0.50', within: '250', questions: '20' },
    { epsilon: '0.5', within: 250, questions: 20 },
  ],
  [
    { minimum: '20', quorum: '1000', 'max-fee': '12.50' },
    { minimum: 20, quorum: 1000, maxFee: '12.5' },
  ],
  [{ quorum: 'all', bound: 'sum((a=1)::int)=20;n=0.5' }, { bounds: { 'sum((a=1)::int)': 20, n: 0.5 } }],
  [
    { name: 'q', today: '2024-02-29', vaults: 'a/b' },
    { name: 'q', today: '2024-02-29', vaults: 'a/b' },
  ],
])('%j means %j', (texts, options) => expect(parsed(texts)).toEqual({ bounds: {}, fresh: false, ...options }));

test.each([
  { usage: 'fun' },
  { budget: '50' },
  { budget: '101%' },
  { budget: '5%', epsilon: '1' },
  { epsilon: '0' },
  { within: '1e3' },
  { within: '101%' },
  { minimum: '1.5' },
  { quorum: '1001' },
  { 'max-fee': 'x' },
  { bound: '=5' },
  { bound: 'n' },
  { today: 'soon' },
  { vaults: '!' },
])('%j is refused', (texts) => expect(() => parsed(texts)).toThrow(UsageError));
