import { expect, test } from 'vitest';
import { checkedSetting } from './settings.ts';

test('a client may ask for noise to be hidden, but not for it to be shown', () => {
  expect(checkedSetting('scs.hide_noise', 'true')).toBe('on');
  expect(() => checkedSetting('scs.hide_noise', 'off')).toThrow('only on');
});
