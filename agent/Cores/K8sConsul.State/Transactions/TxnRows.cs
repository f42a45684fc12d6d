using System.Collections;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.State.Commands;

/// <summary>
/// The result rows of a transaction. For a tree it keeps only a reference to the immutable range of keys, so its size follows the number
/// of operations. The rows are produced when the response is sent.
/// </summary>
internal sealed class TxnRows : IEnumerable<TxnResult>
{
    private readonly List<(TxnResult? Row, RadixRange<KvRecord> Tree)> _parts = [];

    public void Add(TxnResult row) => _parts.Add((row, default));

    public void Add(RadixRange<KvRecord> tree) => _parts.Add((null, tree));

    public IEnumerator<TxnResult> GetEnumerator()
    {
        foreach ((TxnResult? row, RadixRange<KvRecord> tree) in _parts)
        {
            if (row is not null)
            {
                yield return row.Value;
            }

            foreach (KvRecord entry in tree)
            {
                yield return new TxnResult(Kv: entry);
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
