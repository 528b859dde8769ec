/** `npm run times` records the CPU times that this checkout's test runs have measured. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shortTests } from './testing/projects.ts';
import { root } from './testing/repository.ts';
import { longFiles } from './testing/runs.ts';
import { say } from './testing/stage.ts';
import { tiersOf } from './testing/tiers.ts';
import { readMeasured, RECORDED, RECORDED_FILE, speedOf, updated } from './testing/times.ts';

const measured = readMeasured();
const speed = speedOf(RECORDED, measured);
if (speed === undefined) {
  say('Too few files have run in this checkout to tell how fast the machine is. Run make test first.');
  process.exit(2);
}
say(`One second of this machine counts as ${speed.toFixed(2)} recorded seconds.`);

const files = { short: shortTests(), long: longFiles() };
const times = updated(RECORDED, measured, speed, files);
writeFileSync(join(root, RECORDED_FILE), `${JSON.stringify(times, undefined, 2)}\n`);

const { fast, slow } = tiersOf(files.short, times.short);
say(`Wrote ${RECORDED_FILE}. The fast tier has ${fast.length} files, and the slow tier ${slow.length}.`);
for (const length of ['short', 'long'] as const) {
  const unmeasured = files[length].filter((file) => !(file in times[length]));
  if (unmeasured.length > 0) say(`${unmeasured.length} files have no time at their ${length} length yet.`);
}
