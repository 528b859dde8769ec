/**
 * `attest check --node` starts a slice's pod on a node, fetches the collateral for its report, and
 * judges the report as the masters would (rules A2, A5).
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { startReportData, type Attestation, type Guest } from '@scs/protocol/attestation';
import { bandSubjects } from '@scs/protocol/rules';
import { checkPod } from '@scs/operator/check-pod';
import { assembleAttestation, CollateralFetcher, sourcesFor, unlistedByVault } from '@scs/proto';
import { fileWriteError, UsageError, writeOutput } from '@scs/client/core';
import { besideVault, connect, ownKubeConfig } from '@scs/client/cluster';
import { shellWord } from '@scs/runtime/escapes';
import type { Invocation } from '../shell/command.ts';
import { openRequestWarnings } from '../hardware/agent-policy.ts';
import { settingsFromFile, settingsOf, type GuestSettings } from './check-pod.ts';
import { checkRecord, evidenceOf, REVEALS } from './check-record.ts';
import { hardwareGenesis, readCollateral, timeOf } from './check.ts';
import { readGroupRules, type GroupRules } from './group-rules.ts';
import { hostDataIn } from '../hardware/initdata.ts';
import { readInstalledAgent, type InstalledAgent } from './installed-agent.ts';
import { judgeMachine, type Finding, type Machine } from './judge-machine.ts';
import { policyLabel, printAdvice, printField, printFindings, printGuest, requirePassed } from './print-check.ts';
import { runGuest, type GuestRun } from './run-guest.ts';

type NodeInvocation = Invocation<
  'initdata' | 'runtime-class' | 'vault' | 'collateral' | 'collateral-mirror' | 'at' | 'out',
  'no-fetch'
>;

interface Setting extends GuestSettings {
  readonly namespace: string;
  readonly agent: InstalledAgent | undefined;
  readonly group: GroupRules | undefined;
}

const guestSettings = (
  { text }: NodeInvocation,
  namespace: string,
  agent: InstalledAgent | undefined,
): GuestSettings | Promise<GuestSettings> => {
  const file = text('initdata');
  const runtimeClass = text('runtime-class') ?? agent?.variables['SCS_RUNTIME_CLASS'];
  if (runtimeClass !== undefined && file !== undefined) return settingsFromFile(file, runtimeClass, agent?.variables);
  if (runtimeClass !== undefined && agent)
    return settingsOf({ ...agent.variables, SCS_RUNTIME_CLASS: runtimeClass }, agent.initdata);
  throw new UsageError(
    `Namespace ${namespace} has no agent of a group on hardware. Name your enterprise's namespace with -n, or give --initdata and --runtime-class.`,
  );
};

const readSetting = async (invocation: NodeInvocation): Promise<Setting> => {
  const { namespace } = connect({ ...invocation, kubeConfig: ownKubeConfig(invocation) });
  const agent = await readInstalledAgent(invocation, namespace);
  const settings = await guestSettings(invocation, namespace, agent);
  // Here --context names the node's cluster. The remembered group still leads to the masters'.
  const atMasters = besideVault(invocation);
  const isNamed = invocation.text('genesis') !== undefined;
  const genesis = agent && !isNamed ? agent.genesis : await hardwareGenesis(atMasters);
  return { ...settings, namespace, agent, group: genesis && (await readGroupRules(atMasters, genesis)) };
};

/** Certificates that the folder has are not asked for again, because AMD limits such requests. */
const fetchCollateral = async (
  invocation: NodeInvocation,
  attestation: Attestation,
  folder: string,
  group: GroupRules | undefined,
): Promise<void> => {
  await mkdir(folder, { recursive: true }).catch((cause: unknown) => Promise.reject(fileWriteError(cause, folder)));
  if (invocation.flag('no-fetch')) return;
  const sources = sourcesFor(attestation, group?.policy.enclave.tdx?.minimumEvaluation).filter(
    ({ kind, file }) => kind === 'document' || !existsSync(join(folder, file)),
  );
  const fetcher = new CollateralFetcher({ mirror: invocation.text('collateral-mirror'), onProgress: invocation.err });
  const { files, problems } = await fetcher.fetch(sources, invocation.signal);
  for (const [name, content] of files) await writeOutput(join(folder, name), content);
  for (const problem of problems) invocation.err(`Warning: ${problem}.`);
};

