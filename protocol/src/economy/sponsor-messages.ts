/**
 * The messages between a person's page, her Vault and the sponsor that pays her gas (rule K6). She
 * names an action, and the sponsor builds its transaction, so it never signs bytes from outside.
 */
import * as z from 'zod';
import type { DividendProofs } from './dividend-proofs.ts';

export const SPONSOR_PORT = 7447;

const hexDigits = (count: number) => z.string().regex(new RegExp(`^[0-9a-f]{${count}}$`));
const Address = z.string().regex(/^0x[0-9a-f]{64}$/);
const baseUnits = (meaning: string) =>
  z
    .string()
    .regex(/^\d{1,20}$/)
    .describe(meaning);

export const Wallet = z
  .strictObject({
    balance: baseUnits('In the account.'),
    collectable: baseUnits('The payout of all open dividends.'),
    withheld: baseUnits('The part of the open dividends that is not paid, for lack of a stake.'),
    unpublished: baseUnits('Dividends whose roots are not on the chain yet.'),
    lost: baseUnits('Dividends that have expired, or that the chain does not accept.'),
    minimum: baseUnits('The least amount that the sponsor collects or sends.'),
    transactionsLeft: z.int().describe("The rest of the person's quota."),
    requiredStake: baseUnits('The stake that earns full dividends.'),
    staked: baseUnits('Staked as a producer.'),
    unstaking: z
      .strictObject({ amount: baseUnits('No longer staked.'), readyAt: z.iso.datetime(), isReady: z.boolean() })
      .optional(),
  })
  .describe("A person's money on the chain, in base units of SYM (10^-8).");
export type Wallet = z.infer<typeof Wallet>;

export const WalletAction = z.discriminatedUnion('action', [
  z.strictObject({ action: z.enum(['collect', 'stake', 'unstake', 'withdraw']) }),
  z.strictObject({ action: z.literal('send'), to: Address, amount: baseUnits('In base units of SYM.') }),
]);
export type WalletAction = z.infer<typeof WalletAction>;

export const PreparedTransaction = z.strictObject({
  message: z.string().describe("The bytes that the account's Ed25519 key must sign within two minutes, in hex."),
});
export const TransactionSignature = z.strictObject({ publicKey: hexDigits(64), signature: hexDigits(128) });
export const SentTransaction = z.strictObject({ hash: z.string() });

/** A pseudonym that only the person's Vault can compute. */
const person = hexDigits(64);
/** `parseDividendProofs` checks these. */
const proofs = z.custom<z.input<typeof DividendProofs>>();
const Owner = z.strictObject({ person, proofs, requiredStake: Wallet.shape.requiredStake });

/** Each is a POST to its name. */
export const sponsorCalls = {
  wallet: { request: Owner, reply: Wallet },
  prepare: { request: Owner.extend({ asked: WalletAction }), reply: PreparedTransaction },
  submit: { request: TransactionSignature.extend({ person }), reply: SentTransaction },
} as const;
export type SponsorCall = keyof typeof sponsorCalls;
export type SponsorRequest<Call extends SponsorCall> = z.input<(typeof sponsorCalls)[Call]['request']>;
export type SponsorReply<Call extends SponsorCall> = z.infer<(typeof sponsorCalls)[Call]['reply']>;

export const SponsorRefusal = z.strictObject({
  code: z.enum([
    'BelowSponsorMinimum',
    'SponsorQuotaUsed',
    'SponsorExhausted',
    'SponsorAway',
    'TransactionRefused',
    'TransactionUnconfirmed',
  ]),
  /** The transaction, if a node has seen it signed. */
  hash: Address.optional(),
});
export type SponsorRefusal = z.infer<typeof SponsorRefusal>;
