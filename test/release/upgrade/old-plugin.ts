/** Members may keep the old release's plugin while the group is upgraded, until its vote. */
import assert from 'node:assert/strict';
import { copyFile, mkdir } from 'node:fs/promises';
import { OLD } from './old-release.ts';
import { inGroup, operate } from './operator.ts';

const FOLDER = 'old-bin';
/** As text, "10" sorts before "9", and "0.10.0" before "0.9.0". */
const CALLED_OLDER = /\bolder\b|too ?old|ProtocolVersionUnknown/i;

/** All parties share one plugin. */
export const upgradePlugin = async (plugin: string): Promise<void> => {
  await mkdir(inGroup(FOLDER));
  await copyFile(inGroup('bin/kubectl-symphony'), inGroup(`${FOLDER}/kubectl-symphony`));
  await copyFile(plugin, inGroup('bin/kubectl-symphony'));
};

export const withOldPlugin = (script: string): string => `PATH='${inGroup(FOLDER)}':$PATH\n${script}`;

export const assertOldPluginSeesHealth = async (): Promise<void> => {
  const printed = (command: string): Promise<string> => operate(withOldPlugin(`kubectl symphony ${command} 2>&1`));
  const version = await printed('version');
  assert.ok(
    version.startsWith(`kubectl symphony ${OLD.version}, for protocol versions 1 to ${OLD.protocol},`),
    version,
  );
  const masters = await printed('masters');
  assert.match(masters, /One of three may fail/);
  assert.doesNotMatch(masters, CALLED_OLDER);
  for (const namespace of ['scs', 'alder']) assert.doesNotMatch(await printed(`doctor -n ${namespace}`), CALLED_OLDER);
};
