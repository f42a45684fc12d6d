using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>What a switch has found before its hold, so that the hold repeats only the work for what has changed.</summary>
/// <param name="original">The source's snapshot.</param>
/// <param name="copy">Its conversion, which has been checked.</param>
internal sealed class Rehearsal(StateArchive original, StateArchive copy)
{
    private readonly HashSet<ReadOnlyMemory<byte>> _checked = new(copy.Records.Select(static record => record.Body), new ByContent());

    public StateArchive Original => original;

    /// <summary>Later snapshots share its keys.</summary>
    public Inventory Known { get; } = original.ToInventory();

    /// <summary>The records of a later conversion that the rehearsal has not checked.</summary>
    public StateArchive NewIn(StateArchive later) =>
        later with { Records = [.. later.Records.Where(record => !_checked.Contains(record.Body))] };

    private sealed class ByContent : IEqualityComparer<ReadOnlyMemory<byte>>
    {
        public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

        public int GetHashCode(ReadOnlyMemory<byte> obj)
        {
            var hash = new HashCode();
            hash.AddBytes(obj.Span);
            return hash.ToHashCode();
        }
    }
}
