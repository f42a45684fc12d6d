import { useMemo, useState } from 'preact/hooks';
import { messageOf } from '../api';
import type { Past } from '../keyHistory';
import { count } from '../model';
import { Dialog } from '../parts/Dialog';
import { Difference } from '../parts/Difference';
import { Loaded } from '../parts/Notices';
import { useReadOnce } from '../polled';
import { planRollback, rollBack, type RollbackTarget } from '../rollback';
import { displayText } from '../values';

/** The differences of further keys open on request. */
const openChangesMax = 5;

const listedChangesMax = 200;

/** The servers take 1,024 bytes, and a character has up to three. */
const messageLengthMax = 340;

interface Props {
  datacenter: string;
  target: RollbackTarget;
  /** Whether to ask for a message. The first message of a cluster can raise its format version, which a rollback must not do. */
  hasMessages: boolean;
  onDone: () => void;
  onClose: () => void;
}

/** Shows what a rollback would change, and then does exactly that. */
export function RollbackDialog({ datacenter, target, hasMessages, onDone, onClose }: Props) {
  const live = useReadOnce(JSON.stringify(target), (signal) => planRollback(datacenter, target, signal));
  const plan = live.data;
  const [allowsPart, setAllowsPart] = useState(false);
  const [allowsSplit, setAllowsSplit] = useState(false);
  const [message, setMessage] = useState(target.undoneMessage ? `Undo ${target.undoneMessage.split('\n')[0]}`.slice(0, messageLengthMax) : '');
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState('');
  const changes = plan && (!plan.obstacle || allowsPart) ? plan.changes : [];
  const needsSplit = changes.length > 0 && plan!.transactions.length > 1;
  const run = async () => {
    setBusy(true);
    try {
      await rollBack(datacenter, plan!, message);
      onDone();
    } catch (failure) {
      setError(messageOf(failure));
      setBusy(false);
    }
  };
  return (
    <Dialog title={titleOf(target)} isWide onClose={onClose}>
      {hasMessages && (
        <label class="field">
          Message for the history
          <input type="text" maxLength={messageLengthMax} value={message} onInput={(event) => setMessage(event.currentTarget.value)} />
        </label>
      )}
      <Loaded live={live} missing="" needs="key:write">
        {({ obstacle, notes, changes: possible }) => (
          <>
            {obstacle && <p class="problem" role="alert">{obstacle}</p>}
            {obstacle && possible.length > 0 && target.isFolder && (
              <Choice label={`Roll back only the other ${count(possible.length, 'key')}`} isOn={allowsPart} onChange={setAllowsPart} />
            )}
            {!obstacle && possible.length === 0 && <p>There is nothing to roll back.</p>}
            {notes.map((note) => <p key={note}>{note}</p>)}
            {changes.slice(0, listedChangesMax).map((past, at) => <Change key={past.Key} past={past} startsOpen={at < openChangesMax} />)}
            {changes.length > listedChangesMax && <p>The list leaves out {count(changes.length - listedChangesMax, 'more key')}.</p>}
          </>
        )}
      </Loaded>
      {needsSplit && (
        <>
          <p>This rollback is too large for one transaction. With several, readers can see a part of it, and it can stop halfway.</p>
          <Choice label={`Allow ${count(plan!.transactions.length, 'transaction')}`} isOn={allowsSplit} onChange={setAllowsSplit} />
        </>
      )}
      {error && <p class="problem" role="alert">{error}</p>}
      <div class="actions">
        <button type="button" class="primary" disabled={isBusy || changes.length === 0 || (needsSplit && !allowsSplit)} onClick={() => void run()}>
          Roll back{changes.length > 0 && ` ${count(changes.length, 'key')}`}
        </button>
        <button type="button" onClick={onClose}>Cancel</button>
      </div>
    </Dialog>
  );
}

/** Asks for a local time, and gives it in RFC 3339. */
export function TimeDialog({ onTime, onClose }: { onTime: (time: string) => void; onClose: () => void }) {
  const [local, setLocal] = useState('');
  return (
    <Dialog title="Roll back to a time" onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          onTime(new Date(local).toISOString());
        }}
      >
        <label class="field">
          Time, in your time zone
          <input type="datetime-local" step={1} max="9999-12-30T00:00" required value={local} onInput={(event) => setLocal(event.currentTarget.value)} />
        </label>
        <div class="actions">
          <button type="submit" class="primary">Show the difference</button>
          <button type="button" onClick={onClose}>Cancel</button>
        </div>
      </form>
    </Dialog>
  );
}

function titleOf({ key, moment }: RollbackTarget): string {
  const name = key || 'all keys';
  return 'undo' in moment ? `Undo the change at index ${moment.undo} in ${name}?`
    : `Roll back ${name} to ${'at' in moment ? `index ${moment.at}` : new Date(moment.time).toLocaleString()}?`;
}

function Choice({ label, isOn, onChange }: { label: string; isOn: boolean; onChange: (isOn: boolean) => void }) {
  return <label class="line"><input type="checkbox" checked={isOn} onChange={(event) => onChange(event.currentTarget.checked)} />{label}</label>;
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
