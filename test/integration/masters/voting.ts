/**
 * One pass through the plugin's commands that change a group. governance.long.test.ts and
 * joining.long.test.ts go on to Tasks under the new rules.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import { witnessRegistration } from '@scs/operator/internal/master/registrations.ts';
import { encodeGenesis } from '@scs/protocol/governance';
import { aRegistration } from '@scs/protocol/testing/governance/joining.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { until, type InProcessGroup } from './group.ts';

let group: InProcessGroup;
let folder: string;
const at = (name: string): string => join(folder, name);

const plugin = async (...args: string[]): Promise<string> => {
  const environment = { SCS_GENESIS: at('genesis.bin') };
  const cluster = args[0] === 'keygen' ? [] : ['--kubeconfig', group.plane.kubeconfig];
  const { code, out, err } = await symphony([...args, ...cluster], { environment, now: new Date(group.clock.now()) });
  if (code !== 0) throw new Error(`${out}\n${err}`);
  return out;
};
const untilSaid = (words: string, ...args: string[]): Promise<string> =>
  until(words, () => plugin(...args).then((out) => (out.includes(words) ? out : undefined)));
const propose = (name: string, ...change: string[]) =>
  plugin('group', 'propose', name, '--reason', 'It is time', '--keys', at('m0'), ...change);
const vote = (name: string, verdict: string, master: number, ...more: string[]) =>
  plugin('group', 'vote', name, verdict, '--keys', at(`m${master}`), ...more);
const apply = (namespace: string) =>
  plugin('join', '--keys', at('enterprise-elm'), '--agent', at('agent-elm'), '-n', namespace, '--compute');
const isLetIn = async (master: number): Promise<boolean> => {
  const pem = (file: string): string => readFileSync(at(`agent-elm/${file}`), 'utf8');
  const clients = group.clientsOf('elm', master, { certificatePem: pem('tls.crt'), keyPem: pem('tls.key') });
  const [answer] = await Promise.allSettled([clients.public.status({}, { timeoutMs: 5_000 })]);
  for (const client of Object.values(clients)) client.close();
  return answer.status === 'fulfilled';
};

export const votingScenario = (running: () => InProcessGroup): void =>
  void describe('votes and new members', () => {
    beforeAll(() => {
      group = running();
      folder = mkdtempSync(join(tmpdir(), 'scs-voting-'));
      writeFileSync(at('genesis.bin'), encodeGenesis(group.genesis));
      for (const master of [0, 1, 2, 7]) {
        mkdirSync(at(`m${master}`));
        writeFileSync(at(`m${master}/durable.key`), masterKey(master).seed);
      }
    });
    afterAll(() => rmSync(folder, { recursive: true }));

    test('N4: a submitter registers itself, and a master speaks against one without an object', async () => {
      await plugin('keygen', 'submitter', 'mill', '--out', folder);
      const register = (...more: string[]) => plugin('group', 'register', '--keys', at('submitter-mill'), ...more);
      await expect(register('--name', 'roastery')).rejects.toThrow('the name roastery belongs to');
      expect(await register()).toContain('mill is registered as a submitter');
      const command = aRegistration(
        { state: group.masters[0]!.log.state(), genesisDigest: group.genesisDigest },
        'nobody',
      );
      const finding = await witnessRegistration(command, {
        cluster: group.admin,
        namespace: 'scs-system',
        namespaces: [],
      });
      expect(finding?.message).toContain('there is no Registration nobody-');
    });

    test('G5: a proposal is checked, comes back when it is deleted, and two votes of three accept it', async () => {
      await expect(propose('fee', '--set', 'fees.query.bse=3')).rejects.toThrow('the nearest is fees.query.base');
      const opened = await propose('fee', '--set', 'fees.query.base=3');
      await group.admin.delete({ kind: scpKind('Proposal'), name: 'fee' });
      await untilSaid('master 0', 'group', 'proposals', 'fee');
      await expect(vote('fee', 'yes', 2, '--digest', '00')).rejects.toThrow('nothing was signed');
      await expect(vote('fee', 'yes', 7)).rejects.toThrow("that key is no master's");
      await vote('fee', 'no', 1);
      await vote('fee', 'yes', 2, '--digest', opened.slice(-64));
      expect(await plugin('group', 'proposals')).toMatch(/fee +policy +accepted +0,2 +1 +It is time/);
    });

    test('N3, G2: an enterprise is let in and the fee holds when the epoch has ended; then it leaves', async () => {
      await plugin('keygen', 'enterprise', 'elm', '--out', folder);
      await plugin('keygen', 'agent', '--enterprise', at('enterprise-elm'), '--out', folder);
      await expect(apply('roastery')).rejects.toThrow('the masters have rights in namespace roastery');
      expect(await apply('elm')).toContain('kubectl symphony group vote admit-elm-1 yes');
      for (const master of [0, 2]) await vote('admit-elm-1', 'yes', master);
      expect(await isLetIn(0)).toBe(false);
      expect(await plugin('group', 'policy', '--parameters')).toContain('fees.query.base=1');

      group.advance(group.genesis.policy.epoch.lengthMs);
      for (const master of [0, 1, 2]) await until('elm is let in', () => isLetIn(master));
      await untilSaid('fees.query.base=3', 'group', 'policy', '--parameters');
      expect(await plugin('group', 'leave', '--keys', at('enterprise-elm'))).toContain('is leaving');
    });
  });
