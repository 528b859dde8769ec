/** Two companies write one identifier in two ways. A trial matches all, or stops with a line that then does. */
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { parseYaml } from '@scs/client/core';
import { withTableFile } from '@scs/client/tables';
import { Mapping } from '@scs/protocol/resources';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import type { FileOptions } from '../index.ts';
import { csv, tried } from '../testing/exports.ts';

type Spell = (person: number) => string;
const SHARED = 200;
const STATEMENT = 'SELECT count(DISTINCT contact) FROM club JOIN gym USING (contact)';

const overlap = (club: Spell, gym: Spell, options: Partial<FileOptions> = { identifier: 'contact' }) =>
  tried(
    {
      'a/club.csv': csv('member_id,contact,level', SHARED + 50, (i) => [i, club(i), i % 2]),
      'b/gym.csv': csv('client_id,contact,visits', SHARED + 50, (i) => [i, gym(i + 50), i % 3]),
    },
    STATEMENT,
    options,
  );

/** The options that follow a refusal's advice. */
const advised = (said: string): Partial<FileOptions> => {
  const [, file, yaml] = /--mapping '([^=]+)=([^']+)'/.exec(said)!;
  const { attributes } = Mapping.parse(parseYaml(yaml!, 'advice', 'MappingInvalid').value);
  return { identifier: 'contact', mappings: [{ file, settings: { attributes } }] };
};

const sha = (text: string): string => hash('sha256', text);
const address: Spell = (i) => (i % 4 ? `member${i}@example.org` : `j.doe${i}@gmail.com`);
const uuid: Spell = (i) => sha(`${i}`).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');
const french: Spell = (i) => `+336120${10_000 + i}`;
const some = <T>(cases: readonly T[]): readonly T[] => (LONG_RUN ? cases : cases.slice(0, 1));

test.each(
  some<[string, Spell, Spell]>([
    ['UUIDs in either case', uuid, (i) => (i % 3 ? uuid(i).toUpperCase() : uuid(i).replaceAll('-', ''))],
    ['hashes in hex and Base64', (i) => sha(`${i}`), (i) => hash('sha256', `${i}`, 'base64url')],
    ['UUIDs and their hashes', (i) => uuid(i).toUpperCase(), (i) => sha(uuid(i))],
    ['national numbers', french, (i) => `0${french(i).slice(3)}`],
  ]),
)('%s match', async (_, club, gym) => {
  expect((await overlap(club, gym)).value).toBe(SHARED);
});

test.each(
  some<[string, Spell, Spell]>([
    ["150 match .* 50 more .* with Gmail's dots", address, (i) => sha(address(i))],
    ['as written', (i) => `Member${i}@example.org`, (i) => sha(`Member${i}@example.org`)],
    ['without the plus', french, (i) => sha(french(i).slice(1))],
    ['the calling code 33', (i) => `06 ${french(i).slice(4)}`, (i) => sha(french(i))],
  ]),
)('it stops with "%s", and its setting matches all', async (cause, club, gym) => {
  const refused = await overlap(club, gym);
  expect(refused).toEqual({ said: expect.stringMatching(cause) as unknown });
  expect((await overlap(club, gym, advised(refused.said))).value).toBe(SHARED);
});

if (LONG_RUN)
  test('a mistake that no table can follow is named, and is counted only when the mapping accepts it', async () => {
    const plain: Spell = (i) => `member${i}@example.org`;
    const hashed: Spell = (i) => (i % 2 ? sha(plain(i)) : sha(sha(plain(i))));
    const refused = await overlap(plain, hashed);
    expect(refused).toEqual({
      said: expect.stringMatching(/100 more .* hashed twice.* Export gym.csv again/) as unknown,
    });
    expect(await overlap(plain, hashed, advised(refused.said))).toEqual({
      value: 100,
      said: expect.stringMatching(/100 more .* They are not counted/) as unknown,
    });
  });

if (LONG_RUN)
  test('a table file that compares UUIDs as codes is told of the kind hash', async () => {
    const withKind = (kind: string): Partial<FileOptions> => {
      const text = `table: club\ncolumns:\n  level: integer\n  contact: { identifier: ${kind}, joins: [gym] }\n---
table: gym\ncolumns:\n  visits: integer\n  contact: { identifier: ${kind} }`;
      return { catalogue: withTableFile(text, 'tables.yaml', 'CatalogueInvalid') };
    };
    const mixed: Spell = (i) => (i % 2 ? uuid(i).toUpperCase() : uuid(i));
    expect((await overlap(uuid, mixed, withKind('code'))).said).toMatch(
      /100 more .* Write identifier: hash for contact/,
    );
    expect((await overlap(uuid, mixed, withKind('hash'))).value).toBe(SHARED);
  });

test('addresses and their MD5 are refused', async () => {
  expect((await overlap(address, (i) => hash('md5', address(i)))).said).toMatch(/gym.csv has neither .* MD5/);
});
