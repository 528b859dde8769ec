/**
 * The Vault's side of the task class `parse` (rules T1, K1, C1; docs/design/imports.md, "Receipts"). The Vault admits a
 * picture under the certified policy, has a reader slice parse it, and stores the picture, result and evidence in one
 * transaction. It reports the tasks to the masters later, in batches.
 *
 * A stored picture has one of three states: `read` (waiting for its person to check it), `kept`
 * (stored as records that tasks can use), or `document` (not a receipt).
 */
import { readFile } from 'node:fs/promises';
import { attestationFault, guestOf, STRICT } from '@scs/protocol/attestation';
import { sha256Hex } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { decodeRecord, type Records } from '@scs/protocol/log';
import type { VaultSpec } from '@scs/protocol/resources';
import {
  dayOf,
  PARSE_BATCH_LIMITS,
  parseQuota,
  readerIdentity,
  RECEIPT_DOMAIN,
  type ReaderEnclave,
} from '@scs/protocol/task';
import { policyAt } from '@scs/proto';
import type { Logger } from '@scs/runtime';
import { RequestRefused } from '../rights-api/problem.ts';
import type { ReceiptCorrection, Fields, Receipt, ReceiptList } from '../rights-api/receipts-api.ts';
import { BandRoom } from '../store/band-room.ts';
import { hasConsented } from '../store/subjects/consents.ts';
import type { Sql } from '../store/database/database.ts';
import { payoutAccountOf } from '../store/dividends/payout-accounts.ts';
import { documentHash, removeDocument, sealDocument } from '../store/subjects/documents.ts';
import { UPLOADS } from '../store/receipts/erased-uploads.ts';
import { expirePictures } from '../store/receipts/pictures.ts';
import { purchaseOf, purchasesOf } from '../store/receipts/purchases.ts';
import { subjectId } from '../store/subjects/subjects.ts';
import type { StatementSender } from '../masters/statements.ts';
import { imageProblem, type ImagesContext } from '../permissions/images.ts';
import { ReaderQueue, type VerifiedParse } from './reader-queue.ts';
import { corrected, fieldsOf, isConfident } from './fields.ts';
import {
  keepReceipt,
  receiptById,
  receiptOf,
  receiptsOf,
  twinMessage,
  twinsOf,
  type ReceiptToKeep,
} from './receipt-rows.ts';
import { claimReward, repeatOf, UNSCORED_CLAIMS, withdrawClaim, type Claimant } from './rewards.ts';
import { DAY_MS, saveParseTask, saveVerdicts, sendBatch } from './tasks.ts';

export interface ReceiptsOptions extends StatementSender, ImagesContext {
  readonly manifest: Pick<VaultSpec, 'enterprise' | 'measurements' | 'receipts' | 'retired'>;
  /** The file with the key that the group's Vaults share for fingerprinting receipts. */
  readonly digestKeyFile: string | undefined;
  readonly log: Logger;
  readonly now: () => number;
}
export interface Upload {
  readonly subject: string;
  readonly name: string;
  readonly content: Uint8Array;
  /**
   * Set for a file from the enterprise's folders. Nobody reviews it, so it is kept if the reader is
   * confident.
   */
  readonly producer?: string;
}
/** The certified state as of the Vault's last poll. */
interface ParseTerms {
  readonly policy: Policy;
  /**
   * The enterprise, with the IDs of the processors (chips) on which its enclaves may run. The Vault
   * verifies readers itself, because they get pictures before any master sees them.
   */
  readonly member: Records['actor'];
  /** The number of tasks that the log still accepts in this epoch. */
  readonly room: number;
  readonly nextBatch: number;
}
/** Claims lapse after two days, whatever delay the policy allows for settlements. */
const MAX_BATCH_INTERVAL_MS = 3_600_000;
const MAX_RECEIPTS_PER_PERSON = 5_000;
/** The default number of receipts in a Vault: the most that the benchmark `people` has measured. */
const DEFAULT_LIMIT = 1_000_000;
/** An ID without consents or receipts, which stands for a name that the Vault does not know. */
const UNKNOWN_SUBJECT = -1n;

