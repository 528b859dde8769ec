/** Reads and validates the Vault's environment and files before anything starts. */
import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import { AGENT_KEY_FILE, VaultSpec } from '@scs/protocol/resources';
import type { TlsFiles } from '@scs/proto';
import { HOST_PORT, LISTEN } from '@scs/runtime';
import { isKeySet } from './rights/authentication/tokens.ts';
import { pilotManifestProblem } from './permissions/pilot.ts';

const hostPort = z.string().regex(HOST_PORT, 'expected host:port');
const listen = z.string().regex(LISTEN, 'expected address:port');
const path = z.string().regex(/^\/[^\0]{0,400}$/, 'expected an absolute path');
const megabyte = 1024 ** 2;
const Environment = z.object({
  SCS_VAULT: z.string().regex(/^[a-z0-9-]{1,63}\/[a-z0-9.-]{1,63}$/, 'expected namespace/name'),
  SCS_MASTERS: z
    .string()
    .max(2048)
    .transform((text) => text.split(','))
    .pipe(z.array(hostPort).length(3, 'expected three addresses')),
  SCS_GENESIS: path.default('/etc/scs/genesis/genesis.bin'),
  SCS_TLS: path.default('/etc/scs/tls'),
  SCS_VAULT_SPEC: path.default('/etc/scs/vault/spec.json'),
  SCS_DATA: path.default('/var/lib/scs'),
  SCS_DATA_KEY: path.default('/etc/scs/data-key/key'),
  /** A memory-backed folder. */
  SCS_SCRATCH: path.default('/tmp'),
  SCS_IMPORT: path.optional(),
  /** The folder of the journal's copy, on a separate volume (B8). */
  SCS_JOURNAL: path.optional(),
  /** The copy's previous folder. Its entries move to the location that the manifest names. */
  SCS_FORMER_JOURNAL: path.optional(),
  /** The folders of the predecessor's journal and Secret. */
  SCS_PREDECESSOR_JOURNAL: path.optional(),
  SCS_PREDECESSOR_KEY: path.default('/etc/scs/predecessor-key'),
  /** The folder of the backups, on a separate volume. */
  SCS_BACKUP: path.optional(),
  /** The folder with the credentials for buckets and the KMS. */
  SCS_CLOUD: path.optional(),
  /** The folder with the key that signs activations (T1). */
  SCS_ACTIVATION: path.optional(),
  /** The folder with the shared key under which the group's Vaults mark receipts (K4). */
  SCS_RECEIPTS: path.optional(),
  /**
   * The certificate and page of the subject rights service, which runs if the manifest has `rights`
   * (C4).
   */
  SCS_RIGHTS_TLS: path.default('/etc/scs/rights-tls'),
  SCS_RIGHTS_CLIENT: path.default('/etc/scs/rights-client'),
  SCS_RIGHTS_PAGE: path.default('/app/rights'),
  SCS_RIGHTS_LISTEN: listen.default('0.0.0.0:8443'),
  SCS_SPONSOR: hostPort.optional(),
  /** The folder with the sponsor's certificate, without its key. */
  SCS_SPONSOR_TLS: path.default('/etc/scs/sponsor-tls'),
  /** The folder with the credentials of the sources' databases. */
  SCS_SOURCE_SECRETS: path.default('/etc/scs/sources'),
  /** DuckDB's other extensions lie beside this one. */
  SCS_HTTPFS: path.default('/app/httpfs.duckdb_extension'),
  SCS_LISTEN: listen.default('0.0.0.0:7445'),
  SCS_HEALTH_LISTEN: listen.default('0.0.0.0:8080'),
  SCS_MEMORY: z.coerce
    .number()
    .int()
    .min(128 * megabyte)
    .optional(),
  SCS_THREADS: z.coerce.number().int().min(1).max(256).optional(),
  /** The chart's `slices.mostPods`. */
  SCS_MOST_PODS: z.coerce.number().int().min(1).optional(),
  /** The enclave image of the release that the owner has installed, if the agent knows it. */
  SCS_INSTALLED_IMAGE: z.string().optional(),
  SCS_LOG_LEVEL: z.enum(['trace', 'debug', 'info', 'warn', 'error', 'fatal']).default('info'),
});
export type Environment = z.infer<typeof Environment>;

export interface VaultConfig {
  readonly environment: Environment;
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly manifest: VaultSpec;
  readonly tls: TlsFiles;
  readonly memoryLimitBytes: number;
  readonly threads: number;
}
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly code = 'ConfigurationInvalid';
}

/** Throws ConfigError that names each wrong variable. */
export const readEnvironment = (environment: Readonly<Record<string, string | undefined>>): Environment => {
  const parsed = Environment.safeParse(environment);
  if (parsed.success) return parsed.data;
  throw new ConfigError(parsed.error.issues.map(({ path: at, message }) => `${at.join('.')}: ${message}`).join('; '));
};

const read = <T>(variable: keyof Environment, file: string, parse: (bytes: Buffer) => T): T => {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch {
    throw new ConfigError(`${variable}: ${file} can't be read`);
  }
  try {
    return parse(bytes);
  } catch (error) {
    throw new ConfigError(
      `${variable}: ${file} is not valid${error instanceof z.ZodError ? `: ${z.prettifyError(error)}` : ''}`,
    );
  }
};

/**
 * DuckDB gets half of the container's memory. Node and the segments in scratch space need the
 * rest.
 */
const defaultMemory = ({ resources }: VaultSpec): number =>
  Math.max(
    256 * megabyte,
    Math.floor(Math.min(process.constrainedMemory() || Infinity, resources.memoryMiB * megabyte) / 2),
  );

/** The kubelet replaces the file when the manifest changes. Throws ConfigError. */
export const readManifest = ({ SCS_VAULT_SPEC: file }: Environment): VaultSpec =>
  read('SCS_VAULT_SPEC', file, (bytes) => VaultSpec.parse(JSON.parse(bytes.toString('utf8'))));

/** Returns undefined unless an agent declares this Vault's manifest. Throws ConfigError. */
export const readAgentKey = ({ SCS_VAULT_SPEC }: Environment): string | undefined => {
  const file = join(dirname(SCS_VAULT_SPEC), AGENT_KEY_FILE);
  return existsSync(file) ? read('SCS_VAULT_SPEC', file, String) : undefined;
};

/** Throws ConfigError. */
export const readConfig = (environment: Environment): VaultConfig => {
  const genesis = read('SCS_GENESIS', environment.SCS_GENESIS, (bytes) => decodeGenesisFile(Uint8Array.from(bytes)));
  const manifest = readManifest(environment);
  const problem = pilotManifestProblem(genesis, manifest);
  if (problem) throw new ConfigError(problem);
  const jwks = manifest.rights?.oidc?.jwks;
  if (jwks !== undefined && !isKeySet(jwks)) throw new ConfigError('SCS_VAULT_SPEC: rights.oidc.jwks is no JWK set');
  return {
    environment,
    genesis,
    genesisDigest: genesisDigest(genesis),
    manifest,
    tls: {
      certificatePem: read('SCS_TLS', join(environment.SCS_TLS, 'tls.crt'), String),
      keyPem: read('SCS_TLS', join(environment.SCS_TLS, 'tls.key'), String),
    },
    memoryLimitBytes: environment.SCS_MEMORY ?? defaultMemory(manifest),
    threads: environment.SCS_THREADS ?? availableParallelism(),
  };
};
