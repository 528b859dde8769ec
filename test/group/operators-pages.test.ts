/**
 * The operator's pages show what the plugin prints for the pilot of docs/operate/install.md. The
 * plugin and the group's files are real. A fake API server stands for the cluster.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { loadGenesis } from '@scs/client/cluster';
import { readSeed } from '@scs/client/core';
import { testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { decideMessage, encodeCanonical, sign } from '@scs/protocol/core';
import { genesisDigest } from '@scs/protocol/governance';
import { symphony, type CliRun } from '../../cli/src/testing/cli.ts';
import { repository } from '../../tools/release/artefact.ts';
import { ManualPage } from './manual-page.ts';

const home = mkdtempSync(join(tmpdir(), 'scs-operator-'));
afterAll(() => rmSync(home, { recursive: true }));
const at = (path: string): string => join(home, path);

const LOCAL_FILE = /^(study|log|kubeconfig|recovery\.json|genesis-1\.bin)(\/|$)/;
/** Runs a command as if `home` were the working directory. */
const plugin = async (command: string): Promise<CliRun> => {
  const words = command.split(' ').map((word) => (LOCAL_FILE.test(word) ? at(word) : word));
  const run = await symphony(words, { environment: { HOME: home } });
  return { ...run, out: run.out.replaceAll(`${home}/`, '') };
};

/** In a page's block, `…` stands for a digest, or alone on a line for lines that are left out. */
const expectShown = (page: string, heading: string, words: string, { out }: CliRun): void => {
  const shown = new ManualPage(`docs/operate/${page}`).block(heading, words);
  const pattern = shown
    .replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)
    .replaceAll(/^…\n/gm, '(.*\n)+')
    .replaceAll('…', String.raw`\S+`);
  expect(`${out}\n`).toMatch(new RegExp(`^${pattern}$`));
};

let founding: CliRun;
beforeAll(async () => {
  const file = join(repository, 'examples/hospitals/group.yaml');
  founding = await plugin(
    `group new -f ${file} --out study --registry registry.example/scs --allow ${'ab'.repeat(48)}`,
  );
});

test('group new lists the permanent choices', () => expectShown('install.md', 'Found the group', 'No vote', founding));

const SEATS = [0, 1, 2];
const HEIGHT = 412;
const READY = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
const KILLED = {
  phase: 'Running',
  containerStatuses: [{ ready: false, lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }],
};
const aPod = (program: string, name: string, status: object = READY): object => ({
  metadata: { name, labels: { 'app.kubernetes.io/name': program } },
  spec: { nodeName: `node-of-${name}`, containers: [] },
  status,
});

const metricsOf = (seat: number, down: number | undefined): string =>
  [
    'scs_log_chainless 1',
    `scs_log_height ${HEIGHT}`,
    `scs_register_height ${HEIGHT}`,
    'scs_log_live_from 1',
    'scs_archive_bytes 0',
    `scs_log_primary ${Number(seat === 0)}`,
    'scs_agreement_turn 0',
    ...SEATS.filter((to) => to !== seat).map(
      (to) => `scs_master_link{from="${seat}",to="${to}",state="${to === down ? 'refused' : 'heard'}"} 1`,
    ),
  ].join('\n');

type Bodies = Readonly<Record<string, object>>;
const inCluster = async (command: string, bodies: Bodies, down?: number): Promise<CliRun> => {
  const genesis = { data: { 'genesis.bin': readFileSync(at('study/genesis.bin'), 'utf8') } };
  const all: Bodies = { apis: { groups: [] }, 'scs-genesis': genesis, ...bodies };
  await using server = await testApiServer((path): FakeApiResponse => {
    const [, seat] = /scs-master-(\d)-0:8080/.exec(path) ?? [];
    if (seat === undefined) return { body: all[basename(path)] ?? { items: [] } };
    return Number(seat) === down ? { status: 503, body: '' } : { body: metricsOf(Number(seat), down) };
  });
  writeFileSync(at('kubeconfig'), server.kubeconfig);
  return await plugin(`${command} --kubeconfig kubeconfig`);
};

