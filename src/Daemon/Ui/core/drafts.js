// Unsaved text is retained across navigation until it is saved or discarded, or the session ends. Only closing the tab asks for confirmation.
import { onSession } from './session.js';

const drafts = new Map();
const place = (dc, key) => `${dc}:${key}`;

onSession(() => drafts.clear());
addEventListener('beforeunload', event => {
  if ([...drafts.values()].some(draft => draft.text !== (draft.entry.text ?? ''))) event.preventDefault();
});

/** Returns {text, entry}. The entry is the draft's base version, which prevents overwriting a concurrent change. */
export const draftOf = (dc, key) => drafts.get(place(dc, key));
export const keepDraft = (dc, key, draft) => drafts.set(place(dc, key), draft);
export const dropDraft = (dc, key) => drafts.delete(place(dc, key));
export const draftCount = () => drafts.size;
