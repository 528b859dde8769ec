/** Declares a Vault's spec to its process, and judges whether the process enforces it (rule C5). */
import { signStatement } from '@scs/protocol/core';
import { specDigest, VaultSpec, type SpecDeclaration, type Vault } from '@scs/protocol/resources';
import type { NewCondition } from '../../kube/conditions.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import { withAllowedRights } from './objects/rights-objects.ts';
import { vaultObjectName, vaultSpecJson } from './objects/vault-objects.ts';

export interface SignedDeclaration {
  /** A SpecDeclaration as JSON. */
  readonly declaration: string;
  readonly signature: string;
}
export interface EnforcementReport {
  /**
   * The digest of the spec that the Vault enforces. It is empty while the Vault answers no Task.
   * A Vault that is too old for its agent reports none.
   */
  readonly specDigest?: string | undefined;
  /** Why the Vault refuses every Task, if its manifest is the cause. */
  readonly specProblem?: string | undefined;
}
interface EnforcementFacts {
  readonly vault: Vault;
  readonly subjectRights: boolean;
  /** The part of the manifest that did not take effect. */
  readonly unapplied?: Diagnosis | undefined;
  /** The names in the manifest that the masters have yet to resolve. */
  readonly pendingNames?: readonly string[];
}

export const signedDeclaration = (vault: Vault, seed: string, genesisDigest: string): SignedDeclaration => {
  const { namespace, name, uid = '', generation = 0 } = vault.metadata;
  const declaration: SpecDeclaration = { vault: `${namespace}/${name}`, uid, generation, spec: vaultSpecJson(vault) };
  const signature = signStatement(seed, 'vault.declare', genesisDigest, declaration);
  return { declaration: JSON.stringify(declaration), signature };
};

/** With these reasons, the agent could not apply all of the Vault's objects. */
const STOPS_ROLLOUT = ['ObjectRefused', 'DataKeyMissing'];

const notApplied = (message: string): Diagnosis => ({ reason: 'ManifestNotApplied', message });

/** Reports unresolved actor names. The spec that the Vault gets lacks their entries. */
const awaitedNames = ({ pendingNames = [] }: EnforcementFacts): Diagnosis | undefined => {
  const message = `No master has said whom these names mean, so their entries have no effect. Check the masters, or write addresses: ${pendingNames.join(', ')}.`;
  return pendingNames.length > 0 ? notApplied(message) : undefined;
};

export const RULES_ENFORCED = 'RulesEnforced';

/** Tells an owner that a change holds, even while the Vault is not Ready for another reason. */
export const rulesEnforced = (digest: string | undefined): NewCondition[] => {
  const message = `The Vault enforces the actors, rules and approvals of this manifest, whose digest is ${digest}.`;
  return digest ? [{ type: RULES_ENFORCED, status: 'True', reason: 'DigestMatches', message }] : [];
};

const outdatedVault = (advice = "Set the chart's image.vault to the agent's release."): Diagnosis => ({
  reason: 'VaultOutdated',
  message: `The Vault's release is older than its agent's and can't confirm its manifest, so it is offered to nobody. ${advice}`,
});

/** Returns undefined if the Vault enforces the present spec. */
export const whyNotEnforced = (facts: EnforcementFacts, report: EnforcementReport): Diagnosis | undefined => {
  const { vault, unapplied } = facts;
  const spec = VaultSpec.parse(withAllowedRights(vault, facts).spec);
  if (report.specDigest === specDigest(spec)) return awaitedNames(facts);
  const rolloutProblem = unapplied && STOPS_ROLLOUT.includes(unapplied.reason) ? unapplied.message : undefined;
  // A pod that a stuck rollout has left behind may enforce any earlier manifest.
  if (report.specDigest === undefined) return outdatedVault(rolloutProblem);
  return whySpecDiffers(vault, report, rolloutProblem);
};

const whySpecDiffers = (vault: Vault, report: EnforcementReport, rolloutProblem: string | undefined): Diagnosis => {
  const { namespace, name } = vault.metadata;
  const describeCommand = `kubectl -n ${namespace} describe statefulset ${vaultObjectName(name)}`;
  if (report.specProblem) {
    const advice = rolloutProblem ?? `See: ${describeCommand}`;
    return notApplied(`Submitters are told: ${report.specProblem}. ${advice}`);
  }
  if (rolloutProblem) {
    const meanwhile = report.specDigest ? 'serves Tasks under its present rules' : 'takes no Task';
    return notApplied(`The Vault has not restarted for its changed manifest, and ${meanwhile}. ${rolloutProblem}`);
  }
  return {
    reason: 'ApplyingManifest',
    message: `The Vault is taking up its manifest. If it stays so: ${describeCommand}`,
  };
};
