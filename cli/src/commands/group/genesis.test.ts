/** Tests `genesis build` with the demo's files, and its messages for invalid ones. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseSym } from '@scs/protocol/core';
import { chainOf, decodeGenesis, encodeGenesis, genesisDigest } from '@scs/protocol/governance';
import { testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { readPublicFile } from '@scs/client/internal/keys/key-folder.ts';
import { semanticVersion, tryChanges } from '@scs/protocol/catalogue';
import { parseTableFile } from '@scs/client/tables';
import { NOW, symphony } from '../../testing/cli.ts';
import { genesisOf, keyGroup, MEASUREMENT } from '../../testing/key-group.ts';

let folder: string;
let config: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-genesis-'));
  config = await keyGroup(folder);
});
afterAll(() => rmSync(folder, { recursive: true }));

const build = (text: string, ...args: string[]) => {
  const file = join(folder, 'changed.yaml');
  writeFileSync(file, text);
  return symphony([
    'group',
    'genesis',
    'build',
    '-f',
    file,
    '--out',
    join(folder, 'changed.bin'),
    '--measurement',
    MEASUREMENT,
    ...args,
  ]);
};
const text = (): string => readFileSync(config, 'utf8');

test('N3: a genesis needs nobody but the masters, and holders get its SYM', async () => {
  const address = `0x${'ab'.repeat(32)}`;
  const alone = text().replace(/^(enterprises|submitters):\n( {2}.*\n)+/gm, '');
  const { code, out } = await build(
    alone.replace('chain: {', `chain: { holders: [{ address: "${address}", allocation: 7 }],`),
  );
  expect([code, out]).toEqual([0, expect.stringContaining(`${address}, 7 SYM`)]);
  expect(decodeGenesis(readFileSync(join(folder, 'changed.bin'))).actors).toEqual([]);
});

test('A4: a pilot states its promise, and the policy of the demo is refused for one', async () => {
  const demo = `profile: pilot\n${text()}`;
  expect((await build(demo)).err).toContain('a pilot needs privacy.yearlyLimit');
  const pilot = demo
    .replace(/query: .*/, 'query: { base: 0, perVault: 0, perSizeBand: [0], perEpsilon: 0 }')
    .replace('demo: true', 'yearlyLimit: { epsilon: 5, shares: { analytics: 10000 } }')
    .replaceAll(/^ *(economy|subjectLimitMicroRho|colludingEnterprises|replenishEpochs):.*$/gm, '');
  expect((await build(pilot)).out).toContain('a person in up to 3 Vaults loses at most epsilon 5 ');
});

test('B1: only a demo is built without a yearly limit, and a stored genesis without one still opens', async () => {
  const daily = text().replace('length: 10m', 'length: 1d');
  const loss = 'The policy states no yearly limit. A person can lose epsilon 4870 at delta 10^-6 in a year';
  expect(await build(daily.replace('demo: true', ''))).toMatchObject({ code: 1, err: expect.stringContaining(loss) });
  expect((await build(daily)).code).toBe(0);

  const file = join(folder, 'changed.bin');
  const genesis = decodeGenesis(readFileSync(file));
  const { demo: _demo, ...privacy } = genesis.policy.privacy;
  writeFileSync(file, encodeGenesis({ ...genesis, policy: { ...genesis.policy, privacy } }));
  const shown = await symphony(['group', 'genesis', 'show', file]);
  expect(shown).toMatchObject({ code: 0, err: expect.stringContaining(loss) });
});

test('A4: show computes the semantic version that votes on table files lead to', async () => {
  const file = await genesisOf(config);
  let { catalogue } = decodeGenesis(readFileSync(file));
  const flags = ['age', 'weight'].flatMap((column) => {
    const table = `table: study.patient\ncolumns:\n  ${column}: integer\n`;
    ({ catalogue } = tryChanges(catalogue, parseTableFile(table).changes));
    writeFileSync(join(folder, `${column}.yaml`), table);
    return ['--catalogue', join(folder, `${column}.yaml`)];
  });
  expect((await symphony(['group', 'genesis', 'show', file, ...flags])).out.trim()).toBe(semanticVersion(catalogue));
});

