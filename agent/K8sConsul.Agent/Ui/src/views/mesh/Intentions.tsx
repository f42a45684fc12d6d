import { useMemo } from 'preact/hooks';
import { apiPath, readForDisplay } from '../../api';
import { useLive } from '../../live';
import { count, numberText } from '../../model';
import { compareNames } from '../../order';
import { Loaded } from '../../parts/Notices';
import { Rows } from '../../parts/Rows';
import { Search } from '../../parts/Search';
import { usePolled } from '../../polled';
import { to, useQueryValue } from '../../router';
import { addressOf, isManaged, titleOf, verdictOf, type Intention } from './intention';
import { IntentionCreator, IntentionEditor } from './IntentionForm';
import { VerdictFilter, VerdictMark } from './Verdict';

export function Intentions({ datacenter, parts }: { datacenter: string; parts: string[] }) {
  const [SourceName, DestinationName, SourcePeer = ''] = parts;
  return !SourceName ? <><h1>Intentions</h1><IntentionList datacenter={datacenter} /></> : (
    <>
      <p class="path"><a href={to([datacenter, 'intentions'])}>Intentions</a></p>
      {DestinationName
        ? <IntentionEditor key={parts.join('/')} datacenter={datacenter} names={{ SourceName, DestinationName, SourcePeer }} />
        : <IntentionCreator datacenter={datacenter} />}
    </>
  );
}

/** With a service, only the intentions that can apply to it. */
export function IntentionList({ datacenter, service = '' }: { datacenter: string; service?: string }) {
  const live = useLive<Intention[]>(apiPath(datacenter, ['connect', 'intentions']));
  const [text, setText] = useQueryValue('filter');
  const [verdict, setVerdict] = useQueryValue('access');
  const matches = (name: string) => name === service || name === '*';
  const sorted = useMemo(() => [...live.data ?? []].sort(byPrecedence), [live.data]);
  const all = sorted.filter((one) => !service || matches(one.DestinationName) || (!one.SourcePeer && matches(one.SourceName)));
  const wanted = text.toLowerCase();
  const shown = all.filter((one) =>
    (!verdict || verdictOf(one) === verdict) && `${titleOf(one)}\n${one.Description ?? ''}`.toLowerCase().includes(wanted));
  return (
    <Loaded live={live} missing="The servers' release has no intentions." needs="intentions:read">
      {() => (
        <>
          <div class="filters">
            <Search label="Search intentions" value={text} onChange={setText} />
            <VerdictFilter chosen={verdict} all={all.map(verdictOf)} onChange={setVerdict} />
            <a class="button primary" href={to([datacenter, 'intentions', 'create'], { destination: service })}>Create</a>
          </div>
          <p class="count">
            {shown.length < all.length && `${numberText(shown.length)} of `}{count(all.length, 'intention')}
            {all.length > 0 ? '. The first one that matches a connection decides.' : '.'} <DefaultPolicy datacenter={datacenter} service={service} />
          </p>
          <Rows items={shown} label="Intentions" keyOf={titleOf}>
            {(one) => (
              <>
                <VerdictMark verdict={verdictOf(one)} />
                <a class="name" href={addressOf(datacenter, one)}>{titleOf(one)}</a>
                <span class="more">
                  {isManaged(one) && <span class="tag">Managed in Kubernetes</span>}
                  {!!one.Permissions?.length && <span class="tag">{count(one.Permissions.length, 'permission')}</span>}
                  {one.Description}
                </span>
              </>
            )}
          </Rows>
        </>
      )}
    </Loaded>
  );
}

/** Two intentions of the same precedence never match the same connection, so their order is free. */
function byPrecedence(a: Intention, b: Intention): number {
  return (b.Precedence ?? 0) - (a.Precedence ?? 0) || compareNames(titleOf(a), titleOf(b));
}

/** The servers state their default with the check of any connection whose destination the token may read. */
function DefaultPolicy({ datacenter, service }: { datacenter: string; service: string }) {
  const path = apiPath(datacenter, ['connect', 'intentions', 'check'], { source: 'consul', destination: service || 'consul', explain: '' });
  const allows = usePolled(path, async (signal) => (await readForDisplay<{ DefaultAllow?: boolean }>(path, signal)).data?.DefaultAllow).data;
  return allows === undefined
    ? <>The default policy decides where no intention matches.</>
    : <>Where no intention matches, connections are <b class={allows ? 'allow' : 'deny'}>{allows ? 'allowed' : 'denied'} by default</b>.</>;
}
