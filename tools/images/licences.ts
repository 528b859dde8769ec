/**
 * Tells an open-source package from another by the text of its licence files. npm's field `license`
 * is not enough: versions of the Aptos SDK say Apache-2.0 there, and have another licence.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A sentence that only this licence, or its family, has. */
const OPEN_SOURCE: Readonly<Record<string, RegExp>> = {
  'Apache-2.0': /apache license,? version 2\.0/,
  BlueOak: /blue oak model license/,
  BSD: /redistribution and use in source and binary forms/,
  CC0: /cc0 1\.0 universal/,
  ISC: /permission to use, copy, modify,? (and\/or|and) distribute this software/,
  LGPL: /gnu lesser general public license/,
  MIT: /permission is hereby granted, free of charge/,
  'MPL-2.0': /mozilla public license,? (version|v\.) 2\.0/,
  Python: /python software foundation license/,
  Unlicense: /free and unencumbered software released into the public domain/,
};
/** These licences restrict use, and quote an open one for a later date or as their base. */
const RESTRICTED =
  /innovation-enabling|business source license|commons clause|elastic license|server side public license|functional source license|polyform/;
/** Matches an SPDX expression that names only open-source licences. */
const OPEN_FIELD = /^\(?((MIT|ISC|Apache-2\.0|BSD-[23]-Clause|0BSD|Unlicense|LGPL-3\.0-or-later)( AND | OR |\)?$))+$/;

/** Returns the names of a package's files with licences and notices, sorted. */
export const legalFileNames = (folder: string): string[] =>
  readdirSync(folder, { withFileTypes: true })
    .filter((item) => item.isFile() && /^(licen[cs]e|copying|notice)/i.test(item.name))
    .map((item) => item.name)
    .toSorted();

/**
 * Returns why the package may not be shipped, or undefined if it may. The field `license` counts
 * only if the package has no licence or notice file.
 */
export const licenceProblem = (folder: string): string | undefined => {
  const files = legalFileNames(folder).map((name) => ({
    name,
    text: readFileSync(join(folder, name), 'utf8')
      .toLowerCase()
      .replaceAll(/[\s*#>]+/g, ' '),
  }));
  const restricted = files.find(({ text }) => RESTRICTED.test(text));
  if (restricted) return `its ${restricted.name} restricts use (${RESTRICTED.exec(restricted.text)![0]})`;
  if (files.some(({ text }) => Object.values(OPEN_SOURCE).some((sentence) => sentence.test(text)))) return undefined;
  if (files[0]) return `its ${files[0].name} is no open-source licence that tools/images/licences.ts knows`;
  const { license = 'nothing' } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    license?: string;
  };
  return OPEN_FIELD.test(license) ? undefined : `it has no licence file, and its package.json says ${license}`;
};
