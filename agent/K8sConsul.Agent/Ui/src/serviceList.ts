// The list of services, kept up to date from the changes that the server sends.
import { healthOfService, healthOfSummary, type Health, type InstanceCounts } from './health';
import type { Feed } from './live';
import type { ServiceSummary } from './model';

interface Row {
  Name: string;
  Kind?: string;
  Tags?: string[] | null;
  ExternalSources?: string[] | null;
  ProxyFor?: string[];
  ConnectedWithProxy?: boolean;
  ConnectNative?: boolean;
  HasChecks?: boolean;
  Instances?: InstanceCounts;
}

export interface ListedService extends Row {
  health: Health;
}

export interface ServiceList {
  cursor: string;
  services: ListedService[];
}

interface Changes {
  Cursor: string;
  Full: boolean;
  Services: (Row & { Instances: InstanceCounts })[];
  Removed: string[];
}

/** Servers of release 2.0 ignore `since`, and send all services in Consul's format each time. */
export type ServiceResponse = Changes | ServiceSummary[];

export const serviceFeed: Feed<ServiceList, ServiceResponse> = {
  query: (list) => `&since=${list?.cursor ?? ''}`,
  isPartial: (response) => !Array.isArray(response) && !response.Full,
  merge(list, response) {
    if (Array.isArray(response)) {
      return { cursor: '', services: response.map((summary) => ({ ...summary, health: healthOfSummary(summary) })) };
    }

    const changed = response.Services.map((row) => ({ ...row, health: healthOfService(row.Instances, row.HasChecks ?? false) }));
    const outdated = new Set([...response.Removed, ...changed.map((service) => service.Name)]);
    const kept = response.Full || !list ? [] : list.services.filter((service) => !outdated.has(service.Name));
    return { cursor: response.Cursor, services: [...kept, ...changed] };
  },
};
