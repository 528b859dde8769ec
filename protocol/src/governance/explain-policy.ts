/** Explains a policy in plain words to the people whose data it governs (rules G1, G5). */
import { rhoOfEpsilon } from '../core/amounts.ts';
import type { Genesis } from './genesis.ts';
import { usages, type Policy, type Usage } from './policy.ts';
import { ceilDivide } from '../privacy/interval-arithmetic.ts';
import { bestFactGuessPercent, bestGuessPercent } from '../privacy/privacy-loss.ts';
import { firstPolicy, type PolicyRecord, type ProposalVote } from './proposal.ts';
import { lossUnder, totalMicroRho, yearlyMicroRho } from './yearly-limit.ts';
import { isPilot, pilotSentences } from './pilot.ts';

export interface PolicySection {
  readonly heading: string;
  readonly sentences: readonly string[];
}

/** Returns "a, b and c". */
const listText = (words: readonly string[]): string => words.join(', ').replace(/, ([^,]*)$/, ' and $1');
const timeText = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
const SPANS = Object.entries({ day: 86_400_000, hour: 3_600_000, minute: 60_000, second: 1000, millisecond: 1 });

/** Writes a duration in the largest unit that divides it, such as "day" or "36 hours". */
const durationText = (ms: number): string => {
  const [unit, length] = SPANS.find(([, unitMs]) => ms % unitMs === 0)!;
  return ms === length ? unit : `${ms / length} ${unit}s`;
};

/** One Vault's part of a person's yearly privacy loss, in millionths of rho (zCDP). */
const yearlyInOneVault = (policy: Policy): bigint =>
  ceilDivide(yearlyMicroRho(policy), BigInt(policy.privacy.vaultsPerPerson ?? 1));

/**
 * Says how well one can guess whether a person is in a Vault. This is the worst case, which a
 * partner can reach in a join if it knows just the person's address.
 */
export const oddsSentence = (
  policy: Policy,
  guess = 'Whoever asks can try to guess whether a named person is in one particular data store.',
): string => {
  const percent = bestGuessPercent(yearlyInOneVault(policy));
  return percent < 100
    ? `${guess} With the answers of one year, they are right in at most ${percent} of 100 cases, where a coin is right in 50.`
    : `${guess} The answers of one year can make that guess all but certain.`;
};

/** A fact about somebody who is known to be in the data is easier to guess than membership. */
const factOddsSentence = (policy: Policy): string => {
  const { vaultsPerPerson = 1 } = policy.privacy;
  const inOne = bestFactGuessPercent(yearlyInOneVault(policy));
  const inAll = bestFactGuessPercent(yearlyMicroRho(policy));
  const guess = 'They can also try to guess a fact about a person whom they know to be there, such as a diagnosis.';
  if (inOne === 100) return `${guess} The answers of one year can make that guess all but certain.`;
  const aboutOne = `${guess} If one data store records the fact, they are right in at most ${inOne} of 100 cases.`;
  if (vaultsPerPerson === 1) return aboutOne;
  const aboutAll = inAll < 100 ? `they are right in at most ${inAll}` : 'the guess can be all but certain';
  return `${aboutOne} If ${vaultsPerPerson} data stores record it, ${aboutAll}.`;
};

function* totalLossSentences(record: PolicyRecord, now: number): Generator<string> {
  const { policy, granted, epoch } = record;
  const since = granted || epoch === 0 ? 'the group began' : 'this version of the rules came into force';
  yield `Losses add up over the years. Since ${since}, the budgets have allowed ${lossUnder(policy, totalMicroRho(record, now))} in all.`;
  if (!policy.privacy.yearlyLimit)
    yield 'These rules state no yearly limit. With each vote to bring budgets back early, more can be lost.';
}

function* limitSentences(record: PolicyRecord, now: number | undefined): Generator<string> {
  const { policy } = record;
  const { yearlyLimit, demo } = policy.privacy;
  const year = yearlyLimit ? 'a calendar year' : 'a year';
  if (demo) yield 'These rules are for a demo. They are not meant to protect real people.';
  yield 'A privacy loss says how much results can tell about one person. It is written as epsilon and delta, and smaller numbers tell less.';
  yield `In ${year}, all tasks together may cost a person at most ${lossUnder(policy, yearlyMicroRho(policy))}.`;
  if (yearlyLimit?.schedule)
    yield `A year's whole budget can be spent in December, and the next year's begins in January. Two adjacent years together allow ${lossUnder(policy, 2n * yearlyMicroRho(policy))}.`;
  yield oddsSentence(policy);
  yield factOddsSentence(policy);
  if (record.epoch > 0)
    yield 'A year in which a vote changed these limits can cost more, because the earlier ones count too.';
  if (now !== undefined) yield* totalLossSentences(record, now);
}

