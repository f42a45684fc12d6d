import { useState } from 'preact/hooks';
import { readForDisplay, write } from '../api';
import { folderOf, hasAddress } from '../keyAddress';
import { historyPath, historyUnsupported, type Version, type VersionPage } from '../keyHistory';
import { pollMs } from '../live';
import { count } from '../model';
import { DangerButton } from '../parts/Dialog';
import { Loaded, Notice } from '../parts/Notices';
import { Pages, usePageStart } from '../parts/Pages';
import { slowPollMs, usePolled } from '../polled';
import type { RollbackTarget } from '../rollback';
import { currentToken } from '../token';
import { KeyVersion } from './KeyVersion';
import { RollbackDialog } from './Rollback';

/** The versions of one key, those of all keys in a folder, or the deletions that are still in effect there. */
type Scope = 'key' | 'folder' | 'deleted';

type Rule = VersionPage['Retention'];

const queries: Record<Scope, Record<string, string>> = { key: {}, folder: { recurse: '' }, deleted: { recurse: '', deleted: '' } };

const rollbackLabels: Record<Scope, string> = { key: 'Roll back to this', folder: 'Roll back folder to this', deleted: 'Restore' };

export function KeyHistory({ datacenter, name, scope }: { datacenter: string; name: string; scope: Scope }) {
  const start = usePageStart();
  const path = historyPath(datacenter, name, { ...queries[scope], ...start, novalues: '', limit: '50' });
  const [done, setDone] = useState({ writes: 0, message: '' });
  // For each page of a folder, the server visits all versions below it.
  const pauseMs = () => (scope === 'key' ? pollMs : slowPollMs);
  const live = usePolled(path, async (signal) => (await readForDisplay<VersionPage>(path, signal)).data, done.writes, pauseMs);
  const [target, setTarget] = useState<RollbackTarget>();
  const finish = (message: string) => {
    setTarget(undefined);
    setDone({ writes: done.writes + 1, message });
  };
  const rollbackButton = (version: Version, isNewest: boolean) => {
    const found = targetOf(scope, name, version, isNewest, live.data?.Retention ?? null);
    return found && <button type="button" onClick={() => setTarget(found)}>{rollbackLabels[scope]}</button>;
  };
  const purge = async () => {
    finish((await write<boolean>('DELETE', historyPath(datacenter, name))) ? 'Purged.' : '');
  };
  return (
    <>
      <p role="status" class="good">{done.message}</p>
      <Loaded live={live} missing={historyUnsupported} needs="key:write">
        {({ Retention, Versions, Next }) => (
          <>
            <RetentionNote rule={Retention} folder={scope === 'key' ? folderOf(name) || name : name} />
            {Versions.length === 0 ? <p class="empty">{emptyText(scope)}</p> : (
              <ul class="versions" aria-label="Versions">
                {Versions.map((version, at) => (
                  <KeyVersion
                    key={`${version.Index}/${version.Operation}/${version.Key}`}
                    datacenter={datacenter}
                    version={version}
                    listed={Versions}
                    showsKey={scope !== 'key'}
                  >
                    {rollbackButton(version, at === 0 && !start.after)}
                  </KeyVersion>
                ))}
              </ul>
            )}
            <Pages next={Next} />
            {scope === 'key' && Versions.length > 0 && (
              <div class="actions">
                <DangerButton label="Purge history" question={`This deletes the former versions of ${name}. Backups still have them.`} run={purge} />
              </div>
            )}
          </>
        )}
      </Loaded>
      {target && <RollbackDialog datacenter={datacenter} target={target} onDone={() => finish('Rolled back.')} onClose={() => setTarget(undefined)} />}
    </>
  );
}

/** Undefined if there is nothing to go back to. */
function targetOf(scope: Scope, name: string, version: Version, isNewest: boolean, rule: Rule): RollbackTarget | undefined {
  const { Key, Index, Operation, Latest } = version;
  switch (scope) {
    case 'key':
      return Latest || Operation === 'purge' ? undefined : { key: name, isFolder: false, index: Index };
    case 'folder':
      return isNewest ? undefined : { key: name, isFolder: true, index: folderIndexOf(version, rule) };
    case 'deleted':
      return hasAddress(Key) ? { key: Key, isFolder: false, index: Index - 1 } : undefined;
  }
}

/** A baseline can be older than its rule. The folder is then known only since the rule was set, when the key still had that value. */
function folderIndexOf({ Index, Cause }: Version, rule: Rule): number {
  return Cause === 'baseline' && rule && rule.CompleteFrom === rule.CreateIndex ? Math.max(Index, rule.CreateIndex) : Index;
}

function emptyText(scope: Scope): string {
  const none = scope === 'deleted' ? 'No deleted key is recorded.' : 'No change is recorded.';
  return scope !== 'key' && currentToken() ? `${none} Only the keys that your token may write are listed.` : none;
}

function RetentionNote({ rule, folder }: { rule: Rule; folder: string }) {
  return rule && rule.Versions > 0 ? (
    <p class="count">
      Each key{rule.Prefix && <> in <code>{rule.Prefix}</code></>} keeps up to {count(rule.Versions, 'former version')}
      {rule.MaxAge !== '0s' && `, for ${rule.MaxAge}`}.
    </p>
  ) : (
    <Notice>
      History is off here. To turn it on, run <code>consul kv retention set {shellWord(folder)}</code>.
    </Notice>
  );
}

/** Somebody else may have chosen the name, and the user may paste the command into a shell. */
function shellWord(text: string): string {
  return /^\w[\w./-]*$/.test(text) ? text : 'PREFIX';
}
