/** The requests of the subjects' page in a Vault with many receipts, beside one with few. */
import { randomBytes } from 'node:crypto';
import https from 'node:https';
import { aReadingGenesis, aReceipt, sure } from '@scs/protocol/testing/parse.ts';
import { OURS } from '@scs/vault/testing/a-group.ts';
import { aCannedReader, aReadingVault } from '@scs/vault/testing/a-reading-vault.ts';
import { Issuer, openRights, rightsManifest, send } from '@scs/vault/testing/a-rights.ts';
import { copiedIn } from '@scs/vault/testing/a-store.ts';
import { step } from '../../scripts/host/progress.ts';
import { median, milliseconds, times } from '../figures.ts';
import type { BenchReport } from '../report.ts';
import { measureTiming } from '../vault/measure.ts';
import { nameOf, seedPeople } from './seed.ts';

const VISITORS = 32;
const PICTURE_BYTES = 300_000;
const FIRST_LOAD = ['consents', 'held', 'uses', 'keys', 'words', 'receipts', 'offers'];
const CORRECTION = { date: '2025-12-30', total: 700, items: [{ name: 'latte', quantity: 1, cents: 700 }] };
const ACTS = ['an upload', 'keeping a receipt', 'a first load of the page', 'an erasure'] as const;

const startVault = async (people: number, cleanup: AsyncDisposableStack) => {
  const issuer = await Issuer.make();
  const onEnd = (end: () => Promise<void>): void => cleanup.defer(end);
  const steps = new EventTarget();
  const vault = await aReadingVault(
    aReadingGenesis(100_000),
    { rights: rightsManifest(issuer.jwks).rights, receipts: { limit: 2 * people } },
    (folder) => ({ ...copiedIn(folder, OURS), onStep: (name) => void steps.dispatchEvent(new Event(name)) }),
    onEnd,
  );
  const { folder, store, manifest, receipts, genesis } = vault;
  let total = 1000;
  await aCannedReader(vault, () => aReceipt({ total: sure(total++) }), onEnd);
  const { document } = await receipts.add({ subject: 'ann', name: 'a.jpg', content: randomBytes(99) });
  await receipts.keep('ann', document, CORRECTION);
  await receipts.sendDueBatches();
  await step(`${people} people`, () => seedPeople(store, people));

  const server = await openRights(folder, store, manifest, { receipts, genesis });
  cleanup.defer(() => server.close());
  let visits = 0;
  /** Signs another person in. Their requests throw unless they succeed. */
  const visit = async () => {
    const headers = { authorization: `Bearer ${await issuer.token({ sub: nameOf((++visits * 7919) % people) })}` };
    const agent = cleanup.adopt(new https.Agent({ keepAlive: true, maxSockets: 6 }), (used) => used.destroy());
    const ask = async (method: string, route: string, body?: string): Promise<unknown> => {
      const { status, json, text } = await send(server.port, {
        agent,
        method,
        path: `/v1/${route}`,
        headers,
        ...(body && { body }),
      });
      if (status !== 200) throw new Error(`${method} ${route}: ${text}`);
      return json;
    };
    let uploaded = '';
    return {
      load: () => Promise.all(FIRST_LOAD.map((route) => ask('GET', route))),
      upload: async () => {
        const receipt = await ask('POST', 'receipts', randomBytes(PICTURE_BYTES / 2).toString('hex'));
        uploaded = (receipt as { document: string }).document;
      },
      keep: () => ask('PUT', `receipts/${uploaded}`, JSON.stringify(CORRECTION)),
      revoke: () => ask('PUT', 'consents/marketing', '{"state":"revoked"}'),
      erase: () => ask('POST', 'erase', '{"confirm":"erase"}'),
    };
  };
  return { visit, steps };
};
type Vault = Awaited<ReturnType<typeof startVault>>;

const oneRound = async ({ visit, steps }: Vault) => {
  const person = await visit();
  const leaver = await visit();
  const revoker = await visit();
  const cpuMs = async (work: () => Promise<unknown>) => (await measureTiming(work)).processorMs;
  const acts: Record<(typeof ACTS)[number], number> = {
    'a first load of the page': await cpuMs(person.load),
    'an upload': await cpuMs(person.upload),
    'keeping a receipt': await cpuMs(person.keep),
    'an erasure': await cpuMs(person.erase),
  };
  const begun = new Promise((resolve) => steps.addEventListener('erase:before', resolve, { once: true }));
  const [{ wallMs }] = await Promise.all([begun.then(() => measureTiming(revoker.revoke)), leaver.erase()]);
  return { ...acts, revocation: wallMs };
};
type Round = Awaited<ReturnType<typeof oneRound>>;

const failedVisits = async ({ visit }: Vault): Promise<string> => {
  const visitors = await Promise.all(Array.from({ length: VISITORS }, visit));
  const outcomes = await Promise.allSettled(visitors.map(({ load, upload }) => load().then(upload)));
  const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? String(outcome.reason) : []));
  for (const error of new Set(errors)) process.stderr.write(`    ${error}\n`);
  return String(errors.length);
};

export const people = async (few: number, many: number, runs: number): Promise<BenchReport> => {
  await using cleanup = new AsyncDisposableStack();
  const small = await startVault(few, cleanup);
  const large = await startVault(many, cleanup);
  const rounds: { readonly small: Round; readonly large: Round }[] = [];
  await step(`${runs} rounds of requests`, async () => {
    for (let i = 0; i < runs; i++) rounds.push({ small: await oneRound(small), large: await oneRound(large) });
  });
  const failed = await step(`${VISITORS} visitors at once`, () => failedVisits(large));
  const row = (title: string, figure: keyof Round): string[] => {
    const of = (size: 'small' | 'large'): number => median(rounds.map((round) => round[size][figure]));
    return [title, milliseconds(of('small')), milliseconds(of('large')), times(of('large'), of('small'))];
  };
  return {
    name: 'people',
    work: [
      `Two real stores, each with a copy of its journal, one thread and 512 MiB for DuckDB. Each person has one receipt. These are seeded as rows, with the same text and without files. Requests go over HTTPS, and CPU time includes the client. A picture has 300 kB, and a fake reader skips the OCR. Times are medians of ${runs} rounds. Each simultaneous visitor makes ${FIRST_LOAD.length} requests at once, and then uploads.`,
    ],
    tables: [
      {
        head: ['request', ...[few, many].map((count) => `${count.toLocaleString('en-US')} receipts`), 'ratio'],
        rows: [
          ...ACTS.map((act) => row(`${act}, CPU time`, act)),
          row('a revocation behind an erasure, wait', 'revocation'),
          [`errors among ${VISITORS} visitors at once`, '', failed, ''],
        ],
      },
    ],
  };
};
