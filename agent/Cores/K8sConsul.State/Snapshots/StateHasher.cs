using System.Buffers;
using System.Security.Cryptography;

namespace K8sConsul.State.Snapshots;

/// <summary>Computes a SHA-256 hash of each table of a state, in steps, so that the caller can pause or give up between them.</summary>
/// <remarks>
/// It hashes the records as a snapshot stores them. So the result does not depend on the order of the writes, or on whether the state was
/// loaded from a snapshot. It does depend on the release, because a later one may encode the same record differently.
/// </remarks>
public sealed class StateHasher : IDisposable
{
    private const int StepBytes = 64 * 1024;

    private readonly SortedDictionary<string, string> _hashes = new(StringComparer.Ordinal);
    private readonly IEnumerator<string> _steps;

    public StateHasher(StateSnapshot state) => _steps = Steps(state.Tables).GetEnumerator();

    /// <summary>Hexadecimal hashes by the name of the table. Complete once <see cref="Step"/> has returned false.</summary>
    public IReadOnlyDictionary<string, string> Hashes => _hashes;

    /// <summary>Hashes the next 64 KiB of records, or one larger record.</summary>
    /// <returns>False when all tables are hashed.</returns>
    public bool Step() => _steps.MoveNext();

    public void Dispose() => _steps.Dispose();

    /// <returns>After each step, the name of the table that is being hashed.</returns>
    private IEnumerable<string> Steps(Tables tables)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (IGrouping<string, SnapshotForm> table in Schema.SnapshotForms.GroupBy(static form => form.Name, StringComparer.Ordinal))
        {
            foreach (int written in table.SelectMany(form => form.Write(buffer, tables)))
            {
                if (written >= StepBytes)
                {
                    hash.AppendData(buffer.WrittenSpan);
                    buffer.ResetWrittenCount();
                    yield return table.Key;
                }
            }

            hash.AppendData(buffer.WrittenSpan);
            buffer.ResetWrittenCount();
            _hashes[table.Key] = Convert.ToHexStringLower(hash.GetHashAndReset());
        }
    }
}
