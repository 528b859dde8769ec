/** G7: three operators found a group, and share nothing but public files. */
import { cpSync, existsSync, globSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { PublicFile } from '@scs/client/core';
import { symphony } from '../testing/cli.ts';

const SEATS = [0, 1, 2];
const GROUP = {
  name: 'partners',
  profile: 'pilot',
  catalogue: join(import.meta.dirname, '../../../examples/hospitals/tables.yaml'),
  policy: { privacy: 'study' },
  chain: { network: 'testnet', urls: SEATS.map((seat) => `https://node-${seat}.example/v1`) },
  time: '2026-01-01T00:00:00Z',
  homes: SEATS.map((seat) => ({ masters: [seat], namespaces: [`home-${seat}`] })),
  addresses: SEATS.map((seat) => `master-${seat}.example:443`),
};

let root: string;
const at = (path: string): string => join(root, path);
const read = (path: string): string => readFileSync(at(path), 'utf8');
const keygen = (operator: number, seat: number | string = operator) =>
  symphony(['group', 'keygen', at(`${operator}`), `--seat=${seat}`, `--public=${at('public')}`]);
const alterKeys = (seat: number, alter: (keys: PublicFile[]) => object[]): void => {
  const { keys } = JSON.parse(read(`public/seat-${seat}.json`)) as { keys: PublicFile[] };
  writeFileSync(at(`public/seat-${seat}.json`), JSON.stringify({ keys: alter(keys) }));
};
/** Shares each key in a file of its own. */
const shareSingly = (seat: number): void => {
  for (const identity of readdirSync(at(`${seat}/keys`)))
    cpSync(at(`${seat}/keys/${identity}/public.json`), at(`public/${identity}.json`));
};
const found = (operator: number, change: object = {}) => {
  writeFileSync(at('group.yaml'), stringify({ ...GROUP, ...change }));
  const flags = ['-f', at('group.yaml'), '--out', at(`${operator}`), `--allow=${'ab'.repeat(48)}`];
  return symphony(['group', 'new', ...flags], { environment: { HOME: root }, now: new Date(2026, 1, 1 + operator) });
};

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'scs-homes-'));
  for (const seat of SEATS) await keygen(seat);
});
afterEach(() => rmSync(root, { recursive: true }));

test('all get the same genesis, and each only its own seat', async () => {
  for (const seat of SEATS) {
    rmSync(at(`${seat}/keys/recovery-${seat}/recovery.key`));
    const { code, out, err } = await found(seat);
    expect([code, err]).toEqual([0, '']);
    expect(out.includes('group publish')).toBe(seat === 0);
    expect(parse(read(`${seat}/values.yaml`))).toMatchObject({
      genesis: read('0/genesis.bin'),
      masters: { seats: [seat], addresses: GROUP.addresses },
      submitterNamespaces: [`home-${seat}`],
    });
    expect(read(`${seat}/secrets.yaml`).match(/scs-master-\d/g)).toEqual([`scs-master-${seat}`]);
    expect(read(`${seat}/settings.yaml`)).toContain(`node-${seat}.example`);
  }
  expect(readdirSync(at('1/keys'))).toEqual(['master-1', 'recovery-1']);
});

test('each seat has one public file, without a secret, and a second run changes nothing', async () => {
  expect(readdirSync(at('public'))).toEqual(['seat-0.json', 'seat-1.json', 'seat-2.json']);
  const shared = read('public/seat-0.json');
  const secrets = globSync('0/keys/*/*.key', { cwd: root });
  expect(secrets).toHaveLength(6);
  for (const secret of secrets) expect(shared).not.toContain(JSON.stringify(read(secret)).slice(1, -1));
  rmSync(at('0/keys/recovery-0/recovery.key'));
  expect((await keygen(0)).code).toBe(0);
  expect(read('public/seat-0.json')).toBe(shared);
});

test.each([
  [1, 'If another operator has seat 1, choose another.'],
  [3, '--seat takes 0, 1 or 2.'],
])('a fourth operator is refused seat %i, and keeps no key', async (seat, advice) => {
  const shared = read('public/seat-1.json');
  expect((await keygen(3, seat)).err).toContain(advice);
  expect([existsSync(at('3')), read('public/seat-1.json')]).toEqual([false, shared]);
});

test("copies of single keys' public.json give the same genesis, but not beside their seat's file", async () => {
  await found(2);
  for (const seat of [0, 1]) shareSingly(seat);
  expect((await found(1)).err).toMatch(/Both .*seat-0.json and .*master-0.json/);
  rmSync(at('public/seat-0.json'));
  // A file of another kind may have a seat's name.
  writeFileSync(at('public/seat-1.json'), '{"index": 1}');
  await found(1);
  expect(read('1/genesis.bin')).toBe(read('2/genesis.bin'));
});

test('a missing file is named with its seat', async () => {
  rmSync(at('public/seat-2.json'));
  expect((await found(1)).err).toMatch(/seat-2.json. Get it from the operator of seat 2/);
});

test.each<[string, (keys: PublicFile[]) => object[], string]>([
  ['lacks a key', (keys) => keys.slice(1), 'has 0 keys of kind master'],
  ['has two keys of a kind', (keys) => [...keys, keys[1]!], 'has 2 keys of kind recovery'],
  ['has a wrong address', (keys) => keys.map((key) => ({ ...key, address: keys[0]!.address })), 'does not belong'],
])("another seat's file that %s is refused", async (_, alter, problem) => {
  alterKeys(2, alter);
  expect((await found(1)).err).toContain(problem);
});

test.each(['master', 'recovery', 'publisher', 'simulated-root'])(
  'an operator notices that its %s key was swapped, and the advice works',
  async (kind) => {
    await symphony(['group', 'keygen', at('3'), '--seat=0', `--public=${at('other')}`]);
    const { keys: others } = JSON.parse(read('other/seat-0.json')) as { keys: PublicFile[] };
    alterKeys(0, (keys) => keys.map((key, i) => (key.kind === kind ? others[i]! : key)));
    expect((await found(0)).err).toContain('public/seat-0.json is not your');
    expect(existsSync(at('0/genesis.bin'))).toBe(false);
    rmSync(at('public/seat-0.json'));
    await keygen(0);
    expect((await found(0)).code).toBe(0);
  },
);

test('an operator notices that its rewards would go to another', async () => {
  alterKeys(1, ([master, recovery]) => [{ ...master, gasAddress: `0x${'12'.repeat(32)}` }, recovery!]);
  expect((await found(1)).err).toContain('is not your');
});

test("a folder must have exactly one home's keys", async () => {
  expect((await found(3)).err).toContain("has no master's key");
  cpSync(at('2/keys'), at('1/keys'), { recursive: true });
  expect((await found(1)).err).toContain('has keys of master 1 and 2');
});

test.each([
  [{ chain: 'none' }, 'Without a chain'],
  [{ chain: { network: 'devnet' } }, 'Give urls'],
  [{ time: undefined }, 'Give time'],
  [{ addresses: undefined }, 'Give addresses'],
  [{ addresses: ['a:1', 'a:1', 'b:1'] }, 'Two masters have the address a:1'],
  [{ submitterNamespaces: ['analysts'] }, 'in its home'],
  [{ submitters: [{ name: 'mill' }] }, 'invite them'],
])('%j is refused', async (change, advice) => expect((await found(1, change)).err).toContain(advice));
