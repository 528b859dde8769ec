/** Real masters and the plugin on both editions of the contracts, through a theft (G7, N9, P3). */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { contractFindings } from '@scs/cli/internal/doctor/contracts.ts';
import { printApproval } from '@scs/cli/internal/governance/approval.ts';
import { contractsOf } from '@scs/cli/internal/masters/contracts.ts';
import { parseMetrics } from '@scs/cli/internal/masters/metrics.ts';
import { summarizeGroup } from '@scs/cli/internal/masters/status-table.ts';
import { symphony, type CliRun } from '@scs/cli/testing/cli.ts';
import { accountOf, examineContracts, Ledger } from '@scs/client/cluster';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { readConfig } from '@scs/operator/internal/master/startup/config.ts';
import { orderingOnAptos } from '@scs/operator/internal/master/startup/ordering.ts';
import { encodeCanonical, formatSym, NEWEST_PROTOCOL, parseSym } from '@scs/protocol/core';
import { chainOf, encodeGenesis, signSeat } from '@scs/protocol/governance';
import { readGenesisFile } from '@scs/protocol/log';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { aGenesis, enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey, masterKey, testKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { startDevnet, type TestDevnet } from '../../../contracts/devnet/testing/devnet.ts';
import { contractGenesisOf, fundOnDevnet, type ContractGenesis } from '../../../contracts/initialize.ts';
import { publishScs } from '../../../contracts/publish.ts';
import { publishReleased } from '../../../contracts/testing/released-devnet.ts';
import { FakeEnterprise } from '../masters/enterprise.ts';
import { InProcessGroup, until } from '../masters/group.ts';
import { plunder } from './thief.ts';

type TaskObject = KubeObject & Pick<Task, 'spec' | 'status'>;
const SEATS = [0, 1, 2];
const DELAY_SECONDS = 4_000;
const LIMIT = { timeout: 600_000 };

let group: InProcessGroup;
let devnet: TestDevnet;
let folder: string;
let agents: FakeEnterprise[] = [];
const at = (name: string): string => join(folder, name);
const chainUrl = (): string => `${devnet.url}/v1`;

beforeEach(async () => {
  const chain = { ...chainOf(aGenesis()), escrowDelaySeconds: BigInt(DELAY_SECONDS) };
  [group, devnet] = await Promise.all([
    InProcessGroup.start('editions', 3_600_000, NEWEST_PROTOCOL, { chain }),
    startDevnet(),
  ]);
  folder = mkdtempSync(join(tmpdir(), 'scs-editions-'));
  writeFileSync(at('genesis.bin'), encodeGenesis(group.genesis));
  for (const name of ['0', '1']) {
    const { seed, publicKey, address } = testKey(`recovery ${name}`);
    await writeKeyFolder(at(name), {
      public: { kind: 'recovery', name, publicKey, address },
      secrets: { 'recovery.key': seed },
    });
  }
  await fundOnDevnet(devnet.aptos, group.genesis);
});
const stopAgents = (): Promise<unknown> => Promise.all(agents.splice(0).map((agent) => agent.stop()));
afterEach(async () => {
  await stopAgents();
  await group.stop();
  await devnet.stop();
  rmSync(folder, { recursive: true });
});

const publication = (change: Partial<ContractGenesis> = {}) => ({
  aptos: devnet.aptos,
  publisher: accountOf(testKey('publisher').seed),
  genesis: { ...contractGenesisOf(group.genesis), ...change },
});
const plugin = (...args: string[]): Promise<CliRun> =>
  symphony(args, {
    environment: {
      SCS_GENESIS: at('genesis.bin'),
      SCS_CHAIN_URL: chainUrl(),
      SCS_WALLET_KEY: actorKey('roastery').seed,
    },
  });
const done = async (...args: string[]): Promise<string> => {
  const { code, out, err } = await plugin(...args);
  expect(code, err).toBe(0);
  return out;
};

const startMasters = async (): Promise<void> => {
  for (const seat of SEATS) {
    const config = readConfig(group.environmentOf(seat, chainUrl()));
    await group.startMaster(seat, orderingOnAptos(group.genesis, config, testKey(`reward ${seat}`).seed));
  }
};
const startGroup = async (): Promise<void> => {
  await startMasters();
  agents = enterprises.map((name) => new FakeEnterprise(group, name));
  await Promise.all(agents.map((agent) => agent.register()));
  for (const agent of agents) agent.follow();
};
const metrics = () => Promise.all(group.registries.map(async (registry) => parseMetrics(await registry.metrics())));
const untilNote = (text: string): Promise<string> =>
  until(text, async () => summarizeGroup(await metrics()).notes.find((note) => note.includes(text)));

const submit = (name: string): Promise<TaskObject> => {
  const { spec } = aTask()
    .asking()
    .named(name)
    .expiring(new Date(group.clock.now() + 3_600_000).toISOString())
    .signed(group.genesis);
  const user = group.clusterAs(group.plane.user('roastery', ['system:masters']), 'kubectl');
  return until('the Task is created', () =>
    user.create<TaskObject>({ apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace: 'roastery' }, spec }),
  );
};
const statusOf = async (name: string): Promise<Task['status']> =>
  (await group.admin.get<TaskObject>({ kind: scpKind('Task'), namespace: 'roastery', name }))?.status;