const vaultFinding = ({ agent }: Setting, { report }: GuestRun, guest: Guest): Finding => {
  const check = 'vault';
  if (!agent)
    return { check, unchecked: "neither are the chart's placement and NetworkPolicies, until it is installed" };
  if (!agent.vault) return { check, unchecked: 'the namespace has no Vault that is ready' };
  const problem = report?.fault?.message ?? unlistedByVault(agent.vault.measurements, guest);
  return { check, problem };
};

interface Outcome {
  readonly findings: readonly Finding[];
  readonly attestation?: Attestation;
}

const printed = (invocation: Invocation, outcome: Outcome): Outcome => {
  printFindings(invocation, outcome.findings);
  return outcome;
};

/** Judges and prints the report. */
const judgeRun = async (
  invocation: NodeInvocation,
  setting: Setting,
  run: GuestRun,
  nonce: string,
): Promise<Outcome> => {
  const { agent, group, initdata, namespace } = setting;
  if (run.failure)
    return printed(invocation, {
      findings: [{ check: 'started', problem: `${run.failure.reason}: ${run.failure.message}` }],
    });
  const started = { check: 'started' };
  const unattested = (problem: string): Finding[] => [started, { check: 'attested', problem }];
  const sent = run.report?.attestation;
  if (!sent)
    return printed(invocation, { findings: unattested(run.report?.fault?.message ?? 'its answer is no report') });

  const folder = invocation.text('collateral') ?? 'collateral';
  await fetchCollateral(invocation, sent, folder, group);
  const time = timeOf(invocation);
  const files = await readCollateral(folder);
  const withFolder: Machine = {
    attestation: assembleAttestation(evidenceOf(sent), files, time) ?? sent,
    time,
    folder,
    files,
    group,
    expected: startReportData(nonce),
    hostData: group ? undefined : initdata && hostDataIn(initdata, 'the initdata'),
    namespace: agent && namespace,
  };
  // An installed slice has only the collateral of its ConfigMap, and the masters fetch none.
  const machine = agent ? { ...withFolder, attestation: sent } : withFolder;
  const { attestation } = machine;
  const judgement = judgeMachine(machine);
  if (typeof judgement === 'string') return printed(invocation, { findings: unattested(judgement), attestation });

  const findings = [started, ...judgement.findings, vaultFinding(setting, run, judgement.guest)];
  printGuest(invocation, machine, judgement);
  printFindings(invocation, findings);
  const byFolder = machine === withFolder ? judgement : judgeMachine(withFolder);
  if (typeof byFolder !== 'string') printAdvice(invocation, withFolder, byFolder);
  if (agent && judgement.needsCollateral)
    invocation.out(
      `\nThe guests lack this collateral. To give it to them:\n  kubectl -n ${namespace} create configmap scs-collateral --from-file=${shellWord(folder)} --dry-run=client -o yaml | kubectl apply --server-side --force-conflicts -f -`,
    );
  return { findings, attestation };
};

/** Prints all checks and writes their file. Then throws ScsError if any failed. */
export const checkNode = async (
  invocation: NodeInvocation,
  node: string,
  memoryGib: number | undefined,
): Promise<void> => {
  const time = timeOf(invocation);
  const setting = await readSetting(invocation);
  const { namespace, config, agent, group, initdata } = setting;
  const vault = agent?.vault && {
    name: agent.vault.name,
    subjects: bandSubjects((group ?? agent.genesis).policy, agent.vault.sizeBand),
  };
  const pod = checkPod({ name: `scs-check-${randomBytes(3).toString('hex')}`, config, node, vault, memoryGib });
  const nonce = randomBytes(32).toString('hex');
  const run = await runGuest(invocation, { namespace, node, pod, nonce });

  printField(invocation, 'node', node);
  const { findings, attestation } = await judgeRun(invocation, setting, run, nonce);
  const source = invocation.text('initdata') ?? 'the installed initdata';
  const warnings = openRequestWarnings(initdata?.toString() ?? '', source);
  for (const warning of warnings) invocation.err(`Warning: ${warning}`);

  const file = invocation.text('out') ?? `scs-check-${node}.json`;
  const policy = policyLabel(group);
  await writeOutput(file, checkRecord({ time, config, run, attestation, policy, findings, warnings }));
  invocation.out(`\nWrote ${file}, which you can attach to a bug report. It reveals ${REVEALS}`);
  requirePassed(findings);
};
