/** The entry point of the gas sponsor (docs/operate/sponsor.md). Its chart sets the environment. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import * as z from 'zod';
import { Ledger } from '@scs/client/cluster';
import { readSeed } from '@scs/client/core';
import { parseSym } from '@scs/protocol/core';
import { SPONSOR_PORT } from '@scs/protocol/economy';
import { decodeGenesisFile } from '@scs/protocol/log';
import { errorFields, serveHealth } from '@scs/runtime';
import { Quotas } from './quotas.ts';
import { serveSponsor } from './server.ts';
import { Sponsor } from './sponsor.ts';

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
  SCS_DATA: z.string(),
  SCS_CHAIN_URL: z.url(),
  SCS_MINIMUM_SYM: amount,
  SCS_APT_PER_DAY: amount,
  SCS_TRANSACTIONS_PER_YEAR: z.coerce.number().int().min(1),
  SCS_PORT: port.default(SPONSOR_PORT),
  SCS_HEALTH_PORT: port.default(8080),
});

const logger = pino({ name: 'sponsor' });

const run = async (): Promise<void> => {
  const { data: env, error } = Environment.safeParse(process.env);
  if (!env) throw new Error(`the environment is not valid:\n${z.prettifyError(error)}`);
  const genesis = decodeGenesisFile(Uint8Array.from(readFileSync(env.SCS_GENESIS)));
  const ledger = new Ledger(env.SCS_CHAIN_URL, genesis, { variable: (name) => process.env[name] });
  const limits = { transactionsPerYear: env.SCS_TRANSACTIONS_PER_YEAR, octasPerDay: env.SCS_APT_PER_DAY };
  using quotas = new Quotas(join(env.SCS_DATA, 'quotas.sqlite'), limits, Date.now);
  const seed = await readSeed(env.SCS_KEYS, 'actor.key');
  const sponsor = new Sponsor({ ledger, seed, quotas, minimum: env.SCS_MINIMUM_SYM });
  const tlsFile = (name: string): string => readFileSync(join(env.SCS_TLS, name), 'utf8');
  const tls = { certificatePem: tlsFile('tls.crt'), keyPem: tlsFile('tls.key') };
  const server = await serveSponsor(sponsor, tls, { port: env.SCS_PORT }, logger);
  const probes = {
    // The Vaults accept only the current certificate, so a new one must restart this pod.
    stuck: () => (tlsFile('tls.crt') === tls.certificatePem ? [] : ['Secret scs-tls has changed']),
    unready: () => [],
    metrics: () => Promise.resolve(''),
  };
  await serveHealth(probes, { port: env.SCS_HEALTH_PORT, logger });
  logger.info({ account: sponsor.address, port: server.port }, 'serving');
  await once(process, 'SIGTERM');
  await server.close();
};

try {
  await run();
} catch (error) {
  logger.fatal(errorFields(error), 'the sponsor stops');
  process.exitCode = 1;
}
process.exit();
