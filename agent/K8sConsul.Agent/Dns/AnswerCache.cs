using System.Diagnostics.CodeAnalysis;
using K8sConsul.Dns;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Dns;

/// <summary>
/// Answers by question, each as long as its data, ACL rights and configuration are unchanged. Names differing in case are one
/// question; the reply echoes the client's case because records refer to the question by place.
/// </summary>
internal sealed class AnswerCache
{
    /// <summary>Questions kept. A cluster asks for hundreds of names, not thousands.</summary>
    public const int EntriesMax = 8192;

    /// <summary>Instances in all answers together, since many names can lead to one large service.</summary>
    public const int GroupsMax = 128 * 1024;

    /// <summary>A key's octets: the name in lower case, the type, whether the client speaks EDNS.</summary>
    public const int KeyLengthMax = DnsLimits.NameLengthMax + 3;

    /// <summary>Short, because an answer holds on to the view that it came from, also after that has been dropped.</summary>
    private static readonly TimeSpan _idleTime = TimeSpan.FromMinutes(1);

    private readonly RecentMap<byte[], Entry> _entries;
    private readonly RecentMap<byte[], Entry>.AlternateLookup<ReadOnlySpan<byte>> _bySpan;
    private readonly Lock _writing = new();
    private int _groups;

    public AnswerCache(TimeProvider time)
    {
        _entries = new(_idleTime, time, new KeyComparer()) { Forgotten = (_, entry) => _groups -= entry.Answer.Groups.Count };
        _bySpan = _entries.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    private sealed record Entry(ResolvedAnswer Answer, DnsConfiguration Configuration);

    /// <summary>Writes a question's key.</summary>
    /// <param name="query">The question.</param>
    /// <param name="key">At least <see cref="KeyLengthMax"/> octets.</param>
    /// <returns>The key's length.</returns>
    public static int WriteKey(in DnsQuery query, Span<byte> key)
    {
        WireName.CopyLower(query.Name, key);
        int length = query.Name.Length;
        key[length] = (byte)((ushort)query.Type >> 8);
        key[length + 1] = (byte)query.Type;
        key[length + 2] = query.HasEdns ? (byte)1 : (byte)0;
        return length + 3;
    }

    /// <summary>Finds an answer that still holds.</summary>
    /// <param name="key">The question's key.</param>
    /// <param name="configuration">The configuration now.</param>
    /// <param name="answer">The answer.</param>
    /// <param name="age">How far its data may be behind the leader.</param>
    public bool TryGet(
        ReadOnlySpan<byte> key, DnsConfiguration configuration, [NotNullWhen(true)] out ResolvedAnswer? answer, out TimeSpan age)
    {
        age = default;
        if (_bySpan.TryGetValue(key, out Entry? entry)
            && ReferenceEquals(entry.Configuration, configuration)
            && entry.Answer.Version!.IsCurrent(out age))
        {
            answer = entry.Answer;
            return true;
        }

        answer = null;
        return false;
    }

    /// <summary>Keeps an answer, unless it is one of a kind that is not kept: those without a version.</summary>
    public void Put(ReadOnlySpan<byte> key, ResolvedAnswer answer, DnsConfiguration configuration)
    {
        if (answer.Version is null)
        {
            return;
        }

        lock (_writing)
        {
            // Names come from clients, so their number is bounded. Starting over is simple, and what is in use is back at once.
            if (_entries.Count >= EntriesMax || _groups >= GroupsMax)
            {
                Clear();
            }

            _groups += answer.Groups.Count - (_bySpan.TryGetValue(key, out Entry? former) ? former.Answer.Groups.Count : 0);
            _entries.Set(key.ToArray(), new Entry(answer, configuration));
        }
    }

    public void Clear()
    {
        lock (_writing)
        {
            _entries.Clear();
            _groups = 0;
        }
    }

    private sealed class KeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(byte[] obj) => GetHashCode(obj.AsSpan());

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();

        // HashCode is seeded per process, so that clients cannot aim at one bucket.
        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = default(HashCode);
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }
    }
}
