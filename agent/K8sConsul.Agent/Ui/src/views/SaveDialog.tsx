import { useState } from 'preact/hooks';
import type { Format } from '../formats';
import { Dialog } from '../parts/Dialog';
import { Difference } from '../parts/Difference';

interface Props {
  name: string;
  before: string;
  after: string;
  format: Format;
  /** Why the value may be wrong; empty if nothing was found. */
  warning: string;
  ttl: string | undefined;
  /** Closes the dialog when it is done. */
  save: () => Promise<void>;
  onClose: () => void;
}

/** Shows what a save will change. */
export function SaveDialog({ name, before, after, format, warning, ttl, save, onClose }: Props) {
  const [isBusy, setBusy] = useState(false);
  const confirm = () => {
    setBusy(true);
    void save();
  };
  return (
    <Dialog title={`Save ${name}?`} isWide onClose={onClose}>
      <Difference name={name} before={before} after={after} format={format} />
      {warning && <p class="problem">{warning}</p>}
      {ttl && <p>The key keeps its TTL of {ttl}, which starts again.</p>}
      <div class="actions">
        <button type="button" class="primary" autofocus disabled={isBusy} onClick={confirm}>{warning ? 'Save anyway' : 'Save changes'}</button>
        <button type="button" onClick={onClose}>Keep editing</button>
      </div>
    </Dialog>
  );
}