/** Returns the subject's ID. Throws RequestRefused unless they consent to the usage `personal`. */
const requirePersonalConsent = async (sql: Sql, subject: string): Promise<bigint> => {
  const id = (await subjectId(sql, subject)) ?? UNKNOWN_SUBJECT;
  if (!(await hasConsented(sql, id, 'personal'))) throw new RequestRefused('ConsentMissing');
  return id;
};

const quotaExceeded = (detail: string): RequestRefused => new RequestRefused('QuotaExceeded', detail);

/** Adds a parsed picture as a receipt to be checked (`read`), or else as a mere `document`. */
const insertReceipt = (
  sql: Sql,
  { id, subject, fields }: Omit<ReceiptToKeep, 'producer'>,
  { reading, nonce }: VerifiedParse,
): Promise<void> => {
  const [state, message] = reading.kind === 'receipt' ? ['read', null] : ['document', reading.message];
  return sql.append('receipts', [
    [id, subject, state, message, JSON.stringify(fields), null, JSON.stringify(reading), nonce],
  ]);
};

export class Receipts {
  /** The queue from which reader slices fetch the pictures to parse. */
  readonly desk: ReaderQueue;
  readonly #options: ReceiptsOptions;
  readonly #band: BandRoom;
  #terms: ParseTerms | undefined;
  /** The number of the last interval, since 1970, in which the due tasks were sent. */
  #sentInterval: number | undefined;

