using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Contracts.Watches;

/// <summary>How a result differs from the last one.</summary>
internal enum ResultChange
{
    None,
    Changed,

    /// <summary>It has become shorter, and no write explains that. The token may have lost a permission.</summary>
    Shortened,
}

/// <summary>
/// Decides whether the result of a blocking query has changed, for templates and watches. The index cannot decide it: it also moves with
/// writes that the result does not show, and it stays when the token's rights change or a snapshot is restored. Pure.
/// </summary>
/// <param name="encode">Gives equal bytes for equal results. They must be JSON if two different results can have the same index.</param>
internal sealed class ChangeDetector<T>(Func<T, byte[]> encode)
    where T : class
{
    /// <summary>The last result that was a change. The digest and the length are those of its encoding.</summary>
    private T? _last;
    private byte[] _digest = [];
    private int _length;

    /// <summary>Of the last result, whether or not that was a change.</summary>
    private ulong _index;

    [MemberNotNullWhen(true, nameof(_last))]
    public bool HasResult => _last is not null;

    /// <param name="index">Of the result.</param>
    /// <param name="result">The first one is always a change. It must be immutable.</param>
    /// <param name="isReset">See <see cref="KeyUpdate.IsReset"/>.</param>
    public ResultChange Compare(ulong index, T result, bool isReset = false)
    {
        ulong formerIndex = _index;
        _index = index;
        if (ReferenceEquals(result, _last))
        {
            return ResultChange.None;
        }

        byte[] encoded = encode(result);
        byte[] digest = SHA256.HashData(encoded);
        if (digest.AsSpan().SequenceEqual(_digest))
        {
            return ResultChange.None;
        }

        // Some lists have another order at each timeout: those that are sorted by round-trip time, and the tags in HashiCorp's list of
        // services. Without a write, that must not run a handler.
        if (HasResult && index == formerIndex && encoded.Length == _length && Unordered(encoded) == Unordered(encode(_last)))
        {
            return ResultChange.None;
        }

        bool isShortened = encoded.Length < _length && (index <= formerIndex || isReset);
        _last = result;
        _digest = digest;
        _length = encoded.Length;
        return isShortened ? ResultChange.Shortened : ResultChange.Changed;
    }

    private static string Unordered(byte[] json) => Unordered(GoJsonParser.Parse(json));

    /// <summary>A text that is equal for values that differ only in the order of their lists.</summary>
    private static string Unordered(GoJsonValue value) => value.Kind switch
    {
        GoJsonKind.Array => $"[{string.Join(',', value.Items.Select(Unordered).Order(StringComparer.Ordinal))}]",
        GoJsonKind.Object => $"{{{string.Join(',', value.Members.Select(static pair => Quote(pair.Key) + Unordered(pair.Value)))}}}",
        _ => $"{value.Kind} {value.Bool} {Quote(value.Text)}",
    };

    private static string Quote(string text) => $"{text.Length}:{text}";
}
