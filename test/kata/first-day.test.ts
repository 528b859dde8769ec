/**
 * The usual faults of a first day on confidential nodes. Each situation shows its cause and remedy
 * in the Vault's condition and in `group attest check --node`, and following the remedy works.
 */
import { readFileSync, rmSync, symlinkSync } from 'node:fs';
import { describe, expect, test, vi } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { NotAdmitted } from '@scs/operator/internal/agent/admission-guard.ts';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { NODE, Site, SNP_LABEL, TURIN } from './site.ts';

const CHIP = 'c2'.repeat(8);
const OTHER = 'cd'.repeat(48);
const DAY_MS = 86_400_000;
const BUSY = [500, 'Device or resource busy'] as const;
const EMPTY_QUOTE = [200, '{"cc_eventlog":null,"quote":""}'] as const;
const TASK_ERROR = 'failed to create containerd task: failed to create shim task:';

interface Situation {
  readonly name: string;
  readonly arrange: (site: Site) => unknown;
  readonly reason: string;
  /** The cause, and then the remedy. */
  readonly says: RegExp;
  readonly remedy: (site: Site) => unknown;
}

const SITUATIONS: readonly Situation[] = [
  {
    name: 'no node has the label of Node Feature Discovery',
    arrange: ({ is }) => (is.labels = {}),
    reason: 'Unschedulable',
    says: /didn't match.*cpu-security\.sev\.snp\.enabled=true.*Node Feature Discovery/,
    remedy: ({ is }) => (is.labels[SNP_LABEL] = 'true'),
  },
  {
    name: 'the guest is refused by the registry',
    arrange: ({ is }) => (is.containerError = `${TASK_ERROR} [CDH] [ERROR]: Image Pull error: Failed to pull image`),
    reason: 'GuestPullFailed',
    says: /Failed to pull image.*networkPolicy\.registry/,
    remedy: ({ is }) => (is.containerError = undefined),
  },
  {
    name: "a NetworkPolicy drops the guest's pull",
    arrange: ({ is }) => (is.containerError = `${TASK_ERROR} CreateContainerRequest timed out`),
    reason: 'GuestPullFailed',
    says: /timed out.*networkPolicy\.registry/,
    remedy: ({ is }) => (is.containerError = undefined),
  },
  {
    name: "Kata's policy denies a container",
    arrange: ({ is }) => (is.containerError = `${TASK_ERROR} "CreateContainerRequest is blocked by policy: "`),
    reason: 'BlockedByPolicy',
    says: /blocked by policy.*ociVersion/,
    remedy: ({ is }) => (is.containerError = undefined),
  },
  {
    name: 'the sandbox does not start',
    arrange: ({ is }) =>
      (is.sandboxError = 'Failed to create pod sandbox: no runtime for "kata-qemu-snp" is configured'),
    reason: 'SandboxFailed',
    says: /no runtime for.*Kata is installed/,
    remedy: ({ is }) => (is.sandboxError = undefined),
  },
  {
    name: 'the guest reaches no Service',
    arrange: ({ is }) => (is.reachesVault = false),
    reason: 'VaultUnreachable',
    says: /can't reach.*socketLB\.hostNamespaceOnly/,
    remedy: ({ is }) => (is.reachesVault = true),
  },
  {
    name: 'the guest serves no evidence',
    arrange: ({ is }) => (is.attestationAgent = () => [404, '']),
    reason: 'TeeUnknown',
    says: /serves no evidence.*kernel_params/,
    remedy: ({ is }) => (is.attestationAgent = () => undefined),
  },
  {
    name: 'the invited enterprise has not registered the chip',
    arrange: ({ is }) => (is.chips = ['c3'.repeat(64)]),
    reason: 'AttestationInvalid',
    says: new RegExp(`not registered.*group amend --add-chip ${CHIP}\\b`, 's'),
    remedy: ({ is }) => is.chips.push(TURIN.chipId),
  },
  {
    name: 'Kata was upgraded before the vote',
    arrange: ({ is }) => (is.report = { measurement: OTHER }),
    reason: 'AttestationInvalid',
    says: new RegExp(`measurement ${OTHER} is not in the policy.*group propose.*--allow`, 's'),
    remedy: ({ is }) => (is.voted = { measurements: [MEASUREMENT, OTHER] }),
  },
  {
    name: "the Vault's own list lacks the measurement",
    arrange: ({ is }) => (is.measurements = [OTHER]),
    reason: 'AttestationInvalid',
    says: /spec\.measurements lacks.*Add it/,
    remedy: ({ is }) => is.measurements.push(MEASUREMENT),
  },
  {
    name: 'a vote has raised the minimum of the firmware',
    arrange: ({ is }) => (is.voted = { minimumTurinTcb: 0x52n << 56n }),
    reason: 'AttestationInvalid',
    says: /is below the policy's 52.*firmware/s,
    remedy: ({ is }) => (is.voted = {}),
  },
  {
    name: "the ConfigMap lacks the machine's certificate",
    arrange: (site) => rmSync(site.at('mounted/0')),
    reason: 'AttestationInvalid',
    says: /collateral is not the VCEK.*scs-collateral/s,
    remedy: (site) => site.mountFetchedCollateral(),
  },
  {
    name: "the TDX host can't sign a quote",
    arrange: (site) => {
      Object.assign(site.is, { isTdx: true, attestationAgent: () => EMPTY_QUOTE });
      site.mountIntelsFiles(site.time + 30 * DAY_MS);
    },
    reason: 'ReportUnavailable',
    says: /empty TDX quote.*qgsd.*PCCS.*not registered with Intel/,
    remedy: ({ is }) => (is.attestationAgent = () => undefined),
  },
  {
    name: "Intel's files have expired",
    arrange: (site) => {
      site.is.isTdx = true;
      site.mountIntelsFiles(site.time - DAY_MS);
    },
    reason: 'AttestationInvalid',
    says: /TCB info expired at 2026-05-31.*scs-collateral/s,
    remedy: (site) => site.mountFetchedCollateral(),
  },
];

