/** Follows hardware.md and install-full.md, and does what they ask for between their blocks. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parseDocument } from 'yaml';
import { accountOf } from '@scs/client/cluster';
import { parseSym } from '@scs/protocol/core';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { call } from '../../../contracts/devnet/testing/devnet.ts';
import { handOver } from '../../group/seats-page.ts';
import { digestIn } from '../../group/told.ts';
import { BLOCKS } from '../../kata/manual-blocks.ts';
import type { Party, Site } from './site.ts';

const HOLDER = testKey('holder');
const OCTAS_PER_APT = 1e8;

/** Alder has SEV-SNP, and birch has TDX. */
export const atEachEnterprise = <T>({ alder, birch }: Site, work: (enterprise: Party) => Promise<T>): Promise<T[]> =>
  Promise.all([alder, birch].map(work));

const found = (pattern: RegExp, printed: string): string => {
  const [, value] = pattern.exec(printed) ?? expect.unreachable(`${pattern} is not in:\n${printed}`);
  return value!;
};

/** Makes a change that the page tells its reader to make. */
const edited = (block: string, from: string, to: string): string => {
  expect(block).toContain(from);
  return block.replaceAll(from, to);
};

export const refusalOf = (party: Party, script: string): Promise<string> =>
  party.run(script).then(
    (printed) => expect.unreachable(`This should have stopped:\n${script}\n${printed}`),
    (error: Error) => error.message,
  );

const writeYaml = (
  { folder }: Party,
  file: string,
  block: string,
  changes: Readonly<Record<string, unknown>>,
): void => {
  const document = parseDocument(block);
  for (const [path, value] of Object.entries(changes))
    if (value === undefined) document.deleteIn(path.split('.'));
    else document.setIn(path.split('.'), value);
  writeFileSync(join(folder, file), String(document));
};

const sendApt = async ({ testnet }: Site, accountAddress: string, apt: number): Promise<void> => {
  await testnet.aptos.fundAccount({ accountAddress, amount: apt * OCTAS_PER_APT, options: { waitForIndexer: false } });
};

/** The holder sends SYM and some APT from a wallet. */
const sendSym = async (site: Site, address: string, sym: string): Promise<void> => {
  const { aptos } = site.testnet;
  await sendApt(site, address, 5);
  const contract = site.operator.variables['CONTRACT']!;
  const [asset] = await aptos.view<[string]>({ payload: { function: `${contract}::sym::metadata_address` } });
  const sent = await call(aptos, accountOf(HOLDER.seed), {
    function: '0x1::primary_fungible_store::transfer',
    typeArguments: ['0x1::fungible_asset::Metadata'],
    functionArguments: [asset, address, parseSym(sym)],
  });
  expect(sent.success).toBe(true);
};

export const unpack = async ({ operator, institute, alder, birch }: Site): Promise<void> => {
  for (const party of [operator, institute, alder, birch]) await party.run(BLOCKS.unpack);
};

export const makeInitdata = async ({ operator, alder, birch, kataTools }: Site): Promise<void> => {
  const printed = await operator.run(edited(BLOCKS.initdata, '--out policy', `--out policy --kata ${kataTools}`));
  expect(printed).not.toContain('Warning');
  operator.variables['ALLOW'] = found(/--allow (\S+)/, printed);
  for (const enterprise of [alder, birch]) handOver('initdata.toml', operator, enterprise);
};

/** Lets each check of a node in the block fetch from the fake services. */
export const withMirror = ({ mirrors }: Site, block: string): string =>
  edited(block, 'attest check --node', `attest check --collateral-mirror ${mirrors.plugin} --node`);

/** Returns what the check printed. */
export const checkMachine = async (site: Site, enterprise: Party): Promise<string> => {
  const block = edited(BLOCKS.checkMachine, 'kata-qemu-snp', '$CLASS');
  const printed = await enterprise.run(withMirror(site, block));
  enterprise.variables['MEASUREMENT'] = found(/^measurement +(\w+)/m, printed);
  enterprise.variables['CHIP'] = found(/^chip +(\w+)/m, printed);
  handOver('collateral', enterprise, site.operator);
  return printed;
};

/** The join needs an identifier, which the hospitals' tables lack. */
const CONTACTS = `---
table: clinic.contact
rows: one-per-subject
columns:
  email: { identifier: email }
  reachable: boolean
`;

