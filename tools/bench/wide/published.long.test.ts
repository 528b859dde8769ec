/** The proof of a task that is too wide for one ConfigMap and for one batch. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { decodeBundle, type ProofFiles } from '@scs/client/internal/verify/bundle.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { failedChecks } from '@scs/client/internal/verify/check.ts';
import { verifyTask } from '@scs/client/internal/verify/verify-task.ts';
import { cutIntoPages, joinPages } from '@scs/proto';
import { fromUtf8, utf8 } from '@scs/protocol/core';
import { aWideTask, aWorldOfEnterprises, releaseAll } from '@scs/protocol/testing/many-vaults.ts';
import { symphony } from '../../../cli/src/testing/cli.ts';
import { PublishedTask } from './published.ts';

const VAULTS = 260;
const folder = mkdtempSync(join(tmpdir(), 'scs-wide-'));
afterAll(() => rmSync(folder, { recursive: true }));
const world = aWorldOfEnterprises(VAULTS);
const uid = world.submit(aWideTask());
const published = new PublishedTask(world, uid);
let paths: Awaited<ReturnType<PublishedTask['save']>>;
beforeAll(async () => {
  releaseAll(world, uid);
  world.runTo(uid, 'awaiting_settlement');
  await published.reconcile();
  world.settle();
  await published.reconcile();
  paths = await published.save(folder);
});

test('P1, P3: verify checks every Vault and both installments, and says so in a few lines', async () => {
  const { code, out } = await symphony(['verify', '-f', paths.saved, '--genesis', paths.genesis]);
  expect(world.task(uid)).toMatchObject({ state: 'completed', batch: 2n });
  expect([code, out]).toEqual([0, expect.stringMatching(/each of 260 Vaults.*payout/s)]);
  expect(out.split('\n').length).toBeLessThan(100);
});

const edited = (page: Uint8Array | undefined, from: RegExp, to: string): Uint8Array =>
  cutIntoPages(utf8(fromUtf8(joinPages([page!])).replace(from, to)))[0]!;
test.each<[string, string, (files: ProofFiles) => ProofFiles]>([
  [
    'payout',
    'an installment is missing',
    (files) => Object.fromEntries(Object.entries(files).filter(([name]) => name !== 'installment-1.leaf')),
  ],
  ['payout', 'an installment is another batch', (files) => ({ ...files, 'installment-1.leaf': files['batch.leaf']! })],
  [
    'task-record',
    "a Vault's part is altered",
    (files) => ({ ...files, 'parts.json.0.br': edited(files['parts.json.0.br'], /"sizeBand":1/, '"sizeBand":0') }),
  ],
  [
    'slice shop-0000/shoppers',
    "a slice's evidence is altered",
    (files) => ({ ...files, 'evidence.json.0.br': edited(files['evidence.json.0.br'], /"round":0/, '"round":1') }),
  ],
])('N6: the line %s fails if %s', async (name, _, alter) => {
  const { task, files } = await readSavedResult(paths.saved);
  const opening = { kind: 'skipped', why: 'no key' } as const;
  const checks = verifyTask({
    task,
    genesis: world.genesis,
    bundle: decodeBundle(alter(files)),
    opening,
    chain: 'none',
  });
  expect(failedChecks(checks)[0]?.name).toBe(name);
});

test('N6: a page is left alone while it is right, and written again when it is damaged or deleted', async () => {
  const evidence = `${uid}-evidence-0-result`;
  const parts = `${uid}-parts-0-result`;
  const contents = () => [evidence, parts].map((name) => published.configMaps.get(name)?.binaryData);
  const before = contents();
  const writes = published.writes;
  await published.reconcile();
  expect(published.writes).toBe(writes);
  published.store({ ...published.configMaps.get(evidence)!, binaryData: { 'evidence.json.0.br': 'AAAA' } });
  published.delete(parts);
  await published.reconcile();
  expect(contents()).toEqual(before);
});
