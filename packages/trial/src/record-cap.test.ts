/** People above the record cap, from the files to the answer (rule B4). */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { RECORD_CAP } from '@scs/protocol/plan';
import { answerOf } from '@scs/client/internal/sql/output/json.ts';
import { withTableFile } from '@scs/client/tables';
import { fileRecords } from './local-data/file-records.ts';
import { privateFolder } from './index.ts';
import { Trial } from './trial.ts';

const catalogue = withTableFile('{ table: shop.sale, columns: { units: integer } }', 'sale.yaml', 'CatalogueInvalid');

test(
  'B4: a person above the cap adds nothing and is counted, and one at the cap stays',
  { timeout: 60_000 },
  async () => {
    using folder = privateFolder();
    const path = join(folder.path, 'sale.csv');
    const counts = [RECORD_CAP + 1, RECORD_CAP, ...Array.from({ length: 498 }, () => 1)];
    writeFileSync(path, `subject,units\n${counts.map((count, i) => `${i},1\n`.repeat(count)).join('')}`);
    await expect(fileRecords({ data: [path], catalogue })).rejects.toThrow('"0" has more than 100,000 records');
    const mappings = [{ settings: { accept: ['beyond-record-cap', 'person-placeholder'] } }];
    using records = await fileRecords({ data: [path], catalogue, mappings });
    const source = { text: 'SELECT count(DISTINCT subject) AS people FROM sale', name: 'test' };
    const answer = answerOf(await new Trial(records).ask(source, { budget: 90, noise: false }), new Date());
    expect(answer.tasks).toMatchObject([{ capped: { value: 1 } }]);
    expect(answer.statements[0]!.rows).toMatchObject([{ people: { value: 499, truth: 500 } }]);
    expect(answer.statements[0]!.notes.join()).toContain('above the record cap of 100,000, here 1.');
  },
);
