import * as fc from 'fast-check';
import {
  getCountries,
  getCountryCallingCode,
  getExampleNumber,
  parsePhoneNumberFromString,
} from 'libphonenumber-js/min';
import examples from 'libphonenumber-js/mobile/examples';
import library from 'libphonenumber-js/package.json' with { type: 'json' };
import { expect, test } from 'vitest';
import { readPhoneNumber } from './phone-numbers.ts';
import { NAMING_RULES } from './subject-names.ts';

test('another version of the library makes the Vaults read their names again', () => {
  expect(NAMING_RULES).toContain(`libphonenumber-js ${library.version}`);
});

test("each country's example is read as it is written at home and abroad", () => {
  for (const country of getCountries()) {
    const example = getExampleNumber(country, examples)!;
    const written = [example.formatNational(), example.formatInternational(), example.number.slice(1)];
    const read = written.map((text) => readPhoneNumber(text, Number(example.countryCallingCode)));
    expect.soft(read, written.join(', ')).toEqual(written.map(() => example.number));
  }
});

test("the shortcuts give the library's number, and a number stays as it is", async () => {
  const codes = fc.constantFrom(...new Set(getCountries().map((country) => getCountryCallingCode(country))));
  const digits = fc.stringMatching(/^0?[1-9][0-9]{6,10}$/);
  for (const [code, national, hasPlus] of await fc.sample(fc.tuple(codes, digits, fc.boolean()), {
    seed: 1,
    numRuns: 5000,
  })) {
    const text = hasPlus ? `+${code}${national}` : national;
    const read = readPhoneNumber(text, Number(code));
    // The library is not asked about calls abroad, or long numbers that lack only their plus.
    if (!read?.startsWith(`+${code}`) || read === `+${national}`) continue;
    expect.soft(read, text).toBe(parsePhoneNumberFromString(text, { defaultCallingCode: code })?.number);
    expect.soft(readPhoneNumber(read, undefined), text).toBe(read);
  }
});
