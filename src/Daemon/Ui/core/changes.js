// The changes made in this tab. A change can be undone until its object is modified again.
import { outcomeOf } from './api.js';
import { onSession } from './session.js';
import { catchUp } from './watch.js';

const listeners = new Set();
const tell = () => [...listeners].forEach(listener => listener());

/** Newest first: {time, words, undo, state, isUnknown} */
export const changes = [];
export function onChange(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

onSession(() => { changes.length = 0; tell(); });

/**
 * @param undo reverts the change; resolves to false if the object was modified since, or to undefined if the user cancels. Omitted for
 * changes that cannot be undone.
 */
export function changed(words, undo, isUnknown = false) {
  changes.unshift({ time: Date.now(), words, undo, state: 'done', isUnknown });
  tell();
}

/** Reports a failed write. @param unchanged what to say if the write was certainly not applied: "web was not removed" */
export const failed = (error, unchanged) => changed(outcomeOf(error, unchanged), undefined, error.isUnknown);

/** Call after a failed write. If its outcome is unknown, `isApplied` reads again. A write that is not visible may still be in flight. */
export async function rethrowUnlessApplied(error, isApplied) {
  if (!error.isUnknown || !await isApplied().catch(() => false)) throw error;
}

const hasUnknown = () => changes.some(change => change.isUnknown);

/** Begins a sentence about a concurrent change. After a write with an unknown outcome, that change may be this tab's own. */
export const otherWriter = () => hasUnknown() ? 'Another client or an unconfirmed write of yours' : 'Another client';

/** Thrown by an undo that reverted only some objects. Its message says which. */
export class PartialUndo extends Error {}

export async function takeBack(change) {
  if (change.state !== 'done') return;
  change.state = 'going';
  change.fault = undefined;
  tell();
  try {
    const isBack = await change.undo();
    change.state = isBack ? 'back' : isBack === undefined ? 'done' : hasUnknown() ? 'unclear' : 'late';
    if (change.state === 'unclear') change.fault = `${otherWriter()} has changed it since, so this undo did nothing`;
  } catch (fault) {
    change.state = 'done';
    change.fault = fault instanceof PartialUndo ? fault.message : outcomeOf(fault, 'Not undone');
    change.isUnknown ||= (fault.cause ?? fault).isUnknown;
  }
  await catchUp();
  change.time = Date.now();
  tell();
}
