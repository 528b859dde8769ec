import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { fileRecords, studyPolicy, Trial } from '@scs/trial';
import { COMPANIES, writeCampaign } from '../../../examples/campaign/generate.ts';
import { ROOT } from '../page.ts';
import { statementOf } from './questions.ts';
import { PLAN } from './year.ts';

const NAMES = readdirSync(join(ROOT, 'examples/campaign'))
  .filter((file) => file.endsWith('.sql'))
  .map((file) => basename(file, '.sql'));

const ending = new DisposableStack();
afterAll(() => ending.dispose());
const folder = ending.use(mkdtempDisposableSync(join(tmpdir(), 'campaign-')));
writeCampaign(folder.path, 500);
const data = COMPANIES.map((company) => join(folder.path, company));
const trial = new Trial(ending.use(await fileRecords({ data, identifier: 'email' })), studyPolicy());

test('the benchmark asks every statement of the example', () =>
  expect(NAMES.toSorted()).toEqual(Object.keys(PLAN).toSorted()));

test.each(NAMES)('%s.sql is planned over the generated files', async (name) => {
  const { statements } = await trial.plan({ text: statementOf(name), name });
  expect(statements[0]!.aggregates).not.toEqual([]);
});
