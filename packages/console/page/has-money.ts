/** A trial and a group without a chain have no money, so their pages show no prices, fees or earnings. */
import { createContext, type ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';

export const HasMoney = createContext(true);

export const useHasMoney = (): boolean => useContext(HasMoney);

export const IfMoney = ({ children }: { readonly children: ComponentChildren }) => (useHasMoney() ? children : null);
