/**
 * Follows the data owner's pages in their order, and compares what each command prints.
 *
 * A block after "as `NAME`:" is a file. A block of YAML that begins with `spec:` changes the
 * manifest, and any other lists sources, which must only be valid. An `sh` block is one command,
 * and the `text` block after it is its output.
 */
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { Source } from '@scs/protocol/resources';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { withTableFile } from '@scs/client/tables';
import { aFolder } from '@scs/vault/testing/a-store.ts';
import { repository } from '../../tools/release/artefact.ts';
import { PAGE as TUTORIAL } from './own-data-page.ts';
import { anOwnersVault, type OwnersVault } from './owners-vault.ts';
import { shellBlocksOf } from './shell-blocks.ts';

const PAGES = [
  'guides/imports',
  'guides/sources',
  'guides/consents',
  'guides/rules',
  'guides/corrections',
  'operate/subject-rights',
];
const BLOCK =
  /(?:as `(?<file>[\w./-]+)`:\n\n)?^```(?<kind>\w+)\n(?<text>[^]*?)^```\n(?:\n```text\n(?<output>[^]*?)^```)?/gm;

/** Returns the words after `kubectl symphony`. */
const argumentsOf = (command: string): string[] =>
  Array.from(command.replaceAll('\\\n', '').matchAll(/"([^"]*)"|\S+/g), ([word, quoted]) => quoted ?? word).slice(2);

const withoutTimes = (text: string): string => text.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME').trimEnd();

const escaped = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');

/** A line of three dots on the page stands for any lines. */
const patternOf = (output: string): RegExp => {
  const parts = `${withoutTimes(output)}\n`.split(/^ *\.\.\.\n/m);
  return new RegExp(`^${parts.map(escaped).join('(?:.*\n)*')}$`);
};

const runCommand = async (vault: OwnersVault, command: string, output: string | undefined): Promise<void> => {
  const args = argumentsOf(command);
  if (args[0] === 'sql') return vault.ask(args[args.indexOf('--name') + 1]!, args.at(-1)!);
  const { code, out, err } = await vault.plugin(args);
  const printed = [out, err].filter(Boolean).join('\n');
  if (output === undefined) expect.soft(code, `${command}${printed}`).toBe(0);
  else expect.soft(`${withoutTimes(printed)}\n`, command).toMatch(patternOf(output));
};

/** Makes the table and the Vault with which the tutorial ends, in the current folder. */
const followTutorial = async (): Promise<OwnersVault> => {
  const blocks = await shellBlocksOf(TUTORIAL);
  const blockWith = (words: string): string => blocks.find((block) => block.includes(words))!;
  await copyFile(join(repository, 'examples/try/north.csv'), 'north.csv');
  const { out: table } = await symphony(argumentsOf(blockWith('table new').replace(/>.*/, '')));
  expect.soft(await readFile(TUTORIAL, 'utf8')).toContain(`\`\`\`yaml\n${table.trimEnd()}\n\`\`\``);
  await writeFile('patient.yaml', table);
  await mkdir('exports');
  const catalogue = withTableFile(table, 'patient.yaml', 'CatalogueInvalid', aCatalogue());
  const vault = await anOwnersVault(catalogue, join(process.cwd(), 'exports'));
  await runCommand(vault, blockWith('vault import'), undefined);
  return vault;
};

test("the data owner's pages print what they show", async () => {
  const { folder, remove } = await aFolder();
  const before = process.cwd();
  process.chdir(folder);
  onTestFinished(() => {
    process.chdir(before);
    return remove();
  });
  const vault = await followTutorial();
  for (const page of PAGES) {
    const blocks = (await readFile(join(repository, `docs/${page}.md`), 'utf8')).matchAll(BLOCK);
    const steps = Array.from(blocks, ({ groups }) => groups!);
    expect(
      steps.filter(({ output }) => output),
      page,
    ).not.toEqual([]);
    for (const { file, kind, text = '', output } of steps) {
      if (file) {
        await mkdir(dirname(file), { recursive: true });
        await writeFile(file, text);
      } else if (kind === 'yaml' && text.startsWith('spec:')) vault.apply(parse(text).spec);
      else if (kind === 'yaml')
        expect.soft(Source.array().safeParse(parse(text.replace(/^sources:/, ''))).error, text).toBeUndefined();
      else if (kind === 'sh') await runCommand(vault, text, output);
    }
  }
});
