// The changes made in this tab. A change can be undone until its object is modified again.
import { catchUp } from './watch.js';

const listeners = new Set();
const tell = () => [...listeners].forEach(listener => listener());

/** Newest first: {time, words, undo, state} */
export const changes = [];
export function onChange(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** @param undo reverts the change; resolves to false if the object was modified since. Omitted for changes that cannot be undone. */
export function changed(words, undo) {
  changes.unshift({ time: Date.now(), words, undo, state: 'done' });
  tell();
}

export async function takeBack(change) {
  if (change.state !== 'done') return;
  change.state = 'going';
  change.fault = undefined;
  tell();
  try {
    const isBack = await change.undo();
    await catchUp();
    change.state = isBack ? 'back' : 'late';
  } catch (fault) {
    change.state = 'done';
    change.fault = fault.message;
  }
  change.time = Date.now();
  tell();
}
