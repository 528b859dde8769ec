/**
 * The table of the six links between three masters (rules N1, N7). A link is one master's poll of
 * another. Each master exports its own two links, and those that its peers have reported to it.
 * The plugin, the rollout and the alerts all read that metric.
 */

export const HEARD = 'heard';

/** Why a master does not hear another. A state travels between masters, and is a metric's label. */
export const LINK_FAULTS = {
  not_asked: 'it has just started',
  name_unknown: 'the name in its address does not resolve',
  no_route: 'no route leads to its address',
  refused: 'the connection is refused',
  closed: 'the connection is closed without an answer',
  timeout: 'no answer comes in time',
  wrong_certificate: 'the server at its address has another certificate than the genesis names',
  not_accepted: "the server at its address does not accept the caller's certificate",
  failed: "the call fails, and the caller's log says why",
} as const;
export type LinkFault = keyof typeof LINK_FAULTS;
export type LinkState = typeof HEARD | LinkFault;

export interface MasterLink {
  readonly from: number;
  readonly to: number;
  readonly state: LinkState;
}

/** Another operator or a later release chooses the text, so an unknown one counts as a failure. */
export const linkStateOf = (text: string): LinkState =>
  text === HEARD || Object.hasOwn(LINK_FAULTS, text) ? (text as LinkState) : 'failed';

const LINK_SERIES = /^scs_master_link\{from="([0-2])",to="([0-2])",state="(\w+)"\}/;
const SEATS = [0, 1, 2];

const linksIn = (series: Iterable<string>): MasterLink[] =>
  [...series].flatMap((line) => {
    const [, from, to, state] = LINK_SERIES.exec(line) ?? [];
    return state === undefined ? [] : { from: Number(from), to: Number(to), state: linkStateOf(state) };
  });

/**
 * Builds the table from the metric series of masters 0, 1 and 2. A master's own word on its links
 * goes before a peer's copy, which is older. A link that nobody reports is left out.
 */
export const linkTableOf = (seriesByMaster: readonly Iterable<string>[]): MasterLink[] => {
  const reports = seriesByMaster.map(linksIn);
  return SEATS.flatMap((from) => {
    const known = [...(reports[from] ?? []), ...reports.flat()].filter((link) => link.from === from);
    return SEATS.flatMap((to) => known.find((link) => link.to === to) ?? []);
  });
};

export type BrokenLink = MasterLink & { readonly state: LinkFault };

export const brokenLinks = (links: readonly MasterLink[]): BrokenLink[] =>
  links.filter((link): link is BrokenLink => link.state !== HEARD);

/**
 * Whether the two other masters hear each other. One direction is not enough, because a master that hears nobody takes
 * no part. A link counts as up unless it is reported as broken.
 */
export const areOthersLinked = (links: readonly MasterLink[], master: number): boolean =>
  brokenLinks(links).every(({ from, to }) => from === master || to === master);

export const describeLink = ({ from, to, state }: BrokenLink): string =>
  `Master ${from} does not hear master ${to}: ${LINK_FAULTS[state]}.`;
