/**
 * The statements of examples/campaign-lift, from the plugin through masters, four Vaults, their
 * slices and a joiner. DuckDB runs the same text on the pooled rows for the truth.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DuckDBInstance, type DuckDBConnection } from '@duckdb/node-api';
import { beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { openResult } from '@scs/client/internal/result/open-result.ts';
import { readSeed } from '@scs/client/internal/keys/key-folder.ts';
import type { EnclaveSession } from '@scs/enclave-sidecar/internal/session.ts';
import { packSealed, seal, type MastersPort } from '@scs/proto';
import { CatalogueChange, type Catalogue } from '@scs/protocol/catalogue';
import { parseSym } from '@scs/protocol/core';
import { API_VERSION } from '@scs/protocol/resources';
import {
  blobDigest,
  encodeTaskResult,
  envelopeAad,
  joinedCommitment,
  resultBlobName,
  type TaskRecord,
} from '@scs/protocol/task';
import { enterprises, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { DOMAIN, openStore, parquetOf, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { connectTo } from '../../sql/serve/served.ts';
import type { ConsoleSystem, SystemOptions } from '../console/system.ts';
import { until } from '../masters/group.ts';
import { serveEnterprise } from '../../group/enterprise.ts';
import { lookalikeScenarios } from './lookalikes.ts';
import { servePlugin } from './served-plugin.ts';

const BRAND = 'brand.contact';
const CLUB = 'alder/club';
/** The other scenarios leave most of this usage's budget. */
const USAGE = 'training';
const example = (file: string): string => join(import.meta.dirname, '../../../examples/campaign-lift', file);

/** As if the masters had approved the example's proposal, and activated its attributes. */
const withBrand = (demo: Catalogue): Catalogue => {
  const changes = CatalogueChange.array().parse(parse(readFileSync(example('catalogue-change.yaml'), 'utf8')).changes);
  const added = <Kind extends CatalogueChange['kind']>(kind: Kind) =>
    changes.filter((change): change is Extract<CatalogueChange, { kind: Kind }> => change.kind === kind);
  const approved = demo.canonicalAttributes.map((attribute) => {
    const joins = added('approveJoin').flatMap(({ name, domains, why }) =>
      name === attribute.name ? [{ domains, why }] : [],
    );
    return joins.length > 0 ? { ...attribute, joins } : attribute;
  });
  return {
    domains: [...demo.domains, ...added('addDomain').map(({ domain }) => domain)],
    canonicalAttributes: [...approved, ...added('addCanonical').map(({ attribute }) => attribute)],
    queryAttributes: [...demo.queryAttributes, ...added('addQuery').map(({ attribute }) => attribute)],
  };
};

let tamper: NonNullable<SystemOptions['tamper']> | undefined;
export const forJoins = {
  extend: withBrand,
  // Lookalikes and joins together spend more than the usual limit.
  trainingMicroRho: 4_500_000n,
  matching: {
    identifiers: ['person.email'],
    partners: [CLUB, ...vaultNames],
    hosts: ['birch', 'cedar'],
    neutralHost: false,
  },
  tamper: (session, crash) => tamper?.(session, crash) ?? session,
} satisfies SystemOptions;

/** People 0 to 2,399 are members. Every fourth is held out, and half of them miss the summer. */
const CONTACTS = `SELECT p, campaign, CASE WHEN p % 4 = 0 THEN 'held_out' ELSE 'sent' END AS arm, contact_day::DATE AS contact_day
  FROM range(2400) a(p), (VALUES ('spring', '2017-05-08'), ('summer', '2017-05-15'), ('autumn', '2017-10-30')) b(campaign, contact_day)
  WHERE campaign <> 'summer' OR p % 2 = 1`;
/** People 600 to 2,999 shop in May, most at several retailers, and in November unless held out. */
const PURCHASES = `SELECT p, ['${vaultNames.join("', '")}'][1 + v % 3] AS vault, 'COFFEE' AS category, 400 + p % 200 AS spend,
  CASE WHEN p < 1400 THEN 'under_45' ELSE '45_and_over' END AS age_group,
  CASE WHEN v < 3 THEN DATE '2017-05-09' + (7 * v + p % 5)::INTEGER ELSE DATE '2017-11-02' END AS purchase_day
  FROM range(600, 3000) a(p), range(4) b(v) WHERE CASE WHEN v < 3 THEN (p + v) % (2 + v) ELSE p % 4 END > 0`;
/** Every tenth member has consented to the usage, and not to matching. */
const MAY_BE_MATCHED = 'p % 10 <> 3';

const fill = async (store: VaultStore, domain: string, records: string, mayBeMatched = 'true'): Promise<void> => {
  const file = async (select: string) => ({ path: await parquetOf(store, select), format: 'parquet' as const });
  const own = `SELECT 'p' || p AS subject, '${PRODUCER}' AS producer, * EXCLUDE (p) FROM (${records})`;
  await importRecords(store, domain, await file(own), () => undefined);
  const consents = `SELECT DISTINCT 'p' || p AS subject, usage, 'granted' AS state, TIMESTAMPTZ '2024-01-01T00:00:00Z' AS time
    FROM (${records}), (VALUES ('${USAGE}'), ('matching')) u(usage) WHERE usage <> 'matching' OR ${mayBeMatched}`;
  await importConsents(store, await file(consents), Date.now(), () => undefined);
};

