/** Who holds the places of a domain, for people (rule B1): `kubectl get domains`. Pure. */
import type { State } from '@scs/protocol';
import { isAway } from '@scs/protocol/rules/away.ts';
import { placesIn, type Place } from '@scs/protocol/rules/places.ts';

/** Names in the column; all are in `places`. */
const MOST_NAMES = 10;

export interface PlaceRow {
  readonly vault: string;
  readonly state: 'Serving' | 'Away' | 'Gone';
  readonly sizeBand?: number;
  readonly classes?: readonly string[];
  readonly freeAfter?: readonly string[];
}
const rowOf = (state: State, domain: string, { vault, serves, lostIn }: Place): PlaceRow => {
  if (!serves) return { vault, state: 'Gone', ...(lostIn.length > 0 && { freeAfter: lostIn }) };
  const offer = state.must('vault', vault);
  const classes = offer.domains.find(({ name }) => name === domain)?.classes ?? [];
  return { vault, state: isAway(offer) ? 'Away' : 'Serving', sizeBand: offer.sizeBand, classes };
};
const named = ({ vault, state }: PlaceRow): string => (state === 'Serving' ? vault : `${vault} (${state.toLowerCase()})`);

export const placesOf = (state: State, domain: string) => {
  const places = placesIn(state, domain).map((place) => rowOf(state, domain, place));
  const more = places.length - MOST_NAMES;
  return {
    vaults: places.length,
    away: places.filter((place) => place.state === 'Away').length,
    heldBy: [...places.slice(0, MOST_NAMES).map(named), ...(more > 0 ? [`${more} more`] : [])].join(', '),
    places,
  };
};
