namespace K8sConsul.Proxy.Gateways;

internal static class Sequences
{
    /// <summary>The first item of each sequence, then the second of each, and so on. A limit on the result cuts only the longest.</summary>
    public static IEnumerable<T> Interleave<T>(this IEnumerable<IEnumerable<T>> sequences) =>
        sequences.SelectMany(static sequence => sequence.Index()).OrderBy(static pair => pair.Index).Select(static pair => pair.Item);
}
