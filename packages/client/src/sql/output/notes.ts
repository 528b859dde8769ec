/** The sentences beside an answer: what is missing from it, what is biased, and what it cost. */
import { identifierName } from '@scs/protocol/catalogue';
import {
  distinctNotes,
  ifSettable,
  mention,
  MORE_BUDGET,
  msg,
  noteOf,
  perTool,
  reworded,
  withAdvice,
  type Note,
} from '@scs/protocol/core';
import { isJoin, MAX_CARRIED_GROUPS, MAX_SUBJECT_PAIRS } from '@scs/protocol/sql';
import { formatNumber } from '@scs/statistics/numbers';
import { personLossText } from '@scs/protocol/privacy';
import { budgetName, isPilot } from '@scs/protocol/governance';
import {
  clipsWithinLimit,
  isAdditive,
  plainSum,
  populationOf,
  type PrintableStatement,
  type StatementResult,
} from '@scs/statistics/answer';
import { countsValues, foundKeysIn, momentsAt, OTHER_KEY, writtenLabel } from '@scs/planner/formats';
import { dominantPart } from '../asking/bounds/dominant-cell.ts';
import type { ReleasedTask } from '../asking/runner.ts';
import type { AnsweredStatement } from '../asking/stored/reuse.ts';
import { aloneWarning, combinationNote } from './combination-notes.ts';
import { leadingNotes, limitNotes } from './bounds.ts';
import { cappedWarning } from './capped.ts';
import type { PrintableAnswer, PrintableTask, PrintableTrial } from './printable-answer.ts';
import { faintNotes, rankingNotes } from './ranking-notes.ts';
import { samplingNotes, unsampledNote } from './sampling.ts';
import {
  estimateNotes,
  biasNotes,
  peopleText,
  uncheckedNotes,
  unevenNotes,
  unmeasuredNotes,
} from './clipping-notes.ts';
import { IMPORTS_UNKNOWN, incompleteNotes, OF_PILOT, PROVISIONAL, unconfirmedNotes } from '../../result/notes.ts';
import { messageIn, type Tool } from './tools.ts';
import { binsNotes } from './bins-note.ts';

const MAX_NAMED_CELLS = 6;

/** The Tasks behind the statements, each once. */
export const releasesOf = (statements: readonly AnsweredStatement[]): ReleasedTask[] => {
  const releases = statements.flatMap(({ answers }) =>
    answers.flatMap(({ release, combinedWith }) => [release, ...combinedWith]),
  );
  const byTask = new Map(releases.map((release) => [release.task, release]));
  return [...byTask.values()];
};

/** Such as "1 of 3 cells is suppressed (unknown)". */
export const suppressedCells = ({ suppressed, cells }: StatementResult): string => {
  if (cells === 1) return 'The answer is suppressed';
  const names = suppressed.map((keys) => keys.map((key) => String(key ?? 'NULL')).join(' / ') || 'the total');
  const which = names.length <= MAX_NAMED_CELLS ? ` (${names.join('; ')})` : '';
  return `${suppressed.length} of ${cells} cells ${suppressed.length === 1 ? 'is' : 'are'} suppressed${which}`;
};

export const suppressedCellsText = (result: StatementResult, threshold: number | string): string => {
  const orFaint = result.hasFaintCells ? ', or no number stands out from the noise' : '';
  return `${suppressedCells(result)}, because the noised count of people is below ${threshold}${orFaint}.`;
};

const suppressionNote = ({ statement, answers, result }: AnsweredStatement): Note[] => {
  if (result.suppressed.length === 0) return [];
  const text = suppressedCellsText(result, Math.max(...answers.map(({ release }) => release.threshold)));
  const withheld = result.columns.filter((_, i) => result.rows.some((row) => row[i]!.isWithheld));
  if (withheld.length > 0)
    return [
      noteOf(
        'column-withheld',
        `${text} So ${withheld.map(({ name }) => name).join(', ')} is withheld where it needs such a cell. Group more coarsely, or list the common values in WHERE.`,
        { columns: withheld.map(({ name }) => name) },
      ),
    ];
  const computed = statement.columns.filter(({ direct, measures }) => !direct && measures.length > 0);
  if (computed.length === 0 && result.hidesOnlyOuterCells)
    return [noteOf('no-other-cells', `No other cell stood out. ${text}`)];
  if (computed.length === 0 || result.cells === 1) return [noteOf('cells-suppressed', text)];
  const columns = computed.map(({ name }) => name);
  return [noteOf('cells-suppressed', `${text} Totals and ranks leave them out.`, { columns })];
};

