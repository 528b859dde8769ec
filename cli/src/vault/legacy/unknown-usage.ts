/** Released Vaults refuse a newer command or option in these words, without a code of its own. */
export const unknownUsageIn = (message: string): string | undefined =>
  /^(Unknown option|unknown command)[^.;]*/.exec(message)?.[0];