/** The escrow must hold 100 SYM after the deposit. */
const settleATask = async (name: string, deposit = '100'): Promise<void> => {
  if (deposit !== '0') await done('account', 'deposit', deposit);
  await submit(name);
  const charged = await until(`${name} is settled`, async () => {
    const status = await statusOf(name);
    if (status?.state !== 'completed') throw new Error(JSON.stringify(status?.conditions));
    return parseSym(status.fee?.charged ?? '0');
  });
  expect(charged).toBeGreaterThan(0n);
  expect(JSON.parse(await done('account', '-o', 'json'))).toMatchObject({
    escrow: formatSym(parseSym('100') - charged),
  });
};

/** A claim reads only the certificate in a log's last line. */
const saveLog = (name: string): string[] => {
  writeFileSync(at(name), encodeCanonical({ certificate: group.masters[2]!.log.leaf('meta/')!.certificate }));
  return ['masters', 'recover', 'claim', '--log', at(name), '--out', at('claim.json')];
};
const openClaim = async (...more: string[]): Promise<void> => {
  for (const key of ['0', '1'])
    await done('masters', 'recover', 'sign', '-f', at('claim.json'), '--keys', at(key), '--yes');
  await done('masters', 'recover', 'open', '-f', at('claim.json'), ...more);
  const { pending } = JSON.parse(await done('masters', 'recover', 'status', '-o', 'json'));
  expect(await untilNote('RecoveryOpen: The')).toContain(pending.ripensAt);
  const owner = group.mastersFor('alder');
  expect(await owner.recoveryRipensAt!(AbortSignal.timeout(60_000))).toBe(Date.parse(pending.ripensAt) / 1000);
  owner.close();
};

test('the first edition shows an open recovery, and settles a Task, which ends it', LIMIT, async () => {
  await publishReleased(publication());
  await startGroup();
  await done('account', 'deposit', '100');
  await done(...saveLog('log'));
  await openClaim();
  expect(await plugin('account', 'deposit', '1')).toMatchObject({
    code: 1,
    err: expect.stringContaining('(RecoveryOpen)'),
  });
  await done('account', 'withdraw', '1', '--dry-run');
  await settleATask('first', '0');
  await until('the claim is void', async () => contractsOf(await metrics())?.recoveryRipensAt === undefined);
  expect(contractFindings(contractsOf(await metrics()))).toMatchObject([
    { mood: 'good' },
    { reason: 'ContractsOutdated' },
  ]);
});

