/** A hand-written file either parses as intended or gives a message with the cause and line. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { readText } from './text-file.ts';
import { parseYamlWithSchema } from './yaml-file.ts';

const Order = z.strictObject({
  coffee: z.strictObject({ beans: z.string(), grams: z.int().optional() }),
  note: z.string().optional(),
});
const read = (text: string) => parseYamlWithSchema(Order, text, 'order.yaml', 'ManifestInvalid');
const coffee = { coffee: { beans: 'arabica' } };

test('a file above the limit is refused for its size, before its syntax', () =>
  expect(() => read('{'.repeat(2 ** 24 + 1))).toThrow(
    'order.yaml has 16777217 characters, and a YAML file may have 16777216.',
  ));

test('comments do not count towards the limit', () =>
  expect(read(`coffee: { beans: arabica } # ${'x'.repeat(2 ** 24)}\n`)).toEqual(coffee));

test.each([
  ['Windows line ends', 'coffee:\r\n  beans: arabica\r\n'],
  ['line ends of old Macs', '# today\rcoffee:\r  beans: arabica\r'],
  ['a separator before and after', '# today\n---\ncoffee:\n  beans: arabica\n---\n'],
  ['a merge key', 'coffee: { <<: { beans: arabica } }'],
  ['JSON', '{"coffee": {"beans": "arabica"}}'],
])('%s: read as kubectl reads it', (_what, text) => expect(read(text)).toEqual(coffee));

test.each([
  [
    'two documents',
    'coffee:\n  beans: arabica\n---\ncoffee:\n  beans: robusta\n',
    /several YAML documents: the second begins in line 4\./,
  ],
  ['a tab', 'coffee:\n\tbeans: arabica\n', /Tabs are not allowed as indentation at line 2/],
  [
    'a number without quotes',
    'coffee:\n  beans: 5\n',
    /received number: put it in quotes\n {2}→ at coffee\.beans, line 2$/,
  ],
  [
    'a number with a comma in { }',
    'coffee: { beans: arabica, grams: 10,000 }',
    /a comma ends a value, so "000" became a key: .*\n {2}→ at coffee, line 1$/,
  ],
  ['an unknown field', 'coffee: { beans: arabica }\n\ncolour: brown\n', /Unrecognized key: "colour"\n {2}→ line 3$/],
  [
    'a text that should be a number',
    'coffee: { beans: arabica, grams: "5" }',
    /received string: write it without quotes/,
  ],
  ['a missing field', 'coffee: {}', /This field is missing: give a \w+\n {2}→ at coffee\.beans, line 1$/],
  [
    'a no-break space',
    '# order\ncoffee:\u00a0\n  beans: arabica\n',
    /Line 2 has a character that only looks like a space/,
  ],
  ['nothing at all', '# nothing\n', /^order\.yaml is not valid: it is empty\.$/],
])('%s: said with its line', (_what, text, message) => expect(() => read(text)).toThrow(message));

describe('encodings', () => {
  let file: string;
  beforeAll(() => (file = join(mkdtempSync(join(tmpdir(), 'scs-text-')), 'file.yaml')));
  afterAll(() => rmSync(join(file, '..'), { recursive: true }));
  const saved = (bytes: Uint8Array): Promise<string> => {
    writeFileSync(file, bytes);
    return readText(file, 'text');
  };
  test.each([
    ['UTF-8 with its mark', Buffer.from('\ufeffZoë')],
    ['UTF-16, as PowerShell writes it', Buffer.from('\ufeffZoë', 'utf16le')],
    ['UTF-16, the other way round', Buffer.from('\ufeffZoë', 'utf16le').swap16()],
  ])('%s', async (_what, bytes) => expect(await saved(bytes)).toBe('Zoë'));
  test('any other is refused, not misread', () =>
    expect(saved(Buffer.from('Zoë', 'latin1'))).rejects.toThrow('is not in UTF-8: save it with that encoding.'));
});
