// What the API answers, as far as the page uses it.
export type Status = 'passing' | 'warning' | 'critical' | 'maintenance' | 'none';

/** What needs somebody comes first in lists. */
export const urgency: Record<Status, number> = { critical: 0, warning: 1, maintenance: 2, passing: 3, none: 3 };

export interface ServiceSummary {
  Kind?: string;
  Name: string;
  Tags: string[] | null;
  Nodes: string[];
  InstanceCount: number;
  ChecksPassing: number;
  ChecksWarning: number;
  ChecksCritical: number;
  ExternalSources: string[] | null;
  ProxyFor?: string[];
  ConnectedWithProxy?: boolean;
  ConnectNative?: boolean;
}

export interface Check {
  Node: string;
  CheckID: string;
  Name: string;
  Status: string;
  Notes: string;
  Output: string;
  ServiceID: string;
  ServiceName: string;
  Type: string;
}

export interface Node {
  ID: string;
  Node: string;
  Address: string;
  Meta: Record<string, string> | null;
  TaggedAddresses: Record<string, string> | null;
}

export interface Service {
  ID: string;
  Service: string;
  Kind?: string;
  Tags: string[] | null;
  Address: string;
  Port: number;
  TaggedAddresses?: Record<string, { Address: string; Port: number }>;
  Proxy?: { DestinationServiceID?: string; Upstreams?: Upstream[] | null };
  Meta: Record<string, string> | null;
}

export interface Upstream {
  DestinationType?: string;
  DestinationName: string;
  DestinationPeer?: string;
  Datacenter?: string;
  LocalBindAddress?: string;
  LocalBindPort?: number;
  LocalBindSocketPath?: string;
}

export interface Instance {
  Node: Node;
  Service: Service;
  Checks: Check[];
}

export interface Session {
  ID: string;
  Name: string;
  Node: string;
  Behavior: string;
  TTL: string;
  NodeChecks: string[] | null;
}

export interface Entry {
  Key: string;
  /** Base64; null when empty. */
  Value: string | null;
  /** A 64-bit number in decimal: see `bodyOf`. */
  Flags: string;
  Session?: string;
  LockIndex: number;
  CreateIndex: number;
  ModifyIndex: number;
}

/** The worst status of checks; instances without any are passing, as Consul counts them. */
export function statusOf(checks: readonly { Status: string }[]): Status {
  return checks.some((check) => check.Status === 'critical') ? 'critical'
    : checks.some((check) => check.Status === 'warning') ? 'warning'
    : checks.length > 0 ? 'passing'
    : 'none';
}

export function statusOfSummary(service: ServiceSummary): Status {
  return service.ChecksCritical > 0 ? 'critical' : service.ChecksWarning > 0 ? 'warning' : service.ChecksPassing > 0 ? 'passing' : 'none';
}

export function toStatus(text: string): Status {
  return text === 'passing' || text === 'warning' || text === 'critical' ? text : 'none';
}

/** A whole number with commas between thousands. The browser's formatter would take 40 ms to begin with. */
export function numberText(number: number): string {
  return String(number).replace(/\B(?=(\d{3})+$)/g, ',');
}

export function count(number: number, one: string, many = `${one}s`): string {
  return `${numberText(number)} ${number === 1 ? one : many}`;
}

export function addressOf(instance: Instance): string {
  return withPort(instance.Service.Address || instance.Node.Address, instance.Service.Port);
}

export function withPort(address: string, port: number | undefined): string {
  return port ? `${address.includes(':') ? `[${address}]` : address}:${port}` : address;
}
