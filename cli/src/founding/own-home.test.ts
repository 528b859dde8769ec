/** G7: three operators found a group, and share nothing but public files. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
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
const share = async (operator: number, ...identity: string[]): Promise<void> => {
  mkdirSync(at(`${operator}/keys`), { recursive: true });
  await symphony(['keygen', ...identity, '--out', at(`${operator}/keys`)]);
  cpSync(at(`${operator}/keys/${identity.join('-')}/public.json`), at(`public/${identity.join('-')}.json`));
};
const found = (operator: number, change: object = {}) => {
  writeFileSync(at('group.yaml'), stringify({ ...GROUP, ...change }));
  const flags = ['-f', at('group.yaml'), '--out', at(`${operator}`), `--allow=${'ab'.repeat(48)}`];
  return symphony(['group', 'new', ...flags], { environment: { HOME: root }, now: new Date(2026, 1, 1 + operator) });
};

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'scs-homes-'));
  for (const seat of SEATS) for (const kind of ['master', 'recovery']) await share(seat, kind, `${seat}`);
  for (const kind of ['publisher', 'simulated-root']) await share(0, kind);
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

test('with money, only two masters in one home or two recovery keys in one folder give a warning', async () => {
  const holders = [{ address: `0x${'aa'.repeat(32)}`, allocation: 100_000 }];
  const money = { profile: 'simulation', chain: { ...GROUP.chain, holders } };
  const warned = async (operator: number, change: object = {}) =>
    (await found(operator, { ...money, ...change })).err.split('\n').filter((line) => line.includes('every deposit'));
  expect(await warned(0)).toEqual([]);
  cpSync(at('2/keys/recovery-2'), at('0/keys/recovery-2'), { recursive: true });
  expect(await warned(0)).toEqual([expect.stringContaining('holds 2 recovery keys')]);
  const homes = [{ masters: [0, 1], namespaces: ['north'] }, GROUP.homes[2]];
  expect(await warned(2, { homes })).toEqual([expect.stringContaining('masters 0 and 1 share a home')]);
});

test.each(['master', 'recovery'])('an operator notices that its %s key was swapped', async (kind) => {
  await share(3, kind, '1');
  expect((await found(1)).err).toContain(`public/${kind}-1.json is not your`);
  expect(existsSync(at('1/genesis.bin'))).toBe(false);
});

test('an operator notices that its rewards would go to another', async () => {
  const altered = { ...(JSON.parse(read('public/master-1.json')) as object), gasAddress: `0x${'12'.repeat(32)}` };
  writeFileSync(at('public/master-1.json'), JSON.stringify(altered));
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
