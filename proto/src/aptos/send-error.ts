/** The reasons why a transaction was not seen to commit. With an honest node, only `unknown` leaves any doubt. */
export type SendFault =
  | { readonly kind: 'simulation'; readonly vmStatus: string }
  | { readonly kind: 'unaffordable'; readonly payer: string; readonly needed: bigint }
  | { readonly kind: 'oversized'; readonly units: bigint; readonly price: bigint }
  | { readonly kind: 'ceiling'; readonly wanted: bigint; readonly ceiling: bigint }
  | { readonly kind: 'chain'; readonly expected: number; readonly got: number }
  | { readonly kind: 'malformed'; readonly missing: string }
  | { readonly kind: 'expired' | 'overtaken' }
  | { readonly kind: 'unknown'; readonly hash: string; readonly expiresAt: bigint; readonly url: string };

const explain = (fault: SendFault): string => {
  switch (fault.kind) {
    case 'simulation':
      return `The chain would refuse the transaction: ${fault.vmStatus}`;
    case 'unaffordable':
      return `${fault.payer} needs at least ${fault.needed} octas for gas.`;
    case 'oversized':
      return `The transaction needs more than ${fault.units} gas units at ${fault.price} octas each.`;
    case 'ceiling':
      return `The transaction did not run. It needs a gas price of ${fault.wanted} octas, and the ceiling is ${fault.ceiling}. Try again later, or raise SCS_MAX_GAS_PRICE.`;
    case 'chain':
      return `The node serves chain ${fault.got}; the genesis names chain ${fault.expected}.`;
    case 'malformed':
      return `The answer of the chain's node has no valid ${fault.missing}.`;
    case 'expired':
      return 'The transaction expired before the chain ran it. Nothing was changed: try again.';
    case 'overtaken':
      return 'Another transaction of this account came first. Nothing was changed: try again.';
    case 'unknown':
      return [
        `Transaction ${fault.hash} was sent, and its outcome is unknown. Check it before you send it again:`,
        `  curl ${fault.url}/transactions/by_hash/${fault.hash}`,
        `"success":true means that it took effect. It expires at ${new Date(Number(fault.expiresAt) * 1_000).toJSON()}.`,
        'If an up-to-date node does not find it after that time, it never ran.',
      ].join('\n');
  }
};

export class SendError extends Error {
  override readonly name = 'SendError';
  readonly fault: SendFault;
  constructor(fault: SendFault) {
    super(explain(fault));
    this.fault = fault;
  }
}
