/**
 * The Vault `patients` of the data owner's pages, without a cluster. The plugin, the Vault's
 * commands, its store and the enclaves' programs are real. The masters, kubectl and the API server
 * are fakes.
 */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Catalogue } from '@scs/protocol/catalogue';
import { encodeGenesis, periodLimits, type Genesis } from '@scs/protocol/governance';
import { VaultSpec } from '@scs/protocol/resources';
import { decodeSignedPlan } from '@scs/protocol/sql';
import { aChainlessGenesis, aPilot } from '@scs/protocol/testing/pilot.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask, type AdmitCommand } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { WorldGroup } from '@scs/proto/testing/group.ts';
import { certify } from '@scs/proto/testing/parties.ts';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { symphony, type CliRun, type RunOptions } from '@scs/cli/testing/cli.ts';
import { loadPostgres } from '@scs/client/postgres';
import { plannedForApproval } from '@scs/client/sql';
import { startEnclave } from '@scs/enclave-sidecar/testing/enclave.ts';
import { realExecutor } from '@scs/executor/testing/real-executor.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '@scs/vault/internal/activation/commands.ts';
import { socketPath, startAdmin, type AdminServices } from '@scs/vault/internal/admin/socket.ts';
import { Catalogues } from '@scs/vault/internal/masters/catalogues.ts';
import { vaultReading } from '@scs/vault/internal/masters/certified.ts';
import { Approvals } from '@scs/vault/internal/permissions/approvals.ts';
import { HeldTasks } from '@scs/vault/internal/permissions/held-tasks.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { tablesReport } from '@scs/vault/internal/tasks/supply.ts';
import { UseLog } from '@scs/vault/internal/uses/use-log.ts';
import { ENTERPRISE, ROASTERY } from '@scs/vault/testing/a-group.ts';
import { aLoader } from '@scs/vault/testing/a-loading-vault.ts';
import { serveVault } from '@scs/vault/testing/a-server.ts';
import { aStore } from '@scs/vault/testing/store-for-test.ts';
import { bundleVault } from './vault-program.ts';

const VAULT = 'alder/patients';
const TABLE = 'study.patient';
const DOMAINS: VaultSpec['domains'] = [{ name: TABLE, usages: ['analytics'], classes: ['query'] }];
const JSON_TYPE = { 'content-type': 'application/json' };
const HOUR_MS = 3_600_000;

const aPilotFor = (catalogue: Catalogue): Genesis => {
  const { policy } = aPilot();
  const yearlyLimit = { epsilon: 5_000_000n, schedule: 'atOnce', shares: { analytics: 10_000 } } as const;
  const privacy = { ...policy.privacy, yearlyLimit, subjectLimitMicroRho: periodLimits(yearlyLimit, 6) };
  return aChainlessGenesis({ catalogue, time: Date.now(), policy: { ...policy, privacy } });
};

