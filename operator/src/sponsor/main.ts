/** The entry point of the gas sponsor (docs/operate/sponsor.md). */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { pino } from 'pino';
import { Ledger, requireFitToPayInto } from '@scs/client/cluster';
import { readSeed } from '@scs/client/core';
import { decodeGenesisFile } from '@scs/protocol/log';
import { errorCode, errorFields, realClock, serveHealth } from '@scs/runtime';
import { readEnvironment } from './config.ts';
import { metricsOf } from './metrics.ts';
import { Quotas } from './quotas.ts';
import { serveSponsor, type SponsorTls } from './server.ts';
import { Sponsor } from './sponsor.ts';

const logger = pino({ name: 'sponsor' });

const RECONCILE_EVERY_MS = 120_000;

const keepReconciling = async (sponsor: Sponsor): Promise<never> => {
  for (;;) {
    // An error's message could name a person's account.
    await sponsor
      .reconcile()
      .catch((error: unknown) => logger.warn({ code: errorCode(error) }, 'the chain could not be read'));
    await realClock.sleep(RECONCILE_EVERY_MS);
  }
};

const HOLDS_ENTERPRISE_KEY =
  "This sponsor has the enterprise's TLS key. Give it its own certificate: docs/operate/sponsor.md#its-own-certificate";

const readTls = ({ SCS_TLS: own, SCS_VAULTS_TLS: vaults = own }: ReturnType<typeof readEnvironment>): SponsorTls => ({
  certificatePem: readFileSync(join(own, 'tls.crt'), 'utf8'),
  keyPem: readFileSync(join(own, 'tls.key'), 'utf8'),
  vaultsPem: readFileSync(join(vaults, 'tls.crt'), 'utf8'),
});

const run = async (): Promise<void> => {
  const env = readEnvironment(process.env);
  const genesis = decodeGenesisFile(Uint8Array.from(readFileSync(env.SCS_GENESIS)));
  const ledger = new Ledger(env.SCS_CHAIN_URL, genesis, { variable: (name) => process.env[name] });
  const limits = { transactionsPerYear: env.SCS_TRANSACTIONS_PER_YEAR, octasPerDay: env.SCS_APT_PER_DAY };
  using quotas = new Quotas(join(env.SCS_DATA, 'quotas.sqlite'), limits, Date.now);
  const seed = await readSeed(env.SCS_KEYS, 'actor.key');
  // The enterprise has compared the code before its own stake, but a recovery can open at any time.
  const checkContracts = async (): Promise<void> => void (await requireFitToPayInto(ledger, genesis));
  const sponsor = new Sponsor({ ledger, checkContracts, seed, quotas, minimum: env.SCS_MINIMUM_SYM });
  const tls = readTls(env);
  const server = await serveSponsor(sponsor, tls, { port: env.SCS_PORT }, logger);
  const probes = {
    // Each side accepts only the other's current certificate, so a new one must restart this pod.
    stuck: () => (isDeepStrictEqual(readTls(env), tls) ? [] : ['a certificate has changed']),
    unready: () => [],
    metrics: () => metricsOf(sponsor, tls),
  };
  await serveHealth(probes, { port: env.SCS_HEALTH_PORT, logger });
  logger.info({ account: sponsor.address, port: server.port }, 'serving');
  if (tls.certificatePem === tls.vaultsPem) logger.warn({}, HOLDS_ENTERPRISE_KEY);
  await Promise.race([once(process, 'SIGTERM'), keepReconciling(sponsor)]);
  await server.close();
};

try {
  await run();
} catch (error) {
  logger.fatal(errorFields(error), 'the sponsor stops');
  process.exitCode = 1;
}
process.exit();