test("G7: the demo's genesis: canonical bytes that say what the files say", async () => {
  const bytes = readFileSync(await genesisOf(config));
  const genesis = decodeGenesis(bytes);
  expect(genesis.time).toBe(NOW.getTime());
  expect(chainOf(genesis)).toMatchObject({
    chainId: 4,
    treasuryReserve: parseSym('1000'),
    escrowDelaySeconds: 3600n,
    escrowWindowSeconds: 86_400n,
  });
  expect(genesis.policy.windows).toMatchObject({ answerMs: 60_000, clockBoundMs: 400, maxTaskMs: 1_800_000 });
  expect(genesis.policy.enclave.measurements).toEqual([MEASUREMENT]);
  expect(genesis.actors.map((a) => [a.name, a.role, a.enterprise?.namespace])).toEqual([
    ['alder', 'enterprise', 'alder'],
    ['birch', 'enterprise', 'birch'],
    ['cedar', 'enterprise', 'cedar'],
    ['roastery', 'submitter', undefined],
    ['stranger', 'submitter', undefined],
  ]);
  expect(genesis.actors[3]!.allocation).toBe(parseSym('10000'));
  expect(genesis.masters.every((m) => m.tlsAuthority.includes('BEGIN CERTIFICATE'))).toBe(true);
});
test('N3, G3: stakes, node rewards and credits are policy; an affiliated submitter names its enterprise', async () => {
  const economy =
    '\n  economy: { stakes: { enterprise: 500, producer: 1.5 }, creditBasisPoints: 250, dividends: { subjectBits: [8, 12], claim: 90d } }\n';
  const changed = text().replace(/\n {2}economy: .*\n/, economy);
  expect(await build(changed)).toMatchObject({ code: 0 });
  const { policy } = decodeGenesis(readFileSync(join(folder, 'changed.bin')));
  expect(policy.economy).toMatchObject({
    stakes: { master: 0n, enterprise: parseSym('500'), producer: parseSym('1.5') },
    nodeRewards: { masters: 4000, enterprises: 6000 },
    dividends: { subjectBits: [8, 12], claimSeconds: 7_776_000n },
    creditBasisPoints: 250,
  });
  expect((await build(changed.replace('creditBasisPoints: 250', 'creditBasisPoints: 10000'))).err).toContain(
    'policy.economy.creditBasisPoints',
  );
});
test('G7: an enterprise may name the key that its agent begins with', async () => {
  const keys = join(folder, 'keys');
  await symphony(['keygen', 'agent', '--enterprise', join(keys, 'enterprise-alder'), '--out', keys]);
  const { publicKey } = await readPublicFile(join(keys, 'agent-alder'));
  const named = (agent: string): string =>
    text().replace('keys/enterprise-alder,', `keys/enterprise-alder, agent: keys/${agent},`);
  expect(await build(named('agent-alder'))).toMatchObject({ code: 0 });
  const { actors } = decodeGenesis(readFileSync(join(folder, 'changed.bin')));
  expect(actors.map(({ agentKey }) => agentKey)).toEqual([publicKey, undefined, undefined, undefined, undefined]);
  expect((await build(named('enterprise-alder'))).err).toContain('it must be that of an agent');
});
test('X4: a file that names no protocol version gets the newest', async () => {
  expect((await build(text().replace(/^protocolVersion: .*$/m, ''))).out).toContain('(protocol version 11)');
});
test('the same files and time give the same digest; show says it', async () => {
  const built = await build(text(), '--measurement', MEASUREMENT);
  const genesis = decodeGenesis(readFileSync(join(folder, 'changed.bin')));
  expect(built.out).toContain(`digest            ${genesisDigest(genesis)}`);
  expect(built.out).toContain('simulated: NOT private against whoever runs the machines');
  expect((await symphony(['group', 'genesis', 'show', join(folder, 'changed.bin')])).out).toBe(built.out);
  expect((await build(text())).out).toBe(built.out);
  expect(
    (await symphony(['group', 'genesis', 'show'], { environment: { SCS_GENESIS: join(folder, 'changed.bin') } })).out,
  ).toBe(built.out);
});

