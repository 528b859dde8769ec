/**
 * Pins the digests that plans.jsonl lacks, and those of an unreleased planner: node test/sql/pinned/pin.ts
 * To add a case, add its line with `{}` for its digests. Do the same to a case whose plan had a known fault.
 */
import { writeFileSync } from 'node:fs';
import { SettlingGroup } from '../front-ends/settling-group.ts';
import { digestsUnder, pinnedFor, PINS_FILE, readPins } from './digests.ts';

/** Approvals and answers exist for the plans of this planner and all before it, so their digests never change. */
const LAST_RELEASED = 8;

await using group = await SettlingGroup.start();
const lines: string[] = [];
for (const [section, cases] of Object.entries(readPins())) {
  for (const [text, pinned] of Object.entries(cases)) {
    const digests = Object.fromEntries(Object.entries(pinned).filter(([planner]) => Number(planner) <= LAST_RELEASED));
    const isNew = Object.keys(digests).length === 0;
    for (const [planner, digest] of await digestsUnder(section, text, group))
      if ((isNew || planner > LAST_RELEASED) && digest !== pinnedFor(digests, planner)) digests[planner] = digest;
    lines.push(`${JSON.stringify([section, text, digests])}\n`);
  }
}
writeFileSync(PINS_FILE, lines.join(''));
