using System.Diagnostics;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Writes;

/// <summary>Counts what a command adds to the data, and refuses the command unless that fits.</summary>
internal sealed class GrowthGate(StateStore store, DataGauge data)
{
    /// <summary>A record's object and its entries in the indexes.</summary>
    private const int RecordBytes = 512;

    /// <summary>A version of a key with its author, or a deadline. Each is in two lookups.</summary>
    private const int KeyHistoryBytes = 1024;

    /// <summary>A text takes twice its encoded size, and a name is in the keys of indexes too.</summary>
    private const int BytesPerTextByte = 3;

    /// <summary>A tombstone's record and its place in the tree.</summary>
    private const int TombstoneBytes = 150;

    /// <summary>A refusal names the tombstones if they take at least this fraction of the data.</summary>
    private const int NamedFraction = 20;

    /// <exception cref="ApiRefusedException">503 or 429: the data has filled its share of the memory.</exception>
    public ValueTask AdmitAsync(StateCommand command, in RehearsedWrite write, WriteOrigin origin)
    {
        long bytes = RecordBytes + (command is KvCommand kv ? BytesOf(kv) : (long)write.Entry!.Length * BytesPerTextByte);
        bytes = Math.Max(bytes, Math.Max(write.KeptBytes, write.EnlargementBytes));
        if (data.TryGrow(bytes))
        {
            return ValueTask.CompletedTask;
        }

        StateSnapshot state = store.Current;
        switch (GrowthRule.KindOf(command, origin, write.Entry?.Length ?? 0, write.EnlargementBytes, state))
        {
            case GrowthKind.NewData:
                return data.GrowAsync(bytes, RemedyFor(state));
            case GrowthKind.Replacement:
                return data.ReplaceAsync(bytes);
            case GrowthKind.Essential:
                return data.GrowEssentialAsync(bytes);
            case GrowthKind.Enlargement:
                return data.EnlargeAsync(bytes);
            case GrowthKind.NeverRefused:
                data.Grow(bytes);
                return ValueTask.CompletedTask;
            default:
                throw new UnreachableException();
        }
    }

    private static long BytesOf(KvCommand command)
    {
        long keyBytes = (long)command.Entry.Key.Length * BytesPerTextByte;
        int records = (command.Stamp is null ? 0 : 1) + (command.Expiry is null ? 0 : 1);
        long messageBytes = (long)(command.Stamp?.Message.Length ?? 0) * BytesPerTextByte;
        return command.Entry.Value.Length + keyBytes + messageBytes + (records * (KeyHistoryBytes + keyBytes));
    }

    /// <summary>A deleted key leaves a tombstone, and perhaps its history. So the refusal must say what else frees memory.</summary>
    private string RemedyFor(StateSnapshot state)
    {
        string remedy = DataGauge.UsualRemedy;
        if (state.KvHistoryBytes() is > 0 and var bytes)
        {
            remedy += $", purge the history of keys (it keeps {MemoryText.Mebibytes(bytes)} of replaced and deleted values)";
        }

        if (BytesOfTombstones(state) >= data.Bytes / NamedFraction)
        {
            remedy += FormattableString.Invariant(
                $", wait up to 16 minutes until the tombstones of {state.KvTombstoneCount} deleted keys expire");
        }

        return remedy;
    }

    /// <summary>Estimated from the first ones, because every refusal asks.</summary>
    private static long BytesOfTombstones(StateSnapshot state)
    {
        const int SampleSize = 32;
        double keyLength = state.KvTombstones(string.Empty).Take(SampleSize).Average(static one => (int?)one.Key.Length) ?? 0;
        return (long)(state.KvTombstoneCount * (TombstoneBytes + (BytesPerTextByte * keyLength)));
    }
}
