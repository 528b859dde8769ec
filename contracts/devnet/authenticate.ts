/**
 * Verifies a transaction's signatures as Aptos does. Besides its sender, a transaction may have
 * secondary signers (multi-agent) and a fee payer. Each has an authenticator: keys and signatures.
 */
import { createPublicKey, verify, type KeyObject } from 'node:crypto';
import {
  AccountAuthenticatorEd25519,
  AccountAuthenticatorMultiEd25519,
  AccountAuthenticatorMultiKey,
  AccountAuthenticatorSingleKey,
  AnyPublicKey,
  Ed25519PublicKey,
  Secp256k1PublicKey,
  TransactionAuthenticatorEd25519,
  TransactionAuthenticatorFeePayer,
  TransactionAuthenticatorMultiAgent,
  TransactionAuthenticatorMultiEd25519,
  TransactionAuthenticatorSingleSender,
  type AccountAddress,
  type AccountAuthenticator,
  type PublicKey,
} from '@aptos-labs/ts-sdk';
import { unlessMalformed } from '@scs/protocol/core';
import { bcsVector, concat, keyOf, sha3 } from './bytes.ts';
import { invalidInput, invalidTransaction } from './api-error.ts';
import type { SignedTransaction } from './transaction.ts';

/** A signer's address, and the authentication key derived from its public key. */
export type TransactionSigner = { readonly address: Uint8Array; readonly authenticationKey: Uint8Array };
/** The signers passed to the VM, in order, and the gas payer. */
export type Signers = { readonly senders: readonly TransactionSigner[]; readonly payer: TransactionSigner };

/** The claim that the authenticator signs one of the messages for this address. */
type SignatureClaim = {
  readonly address: Uint8Array;
  readonly authenticator: AccountAuthenticator;
  readonly messages: readonly Uint8Array[];
};

const rawPrefix = sha3(Buffer.from('APTOS::RawTransaction'));
const withDataPrefix = sha3(Buffer.from('APTOS::RawTransactionWithData'));
const multiAgentVariant = Uint8Array.of(0);
const feePayerVariant = Uint8Array.of(1);
const zeroAddress = new Uint8Array(32);
const maxSecondarySigners = 16;

const addressesBytes = (addresses: readonly AccountAddress[]): Uint8Array =>
  bcsVector(addresses.map((a) => a.toUint8Array()));

