/**
 * Measures whether a number is right or says that it is not. Only seeds below 1000 may set a
 * constant.
 *
 *   node tools/bench/bias/main.ts [FIRST_SEED] [SCENARIOS] [DRAWS] [FAMILY]
 */
import { setFlagsFromString } from 'node:v8';
import { alignColumns } from '@scs/runtime';
import { step } from '../../scripts/host/progress.ts';
import { fitFamily } from './fits.ts';
import { scoreTable, type Family, type Measured } from './score.ts';
import { sqlFamily } from './sql.ts';

const FAMILIES: Readonly<Record<string, Family>> = {
  sql: sqlFamily({ hasCellLosses: true }),
  'sql-without-losses': sqlFamily({ hasCellLosses: false }),
  fits: fitFamily,
};

// PostgreSQL runs too little here to repay its optimisation.
setFlagsFromString('--no-wasm-dynamic-tiering --no-wasm-tier-up --semi-space-growth-factor=16');

const [firstSeed = 1000, scenarios = 240, draws = 6] = process.argv.slice(2, 5).map(Number);
const wanted = process.argv[5];

for (const [name, family] of Object.entries(FAMILIES)) {
  if (wanted !== undefined && wanted !== name) continue;
  const measured: Measured[] = [];
  await step(`${name}: ${scenarios} scenarios from seed ${firstSeed}, with ${draws} draws each`, async () => {
    for (let seed = firstSeed; seed < firstSeed + scenarios; seed++) measured.push(await family(seed, draws));
  });
  console.log(alignColumns(scoreTable(measured)).join('\n'));
}
