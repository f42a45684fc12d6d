import { folderOf, keyAddress, keyPlaceOf } from '../keyAddress';
import { usePlace } from '../router';
import { Folder } from './Folder';
import { KeyCreator } from './KeyCreator';
import { KeyEditor } from './KeyEditor';
import { KeyHistory } from './KeyHistory';
import { KeyPath } from './KeyPath';

export function Keys({ datacenter, parts }: { datacenter: string; parts: string[] }) {
  const { action, key } = keyPlaceOf(parts);
  return action === 'create' ? <KeyCreator key={key} datacenter={datacenter} folder={key} />
    : action === 'list' ? <FolderView key={key} datacenter={datacenter} folder={key} />
    : <KeyView key={key} datacenter={datacenter} name={key} tab={action} />;
}

function KeyView({ datacenter, name, tab }: { datacenter: string; name: string; tab: 'edit' | 'history' }) {
  return (
    <>
      <KeyPath datacenter={datacenter} name={name} />
      <h1>{name.slice(folderOf(name).length)}</h1>
      <nav class="tabs" aria-label="Key">
        <Tab title="Edit" address={keyAddress(datacenter, 'edit', name)} isCurrent={tab === 'edit'} />
        <Tab title="History" address={keyAddress(datacenter, 'history', name)} isCurrent={tab === 'history'} />
      </nav>
      {tab === 'edit' ? <KeyEditor datacenter={datacenter} name={name} /> : <KeyHistory datacenter={datacenter} name={name} scope="key" />}
    </>
  );
}

function FolderView({ datacenter, folder }: { datacenter: string; folder: string }) {
  const tab = usePlace().query.get('tab');
  const scope = tab === 'history' ? 'folder' : tab === 'deleted' ? 'deleted' : undefined;
  const address = keyAddress(datacenter, 'list', folder);
  return (
    <>
      <KeyPath datacenter={datacenter} name={folder} />
      <h1>{folder === '' ? 'Key/Value' : folder}</h1>
      <nav class="tabs" aria-label="Folder">
        <Tab title="Keys" address={address} isCurrent={!scope} />
        <Tab title="History" address={`${address}?tab=history`} isCurrent={scope === 'folder'} />
        <Tab title="Deleted keys" address={`${address}?tab=deleted`} isCurrent={scope === 'deleted'} />
      </nav>
      {scope ? <KeyHistory key={scope} datacenter={datacenter} name={folder} scope={scope} /> : <Folder datacenter={datacenter} folder={folder} />}
    </>
  );
}

function Tab({ title, address, isCurrent }: { title: string; address: string; isCurrent: boolean }) {
  return <a href={address} aria-current={isCurrent ? 'page' : undefined}>{title}</a>;
}