const addPeople = async ({ stores, group, at }: ConsoleSystem, ending: AsyncDisposableStack): Promise<void> => {
  for (const store of stores) {
    const records = `SELECT p, 'p' || p || '@shoppers.test' AS "person.email", category AS "purchase.commodity",
      spend AS "purchase.cents", purchase_day AS "purchase.day", NULL::VARCHAR AS "purchase.coupon",
      CASE age_group WHEN 'under_45' THEN '25-34' ELSE '55-64' END AS "household.age"
      FROM (${PURCHASES}) WHERE vault = '${store.vault}'`;
    await fill(store, DOMAIN, records);
  }
  const club = await openStore(at('club'), { vault: CLUB, catalogue: group.genesis.catalogue, domains: [BRAND] });
  ending.defer(() => club.close());
  // The brand spells the addresses in its own way.
  const records = `SELECT p, ' P' || p || '@Shoppers.TEST' AS "person.email", campaign AS "contact.campaign",
    arm AS "contact.arm", contact_day AS "contact.day" FROM (${CONTACTS})`;
  await fill(club, BRAND, records, MAY_BE_MATCHED);
  const offer = [{ name: BRAND, usages: [USAGE], classes: ['query'] }] satisfies Parameters<typeof serveEnterprise>[2];
  const { matching, tamper: tampering } = forJoins;
  const options = { matching, tamper: tampering, onlySlices: true };
  ending.defer(await serveEnterprise(group, club, offer, console.error, options));
};

const pooledRows = async (ending: AsyncDisposableStack): Promise<DuckDBConnection> => {
  const pooled = await ending.adopt(await DuckDBInstance.create(), (open) => open.closeSync()).connect();
  ending.defer(() => pooled.closeSync());
  await pooled.run(`CREATE SCHEMA brand; CREATE SCHEMA retail;
    CREATE TABLE brand.contact AS SELECT p AS email, * FROM (${CONTACTS}) WHERE ${MAY_BE_MATCHED};
    CREATE TABLE retail.purchase AS SELECT p AS email, * FROM (${PURCHASES})`);
  return pooled;
};

/** Seals and signs a result in which the first number is a thousand people too high. */
const lying = (session: EnclaveSession, resultSeed: string): EnclaveSession => {
  const { masters, task, keys, genesisDigest, view } = session;
  const submit: MastersPort['submit'] = async (command, options) => {
    if (command.type !== 'aggregate.evidence') return masters.submit(command, options);
    const { envelope, sealedResult } = command.aggregate.evidence;
    const honest = await openResult((await masters.getBlob(task, `result/${sealedResult}`))!, resultSeed, envelope);
    const result = { ...honest, numbers: honest.numbers!.with(0, honest.numbers![0]! + (1000n << 24n)) };
    const sealed = await seal(
      view.latest!.spec.resultKey,
      'task-result',
      encodeTaskResult(result),
      envelopeAad(envelope),
    );
    const blob = packSealed(sealed);
    await masters.putBlob(task, resultBlobName(blobDigest(blob)), blob);
    const evidence = {
      ...command.aggregate.evidence,
      sealedResult: blobDigest(blob),
      joined: joinedCommitment(result)!,
    };
    const signature = keys.sign('aggregate.evidence', genesisDigest, evidence);
    return masters.submit({ ...command, aggregate: { evidence, signature } }, options);
  };
  const get = (real: MastersPort, name: keyof MastersPort) => (name === 'submit' ? submit : real[name]?.bind(real));
  return { ...session, masters: new Proxy(masters, { get }) };
};

interface Noised {
  readonly value: number;
  readonly low: number;
  readonly high: number;
  readonly unbiased?: { readonly low: number; readonly high: number };
}
type Answer = {
  readonly statements: readonly { readonly rows: readonly Record<string, Noised | string | number>[] }[];
};

