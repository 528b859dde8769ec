/**
 * Makes the browser's Back work. A tab has its own address. A dialog or an open receipt is a layer
 * above it, and adds an entry to the history for as long as it is open.
 */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { common } from './texts.ts';

export type Tab = 'home' | 'privacy';
const ADDRESSES = { home: '/', privacy: '/#privacy' };
const LAYER = 'layer';

const tabInAddress = (): Tab => (location.hash === '#privacy' ? 'privacy' : 'home');
let tab = tabInAddress();
let onTab: ((tab: Tab) => void) | undefined;
/** Closes a layer, or returns false to keep it open. */
type Close = () => boolean | void;
/** The open layers, the topmost last. */
let layers: Close[] = [];
let hasUnsavedWork = false;
/** `history.back()` takes effect later, and would undo an entry that is added meanwhile. */
let isGoingBack = false;

const updateHistory = (): void => {
  if (isGoingBack) return;
  if (history.state === LAYER) {
    isGoingBack = layers.length === 0;
    if (isGoingBack) history.back();
    return;
  }
  if (tab !== tabInAddress()) history.pushState(null, '', ADDRESSES[tab]);
  if (layers.length > 0) history.pushState(LAYER, '');
};

export const turnTo = (next: Tab): void => {
  tab = next;
  onTab?.(tab);
  updateHistory();
};

export const followHistory = (): void => {
  // Each screen starts at its top.
  history.scrollRestoration = 'manual';
  addEventListener('popstate', () => {
    const isByPerson = !isGoingBack;
    isGoingBack = false;
    const top = isByPerson ? layers.pop() : undefined;
    if (top?.() === false) layers.push(top);
    turnTo(isByPerson ? tabInAddress() : tab);
  });
  addEventListener('beforeunload', (event) => {
    if (hasUnsavedWork) event.preventDefault();
  });
  // A reload has closed any layer.
  updateHistory();
};

export const useTab = (): Tab => {
  const [shown, setShown] = useState(tab);
  onTab = setShown;
  return shown;
};

/** Back calls `close` for as long as the component is shown. */
export const useLayer = (close: Close): void => {
  const latest = useRef(close);
  latest.current = close;
  useLayoutEffect(() => {
    const layer = () => latest.current();
    layers.push(layer);
    updateHistory();
    return () => {
      layers = layers.filter((other) => other !== layer);
      updateHistory();
    };
  }, []);
};

/** While this is set, the page and the browser ask before she leaves the component. */
export const useUnsavedWork = (isUnsaved: boolean): void =>
  useLayoutEffect(() => {
    hasUnsavedWork = isUnsaved;
    return () => void (hasUnsavedWork = false);
  }, [isUnsaved]);

export const mayLeave = (): boolean => !hasUnsavedWork || confirm(common.confirmLeaving);
