/** Guesses by their names which columns hold money. Only doubts about a file or an answer depend on it. */

const CURRENCY_NAME =
  /^(.*currency|(.*[_.])?(ccy|curr|währung|waehrung|wahrung|devise|moneda|moeda|valuta))(_?iso)?(_?(code|cd|id))?$/;
/** `name` is in lower case, with underscores between its words. */
export const namesCurrency = (name: string): boolean => CURRENCY_NAME.test(name) && !name.includes('concurrency');

const MONEY =
  /amount|amt|price|total|cost|revenue|sales|spend|paid|fee|tax|gross|(^|_)net|value|balance|refund|cents|betrag|preis|umsatz/;
const NOT_MONEY =
  /(^|_)(usd|eur|gbp|jpy|chf|converted|qty|quantity|count|items|units|weight|kg|grams|rate|rating|score|pct|percent|age|id)(_|$)/;
/** Whether a number may be money in the row's own currency. `amount_usd` is converted already. */
export const mayBeMoney = (name: string, hasPlaces: boolean): boolean =>
  (hasPlaces || MONEY.test(name)) && !NOT_MONEY.test(name);
