using K8sConsul.State.Records;

namespace K8sConsul.State.Limits;

/// <summary>Estimates what a replaced or removed record takes, for as long as a reader uses an older version of the state.</summary>
/// <remarks>It only ranks readers. The heap is measured, so an estimate that is too low merely ends a reader later.</remarks>
internal static class SupersededSize
{
    /// <summary>The record's object and its entries in the indexes.</summary>
    private const int RecordBytes = 256;

    /// <summary>The header of a string, and the reference to it.</summary>
    private const int TextBytes = 32;

    public static long Of(object record) => record switch
    {
        KvRecord entry => RecordBytes + (2L * entry.Key.Length) + entry.Value.Length,
        KvVersionRecord version => RecordBytes + version.Value.Length,
        CheckRecord check => RecordBytes + (2L * (check.Output.Length + check.Notes.Length)),
        ServiceRecord service => RecordBytes + OfTexts(service.Tags) + OfMap(service.Meta),
        _ => RecordBytes,
    };

    private static long OfTexts(IReadOnlyList<string> texts)
    {
        long bytes = 0;
        for (int i = 0; i < texts.Count; i++)
        {
            bytes += TextBytes + (2L * texts[i].Length);
        }

        return bytes;
    }

    private static long OfMap(StringMap? map)
    {
        long bytes = 0;
        for (int i = 0; i < map?.Count; i++)
        {
            bytes += 2L * (TextBytes + map[i].Key.Length + map[i].Value.Length);
        }

        return bytes;
    }
}
