import { keyAddress } from '../keyAddress';

/** The folders above a key, as links. */
export function KeyPath({ datacenter, name }: { datacenter: string; name: string }) {
  const parts = name.replace(/\/$/, '').split('/').slice(0, -1);
  return name === '' ? null : (
    <nav class="path" aria-label="Folders">
      <a href={keyAddress(datacenter, 'list', '')}>Key/Value</a>
      {parts.map((part, at) => {
        const folder = `${parts.slice(0, at + 1).join('/')}/`;
        return <span key={folder}> / <a href={keyAddress(datacenter, 'list', folder)}>{part || '(empty)'}</a></span>;
      })}
    </nav>
  );
}
