import type { Severity } from '../diagnosis';
import type { Status } from '../model';
import { StatusMark } from './Status';

const marks: Record<Severity, { status: Status; word: string }> = {
  well: { status: 'passing', word: 'Well' },
  notice: { status: 'none', word: 'Notice' },
  unknown: { status: 'none', word: 'Unknown' },
  degraded: { status: 'warning', word: 'Degraded' },
  down: { status: 'critical', word: 'Down' },
};

export function SeverityMark({ severity, word }: { severity: Severity; word?: string }) {
  return <StatusMark status={marks[severity].status} word={word ?? marks[severity].word} />;
}
