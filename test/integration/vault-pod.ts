/** Runs the Vault alder/orders and its agent without a node. The test stands in for the kubelet. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { encodeGenesis } from '@scs/protocol/governance';
import { aConfig } from '@scs/operator/internal/agent/testing/a-config.ts';
import { vaultHealth } from '@scs/operator/internal/agent/vaults/vault-health.ts';
import type { VaultContext } from '@scs/operator/internal/agent/vaults/vault-reconciler.ts';
import { run } from '../../tools/scripts/host/run.ts';
import { freePorts } from '../../tools/cluster/ports.ts';
import { SEAWEED_KEYS } from '../../tools/cluster/seaweed.ts';
import { bundleVault } from '../group/vault-program.ts';
import type { InProcessGroup } from './masters/group.ts';

export const writeVolume = async (
  folder: string,
  files: Readonly<Record<string, string | Uint8Array>>,
): Promise<void> => {
  await mkdir(folder, { recursive: true });
  for (const [file, content] of Object.entries(files)) {
    await writeFile(join(folder, '..new'), content);
    await rename(join(folder, '..new'), join(folder, file));
  }
};

/** Starts the Vault's program with the files of its pod in `pod`. */
export const startVault = async (group: InProcessGroup, pod: string, extensions: string, more: object) => {
  const { certificatePem, keyPem } = group.tlsOf('alder');
  await writeVolume(pod, {
    'genesis.bin': encodeGenesis(group.genesis),
    'tls.crt': certificatePem,
    'tls.key': keyPem,
    key: 'ab'.repeat(32),
    'access-key-id': SEAWEED_KEYS.accessKeyId,
    'secret-access-key': SEAWEED_KEYS.secretAccessKey,
  });
  await mkdir(join(pod, 'data'), { recursive: true });
  const program = await bundleVault(await mkdtemp(join(pod, 'image-')));
  const [listen, health] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const env = {
    SCS_TLS: pod,
    SCS_CLOUD: pod,
    SCS_SCRATCH: pod,
    SCS_SOURCE_SECRETS: pod,
    SCS_DATA: join(pod, 'data'),
    SCS_LISTEN: listen,
    SCS_HEALTH_LISTEN: health,
    SCS_VAULT: 'alder/orders',
    SCS_MASTERS: [0, 1, 2].map((master) => group.environmentOf(master, '')['SCS_LISTEN']).join(','),
    SCS_GENESIS: join(pod, 'genesis.bin'),
    SCS_VAULT_SPEC: join(pod, 'spec.json'),
    SCS_DATA_KEY: join(pod, 'key'),
    SCS_HTTPFS: join(extensions, 'httpfs.duckdb_extension'),
    AWS_EC2_METADATA_DISABLED: 'true',
    ...more,
  };
  const child = spawn(process.execPath, [program], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const log = text(child.stdout);
  const ended = once(child, 'exit');
  return {
    program,
    listen: listen!,
    command: (...args: string[]) => run(process.execPath, [program, ...args], { env }),
    metrics: async () => (await fetch(`http://${health}/metrics`)).text(),
    stop: async (): Promise<string> => {
      child.kill('SIGTERM');
      expect(await ended).toEqual([0, null]);
      return log;
    },
  };
};

/** `listen` gives the Vault's address once it runs. */
export const agentOf = (group: InProcessGroup, listen: () => string | undefined): VaultContext => {
  const { admin: cluster, genesis, genesisDigest } = group;
  const alder = actorKey('alder');
  const masters = group.mastersFor('alder');
  onTestFinished(() => masters.close());
  const healthOf = vaultHealth(
    { genesis, address: alder.address, tls: group.tlsOf('alder') },
    { debug: () => undefined },
  );
  return {
    cluster,
    masters,
    genesisDigest,
    founders: genesis.actors,
    trustDigest: genesisDigest,
    sizeBands: 4,
    actorShareBasisPoints: 10_000,
    now: Date.now,
    config: aConfig(),
    events: { record: () => undefined },
    enterprise: alder,
    healthOf: async (_, declared, signal) => {
      const address = listen();
      return address === undefined ? undefined : healthOf(address, declared, signal);
    },
  };
};
