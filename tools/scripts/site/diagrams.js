/* global mermaid, path_to_root */
// Mermaid is large, so only a page with a diagram loads it.
const diagrams = [...document.querySelectorAll('code.language-mermaid')];
if (diagrams.length > 0) {
  const script = Object.assign(document.createElement('script'), { src: `${path_to_root}mermaid.js` });
  script.addEventListener('load', () => {
    for (const { parentElement, textContent } of diagrams)
      parentElement.replaceWith(Object.assign(document.createElement('div'), { className: 'mermaid', textContent }));
    mermaid.initialize({ startOnLoad: false, theme: 'neutral' });
    void mermaid.run();
  });
  document.head.append(script);
}
