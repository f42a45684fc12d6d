import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { read } from '../api';
import { firstServicesPath, servicesPath } from '../first.js';
import { useFeed } from '../live';
import { numberText, count } from '../model';
import { compareNames } from '../order';
import { Tags } from '../parts/Facts';
import { emptyText, Loaded, Notice } from '../parts/Notices';
import { Rows } from '../parts/Rows';
import { Search, StatusFilter, countStatuses } from '../parts/Search';
import { StatusIcon } from '../parts/Status';
import { TrafficLine } from '../parts/TrafficFigures';
import { to, usePlace, useQueryValue } from '../router';
import { serviceFeed, type ListedService, type ServiceList, type ServiceResponse } from '../serviceList';
import { useInstanceSearch } from '../serviceSearch';
import { withoutSidecars } from '../sidecars';
import { healthWithCalls, statsOf, useTraffic, type ServiceTraffic } from '../traffic';

/** With more tags than this, the filter is a text field that suggests this many. */
const tagsMax = 200;

const serviceWords = { critical: 'Down', warning: 'Degraded', passing: 'Healthy' };

export function Services({ datacenter }: { datacenter: string }) {
  const first = useFirst(datacenter);
  const whole = useFeed(first?.isDrawn ? servicesPath(datacenter) : null, serviceFeed);
  const isFiltered = usePlace().query.size > 0;
  const live = first?.list.services.length && !isFiltered && !whole.data && !whole.error ? { ...whole, data: first.list } : whole;
  const empty = emptyText(live, 'services', 'No service is registered.');
  return (
    <>
      <h1>Services</h1>
      <Loaded live={live} missing="The servers' release cannot list services for this page." needs="service:read and node:read">
        {(list) => <List datacenter={datacenter} all={list.services} isWhole={list !== first?.list} empty={empty} />}
      </Loaded>
    </>
  );
}

interface First {
  datacenter: string;
  list: ServiceList;
  /** The browser has time for more. */
  isDrawn: boolean;
}

/** Undefined until there is an answer, and without services if it is a refusal: the call for the whole list tells why. */
function useFirst(datacenter: string): First | undefined {
  const [first, setFirst] = useState<First>();
  useLayoutEffect(() => {
    const end = new AbortController();
    const report = (response: ServiceResponse = []) => {
      if (!end.signal.aborted) {
        const list = serviceFeed.merge(undefined, response);
        setFirst({ datacenter, list, isDrawn: false });
        requestAnimationFrame(() => setTimeout(() => end.signal.aborted || setFirst({ datacenter, list, isDrawn: true })));
      }
    };
    read<ServiceResponse>(firstServicesPath(datacenter), { signal: end.signal }).then(report, () => report());
    return () => end.abort();
  }, [datacenter]);
  return first?.datacenter === datacenter ? first : undefined;
}