  constructor(options: ReceiptsOptions) {
    this.#options = options;
    this.#band = new BandRoom(options.store.sizeBand);
    this.desk = new ReaderQueue(options.genesisDigest, (enclave) => this.#problemOf(enclave));
  }

  /**
   * Reads the certified terms again, and sends the due tasks once in each interval of the clock. A
   * batch costs the masters a transaction, which Vaults share if they send at the same moment.
   * Throws MastersUnavailable and StoreError.
   */
  async poll(): Promise<void> {
    const { store, manifest } = this.#options;
    // The masters take no batch from a Vault that has left. It leaves once its claims are scored.
    if (manifest.retired) {
      if (await store.database.readOne((sql) => sql.hasRows(UNSCORED_CLAIMS))) await this.sendDueBatches();
      return;
    }
    const { policy } = await this.#refreshTerms();
    const intervalMs = Math.min(policy.settlement.maxDelayMs, MAX_BATCH_INTERVAL_MS);
    const interval = Math.floor(this.#options.now() / intervalMs);
    if (interval !== this.#sentInterval && (await this.sendDueBatches())) this.#sentInterval = interval;
  }

  /**
   * Submits the tasks that are due now, and stores their verdicts. Returns false if the masters
   * refuse a batch. Throws MastersUnavailable and StoreError.
   */
  async sendDueBatches(): Promise<boolean> {
    const dueAt = this.#options.now();
    let terms = await this.#refreshTerms();
    for (;;) {
      const { tasks, readers } = PARSE_BATCH_LIMITS;
      const limits = { readers, tasks: Math.max(0, Math.min(terms.room, tasks)) };
      const outcome = await sendBatch(this.#options, terms.nextBatch, limits, dueAt);
      if (!outcome) return true;
      if (!outcome.ok) {
        this.#options.log.warn({ code: outcome.code }, 'the masters did not take a batch of parse tasks');
        return false;
      }
      terms = await this.#refreshTerms();
      if (outcome.left === 0) return true;
    }
  }

  /** Deletes the pictures that are older than the manifest allows. Throws StoreError. */
  async expirePictures(): Promise<void> {
    const { store, manifest, now } = this.#options;
    const days = manifest.receipts?.pictureDays;
    if (days !== undefined) await expirePictures(store, now() - days * DAY_MS);
  }

  async #refreshTerms(): Promise<ParseTerms> {
    const { masters, genesis } = this.#options;
    const leaf = await masters.getLeaf('meta/', { timeoutMs: 10_000 });
    if (!leaf) throw new RequestRefused('Unavailable');
    const { epoch, policyVersion } = decodeRecord('meta', leaf.value);
    const policy = await policyAt(masters, genesis, policyVersion);
    const record = await saveVerdicts(this.#options);
    const room = parseQuota(policy) - (record?.epoch === epoch ? record.tasksInEpoch : 0);
    const member = await this.#member();
    this.#terms = {
      policy,
      member,
      room,
      nextBatch: (record?.batches ?? 0) + 1,
    };
    return this.#terms;
  }

  async #member(): Promise<Records['actor']> {
    const { masters, genesis, manifest } = this.#options;
    const founder = genesis.actors.find(({ address }) => address === manifest.enterprise);
    const leaf = await masters.getLeaf(`actor/${manifest.enterprise}`, { timeoutMs: 10_000 });
    if (!leaf) throw new RequestRefused('Unavailable');
    const certified = decodeRecord('actor', leaf.value);
    // For an enterprise that the genesis lists, the key and chips come from the genesis. The
    // masters contribute only `signedChips`, a list that the enterprise has signed itself.
    return { ...(founder ?? certified), ...(certified.signedChips && { signedChips: certified.signedChips }) };
  }

  /** Says why a reader's enclave is not trusted, or returns undefined. */
  async #problemOf(enclave: ReaderEnclave): Promise<string | undefined> {
    const { store, genesis, genesisDigest, now } = this.#options;
    const { policy, member } = this.#terms ?? (await this.#refreshTerms());
    const period = { from: now(), until: now() };
    const fault = attestationFault(
      enclave.attestation,
      { ...readerIdentity(enclave, store.vault, genesisDigest), signedChips: member.signedChips },
      genesis,
      policy,
      period,
      member,
      // A reader gets pictures before any master has judged it.
      STRICT,
    );
    if (fault) return fault.problem;
    const guest = guestOf(enclave.attestation, period);
    // A string is the reason why the attestation's report can't be read.
    return typeof guest === 'string' ? guest : imageProblem(guest, this.#options);
  }

  /** Throws RequestRefused ConsentMissing, so that a file is not downloaded in vain. */
  async requireConsent(subject: string): Promise<void> {
    await this.#options.store.database.read((sql) => requirePersonalConsent(sql, subject));
  }

  /**
   * Parses a picture and stores it. The same file yields the same receipt. Throws RequestRefused
   * and StoreError.
   */
  async add(upload: Upload): Promise<Receipt> {
    const { store, now } = this.#options;
    const { content } = upload;
    const byPerson = upload.producer === undefined;
    if (this.#options.manifest.retired) throw new RequestRefused('VaultRetired');
    if (content.length === 0) throw new RequestRefused('PictureUnreadable', 'The file is empty.');
    const terms = this.#terms ?? (await this.#refreshTerms());

    const document = documentHash(store, content);
    const known = await store.database.read(async (sql) => {
      const subject = await requirePersonalConsent(sql, upload.subject);
      const existing = await receiptOf(sql, subject, document);
      if (!existing) await this.#assertWithinLimits(sql, subject, terms, byPerson);
      return existing;
    });
    if (known) return known.receipt;

    const order = { day: dayOf(now()), ...(await this.#digestKey(terms.policy)) };
    const parsed = await this.desk.read(content, order, byPerson);
    const stored = await store.write(
      'import receipt',
      (sql) => this.#storeParsed(sql, upload, document, parsed),
      content.length,
    );
    if (stored instanceof RequestRefused) throw stored;
    return stored;
  }

  /** Throws RequestRefused if a limit is reached. */
  async #assertWithinLimits(sql: Sql, subject: bigint, { room, policy }: ParseTerms, byPerson: boolean): Promise<void> {
    const [counts] = await sql.rows(
      `FROM (SELECT count(*) AS waiting FROM parse_tasks WHERE verdict IS NULL),
        (SELECT count(*) AS today FROM ${UPLOADS} WHERE time > $since::BIGINT),
        (SELECT count(*) AS everybody FROM receipts),
        (SELECT count(*) AS one FROM receipts WHERE subject = $subject::BIGINT)`,
      { subject, since: this.#options.now() - DAY_MS },
    );
    const { perPersonPerDay, limit = DEFAULT_LIMIT } = this.#options.manifest.receipts!;
    const { today: uploadsToday, waiting: undecidedTasks, everybody: allReceipts, one: ownReceipts } = counts!;
    if (byPerson && Number(uploadsToday) >= perPersonPerDay)
      throw quotaExceeded(`A person may upload ${perPersonPerDay} pictures in 24 hours here. Come again tomorrow.`);
    if (Number(undecidedTasks) >= room)
      throw quotaExceeded(
        `At most ${parseQuota(policy)} pictures are read here in one reward period. Try again in the next one.`,
      );
    if (Number(allReceipts) >= limit)
      throw quotaExceeded(`This service has reached its limit of ${limit} receipts. The company can raise it.`);
    if (Number(ownReceipts) >= MAX_RECEIPTS_PER_PERSON) throw new RequestRefused('TooManyDocuments');
    const beyondBand = await this.#bandRefusal(sql, subject);
    if (beyondBand) throw beyondBand;
  }

  /** Beyond its size band, a Vault's joins can fail after they are paid for. */
  async #bandRefusal(sql: Sql, subject: bigint): Promise<RequestRefused | undefined> {
    if (await this.#band.hasRoomFor(sql, subject)) return undefined;
    this.#options.log.warn({ code: 'QuotaExceeded' }, 'the size band takes no further people: raise spec.sizeBand');
    return quotaExceeded('This service takes no further people. The company can raise its size band.');
  }

  async #digestKey({ parse }: Policy): Promise<{ readonly digestKey?: string }> {
    const { digestKeyFile, log } = this.#options;
    if (digestKeyFile === undefined) return {};
    const key = await readFile(digestKeyFile).catch(() => undefined);
    if (key && sha256Hex(key) === parse?.digestKey) return { digestKey: key.toString('hex') };
    log.warn(
      { code: 'DigestKeyInvalid' },
      "receipts earn nothing: the key in receipts.digestSecret is missing, or not the policy's parse.digestKey",
    );
    return {};
  }

  /**
   * Stores a parsed upload. A refusal is returned rather than thrown, so that the task is still
   * stored and counted.
   */
  async #storeParsed(
    sql: Sql,
    upload: Upload,
    document: string,
    parsed: VerifiedParse,
  ): Promise<Receipt | RequestRefused> {
    const { store, now } = this.#options;
    const { reading } = parsed;
    const { producer } = upload;
    // The person may have revoked, or sent the file again, while it was parsed.
    const subject = await requirePersonalConsent(sql, upload.subject);
    const origin = { subject, time: now(), byPerson: producer === undefined };
    const known = await receiptOf(sql, subject, document);
    if (known) {
      await saveParseTask(sql, parsed, { ...origin, id: null });
      return known.receipt;
    }
    if (reading.kind === 'unreadable') {
      await saveParseTask(sql, parsed, { ...origin, id: null });
      return new RequestRefused('PictureUnreadable', reading.message);
    }

    const id = await sealDocument(sql, store, subject, { ...upload, time: origin.time });
    await saveParseTask(sql, parsed, { ...origin, id });
    const fields: Fields = reading.kind === 'receipt' ? fieldsOf(reading, store.catalogue) : { items: [] };
    const receipt = { id, subject, fields };
    await insertReceipt(sql, receipt, parsed);
    // A receipt with a twin waits for its person.
    if (producer !== undefined && isConfident(fields))
      await this.#claimAndKeep(sql, receipt, { account: producer, byPerson: false });
    return receiptById(sql, id);
  }

  /** Stores nothing and returns a refusal if the receipt gets a twin that she has not accepted, or the band is full. */
  async #claimAndKeep(
    sql: Sql,
    receipt: Omit<ReceiptToKeep, 'producer'>,
    claimant: Claimant,
    acceptsTwins = false,
  ): Promise<RequestRefused | undefined> {
    const { store } = this.#options;
    const { id, subject, fields } = receipt;
    const all = await purchasesOf(sql, subject);
    const before = all.find((own) => own.id === id)!;
    const purchase = purchaseOf(before.read, fields);
    const accepted = before.isKept ? twinsOf(all, id, before.purchase) : [];
    const twin = twinsOf(all, id, purchase).find((other) => !accepted.includes(other));
    if (twin && !acceptsTwins) return new RequestRefused('ReceiptKnown', twinMessage(twin));
    const beyondBand = await this.#bandRefusal(sql, subject);
    if (beyondBand) return beyondBand;

    const repeats = await repeatOf(sql, { id, subject, purchase }, all, store.keys.subjectKey);
    // A misread copy has passed as new, and her correction shows that its purchase has a reward.
    if (before.isKept && twin && repeats === 'Rewarded') await withdrawClaim(sql, id);
    const producer = await claimReward(sql, receipt, claimant, repeats);
    await keepReceipt(sql, { ...receipt, producer }, store.catalogue, store.columnsOf(RECEIPT_DOMAIN));
    await store.ensureRoomToAttach();
    await store.attach(sql, subject, id);
    return undefined;
  }

  /**
   * Stores or corrects the receipt's records. Its score remains that of the picture. A Vault that
   * pays people sets `needsWallet`, because earnings without one can lapse. Throws RequestRefused and
   * StoreError.
   */
  async keep(
    name: string,
    document: string,
    correction: ReceiptCorrection,
    { needsWallet = false } = {},
  ): Promise<Receipt> {
    const tomorrow = new Date(this.#options.now() + DAY_MS).toISOString().slice(0, 10);
    if (correction.date < '1970' || correction.date > tomorrow)
      throw new RequestRefused('RequestInvalid', 'The date must be between 1970 and today.');
    const { store } = this.#options;
    const { policy } = this.#terms ?? (await this.#refreshTerms());
    const claimant = { byPerson: true, receiptsPerWeek: policy.economy?.quality.receiptsPerWeek } as const;
    return store.write('import receipt', async (sql) => {
      const subject = await requirePersonalConsent(sql, name);
      const found = await receiptOf(sql, subject, document);
      if (!found) throw new RequestRefused('NotFound');
      if (this.#options.manifest.retired && found.receipt.state !== 'kept') throw new RequestRefused('VaultRetired');
      if (needsWallet && found.receipt.state !== 'kept' && !(await payoutAccountOf(sql, subject)))
        throw new RequestRefused('AccountMissing');
      const fields = corrected(found.receipt.fields, correction);
      const refusal = await this.#claimAndKeep(
        sql,
        { id: found.id, subject, fields },
        claimant,
        correction.isAnotherPurchase,
      );
      if (refusal) throw refusal;
      return receiptById(sql, found.id);
    });
  }

  list(name: string): Promise<ReceiptList> {
    return this.#options.store.database.read(async (sql) =>
      receiptsOf(sql, (await subjectId(sql, name)) ?? UNKNOWN_SUBJECT),
    );
  }

  /** Removes the picture, its parsed fields and its records. Throws RequestRefused NotFound. */
  async remove(name: string, document: string): Promise<ReceiptList> {
    const { store } = this.#options;
    const found = await store.database.read(async (sql) =>
      receiptOf(sql, (await subjectId(sql, name)) ?? UNKNOWN_SUBJECT, document),
    );
    if (!found || !(await removeDocument(store, name, document))) throw new RequestRefused('NotFound');
    return this.list(name);
  }
}
