/** The sponsor's settings, which its chart passes in the environment. */
import * as z from 'zod';
import { parseSym } from '@scs/protocol/core';
import { SPONSOR_PORT } from '@scs/protocol/economy';

/** SYM and APT both have eight decimals. */
const amount = z
  .string()
  .regex(/^\d{1,7}([.]\d{1,8})?$/, 'an amount, such as 0.5')
  .transform(parseSym);
const port = z.coerce.number().int().min(0).max(65_535);
const Environment = z.object({
  SCS_GENESIS: z.string(),
  SCS_KEYS: z.string(),
  SCS_TLS: z.string(),
  /** The folder with the Vaults' certificate. Without it, that is the sponsor's own. */
  SCS_VAULTS_TLS: z.string().optional(),
  SCS_DATA: z.string(),
  SCS_CHAIN_URL: z.url(),
  SCS_MINIMUM_SYM: amount,
  SCS_APT_PER_DAY: amount,
  SCS_TRANSACTIONS_PER_YEAR: z.coerce.number().int().min(1),
  SCS_PORT: port.default(SPONSOR_PORT),
  SCS_HEALTH_PORT: port.default(8080),
});

/** Throws an Error that names each wrong variable. */
export const readEnvironment = (environment: NodeJS.ProcessEnv): z.infer<typeof Environment> => {
  const { data, error } = Environment.safeParse(environment);
  if (!data) throw new Error(`the environment is not valid:\n${z.prettifyError(error)}`);
  return data;
};
