import { parseHTML } from 'linkedom';

/** For each selected element, these attributes, or else its text. */
export const elementsIn = (source: string, selector: string, ...attributes: string[]): string[] =>
  [...parseHTML(source).document.querySelectorAll(selector)].map((element) =>
    attributes.length > 0 ? attributes.map((name) => element.getAttribute(name)).join(' ') : element.textContent,
  );
