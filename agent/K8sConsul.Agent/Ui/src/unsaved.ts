// Tracks unsaved edits, so that every way of leaving a form asks first.
import { useLayoutEffect } from 'preact/hooks';

const edits = new Set<symbol>();

export function useUnsavedEdit(isEdited: boolean): void {
  useLayoutEffect(() => {
    const edit = Symbol();
    if (isEdited) {
      edits.add(edit);
    }

    return () => void edits.delete(edit);
  }, [isEdited]);
}

export function hasUnsavedEdit(): boolean {
  return edits.size > 0;
}

/** True if nothing is unsaved or the user agrees to discard it. The caller must then close the view. */
export function confirmDiscard(): boolean {
  if (hasUnsavedEdit() && !confirm('Discard your unsaved changes?')) {
    return false;
  }

  edits.clear();
  return true;
}

addEventListener('beforeunload', (event) => {
  if (hasUnsavedEdit()) {
    event.preventDefault();
  }
});
