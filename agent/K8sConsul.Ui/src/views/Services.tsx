import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { read } from '../api';
import { firstServicesPath, servicesPath } from '../first.js';
import { useLive } from '../live';
import { numberText, compareText, count, statusOfSummary, urgency, type ServiceSummary } from '../model';
import { Tags } from '../parts/Facts';
import { Loaded } from '../parts/Notices';
import { Rows } from '../parts/Rows';
import { Search, StatusFilter, countStatuses } from '../parts/Search';
import { StatusIcon } from '../parts/Status';
import { to, usePlace, useQueryValue } from '../router';
import { withoutSidecars } from '../sidecars';

/** A menu of more is no help; the search finds tags too. */
const tagsMax = 200;

export function Services({ datacenter }: { datacenter: string }) {
  const first = useFirst(datacenter);
  const whole = useLive<ServiceSummary[]>(first?.isDrawn ? servicesPath(datacenter) : null);
  const isFiltered = usePlace().query.size > 0;
  const live = first?.services.length && !isFiltered && !whole.data && !whole.error ? { ...whole, data: first.services } : whole;
  return (
    <>
      <h1>Services</h1>
      <Loaded live={live} missing="The servers are of a release that cannot list services here yet.">
        {(services) => <ServiceList datacenter={datacenter} all={services} isWhole={services !== first?.services} />}
      </Loaded>
    </>
  );
}

interface First {
  datacenter: string;
  services: ServiceSummary[];
  /** The browser has time for more. */
  isDrawn: boolean;
}

/** Undefined until there is an answer, and without services if it is a refusal: the call for the whole list tells why. */
function useFirst(datacenter: string): First | undefined {
  const [first, setFirst] = useState<First>();
  useLayoutEffect(() => {
    const end = new AbortController();
    const report = (services: ServiceSummary[] = []) => {
      if (!end.signal.aborted) {
        setFirst({ datacenter, services, isDrawn: false });
        requestAnimationFrame(() => setTimeout(() => end.signal.aborted || setFirst({ datacenter, services, isDrawn: true })));
      }
    };
    read<ServiceSummary[]>(firstServicesPath(datacenter), { signal: end.signal }).then(report, () => report());
    return () => end.abort();
  }, [datacenter]);
  return first?.datacenter === datacenter ? first : undefined;
}

function ServiceList({ datacenter, all, isWhole }: { datacenter: string; all: ServiceSummary[]; isWhole: boolean }) {
  const services = useMemo(() => withoutSidecars(all), [all]);
  const [text, setText] = useQueryValue('filter');
  const [status, setStatus] = useQueryValue('status');
  const [tag, setTag] = useQueryValue('tag');
  const sorted = useMemo(() => [...services].sort((a, b) => urgency[statusOfSummary(a)] - urgency[statusOfSummary(b)] || compareText(a.Name, b.Name)), [services]);
  const counts = useMemo(() => countStatuses(services.map(statusOfSummary)), [services]);
  const tags = useMemo(() => [...new Set(services.flatMap((service) => service.Tags ?? []))].sort(), [services]);
  const shown = useMemo(() => {
    const wanted = text.toLowerCase();
    return sorted.filter(
      (service) =>
        (!status || statusOfSummary(service) === status) &&
        (!tag || service.Tags?.includes(tag)) &&
        (!wanted || service.Name.toLowerCase().includes(wanted) || service.Tags?.some((own) => own.toLowerCase().includes(wanted))),
    );
  }, [sorted, text, status, tag]);
  return (
    <>
      <div class="filters">
        <Search label="Search names and tags" value={text} onChange={setText} />
        <StatusFilter chosen={status} counts={isWhole ? counts : undefined} onChange={setStatus} />
        {(tags.length > 0 && tags.length <= tagsMax || tag) && (
          <select aria-label="Tag" value={tag} onChange={(event) => setTag(event.currentTarget.value)}>
            <option value="">All tags</option>
            {(tags.includes(tag) || !tag ? tags : [tag, ...tags]).map((name) => <option key={name}>{name}</option>)}
          </select>
        )}
      </div>
      <p class="count">{!isWhole ? 'Loading …' : shown.length === services.length ? count(services.length, 'service') : `${numberText(shown.length)} of ${count(services.length, 'service')}`}</p>
      {shown.length === 0 ? (
        <p class="empty">{services.length === 0 ? 'No service is registered.' : 'No service matches.'}</p>
      ) : (
        <Rows items={shown} label="Services" keyOf={(service) => service.Name}>
          {(service) => <ServiceRow datacenter={datacenter} service={service} />}
        </Rows>
      )}
    </>
  );
}

function ServiceRow({ datacenter, service }: { datacenter: string; service: ServiceSummary }) {
  const failing = service.ChecksCritical + service.ChecksWarning;
  return (
    <>
      <StatusIcon status={statusOfSummary(service)} />
      <a class="name" href={to([datacenter, 'services', service.Name])}>{service.Name}</a>
      <span class="more">
        {service.Kind && <span class="tag">{service.Kind}</span>}
        {(service.ConnectedWithProxy || service.ConnectNative) && <span class="tag l7">in mesh</span>}
        {service.ExternalSources?.map((source) => <span key={source} class="muted">{source}</span>)}
        <Tags tags={service.Tags} most={4} />
      </span>
      <span class="figures">
        {failing > 0 && <b class={statusOfSummary(service)}>{numberText(failing)} of {count(failing + service.ChecksPassing, 'check')} failing</b>}
        <span>{count(service.InstanceCount, 'instance')}</span>
      </span>
    </>
  );
}
