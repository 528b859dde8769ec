/** A group in this process, with all that the bundled plugin needs to reach it. */
import { writeFileSync } from 'node:fs';
import { delimiter } from 'node:path';
import { parseSym } from '@scs/protocol/core';
import { bandSubjects } from '@scs/protocol/rules';
import { aPolicy, enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '@scs/vault/internal/activation/commands.ts';
import { socketPath, startAdmin } from '@scs/vault/internal/admin/socket.ts';
import { KeyManager } from '@scs/vault/internal/keys/key-file.ts';
import { SecretSource } from '@scs/vault/internal/keys/secret-source.ts';
import { Maintenance } from '@scs/vault/internal/maintenance.ts';
import { Issuer, rightsManifest } from '@scs/vault/testing/a-rights.ts';
import { linkDuckDb } from '../../../cli/build.ts';
import { bundleVault } from '../../../test/group/vault-program.ts';
import { startSystem, type ConsoleSystem } from '../../../test/integration/console/system.ts';
import { until } from '../../../test/integration/masters/group.ts';

export const NAMESPACE = 'roastery';

/** The system needs a record to begin with. It has the files' columns, or one import would lack what another has. */
const FIRST_PURCHASE = `SELECT 'h0' AS subject, DATE '2017-03-01' AS "purchase.day", 'DELI' AS "purchase.department",
  'Private' AS "purchase.brand", 500 AS "purchase.cents", 1 AS "purchase.quantity"`;

export interface BenchGroup {
  readonly folder: string;
  readonly plugin: string;
  /** The whole environment of a user's program. */
  readonly env: NodeJS.ProcessEnv;
  readonly countTasks: () => Promise<number>;
}

/** Opens each Vault's admin socket. A script takes the place of `kubectl exec`, and runs the Vault's own command. */
const serveOwners = async (ending: AsyncDisposableStack, { at, contexts }: ConsoleSystem): Promise<void> => {
  const manifest = rightsManifest((await Issuer.make()).jwks);
  for (const [name, { store }] of contexts) {
    const data = at(`${name}/data`);
    const keeper = new KeyManager(data, { preferred: new SecretSource(at('key'), name), others: [] });
    const upkeep = new Maintenance({ store, log, now: Date.now, manifest: {}, keeper, place: undefined });
    const activation = activationCommands({ store, log, now: Date.now, manifest, keyFolder: undefined });
    const admin = await startAdmin({ store, upkeep, activation }, socketPath(data), log);
    ending.defer(() => admin.close());
  }
  const script = `#!/bin/sh
while [ "$1" != /app/main.mjs ]; do shift; done; shift
'${process.execPath}' '${await bundleVault(at('pod'))}' "$@" || { echo 'command terminated with exit code 1' >&2; exit 1; }`;
  writeFileSync(at('kubectl'), script, { mode: 0o755 });
};

/** Starts three masters and three Vaults, each with room for so many people. `ending` stops them. */
export const startGroup = async (ending: AsyncDisposableStack, people: number): Promise<BenchGroup> => {
  const sizeBand = [0, 1, 2, 3].find((band) => bandSubjects(aPolicy(), band) >= people)!;
  const system = await startSystem(ending, { sizeBand, purchases: FIRST_PURCHASE });
  const folder = system.at('.');
  system.group.chain.deposit(actorKey(NAMESPACE).address, parseSym('10000'));
  linkDuckDb(folder);
  await serveOwners(ending, system);
  await until('the Vaults are shown', async () => {
    const description = await system.command(['describe', 'purchase']);
    return enterprises.every((name) => description.includes(`${name}/shoppers`));
  });
  return {
    folder,
    plugin: system.at('kubectl-symphony'),
    env: {
      HOME: folder,
      PATH: [folder, process.env['PATH']].join(delimiter),
      KUBECONFIG: system.kubeconfig,
      SCS_GENESIS: system.at('genesis.bin'),
      SCS_KEYS: system.at(NAMESPACE),
    },
    countTasks: async () => (await system.tasks()).length,
  };
};
