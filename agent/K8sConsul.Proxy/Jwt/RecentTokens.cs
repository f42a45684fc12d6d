using System.Text;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Jwt;

namespace K8sConsul.Proxy.Jwt;

/// <summary>The tokens that a provider has accepted, with their claims. It starts again when it is full. Thread-safe.</summary>
/// <remarks>
/// Parsing and hashing a token take longer than comparing it. But whole tokens are large, so a <see cref="SignatureCache"/> holds more.
/// </remarks>
internal sealed class RecentTokens(int capacity)
{
    /// <summary>Of all tokens together. That is about 300 usual ones, which take about 2 MiB with their claims.</summary>
    public const int LengthMax = 256 * 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _entries = new(new SignatureComparer());
    private int _length;

    /// <summary>Those that have signed all of <see cref="_entries"/>.</summary>
    private SigningKeys? _keys;

    /// <param name="keys">The provider's present keys.</param>
    public Entry? Find(string token, SigningKeys keys)
    {
        lock (_lock)
        {
            return ReferenceEquals(_keys, keys) ? _entries.GetValueOrDefault(token) : null;
        }
    }

    /// <summary>Finds the text of a token, which spares a request its own copy. It does not say that the token is still valid.</summary>
    public string? FindText(ReadOnlySpan<byte> token)
    {
        lock (_lock)
        {
            return _entries.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(token, out string? text, out _) ? text : null;
        }
    }

    public void Add(string token, SigningKeys keys, Entry entry)
    {
        lock (_lock)
        {
            if (!ReferenceEquals(_keys, keys) || _entries.Count >= capacity || _length + token.Length > LengthMax)
            {
                _entries.Clear();
                _length = 0;
                _keys = keys;
            }

            if (_entries.TryAdd(token, entry))
            {
                _length += token.Length;
            }
        }
    }

    /// <param name="Expiry">As in <see cref="ClaimRules.ExpiryOf"/>.</param>
    internal sealed record Entry(GoJsonValue Claims, DateTimeOffset AcceptedAt, long Expiry);

    /// <summary>Hashes only the end of a token, which is a part of its signature, and compares the whole.</summary>
    private sealed class SignatureComparer : IEqualityComparer<string>, IAlternateEqualityComparer<ReadOnlySpan<byte>, string>
    {
        private const int HashedLength = 32;

        public bool Equals(string? x, string? y) => string.Equals(x, y, StringComparison.Ordinal);

        public bool Equals(ReadOnlySpan<byte> alternate, string other) => Ascii.Equals(alternate, other);

        public int GetHashCode(string obj) =>
            string.GetHashCode(obj.AsSpan(Math.Max(0, obj.Length - HashedLength)), StringComparison.Ordinal);

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            Span<char> end = stackalloc char[HashedLength];
            int length = Encoding.Latin1.GetChars(alternate[Math.Max(0, alternate.Length - HashedLength)..], end);
            return string.GetHashCode(end[..length], StringComparison.Ordinal);
        }

        public string Create(ReadOnlySpan<byte> alternate) => Encoding.Latin1.GetString(alternate);
    }
}
