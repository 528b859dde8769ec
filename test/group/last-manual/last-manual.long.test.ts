/**
 * Runs the last release's manual against this code, as far as it needs no cluster. Each test lists what no longer
 * works. A new entry needs a gain for users, and a row in CHANGELOG.md.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, parseAllDocuments, stringify } from 'yaml';
import * as z from 'zod';
import { commands } from '@scs/cli/internal/commands/index.ts';
import { loadAll } from '@scs/cli/internal/shell/listed-command.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { parseTableFile } from '@scs/client/tables';
import { aChainlessGenesis } from '@scs/protocol/testing/pilot.ts';
import { pythonEnvironment } from '../../../packages/python/testing/environment.ts';
import { importReleased, lastRelease } from '../../../tools/bench/last-release.ts';
import { repository } from '../../../tools/release/artefact.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { openHelm, type Chart } from '../../integration/charts/helm.ts';
import { blocksIn, callsIn, filesIn, referenceCallsIn, type Passage } from './pages.ts';
import { schemaBreaks } from './schema-breaks.ts';

const old = (await lastRelease()) ?? '';
const CHARTS = ['scs', 'scs-enterprise', 'scs-signer'] as const;
const GROUPS = ['demo', 'hospitals'];
const IMAGES = `--registry registry.example --allow ${'ab'.repeat(48)}`;
const DEMO = ['--genesis', 'demo/genesis.bin'];
const GENESES = [DEMO, ['--genesis', 'hospitals/genesis.bin']];
const CATALOGUES = ['demo/catalogue', 'hospitals/tables', 'retail/catalogue', 'publisher/tables', 'shop/tables'].map(
  (name) => ['--catalogue', `examples/${name}.yaml`],
);

/** The plugin remembers a founded group in the home folder, and would use it in later calls. */
const newHome = () => ({ HOME: mkdtempSync(join(old, 'home-')) });

type Plugin = typeof symphony;
const oldPlugin: Plugin = async (...call) =>
  (await importReleased<{ symphony: Plugin }>('cli/src/testing/cli.ts'))!.symphony(...call);

/** The manual seldom says to which group a passage belongs, so it works if one of its calls does. */
interface Trial {
  readonly name: string;
  readonly calls: readonly (readonly string[])[];
  readonly input?: string;
  readonly output?: string | undefined;
}

const worksIn = async (plugin: Plugin, { calls, input = '', output }: Trial): Promise<boolean> => {
  for (const args of calls) {
    const { code, out } = await plugin(args, { input, environment: newHome() });
    if (output !== undefined) writeFileSync(output, out);
    if (code === 0) return true;
  }
  return false;
};

/** A trial that fails in both releases is no break. It needs a cluster or the reader's files, or it shows a refusal. */
const outcomeOf = async (trials: readonly Trial[]): Promise<{ working: number; broken: string[] }> => {
  const outcome = { working: 0, broken: Array<string>() };
  for (const trial of trials) {
    if (await worksIn(symphony, trial)) outcome.working++;
    else if (await worksIn(oldPlugin, trial)) outcome.broken.push(trial.name);
  }
  return outcome;
};

const Fields = z.record(z.string(), z.unknown());
const yamls = old === '' ? [] : [...blocksIn(old, 'yaml'), ...filesIn(old, 'examples/**/*.yaml')];
const documents = yamls.flatMap(({ file, text }) =>
  parseAllDocuments(text).flatMap((document) => {
    const fields = Fields.safeParse(document.toJS()).data;
    return fields ? [{ file, text: stringify(fields), fields }] : [];
  }),
);

