// User preferences, persisted in localStorage. They never include the token. If storage is blocked, they are held in the tab's memory.
const tab = new Map();

export function recall(name) {
  try { return localStorage.getItem(`consul-fast ${name}`); } catch { return tab.get(name) ?? null; }
}

export function keep(name, value) {
  tab.set(name, value);
  try {
    if (value === null) localStorage.removeItem(`consul-fast ${name}`);
    else localStorage.setItem(`consul-fast ${name}`, value);
  } catch { /* kept in memory only */ }
}

/** @param theme light, dark, or null for the system theme */
export function wear(theme) {
  keep('theme', theme);
  document.documentElement.dataset.theme = theme ?? '';
}
