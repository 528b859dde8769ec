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
const latteFor = (cents: number) => ({
  date: '2025-12-30',
  total: cents,
  items: [{ name: 'latte', quantity: 1, cents }],
});
const STORED = latteFor(700);
/** With the stored receipt's total, the Vault would take a new one for the same purchase. */
const ANOTHER = latteFor(800);
const ACTS = ['an upload', 'keeping a receipt', 'a first load of the page', 'an erasure'] as const;

/** A prime stride scatters the visitors over the Vault's people. */
const VISITOR_STRIDE = 7919;

/** A person who is signed in. Their requests throw unless they succeed. */
type Visitor = Record<'load' | 'upload' | 'keep' | 'revoke' | 'erase', () => Promise<unknown>>;

interface Vault {
  /** Signs another person in. */
  readonly visit: () => Promise<Visitor>;
  /** Emits the steps of the store's writes, such as "erase:before". */
  readonly steps: EventTarget;
}

/** Milliseconds: the CPU time of each act, and the wait of a revocation behind an erasure. */
type Round = Record<(typeof ACTS)[number] | 'revocation', number>;

const visitorOf = (port: number, token: string, agent: https.Agent): Visitor => {
  const headers = { authorization: `Bearer ${token}` };
  const ask = async (method: string, route: string, body?: string): Promise<unknown> => {
    const request = { agent, method, path: `/v1/${route}`, headers };
    const { status, json, text } = await send(port, body ? { ...request, body } : request);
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
    keep: () => ask('PUT', `receipts/${uploaded}`, JSON.stringify(ANOTHER)),
    revoke: () => ask('PUT', 'consents/marketing', '{"state":"revoked"}'),
    erase: () => ask('POST', 'erase', '{"confirm":"erase"}'),
  };
};

const startVault = async (people: number, cleanup: AsyncDisposableStack): Promise<Vault> => {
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

  // One receipt takes the real path, and `seedPeople` copies its rows.
  let total = 1000;
  await aCannedReader(vault, () => aReceipt({ total: sure(total++) }), onEnd);
  const { document } = await receipts.add({ subject: 'ann', name: 'a.jpg', content: randomBytes(99) });
  await receipts.keep('ann', document, STORED);
  await receipts.sendDueBatches();
  await step(`${people} people`, () => seedPeople(store, people));

  const server = await openRights(folder, store, manifest, { receipts, genesis });
  cleanup.defer(() => server.close());
  let visits = 0;
  const visit = async (): Promise<Visitor> => {
    visits++;
    const token = await issuer.token({ sub: nameOf((visits * VISITOR_STRIDE) % people) });
    const agent = cleanup.adopt(new https.Agent({ keepAlive: true, maxSockets: 6 }), (used) => used.destroy());
    return visitorOf(server.port, token, agent);
  };
  return { visit, steps };
};

const cpuMs = async (work: () => Promise<unknown>): Promise<number> => (await measureTiming(work)).processorMs;

/** Returns the wait of a revocation that is sent just as another person's erasure begins. */
const revokeBehindErasure = async (steps: EventTarget, revoker: Visitor, leaver: Visitor): Promise<number> => {
  const erasureBegun = new Promise((resolve) => steps.addEventListener('erase:before', resolve, { once: true }));
  const revocation = erasureBegun.then(() => measureTiming(revoker.revoke));
  const [timing] = await Promise.all([revocation, leaver.erase()]);
  return timing.wallMs;
};

const oneRound = async ({ visit, steps }: Vault): Promise<Round> => {
  const person = await visit();
  const leaver = await visit();
  const revoker = await visit();
  return {
    'a first load of the page': await cpuMs(person.load),
    'an upload': await cpuMs(person.upload),
    'keeping a receipt': await cpuMs(person.keep),
    'an erasure': await cpuMs(person.erase),
    revocation: await revokeBehindErasure(steps, revoker, leaver),
  };
};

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
    const smallMs = median(rounds.map((round) => round.small[figure]));
    const largeMs = median(rounds.map((round) => round.large[figure]));
    return [title, milliseconds(smallMs), milliseconds(largeMs), times(largeMs, smallMs)];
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