describe('B1: the example for production', () => {
  /** Its own enclaves need a vendor's root and real chips, and mainnet takes no others. */
  const production = (): string =>
    readFileSync(join(import.meta.dirname, '../../../../examples/production/genesis.yaml'), 'utf8')
      .replace(/^enclave: .*$/m, 'enclave: { kind: simulated, root: keys/simulated-root }')
      .replace('chainId: 1', 'chainId: 2');

  test('builds without a warning, and shows its yearly loss as the demo shows its own', async () => {
    const { code, out, err } = await build(production());
    expect([code, err]).toEqual([0, '']);
    expect(out).toMatch(/^yearly loss +epsilon 5 at delta 10\^-6 a person$/m);
    expect((await build(text())).out).toMatch(/^yearly loss +epsilon \d{6} .*a demo, NOT for real people$/m);
  });
  test.each([
    ['epsilon: 5,', 'epsilon: 11,', 'yearlyLimit allows epsilon 11 at delta 10^-6, and the ceiling is epsilon 10'],
    ['deltaExponent: 6', 'replenishEpochs: 1', 'leave out privacy.subjectLimitMicroRho and privacy.replenishEpochs'],
    ['marketing: 4000', 'marketing: 400', 'shares must sum to 10000'],
    ['yearlyLimit:', '# ', 'policy.privacy.yearlyLimit is missing'],
    ['protocolVersion: 11', 'protocolVersion: 9', 'a new group begins with version 10 or later, so write 11'],
  ])('with "%s" replaced by "%s" is refused', async (old, replacement, sentence) => {
    const { code, err } = await build(production().replace(old, replacement));
    expect([code, err]).toEqual([1, expect.stringContaining(sentence)]);
  });
});

describe('says what is wrong', () => {
  test.each<[string, (text: string) => string, string]>([
    ['no YAML', () => 'a: [', 'is not YAML'],
    ['a key twice', (t) => `${t}\nname: again\n`, 'is not YAML: Map keys must be unique'],
    ['an alias bomb', () => bomb(), 'is not YAML: Excessive alias count'],
    ['an unknown field', (t) => `${t}\ncolour: blue\n`, 'Unrecognized key: "colour"'],
    ['two masters', (t) => t.replace(', keys/master-2', ''), 'expected array to have'],
    [
      'an amount with too many decimals',
      (t) => t.replace('base: 1,', 'base: 0.123456789,'),
      'not a decimal with at most 8 digits after the point',
    ],
    ['a negative amount', (t) => t.replace('base: 1,', 'base: -1,'), 'policy.fees.query.base'],
    ['an amount in words', (t) => t.replace('allocation: 10000', 'allocation: many'), 'submitters[0].allocation'],
    ['epsilon too fine', (t) => t.replace('maxEpsilonPerTask: 1', 'maxEpsilonPerTask: 0.0000001'), 'maxEpsilonPerTask'],
    ['a window without a unit', (t) => t.replace('answer: 60s', 'answer: 60'), 'policy.windows.answer'],
    [
      'a window in a unit of its own',
      (t) => t.replace('answer: 60s', 'answer: 1y'),
      'a window is written as 300ms, 5s, 10m, 2h or 7d',
    ],
    ['a window that is too short', (t) => t.replace('answer: 60s', 'answer: 5ms'), 'policy.windows.answerMs'],
    [
      'shares that are not the whole',
      (t) => t.replace('operators: 4000', 'operators: 4001'),
      'shares must sum to 10000 basis points',
    ],
    [
      'K2: a withdrawal faster than a task',
      (t) => t.replace('escrowDelay: 1h', 'escrowDelay: 30m'),
      'must be longer than the longest task',
    ],
    [
      'a key folder that is not there',
      (t) => t.replace('keys/publisher', 'keys/nobody'),
      'nobody/public.json (a public key file was expected)',
    ],
    [
      'a key of another kind',
      (t) => t.replace('keys/publisher', 'keys/recovery-0'),
      'the key of a recovery; it must be that of a publisher',
    ],
    ['one master twice', (t) => t.replace('keys/master-2', 'keys/master-0'), 'A key is given twice'],
    [
      'masters out of order',
      (t) => t.replace('keys/master-0, keys/master-1', 'keys/master-1, keys/master-0'),
      'in the order of their index',
    ],
    ['a time in words', (t) => `time: noon\n${t}`, 'a time is written as 2026-01-01T12:00:00Z'],
    [
      'a namespace in capitals',
      (t) => t.replace('namespace: cedar', 'namespace: Cedar'),
      'a namespace has lowercase letters',
    ],
    [
      'one namespace twice',
      (t) => t.replace('namespace: birch', 'namespace: alder'),
      "An enterprise's namespace is given twice",
    ],
    ['a catalogue that is not there', (t) => t.replace('catalogue.yaml', 'none.yaml'), 'none.yaml (YAML was expected)'],
  ])('%s', async (_what, change, sentence) => {
    const changed = change(text());
    expect(changed).not.toBe(text());
    const { code, out, err } = await build(changed);
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(err).toContain(sentence);
    expect(err).not.toMatch(/\n\s+at /);
  });
  test('a measurement that is none, and none at all', async () => {
    expect((await build(text(), '--measurement', 'abc')).err).toContain('policy.enclave.measurements[1]');
    const none = await symphony(['group', 'genesis', 'build', '-f', config, '--out', join(folder, 'x.bin')]);
    expect([none.code, none.err]).toEqual([
      1,
      expect.stringContaining('policy.enclave.measurements is empty: give --measurement HEX'),
    ]);
  });
  test('a place that can not be written', async () => {
    const { code, err } = await symphony([
      'group',
      'genesis',
      'build',
      '-f',
      config,
      '--out',
      join(folder, 'no/where'),
      '--measurement',
      MEASUREMENT,
    ]);
    expect([code, err.includes("can't be written")]).toEqual([1, true]);
  });
  test('a genesis file that is none', async () => {
    const { code, err } = await symphony(['group', 'genesis', 'show', config]);
    expect(code).toBe(1);
    expect(err).toContain('is not a genesis file');
  });
});
const bomb = (): string =>
  [
    'a: &a [x,x,x,x,x,x,x,x,x]',
    ...'bcdefg'.split('').map((k, i) => `${k}: &${k} [${Array(9).fill(`*${'abcdefg'[i]}`).join(',')}]`),
  ].join('\n');