test.each(SITUATIONS)('A2: $name', async ({ arrange, reason, says, remedy }) => {
  const site = await Site.start();
  await arrange(site);
  expect(await site.condition()).toEqual({ status: 'False', reason, message: expect.stringMatching(says) });
  expect(await site.check()).toMatchObject({ code: 1, out: expect.stringMatching(says) });
  expect(site.existing).toEqual(new Map());
  expect(readFileSync(site.at('check.json'), 'utf8')).toContain('"problem"');

  await remedy(site);
  expect(await site.condition()).toMatchObject({ status: 'True' });
  expect(await site.check()).toMatchObject({ code: 0, out: expect.not.stringMatching(/NO:|not checked/) });
});

/** Makes every other request fail, so that each report needs a second attempt. */
const flaky =
  (reply: readonly [number, string]) =>
  ({ is }: Site): void => {
    let requests = 0;
    is.attestationAgent = () => (requests++ % 2 === 0 ? reply : undefined);
  };

test.each<[string, (site: Site) => unknown]>([
  ['a device that is busy once', flaky(BUSY)],
  ['one empty quote', flaky(EMPTY_QUOTE)],
  ['the link of a file that has left the ConfigMap', (site) => symlinkSync('..data/gone', site.at('mounted/-gone'))],
])('A2: %s needs no remedy', async (_, arrange) => {
  const site = await Site.start();
  arrange(site);
  expect(await site.condition()).toMatchObject({ status: 'True' });
  expect(await site.check()).toMatchObject({ code: 0, out: expect.not.stringMatching(/NO:|not checked/) });
});

describe('the condition', () => {
  test('names node, chip and measurement, and follows a vote without a new pod', async () => {
    const site = await Site.start();
    const message = `Node ${NODE}: The policy in force accepts its enclave. Chip ${CHIP}, measurement ${MEASUREMENT}.`;
    expect(await site.condition()).toEqual({ status: 'True', reason: 'Accepted', message });
    site.is.voted = { measurements: [OTHER] };
    expect(await site.condition()).toMatchObject({ status: 'False' });
    expect(site.cluster.written('create')).toHaveLength(1);
  });

  test('notices within minutes that a running pod has lost its collateral', async () => {
    const site = await Site.start();
    await site.condition();
    rmSync(site.at('mounted/0'));
    site.time += 600_000;
    expect(await site.condition()).toMatchObject({ status: 'False', message: expect.stringContaining('collateral') });
  });

  test('does not hold for pods of another template, also without warm pods', async () => {
    const site = await Site.start();
    site.is.warmPods = 0;
    await site.condition();
    Object.assign(site.is, { subjects: 50_000_000, report: { measurement: OTHER } });
    expect(await site.condition()).toMatchObject({ status: 'False', message: expect.stringContaining(OTHER) });
  });

  test('lapses if no further pod can be made', async () => {
    const site = await Site.start();
    site.is.warmPods = 0;
    await site.condition();
    vi.spyOn(site.cluster, 'create').mockRejectedValue(
      new NotAdmitted({ reason: 'ObjectRefused', message: 'no quota' }),
    );
    site.time += 2 * DAY_MS;
    expect(await site.condition()).toMatchObject({ status: 'Unknown' });
  });

  test('without warm pods, one pod attests and goes, and another follows after a day', async () => {
    const site = await Site.start();
    site.is.warmPods = 0;
    for (const pods of [1, 2]) {
      expect(await site.condition()).toMatchObject({ status: 'True' });
      expect([site.cluster.all('Pod'), site.cluster.written('create').length]).toEqual([[], pods]);
      site.time += 24 * 3_600_000;
    }
  });

  test('A2: a guest that repeats an earlier report is refused, by the check too', async () => {
    const site = await Site.start();
    await site.check();
    const { attestation } = JSON.parse(readFileSync(site.at('check.json'), 'utf8')) as {
      attestation: { report: string };
    };
    site.is.report = { reportData: attestation.report.slice(2 * 0x50, 2 * 0x90) };
    expect(await site.condition()).toMatchObject({ status: 'False', reason: 'AttestationInvalid' });
    expect(await site.check()).toMatchObject({ code: 1, out: expect.stringContaining('other data') });
  });
});

