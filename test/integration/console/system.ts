/**
 * The system behind a console: an API server, three masters, three Vaults with their enclaves, and
 * the bundled plugin.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { readCatalogue } from '@scs/cli/internal/genesis/catalogue-file.ts';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { TaskObject } from '@scs/operator/internal/master/task-objects.ts';
import { generateSealKey } from '@scs/proto';
import type { Catalogue } from '@scs/protocol/catalogue';
import { encodeGenesis, usages } from '@scs/protocol/governance';
import type { VaultOffer } from '@scs/protocol/log';
import { API_VERSION } from '@scs/protocol/resources';
import { computing } from '@scs/protocol/testing/compute.ts';
import { aGenesis, aPolicy, enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { assembled } from '@scs/protocol/testing/modules.ts';
import { asPilotPolicy } from '@scs/protocol/testing/pilot.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { aFolder, DOMAIN, openStore, parquetOf, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { writeCachedPlugin } from '../../../tools/demo/bundles.ts';
import { InProcessGroup, until } from '../masters/group.ts';
import { serveEnterprise, type ServingOptions, type VaultContext } from '../../group/enterprise.ts';

/** The simulated chain's clock stands still, so one reading of the escrows must last. */
const policy = {
  ...aPolicy(),
  windows: { ...aPolicy().windows, clockBoundMs: 500, graceMs: 180_000 },
  settlement: { maxTasks: 100, maxDelayMs: 1000, maxEscrowAgeMs: 3_000_000 },
};
/** As in the demo, the roastery lets its signer and the CronJob of examples/ present its Tasks. */
const presenters = ['roastery:weekly-report', 'signer:scs-signer'].map((name) => `system:serviceaccount:${name}`);
const actors = aGenesis().actors.map((actor) =>
  actor.name === 'roastery' ? { ...actor, kubernetesUsers: [...actor.kubernetesUsers, ...presenters] } : actor,
);
/** Cedar does not serve the usage personal, so a result for it lacks that Vault. */
const offerOf = (name: string): VaultOffer['domains'] => [
  {
    name: DOMAIN,
    usages: usages.filter((usage) => name !== 'cedar' || usage !== 'personal'),
    classes: ['query', 'compute', 'train'],
  },
];
const PERIOD = { first: '2017-02-01', last: '2017-03-31' };
/** Alder and cedar are in the north. Cedar always adds its whole noise. */
const statedBy = (name: string) => ({
  period: PERIOD,
  labels: ['kind=grocer', `region=${name === 'birch' ? 'south' : 'north'}`],
  ...(name !== 'cedar' && { sharedNoise: { minimumColluding: 1 } }),
});
/** 300 households. Two of three buy coffee, and these buy cheese where the others buy tea. */
const PURCHASES = `SELECT 'h' || h AS subject, DATE '2017-03-01' AS "purchase.day", '${PRODUCER}' AS producer,
  (CASE WHEN h % 3 > 0 THEN ['COFFEE', 'CHEESE', 'BREAD'] ELSE ['TEAS', 'SOFT DRINKS', 'BREAD'] END)[1 + n % 3] AS "purchase.commodity",
  CASE WHEN h < 120 THEN '25-34' ELSE '55-64' END AS "household.age", 600 + 4 * h AS "purchase.cents", 'maker' AS "purchase.coupon",
  NULL::VARCHAR AS "purchase.brand"
  FROM range(300) a(h), range(12) b(n)`;
const CONSENTS = `SELECT 'h' || h AS subject, usage, 'granted' AS state, TIMESTAMPTZ '2024-01-01T00:00:00Z' AS time
  FROM range(300) a(h), (VALUES ('analytics'), ('marketing'), ('training'), ('personal')) b(usage)`;
const fill = async (store: VaultStore, purchases: string): Promise<void> => {
  await importRecords(store, DOMAIN, { path: await parquetOf(store, purchases), format: 'parquet' }, () => undefined);
  await importConsents(
    store,
    { path: await parquetOf(store, CONSENTS), format: 'parquet' },
    Date.now(),
    () => undefined,
  );
};

const ONE_PEAK = `(module (memory (export "memory") 1) (global (export "output") i32 (i32.const 0))
  (global (export "parameters") i32 (i32.const 20000)) (global (export "input") i32 (i32.const 30000))
  (func (export "run") (param i32) (i32.store (i32.const 4000) (i32.const 1))))`;
/** Its result has 4,096 numbers. */
export const aWideTask = (): TaskBuilder =>
  computing({
    program: { code: assembled(ONE_PEAK), inputs: ['product_group'], fuel: 100_000, mostRecords: 1 },
    output: { vector: { length: 4096, bound: 4 } },
  });

const writeKeys = async (group: InProcessGroup, at: (name: string) => string): Promise<void> => {
  const result = await generateSealKey();
  await submitterFolder(at('roastery'), 'roastery', { publicKey: result.publicKey, seed: result.privateKey });
  const { publicKey, address } = actorKey('alder');
  const { certificatePem, keyPem } = group.tlsOf('alder');
  await writeKeyFolder(at('alder'), {
    public: { kind: 'enterprise', name: 'alder', publicKey, address },
    secrets: { 'tls.key': keyPem },
    certificatePem,
  });
  await writeFile(at('genesis.bin'), encodeGenesis(group.genesis));
};

