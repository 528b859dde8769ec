import { AptosChain, type AptosChainConfig } from '../aptos-chain.ts';
import { AptosNode, type AptosNodeConfig } from '../aptos-node.ts';
import { AptosSender, type AptosSenderConfig } from '../aptos-sender.ts';
import type { Chain } from '../chain.ts';

type OwnChainConfig = AptosChainConfig & AptosNodeConfig & AptosSenderConfig;

/** Returns a chain with a node's client and a sender of its own. */
export const aptosChain = (config: OwnChainConfig): Chain => {
  const node = new AptosNode(config);
  return new AptosChain(node, new AptosSender(node, config), config);
};
