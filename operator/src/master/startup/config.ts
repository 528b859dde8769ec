/** Reads a master's settings from the environment variables that the chart sets. */
import * as z from 'zod';
import { MaxGasPrice } from '@scs/proto/aptos';
import { S3Location } from '@scs/protocol/resources';
import { HOST_PORT, LISTEN } from '@scs/runtime';

export const HEALTH_LISTEN = '0.0.0.0:8080';

const list = z.string().transform((text) => text.split(','));
const namespace = z.string().regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/);
const listen = z.string().regex(LISTEN);
/** The seats whose masters run in this cluster. */
export const LocalSeats = list.pipe(z.array(z.enum(['0', '1', '2']).transform(Number))).default([0, 1, 2]);
const Environment = z.object({
  SCS_MASTER_INDEX: z.coerce.number().int().min(0).max(2),
  SCS_SEATS: LocalSeats,
  SCS_GENESIS: z.string().min(1),
  SCS_KEYS: z.string().min(1),
  SCS_TLS: z.string().min(1),
  SCS_DATA: z.string().min(1),
  SCS_PEERS: list.pipe(z.array(z.string().regex(HOST_PORT)).length(3)),
  /** One chain node, or two that must agree. A group without a chain needs none. */
  SCS_CHAIN_URL: list.pipe(z.array(z.url()).min(1).max(2)).default([]),
  SCS_CHAIN_API_KEY: z.string().optional(),
  SCS_MAX_GAS_PRICE: MaxGasPrice,
  SCS_NAMESPACES: list.transform((names) => names.filter(Boolean)).pipe(z.array(namespace).max(200)),
  SCS_NAMESPACE: z.string().min(1).max(63),
  /** The address of the Move module `order`. The default is the contracts' address. */
  SCS_REGISTER: z
    .string()
    .regex(/^0x[0-9a-f]{64}$/)
    .optional(),
  /** The minimum number of blocks in the live log. Older ones are archived. */
  SCS_LIVE_BLOCKS: z.coerce.number().int().min(1_024).max(1_000_000).default(8_192),
  /** The bucket of the archive, as JSON. Its access keys are files in `SCS_KEYS`. */
  SCS_ARCHIVE: z
    .string()
    .transform((text, context): unknown => {
      try {
        return JSON.parse(text);
      } catch {
        context.addIssue('expected JSON with bucket, region, prefix and endpoint');
        return z.NEVER;
      }
    })
    .pipe(S3Location)
    .optional(),
  /** Whether the master first applies the blocks of its backup in that bucket. */
  SCS_RESTORE: z.stringbool().default(false),
  SCS_PEERS_LISTEN: listen.default('0.0.0.0:7443'),
  SCS_LISTEN: listen.default('0.0.0.0:7444'),
  SCS_HEALTH_LISTEN: listen.default(HEALTH_LISTEN),
  SCS_LOG_LEVEL: z.enum(['trace', 'debug', 'info', 'warn', 'error', 'silent']).default('info'),
});
export type MasterConfig = z.infer<typeof Environment>;

/** Throws an Error that names each wrong variable. */
export const readConfig = (environment: Readonly<Record<string, string | undefined>>): MasterConfig => {
  const parsed = Environment.safeParse(environment);
  if (!parsed.success) throw new Error(`the environment is not valid:\n${z.prettifyError(parsed.error)}`);
  return parsed.data;
};