export interface SystemOptions extends ServingOptions {
  /** DuckDB's query for the records of each Vault. */
  readonly purchases?: string;
  /** A person's limit for the usage training, over all Vaults. */
  readonly trainingMicroRho?: bigint;
  readonly challengeMs?: number;
  readonly epochMs?: number;
  readonly isPilot?: boolean;
  /** Only for a pilot. */
  readonly chain?: 'none';
  /** False can save half a CPU minute, if the test runs the plugin only through `command`. */
  readonly bundlesPlugin?: boolean;
  readonly extend?: (demo: Catalogue) => Catalogue;
}

/** `ending` stops all of it. */
export const startSystem = async (
  ending: AsyncDisposableStack,
  {
    purchases = PURCHASES,
    extend = (demo) => demo,
    trainingMicroRho,
    challengeMs = 10_000,
    epochMs = policy.epoch.lengthMs,
    isPilot,
    chain,
    bundlesPlugin = true,
    ...serving
  }: SystemOptions = {},
) => {
  const { folder, remove } = await aFolder();
  ending.defer(remove);
  const at = (name: string): string => join(folder, name);
  const demo = await readFile(join(import.meta.dirname, '../../../examples/demo/catalogue.yaml'), 'utf8');
  const catalogue = extend(readCatalogue(demo, 'demo', 'Invalid'));
  const limits = policy.privacy.subjectLimitMicroRho;
  const privacy = {
    ...policy.privacy,
    subjectLimitMicroRho: { ...limits, training: trainingMicroRho ?? limits.training },
  };
  const windows = { ...policy.windows, challengeMs };
  const plugin = at('kubectl-symphony');
  const [group] = await Promise.all([
    InProcessGroup.start('console', undefined, undefined, {
      actors,
      catalogue,
      chain,
      policy: { ...policy, privacy, windows, epoch: { lengthMs: epochMs } },
      ...(isPilot && { profile: 'pilot', policy: asPilotPolicy({ ...policy, windows }) }),
    }),
    bundlesPlugin ? writeCachedPlugin(plugin) : undefined,
  ]);
  ending.defer(() => group.stop());
  await Promise.all([...[0, 1, 2].map((i) => group.startMaster(i)), writeKeys(group, at)]);
  const vaults = ending.use(new AsyncDisposableStack());
  const stores: VaultStore[] = [];
  const contexts = new Map<string, VaultContext>();
  const stops = new Map<string, () => Promise<void>>();
  const serve = async (name: string, store: VaultStore): Promise<void> => {
    const onContext = (context: VaultContext) => contexts.set(name, context);
    const options = { ...statedBy(name), onContext, ...serving };
    stops.set(name, await serveEnterprise(group, store, offerOf(name), console.error, options));
  };
  for (const name of enterprises) {
    const store = vaults.adopt(
      await openStore(at(name), { vault: `${name}/shoppers`, catalogue, attributes: serving.attributes ?? [] }),
      (open) => open.close(),
    );
    stores.push(store);
    await fill(store, purchases);
    await serve(name, store);
    vaults.defer(() => stops.get(name)!());
  }
  const kubeconfig = group.plane.user('roastery', ['system:masters']);
  const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('roastery') };

  const command = async (args: readonly string[], input = ''): Promise<string> => {
    const { code, out, err } = await symphony([...args, '-n', 'roastery', '--kubeconfig', kubeconfig], {
      environment,
      input,
      now: new Date(group.clock.now()),
    });
    if (code !== 0) throw new Error(err);
    return out;
  };
  return {
    group,
    stores,
    contexts,
    at,
    kubeconfig,
    command,
    /** Resolves when the Task shows that it is completed. */
    settled: (name: string) =>
      group.untilSettled(`${name} is completed`, async () => {
        const task = await group.admin.get<TaskObject>({ kind: scpKind('Task'), namespace: 'roastery', name });
        return task?.status?.state === 'completed';
      }),
    /** This enterprise's Vault is away during the work. */
    withoutVault: async (name: string, work: () => Promise<void>): Promise<void> => {
      await stops.get(name)!();
      try {
        await work();
      } finally {
        await serve(name, contexts.get(name)!.store);
      }
    },
    stopVaults: () => vaults.disposeAsync(),
    tasks: async () => (await group.admin.list<TaskObject>(scpKind('Task'), { namespace: 'roastery' })).items,
    submit: async (name: string, task: TaskBuilder): Promise<void> => {
      const { resultKey: _, ...spec } = task.spec();
      const manifest = JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec });
      await until('the task is created', () => command(['submit', '-f', '-'], manifest), 30_000);
    },
    /** As the roastery by default. `args` may begin with `vault console` or `try --console`. */
    startConsole: async (...args: string[]) => {
      const words = args[0] === 'vault' || args[0] === 'try' ? args.splice(0, 2) : ['console'];
      const child = spawn(process.execPath, [plugin, ...words, '--no-open', '--kubeconfig', kubeconfig, ...args], {
        env: { ...environment, PATH: folder },
        cwd: folder,
      });
      let said = '';
      child.stderr.on('data', (chunk: Buffer) => (said += chunk.toString()));
      const ended = once(child, 'close');
      const stop = async (): Promise<void> => {
        child.kill();
        await ended;
      };
      ending.defer(stop);
      for await (const link of createInterface(child.stdout)) return { link, stop };
      throw new Error(`the console did not start: ${said}`);
    },
  };
};
export type ConsoleSystem = Awaited<ReturnType<typeof startSystem>>;