/**
 * Says how many of a person's events a join keeps, such as "the latest 16 events of
 * retail.purchase". Returns undefined if it keeps them all.
 */
export const carriedText = ({ aggregates }: PrintableStatement): string | undefined => {
  const partials = aggregates.flatMap(({ clipped }) => clipped?.partials ?? []);
  const ofEvents = partials.filter(({ limit }) => limit !== MAX_SUBJECT_PAIRS);
  const parts = new Set(
    ofEvents.map(({ domain, limit }) => `${limit} ${limit === 1 ? 'event' : 'events'} of ${domain}`),
  );
  const events = parts.size > 0 ? `the latest ${[...parts].join(' and ')}` : undefined;
  if (ofEvents.length === partials.length) return events;
  return `${events ?? 'its matches'}, up to ${formatNumber(MAX_SUBJECT_PAIRS)} pairs a person`;
};

/** Warns that people may have more events than a row of a join has room for. */
export const clippingNote = ({ statement, answers, result: { clipped, scaling } }: AnsweredStatement): Note[] => {
  if (!clipped || !scaling?.isClipped) return [];
  const partials = statement.aggregates.flatMap((one) => one.clipped?.partials ?? []);
  const { domain, limit, most } = partials.find((one) => one.most !== undefined) ?? partials[0]!;
  const noteWith = (text: string): Note => noteOf('join-clipped', text, { table: domain });
  const verb = answers.some(({ release }) => isJoin(release.plan)) ? 'carries' : 'is joined with';
  const hadTooMany = `had more than a row ${verb}, which is ${carriedText(statement)} in each Vault`;
  const isHidden = clipped.interval.low <= 0;
  if (isHidden && most === undefined)
    return [
      noteWith(
        `May be biased: noise hides whether anybody ${hadTooMany}. If nobody has, say so by maxRows in the table file.`,
      ),
    ];

  const who = isHidden ? `up to ${formatNumber(clipped.interval.high)} people` : peopleText(clipped).toLowerCase();
  const fault = `May be biased: ${who} ${hadTooMany}.`;
  // More room would still leave the mark, unless it reaches the table's own limit.
  if (limit >= MAX_CARRIED_GROUPS || (isHidden && most! > MAX_CARRIED_GROUPS))
    return [noteWith(`${fault} Narrow WHERE.`)];
  const wanted = most !== undefined && most <= MAX_CARRIED_GROUPS ? most : 2 * limit;
  const widerTable = `${domain}(events => ${Math.min(wanted, MAX_CARRIED_GROUPS)})`;
  return [withAdvice(noteWith(`${fault} Narrow WHERE, or write ${widerTable}.`), fault, `Write ${widerTable}.`)];
};

/** The name in SQL of the identifier by which the result's people were matched, if they were. */
export const matchedBy = ({ plan }: Pick<ReleasedTask, 'plan'>): string | undefined =>
  isJoin(plan) ? identifierName(plan.identifier) : undefined;

const matchingNote = ({ answers: [first], result: { suppressed, cells } }: AnsweredStatement): Note[] => {
  const name = first && matchedBy(first.release);
  if (!name) return [];
  const doubt = noteOf(
    'few-matches',
    `If you expected more people, ask the Vaults' owners whether all spell and hash ${name} by the same rules, without a salt, and have imported the consents to matching.`,
    { columns: [name] },
  );
  return [
    ...(suppressed.length === cells ? [doubt] : []),
    noteOf(
      'people-matched',
      `People are matched by ${name} in ${first.release.joined?.join(', ') ?? 'the Vaults'}, and no other Vault was asked. Somebody who has no ${name} or another one in a Vault, or does not consent to matching there, looks like a stranger to it.`,
      { columns: [name], sites: first.release.joined ?? [] },
    ),
  ];
};