/** The DER header that turns a raw Ed25519 public key into a SubjectPublicKeyInfo. */
const spkiPrefix = Buffer.from('302a300506032b6570032100', 'hex');
/** Caches parsed keys, because parsing costs as much as verifying and senders repeat. */
const parsedKeys = new Map<string, KeyObject>();
const maxParsedKeys = 1_000;
const parsedKey = (key: Uint8Array): KeyObject => {
  const name = keyOf(key);
  const known = parsedKeys.get(name);
  if (known !== undefined) return known;
  const parsed = createPublicKey({ key: Buffer.concat([spkiPrefix, key]), format: 'der', type: 'spki' });
  if (parsedKeys.size >= maxParsedKeys) parsedKeys.clear();
  parsedKeys.set(name, parsed);
  return parsed;
};
const verifyEd25519 = (key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean =>
  verify(null, message, parsedKey(key), signature);

/** Accepts only keys that can be verified from the transaction alone, so not keyless ones. */
const assertPlain = (keys: readonly PublicKey[]): void => {
  for (const key of keys) {
    const plain = key instanceof AnyPublicKey ? key.publicKey : key;
    if (!(plain instanceof Ed25519PublicKey || plain instanceof Secp256k1PublicKey))
      throw invalidInput('The devnet verifies Ed25519 and Secp256k1 keys only');
  }
};

const verifyAuthenticator = (authenticator: AccountAuthenticator, message: Uint8Array): boolean => {
  if (authenticator instanceof AccountAuthenticatorEd25519)
    return verifyEd25519(authenticator.public_key.toUint8Array(), message, authenticator.signature.toUint8Array());
  if (authenticator instanceof AccountAuthenticatorSingleKey)
    return authenticator.public_key.verifySignature({ message, signature: authenticator.signature });
  if (authenticator instanceof AccountAuthenticatorMultiEd25519)
    return authenticator.public_key.verifySignature({ message, signature: authenticator.signature });
  if (authenticator instanceof AccountAuthenticatorMultiKey)
    return authenticator.public_keys.verifySignature({ message, signature: authenticator.signatures });
  return false;
};

const publicKeyOf = (authenticator: AccountAuthenticator): { authKey: () => { toUint8Array: () => Uint8Array } } => {
  if (authenticator instanceof AccountAuthenticatorEd25519) return authenticator.public_key;
  if (authenticator instanceof AccountAuthenticatorMultiEd25519) return authenticator.public_key;
  if (authenticator instanceof AccountAuthenticatorSingleKey) {
    assertPlain([authenticator.public_key]);
    return authenticator.public_key;
  }
  if (authenticator instanceof AccountAuthenticatorMultiKey) {
    assertPlain(authenticator.public_keys.publicKeys);
    return authenticator.public_keys;
  }
  throw invalidInput('The devnet verifies single keys, multi keys and multi Ed25519 only');
};

type WithSecondarySigners = TransactionAuthenticatorMultiAgent | TransactionAuthenticatorFeePayer;

const singleSenderClaims = (tx: SignedTransaction, authenticator: AccountAuthenticator): SignatureClaim[] => [
  { address: tx.sender, authenticator, messages: [concat(rawPrefix, tx.rawBytes)] },
];

/** Returns the claims of the sender and the secondary signers, who all sign the same messages. */
const senderClaims = (
  tx: SignedTransaction,
  authenticator: WithSecondarySigners,
  messages: readonly Uint8Array[],
): SignatureClaim[] => {
  const { sender, secondary_signer_addresses: addresses, secondary_signers: secondary } = authenticator;
  if (addresses.length !== secondary.length || addresses.length > maxSecondarySigners)
    throw invalidTransaction('INVALID_SIGNATURE');
  return [
    { address: tx.sender, authenticator: sender, messages },
    ...secondary.map((account, i) => ({ address: addresses[i]!.toUint8Array(), authenticator: account, messages })),
  ];
};

const multiAgentClaims = (
  tx: SignedTransaction,
  authenticator: TransactionAuthenticatorMultiAgent,
): SignatureClaim[] => {
  const secondaryAddresses = addressesBytes(authenticator.secondary_signer_addresses);
  const message = concat(withDataPrefix, multiAgentVariant, tx.rawBytes, secondaryAddresses);
  return senderClaims(tx, authenticator, [message]);
};

/** Senders may sign with the zero address as payer. The payer signs with its own address. */
const feePayerClaims = (tx: SignedTransaction, authenticator: TransactionAuthenticatorFeePayer): SignatureClaim[] => {
  const secondaryAddresses = addressesBytes(authenticator.secondary_signer_addresses);
  const messageStart = concat(withDataPrefix, feePayerVariant, tx.rawBytes, secondaryAddresses);
  const payer = authenticator.fee_payer.address.toUint8Array();
  const messageWithPayer = concat(messageStart, payer);
  return [
    ...senderClaims(tx, authenticator, [messageWithPayer, concat(messageStart, zeroAddress)]),
    { address: payer, authenticator: authenticator.fee_payer.authenticator, messages: [messageWithPayer] },
  ];
};

/** Lists each signer with the messages that it may have signed. A fee payer comes last. */
const claims = (tx: SignedTransaction): readonly SignatureClaim[] => {
  const { authenticator } = tx;
  if (authenticator instanceof TransactionAuthenticatorEd25519)
    return singleSenderClaims(tx, new AccountAuthenticatorEd25519(authenticator.public_key, authenticator.signature));
  if (authenticator instanceof TransactionAuthenticatorMultiEd25519)
    return singleSenderClaims(
      tx,
      new AccountAuthenticatorMultiEd25519(authenticator.public_key, authenticator.signature),
    );
  if (authenticator instanceof TransactionAuthenticatorSingleSender)
    return singleSenderClaims(tx, authenticator.sender);
  if (authenticator instanceof TransactionAuthenticatorFeePayer) return feePayerClaims(tx, authenticator);
  if (authenticator instanceof TransactionAuthenticatorMultiAgent) return multiAgentClaims(tx, authenticator);
  throw invalidInput('Unknown kind of authenticator');
};

const ed25519SchemeByte = Uint8Array.of(0);
/** Uses the native hash for the most common key type, because the SDK's is JavaScript. */
const authenticationKeyOf = (authenticator: AccountAuthenticator, key: ReturnType<typeof publicKeyOf>): Uint8Array =>
  authenticator instanceof AccountAuthenticatorEd25519
    ? sha3(authenticator.public_key.toUint8Array(), ed25519SchemeByte)
    : key.authKey().toUint8Array();

const signerOf = (claim: SignatureClaim): TransactionSigner => {
  const key = publicKeyOf(claim.authenticator);
  // The libraries throw on malformed keys and signatures.
  if (!claim.messages.some((message) => unlessMalformed(() => verifyAuthenticator(claim.authenticator, message))))
    throw invalidTransaction('INVALID_SIGNATURE');
  return { address: claim.address, authenticationKey: authenticationKeyOf(claim.authenticator, key) };
};

/**
 * Verifies every signature and returns the signers. The caller must check that the keys belong to
 * the accounts. Throws `DevnetApiError` (INVALID_SIGNATURE).
 */
export const authenticate = (tx: SignedTransaction): Signers => splitSigners(tx, claims(tx).map(signerOf));

const splitSigners = (tx: SignedTransaction, signers: readonly TransactionSigner[]): Signers => {
  const sponsored = tx.authenticator instanceof TransactionAuthenticatorFeePayer;
  const senders = sponsored ? signers.slice(0, -1) : signers;
  const payer = sponsored ? signers.at(-1) : signers[0];
  if (payer === undefined) throw invalidTransaction('INVALID_SIGNATURE');
  return { senders, payer };
};

/** Returns the signers for a simulation, without verifying signatures or keys. */
export const claimedSigners = (tx: SignedTransaction): Signers => {
  const signers = claims(tx).map(({ address }): TransactionSigner => ({ address, authenticationKey: address }));
  return splitSigners(tx, signers);
};