const atOperator = (command: string, down?: number): Promise<CliRun> => {
  const pods = SEATS.map((seat) => aPod('scs-master', `scs-master-${seat}-0`, seat === down ? KILLED : READY));
  const rolloutStatus = down === undefined ? READY : { containerStatuses: [{ state: { running: {} } }] };
  const bodies = {
    serviceaccounts: { items: SEATS.map((seat) => ({ metadata: { name: `scs-master-${seat}` } })) },
    pods: { items: [...pods, aPod('scs-rollout', 'scs-rollout-7d9c5b6f4-x2x8q', rolloutStatus)] },
  };
  return inCluster(command, bodies, down);
};

test.each<[string, string, string, string, number | undefined]>([
  ['operations.md', 'Health check', 'doctor -n scs', 'genesis', undefined],
  ['operations.md', 'Status of the masters', 'masters', 'height', undefined],
  ['repair.md', 'A master is down', 'doctor -n scs', 'OOMKilled', 1],
])('%s shows under "%s" what %s prints', async (page, heading, command, words, down) =>
  expectShown(page, heading, words, await atOperator(command, down)),
);

const atOwner = (lastHeartbeatTime: string): Promise<CliRun> => {
  const message = 'The Vault is registered with the masters and serves tasks.';
  const ready = { type: 'Ready', status: 'True', reason: 'Registered', message, lastTransitionTime: lastHeartbeatTime };
  const conditions = [ready, { ...ready, type: 'Restorable', reason: 'BackedUp' }];
  const status = { state: 'Ready', lastHeartbeatTime, lastBackupTime: '2026-01-01T03:00:00Z', conditions };
  return inCluster('doctor -n alder', {
    serviceaccounts: { items: [{ metadata: { name: 'scs-agent' } }] },
    pods: { items: [aPod('scs-agent', 'scs-agent'), aPod('scs-vault', 'vault-hospital-0')] },
    vaults: { items: [{ metadata: { namespace: 'alder', name: 'hospital' }, status }] },
  });
};

test.each([
  ['backups.md', 'Backup of a Vault', 'The last backup', '2026-01-01T11:59:30Z'],
  ['repair.md', 'A Vault is down, or a site is offline', 'AgentStopped', '2026-01-01T11:40:00Z'],
])('%s shows under "%s" what doctor says of a Vault', async (page, heading, words, heartbeat) =>
  expectShown(page, heading, words, await atOwner(heartbeat)),
);

/** Writes the last line of a master's log, of which a claim reads only the certificate. */
const writeLog = async (): Promise<void> => {
  const genesis = genesisDigest(await loadGenesis(at('study/genesis.bin')));
  const head = { genesis, generation: 0n, height: BigInt(HEIGHT), stateRoot: 'ab'.repeat(32), block: 'cd'.repeat(32) };
  const votes = [0, 1].map(async (master) => ({
    master,
    signature: sign(await readSeed(at(`study/keys/master-${master}`), 'durable.key'), decideMessage(head)),
  }));
  writeFileSync(at('log'), encodeCanonical({ certificate: { head, votes: await Promise.all(votes) } }));
};

test('the commands of recover-pilot.md recover the group', async () => {
  await writeLog();
  const printed = (words: string): string =>
    new RegExp(`kubectl symphony (masters ${words}.*)`).exec(
      new ManualPage('docs/operate/recover-pilot.md').block('Steps', `masters ${words} -`),
    )![1]!;
  expect((await plugin(printed('recover claim'))).code).toBe(0);

  const signing = printed('recover sign');
  expectShown('recover-pilot.md', 'Steps', 'nobody yet', await plugin(signing));
  for (const key of ['recovery-0', 'recovery-1'])
    expect((await plugin(`${signing.replace('recovery-0', key)} --yes`)).code).toBe(0);
  expectShown('recover-pilot.md', 'Steps', 'Start the new generation', await plugin(printed('recover finish')));
});
