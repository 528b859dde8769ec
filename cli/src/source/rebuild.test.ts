/**
 * The last line of `verify`, with real git and make on a repository whose build copies tiny images.
 */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { attest, reportData, type Attestation, type EnclaveIdentity } from '@scs/protocol/attestation';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis, aPolicy, chipOf } from '@scs/protocol/testing/genesis.ts';
import { onHardware } from '@scs/protocol/testing/enclaves/hardware.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { enact } from '@scs/protocol/testing/governance/proposals.ts';
import { attestTdx, PPID, TDX_ROOT } from '@scs/protocol/testing/enclaves/tdx.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { saveResult } from '@scs/client/internal/result/saved-result.ts';
import { settledTask, type SettledTask } from '@scs/client/testing/settled-task.ts';
import { AGENT_POLICY, aRelease } from '../testing/a-release.ts';
import { symphony } from '../testing/cli.ts';
import { parseAllowOption } from './allowed.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-source-'));
afterAll(() => rmSync(folder, { recursive: true }));
const at = (name: string): string => join(folder, name);
const REBUILD = ['--rebuild', at('repository')];
const MEASUREMENT = hash('sha384', 'scs-enclave-sidecar');
const commits = { right: '', otherSidecar: '', otherExecutor: '', printing: '', broken: '', stray: '' };

const git = (...args: string[]): string =>
  execFileSync('git', ['-c', 'user.name=A', '-c', 'user.email=a@example.com', ...args], {
    cwd: at('repository'),
    env: { PATH: process.env['PATH'], GIT_CONFIG_NOSYSTEM: '1' },
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim();
const commit = async (programs = {}, recipe = 'cp -r made $(DIST)'): Promise<string> => {
  await aRelease(at('repository/made'), undefined, programs);
  writeFileSync(at('repository/Makefile'), `images:\n\t${recipe}\n`);
  for (const args of [['init'], ['add', '.'], ['commit', '--message=Change']]) git(...args);
  return git('rev-parse', 'HEAD');
};
beforeAll(async () => {
  commits.right = await commit();
  commits.otherSidecar = await commit({ 'scs-enclave-sidecar': 'another' });
  commits.otherExecutor = await commit({ 'scs-executor': 'another' });
  commits.printing = await commit({}, 'echo "sees [$$SCS_WALLET_KEY$$SCS_KEYS$$SCS_OTHER$$BUILD_SETTING]"; false');
  commits.broken = await commit({}, 'false');
  commits.stray = await commit();
  git('reset', '--hard', commits.broken);
});

const attesting = (world: World, how: (identity: EnclaveIdentity) => Attestation): void => {
  const made: Record<string, Attestation> = {};
  Object.assign(world, { attest: (identity: EnclaveIdentity) => (made[reportData(identity)] ??= how(identity)) });
};
const simulated = (source: string | undefined): Promise<SettledTask> => {
  const enclave = {
    measurements: [MEASUREMENT],
    minimumTcb: 0n,
    ...(source && { sources: { [MEASUREMENT]: source } }),
  };
  return settledTask({
    genesis: aGenesis({ protocolVersion: 3, policy: { ...aPolicy(), enclave } }),
    prepare: (world) => attesting(world, (identity) => attest(chipOf('alder'), identity, MEASUREMENT)),
  });
};
const verify = async (settled: SettledTask, ...args: string[]) => {
  rmSync(at('saved.json'), { force: true });
  await saveResult(at('saved.json'), settled);
  writeFileSync(at('genesis.bin'), encodeGenesis(settled.genesis));
  const { code, out, err } = await symphony([
    'verify',
    '-f',
    at('saved.json'),
    '--genesis',
    at('genesis.bin'),
    ...args,
  ]);
  return `${err}\nexit ${code}: ${out.split('\n').at(-1)}`;
};

test('A2: the commit is the word of the genesis until it is built, and a proof that fails builds nothing', async () => {
  const task = await simulated(commits.right);
  const built = `exit 0: Source: the enclaves that ran were built from commit ${commits.right}`;
  expect(await verify(task)).toContain(`${built}, on the word of the genesis;`);
  expect(await verify(task, ...REBUILD)).toContain(
    `${built}: a build on this machine gives what they attested. They are simulated`,
  );
  expect(await verify(task, '--rebuild', at('nothing'))).toContain("git can't clone");
  const altered = { ...task, files: { ...task.files, 'result.sealed': new Uint8Array(64) } };
  expect(await verify(altered, ...REBUILD)).toMatch(/^\d+ of \d+ checks failed.*\nexit 1: Source: unknown/);
});

test('a policy without a commit fails only where a rebuild was asked for', async () => {
  const task = await simulated(undefined);
  expect(await verify(task)).toContain(`exit 0: Source: the policy names no commit for measurement ${MEASUREMENT}.`);
  expect(await verify(task, ...REBUILD)).toContain('exit 1: FAIL source  the policy names no commit');
});

test.each([
  ['otherSidecar', /exit 1: FAIL source .* gives the measurement \w+, but an enclave attested/],
  ['broken', /nothing was compared. \(RebuildFailed\)\nexit 1/],
  ['stray', /No branch or tag .*\nexit 1/],
] as const)('A2: a policy that names the commit "%s" is found out', async (name, sentence) => {
  expect(await verify(await simulated(commits[name]), ...REBUILD)).toMatch(sentence);
});

test("the build sees none of the plugin's variables", async () => {
  const task = await simulated(commits.printing);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of ['SCS_WALLET_KEY', 'SCS_KEYS', 'SCS_OTHER', 'BUILD_SETTING']) vi.stubEnv(name, name);
  expect(await verify(task, ...REBUILD)).toContain('sees [BUILD_SETTING]');
});

if (LONG_RUN)
  test.each([
    ['right', /exit 0: Source: .* gives what they attested. This covers their images/],
    ['otherExecutor', /exit 1: FAIL source +the attested initdata allows registry.example\/scs-executor@/],
  ] as const)(
    'A2: on hardware, from measure through a vote for the commit "%s" to a rebuild',
    async (name, sentence) => {
      writeFileSync(at('policy.rego'), AGENT_POLICY);
      const options = [
        '--policy',
        at('policy.rego'),
        '--registry',
        'registry.example',
        '--out',
        at('initdata.toml'),
        '-o',
        'value',
      ];
      const { out } = await symphony(['group', 'measure', await aRelease(at('dist'), commits[name]), ...options]);
      const task = await settledTask({
        genesis: onHardware([TDX_ROOT], [PPID]),
        prepare: (world) => {
          enact(world, { kind: 'policy', ...parseAllowOption([out]) });
          attesting(world, (identity) => attestTdx(reportData(identity), { body: { 184: out.slice(0, 64) } }));
        },
      });
      expect(await verify(task)).toContain(`commit ${commits[name]}, on the word of two masters (policy version 2)`);
      expect(await verify(task, ...REBUILD)).toContain('(InitdataMissing)');
      expect(await verify(task, ...REBUILD, '--initdata', at('initdata.toml'))).toMatch(sentence);
    },
  );
