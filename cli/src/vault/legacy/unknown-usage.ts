/** Released Vaults refuse a newer command, option or plan in these words, without a code of its own. */
export const unknownUsageIn = (message: string): string | undefined =>
  message.startsWith('it is not a plan in canonical JSON')
    ? "it can't read this plan"
    : /^(Unknown option|unknown command)[^.;]*/.exec(message)?.[0];
