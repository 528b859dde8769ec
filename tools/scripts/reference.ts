/**
 * Writes the generated pages of the manual, and the type of error codes. `--check` writes nothing
 * and fails where a page differs.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { commandLists } from '../../cli/src/commands/index.ts';
import { loadAll } from '../../cli/src/shell/listed-command.ts';
import { definitions } from '@scs/protocol/resources';
import { commandsPage } from './reference/commands.ts';
import {
  errorCodeType,
  readErrorTable,
  readSources,
  tableProblems,
  troubleshootingPage,
} from './reference/error-codes.ts';
import { withKnownFaults } from './reference/known-faults.ts';
import { resourcesPage } from './reference/resources.ts';

const errorTable = readErrorTable();
for (const problem of tableProblems(errorTable, readSources())) {
  console.error(`docs/error-codes.yaml: ${problem}`);
  process.exitCode = 1;
}

const inRepository = (name: string): string => join(import.meta.dirname, '../..', name);
const UPGRADE_NOTES = 'docs/operate/upgrade-notes.md';

const loadedLists = await Promise.all(
  commandLists.map(async ({ heading, commands }) => ({ heading, commands: await loadAll(commands) })),
);

const pages = {
  'docs/troubleshooting.md': troubleshootingPage(errorTable),
  'protocol/src/core/gen/error-code.ts': errorCodeType(errorTable),
  'docs/reference/commands.md': commandsPage(loadedLists),
  'docs/reference/resources.md': resourcesPage(definitions),
  [UPGRADE_NOTES]: withKnownFaults(readFileSync(inRepository(UPGRADE_NOTES), 'utf8')),
};

for (const [name, text] of Object.entries(pages)) {
  const file = inRepository(name);
  if (!process.argv.includes('--check')) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  } else if (!existsSync(file) || readFileSync(file, 'utf8') !== text) {
    console.error(`differs from its source: ${name}`);
    process.exitCode = 1;
  }
}