describe('what nobody is likely to mean is said when the file is built, and the file is written', () => {
  const hardware = (roots: string, t = text()): string =>
    t
      .replace(/^enclave: .*$/m, `enclave: { kind: hardware, roots: [${roots}] }`)
      .replace('minimumTcb: 0', 'minimumTcb: "0xd418000000000204"');
  const snp = testChip('c1'.repeat(64), 0n);
  beforeAll(() => writeFileSync(join(folder, 'ark.pem'), snp.root));

  test('A2: hardware without HOST_DATA or chips refuses every enclave', async () => {
    const { code, out, err } = await build(hardware('ark.pem'));
    expect([code, out.includes('enclaves          hardware')]).toEqual([0, true]);
    expect(err).toContain(
      'Warning: The genesis asks for hardware enclaves, but policy.enclave.hostData lists no HOST_DATA: every enclave will be refused.',
    );
    expect(err).toContain('lists no chips of alder, birch, cedar');
    expect((await symphony(['group', 'genesis', 'show', join(folder, 'changed.bin')])).err).toBe(err);
  });
  test('with both there is nothing to say; hex in capitals, as some tools print it, is understood', async () => {
    const complete = hardware('ark.pem')
      .replaceAll('contributesCompute: true', `contributesCompute: true, chips: [${'C1'.repeat(64)}]`)
      .replace('minimumTcb:', `hostData: ["${'0A'.repeat(32)}"], minimumTcb:`);
    expect(await build(complete)).toMatchObject({ code: 0, err: '' });
    const genesis = decodeGenesis(readFileSync(join(folder, 'changed.bin')));
    expect(genesis.enclave).toEqual({ kind: 'hardware', roots: [snp.root] });
    expect(genesis.actors[0]?.enterprise?.chips).toEqual([snp.chipId]);
  });
  test("A5: a new group takes Milan's root only on request", async () => {
    writeFileSync(join(folder, 'milan.pem'), testChip('c1'.repeat(64), 0n, { root: 'ARK-Milan' }).root);
    const milan = hardware('ark.pem, milan.pem');
    expect(await build(milan)).toMatchObject({ code: 1, err: expect.stringContaining('allowMilan') });
    const given = milan.replace('roots:', 'allowMilan: true, roots:');
    expect(await build(given)).toMatchObject({ code: 0, err: expect.stringContaining('root of EPYC Milan') });
  });
  test('A5: a processor that is not in its form is refused', async () => {
    const listing = hardware('ark.pem').replace('minimumTcb:', 'amdProcessors: [Genoa], minimumTcb:');
    expect((await build(listing)).err).toContain('CPUID:TCB');
  });
  test('A5: hardware without the least firmware that counts is refused', async () => {
    const { code, err } = await build(hardware('ark.pem').replace(/minimumTcb: "0x\w+"/, 'amdProcessors: []'));
    expect([code, err]).toEqual([1, expect.stringContaining('policy.enclave.minimumTcb is missing')]);
  });
  test("A5: a vendor's file with Windows line ends, and the certificates below the root in it", async () => {
    writeFileSync(join(folder, 'cert_chain'), `${snp.collateral[1]}${snp.root}`.replaceAll('\n', '\r\n'));
    expect((await build(hardware('cert_chain'))).code).toBe(0);
    expect(decodeGenesis(readFileSync(join(folder, 'changed.bin'))).enclave).toEqual({
      kind: 'hardware',
      roots: [snp.root],
    });
  });
  test.each([
    ['text', 'hello', 'holds no certificate in PEM'],
    ['a certificate below the root', snp.collateral[1], 'holds no root'],
    ['several roots', snp.root.repeat(2), 'holds several roots'],
  ])("A5: a vendor's root that is %s is refused", async (_what, content, sentence) => {
    writeFileSync(join(folder, 'wrong.pem'), content);
    const { code, err } = await build(hardware('wrong.pem'));
    expect([code, err]).toEqual([1, expect.stringContaining(sentence)]);
  });
  test.each<[string, (text: string) => string, string]>([
    [
      'nobody aggregates',
      (t) => t.replaceAll('contributesCompute: true', 'contributesCompute: false'),
      'No enterprise has contributesCompute: true',
    ],
    [
      'B4: a share pays for no task',
      (t) => t.replace('actorShareBasisPoints: 5000', 'actorShareBasisPoints: 1'),
      'is below privacy.leastMicroRhoPerTask, so nobody could ask anything.',
    ],
    [
      'it begins later',
      (t) => `time: "2027-01-01T00:00:00Z"\n${t}`,
      'The genesis begins at 2027-01-01T00:00:00.000Z, which is still to come',
    ],
  ])('%s', async (_what, change, sentence) => {
    const { code, err } = await build(change(text()));
    expect([code, err]).toEqual([0, expect.stringContaining(sentence)]);
  });
  test('it names an old version', async () => {
    const catalogue = readFileSync(join(folder, 'catalogue.yaml'), 'utf8').replaceAll(/^ *heaviest:.*\n/gm, '');
    writeFileSync(join(folder, 'older.yaml'), catalogue);
    const older = text().replace(/^protocolVersion: .*$/m, 'protocolVersion: 10');
    const { code, err } = await build(older.replace('catalogue.yaml', 'older.yaml'));
    const sentence = 'begins with version 10 of the protocol. For a new group, write protocolVersion: 11';
    expect([code, err]).toEqual([0, expect.stringContaining(sentence)]);
  });
  test('S2: a value of the catalogue in two groups, as a comma makes it', async () => {
    const catalogue = readFileSync(join(folder, 'catalogue.yaml'), 'utf8').replace(
      'DRY TEA/COFFEE/COCO MIX',
      'DRY TEA, COFFEE',
    );
    writeFileSync(join(folder, 'comma.yaml'), catalogue);
    expect((await build(text().replace('catalogue.yaml', 'comma.yaml'))).err).toContain(
      'Attribute product_group of the catalogue lists the value "COFFEE" in several groups: coffee, tea.',
    );
  });
});
test('a public file whose TLS authority is not of its key', async () => {
  const file = join(folder, 'keys/enterprise-birch/public.json');
  const before = readFileSync(file, 'utf8');
  const other = JSON.parse(readFileSync(join(folder, 'keys/enterprise-cedar/public.json'), 'utf8')) as {
    tlsAuthority: string;
  };
  writeFileSync(file, JSON.stringify({ ...(JSON.parse(before) as object), tlsAuthority: other.tlsAuthority }));
  const { code, err } = await build(text());
  writeFileSync(file, before);
  expect([code, err]).toEqual([1, expect.stringContaining('tlsAuthority is not a certificate of its key')]);
});