describe('the check', () => {
  test("starts the agent's own pod, which differs in its role, its node and its deadline", async () => {
    const site = await Site.start();
    await site.condition();
    await site.check();
    const [warm] = site.cluster.written<Pod>('create');
    const { activeDeadlineSeconds: _, ...spec } = site.created[0]!.spec!;
    const asWarm = JSON.stringify(spec, (key, value: unknown) => (key === 'matchFields' ? undefined : value));
    const sizeless = (text: string): unknown => JSON.parse(text.replaceAll(/"\d+Mi"/g, '"by band"'));
    expect(sizeless(asWarm.replace('"check"', '"slice"'))).toEqual(sizeless(JSON.stringify(warm!.spec)));
    expect(warm!.metadata.annotations).toMatchObject(site.created[0]!.metadata.annotations!);
  });

  test('before there is a group, it fetches the collateral and demands the default firmware', async () => {
    const site = await Site.start();
    site.is.isInstalled = false;
    const good = await site.check();
    expect(good).toMatchObject({ code: 0, out: expect.stringMatching(/^policy +the default.*^genuine +yes/ms) });
    expect(good.out).toMatch(new RegExp(`^chip +${CHIP}$`, 'm'));
    site.is.report = { launchTcb: 0x4700_0000_0403_0201n };
    expect(await site.check()).toMatchObject({ code: 1, out: expect.stringMatching(/^up to date +NO: TCB 47/m) });
  });

  test('its file says what it reveals, has no password, and can be checked again', async () => {
    const site = await Site.start();
    expect((await site.check()).out).toContain("It reveals the chip's ID");
    const file = readFileSync(site.at('check.json'), 'utf8');
    expect(JSON.parse(file)).toMatchObject({ reveals: expect.any(String), node: { kernelVersion: '6.16.1' } });
    expect(file).not.toContain('the-password');
    const again = ['group', 'attest', 'check', site.at('check.json'), '--collateral', site.at('collateral')];
    expect(await symphony(again)).toMatchObject({ code: 0, out: expect.stringContaining(MEASUREMENT) });
  });

  test('with only a genesis, it does not refuse the chip of an invited member', async () => {
    const site = await Site.start();
    await site.check();
    const { out } = await symphony([
      'group',
      'attest',
      'check',
      site.at('check.json'),
      '--genesis',
      site.at('genesis.bin'),
    ]);
    expect(out).toMatch(/^policy +that of the genesis, which a vote may have changed/m);
    expect(out).toMatch(/^registered +not checked/m);
  });

  test("it notices a policy that opens the guest's logs", async () => {
    const site = await Site.start();
    const warning = /ReadStreamRequest, which shows the host the enclaves' logs.*Set it to false/;
    const policy = (isOpen: boolean): string => `package agent_policy\ndefault ReadStreamRequest := ${isOpen}\n`;
    expect(await site.makeInitdata(policy(true))).toMatchObject({ code: 1, err: expect.stringMatching(warning) });
    await site.makeInitdata(policy(true), '--open-request', 'ReadStreamRequest');
    expect((await site.check()).err).toMatch(warning);
    await site.makeInitdata(policy(false));
    expect((await site.check()).err).not.toContain('Warning');
  });

  test('it asks a busy device again', async () => {
    const site = await Site.start();
    const faults: [number, string][] = [[500, 'Device or resource busy']];
    site.is.attestationAgent = () => faults.pop();
    expect((await site.check()).code).toBe(0);
  });

  test("its file has the guest's own answer if that is no report", async () => {
    const site = await Site.start();
    site.is.attestationAgent = () => [200, 'a later format'];
    expect((await site.check()).out).toMatch(/^attested +NO/m);
    expect(JSON.parse(readFileSync(site.at('check.json'), 'utf8'))).toMatchObject({ evidence: 'a later format' });
  });

  test('it deletes its pod after an interrupt', async () => {
    const site = await Site.start();
    const interrupt = new AbortController();
    site.is.attestationAgent = () => {
      interrupt.abort();
      return undefined;
    };
    expect((await site.check([], interrupt.signal)).code).not.toBe(0);
    expect([site.created.length, site.existing]).toEqual([2, new Map()]);
  });

  test.each([
    [['--node', 'node-2'], 'There is no node node-2'],
    [['--vault', 'orders'], 'There is no Vault alder/orders'],
    [['--memory', 'much'], '--memory is a whole number'],
    [['evidence.json'], 'either --node NAME or'],
  ])('%j starts no pod', async (args, sentence) => {
    const site = await Site.start();
    expect([(await site.check(args)).err, site.created]).toEqual([expect.stringContaining(sentence), []]);
  });
});