function List({ datacenter, all, isWhole, empty }: { datacenter: string; all: ListedService[]; isWhole: boolean; empty: string }) {
  const traffic = useTraffic(datacenter).data;
  const calls = useMemo(() => new Map(traffic?.Services.map((service) => [service.Name, service])), [traffic]);
  const services = useMemo(
    () => withoutSidecars(all)
      .map((service) => ({ ...service, health: healthWithCalls(service.health, calls.get(service.Name)) }))
      .sort((a, b) => a.health.rank - b.health.rank || compareNames(a.Name, b.Name)),
    [all, calls],
  );
  const [text, setText] = useQueryValue('filter');
  const [status, setStatus] = useQueryValue('status');
  const [tag, setTag] = useQueryValue('tag');
  const search = useInstanceSearch(datacenter, text);
  const isSearching = text !== '' && !search.data && !search.isMissing && !search.error;
  const counts = useMemo(() => countStatuses(services.map((service) => service.health.status)), [services]);
  const tags = useMemo(() => [...new Set(services.flatMap((service) => service.Tags ?? []))].sort(compareNames), [services]);
  const shown = useMemo(() => {
    const wanted = text.toLowerCase();
    return services.filter(
      (service) =>
        (!status || service.health.status === status) &&
        (!tag || service.Tags?.includes(tag)) &&
        (!wanted || hasInNameOrTags(service, wanted) || search.data?.has(service.Name)),
    );
  }, [services, text, search.data, status, tag]);
  if (services.length === 0) {
    return <p class="empty">{empty}</p>;
  }

  // Without counts of instances, a critical check does not show that a service is down.
  const words = services[0]!.Instances ? serviceWords : {};
  const total = count(services.length, 'service');
  return (
    <>
      <div class="filters">
        <Search label="Search names, tags, addresses and metadata" value={text} onChange={setText} />
        <StatusFilter chosen={status} counts={isWhole ? counts : undefined} words={words} onChange={setStatus} />
        {(tags.length > 0 || tag) && <TagFilter tags={tags} chosen={tag} onChange={setTag} />}
      </div>
      {(search.error || search.isMissing) && (
        <Notice kind="warning">Only names and tags were searched. {search.error?.message ?? "The servers' release cannot search more."}</Notice>
      )}
      <p class="count">{!isWhole ? 'Loading …' : shown.length === services.length ? total : `${numberText(shown.length)} of ${total}`}</p>
      {shown.length === 0 ? <p class="empty">{isSearching ? 'Searching …' : <NoMatch datacenter={datacenter} text={text} />}</p> : (
        <Rows items={shown} label="Services" keyOf={(service) => service.Name}>
          {(service) => (
            <ServiceRow
              datacenter={datacenter}
              service={service}
              calls={calls.get(service.Name)}
              match={hasInNameOrTags(service, text.toLowerCase()) ? undefined : search.data?.get(service.Name)}
            />
          )}
        </Rows>
      )}
    </>
  );
}

function NoMatch({ datacenter, text }: { datacenter: string; text: string }) {
  return <>No service matches. {text && <a href={to([datacenter, 'timeline'], { filter: text })}>Look for a removed one</a>}</>;
}

function hasInNameOrTags({ Name, Tags }: ListedService, wanted: string): boolean {
  return [Name, ...Tags ?? []].some((own) => own.toLowerCase().includes(wanted));
}

function TagFilter({ tags, chosen, onChange }: { tags: string[]; chosen: string; onChange: (tag: string) => void }) {
  return tags.length <= tagsMax ? (
    <select aria-label="Tag" value={chosen} onChange={(event) => onChange(event.currentTarget.value)}>
      <option value="">All tags</option>
      {(tags.includes(chosen) || !chosen ? tags : [chosen, ...tags]).map((name) => <option key={name}>{name}</option>)}
    </select>
  ) : (
    <>
      <input aria-label="Tag" placeholder="All tags" list="tags" value={chosen} onInput={(event) => onChange(event.currentTarget.value)} />
      <datalist id="tags">
        {tags.filter((name) => name.includes(chosen)).slice(0, tagsMax).map((name) => <option key={name} value={name} />)}
      </datalist>
    </>
  );
}

interface RowProps {
  datacenter: string;
  service: ListedService;
  calls: ServiceTraffic | undefined;
  /** The address, ID or metadata by which the search has found it. */
  match: string | undefined;
}

function ServiceRow({ datacenter, service, calls, match }: RowProps) {
  const stats = statsOf(calls);
  const { health, Instances } = service;
  const isWell = Instances ? Instances.Critical + Instances.Warning + Instances.Maintenance === 0 : health.status === 'passing' || health.status === 'none';
  return (
    <>
      <StatusIcon status={health.status} label={health.word} />
      <a class="name" href={to([datacenter, 'services', service.Name])}>{service.Name}</a>
      <span class="more">
        {match && <mark>{match}</mark>}
        {service.Kind && <span class="tag">{service.Kind}</span>}
        {(service.ConnectedWithProxy || service.ConnectNative) && <span class="tag l7">in mesh</span>}
        {service.ExternalSources?.map((source) => <span key={source} class="muted">{source}</span>)}
        <Tags tags={service.Tags} most={4} />
      </span>
      <span class="figures">
        {!!Instances?.Maintenance && <span class="maintenance">{numberText(Instances.Maintenance)} in maintenance</span>}
        {!!Instances?.Warning && <span class="warning">{numberText(Instances.Warning)} with a warning</span>}
        {stats && <TrafficLine stats={stats} isOfCallers={stats === calls?.SeenByCallers} />}
        {isWell ? <span>{health.text}</span> : <b class={health.status}>{health.text}</b>}
      </span>
    </>
  );
}
