/** `npm run times` records the CPU times that this checkout's test runs have measured. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shortTests } from './testing/projects.ts';
import { root } from './testing/repository.ts';
import { longFiles } from './testing/runs.ts';
import { say } from './testing/stage.ts';
import { tiersOf } from './testing/tiers.ts';
import { readMeasured, RECORDED, RECORDED_FILE, updated } from './testing/times.ts';

const files = { short: shortTests(), long: longFiles() };
const times = updated(RECORDED, readMeasured(), files);
writeFileSync(join(root, RECORDED_FILE), `${JSON.stringify(times, undefined, 2)}\n`);

const { fast, slow } = tiersOf(files.short, times.short);
say(`Wrote ${RECORDED_FILE}. The fast tier has ${fast.length} files, and the slow tier ${slow.length}.`);
for (const length of ['short', 'long'] as const) {
  const unmeasured = files[length].filter((file) => !(file in times[length]));
  if (unmeasured.length > 0) say(`${unmeasured.length} files have no time at their ${length} length yet.`);
}
