/** State that several screens keep in the same way. */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

/**
 * Follows the URL's fragment. A link with a new token belongs to another run of the plugin, so it
 * reloads the page.
 */
export const useHash = (): string => {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = () => (location.hash.startsWith('#token=') ? location.reload() : setHash(location.hash));
    addEventListener('hashchange', follow);
    follow();
  }, []);
  return hash;
};

export const keptDraft = <T>(key: string): T | undefined =>
  (JSON.parse(sessionStorage.getItem(key) ?? 'null') as T | null) ?? undefined;
export const keepDraft = (key: string, draft: unknown): void => sessionStorage.setItem(key, JSON.stringify(draft));

/** A draft lasts as long as the browser's tab. */
export const useDraft = <T>(key: string, first: () => T) => {
  const [draft, setDraft] = useState(() => keptDraft<T>(key) ?? first());
  useLayoutEffect(() => keepDraft(key, draft), [draft]);
  return [draft, setDraft] as const;
};
