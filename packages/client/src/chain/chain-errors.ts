/**
 * Turns errors of the chain into messages that say what to change. Their codes are the contracts'
 * abort names, such as `EscrowInsufficient`.
 */
import { AptosApiError } from '@aptos-labs/ts-sdk';
import { isOutOfGas, RateLimited, SendError, TransportError, ContractsMissing } from '@scs/proto/aptos';
import { moveAbort } from '@scs/protocol/core';
import { messageOf, relayedError, ScsError } from '../errors.ts';

/**
 * Messages for the aborts that an account's owner can fix, by module and name. Other aborts are
 * shown as the chain reports them.
 */
export const abortAdvice: Readonly<Record<string, string>> = {
  'fungible_asset::InsufficientBalance':
    'The account holds less SYM than that. See kubectl symphony account; escrow and stake are not part of its balance.',
  'escrow::ZeroAmount': 'An amount of nothing moves nothing. Give an amount above 0.',
  'escrow::EscrowInsufficient':
    'The escrow holds less than that. See kubectl symphony account, and ask for at most what escrow says.',
  'escrow::WithdrawalPending':
    'A withdrawal is under way: collect it after its delay (kubectl symphony account withdraw), or end it with --cancel and ask again.',
  'escrow::NoWithdrawal':
    'No withdrawal is under way: none was asked for, it expired unused, or settled tasks took all of it. Ask with kubectl symphony account withdraw AMOUNT.',
  'escrow::WithdrawalNotRipe':
    'The delay of the withdrawal has not ended. kubectl symphony account shows ripensAt; collect it between that and expiresAt.',
  'rewards::NothingToClaim':
    'There is nothing to claim. Rewards come with settled batches; see kubectl symphony account rewards.',
  'rewards::NotFundedYet':
    'What you earned is owed but not funded yet. Try again after the next settlement, or when a debtor has paid in.',
  'staking::ZeroAmount': 'An amount of nothing moves nothing. Give an amount above 0.',
  'staking::UnknownRole':
    'Accounts bond as enterprise or producer; for a master give --role master with --master-keys FOLDER.',
  'staking::Expelled': 'This account lost stake and membership in this role, for good: it cannot bond again.',
  'staking::StakeInsufficient': 'Less is bonded in this role than that. See kubectl symphony account.',
  'staking::UnbondPending':
    'An unbonding is under way: collect it after its delay (kubectl symphony account unstake), or end it with --cancel and ask again.',
  'staking::NoUnbond': 'Nothing is unbonding in this role. Ask with kubectl symphony account unstake AMOUNT.',
  'staking::UnbondNotRipe': 'The delay of the unbonding has not ended. kubectl symphony account shows when.',
  'staking::BadSignature':
    "The master's key did not sign for this account, or the genesis is another group's. Give that master's --master-keys and the group's --genesis.",
  'staking::UnknownMaster': 'That key is no master of the current committee. See kubectl symphony group genesis show.',
  'staking::MasterTaken': 'Another account bonds for this master already; it stays so for good.',
  'staking::BondTaken':
    "This account bonds for another master's key. Use another account, or withdraw that bond after its key is replaced.",
  'committee::RecoveryOpen':
    'No debt is repaid while a recovery is open, because it may be forged. Deposit when the recovery has ended.',
  'dividends::NotFundedYet': "This dividend waits until a submitter's debt is covered. Try again later.",
  'dividends::UnknownRoot':
    'No such root is published yet. Wait until the masters publish it, or fetch the proofs again from the Vault.',
  'dividends::AlreadyClaimed':
    'One of these dividends is claimed already. kubectl symphony account rewards --dividends FILE shows which.',
  'dividends::PathMismatch':
    "A proof does not fit its root: it is another account's, or the file is not as the Vault wrote it. Fetch it again.",
  'dividends::AboveTotal':
    'The leaves of this root claim more than its total: the root was built wrongly. Ask the enterprise of the Vault.',
};

