import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { useState } from 'preact/hooks';
import { messageOf } from '../api';

interface Props {
  title: string;
  isWide?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

/** The browser's modal dialog, which keeps the focus and closes on Escape. */
export function Dialog({ title, isWide, onClose, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} class={isWide ? 'wide' : undefined} aria-labelledby="dialog-title" onClose={onClose}>
      <h2 id="dialog-title">{title}</h2>
      {children}
    </dialog>
  );
}

interface ActionProps {
  label: string;
  /** What happens, in a sentence or two. */
  question: ComponentChildren;
  run: () => Promise<void>;
}

/** A button for what cannot be undone: it asks first. */
export function DangerButton({ label, question, run }: ActionProps) {
  const [isOpen, setOpen] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState('');
  const confirm = async () => {
    setBusy(true);
    setError('');
    try {
      await run();
      setOpen(false);
    } catch (failure) {
      setError(messageOf(failure));
    } finally {
      setBusy(false);
    }
  };
  return (
    <>
      <button type="button" class="danger" onClick={() => setOpen(true)}>{label}</button>
      {isOpen && (
        <Dialog title={`${label}?`} onClose={() => setOpen(false)}>
          <p>{question}</p>
          {error && <p class="problem" role="alert">{error}</p>}
          <div class="actions">
            <button type="button" class="danger" disabled={isBusy} onClick={() => void confirm()}>{label}</button>
            <button type="button" onClick={() => setOpen(false)}>Cancel</button>
          </div>
        </Dialog>
      )}
    </>
  );
}