const dominanceNote = ({ statement: { aggregates }, answers }: AnsweredStatement): Note[] => {
  const [part] = answers.flatMap((answer, i) => dominantPart(aggregates[i]!, answer, answer.release.plan) ?? []);
  if (!part) return [];
  return [
    noteOf(
      'dominant-cell',
      msg`${String(part.value ?? 'NULL')} sets the noise of all cells. Asked again${ifSettable(msg` with ${mention('fresh')}, or`)} for other days, the small cells get less noise, unless a Vault takes only approved statements.`,
    ),
  ];
};

const derivationNote = ({ answers }: AnsweredStatement): Note[] =>
  answers.some(({ rollUp }) => rollUp)
    ? [
        noteOf(
          'rolled-up',
          msg`The numbers follow from a finer table that is stored.${ifSettable(msg` ${mention('fresh')} asks for them directly.`)}`,
        ),
      ]
    : [];

/** Says that a search found `count` values of a free text, and that one row holds all others. */
const keySearchNote = (count: number, isOtherRowCut: boolean, isTopList = false): Note => {
  if (count === 0)
    return noteOf(
      'no-keys-found',
      `No value of the free text was common enough to be found, so all are in the row ${OTHER_KEY}. Raise the budget, or name values with WHERE ... IN (...).`,
    );
  const values = count === 1 ? 'value' : 'values';
  const place = isOtherRowCut ? 'which you see without the LIMIT' : 'which ORDER BY puts last';
  const text = isTopList
    ? `A private search chose ${count} ${values} for this list. All others are in the row ${OTHER_KEY}. The search goes by people, not by rows, and can miss a value, above all a long one or one near the end of the list. Without the LIMIT you see all that it found.`
    : `A private search found ${count} common ${values} of the free text. All others are in the row ${OTHER_KEY}, ${place}. The search can miss a value, above all a long one.`;
  return noteOf('keys-searched', text);
};

const foundKeysNotes = ({ statement, result }: AnsweredStatement): Note[] => {
  const { aggregates, postProcessing, unlimitedPostProcessing } = statement;
  const hasLimit = postProcessing.sql !== unlimitedPostProcessing.sql;
  const isOtherRowCut = hasLimit && !result.rows.flat().some(({ text }) => text === OTHER_KEY);
  const notes = aggregates.flatMap(({ dimensions, isTopList }) => {
    const searches = dimensions.flatMap((dimension) => foundKeysIn(dimension) ?? []);
    return searches.map(({ keys }) => keySearchNote(keys.length, isOtherRowCut, isTopList));
  });
  return distinctNotes(notes);
};

const DISTINCT_NOTE = noteOf(
  'distinct-lower-limit',
  'A distinct count is a lower limit: it counts the values that enough people have to stand out from the noise. Its interval reaches up to the number of possible values.',
);

/** PostgreSQL's types text, char and varchar. */
const TEXT_OIDS = new Set([25, 1042, 1043]);

/** A text such as '54.05%' looks exact. */
const noisedTextNote = ({ columns }: StatementResult): Note[] =>
  columns
    .filter(({ noised, type }) => noised && TEXT_OIDS.has(type))
    .map(({ name }) =>
      noteOf(
        'noised-text',
        `${name} depends on noise, and a text has no interval. Select its numbers too, to see their error.`,
        { columns: [name] },
      ),
    );

const borrowingNote = ({ answers }: AnsweredStatement): Note[] => {
  const borrows = answers.some(({ histograms }) => histograms?.some((histogram) => histogram?.borrowed));
  const text = msg`The contribution bounds come from an earlier answer's histogram. The intervals allow for some people who have since begun to add far more${ifSettable(msg`, and ${mention('fresh')} finds new bounds`)}.`;
  return borrows ? [noteOf('bound-borrowed', text)] : [];
};