/** Writes a kubeconfig for an API server with only empty Domains, so the plugin goes by the genesis. */
const writeKubeconfig = async (file: string): Promise<void> => {
  const server = createServer(({ url }, response) =>
    response.writeHead(url?.includes('/domains/') ? 200 : 404, JSON_TYPE).end('{}'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const config = {
    clusters: [{ name: 'empty', cluster: { server: `http://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'owner', user: {} }],
    contexts: [{ name: 'empty', context: { cluster: 'empty', user: 'owner' } }],
    'current-context': 'empty',
  };
  await writeFile(file, JSON.stringify(config));
};

/** Stands in for `kubectl exec`, and runs the Vault's own command on this machine. */
const kubectlScript = (program: string, data: string): string => `#!/bin/sh
while [ "$1" != /app/main.mjs ]; do shift; done
shift
export NODE_COMPILE_CACHE="\${NODE_COMPILE_CACHE:-${data}.compiled}"
SCS_DATA='${data}' '${process.execPath}' '${program}' "$@" && exit
echo 'command terminated with exit code 1' >&2
exit 1
`;

export interface OwnersVault {
  readonly store: VaultStore;
  readonly manifest: VaultSpec;
  readonly approvals: Approvals;
  /** Starts `vault console` for the rest of the test, and returns its link. */
  readonly startConsole: () => Promise<string>;
  /** Runs the plugin as the data owner. */
  readonly asOwner: (args: readonly string[]) => Promise<CliRun>;
  /** Like `asOwner`, and then runs the Task that the command has approved. */
  readonly plugin: (args: readonly string[]) => Promise<CliRun>;
  /** Changes these fields of the manifest's `spec`. */
  readonly apply: (spec: object) => void;
  /** Submits a Task of `roastery`. It runs once the Vault allows it. */
  readonly ask: (name: string, sql: string) => Promise<void>;
}

/** `exports` is the folder that stands for the import volume. */
export const anOwnersVault = async (catalogue: Catalogue, exports: string): Promise<OwnersVault> => {
  const { store, folder } = await aStore({
    vault: VAULT,
    enterprise: ENTERPRISE,
    catalogue,
    domains: [TABLE],
    importFolder: exports,
  });
  const parties = await certify(aPilotFor(catalogue));
  const { genesis } = parties;
  const world = new World(genesis);
  const { publicKey, noiseKeyCommitment } = store.keys;
  const rules = [{ actor: ROASTERY, sealed: '' }];
  world.block(registerCommand(world, anOffer(VAULT, { publicKey, noiseKeyCommitment, domains: DOMAINS, rules })));
  const masters = new WorldMasters(world, vaultReading(VAULT));
  const group = await new WorldGroup(parties, masters).serve();
  onTestFinished(() => group[Symbol.asyncDispose]());

  const manifest = VaultSpec.parse({ enterprise: ENTERPRISE, domains: DOMAINS, actors: [ROASTERY], sizeBand: 1 });
  const approvals = await Approvals.open(store, manifest, Date.now);
  const catalogues = new Catalogues(genesis, masters, store.learn.bind(store));
  const context = { store, masters, genesis, genesisDigest: world.genesisDigest, manifest, approvals, catalogues, log };
  const uses = new UseLog(context);
  const held = new HeldTasks(context);
  const vault = group.use(await serveVault(group, context, { drainMs: 0 }));
  const sources = aLoader(store, exports, () => manifest.sources ?? []);
  const activation = activationCommands({ store, manifest, keyFolder: undefined, log, now: Date.now });
  const tables = () => tablesReport({ store, manifest });
  const services: Partial<AdminServices> = { store, catalogues, approvals, uses, sources, activation, tables };
  const data = join(folder, 'data');
  const admin = await startAdmin(services as AdminServices, socketPath(data), log);
  onTestFinished(() => admin.close());

  const at = (name: string): string => join(folder, name);
  await writeFile(at('kubectl'), kubectlScript(await bundleVault(at('pod')), data), { mode: 0o755 });
  await writeFile(at('genesis.bin'), encodeGenesis(genesis));
  await writeKubeconfig(at('kubeconfig'));

  let waiting: AdmitCommand | undefined;
  const runApproved = async (command: AdmitCommand): Promise<void> => {
    await held.review();
    const task = world.submit(command);
    await new TaskFollower({ ...context, uses }).reconcile(world.task(task));
    world.followUp();
    const enterprise = world.aggregator(task).name;
    await using aggregator = await startEnclave(group, { task, role: 'aggregator', enterprise });
    await using slice = await startEnclave(group, { task, role: 'slice', vault, executor: realExecutor() });
    await Promise.race([group.until(() => world.task(task).state !== 'dispatched'), slice.failed, aggregator.failed]);
    await uses.note(world.task(task));
  };

  const asOwner = (args: readonly string[], options: RunOptions = {}): Promise<CliRun> => {
    const environment = { PATH: folder, SCS_GENESIS: at('genesis.bin') };
    return symphony([...args, '--kubeconfig', at('kubeconfig')], { environment, now: new Date(), ...options });
  };

  return {
    store,
    manifest,
    approvals,
    asOwner,
    startConsole: () =>
      new Promise((onOut, reject) => {
        const stop = new AbortController();
        const ended = asOwner(['vault', 'console', 'patients', '-n', 'alder', '--no-open'], {
          signal: stop.signal,
          onOut,
        }).then(({ err }) => reject(new Error(err)), reject);
        onTestFinished(() => {
          stop.abort();
          return ended;
        });
      }),
    plugin: async (args) => {
      const run = await asOwner(args);
      if (waiting && approvals.waiting === 0) {
        await runApproved(waiting);
        waiting = undefined;
      }
      return run;
    },
    apply: (spec) => {
      const resolved = JSON.parse(JSON.stringify(spec).replaceAll('"roastery"', `"${ROASTERY}"`)) as object;
      Object.assign(manifest, VaultSpec.parse({ ...manifest, ...resolved }));
    },
    ask: async (name, sql) => {
      const { sqlPlan } = plannedForApproval({ text: sql, name }, {}, catalogue, await loadPostgres())!;
      const task = aTask().named(name).sql(decodeSignedPlan(sqlPlan)).with({ sql }).usage('analytics');
      const expiry = new Date(Date.now() + HOUR_MS).toISOString().replace(/\.\d+/, '');
      waiting = task.epsilon('0.05').quorum(1).expiring(expiry).signed(genesis);
      await held.follow(world.task(world.submit(waiting)));
    },
  };
};
