// The calls of the last minute, as the proxies have counted them. The leader sums them up.
import { apiPath, readForDisplay } from './api';
import type { Health } from './health';
import type { Live } from './live';
import { count, numberText, type Status } from './model';
import { usePolled } from './polled';

export interface Stats {
  /** Calls per second. */
  Rate: number;
  Calls: number;
  /** From 0 to 1. */
  SuccessRate: number;
  ApplicationErrors: number;
  Denied: number;
  /** The part of `Denied` that a rate limit has refused. Absent if it is zero. */
  Limited?: number;
  /** By the mesh: the call has not reached the application, or its response has not come back. */
  Failed: number;
  /** In milliseconds; null for TCP, whose calls are connections. */
  P50: number | null;
  P95: number | null;
  P99: number | null;
  /** The percentiles are upper bounds: see `sumOf`. */
  isSum?: boolean;
}

/** Both sides count the same calls, so the two views must not be added up. */
export interface ServiceTraffic {
  Name: string;
  /** As its own proxies have counted them. */
  Stats: Stats | null;
  /** Also has the calls that never arrived. Any caller can falsify it, so it is always labelled. */
  SeenByCallers: Stats | null;
}

export interface Edge {
  /** A name in another datacenter or peer ends in `@place`. */
  Source: string;
  Destination: string;
  Stats: Stats;
}

/** `Source` is empty for the sum of all callers. */
export interface RouteTraffic extends Edge {
  /** The index in a service router, empty for its default route; or the name of an API gateway's route. */
  Route: string;
  Target: string;
  Subset: string;
}

export interface Finding {
  Name: string;
  Degrades: boolean;
  Summary: string;
  Advice: string;
  Count: number;
  /** `Count` is only a lower bound. */
  HasMore: boolean;
  Cases: { Node: string; ProxyId: string; Subject: string; Error: string; Seconds: number }[];
}

/** A listener or a certificate, as one instance of a gateway has it. */
export interface Fact {
  Kind: string;
  Name: string;
  /** The protocol and address of a listener, or the time at which a certificate expires. */
  Value: string;
  Error: string;
}

/** Only `Services` is filled if the request names no service. */
export interface Traffic {
  /** The leader is new, and may not have all reports yet. */
  Settling: boolean;
  Services: ServiceTraffic[];
  Edges: Edge[];
  Routes: RouteTraffic[];
  Findings: Finding[];
  Instances: { Node: string; ProxyId: string; Facts: Fact[] }[];
}

/** Without a leader the request would wait, and keep one of the browser's few connections. */
const timeoutMs = 4000;

/** The shares of errors from which calls are shown as a warning, and as critical. */
const warningShare = 0.01;
const criticalShare = 0.1;

/** The two sides report at different moments, so their shares of errors differ a little. */
const skewShare = 0.05;

/** Stands for the names beyond a proxy's limit. */
export const otherServices = '(other)';

/** Old figures would pass for the present ones, so there is no data after an error. */
export function useTraffic(datacenter: string, service?: string): Live<Traffic> {
  const path = apiPath(datacenter, ['internal', 'ui', 'traffic'], service === undefined ? {} : { service });
  const { data, ...live } = usePolled(path, async (signal) =>
    (await readForDisplay<Traffic>(path, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]))).data);
  return data && !live.error ? { ...live, data } : live;
}

/** False for a gateway's clients, for a name in another datacenter or peer, and for the names beyond a proxy's limit. */
export function isLocalService(name: string): boolean {
  return name !== '' && !name.includes('@') && name !== otherServices;
}

/** False for the route of an API gateway, which reports its own route in place of the service router's. */
export function isRouterRoute(route: string): boolean {
  return /^\d*$/.test(route);
}

/** A denied call is no error: the mesh has done what it was told. */
export function errorShareOf({ Calls, ApplicationErrors, Failed }: Stats): number {
  return Calls > 0 ? (ApplicationErrors + Failed) / Calls : 0;
}

export function statusOfErrors(stats: Stats | undefined): Status {
  return stats ? statusOfShare(errorShareOf(stats)) : 'none';
}

/** The callers' view, if the service's own is missing or looks better. */
export function callersViewOf({ Stats: own, SeenByCallers: seen }: ServiceTraffic): Stats | undefined {
  if (!own || !seen) {
    return seen ?? undefined;
  }

  const excess = errorShareOf(seen) - errorShareOf(own);
  return excess >= skewShare || (excess > 0 && statusOfErrors(seen) !== statusOfErrors(own)) ? seen : undefined;
}

