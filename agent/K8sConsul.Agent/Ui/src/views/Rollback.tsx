import { useMemo, useState } from 'preact/hooks';
import { messageOf } from '../api';
import type { Past } from '../keyHistory';
import { count } from '../model';
import { Dialog } from '../parts/Dialog';
import { Difference } from '../parts/Difference';
import { Loaded } from '../parts/Notices';
import { useReadOnce } from '../polled';
import { planRollback, rollBack, type RollbackPlan, type RollbackTarget } from '../rollback';
import { displayText } from '../values';

/** The differences of further keys open on request. */
const openChangesMax = 5;

interface Props {
  datacenter: string;
  target: RollbackTarget;
  onDone: () => void;
  onClose: () => void;
}

/** Shows what a rollback would change, and then does exactly that. */
export function RollbackDialog({ datacenter, target, onDone, onClose }: Props) {
  const plan = useReadOnce(JSON.stringify(target), (signal) => planRollback(datacenter, target, signal));
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState('');
  const changes = plan.data && !plan.data.refusal ? plan.data.changes : [];
  const run = async () => {
    setBusy(true);
    try {
      await rollBack(datacenter, changes);
      onDone();
    } catch (failure) {
      setError(messageOf(failure));
      setBusy(false);
    }
  };
  return (
    <Dialog title={`Roll back ${target.key || 'all keys'} to index ${target.index}?`} isWide onClose={onClose}>
      <Loaded live={plan} missing="" needs="key:write">{(data) => <Plan plan={data} />}</Loaded>
      {error && <p class="problem" role="alert">{error}</p>}
      <div class="actions">
        <button type="button" class="primary" disabled={isBusy || changes.length === 0} onClick={() => void run()}>
          Roll back{changes.length > 0 && ` ${count(changes.length, 'key')}`}
        </button>
        <button type="button" onClick={onClose}>Cancel</button>
      </div>
    </Dialog>
  );
}

function Plan({ plan: { changes, excluded, refusal } }: { plan: RollbackPlan }) {
  return refusal ? <p class="problem" role="alert">{refusal}</p> : (
    <>
      {changes.length === 0 && <p>There is nothing to roll back.</p>}
      {changes.map((past, at) => <Change key={past.Key} past={past} startsOpen={at < openChangesMax} />)}
      {excluded.length > 0 && <p>Keys without history stay as they are, in {excluded.map((prefix) => prefix || 'the top folder').join(', ')}.</p>}
    </>
  );
}

function Change({ past, startsOpen }: { past: Past; startsOpen: boolean }) {
  const [isOpen, setOpen] = useState(startsOpen);
  const { Key, Exists, Value, Flags, TTL, Current } = past;
  const [before, after] = useMemo(() => [displayText(Current?.Value ?? null), displayText(Value)], [past]);
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <code>{Key}</code> is {!Exists ? 'deleted' : Current ? 'changed' : 'created again'}
        {Exists && Flags !== (Current?.Flags ?? '0') && `, with the flags ${Flags}`}
        {Exists && TTL && `, with a TTL of ${TTL}`}
      </summary>
      {isOpen && <Difference name={Key} before={before} after={after} />}
    </details>
  );
}