test('the second edition settles a Task before a theft of two keys, and one after the recovery', LIMIT, async () => {
  await publishScs(publication());
  await startGroup();
  const staleClaim = saveLog('stale-log');
  await done(...staleClaim);
  for (const key of ['0', '1'])
    await done('masters', 'recover', 'sign', '-f', at('claim.json'), '--keys', at(key), '--yes');
  const claimed = group.masters[2]!.log.height();
  await done('account', 'deposit', '1');
  await until('the masters go on', () => group.masters[2]!.log.height() > claimed);
  for (const step of [
    staleClaim.with(-1, at('unused')),
    ['masters', 'recover', 'open', '-f', at('claim.json'), '--dry-run'],
  ])
    expect((await plugin(...step)).err).toMatch(/blocks \d+ to \d+ are decided and will be lost/);
  await settleATask('before', '99');
  const stolenAt = ['--stolen-at', new Date().toISOString()];
  await plunder(devnet, group.genesis, 2n);
  await untilNote('GenerationOver');
  const ledger = new Ledger(chainUrl(), group.genesis);
  const unchecked = expect.stringContaining('generation 1, which your genesis file does not know');
  expect((await plugin('account', 'deposit', '1', '--dry-run')).err).toEqual(unchecked);
  expect(contractFindings(await examineContracts(ledger, group.genesis))).toMatchObject([
    {},
    { mood: 'waiting', message: unchecked },
  ]);

  const replace = await Promise.all(
    [0, 1].map(async (master) => {
      const { seed, publicKey, address } = masterKey(3 + master);
      const terms = {
        generation: 1n,
        master,
        publicKey,
        tlsAuthority: await group.authorityOf(3 + master, master),
        rewardAddress: address,
      };
      writeFileSync(
        at(`seat-${master}`),
        printApproval({ type: 'master.replace', statement: signSeat(seed, group.genesisDigest, terms), approvals: [] }),
      );
      return `--replace=${master}=${at(`seat-${master}`)}`;
    }),
  );
  const claim = saveLog('log');
  expect((await plugin(...claim, ...replace)).err).toContain('add --stolen-at');
  expect((await plugin(...claim, ...stolenAt)).err).toContain('at least two');
  expect((await plugin(...staleClaim, ...replace, ...stolenAt)).err).toContain('would forget spent budgets');
  expect(await plugin(...claim, ...replace, ...stolenAt)).toMatchObject({ code: 0, err: '' });
  await openClaim(...stolenAt);
  await until('the honest master serves', () => group.masters[2]!.log.isReady() && group.masters[2]!.log.isCurrent());
  await submit('during');
  await until('the Task waits', async () =>
    (await statusOf('during'))?.conditions?.find(({ reason }) => reason === 'MastersReadOnly'),
  );
  expect((await statusOf('during'))?.state).toBeUndefined();

  await stopAgents();
  for (const seat of SEATS) await group.stopMaster(seat);
  devnet.chain.advanceTime(3 * DELAY_SECONDS);
  group.advance(3 * DELAY_SECONDS * 1000);
  await done('masters', 'recover', 'complete');
  await done('masters', 'recover', 'finish', '-f', at('claim.json'), '--out', at('genesis.bin'), '--one-node');
  const { links } = readGenesisFile(readFileSync(at('genesis.bin')));
  for (const seat of [0, 1]) await group.handOver(links, seat, 3 + seat);
  await startGroup();
  await settleATask('after');
  await until(
    'the false epoch is replaced',
    async () => (await ledger.view('governance::epoch', [1n]))[2] === `${NEWEST_PROTOCOL}`,
  );
});

test('nobody pays into contracts with another delay, but an owner can leave them', LIMIT, async () => {
  await publishReleased(publication({ escrowDelaySeconds: 1n }));
  await startMasters();
  expect(await untilNote('ContractsUnsafe: The')).toContain('delays');
  await until('the group is read-only', () => group.masters[0]!.log.isReadOnly());
  expect(group.masters[0]!.log.height()).toBe(0n);
  for (const payment of [
    ['account', 'deposit', '1'],
    ['account', 'stake', '1', '--role', 'producer'],
  ])
    expect(await plugin(...payment)).toMatchObject({ code: 1, err: expect.stringContaining('(ContractsUnsafe)') });
  await new Ledger(chainUrl(), group.genesis).call(actorKey('roastery').seed, {
    name: 'escrow::deposit',
    args: [parseSym('1')],
  });
  await done('account', 'withdraw', '1');
});