const shrinkingNote = ({ columns, rows }: StatementResult): Note[] => {
  const names = columns.filter((_, i) => rows.some((row) => row[i]!.raw !== undefined)).map(({ name }) => name);
  if (names.length === 0) return [];
  const text = `The cells behind ${names.join(', ')} are shrunk toward the table's pattern, each by at most one deviation of its noise. Intervals and totals are unchanged. JSON has each number without this, as raw.`;
  return [noteOf('cells-shrunk', text, { columns: names })];
};

const SPACES_AND_CONTROLS = /[\s\p{C}]+/gu;

/** The gravest note comes first. */
export const statementNotes = (answered: AnsweredStatement): Note[] => [
  ...biasNotes(answered.result),
  ...unevenNotes(answered.result),
  ...unmeasuredNotes(answered.result),
  ...clippingNote(answered),
  ...limitNotes(answered.result),
  ...answered.statement.notes.map((note) => reworded(note, note.text.replaceAll(SPACES_AND_CONTROLS, ' '))),
  ...(countsValues(answered.statement) ? [DISTINCT_NOTE] : []),
  ...binsNotes(answered.result),
  ...noisedTextNote(answered.result),
  ...foundKeysNotes(answered),
  ...rankingNotes(answered.result),
  ...suppressionNote(answered),
  ...faintNotes(answered.result),
  ...dominanceNote(answered),
  ...uncheckedNotes(answered.result),
  ...leadingNotes(answered.result),
  ...estimateNotes(answered.result),
  ...shrinkingNote(answered.result),
  ...borrowingNote(answered),
  ...samplingNotes(answered.statement),
  ...matchingNote(answered),
  ...derivationNote(answered),
  ...combinationNote(answered),
];

export const guessedWarning = (guessed: readonly string[]): Note[] => {
  if (guessed.length === 0) return [];
  const text = msg`Too few people stood out from the noise to find a bound for ${guessed.join(', ')}. It was guessed, so these numbers may be far too low or mostly noise. Raise the budget${ifSettable(msg`, or give ${mention('bound')}`)}.`;
  return [noteOf('bound-guessed', text, { columns: guessed })];
};

/** A sum's label, and the names by which the user knows its numbers. */
interface GuessedSum {
  readonly label: string;
  readonly names: readonly string[];
}

/** Finds the sums whose bound is a guess, because no bin of their histogram stood out. */
const sumsWithGuessedBound = ({ statement, answers }: AnsweredStatement): GuessedSum[] =>
  statement.aggregates.flatMap((aggregate, i) =>
    aggregate.sums.flatMap((sum, index) => {
      const { block } = aggregate;
      const histogram = answers[i]?.histograms?.[index];
      const bound = answers[i]?.bounds[index] ?? 0;
      const isCentred = momentsAt(block.measures, index) !== undefined;
      if ((sum.declared ?? isCentred) && !clipsWithinLimit({ sum, bound })) return [];
      if (!sum.isGuessed && !(histogram && populationOf(histogram, sum).isFaint)) return [];
      const label = writtenLabel(plainSum(aggregate, answers[i]!, index).sum.label, block.measures, index);
      const readers = block.measures.filter(({ sums }) => sums.includes(index));
      const columns = statement.columns.filter(({ measures }) =>
        measures.some(({ measure }) => readers.includes(measure)),
      );
      // The user wrote avg(x), and not the sum or the count behind it.
      const isWritten = readers.some(isAdditive) || columns.length === 0;
      return { label, names: isWritten ? [label] : columns.map(({ name }) => name) };
    }),
  );

const guessedSumsWarning = (guessed: readonly GuessedSum[]): Note[] => {
  const labels = [...new Set(guessed.map(({ label }) => label))];
  const names = [...new Set(guessed.flatMap((sum) => sum.names))].join(', ');
  const fault = `${names} may be far off, because a contribution bound is a guess.`;
  return guessedWarning(labels).map((note) =>
    names === labels.join(', ') ? note : withAdvice(note, fault, MORE_BUDGET),
  );
};

