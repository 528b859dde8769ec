import {
  AccountAuthenticatorEd25519,
  AccountAuthenticatorMultiEd25519,
  AccountAuthenticatorMultiKey,
  AccountAuthenticatorSingleKey,
  Secp256k1PublicKey,
  TransactionAuthenticatorEd25519,
  TransactionAuthenticatorFeePayer,
  TransactionAuthenticatorMultiAgent,
  TransactionAuthenticatorMultiEd25519,
  TransactionAuthenticatorSingleSender,
} from '@aptos-labs/ts-sdk';
import type {
  AccountAddress,
  AccountAuthenticator,
  AnyPublicKey,
  AnySignature,
  Ed25519PublicKey,
  Ed25519Signature,
  MultiEd25519PublicKey,
  MultiEd25519Signature,
  TransactionAuthenticator,
} from '@aptos-labs/ts-sdk';
import { addressText, hex } from '../bytes.ts';
import type { Json } from '../vm/move-json.ts';

/** A transaction's signature in the format of the Aptos API. */
type Signature = { readonly [name: string]: Json };

const ofEd25519 = (key: Ed25519PublicKey, signature: Ed25519Signature): Signature => ({
  type: 'ed25519_signature',
  public_key: hex(key.toUint8Array()),
  signature: hex(signature.toUint8Array()),
});
const ofMultiEd25519 = (keys: MultiEd25519PublicKey, { signatures, bitmap }: MultiEd25519Signature): Signature => ({
  type: 'multi_ed25519_signature',
  public_keys: keys.publicKeys.map((key) => hex(key.toUint8Array())),
  signatures: signatures.map((signature) => hex(signature.toUint8Array())),
  threshold: keys.threshold,
  bitmap: hex(bitmap),
});

/** The devnet verifies these two kinds only. */
const schemeOf = (key: AnyPublicKey | undefined): string =>
  key?.publicKey instanceof Secp256k1PublicKey ? 'secp256k1_ecdsa' : 'ed25519';
const keyJson = (key: AnyPublicKey): Signature => ({ type: schemeOf(key), value: hex(key.publicKey.toUint8Array()) });
const signatureJson = (key: AnyPublicKey | undefined, { signature }: AnySignature): Signature => ({
  type: schemeOf(key),
  value: hex(signature.toUint8Array()),
});

const ofAccount = (account: AccountAuthenticator): Signature => {
  if (account instanceof AccountAuthenticatorEd25519) return ofEd25519(account.public_key, account.signature);
  if (account instanceof AccountAuthenticatorMultiEd25519) return ofMultiEd25519(account.public_key, account.signature);
  if (account instanceof AccountAuthenticatorSingleKey)
    return {
      type: 'single_key_signature',
      public_key: keyJson(account.public_key),
      signature: signatureJson(account.public_key, account.signature),
    };
  if (!(account instanceof AccountAuthenticatorMultiKey)) return { type: 'no_account_signature' };
  const { publicKeys, signaturesRequired } = account.public_keys;
  const signers = account.signatures.bitMapToSignerIndices();
  return {
    type: 'multi_key_signature',
    public_keys: publicKeys.map(keyJson),
    signatures: account.signatures.signatures.map((signature, i) => {
      const index = signers[i] ?? 0;
      return { index, signature: signatureJson(publicKeys[index], signature) };
    }),
    signatures_required: signaturesRequired,
  };
};

type WithSecondary = {
  readonly sender: AccountAuthenticator;
  readonly secondary_signer_addresses: readonly AccountAddress[];
  readonly secondary_signers: readonly AccountAuthenticator[];
};
const sendersJson = ({
  sender,
  secondary_signer_addresses: addresses,
  secondary_signers: signers,
}: WithSecondary): Signature => ({
  sender: ofAccount(sender),
  secondary_signer_addresses: addresses.map((address) => addressText(address.toUint8Array())),
  secondary_signers: signers.map(ofAccount),
});

export const renderSignature = (authenticator: TransactionAuthenticator): Signature => {
  if (authenticator instanceof TransactionAuthenticatorEd25519)
    return ofEd25519(authenticator.public_key, authenticator.signature);
  if (authenticator instanceof TransactionAuthenticatorMultiEd25519)
    return ofMultiEd25519(authenticator.public_key, authenticator.signature);
  if (authenticator instanceof TransactionAuthenticatorSingleSender)
    return { ...ofAccount(authenticator.sender), type: 'single_sender' };
  if (authenticator instanceof TransactionAuthenticatorMultiAgent)
    return { type: 'multi_agent_signature', ...sendersJson(authenticator) };
  if (authenticator instanceof TransactionAuthenticatorFeePayer)
    return {
      type: 'fee_payer_signature',
      ...sendersJson(authenticator),
      fee_payer_address: addressText(authenticator.fee_payer.address.toUint8Array()),
      fee_payer_signer: ofAccount(authenticator.fee_payer.authenticator),
    };
  return { type: 'no_account_signature' };
};
