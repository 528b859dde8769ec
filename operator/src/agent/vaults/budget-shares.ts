/** Writes the default shares of a Vault's budget as rules, which the Vault enforces and its submitters see (B4, C5). */
import { leftOutText, ruleFor, type DefaultShares, type Vault } from '@scs/protocol/resources';
import type { Diagnosis } from '../pod-diagnosis.ts';

export const withShares = (vault: Vault, shares: DefaultShares | undefined): Vault => {
  if (!shares) return vault;
  const { percent: budgetPercent, submitters, leftOut } = shares;
  const { spec } = vault;
  const written = (spec.rules ?? []).map((rule) =>
    submitters.includes(rule.actor) ? { ...rule, budgetPercent } : rule,
  );
  const added = submitters.filter((actor) => !ruleFor(spec, actor)).map((actor) => ({ actor, budgetPercent }));
  const actors = spec.actors.filter((actor) => !leftOut.includes(actor));
  return { ...vault, spec: { ...spec, actors, rules: [...written, ...added] } };
};

export const submittersLeftOut = (shares: DefaultShares | undefined): Diagnosis | undefined =>
  shares?.leftOut.length ? { reason: 'ManifestNotApplied', message: leftOutText(shares) } : undefined;
