import { join } from 'node:path';
import { expect, test } from 'vitest';
import { groupPointer, rememberedGroup } from './remembered-group.ts';
import { chainUrlOf, genesisFileOf, keysOf } from './settings.ts';
import { failureOf } from './testing/stubs.ts';
import { aFolder, settingsWith } from './testing/surroundings.ts';

const remembering = (folder: string, given = {}) =>
  settingsWith({ HOME: aFolder({ '.config/symphony-scs/group': `${folder}\n` }), ...given });
const aGroup = () => aFolder({ 'settings.yaml': '{ genesis: g, keys: k, kubeconfig: c, chain-url: u }' });

test.each([
  [{}, undefined],
  [{ HOME: '/h' }, '/h/.config/symphony-scs/group'],
  [{ HOME: '/h', XDG_CONFIG_HOME: '/x' }, '/x/symphony-scs/group'],
])('with %j, the pointer is %s', (given, path) => expect(groupPointer(settingsWith(given))).toBe(path));

test.each([
  [{}, 'c', 'k'],
  [{ context: 'x' }, undefined, 'k'],
  [{ kubeconfig: 'x' }, undefined, 'k'],
  [{ genesis: 'x' }, undefined, undefined],
  [{ SCS_GENESIS: 'x' }, undefined, undefined],
])('beside %j, the group gives the kubeconfig %s and the keys %s', (given, config, key) => {
  const folder = aGroup();
  const { kubeconfig, keys } = rememberedGroup(remembering(folder, given));
  expect([kubeconfig, keys]).toEqual([config, key].map((name) => name && join(folder, name)));
});

test.each([
  ['genesis', 'SCS_GENESIS', genesisFileOf, /\/g$/],
  ['keys', 'SCS_KEYS', keysOf, /\/k$/],
  ['chain-url', 'SCS_CHAIN_URL', chainUrlOf, /^u$/],
])('--%s comes before %s, and that before the group', (flag, variable, read, remembered) => {
  const found = [{ [flag]: 'a', [variable]: 'b' }, { [variable]: 'b' }, {}].map((given) =>
    read(remembering(aGroup(), given)),
  );
  expect(found).toEqual(['a', 'b', expect.stringMatching(remembered)]);
});

test('a group that is gone or damaged is reported, unless it was read earlier', async () => {
  expect(await failureOf(() => rememberedGroup(remembering(aFolder())))).toMatch(/^GroupMissing/);
  expect(await failureOf(() => rememberedGroup(remembering(aFolder({ 'settings.yaml': '{}' }))))).toMatch(
    /^GroupInvalid/,
  );
  expect(rememberedGroup({ ...remembering(aFolder()), group: { keys: 'k' } })).toEqual({ keys: 'k' });
  expect(await failureOf(() => keysOf(settingsWith({ HOME: aFolder() })))).toMatch(/^KeysMissing/);
});