/** Explains why the call `what` of the account at `address` failed with `vmStatus`. */
export const errorOfVmStatus = (what: string, vmStatus: string, address: string): ScsError => {
  const abort = moveAbort(vmStatus);
  const sentence = abort && abortAdvice[`${abort.module}::${abort.word}`];
  if (sentence) return relayedError(abort.word, sentence);
  if (abort) return new ScsError('ChainRefused', `The chain refused ${what}: ${vmStatus.slice(0, 400)}`);
  if (isOutOfGas(vmStatus))
    return new ScsError(
      'OutOfGas',
      `The chain has changed since ${what} was simulated, and it needed more gas. Only the fee is gone: try again.`,
    );
  if (/INSUFFICIENT_BALANCE|MAX_GAS_UNITS/i.test(vmStatus)) return noGasError(address);
  if (/INVALID_AUTH_KEY/i.test(vmStatus))
    return new ScsError(
      'KeyRotated',
      `The key of ${address} was changed on chain: sign with the key that is in force now.`,
    );
  if (/SEQUENCE_NUMBER|TRANSACTION_EXPIRED|mempool_is_full|invalid_transaction_update/i.test(vmStatus))
    return new ScsError(
      'ChainBusy',
      `Another transaction of ${address} came between, or the node is busy. Nothing was changed: try again.`,
    );
  return new ScsError('ChainRefused', `The chain refused ${what}: ${vmStatus.slice(0, 400)}`);
};

const noGasError = (address: string): ScsError =>
  new ScsError(
    'GasInsufficient',
    `${address} cannot pay for the transaction. Send it some of the chain's own coin (APT on Aptos): SYM pays no gas.`,
  );

const errorOfSending = (what: string, { fault, message }: SendError, address: string): ScsError => {
  switch (fault.kind) {
    case 'simulation':
      return errorOfVmStatus(what, fault.vmStatus, address);
    case 'unaffordable':
      return noGasError(fault.payer);
    case 'oversized':
      return new ScsError('TransactionTooLarge', message);
    case 'ceiling':
      return new ScsError('GasPriceAboveCeiling', message);
    case 'chain':
      return new ScsError('WrongChain', message);
    case 'malformed':
      return new ScsError('ChainMalformed', message);
    case 'expired':
    case 'overtaken':
      return new ScsError('ChainBusy', message);
    case 'unknown':
      return new ScsError('TransactionPending', message);
  }
};

/** These answers speak of the node or its gateway, and not of the request. */
const isOutage = ({ status, data }: AptosApiError): boolean =>
  (status >= 500 || status === 408 || status === 410) && !JSON.stringify(data).includes('mempool_is_full');

/** Converts any error from a call to the node into a ScsError. */
export const toChainError = (what: string, cause: unknown, address = ''): ScsError => {
  if (cause instanceof ScsError) return cause;
  if (cause instanceof ContractsMissing) return new ScsError(cause.code, cause.message);
  if (cause instanceof SendError) return errorOfSending(what, cause, address);
  const message = messageOf(cause).slice(0, 400);
  if (cause instanceof RateLimited || (cause instanceof AptosApiError && cause.status === 429))
    return new ScsError(
      'ChainBusy',
      `The node takes no more requests for now (${what}). Wait, set SCS_CHAIN_API_KEY, or give another --chain-url.`,
    );
  if (cause instanceof AptosApiError && !isOutage(cause)) {
    if (cause.status === 401)
      return new ScsError('ChainRefused', 'The node wants a valid API key: set SCS_CHAIN_API_KEY.');
    if (/module_not_found|LINKER_ERROR|FUNCTION_RESOLUTION_FAILURE/i.test(message))
      return new ScsError(
        'ContractMissing',
        'The contracts of this genesis are not on that chain. Give another --chain-url or --genesis.',
      );
    if (/account_not_found/i.test(message) && address) return noGasError(address);
    return errorOfVmStatus(what, message, address);
  }
  const network =
    cause instanceof AptosApiError ||
    cause instanceof TypeError ||
    cause instanceof TransportError ||
    (cause instanceof Error && (cause.cause instanceof Error || 'code' in cause));
  return network
    ? new ScsError('ChainUnreachable', `The chain can't be asked for ${what}: ${message}`)
    : new ScsError('ChainRefused', `The chain refused ${what}: ${message}`);
};

/** Adds the hash of a signed transaction, because a node may report a failure and pass it on. */
export const withHash = (error: ScsError, hash: string | undefined): ScsError =>
  hash === undefined || error.message.includes(`by_hash/${hash}`)
    ? error
    : error.reword(
        [
          error.message,
          "This is the node's word. Before you pay again, look the transaction up at another provider's URL:",
          `  curl URL/transactions/by_hash/${hash}`,
          '"success":true means that it took effect.',
        ].join('\n'),
      );

export const noChainError = (): ScsError =>
  new ScsError('NoChain', 'This group has no chain, so it does not need this command.');
