/** Reads an enclave's environment and files. Everything is validated before anything starts. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseJsonAs, unlessMalformed } from '@scs/protocol/core';
import * as z from 'zod';
import { SimulatedChip } from '@scs/protocol/attestation';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import type { TlsFiles } from '@scs/proto';
import { HOST_PORT, LISTEN } from '@scs/runtime';
import { hardwareTee, simulatedMeasurement, simulatedTee, type Tee } from './attestation/tee.ts';
import { EnclaveFault } from './fault.ts';

const hostPort = z.string().regex(HOST_PORT);
const path = z.string().regex(/^\/[^\0]{0,400}$/);
/**
 * Whether the enclave reads from a Vault. A review whose subject is an enterprise's address replays
 * a joiner, and so reads from none.
 */
export const hasVault = (environment: { readonly SCS_ROLE: string; readonly SCS_SUBJECT: string }): boolean =>
  environment.SCS_ROLE === 'review' ? environment.SCS_SUBJECT.includes('/') : environment.SCS_ROLE !== 'aggregator';
const Environment = z
  .object({
    SCS_ROLE: z.enum(['slice', 'aggregator', 'review', 'helper']),
    SCS_TASK: z
      .string()
      .regex(/^[0-9a-f-]{1,64}$/)
      .optional(),
    /** In a warm pod, the address at which the enterprise's agent assigns the next task. */
    SCS_WARM_LISTEN: z.string().regex(LISTEN).optional(),
    /** Set if a warm pod starts a process for each task. */
    SCS_FRESH_PROCESSES: z.literal('true').optional(),
    /** Set in a reader slice, which fetches its tasks from its Vault. */
    SCS_PARSE: z.literal('true').optional(),
    /** Whom the enclave works for: a Vault as `namespace/name`, or an enterprise as its address. */
    SCS_SUBJECT: z.string().regex(/^([a-z0-9-]{1,63}\/[a-z0-9.-]{1,63}|0x[0-9a-f]{64})$/),
    SCS_MASTERS: z
      .string()
      .max(2048)
      .transform((text) => text.split(','))
      .pipe(z.array(hostPort).length(3)),
    SCS_VAULT_ADDRESS: hostPort.optional(),
    /** The addresses of the buckets from which a joiner may read rows, separated by commas. */
    SCS_JOIN_BUCKETS: z
      .string()
      .default('')
      .transform((text) => text.split(',').filter(Boolean))
      .pipe(z.array(z.url({ protocol: /^https?$/ }))),
    SCS_GENESIS: path.default('/etc/scs/genesis/genesis.bin'),
    SCS_TLS: path.default('/etc/scs/tls'),
    SCS_CHIP: path.default('/etc/scs/chip/chip.json'),
    SCS_COLLATERAL: path.default('/etc/scs/collateral'),
    SCS_TEE: z.enum(['sev-snp', 'tdx']).optional(),
    SCS_SCRATCH: path.default('/scratch'),
    SCS_SOCKET: path.default('/scratch/enclave.sock'),
    SCS_EXECUTOR_MEMORY: z.coerce
      .number()
      .int()
      .min(16 * 1024 ** 2)
      .max(64 * 1024 ** 3)
      .default(512 * 1024 ** 2),
    SCS_HEALTH_LISTEN: z.string().regex(LISTEN).default('0.0.0.0:8080'),
    SCS_LOG_LEVEL: z.enum(['trace', 'debug', 'info', 'warn', 'error', 'fatal']).default('info'),
  })
  .refine(
    (e) => [e.SCS_TASK, e.SCS_WARM_LISTEN, e.SCS_PARSE].filter(Boolean).length === 1,
    'SCS_TASK, or SCS_WARM_LISTEN for a warm pod, is needed',
  )
  .refine((e) => !hasVault(e) || e.SCS_VAULT_ADDRESS !== undefined, 'a slice needs SCS_VAULT_ADDRESS')
  .refine(
    (e) => hasVault(e) === e.SCS_SUBJECT.includes('/'),
    'SCS_SUBJECT is a Vault for a slice, an address for an aggregator',
  );
export type Environment = z.infer<typeof Environment>;

/** The pod of `group attest check` may start before there is a group, so it needs less. */
const { SCS_VAULT_ADDRESS, SCS_GENESIS, SCS_TLS, SCS_COLLATERAL, SCS_HEALTH_LISTEN } = Environment.shape;
const CheckEnvironment = z.object({ SCS_VAULT_ADDRESS, SCS_GENESIS, SCS_TLS, SCS_COLLATERAL, SCS_HEALTH_LISTEN });
export type CheckEnvironment = z.infer<typeof CheckEnvironment>;

/** Returns a reader that throws EnclaveFault ConfigurationInvalid, naming the variables. */
const readerOf =
  <T>(schema: z.ZodType<T>) =>
  (environment: Readonly<Record<string, string | undefined>>): T => {
    const parsed = schema.safeParse(environment);
    if (parsed.success) return parsed.data;
    const problems = parsed.error.issues.map(({ path: at, message }) => `${at.join('.')} ${message}`.trim()).join('; ');
    throw new EnclaveFault('ConfigurationInvalid', problems.slice(0, 900));
  };
export const readEnvironment = readerOf(Environment);
export const readCheckEnvironment = readerOf(CheckEnvironment);

const read = (file: string): Buffer => {
  try {
    return readFileSync(file);
  } catch {
    throw new EnclaveFault('ConfigurationInvalid', `${file} can't be read.`);
  }
};
export const readGenesis = (file: string): { readonly genesis: Genesis; readonly digest: string } => {
  const bytes = read(file);
  const genesis = unlessMalformed(() => decodeGenesisFile(bytes));
  if (!genesis) throw new EnclaveFault('ConfigurationInvalid', `${file} is no genesis.`);
  return { genesis, digest: genesisDigest(genesis) };
};
export const readTls = (folder: string): TlsFiles => ({
  certificatePem: read(join(folder, 'tls.crt')).toString(),
  keyPem: read(join(folder, 'tls.key')).toString(),
});

const readChip = (file: string): SimulatedChip => {
  const chip = parseJsonAs(SimulatedChip, read(file).toString());
  if (!chip) throw new EnclaveFault('ConfigurationInvalid', `${file} is no chip.json.`);
  return chip;
};

/** The genesis selects the kind of TEE (A4). `program` is the path of this sidecar's own file. */
export const chooseTee = (
  genesis: Genesis,
  environment: Pick<Environment, 'SCS_CHIP' | 'SCS_TEE' | 'SCS_COLLATERAL'>,
  program: string,
): Tee =>
  genesis.enclave.kind === 'simulated'
    ? simulatedTee(genesis, readChip(environment.SCS_CHIP), simulatedMeasurement(read(program)))
    : hardwareTee({ kind: environment.SCS_TEE, collateral: environment.SCS_COLLATERAL });
