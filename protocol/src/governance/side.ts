/**
 * The one definition of who stands with an actor (rules M2, B9, J2, N3, H2;
 * docs/design/budgets.md, "The submitter's side").
 */
import type { Genesis } from './genesis.ts';

interface Affiliated {
  readonly affiliation?: string | undefined;
  readonly formerAddresses?: readonly string[] | undefined;
}
interface Registered extends Affiliated {
  readonly signed?: unknown;
  readonly affiliatedInGenesis?: true;
}

/**
 * Returns the addresses on an actor's side: its own, those of its former keys, and that of the
 * enterprise to which it is registered as belonging.
 */
export const sideOf = (address: string | undefined, of?: Affiliated): string[] =>
  [address, of?.affiliation, ...(of?.formerAddresses ?? [])].filter((one) => one !== undefined);

/**
 * Returns the addresses whose shares of a budget an actor uses (rule B4). The founders agreed to an
 * affiliation in the genesis. One that the actor signed later is a claim, and binds nobody else.
 */
export const confirmedSideOf = (address: string, of?: Registered): string[] =>
  of?.signed && !of.affiliatedInGenesis ? [address] : sideOf(address, of);

/** Returns the enterprise of a submitter of the genesis, for code that has no state to read. */
export const affiliationInGenesis = ({ actors }: Genesis, submitter: string | undefined): string | undefined =>
  actors.find(({ address }) => address === submitter)?.affiliation;
