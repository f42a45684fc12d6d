// Intentions as the API has them, and the requests that change one.
import { apiPath, ApiError, read, write } from '../../api';
import { to } from '../../router';

export type Action = 'allow' | 'deny';

/** With "l7", permissions decide for each request. */
export type Verdict = Action | 'l7';

export interface HeaderMatch {
  Name: string;
  Present?: boolean;
  Exact?: string;
  Prefix?: string;
  Suffix?: string;
  Contains?: string;
  Regex?: string;
  Invert?: boolean;
  IgnoreCase?: boolean;
}

export interface HttpMatch {
  PathExact?: string;
  PathPrefix?: string;
  PathRegex?: string;
  Methods?: string[];
  Header?: HeaderMatch[];
}

export interface Permission {
  Action: Action;
  HTTP?: HttpMatch;
}

export interface Intention {
  /** Only of those that were created through the older API. */
  ID?: string;
  SourceName: string;
  SourcePeer?: string;
  DestinationName: string;
  Action?: Action | '';
  Permissions?: Permission[];
  Description?: string;
  Meta?: Record<string, string> | null;
  Precedence?: number;
}

export function verdictOf(intention: Intention): Verdict {
  return intention.Action || 'l7';
}

export function nameText(name: string): string {
  return name === '*' ? 'All services (*)' : name;
}

export function titleOf({ SourceName, SourcePeer, DestinationName }: Intention): string {
  return `${nameText(SourceName)}${SourcePeer ? ` of peer ${SourcePeer}` : ''} → ${nameText(DestinationName)}`;
}

export function addressOf(datacenter: string, { SourceName, SourcePeer, DestinationName }: Intention): string {
  return to([datacenter, 'intentions', SourceName, DestinationName, ...(SourcePeer ? [SourcePeer] : [])]);
}

export function isManaged({ Meta }: Pick<Intention, 'Meta'>): boolean {
  return Meta?.['external-source'] === 'kubernetes';
}

export function readIntention(datacenter: string, intention: Intention): Promise<Intention | undefined> {
  return read<Intention>(exactPath(datacenter, intention));
}

/** Why the intention is read-only here; undefined if it is not. */
export async function readLock(datacenter: string, intention: Intention): Promise<string | undefined> {
  const name = intention.DestinationName;
  if (!(await mayWrite(datacenter, name))) {
    return `Your token may not change the intentions of ${nameText(name)}.`;
  }

  const entry = await read<Pick<Intention, 'Meta'>>(apiPath(datacenter, ['config', 'service-intentions', name]));
  if (entry && isManaged(entry)) {
    const resource = entry.Meta?.['k8s-resource'];
    return `The intentions of ${nameText(name)} are managed in Kubernetes. Change the ServiceIntentions ${resource ?? 'resource'} instead.`;
  }

  return intention.SourcePeer ? 'The source is in a peer. Change this intention with "consul config write".' : undefined;
}

/** `stored` is what the form began with; undefined for a new intention. */
export async function saveIntention(datacenter: string, intention: Intention, stored: Intention | undefined): Promise<void> {
  // These endpoints have no check-and-set.
  const [lock, current] = await Promise.all([readLock(datacenter, intention), readIntention(datacenter, intention)]);
  if (lock) {
    throw new Error(lock);
  }

  if (contentOf(current) !== contentOf(stored)) {
    throw new Error(stored
      ? 'Not saved: somebody else has changed this intention. Reload the page to see their version.'
      : 'Not saved: there is already an intention for this source and destination.');
  }

  const { SourceName, DestinationName, Description, Action, Permissions } = intention;
  const body = { SourceType: 'consul', SourceName, DestinationName, Description, ...(Action ? { Action } : { Permissions }) };
  // A write by names would drop the ID, by which tools such as Terraform track the intention.
  await (current?.ID && Action
    ? write('PUT', apiPath(datacenter, ['connect', 'intentions', current.ID]), { ...body, Meta: current.Meta })
    : write('PUT', exactPath(datacenter, intention), body));
}

export async function deleteIntention(datacenter: string, intention: Intention): Promise<void> {
  await write('DELETE', intention.ID ? apiPath(datacenter, ['connect', 'intentions', intention.ID]) : exactPath(datacenter, intention));
}

/** Without the indexes, which change with every intention of the same destination. */
function contentOf(intention: Intention | undefined): string | undefined {
  return intention && JSON.stringify([intention.Action, intention.Permissions, intention.Description]);
}

function exactPath(datacenter: string, { SourceName, SourcePeer, DestinationName }: Intention): string {
  const source = SourcePeer ? `peer:${SourcePeer}/${SourceName}` : SourceName;
  return apiPath(datacenter, ['connect', 'intentions', 'exact'], { source, destination: DestinationName });
}

async function mayWrite(datacenter: string, destination: string): Promise<boolean> {
  try {
    const question = [{ Resource: 'intention', Segment: destination, Access: 'write' }];
    const [result] = await write<{ Allow: boolean }[]>('POST', apiPath(datacenter, ['internal', 'acl', 'authorize']), question);
    return result?.Allow === true;
  } catch (failure) {
    if (failure instanceof ApiError && failure.isAclOff) {
      return true;
    }

    throw failure;
  }
}
