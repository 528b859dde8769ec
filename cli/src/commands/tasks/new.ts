/** `new` prints a commented starter manifest or study, or the statements of a join or a cohort. */
import { tablesOf } from '@scs/protocol/sql';
import {
  cohortStarter,
  JOIN_QUESTIONS,
  JOIN_STARTERS,
  starterAndDoubts,
  maxStarterEpsilon,
  type JoinStarter,
} from '@scs/client/sql';
import { studyJsonSchema, studyStarter } from '@scs/client/study';
import { nameQuoter } from '@scs/client/postgres';
import { ScsError, UsageError } from '@scs/client/core';
import { rulesInForce, tryFindGenesis, withCatalogueHint } from '@scs/client/cluster';
import { CATALOGUE_OPTION, catalogueOption } from '../../genesis/catalogue-file.ts';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { catalogueInUse, withVaults } from '../../sql/catalogue-in-use.ts';
import { starters, starterTask, type Starter } from '../../task/starter-task.ts';

const KINDS = Object.keys(starters);
const isKind = (word: string): word is Starter['kind'] => KINDS.includes(word);

const isJoinKind = (word: string): word is JoinStarter => Object.hasOwn(JOIN_QUESTIONS, word);

const printStatements = async (
  invocation: Invocation<'table' | 'catalogue'>,
  kind: JoinStarter | 'cohort',
): Promise<void> => {
  if (invocation.positionals.length > 1)
    throw new UsageError(`A statement has no name. Write new ${kind} > ${kind}.sql.`);
  const inUse = await catalogueInUse(invocation);
  const { catalogue } = inUse;
  const tables = await Promise.all(tablesOf(catalogue).map((table) => withVaults(invocation, table, inUse)));
  const domain = invocation.text('table');
  const { sql: statements, doubts } =
    kind === 'cohort'
      ? { sql: cohortStarter(tablesOf(catalogue), domain, await nameQuoter()), doubts: [] }
      : starterAndDoubts(kind, catalogue, tables, { domain });
  for (const doubt of doubts) invocation.err(doubt);
  invocation.out(
    `-- Ask it with: kubectl symphony sql -f ${kind}.sql, and see its cost first with --explain.\n\n${statements}`,
  );
};

const printStudy = async (invocation: Invocation<'table' | 'catalogue'>): Promise<void> => {
  if (invocation.positionals.length > 1)
    throw new UsageError('Write new study > study.yaml, and name the study in that file.');
  const { catalogue } = await catalogueInUse(invocation);
  invocation.out(studyStarter(tablesOf(catalogue), invocation.text('table'), await nameQuoter()));
};

/** The manifest's `minimumResultCardinality` where no group's policy is known. */
const DEFAULT_MINIMUM_PEOPLE = 20;

const printManifest = async (
  invocation: Invocation<'table' | 'catalogue'>,
  kind: Starter['kind'],
  name: string,
): Promise<void> => {
  const { text, out, err } = invocation;
  const genesis = await tryFindGenesis(invocation);
  const rules = genesis && (await rulesInForce(invocation, genesis));
  const baseCatalogue = async () => {
    if (!rules)
      throw new ScsError(
        'GenesisMissing',
        'A file of changes needs the catalogue that it changes. Give --genesis FILE or a cluster.',
      );
    return rules.catalogue;
  };
  const catalogue = (await catalogueOption(invocation, baseCatalogue)) ?? rules?.catalogue;

  const starter = {
    kind,
    name,
    namespace: text('namespace'),
    domain: text('table'),
    catalogue,
    minimum: rules?.policy.privacy.minimumResultCardinality ?? DEFAULT_MINIMUM_PEOPLE,
    isFree: genesis !== undefined && !genesis.chain,
    maxEpsilon: rules && maxStarterEpsilon(rules),
    quoted: await nameQuoter(),
  };
  out(withCatalogueHint({ isCurrent: catalogue !== genesis?.catalogue }, () => starterTask(starter)));
  if (!catalogue)
    err('No cluster gave a catalogue. Replace the words in capitals, or give --genesis FILE or --catalogue FILE.');
};

const helpLine = (kind: string, asks: string): string => `  ${kind.padEnd(21)} ${asks}`;
const TASK_HELP = Object.entries(starters).map(([kind, { asks }]) => helpLine(kind, asks));
const JOIN_HELP = Object.entries(JOIN_QUESTIONS).map(([kind, asks]) => helpLine(kind, asks));

const newTask = defineCommand({
  usage: `kubectl symphony new ${KINDS.join('|')} [NAME] > task.yaml`,
  about: `${TASK_HELP.join('\n')}

The manifest uses attributes of the catalogue in force, and lists the others in a comment.

kubectl symphony new ${JOIN_STARTERS.join('|')} > question.sql

${JOIN_HELP.join('\n')}

These match people across Vaults by an identifier. kubectl symphony sql -f question.sql asks them.

kubectl symphony new study > study.yaml

  study                 a cohort with its flow chart, baseline table, comparison and adjusted model
  study-schema          the JSON Schema of such a file, for editors

kubectl symphony new cohort > cohort.sql

  cohort                two groups' shares, means, deviations and medians, with their differences`,
  options: {
    table: {
      value: 'TABLE',
      help: 'the table to ask (default: the one with most attributes; for a join, that of the purchases)',
    },
    ...CATALOGUE_OPTION,
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  arguments: 2,
  run: async (invocation) => {
    const [kind = '', name = `my-${kind}`] = invocation.positionals;
    if (kind === 'study') return printStudy(invocation);
    if (kind === 'study-schema') return invocation.out(JSON.stringify(studyJsonSchema(), null, 2));
    if (kind === 'cohort' || isJoinKind(kind)) return printStatements(invocation, kind);
    if (['catalogue', 'table', 'domain'].includes(kind))
      throw new UsageError('To describe a table, run kubectl symphony table new NAME --from FILE.');
    if (kind === 'propensity')
      throw new UsageError('To learn who is likely to do something, run kubectl symphony fit predictor.');
    if (kind === 'vault') throw new UsageError('For the manifest of a Vault, run kubectl symphony vault new.');
    if (!isKind(kind))
      throw new UsageError(
        `What kind of task? Give one of ${[...KINDS, ...JOIN_STARTERS, 'cohort', 'study'].join(', ')}.`,
      );
    return printManifest(invocation, kind, name);
  },
});
export { newTask as new };
