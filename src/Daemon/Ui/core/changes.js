// What was changed in this tab. Each change can be taken back as long as nobody went on from it.
import { catchUp } from './watch.js';

const listeners = new Set();
const tell = () => [...listeners].forEach(listener => listener());

/** The newest first: {time, words, undo, state} */
export const changes = [];
export function onChange(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** @param undo takes the change back; resolves to false when somebody has changed the same since. None for what cannot be taken back. */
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
