/**
 * The server of `kubectl symphony serve`, with its real engines, in front of simulated Tasks.
 * test/integration/sql.test.ts has the same server in front of real ones.
 */
import { setFlagsFromString } from 'node:v8';
import pg from 'pg';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { parseSym } from '@scs/protocol/core';
import { tablesOf } from '@scs/protocol/sql';
import { aGenesis, aPolicy, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { Answerer, type AskingSession, type Caps } from '@scs/pg-server/internal/answerer.ts';
import { EnginePool } from '@scs/pg-server/internal/engine-pool.ts';
import { startServer, type Limits } from '@scs/pg-server/internal/server.ts';
import { DEFAULT_SETTINGS } from '@scs/pg-server/internal/settings.ts';
import type { KubeAccess } from '@scs/client/internal/kube/client.ts';
import type { QuoteOptions, ReportSource } from '@scs/client/internal/session.ts';
import { quoteOf, type ReportQuote } from '@scs/client/sql';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { spendingOn, Tally } from '@scs/client/internal/sql/asking/budget/cap.ts';
import { reportQuoteContext } from '@scs/client/internal/sql/asking/join-quote-context.ts';
import { termsOf } from '@scs/client/internal/sql/asking/budget-request.ts';
import { shownTable } from '@scs/client/internal/sql/output/tables.ts';
import type { Report } from '@scs/planner/internal/model.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { LocalRunner } from '@scs/trial';
import { groupOf, snapshotOf, somePurchases, type Purchase } from '../purchases.ts';

export const PASSWORD = 'a-password-for-tests';
const PERIOD = { first: '2016-01-01', last: '2017-12-31' };
const slots = vaultNames.map((vault) => ({ vault, state: 'Serving', sizeBand: 0, classes: ['query'], period: PERIOD }));
const kube = { vaultSlots: async () => slots, odometers: async () => [] } as unknown as KubeAccess;

const sessionOf = (catalogue: Catalogue, vaults: LocalRunner, caps: Caps): AskingSession => {
  const rules = { genesis: aGenesis(), catalogue, policy: aPolicy(), isCurrent: true };
  const tally = new Tally(caps);
  const quote = async (question: ReportSource, options: QuoteOptions = {}): Promise<ReportQuote> => {
    const report = question as Report;
    const quoteContext = await reportQuoteContext(report, rules.policy, termsOf(options, undefined, report), kube);
    const quoted = await quoteOf(report, options, quoteContext, new Date(), vaults);
    const obstacle = tally.obstacleTo(
      spendingOn(plannedRequests(quoted.preparation), quoteContext),
      quoteContext.policy,
    );
    return { ...quoted, obstacle, warnings: [] };
  };
  const answer = async (question: ReportSource, options: QuoteOptions = {}) => {
    const quoted = await quote(question, options);
    if (quoted.obstacle) throw quoted.obstacle;
    options.onQuote?.(quoted);
    tally.reserve(spendingOn(plannedRequests(quoted.preparation), quoted.quoteContext));
    return ask(quoted.preparation, vaults, options.answer!);
  };
  return {
    rules: async () => rules,
    tables: async () =>
      Promise.all(tablesOf(rules.catalogue).map(async (table) => shownTable(table, await kube.vaultSlots(''), rules))),
    quote,
    ask: answer,
    get spent() {
      return tally.spent;
    },
  };
};

/** `ending` stops all of it. */
export const serveSnapshot = async (
  ending: AsyncDisposableStack,
  catalogue: Catalogue,
  snapshot: Parameters<typeof groupOf>[1],
  limits: Partial<Limits> = {},
) => {
  // The plugin sets these too. Optimizing PGlite would take longer than the tests.
  setFlagsFromString('--no-wasm-dynamic-tiering --no-wasm-tier-up');
  ending.defer(() => setFlagsFromString('--wasm-dynamic-tiering --wasm-tier-up'));
  const engines = ending.use(new EnginePool());
  const vaults = groupOf(catalogue, snapshot).runner({ seed: 1, now: () => new Date('2030-01-01T00:00:00Z') });
  const caps = { fee: parseSym('10000'), budget: 10_000 };
  const logged: string[] = [];
  const log = (line: string): void => void logged.push(line);
  const answerer = new Answerer(sessionOf(catalogue, vaults, caps), caps, engines, { err: log, now: () => new Date() });
  await answerer.refresh();
  const listen = async (more: Partial<Limits>) =>
    ending.use(
      await startServer({
        port: 0,
        password: PASSWORD,
        settings: DEFAULT_SETTINGS,
        engines,
        answerer,
        log,
        limits: more,
      }),
    ).port;
  const port = await listen(limits);
  const url = `postgresql://analyst:${PASSWORD}@127.0.0.1:${port}/scs`;
  return {
    port,
    url,
    engines,
    logged,
    /** Starts another server on the same engines, and gives its port. */
    listen,
    requests: vaults.requests,
    connect: (config: pg.ClientConfig = {}) => connectTo(ending, url, config),
  };
};

/** Serves the purchases of so many people. */
export const serveSimulated = async (ending: AsyncDisposableStack, people: number, limits: Partial<Limits> = {}) => {
  const catalogue = aSqlCatalogue();
  const purchases = somePurchases(people);
  const snapshot = ending.use(await snapshotOf(catalogue, purchases));
  return {
    ...(await serveSnapshot(ending, catalogue, snapshot, limits)),
    purchases,
    /** The sum of `value` over the purchases. */
    truth: (value: (purchase: Purchase) => unknown): number =>
      purchases.reduce((sum, one) => sum + Number(value(one)), 0),
  };
};
export type Served = Awaited<ReturnType<typeof serveSimulated>>;

/** A client of node-postgres that keeps its notices. Dates and times stay texts. */
export const connectTo = async (ending: AsyncDisposableStack, url: string, config: pg.ClientConfig = {}) => {
  const { hostname: host, port, username: user, password } = new URL(url);
  const client = new pg.Client({ host, port: Number(port), user, password, database: 'scs', ...config });
  for (const oid of [1082, 1114, 1184]) client.setTypeParser(oid, (text: string) => text);
  const notices: string[] = [];
  client.on('notice', ({ severity, message }) => notices.push(`${severity}: ${message}`));
  // A connection that the server ends also fails its next query, which is what tests look at.
  client.on('error', () => undefined);
  await client.connect();
  ending.defer(() => client.end());
  return Object.assign(client, {
    notices,
    rows: async (text: string, ...values: unknown[]): Promise<unknown[][]> =>
      (await client.query({ text, values, rowMode: 'array' })).rows,
    /** The error of a statement that must fail. */
    refusal: (text: string): Promise<pg.DatabaseError> =>
      client.query(text).then(
        () => Promise.reject(new Error(`This succeeded: ${text}`)),
        (error: pg.DatabaseError) => error,
      ),
  });
};
export type TestClient = Awaited<ReturnType<typeof connectTo>>;
