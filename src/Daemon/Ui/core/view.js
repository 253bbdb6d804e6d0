// Screens describe their content with h(). render() updates the DOM to match, reusing existing nodes.
// Values become text or attributes, never markup.

const SVG = 'http://www.w3.org/2000/svg';
const KEY = Symbol('key');
const PROPS = Symbol('props');

export function h(tag, props, ...children) {
  return { tag, props: props ?? {}, children };
}

export function render(host, ...views) {
  const wanted = views.flat(Infinity).filter(view => view !== null && view !== undefined && view !== false && view !== '');
  const keys = new Set(wanted.map(view => view.props?.key).filter(key => key !== undefined));
  const kept = new Map();
  for (const node of [...host.childNodes]) {
    if (node[KEY] === undefined) continue;
    if (keys.has(node[KEY])) kept.set(node[KEY], node);
    else node.remove();
  }
  let next = host.firstChild;
  for (const view of wanted) {
    const node = fitting(next, view, kept) ?? create(host, view);
    // Moving a node would make it lose focus, so remove the obsolete nodes before it instead.
    while (node[KEY] !== undefined && node.parentNode === host && next !== node && next && next[KEY] === undefined) next = drop(next);
    if (node === next) next = next.nextSibling;
    else host.insertBefore(node, next);
    if (view.tag === undefined) {
      if (node.data !== String(view)) node.data = String(view);
    } else {
      // A custom element renders its own children. A select needs its options before its value is set.
      if (!view.tag.includes('-')) render(node, ...view.children);
      assign(node, view.props);
    }
  }
  while (next) next = drop(next);
}

/**
 * Recycles the nodes of removed children for new children before rendering, so that fast scrolling creates no nodes.
 * Only for children that have the same structure and no state of their own.
 */
export function reuse(host, keys) {
  const wanted = new Set(keys), kept = new Map(), spare = [];
  for (const node of host.childNodes) wanted.has(node[KEY]) ? kept.set(node[KEY], node) : spare.push(node);
  if (!spare.length) return;
  // Iterate backwards, so that each node can be inserted before its successor.
  let next = null;
  for (let at = keys.length - 1; at >= 0; at--) {
    let node = kept.get(keys[at]);
    if (!node) {
      node = spare.pop();
      if (!node) return;
      node[KEY] = keys[at];
      if (node.nextSibling !== next) host.insertBefore(node, next);
    }
    next = node;
  }
}

function drop(node) {
  const after = node.nextSibling;
  node.remove();
  return after;
}

function fitting(next, view, kept) {
  const key = view.props?.key;
  if (key !== undefined) return kept.get(key);
  if (!next || next[KEY] !== undefined) return undefined;
  return view.tag === undefined ? (next.nodeType === Node.TEXT_NODE ? next : undefined) : (next.localName === view.tag ? next : undefined);
}

function create(host, view) {
  if (view.tag === undefined) return document.createTextNode('');
  const node = view.tag === 'svg' || host.namespaceURI === SVG
    ? document.createElementNS(SVG, view.tag)
    : document.createElement(view.tag);
  node[KEY] = view.props.key;
  return node;
}

function assign(node, props) {
  const before = node[PROPS] ?? {};
  for (const name in before) if (!(name in props)) set(node, name, undefined);
  for (const name in props) if (props[name] !== before[name] || name === 'value' || name === 'checked') set(node, name, props[name]);
  node[PROPS] = props;
}

function set(node, name, value) {
  if (name === 'key') return;
  if (name.startsWith('on')) {
    node[name] = typeof value === 'function' ? value : null;
  } else if (name === 'value') {
    if (node.value !== (value ?? '')) node.value = value ?? '';
  } else if (name === 'checked') {
    node.checked = !!value;
  } else if (node.localName.includes('-') && name in node) {
    node[name] = value;
  } else if (value === undefined || value === null || value === false) {
    node.removeAttribute(name);
  } else {
    node.setAttribute(name, name === 'href' ? safeLink(value) : value === true ? '' : value);
  }
}

/** Allows only http, https and blob URLs. A link with another scheme, for example from service metadata, becomes "#". */
export function safeLink(text) {
  try {
    return ['http:', 'https:', 'blob:'].includes(new URL(text, document.baseURI).protocol) ? text : '#';
  } catch {
    return '#';
  }
}