/** The worse of the two views. */
export function statsOf(traffic: ServiceTraffic | undefined): Stats | undefined {
  return traffic && (callersViewOf(traffic) ?? traffic.Stats ?? undefined);
}

export function isFailing(stats: Stats | undefined): boolean {
  return stats !== undefined && errorShareOf(stats) >= warningShare;
}

/** A service whose calls fail is degraded, whatever its checks say. Every view of a service's health applies this. */
export function healthWithCalls(health: Health, traffic: ServiceTraffic | undefined): Health {
  const status = statusOfErrors(statsOf(traffic));
  const rank = status === 'critical' ? 1 : status === 'warning' ? 2 : Infinity;
  return health.rank <= rank ? health : { ...health, status: 'warning', word: 'Degraded', rank };
}

/** For the success rate, which denied calls lower too. They alone are never critical. */
export function statusOfSuccess(stats: Stats): Status {
  const status = statusOfErrors(stats);
  return status === 'passing' && statusOfShare(1 - stats.SuccessRate) !== 'passing' ? 'warning' : status;
}

function statusOfShare(share: number): Status {
  return share >= criticalShare ? 'critical' : share >= warningShare ? 'warning' : 'passing';
}

/** Percentiles cannot be added, but that of the sum is at most the highest of its parts. Undefined without rows. */
export function sumOf(rows: readonly { Stats: Stats }[]): Stats | undefined {
  const all = rows.map((row) => row.Stats);
  if (all.length < 2) {
    return all[0];
  }

  const sum = (of: (stats: Stats) => number) => all.reduce((total, stats) => total + of(stats), 0);
  const highest = (name: 'P50' | 'P95' | 'P99') =>
    all.every((stats) => stats[name] === null) ? null : Math.max(...all.map((stats) => stats[name] ?? 0));
  const Calls = sum((stats) => stats.Calls);
  return {
    Rate: sum((stats) => stats.Rate),
    Calls,
    SuccessRate: sum((stats) => stats.SuccessRate * stats.Calls) / Math.max(Calls, 1),
    ApplicationErrors: sum((stats) => stats.ApplicationErrors),
    Denied: sum((stats) => stats.Denied),
    Limited: sum((stats) => stats.Limited ?? 0),
    Failed: sum((stats) => stats.Failed),
    P50: highest('P50'),
    P95: highest('P95'),
    P99: highest('P99'),
    isSum: true,
  };
}

/** Only none is 0%, and only all is 100%. */
export function percentText(share: number): string {
  const percent = share > 1 - 1e-9 ? 100 : share <= 0 ? 0 : Math.min(Math.max(Math.round(share * 1000) / 10, 0.1), 99.9);
  return `${percent}%`;
}

/** Such as "900 application errors, 3 denied"; empty if all calls have succeeded. */
export function failuresText({ ApplicationErrors, Failed, Denied, Limited = 0 }: Stats): string {
  return [
    ApplicationErrors > 0 && count(ApplicationErrors, 'application error'),
    Failed > 0 && count(Failed, 'mesh error'),
    Denied > Limited && `${numberText(Denied - Limited)} denied`,
    Limited > 0 && `${numberText(Limited)} rate-limited`,
  ].filter(Boolean).join(', ');
}

/** The period that the counts cover. It is up to ten seconds shorter than a minute, and shorter still in a new proxy. */
export function periodText({ Calls, Rate }: Stats): string {
  return count(Math.round(Calls / Rate), 'second');
}

export function rateText({ Rate, P50 }: Stats): string {
  return `${figureText(Rate)} ${P50 === null ? 'conn' : 'req'}/s`;
}

/** Empty for TCP. */
export function latencyText(stats: Stats, percentile: 'P50' | 'P95' | 'P99'): string {
  const ms = stats[percentile];
  return ms === null ? '' : `${stats.isSum ? '≤ ' : ''}${ms >= 1000 ? `${figureText(ms / 1000)} s` : `${figureText(ms)} ms`}`;
}

/** Two digits for small numbers: more would only flicker. */
function figureText(value: number): string {
  return value >= 10 ? numberText(Math.round(value)) : String(Number(value.toPrecision(2)));
}
