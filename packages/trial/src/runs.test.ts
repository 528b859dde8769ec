import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fileRecords } from './local-data/file-records.ts';
import { privateFolder } from './index.ts';
import { Trial } from './trial.ts';

test('runs go on after a refused first one, and fail only if all are refused', async () => {
  using folder = privateFolder();
  const path = join(folder.path, 'sale.csv');
  const rows = Array.from({ length: 1000 }, (_, i) => `${i},${i % 100},${1000 + 7 * i}`);
  writeFileSync(path, ['subject,age,amount', ...rows].join('\n'));
  using records = await fileRecords({ data: [path] });
  const trial = new Trial(records);
  const source = { text: 'SELECT sum(amount) FROM sale WHERE age < 1', name: 'test' };
  const options = { seed: 0, noise: 'normal' as const };
  while (options.seed < 20 && (await trial.ask(source, options).catch(() => undefined))) options.seed++;
  await expect(trial.ask(source, options)).rejects.toThrow('all noise');
  await expect(trial.ask(source, { ...options, runs: 20 })).resolves.toMatchObject({ trial: { runs: 20 } });
  await expect(trial.ask(source, { noise: false, runs: 3 })).rejects.toThrow('all noise');
});
