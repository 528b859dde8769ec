/**
 * Journals the manifest's approvals and key changes, and reports on them (rule C5). A removed entry
 * and a replaced key lose their effect at once. Only a new approval has to wait for the journal.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { permittedActors, type ApprovalEntry, type ApprovalStatus, type VaultSpec } from '@scs/protocol/resources';
import { EntryError } from '@scs/proto';
import type { Catalogues } from '../masters/catalogues.ts';
import { cachedRollbackRefusal, type RollbackCheckContext } from '../masters/rollback-check.ts';
import type { Approvals } from './approvals.ts';
import { DecisionError } from './decisions.ts';
import { isSameQuestion, versionOf } from './entries.ts';

interface AccessContext extends RollbackCheckContext {
  readonly approvals: Approvals;
  readonly manifest: VaultSpec;
  readonly catalogues?: Pick<Catalogues, 'learnInForce'>;
}

const MAX_MESSAGE_LENGTH = 600;

const keyOf = (entry: ApprovalEntry): string => `${entry.actor}/${versionOf(entry)}`;

export class DeclaredAccess {
  readonly #context: AccessContext;
  /** The refused entries of `spec.approvals` by `keyOf`, each with the catalogue at that time. */
  readonly #invalid = new Map<string, { readonly message: string; readonly catalogue: Catalogue }>();

  constructor(context: AccessContext) {
    this.#context = context;
  }

  get #entries(): readonly ApprovalEntry[] {
    return this.#context.manifest.approvals ?? [];
  }

  get #undecided(): ApprovalEntry[] {
    return this.#entries.filter((entry) => !this.#context.approvals.requestOf(entry));
  }

  /** Runs at the start, and after each change. Throws MastersUnavailable and StoreError. */
  async apply(): Promise<void> {
    const { approvals, store, catalogues, manifest } = this.#context;
    this.#invalid.clear();
    const hasKeys = store.acceptedKeys.hasJournaled(manifest.keyChanges);
    // A request is `lapsed` if its entry was removed, and `unruled` if its submitter's rule was.
    const hasWithdrawals = approvals.lapsed.length + approvals.unruled.length > 0;
    if (hasKeys && !hasWithdrawals && this.#undecided.length === 0) return;
    // An older copy of the volume must not add to its journal.
    if (await cachedRollbackRefusal(this.#context)) return;
    await store.acceptedKeys.journal(manifest.keyChanges);
    await approvals.endLapsed();
    await approvals.endUnruled();
    if (this.#undecided.length > 0) await catalogues?.learnInForce();
    for (const entry of this.#undecided) await this.#grant(entry);
  }

  /** Tries the entries again that were refused under other tables. Throws StoreError. */
  async retry(): Promise<void> {
    for (const entry of this.#undecided) {
      const refused = this.#invalid.get(keyOf(entry));
      if (refused && refused.catalogue !== this.#context.store.catalogue) await this.#grant(entry);
    }
  }

  async #grant(entry: ApprovalEntry): Promise<void> {
    const { approvals, store } = this.#context;
    const { catalogue } = store;
    try {
      await approvals.grant(entry);
    } catch (error) {
      if (!(error instanceof EntryError || error instanceof DecisionError)) throw error;
      this.#invalid.set(keyOf(entry), { message: error.message.slice(0, MAX_MESSAGE_LENGTH), catalogue });
    }
  }

  get report(): ApprovalStatus[] {
    return this.#entries.map((entry) => ({ name: entry.name, ...this.#statusOf(entry) }));
  }

  #statusOf(entry: ApprovalEntry): Omit<ApprovalStatus, 'name'> {
    const { approvals } = this.#context;
    const entryRequest = approvals.requestOf(entry);
    if (!entryRequest) {
      const message = this.#invalid.get(keyOf(entry))?.message;
      return message === undefined ? { state: 'Pending' } : { state: 'Invalid', message };
    }
    const request = entryRequest.number;
    const byCommand = approvals
      .of(entryRequest.submitter)
      .find((other) => !other.entry && other.state === 'approved' && isSameQuestion(other, entryRequest));
    if (entryRequest.state === 'declined') {
      const message = byCommand
        ? `request ${byCommand.number} still approves this, until you decline it`
        : entryRequest.reason;
      return { state: 'Declined', request, message };
    }
    if (!byCommand) return { state: 'Approved', request };
    const message = `request ${byCommand.number} approves this too, and stays if you remove the entry`;
    return { state: 'Approved', request, message };
  }

  /** Names a part of the manifest that the Vault refuses. It goes on serving everything else. */
  get problem(): { readonly reason: string; readonly message: string } | undefined {
    const { manifest, store } = this.#context;
    const [change] = permittedActors(manifest).flatMap(
      (actor) => store.acceptedKeys.replacementOf(actor, manifest.keyChanges) ?? [],
    );
    if (change)
      return {
        reason: 'KeyReplaced',
        message: `the manifest permits a key that was replaced for good. Remove that submitter, or keep in spec.keyChanges: { from: '${change.from}', to: '${change.to}' }`,
      };
    const invalid = this.report.find(({ state }) => state === 'Invalid');
    return (
      invalid && {
        reason: 'ApprovalEntryInvalid',
        message: `the entry ${invalid.name} of spec.approvals allows nothing: ${invalid.message}`,
      }
    );
  }
}
