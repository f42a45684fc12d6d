// A service's compiled discovery chain, and the health of its targets.
import { apiPath, messageOf, readForDisplay } from '../../api';
import { countInstances, healthOfService, type Health } from '../../health';
import type { Instance } from '../../model';

interface Condition {
  Name: string;
  Present?: boolean;
  Exact?: string;
  Prefix?: string;
  Suffix?: string;
  Contains?: string;
  Regex?: string;
  Invert?: boolean;
}

interface HttpMatch {
  PathExact?: string;
  PathPrefix?: string;
  PathRegex?: string;
  Methods?: string[];
  Header?: Condition[];
  QueryParam?: Condition[];
}

export interface ChainNode {
  Type: 'router' | 'splitter' | 'resolver';
  Name: string;
  Routes?: { Definition: { Match?: { HTTP?: HttpMatch } }; NextNode: string }[];
  Splits?: { Weight: number; NextNode: string }[];
  Resolver?: { Target: string; Failover?: { Targets?: string[] } };
}

export interface Target {
  ID: string;
  Service: string;
  ServiceSubset?: string;
  Datacenter?: string;
  Peer?: string;
  External?: boolean;
  Subset: { Filter?: string; OnlyPassing?: boolean };
}

interface Chain {
  Protocol: string;
  StartNode: string;
  Nodes: Record<string, ChainNode>;
  Targets: Record<string, Target>;
}

export interface Routing {
  /** The kinds of the config entries that have the service's name. */
  kinds: string[];
  /** Absent if there is no such entry. */
  chain?: Chain;
  /** By the ID of the target. */
  health: Record<string, Health>;
}

const routingKinds = ['service-router', 'service-splitter', 'service-resolver'];

export async function readRouting(datacenter: string, service: string, signal: AbortSignal): Promise<Routing> {
  const entries = await Promise.all(routingKinds.map((kind) => readForDisplay(apiPath(datacenter, ['config', kind, service]), signal)));
  const kinds = routingKinds.filter((_, at) => entries[at]!.data !== undefined);
  if (kinds.length === 0) {
    // Compiling a chain creates the mesh's CA, which merely looking at a service must not do.
    return { kinds, health: {} };
  }

  const chain = (await readForDisplay<{ Chain: Chain }>(apiPath(datacenter, ['discovery-chain', service]), signal)).data!.Chain;
  const health = await Promise.all(Object.values(chain.Targets).map(async (target) => [target.ID, await readHealth(datacenter, target, signal)] as const));
  return { kinds, chain, health: Object.fromEntries(health) };
}

/** Proxies connect to the sidecars of a target, and the filter of a subset selects among those. */
async function readHealth(datacenter: string, target: Target, signal: AbortSignal): Promise<Health> {
  const unknown = (text: string): Health => ({ status: 'none', text, rank: 0 });
  if (target.External) {
    return unknown('Outside the mesh');
  }

  const { Filter, OnlyPassing } = target.Subset;
  const query = { ...(Filter && { filter: Filter }), ...(target.Peer && { peer: target.Peer }) };
  const path = apiPath(target.Peer ? datacenter : target.Datacenter || datacenter, ['health', 'connect', target.Service], query);
  try {
    const { data = [], hasHidden } = await readForDisplay<Instance[]>(path, AbortSignal.any([signal, AbortSignal.timeout(2000)]));
    const counts = countInstances(data);
    const usable = OnlyPassing ? { ...counts, Warning: 0, Critical: counts.Critical + counts.Warning } : counts;
    const health = healthOfService(usable, true);
    if (usable.Passing + usable.Warning > 0) {
      return health;
    }

    return hasHidden ? unknown('ACLs may hide its instances') : { ...health, status: 'critical', text: data.length === 0 ? 'No instances' : health.text };
  } catch (failure) {
    // Another datacenter or a peer may be unreachable while the rest of the chain is known.
    return unknown(`Health unknown: ${messageOf(failure)}`);
  }
}

/** The conditions of a route, one phrase each. */
export function conditionsOf({ PathExact, PathPrefix, PathRegex, Methods, Header = [], QueryParam = [] }: HttpMatch = {}): string[] {
  return [
    PathExact && `path is ${PathExact}`,
    PathPrefix && PathPrefix !== '/' && `path starts with ${PathPrefix}`,
    PathRegex && `path matches ${PathRegex}`,
    Methods?.length && `method is ${Methods.join(' or ')}`,
    ...Header.map((header) => phraseOf('header', header)),
    ...QueryParam.map((parameter) => phraseOf('query parameter', parameter)),
  ].filter((phrase): phrase is string => !!phrase);
}

function phraseOf(subject: string, { Name, Exact, Prefix, Suffix, Contains, Regex, Invert }: Condition): string {
  const test = Exact ? `is ${Exact}`
    : Prefix ? `starts with ${Prefix}`
    : Suffix ? `ends with ${Suffix}`
    : Contains ? `contains ${Contains}`
    : Regex ? `matches ${Regex}`
    : 'is present';
  return `${Invert ? 'unless ' : ''}${subject} ${Name} ${test}`;
}
