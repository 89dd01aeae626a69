// Creates and updates elements. Text from the cluster only becomes text nodes and attributes, never HTML.

const svgTags = new Set(['svg', 'path', 'rect', 'circle']);

/** Creates an element: el('td.number', { title: 'x' }, 'text', otherElement). Null children are left out. */
export function el(name, attributes, ...children) {
  const [tag, ...classes] = name.split('.');
  const node = svgTags.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  if (classes.length) node.setAttribute('class', classes.join(' '));
  for (const [key, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') node.addEventListener(key, value);
    else if (value !== null && value !== undefined && value !== false) node.setAttribute(key, value === true ? '' : value);
  }
  node.append(...children.flat(Infinity).filter(c => c !== null && c !== undefined && c !== false && c !== ''));
  return node;
}

/** Changes an element into another one, and keeps what is equal: so focus, selection and scrolling survive each update. A child with a data-key becomes the
    one with the same key, wherever that is now; other children become the one at their place. */
export function morph(old, fresh) {
  if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== fresh.data) old.data = fresh.data;
    return;
  }
  for (const { name } of [...old.attributes]) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  if (old.nodeName.includes('-')) return; // A custom element manages its own children.
  const keyed = new Map(Array.from(old.children, child => [child.dataset.key, child]));
  const children = [...fresh.childNodes];
  let next = old.firstChild;
  for (const child of children) {
    const key = child.dataset?.key;
    const same = key ? keyed.get(key) : next?.dataset?.key ? null : next;
    if (!same) {
      old.insertBefore(child, next);
      continue;
    }
    keyed.delete(key);
    // An element that moves loses the focus, so the others move.
    while (next !== same && same.contains(document.activeElement)) {
      const other = next;
      next = next.nextSibling;
      old.append(other);
    }
    if (next === same) next = next.nextSibling;
    else old.insertBefore(same, next);
    morph(same, child);
  }
  while (old.childNodes.length > children.length) old.lastChild.remove();
}
