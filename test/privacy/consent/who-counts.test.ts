/**
 * Properties of who counts (rule C4), over seeded histories of files, manifests, restores and each
 * person's own acts. A person has doubles in the same Vault, whose lives differ from hers in one act.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { aClinic, USAGES, type Act, type Day, type Life, type Seen, type Usage } from './clinic.ts';

const DAYS = 3;
const PEOPLE = 10;
const SEED = Number(process.env['SCS_SEED'] ?? 1);

const aUsage = fc.constantFrom(...USAGES);
const decision = (does: 'granted' | 'revoked'): fc.Arbitrary<Act> =>
  fc.oneof(
    fc.record({ does: fc.constant(does), usage: aUsage, where: fc.constantFrom('page', 'form') }),
    fc.constant({ does, usage: 'marketing', where: 'crm' } as const),
  );
const anEraser = fc.constantFrom('subject', 'operator');
const anAct = fc.oneof(
  { weight: 4, arbitrary: fc.constant<Act>({ does: 'visits' }) },
  { weight: 4, arbitrary: decision('granted') },
  { weight: 2, arbitrary: decision('revoked') },
  { weight: 1, arbitrary: anEraser.map((by): Act => ({ does: 'erases', by })) },
);
const eachDay = <T>(one: fc.Arbitrary<T>) => fc.array(one, { minLength: DAYS, maxLength: DAYS });
const aPerson = fc.record({
  life: eachDay(fc.array(anAct, { maxLength: 3 })),
  moment: fc.record({ day: fc.nat(DAYS - 2), place: fc.nat(3) }),
  objection: decision('revoked'),
  eraser: anEraser,
});
const aHistory = fc.record({
  days: eachDay<Day>(
    fc.record({
      grant: fc.constantFrom<readonly Usage[]>([], ['analytics'], ['analytics', 'training'], USAGES),
      isReversed: fc.boolean(),
      mishap: fc.constantFrom('restart', 'restore', undefined, undefined),
    }),
  ),
  people: fc.array(aPerson, { minLength: PEOPLE, maxLength: PEOPLE }),
});
type Person = typeof aPerson extends fc.Arbitrary<infer P> ? P : never;

const doublesOf = ({ life, moment, objection, eraser }: Person) => {
  const withActs = (...more: readonly Act[]): Life =>
    life.map((acts, day) => (day === moment.day ? acts.toSpliced(moment.place, 0, ...more) : acts));
  const where = eraser === 'subject' ? 'page' : 'form';
  return {
    self: life,
    objecting: withActs(objection),
    erased: withActs({ does: 'erases', by: eraser }),
    revoking: withActs(...USAGES.map((usage): Act => ({ does: 'revoked', usage, where }))),
  };
};

/** Judges one person by the promise alone: she needs a grant, or a stated basis and no objection. */
const complaintsOf = (acts: readonly Act[], { grant }: Day, { usages }: Seen): string[] => {
  const did = (does: 'granted' | 'revoked', usage: Usage): boolean =>
    acts.some((act) => act.does === does && act.usage === usage);
  const wasErased = acts.some(({ does }) => does === 'erases');
  const objects = USAGES.some((usage) => did('revoked', usage) && !did('granted', usage));
  const isUntouched = acts.some(({ does }) => does === 'visits') && acts.every(({ does }) => does === 'visits');
  const complaints: string[] = [];
  for (const usage of USAGES) {
    const isStated = grant.includes(usage);
    if (isUntouched && isStated && !usages.includes(usage)) complaints.push('the basis misses her');
    if (!usages.includes(usage) || did('granted', usage)) continue;
    if (!isStated) complaints.push('she counts on a basis that is not stated');
    if (objects) complaints.push('a basis covers her although she objects');
    if (wasErased) complaints.push('a basis covers her although she was erased');
  }
  return complaints;
};
const exceeds = (one: Seen, other: Seen): boolean => one.usages.some((usage) => !other.usages.includes(usage));
const visitsIn = (days: Life): number => days.flat().filter(({ does }) => does === 'visits').length;

const histories = await fc.sample(fc.noBias(aHistory), {
  seed: SEED,
  numRuns: soak({ short: 1, long: 8 }),
});

test.each(histories)('C4: history %#', { timeout: 300_000 }, async ({ days, people }) => {
  const doubles = people.map(doublesOf);
  const lives = new Map<string, Life>(
    doubles.flatMap((each, i) => Object.entries(each).map(([role, life]) => [`${role}-${i}`, life] as const)),
  );
  const clinic = await aClinic(lives);
  const broken = new Map<string, string>();
  const complain = (complaint: string, name: string, day: number): void =>
    void broken.set(complaint, `${name} on day ${day}: ${JSON.stringify(lives.get(name))}`);

  for (const [day, events] of days.entries()) {
    const see = await clinic.live(day, events);
    for (const i of people.keys()) {
      if (exceeds(see(`objecting-${i}`), see(`self-${i}`))) complain('an objection adds her', `objecting-${i}`, day);
      if (exceeds(see(`erased-${i}`), see(`self-${i}`))) complain('an erasure adds her', `erased-${i}`, day);
      if (exceeds(see(`erased-${i}`), see(`revoking-${i}`)))
        complain('an erasure protects less than a revocation', `erased-${i}`, day);
    }
    const seeAgain = day === DAYS - 1 ? await clinic.readAgain() : see;
    for (const [name, life] of lives) {
      const lived = life.slice(0, day + 1);
      for (const complaint of complaintsOf(lived.flat(), events, see(name))) complain(complaint, name, day);
      const erasedOn = lived.findLastIndex((acts) => acts.some(({ does }) => does === 'erases'));
      if (see(name).records > visitsIn(lived.slice(Math.max(erasedOn, 0))))
        complain('her erased records are back', name, day);
      if (JSON.stringify(seeAgain(name)) !== JSON.stringify(see(name)))
        complain('reading again changes her', name, day);
    }
  }
  expect(Object.fromEntries(broken), JSON.stringify(days)).toEqual({});
});
