/**
 * Writes a note to each submitter for whom the Vault's owner has set a rule
 * (docs/design/governance.md, "Rules and approved statements"). The note lists that rule, the submitter's quotas, and
 * their requests for the approval of statements. It is encrypted to the submitter's key, and published in the Vault's
 * offer: the tables and terms that the Vault registers with the masters.
 */
import { ruleFor, SubmitterRule, type RulesReport, type VaultSpec } from '@scs/protocol/resources';
import { usages, type Genesis } from '@scs/protocol/governance';
import type { Pattern, RuleNote, StatementRequest } from '@scs/protocol/rules';
import { sealRuleNote } from '@scs/proto';
import { quotasFor } from '../store/budget/quotas.ts';
import { certifiedActor, type CertifiedLeafReader } from '../masters/certified.ts';
import type { Approvals } from './approvals.ts';
import type { DeclaredAccess } from './declared-access.ts';

interface NoteContext {
  readonly genesis: Genesis;
  readonly manifest: VaultSpec;
  readonly masters: CertifiedLeafReader;
  readonly store: { readonly vault: string };
  readonly approvals: Approvals;
  readonly access?: Pick<DeclaredAccess, 'report'>;
}

/** A note only foretells the Vault's answer, so the first digits of each part's ID are enough. */
const PART_DIGITS = 10;
const TITLE_LENGTH = 400;

const titleOf = ({ state, study, isTextChecked, sql = '' }: StatementRequest): string | undefined => {
  if (state !== 'approved') return undefined;
  if (study) return `the study ${study.name}`;
  if (!isTextChecked) return undefined;
  return sql.length > TITLE_LENGTH ? `${sql.slice(0, TITLE_LENGTH)}...` : sql;
};

const ownQuotas = ({ quotas }: VaultSpec, actor: string): RuleNote['quotas'] => {
  const applicable = [...new Set(usages.flatMap((usage) => quotasFor(quotas, actor, usage)))];
  return applicable.length > 0 ? applicable.map(({ actor: _actor, ...limits }) => limits) : undefined;
};

/** Describes each statement of a request. A study has several, and only the first gets a title. */
const statementsOf = (request: StatementRequest & { readonly patterns: readonly Pattern[] }): RuleNote['statements'] =>
  request.patterns.map(({ state, deadline, reason, usage, partners, parameters, parts, study }, i) => ({
    state,
    deadline,
    reason,
    usage,
    partners,
    parameters,
    planner: request.planner,
    parts: parts.map((part) => part.slice(0, PART_DIGITS)),
    title: i === 0 ? titleOf(request) : undefined,
    study: study && { name: study.name, microRho: study.microRho },
  }));

const noteOf = ({ actor, ...rule }: SubmitterRule, manifest: VaultSpec, approvals: Approvals): RuleNote => ({
  rule,
  quotas: ownQuotas(manifest, actor),
  statements: approvals.of(actor).flatMap(statementsOf),
});

export class RuleNotes {
  readonly #context: NoteContext;
  /** A note is sealed again only if it has changed, because sealing it changes the offer. */
  readonly #byActor = new Map<string, { readonly text: string; readonly sealed: string | undefined }>();

  constructor(context: NoteContext) {
    this.#context = context;
  }

  get report(): RulesReport | undefined {
    const { manifest, approvals, access } = this.#context;
    if (!manifest.rules && !manifest.approvals) return undefined;
    const rules = [...this.#byActor].flatMap(([actor, { sealed }]) =>
      sealed === undefined ? [] : [{ actor, sealed }],
    );
    return { waiting: approvals.waiting, rules, approvals: access?.report };
  }

  /** Seals the notes that have changed. Throws MastersUnavailable. */
  async refresh(): Promise<void> {
    const { genesis, manifest, masters, store, approvals } = this.#context;
    const rulesByActor = Map.groupBy(manifest.rules ?? [], ({ actor }) => actor);
    for (const [actor, rules] of rulesByActor) {
      // Rules with nothing in common combine into an empty list, which a note can't hold. The note
      // then shows the first rule, and only the refusals tell of the others.
      const combined = SubmitterRule.safeParse(ruleFor(manifest, actor));
      const note = noteOf(combined.success ? combined.data : rules[0]!, manifest, approvals);
      const text = JSON.stringify(note);
      if (this.#byActor.get(actor)?.text === text) continue;

      const recipient =
        genesis.actors.find(({ address }) => address === actor) ?? (await certifiedActor(masters, actor));
      if (!recipient) continue;
      const sealed = await sealRuleNote(recipient.publicKey, store.vault, note);
      this.#byActor.set(actor, { text, sealed });
    }
  }
}
