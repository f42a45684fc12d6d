import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { apiPath } from '../../api';
import { useLive } from '../../live';
import { count } from '../../model';
import { sortedByName } from '../../order';
import { Loaded } from '../../parts/Notices';
import { Rows } from '../../parts/Rows';
import { Search } from '../../parts/Search';
import { to, useQueryValue } from '../../router';

interface Props<T> {
  datacenter: string;
  /** Of the address and of the API, as in "policies". */
  kind: string;
  one: string;
  title: string;
  idOf: (item: T) => string;
  nameOf: (item: T) => string;
  /** What else the search looks at. */
  textOf: (item: T) => string;
  children: (item: T) => ComponentChildren;
}

/** Tokens, policies or roles, with a button that creates another. */
export function AclList<T>({ datacenter, kind, one, title, idOf, nameOf, textOf, children }: Props<T>) {
  const live = useLive<T[]>(apiPath(datacenter, ['acl', kind]));
  const [text, setText] = useQueryValue('filter');
  const all = useMemo(() => sortedByName(live.data ?? [], nameOf), [live.data]);
  const wanted = text.toLowerCase();
  const shown = all.filter((item) => `${nameOf(item)}\n${idOf(item)}\n${textOf(item)}`.toLowerCase().includes(wanted));
  return (
    <>
      <h1>{title}</h1>
      <Loaded live={live} missing="" needs="acl:read">
        {() => (
          <>
            <div class="filters">
              <Search label={`Search ${title.toLowerCase()}`} value={text} onChange={setText} />
              <a class="button primary" href={to([datacenter, 'acls', kind, 'create'])}>Create</a>
            </div>
            <p class="count">{count(shown.length, one, title.toLowerCase())}</p>
            <Rows items={shown} label={title} keyOf={idOf}>
              {(item) => (
                <>
                  <a class="name" href={to([datacenter, 'acls', kind, idOf(item)])}>{nameOf(item)}</a>
                  {children(item)}
                </>
              )}
            </Rows>
          </>
        )}
      </Loaded>
    </>
  );
}
