// The config entries that describe an API gateway or an ingress gateway.
import { apiPath, readForDisplay } from '../../api';
import { readKind, type ConfigEntry, type Reference } from '../configEntry';
import { conditionsOf } from './chain';

export interface Listener {
  /** Those of an ingress gateway have none. */
  Name?: string;
  Hostname?: string;
  Port: number;
  Protocol: string;
  TLS?: { Enabled?: boolean; Certificates?: Reference[] | null; ClientCAFile?: string };
  /** Of an ingress gateway. */
  Services?: { Name: string; Hosts?: string[] | null }[] | null;
}

interface GatewayEntry extends ConfigEntry {
  Listeners: Listener[] | null;
  TLS?: { Enabled?: boolean };
}

interface ValueMatch {
  Match?: string;
  Name?: string;
  Value?: string;
}

interface Match {
  Path?: ValueMatch;
  Method?: string;
  Headers?: ValueMatch[] | null;
  Query?: ValueMatch[] | null;
}

export interface Rule {
  Matches?: Match[] | null;
  Services?: { Name: string; Weight?: number }[] | null;
  Filters?: { RequestRedirect?: object };
}

/** A TCP route has services in place of rules. */
export interface Route extends ConfigEntry, Pick<Rule, 'Services'> {
  Name: string;
  Parents: Reference[] | null;
  Hostnames?: string[] | null;
  Rules?: Rule[] | null;
}

export interface Certificate extends ConfigEntry {
  Certificate: string;
}

export interface Gateway {
  entry: GatewayEntry;
  /** All that name the gateway as a parent, bound or not. */
  routes: Route[];
  certificates: Certificate[];
  hasHidden: boolean;
}

/** Undefined if the gateway has no config entry. */
export async function readGateway(datacenter: string, kind: string, name: string, signal: AbortSignal): Promise<Gateway | undefined> {
  const { data: entry } = await readForDisplay<GatewayEntry>(apiPath(datacenter, ['config', kind, name]), signal);
  if (entry?.Kind !== 'api-gateway') {
    return entry && { entry, routes: [], certificates: [], hasHidden: false };
  }

  const [http, tcp, certificates] = await Promise.all([
    readKind<Route>(datacenter, 'http-route', signal),
    readKind<Route>(datacenter, 'tcp-route', signal),
    readKind<Certificate>(datacenter, 'file-system-certificate', signal),
  ]);
  return {
    entry,
    routes: [...http.data ?? [], ...tcp.data ?? []].filter((route) => route.Parents?.some((parent) => parent.Name === name)),
    certificates: certificates.data ?? [],
    hasHidden: http.hasHidden || tcp.hasHidden || certificates.hasHidden,
  };
}

/** In the words of the Routing tab. A rule applies if any of its matches does. */
export function matchesText({ Matches }: Rule): string {
  const each = (Matches ?? []).map(({ Path, Method, Headers, Query }) => conditionsOf({
    ...(Path?.Value && { [`Path${capitalized(Path.Match)}`]: Path.Value }),
    Methods: Method ? [Method.toUpperCase()] : [],
    Header: (Headers ?? []).map(conditionOf),
    QueryParam: (Query ?? []).map(conditionOf),
  }).join(' and '));
  return each.length === 0 || each.includes('') ? 'all requests' : each.join(', or ');
}

function conditionOf({ Match, Name = '', Value }: ValueMatch) {
  return { Name, [capitalized(Match)]: Value };
}

function capitalized(word = ''): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}
