/** The paragraphs on methods, which an author can paste into a paper. */
import { personText, type PrivacyLoss } from '@scs/protocol/privacy';
import type { StepResult, StudyResult } from '@scs/client/study';
import { formatCount } from '@scs/console/figures';
import manifest from '../../../package.json' with { type: 'json' };
import { LIST } from './cells.ts';
import { siteName } from './names.ts';
import type { ReportedStep } from './section.ts';

const superscript = (digits: string): string => digits.replaceAll(/\d/g, (digit) => '⁰¹²³⁴⁵⁶⁷⁸⁹'.charAt(Number(digit)));

/** Writes a privacy loss such as "ε = 1.2, δ = 10⁻⁶". */
export const lossText = ({ epsilon, delta }: PrivacyLoss): string => {
  if (delta === 0) return `ε = ${epsilon}, δ = 0`;
  const exponent = Math.round(-Math.log10(delta));
  return `ε = ${epsilon}, δ = 10⁻${superscript(String(exponent))}`;
};

/** Rounds up to a millionth, in which a Vault counts. The 1e-6 absorbs floating-point error. */
export const rhoText = (rho: number): string => (Math.ceil(rho * 1e6 - 1e-6) / 1e6).toFixed(6);

const setting = ({ vaults, usage, cohort, rehearsal }: StudyResult): string[] => {
  const criteria = Object.keys(cohort.criteria);
  const sites = vaults.map((vault) => siteName(vault, vaults));
  return [
    `We analysed the records of ${formatCount(vaults.length, 'site')} (${LIST.format(sites)}) with SCS ${manifest.version}.`,
    rehearsal
      ? 'This rehearsal read their files on one machine.'
      : `Each site kept its records in its own store, called a Vault. A person counted only with a consent or another legal basis for ${usage}, and with enough privacy budget left.`,
    criteria.length > 0
      ? `The criteria for the cohort were: ${criteria.join('; ')}.`
      : 'The cohort had no further criteria.',
    ...(vaults.length > 1 ? ['A person at two sites counted twice in the cohort.'] : []),
    'The appendix defines the cohort and its variables.',
  ];
};

const unusedRuns = ({ runs }: StudyResult['spent']): string => {
  const counts = (['failed', 'replaced'] as const).flatMap((outcome) => {
    const { length } = runs.filter((run) => run.outcome === outcome);
    return length > 0 ? formatCount(length, `${outcome} run`) : [];
  });
  if (counts.length === 0) return 'No budget went to failed or replaced runs.';
  return `This includes ${LIST.format(counts)}, whose results are not reported.`;
};

const privacy = ({ spent, vaults, rehearsal }: StudyResult): string[] => {
  const loss = `at most ${lossText(spent.privacyLoss)} for ${personText(spent.privacyLoss, vaults.length)}`;
  const rho = `ρ = ${rhoText(spent.rho)} at each site`;
  if (rehearsal)
    return [
      'This rehearsal has no privacy guarantee, because it shows numbers without noise.',
      `In a group, the study would spend ${rho}, which is ${loss}.`,
    ];
  return [
    "The results are differentially private with respect to adding or removing all of one person's records.",
    "Each site bounded each person's contribution, and added Gaussian noise to its sums.",
    `In zero-concentrated differential privacy, the study spent ${rho}.`,
    `Its total privacy loss is thus ${loss}.`,
    unusedRuns(spent),
    'Other studies of the same people add to this loss.',
  ];
};

const TOPICS = {
  flow: 'Setting and participants',
  baseline: 'Descriptive statistics',
  sites: 'Descriptive statistics',
  comparison: 'Unadjusted comparisons',
  fit: 'Regression models',
  sql: 'Other statistics',
};

const topicOf = (step: StepResult): string =>
  step.kind === 'fit' && step.answer.fit.kind === 'survival' ? 'Survival' : TOPICS[step.kind];

interface Part {
  readonly topic: string;
  readonly methods: readonly string[];
}

const subgroupParts = ({ step: { title, where } }: ReportedStep): Part[] =>
  where ? [{ topic: 'Subgroups', methods: [`An analysis “${title}” was limited to the people with “${where}”.`] }] : [];

/** Gives each paragraph under its heading. A sentence that several steps share stands once. */
export const methodsOf = (study: StudyResult, steps: readonly ReportedStep[]): { heading: string; text: string }[] => {
  const parts: Part[] = [
    { topic: TOPICS.flow, methods: setting(study) },
    ...steps.map(({ step, methods }) => ({ topic: topicOf(step), methods })),
    ...steps.flatMap(subgroupParts),
    {
      topic: 'Privacy',
      methods: [...privacy(study), 'Each analysis has its own noise, so counts differ between tables.'],
    },
  ];
  const byTopic = Map.groupBy(parts, ({ topic }) => topic);
  return [...byTopic].map(([heading, ofTopic]) => {
    const sentences = new Set(ofTopic.flatMap(({ methods }) => methods));
    return { heading, text: [...sentences].join(' ') };
  });
};
