// What can be done with all keys below a folder.
import { useState } from 'preact/hooks';
import { bodyOf, call, hasHiddenResults, keyPath, messageOf, read, write } from '../api';
import { keyAddress } from '../keyAddress';
import { useKeysBelow } from '../keyNames';
import { count, type Entry } from '../model';
import { DangerButton, Dialog } from '../parts/Dialog';
import { navigate } from '../router';

interface Props {
  datacenter: string;
  folder: string;
}

export function DeleteFolder({ datacenter, folder }: Props) {
  return (
    <DangerButton
      label="Delete folder"
      question={<Deletion datacenter={datacenter} folder={folder} />}
      run={async () => {
        await write('DELETE', keyPath(datacenter, folder, { recurse: '' }));
        navigate(keyAddress(datacenter, 'list', ''));
      }}
    />
  );
}

/** A token that may delete the folder may also read all of its keys, so the number is complete. */
function Deletion({ datacenter, folder }: Props) {
  const { data, error } = useKeysBelow(datacenter, folder);
  return data
    ? <>This deletes <b>{count(data.length, 'key')}</b>: all that begin with {folder}.</>
    : <>This deletes all keys that begin with {folder}. {error ? `They could not be counted: ${error.message}` : 'Counting them …'}</>;
}

export function ExportFolder({ datacenter, folder }: Props) {
  const [problem, setProblem] = useState('');
  const run = () => download(datacenter, folder).then(setProblem, (failure) => setProblem(`Nothing was exported: ${messageOf(failure)}`));
  return (
    <>
      <button type="button" onClick={() => void run()}>Export</button>
      {problem && (
        <Dialog title="Export" onClose={() => setProblem('')}>
          <p class="problem" role="alert">{problem}</p>
          <div class="actions"><button type="button" onClick={() => setProblem('')}>Close</button></div>
        </Dialog>
      )}
    </>
  );
}

/** Saves the keys in the format of `consul kv export`. Returns what the user must know about the file, or an empty string. */
async function download(datacenter: string, folder: string): Promise<string> {
  const path = keyPath(datacenter, folder, { recurse: '' });
  const response = await call('GET', path);
  const entries = response.status === 404 ? [] : await bodyOf<Entry[]>(path, response);
  const expiring = await read<{ Entries: unknown[] }>(keyPath(datacenter, folder, { recurse: '', limit: '1' }, 'kv-ttl'));
  const exported = entries.map(({ Key, Flags, Value }) => ({ key: Key, flags: Flags, value: Value ?? '' }));

  // The flags become numbers again: see `bodyOf`.
  const text = JSON.stringify(exported, null, '\t').replace(/"flags": "(\d+)"/g, '"flags": $1');
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text, '\n'], { type: 'application/json' }));
  link.download = `${[datacenter, ...folder.split('/').filter(Boolean)].join('-')}.json`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  return [
    hasHiddenResults(response) && `The file has ${count(entries.length, 'key')}. ACLs may hide others from your token.`,
    expiring?.Entries.length && 'Some keys have a TTL, which the file does not hold. An import makes them permanent.',
  ].filter(Boolean).join(' ');
}