/** Says what a person can lose. With `now`, the policy is in force, and the total is told too. */
export const explainLimit = (record: PolicyRecord, now?: number): readonly string[] => [...limitSentences(record, now)];

const budgetSentences = (policy: Policy, budgetedUsages: readonly Usage[]): string[] => {
  if (budgetedUsages.length === 0) return [];
  const { subjectLimitMicroRho: limits, maxEpsilonPerTask } = policy.privacy;
  const lossByUsage = budgetedUsages.map((usage) => `${lossUnder(policy, limits[usage])} for ${usage}`);
  return [
    `Each person has a budget for each purpose. Over all companies and all tasks, it allows at most ${listText(lossByUsage)}.`,
    `One task may cost at most ${lossUnder(policy, rhoOfEpsilon(maxEpsilonPerTask))} at each company that holds the person's data. These losses add up, and stay within the budget.`,
  ];
};

const replenishmentSentence = ({ privacy, epoch }: Policy): string => {
  if (privacy.yearlyLimit?.schedule === 'atOnce') return 'A spent budget comes back on 1 January, and never sooner.';
  if (privacy.yearlyLimit?.schedule === 'carryOver')
    return "Each quarter adds a fourth of the year's budget. Unused budget carries over, and lapses on 1 January.";
  if (privacy.yearlyLimit) return 'A spent budget comes back with each quarter of the year, and never sooner.';
  return privacy.replenishEpochs === undefined
    ? 'A spent budget comes back only when two of the three masters vote for it.'
    : `A spent budget comes back every ${durationText(privacy.replenishEpochs * epoch.lengthMs)}, or sooner when two masters vote for it.`;
};

const collusionText = (count: number): string => {
  if (count === 0) return 'no other company works';
  return count === 1 ? 'at most 1 other company works' : `at most ${count} other companies work`;
};

const assumptionSentences = (policy: Policy, budgetedUsages: readonly Usage[]): string[] => {
  const { vaultsPerPerson: most, colludingEnterprises: colluding } = policy.privacy;
  if (most === undefined || budgetedUsages.length === 0) return [];
  const loss = (times: bigint): string => lossUnder(policy, times * yearlyMicroRho(policy));
  const promise = `Companies keep their data in data stores, called Vaults. These limits hold in full for a person whose data is in up to ${most} of them, and nobody checks how many hold a person.`;
  if (colluding === undefined)
    return [
      `${promise} Beyond that, the budget grows with the number of Vaults: in ${2 * most} it is twice as large, and a year allows ${loss(2n)}.`,
    ];
  return [
    `${promise} Beyond that, the budget grows with the square of the number of Vaults: in ${2 * most} it is up to four times as large, and a year allows ${loss(4n)}.`,
    `A Vault may add only a share of the noise, and rely on other Vaults for the rest. The limits then hold as long as ${collusionText(colluding)} together with whoever asks.`,
  ];
};

/** A vote can't take back what a person in more Vaults has lost (rule B1). */
const EARLIER_PROMISE =
  'If an earlier version of these rules promised less, the larger promise begins when the budgets next come back.';

function* useSentences(record: PolicyRecord, now: number | undefined): Generator<string> {
  const { policy } = record;
  const { version, privacy, fees } = policy;
  const limits = privacy.subjectLimitMicroRho;
  const budgetedUsages = usages.filter((usage) => limits[usage] > 0n);
  const closedUsages = usages.filter((usage) => limits[usage] === 0n);
  const actorSharePercent = privacy.actorShareBasisPoints / 100;
  yield 'Three operators, called masters, set these rules. A change needs the votes of two.';
  yield "A person's data is used only for purposes to which that person has consented.";
  yield 'Whoever asks gets totals or a trained model, with random noise in them, and never the records.';
  yield 'A task may also pick people for a message. The company that holds their data sends it, and whoever asked gets no names.';
  yield `A group that counts fewer than ${privacy.minimumResultCardinality} people, noise included, is left out of a result.`;
  yield* limitSentences(record, now);
  yield* budgetSentences(policy, budgetedUsages);
  yield* assumptionSentences(policy, budgetedUsages);
  if (version > 1 && privacy.vaultsPerPerson !== undefined) yield EARLIER_PROMISE;
  if (closedUsages.length > 0)
    yield `There is no budget for ${listText(closedUsages)} use, so no total or model can be asked for it.`;
  yield replenishmentSentence(policy);
  if (actorSharePercent < 100) yield `One company that asks may use ${actorSharePercent} % of a budget at a time.`;
  yield `${fees.shares.dividends / 100} % of each fee is set aside for the people whose data was used.`;
}