const REQUIRED_VALUES = {
  scs: ['submitterNamespaces={analysts}'],
  'scs-enterprise': [],
  'scs-signer': ['users={ann}', 'taskNamespace=analysts'],
};
/** A page does not say which chart its values are for, so they are tried with each that has their names. */
const valuesFor = (chart: Chart): Passage[] => {
  const defaults = Fields.parse(parse(readFileSync(join(old, 'charts', chart, 'values.yaml'), 'utf8')));
  const fits = ([name, value]: [string, unknown]): boolean =>
    name in defaults && Array.isArray(value) === Array.isArray(defaults[name]);
  return documents.filter(
    ({ file, text, fields }) =>
      Object.entries(fields).every(fits) &&
      CHARTS.every((other) => other === chart || basename(file) !== `${other}.yaml`) &&
      // One seat alone needs a genesis with homes.
      !text.includes('seats:'),
  );
};

const manifestTrial = ({ file, text, fields }: (typeof documents)[number], place: number): Trial[] => {
  // An example may name files beside it.
  const path = join(file.startsWith('examples/') ? dirname(file) : '.', `manifest-${place}.yaml`);
  writeFileSync(path, text);
  const trial = (command: string, choices: readonly (readonly string[])[]): Trial[] => [
    { name: file, calls: choices.map((choice) => [...command.split(' '), '-f', path, ...choice]) },
  ];
  if (fields['kind'] === 'Task')
    return trial('resolve', [...GENESES, ...CATALOGUES.slice(2).map((one) => [...one, ...DEMO])]);
  if (fields['kind'] === 'Vault') return trial('vault check', GENESES);
  if ('cohort' in fields) return trial('study --explain', GENESES);
  if ('profile' in fields) return trial(`group new ${IMAGES} --out group-${place}`, [[]]);
  return [];
};

