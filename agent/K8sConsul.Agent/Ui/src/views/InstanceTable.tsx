import { useState } from 'preact/hooks';
import type { FailureTimes } from '../failureTimes';
import type { InstanceGroup } from '../instanceGroups';
import { addressOf, count, numberText, type Check } from '../model';
import { Duration } from '../parts/Checks';
import { Tags } from '../parts/Facts';
import { StatusMark } from '../parts/Status';
import { to } from '../router';
import type { MeshInstance } from '../sidecars';

/** A large group begins with few rows, so that the groups below it are in view. */
const firstRowsMax = 5;

/** No group is below the last one. */
const firstRowsOfLastMax = 100;

const firstGroupsMax = 20;

/** How many more rows or groups one press of a button draws. Drawing thousands at once would block the page. */
const stepMax = 200;

/** The row shows two lines of an output, and the instance's own page has all of it. */
const outputCharsMax = 300;

interface Props {
  datacenter: string;
  groups: InstanceGroup[];
  times: FailureTimes;
}

/** One row for each instance, below the check that fails on it. */
export function InstanceTable({ datacenter, groups, times }: Props) {
  const [groupsMax, setGroupsMax] = useState(firstGroupsMax);
  const hasOutput = groups.some((group) => group.rows[0]?.check);
  const columns = ['Instance', 'Node', 'Address', 'Tags', ...(hasOutput ? ['Output of the check'] : [])];
  return (
    <>
      <table class="instances" aria-label="Instances">
        <thead><tr>{columns.map((column) => <th key={column} scope="col">{column}</th>)}</tr></thead>
        {groups.slice(0, groupsMax).map((group) => (
          <Group key={group.key} {...{ datacenter, group, times, hasOutput }} width={columns.length} isLast={group === groups.at(-1)} />
        ))}
      </table>
      {groups.length > groupsMax && (
        <p><More hidden={groups.length - groupsMax} noun="group" onClick={() => setGroupsMax(groupsMax + stepMax)} /></p>
      )}
    </>
  );
}

interface RowContext {
  datacenter: string;
  times: FailureTimes;
  hasOutput: boolean;
}

function Group({ group, width, isLast, ...context }: RowContext & { group: InstanceGroup; width: number; isLast: boolean }) {
  const [steps, setSteps] = useState(0);
  const { status, word, checkName, rows } = group;
  const rowsMax = (isLast ? firstRowsOfLastMax : firstRowsMax) + steps * stepMax;
  return (
    <tbody>
      <tr class={`group ${status}`}>
        <th scope="rowgroup" colSpan={width}>
          <StatusMark status={status} word={word} /> {checkName && <b>{checkName}</b>} <span>{count(rows.length, 'instance')}</span>
        </th>
      </tr>
      {rows.slice(0, rowsMax).map((row) => <Row key={`${row.instance.Node.Node}/${row.instance.Service.ID}`} {...context} {...row} />)}
      {rows.length > rowsMax && (
        <tr><td colSpan={width}><More hidden={rows.length - rowsMax} noun="instance" onClick={() => setSteps(steps + 1)} /></td></tr>
      )}
    </tbody>
  );
}

function Row({ datacenter, times, hasOutput, instance, check }: RowContext & { instance: MeshInstance; check: Check | undefined }) {
  const { Node: node, Service: service } = instance;
  return (
    <tr class="instance">
      <th scope="row"><a href={to([datacenter, 'services', service.Service, 'instances', node.Node, service.ID])}>{service.ID}</a></th>
      <td><a href={to([datacenter, 'nodes', node.Node])}>{node.Node}</a></td>
      <td><code>{addressOf(instance)}</code></td>
      <td><Tags tags={service.Tags} most={2} /></td>
      {hasOutput && <td class="output">{check && <Output check={check} all={instance.Checks} times={times} />}</td>}
    </tr>
  );
}

/** The reason for maintenance is in the notes of its check. */
function Output({ check, all, times }: { check: Check; all: Check[]; times: FailureTimes }) {
  const others = all.filter((one) => one !== check && one.Status !== 'passing').length;
  return (
    <div>
      <samp>{(check.Output || check.Notes).slice(0, outputCharsMax)}</samp>
      <span>
        <Duration of={check} times={times} />
        {others > 0 && <span class="since"> +{count(others, 'failing check')}</span>}
      </span>
    </div>
  );
}

function More({ hidden, noun, onClick }: { hidden: number; noun: string; onClick: () => void }) {
  const text = hidden > stepMax ? `Show ${stepMax} of ${numberText(hidden)} more ${noun}s` : `Show ${count(hidden, `more ${noun}`)}`;
  return <button type="button" class="more" onClick={onClick}>{text}</button>;
}