/** A pilot promises only what each Vault enforces alone, and that follows from the first policy. */
const pilotUseSentences = (record: PolicyRecord, first: PolicyRecord, now: number | undefined): readonly string[] => {
  const { policy } = record;
  const budgetedUsages = usages.filter((usage) => policy.privacy.subjectLimitMicroRho[usage] > 0n);
  return [
    "The group's operator sets these rules, by the votes of two of its three servers, called masters.",
    "A person's data is used only for purposes to which that person has consented.",
    'Whoever asks gets totals or a trained model, with random noise in them, and never the records.',
    `A group that counts fewer than ${policy.privacy.minimumResultCardinality} people, noise included, is left out of a result. Other members and the operator could still see its totals, with their noise.`,
    ...explainLimit(first, now),
    ...assumptionSentences(first.policy, budgetedUsages),
    'The following limits also rely on the masters.',
    ...budgetSentences(policy, budgetedUsages),
    replenishmentSentence(policy),
  ];
};

const sourceSentence = (fingerprint: string, commit: string | undefined): string =>
  commit
    ? `One allowed program has the fingerprint ${fingerprint}. The policy says that it was built from commit ${commit} of the source code. Anybody with that code can build it again and compare.`
    : `One allowed program has the fingerprint ${fingerprint}. The policy does not say from which source code it was built.`;

function* programSentences(policy: Policy, genesis: Pick<Genesis, 'enclave'>): Generator<string> {
  const { measurements, hostData = [], sources } = policy.enclave;
  yield 'A task reads the data only in an enclave: a sealed part of a computer that proves, by a fingerprint, which program it runs.';
  if (genesis.enclave.kind === 'simulated') {
    yield 'The enclaves of this group are simulated: no hardware keeps out whoever runs the machine.';
    for (const measurement of measurements) yield sourceSentence(measurement, sources?.[measurement]);
  } else {
    for (const digest of hostData) yield sourceSentence(digest, sources?.[digest]);
    for (const measurement of measurements)
      yield `A program may run on the operating system with the fingerprint ${measurement}.`;
  }
  yield 'Code from whoever asks runs only in a sandbox within such a program, and only if the company that holds the data allows it.';
}

const votersText = (votes: readonly ProposalVote[]): string =>
  listText(votes.map(({ master, key }) => `master ${master} (key ${key.slice(0, 8)})`));

const voteSentence = ({ name, reason, votes }: PolicyRecord['proposals'][number]): string => {
  const yesVotes = votes.filter(({ approve }) => approve);
  const noVotes = votes.filter(({ approve }) => !approve);
  const dissent = noVotes.length > 0 ? `, and a no from ${votersText(noVotes)}` : '';
  return `The proposal ${name} got a yes from ${votersText(yesVotes)}${dissent}. Its reason: "${reason}"`;
};

/** The person's page opens each section by itself, so each defines the terms that it uses. */
const MASTERS = 'The three servers that vote on the rules are called masters.';
const PILOT_TERMS = [
  MASTERS,
  "A company's data store is called a Vault, and the program that adds up the Vaults' totals is called the aggregator.",
  'An enclave is a sealed part of a computer.',
];

export const explainPolicy = (
  record: PolicyRecord,
  genesis: Pick<Genesis, 'enclave' | 'profile' | 'policy' | 'time'>,
  now?: number,
): readonly PolicySection[] => {
  const { policy, time, proposals } = record;
  return [
    {
      heading: 'What may be done with the data',
      sentences: isPilot(genesis)
        ? pilotUseSentences(record, firstPolicy(genesis), now)
        : [...useSentences(record, now)],
    },
    {
      heading: 'By which programs',
      sentences: isPilot(genesis)
        ? [...PILOT_TERMS, ...pilotSentences(genesis)]
        : [...programSentences(policy, genesis)],
    },
    {
      heading: 'Since when',
      sentences: [
        `Version ${policy.version} of the policy came into force at ${timeText(time)}.`,
        'A task stays under the version that was in force when it was admitted.',
      ],
    },
    {
      heading: 'Who voted for it',
      sentences:
        proposals.length > 0
          ? [MASTERS, ...proposals.map(voteSentence), `All else is as in version ${policy.version - 1}.`]
          : ['Nobody voted: the group was founded with this policy.'],
    },
  ];
};
