import { homedir } from 'node:os';
import { join } from 'node:path';

export const xdg = (variable: string, fallback: string): string => {
  const value = process.env[variable];
  return value !== undefined && value.startsWith('/') ? value : join(homedir(), fallback);
};

/** The cache of tools and image layers. It is safe to delete. */
export const cacheFolder = (): string => join(xdg('XDG_CACHE_HOME', '.cache'), 'symphony-scs');

/** Fetched and built tools; outside of the checkout, so that a fresh clone finds them again. */
export const toolsFolder = (): string => join(cacheFolder(), 'tools');
