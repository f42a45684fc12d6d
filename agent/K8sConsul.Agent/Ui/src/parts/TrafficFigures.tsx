// Success rate, rate and latency, in the forms that the views share.
import type { ComponentChildren } from 'preact';
import { numberText } from '../model';
import { latencyText, percentText, rateText, statusOfErrors, statusOfSuccess, type Stats } from '../traffic';
import { StatusIcon, StatusMark } from './Status';
import { Table } from './Table';

/** A low rate has a shape too, so that it does not depend on its colour. */
export function SuccessRate({ stats, word }: { stats: Stats; word?: string }) {
  const status = statusOfSuccess(stats);
  return (
    <b class={`success ${status}`}>
      {status !== 'passing' && <><StatusIcon status={status} /> </>}{percentText(stats.SuccessRate)}{word && ` ${word}`}
    </b>
  );
}

/** For a card, a row of a list, or an arrow. Its container decides whether the two parts are on one line. */
export function TrafficLine({ stats, isOfCallers }: { stats: Stats; isOfCallers?: boolean }) {
  const latency = latencyText(stats, 'P95');
  const isDenied = statusOfErrors(stats) === 'passing' && statusOfSuccess(stats) !== 'passing';
  return (
    <span class="traffic">
      {isDenied ? <StatusMark status="warning" word={refusalsText(stats)} />
        : <SuccessRate stats={stats} word={isOfCallers ? 'success for callers' : 'success'} />}{' '}
      <span class="load">{rateText(stats)}{latency && ` · p95 ${latency}`}</span>
    </span>
  );
}

function refusalsText({ Calls, Denied, Limited = 0 }: Stats): string {
  const word = Limited === 0 ? 'denied' : Limited === Denied ? 'rate-limited' : 'refused';
  return `${percentText(Denied / Calls)} ${word}`;
}

export interface TrafficRow {
  /** One for each of the table's first columns. */
  cells: ComponentChildren[];
  stats: Stats;
}

/** The rows with the lowest success rate come first. */
export function TrafficTable({ label, columns, rows }: { label: string; columns: string[]; rows: TrafficRow[] }) {
  const counted = (calls: number) => <td>{calls > 0 ? numberText(calls) : <span class="muted">0</span>}</td>;
  const hasLimited = rows.some(({ stats }) => stats.Limited);
  const refusals = hasLimited ? ['Denied', 'Rate-limited'] : ['Denied'];
  return (
    <Table label={label} columns={[...columns, 'Success', 'Rate', 'p50', 'p95', 'p99', 'Application errors', 'Mesh errors', ...refusals]}>
      {[...rows].sort((a, b) => a.stats.SuccessRate - b.stats.SuccessRate).map(({ cells, stats }) => (
        <tr class="unbroken">
          {cells.map((cell) => <td>{cell}</td>)}
          <td><SuccessRate stats={stats} /></td>
          <td>{rateText(stats)}</td>
          <td>{latencyText(stats, 'P50')}</td>
          <td>{latencyText(stats, 'P95')}</td>
          <td>{latencyText(stats, 'P99')}</td>
          {counted(stats.ApplicationErrors)}
          {counted(stats.Failed)}
          {counted(stats.Denied - (stats.Limited ?? 0))}
          {hasLimited && counted(stats.Limited ?? 0)}
        </tr>
      ))}
    </Table>
  );
}