export const joinScenarios = (systemOf: () => ConsoleSystem, ending: AsyncDisposableStack): void => {
  let pooled: DuckDBConnection;
  const command = (...args: string[]): Promise<string> => systemOf().command(args);

  /** The noise is real, so this allows three times the interval. */
  const expectTruth = async (file: string, { statements }: Answer): Promise<void> => {
    const texts = readFileSync(example(file), 'utf8').split(';').slice(0, -1);
    expect(statements).toHaveLength(texts.length);
    for (const [i, text] of texts.entries()) {
      const truths = (await pooled.runAndReadAll(text.replaceAll('sample_avg', 'avg'))).getRowObjectsJS();
      expect(truths.length).toBeGreaterThan(0);
      for (const truth of truths) {
        // A statement with several rows has their key in its first column.
        const [key] = truths.length > 1 ? Object.keys(truth) : [];
        const row = statements[i]!.rows.find(
          (one) => !key || String(one[key] as string) === String(truth[key] as string),
        );
        for (const [column, exact] of Object.entries(truth).filter(([name]) => name !== key)) {
          const noised = row![column] as Noised;
          const { value, low, high } = { ...noised, ...noised.unbiased };
          expect(Math.abs(value - Number(exact)), JSON.stringify([column, row])).toBeLessThan(1.5 * (high - low));
          expect(Math.min(value - low, high - value)).toBeLessThan(Number(exact) / 2);
        }
      }
    }
  };
  /** Submits without waiting, so that a challenge can be there when the short window opens. */
  const submit = (name: string, file: string, epsilon: string, ...args: string[]): Promise<string> => {
    const privacy = { epsilon, minimumResultCardinality: 10 };
    const spec = { class: 'query', usage: USAGE, sql: readFileSync(example(file), 'utf8'), privacy, maxFee: '20' };
    const manifest = JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec });
    return systemOf().command(['submit', '-f', '-', ...args], manifest);
  };
  const ended = async (name: string, state: TaskRecord['state']): Promise<TaskRecord> => {
    const { group, tasks } = systemOf();
    const uid = (await tasks()).find(({ metadata }) => metadata.name === name)!.metadata.uid!;
    return until(`${name} is ${state}`, () => {
      const record = group.masters[0]!.log.state().must('task', uid);
      return record.state === state ? record : undefined;
    });
  };

  describe('a join of a brand and three retailers', () => {
    beforeAll(async () => {
      systemOf().group.chain.deposit(actorKey('roastery').address, parseSym('100'));
      [pooled] = await Promise.all([pooledRows(ending), addPeople(systemOf(), ending)]);
      const shown = async () => JSON.parse(await command('describe', BRAND, '-o', 'json')).vaults?.length === 1;
      await until("the brand's Vault is shown", shown, 60_000);
    });

    test.each(['overlap.sql', 'lift.sql'])(
      'J2, J5: %s counts those who consented to matching, each once',
      async (file) => {
        const ask = ['sql', '-f', example(file), '--usage', USAGE, '--epsilon', '0.45', '-o', 'json'];
        await expectTruth(file, JSON.parse(await command(...ask)));
      },
    );

    test("a client of PostgreSQL gets the campaigns' reach, with each customer once", async () => {
      const server = await servePlugin(systemOf(), '--cap', '20', '--usage', USAGE, '--budget', '10%');
      await using closing = new AsyncDisposableStack();
      const client = await connectTo(closing, closing.use(server).url);
      const text = readFileSync(example('reach.sql'), 'utf8');
      const rows = await client.rows(text);
      const truths = (await pooled.runAndReadAll(text)).getRowsJS();
      // A cell has 450 people or more, and 100 is over seven deviations of the noise.
      for (const [contacts, customers] of truths) {
        const [, shown] = rows.find(([cell]) => Number(cell) === Number(contacts))!;
        expect(Math.abs(Number(shown) - Number(customers))).toBeLessThan(100);
      }
      expect(truths).toHaveLength(3);
    });

    lookalikeScenarios(systemOf, example);

    test('J3, J4: attribution outlasts a slice and a joiner that die, and its replay matches', async () => {
      const doomed = new Set(['slice birch/shoppers', 'aggregator']);
      tamper = (session, crash) => ({
        ...session,
        enter: (phase) => {
          const name = session.role === 'slice' ? `slice ${session.subject}` : session.role;
          if ((phase === 'delivering' || phase === 'submitting') && doomed.delete(name)) crash();
        },
      });
      await submit('attribution', 'attribution.sql', '0.45', '--bound', 'cents=1800');
      expect(await command('challenge', 'task/attribution', '--reason', 'It looks wrong.')).toMatch(
        /^not_confirmed .*the joiner.* byte for byte/m,
      );
      expect(doomed).toEqual(new Set());
      await expectTruth('attribution.sql', JSON.parse(await command('result', 'attribution', '-o', 'json')));
      await systemOf().settled('attribution');
      const lines = await command('verify', 'attribution');
      expect(lines).toMatch(/^ok +join +attestation .*attestation alone/m);
      expect(lines).not.toContain('shared-noise');
      expect(lines).toMatch(/^ok +replay +attestation .*another enterprise/m);
    });

    test('J4: a joiner that lies is found by the replay, and the submitter pays nothing', async () => {
      const resultSeed = await readSeed(systemOf().at('roastery'), 'result.key');
      tamper = (session) => (session.role === 'aggregator' ? lying(session, resultSeed) : session);
      await submit('lied', 'reach.sql', '0.3');
      await command('challenge', 'task/lied', '--target', 'aggregation', '--reason', 'Too many.', '--no-wait');
      const { charge, rejection, reviews = [] } = await ended('lied', 'rejected');
      expect([charge, rejection?.code]).toEqual([0n, 'ChallengeConfirmed']);
      expect(reviews.map(({ finding }) => finding)).toEqual([
        'ReplayDiffers',
        ...Array(1 + enterprises.length).fill('ReplayMatches'),
      ]);
    });
  });
};
