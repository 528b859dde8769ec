import { expect, test } from 'vitest';
import { formerPhoneNumber, meantPhoneNumber } from './former-phone-numbers.ts';

test.each([
  ['4155550132.0', 1, '+14155550132'],
  ['14155550132.0', undefined, '+14155550132'],
  ['7700900789.0', 44, '+447700900789'],
  ['0044 7700 900123', 1, '+447700900123'],
  ['0011 44 7700 900123', 61, '+447700900123'],
  ['32 2 123 45 67', 32, '+3221234567'],
  ['07 01 23 45 67', 225, '+2250701234567'],
  ['555-0132', 1, undefined],
  ['41555501327', 1, undefined],
])('what release 4 stored for %s under the calling code %s leads to %s', (cell, countryCode, meant) => {
  expect(meantPhoneNumber(formerPhoneNumber(cell, countryCode)!, countryCode)).toBe(meant);
});