export const foundGroup = async (site: Site): Promise<void> => {
  const { operator, alder, birch, testnet } = site;
  appendFileSync(join(operator.folder, 'kit/examples/hospitals/tables.yaml'), CONTACTS);
  writeYaml(operator, 'group.yaml', BLOCKS.groupFile, {
    'enclave.roots': ['collateral/Genoa.pem', 'collateral/intel.pem'],
    'chain.urls': [testnet.url, testnet.url, testnet.url],
    'chain.holders.0.address': HOLDER.address,
    time: new Date().toISOString(),
    homes: undefined,
    addresses: undefined,
    // By the defaults, a fee is settled after more than an hour.
    'policy.windows': { challenge: '8s' },
    'policy.settlement': { maxDelay: '3s' },
  });
  // Unquoted, the variable gives each kind of machine an --allow of its own.
  operator.variables['MEASUREMENT'] = [alder, birch].map(({ variables }) => variables['MEASUREMENT']).join(' --allow ');

  const block = BLOCKS.rehearsal;
  const publisher = found(
    /Send 16 APT to the publisher, (0x\w+), and run this again/,
    await refusalOf(operator, block),
  );
  operator.variables['CONTRACT'] = publisher;
  await sendApt(site, publisher, 16);
  await sendApt(site, HOLDER.address, 10);
  expect(await operator.run(block.slice(block.indexOf('kubectl symphony group publish')))).toContain(
    'masters are ready',
  );
};

export const bondMasters = async (site: Site): Promise<void> => {
  const [, keygen, stake] = BLOCKS.bondMaster.split('\n');
  for (const seat of [0, 1, 2]) {
    await sendSym(site, found(/(0x\w{64})/, await site.operator.run(`SEAT=${seat}\n${keygen}`)), '50');
    await site.operator.run(`SEAT=${seat}\n${stake}`);
  }
};

export const invite = async ({ operator, institute, alder, birch }: Site): Promise<void> => {
  const digest = digestIn(await operator.run(BLOCKS.invite));
  for (const member of [institute, alder, birch]) {
    handOver(`${member.variables['NAME']}.invitation`, operator, member);
    member.variables['DIGEST'] = digest;
  }
};

export const joinAsAnalyst = async (site: Site): Promise<void> => {
  const [, joining, ...rest] = BLOCKS.joinAsAnalyst.split('\n');
  await sendSym(site, found(/address (0x\w{64})/, await site.institute.run(joining!)), '100');
  await site.institute.run(rest.join('\n'));
};

export const joinAsEnterprises = async (site: Site): Promise<void> => {
  for (const enterprise of [site.alder, site.birch]) {
    const { variables } = enterprise;
    writeYaml(enterprise, 'site.yaml', BLOCKS.siteFile, {
      runtimeClassName: variables['CLASS'],
      'hardware.collateral.mirror': site.mirrors.pods,
    });
    const [, joining, checkCode] = BLOCKS.apply.split('\n');
    const address = found(/with the address (0x\w{64})[^]*CodeNotCompared/, await refusalOf(enterprise, joining!));
    variables['ADDRESS'] = address;
    await enterprise.run(checkCode!);
    await sendSym(site, address, '800');
    await enterprise.run(BLOCKS.installAgent);
    const admit = `NAME=${variables['NAME']} ADDRESS=${address}\n${BLOCKS.admit}`;
    expect(await site.operator.run(admit)).toContain('is a member');
  }
};

/** Alder's 3,000 addresses and birch's have 2,000 in common. */
export const importContacts = async (enterprise: Party): Promise<void> => {
  const name = enterprise.variables['NAME'];
  const [partner, first] = name === 'alder' ? ['birch', 0] : ['alder', 1000];
  const rows = Array.from({ length: 3000 }, (_, i) => `${name}-${i + 1},${first + i}@mail.example,true`);
  writeFileSync(join(enterprise.folder, 'contacts.csv'), ['id,person.email,reachable', ...rows].join('\n'));
  const domain = { name: 'clinic.contact', usages: ['analytics'], classes: ['query'] };
  const partners = [`${partner}/hospital`];
  const matching = { identifiers: ['person.email'], partners, hosts: ['alder'], neutralHost: false };
  const patch = [
    { op: 'add', path: '/spec/domains/-', value: domain },
    { op: 'add', path: '/spec/matching', value: matching },
  ];
  await enterprise.run(`kubectl -n $NAME patch vault hospital --type json -p '${JSON.stringify(patch)}'
kubectl symphony vault import hospital -n $NAME -f contacts.csv --table clinic.contact --subject id \\
  --grant analytics,matching --basis "Made up"`);
};