describe.skipIf(old === '')('the manual of release 10', () => {
  const start = process.cwd();
  beforeAll(async () => {
    process.chdir(old);
    for (const group of GROUPS) {
      const founding = `group new -f examples/${group}/group.yaml ${IMAGES} --out ${group}`;
      const { code, err } = await oldPlugin(founding.split(' '), { environment: newHome() });
      assert.equal(code, 0, err);
    }
  });
  afterAll(() => process.chdir(start));

  test('its commands and flags exist', async () => {
    const known = await loadAll(commands.toSorted((a, b) => b.words.length - a.words.length));
    const calls = [...referenceCallsIn(old), ...callsIn(old).map(({ args }) => args)];
    const lacking = calls.flatMap((args) => {
      const command = known.find(({ words }) => words.every((word, i) => args[i] === word));
      if (!command) return args[0] === 'help' ? [] : [args.slice(0, 2).join(' ')];
      const flags = Object.entries(command.options).flatMap(([name, { short }]) => [`--${name}`, `-${short}`]);
      return args
        .flatMap((word) => /^--?[a-z][a-z-]*/.exec(word) ?? [])
        .filter((flag) => !flags.includes(flag))
        .map((flag) => `${command.words.join(' ')} ${flag}`);
    });
    expect(calls.length).toBeGreaterThan(300);
    expect([...new Set(lacking)]).toEqual(['table check --check']);
  });

  test('the schemas of resources and values take all that they took', () => {
    const specOf = (folder: string, file: string): unknown =>
      parse(readFileSync(join(folder, file), 'utf8')).spec.versions[0].schema.openAPIV3Schema.properties.spec;
    const valuesOf = (folder: string, chart: Chart): unknown =>
      JSON.parse(readFileSync(join(folder, 'charts', chart, 'values.schema.json'), 'utf8'));
    const ofResources = filesIn(old, 'crds/*.yaml')
      .filter(({ text }) => text.includes('kind: CustomResourceDefinition'))
      .flatMap(({ file }) => schemaBreaks(specOf(old, file), specOf(repository, file), basename(file, '.yaml')));
    const ofValues = CHARTS.flatMap((chart) => schemaBreaks(valuesOf(old, chart), valuesOf(repository, chart), chart));
    expect([...ofResources, ...ofValues]).toEqual([
      'tasks.schedule: rule',
      'tasks.timeZone: rule',
      'vaults.matching: rule',
      // This rule concerns a new field.
      'vaults.backup: rule',
      'vaults.sources: rule',
      'scs.image.counter: gone',
      'scs.counters: gone',
      'scs-enterprise.vaults.journalClaims: values',
      'scs-enterprise.sponsor.ownCertificate: values',
    ]);
  });

  test('its values render', async () => {
    using cleanup = new DisposableStack();
    const helm = cleanup.adopt(await openHelm(), (opened) => opened.close());
    const founded = { file: 'group new', text: readFileSync('hospitals/values.yaml', 'utf8') };
    const cases = [
      ...CHARTS.flatMap((chart) =>
        valuesFor(chart).map((values) => ({ ...values, chart, set: REQUIRED_VALUES[chart] })),
      ),
      { ...founded, chart: 'scs' as const, set: [] },
      // The tests' Helm opts out of the backup, unless it is told otherwise.
      { ...founded, chart: 'scs' as const, set: ['masters.requireBackup=true'] },
    ];
    const refused: string[] = [];
    for (const { file, text, chart, set } of cases) {
      writeFileSync('values.yaml', text);
      const options = { genesis: aChainlessGenesis(), set, values: join(old, 'values.yaml') };
      await helm.template(chart, options).catch((error: unknown) => refused.push(`${file}: ${String(error)}`));
    }
    expect(cases.length).toBeGreaterThan(20);
    expect(refused).toEqual(
      [
        /^docs.operate.clusters.md.*gatewayAdmits/s,
        /^docs.operate.clusters.md.*networkPolicy.proxy/s,
        /^group new.*no backup/s,
      ].map((pattern) => expect.stringMatching(pattern)),
    );
  });

  test('its groups, Tasks, Vaults and studies are taken', async () => {
    expect(await outcomeOf(documents.flatMap(manifestTrial))).toEqual({
      working: 35,
      broken: ['examples/propensity/train.yaml'],
    });
  });

  test('its table files are read', () => {
    const files = yamls.filter(({ text }) => /^table: /m.test(text));
    expect(files.length).toBeGreaterThan(9);
    expect(files.flatMap(({ text }) => parseTableFile(text).faultsOn(undefined))).toEqual([]);
  });

  test('its statements are planned', async () => {
    const statements = [
      ...blocksIn(old, 'sql'),
      ...filesIn(old, 'examples/**/*.sql'),
      ...callsIn(old).flatMap(({ file, args }) =>
        args.filter((word) => args[0] === 'sql' && /^(SELECT|WITH)\s/.test(word)).map((text) => ({ file, text })),
      ),
    ];
    const campaign = ['--catalogue', 'examples/campaign-lift/catalogue-change.yaml', ...DEMO];
    const calls = [...CATALOGUES, campaign].map((tables) => ['sql', '--check', '-f', '-', ...tables]);
    const trials = statements.map(({ file, text }) => ({ name: `${file}: ${text}`, calls, input: text }));
    expect(await outcomeOf(trials)).toEqual({ working: 44, broken: [] });
  });

  test('its trials answer', async () => {
    const trials = callsIn(old)
      .filter(({ args }) => args.some((word, i) => args[i - 1] === '--data' && word.startsWith('examples/')))
      .map(({ file, args, output }) => ({ name: `${file}: ${args.join(' ')}`, calls: [args], output }));
    expect(await outcomeOf(trials)).toEqual({ working: 17, broken: [] });
  });

  test('its Python runs', async () => {
    const blocks = blocksIn(old, 'python').filter(({ text }) => !text.includes('scs.connect'));
    const env = await pythonEnvironment(join(repository, 'cli/src/main.ts'));
    const { code, stderr } = await tryRun(python3(), ['-c', blocks.map(({ text }) => text).join('\n')], {
      cwd: old,
      env,
    });
    expect([blocks.length, code], stderr).toEqual([3, 0]);
  });
});
