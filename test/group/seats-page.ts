/** Reads the commands of docs/operate/seats.md, and does what that page asks for between them. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { repository } from '../../tools/release/artefact.ts';

/** Somebody with a shell in a folder of their own. A failing command throws. */
export interface Reader {
  readonly folder: string;
  run(script: string): Promise<string>;
}

const sectionOf = (heading: string, page = 'docs/operate/seats.md'): string => {
  const sections = readFileSync(join(repository, page), 'utf8').split(/^##+ /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  assert.ok(section, `the page has no heading "${heading}"`);
  return section;
};

export const commandsOf = (heading: string, who: string, page?: string): string => {
  const [, block] = sectionOf(heading, page).split(`\`\`\`sh\n# ${who}\n`);
  assert.ok(block, `"${heading}" has no commands for ${who}`);
  return block.split('```')[0]!;
};

export const yamlOf = (heading: string): string => /^```yaml\n(.*?)^```/ms.exec(sectionOf(heading))![1]!;

export const writeYaml = ({ folder }: Reader, file: string, value: object): void =>
  writeFileSync(join(folder, file), stringify(value));

export const handOver = (path: string, from: Reader, to: Reader): void =>
  cpSync(join(from.folder, path), join(to.folder, path), { recursive: true });

/**
 * Follows the page until each seat is installed. `operators` has one entry for each seat, and the
 * first is the publisher. Only each seat's public file passes between them.
 */
export const installSeats = async (operators: readonly [Reader, Reader, Reader], group: object): Promise<void> => {
  for (const [seat, operator] of operators.entries())
    await operator.run(`SEAT=${seat}\n${commandsOf('Make the keys', 'each operator')}`);

  const distinct = new Set(operators);
  const time = new Date().toISOString();
  const digests = new Set<string>();
  for (const operator of distinct) {
    for (const [seat, other] of operators.entries())
      if (other !== operator) handOver(`public/seat-${seat}.json`, other, operator);
    writeYaml(operator, 'group.yaml', { ...group, time });
    const printed = await operator.run(commandsOf('Build and check the genesis', 'each operator'));
    digests.add(/this digest: (\w{64})/.exec(printed)![1]!);
  }
  assert.equal(digests.size, 1);
  for (const operator of distinct) await operator.run(commandsOf('Install your seat', 'each operator'));
};