/** A reader must see these before any number. */
export const warningsOf = ({ statements }: { readonly statements: readonly AnsweredStatement[] }): Note[] => [
  ...releasesOf(statements).flatMap(({ faultNotes = [] }) => faultNotes),
  ...distinctNotes(
    releasesOf(statements).flatMap(({ coverage, warning, outdated }) =>
      [incompleteNotes(coverage), unconfirmedNotes(warning), outdated ?? []].flat(),
    ),
  ),
  ...releasesOf(statements).flatMap(cappedWarning),
  ...releasesOf(statements).flatMap(aloneWarning),
  ...guessedSumsWarning(statements.flatMap(sumsWithGuessedBound)),
];

const SECOND = { name: 'second', seconds: 1 };
const LARGER_UNITS = [
  { name: 'day', seconds: 86_400 },
  { name: 'hour', seconds: 3600 },
  { name: 'minute', seconds: 60 },
];

export const ageSeconds = ({ createdAt }: PrintableTask, now: Date): number =>
  Math.max(0, Math.round((now.getTime() - createdAt.getTime()) / 1000));

/** Takes the largest unit that fits twice, so only one second is ever singular. */
const ageText = (seconds: number): string => {
  if (seconds === 1) return '1 second';
  const unit = LARGER_UNITS.find((larger) => seconds >= 2 * larger.seconds) ?? SECOND;
  return `${Math.floor(seconds / unit.seconds)} ${unit.name}s`;
};

const VERB_BY_PURPOSE = {
  keys: 'searched for the keys in',
  bounds: 'found the bounds in',
  subquery: 'prepared a subquery in',
  answer: 'was answered by',
};

const coveredText = ({ vaults, chosen, coverage }: PrintableTask): string => {
  const count = `${vaults} of ${coverage?.total ?? vaults} Vaults`;
  return chosen ? `${count} (${chosen})` : count;
};

/** Such as "task/sales was answered by 3 of 3 Vaults". */
export const deedText = (task: PrintableTask): string =>
  `task/${task.task} ${VERB_BY_PURPOSE[task.purpose]} ${coveredText(task)}`;

export const taskNote = (printable: PrintableTask, now: Date, tool: Tool = 'command'): Note => {
  const { task, stored, privacyLoss, price } = printable;
  if (stored) {
    const age = ageText(ageSeconds(printable, now));
    // A page shows a stored answer again after a restart, to the very user who paid for it.
    const paid = price === undefined ? 'Showing it again is free' : `It cost ${price} SYM then, and nothing this time`;
    const free = msg`It cost nothing${ifSettable(msg`; ${mention('fresh')} asks again`)}`;
    const cost = messageIn(tool, perTool({ console: paid }, free));
    return noteOf('task-cost', `Stored result of task/${task}, ${age} old, from ${coveredText(printable)}. ${cost}.`);
  }
  const parts = [deedText(printable)];
  if (price !== undefined) parts.push(`${price} SYM`);
  if (privacyLoss) parts.push(personLossText(privacyLoss, privacyLoss.vaults));
  return noteOf('task-cost', `${parts.join(', ')}.`);
};

export const trialCostText = ({ budget, budgetPeriod, policy }: PrintableTrial): string =>
  `Real use would take ${budget} of ${budgetName(budgetPeriod)}, under ${policy ? `the ${policy}` : 'your'} policy`;

const trialNote = (trial: PrintableTrial): Note =>
  noteOf(
    'trial-cost',
    `${trialCostText(trial)}, at a privacy loss of ${personLossText(trial.privacyLoss, trial.vaults)}.`,
  );

/** The meaning of the intervals, and a line for each Task behind the answer or one for a trial. */
export const taskNotes = (answer: PrintableAnswer, now: Date, tool = answer.tool): Note[] => [
  ...unsampledNote(answer),
  ...(answer.trial ? [trialNote(answer.trial)] : answer.tasks.map((task) => taskNote(task, now, tool))),
  ...(answer.tasks.some(({ purpose, provisional }) => purpose === 'answer' && provisional) ? [PROVISIONAL] : []),
  ...(answer.tasks.some(({ mayBeOutdated }) => mayBeOutdated) ? [IMPORTS_UNKNOWN] : []),
  ...(answer.tasks.some(isPilot) ? [OF_PILOT] : []),
];
