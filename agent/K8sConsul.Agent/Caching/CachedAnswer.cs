using System.Globalization;
using K8sConsul.Agent.Cluster;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Agent.Caching;

/// <summary>An answer as it was sent, for all who ask the same.</summary>
internal sealed class CachedAnswer
{
    private const string ConsistencyHeader = "X-Consul-Effective-Consistency";
    private const string IndexHeader = "X-Consul-Index";
    private const string KnownLeaderHeader = "X-Consul-Knownleader";
    private const string LastContactHeader = "X-Consul-Lastcontact";

    private readonly RefusalCode _code;
    private readonly string? _contentType;
    private readonly KeyValuePair<string, string>[] _headers;
    private readonly byte[] _body;

    private CachedAnswer(int status, RefusalCode code, string? contentType, KeyValuePair<string, string>[] headers, byte[] body)
    {
        Status = status;
        _code = code;
        _contentType = contentType;
        _headers = headers;
        _body = body;
        Index = Array.Find(headers, static header => header.Key == IndexHeader).Value is { } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : 0;
    }

    public int Status { get; }

    /// <summary>0 where the answer has none.</summary>
    public ulong Index { get; }

    /// <summary>The server had no leader, so the cluster may change without that server noticing.</summary>
    public bool IsFromServerWithoutLeader => Array.Exists(_headers, static header => header is { Key: KnownLeaderHeader, Value: "false" });

    /// <summary>The age that the data had when the server sent it.</summary>
    public TimeSpan AgeAtServer { get; private init; }

    public bool IsGood => Status == 200;

    /// <summary>Whether the result was refused because it does not fit into memory as a whole.</summary>
    public bool IsTooLarge => Status == 503 && _code == RefusalCode.None;

    public int SizeBytes => _body.Length;

    /// <summary>The same object for the answers that share their memory.</summary>
    public object BodyIdentity => _body;

    /// <summary>Whether the body is an empty list or object, as it is for a name that does not exist.</summary>
    public bool IsEmpty => _body.AsSpan().TrimEnd((byte)'\n') is [(byte)'[', (byte)']'] or [(byte)'{', (byte)'}'];

    /// <summary>Takes the bytes; the answer itself is disposed.</summary>
    public static CachedAnswer Take(ApiResponse answer)
    {
        using (answer)
        {
            return new CachedAnswer(answer.Status, answer.Code, answer.ContentType, [.. answer.Headers], answer.Body.ToArray())
            {
                AgeAtServer = ResponseAge.Of(answer),
            };
        }
    }

    /// <summary>An answer that could not be had.</summary>
    public static CachedAnswer Failed(string reason)
    {
        return Take(ApiResponse.Text(500, reason));
    }

    public bool HasSameBody(CachedAnswer? other) => other is not null && _body.AsSpan().SequenceEqual(other._body);

    /// <summary>The same answer in the memory of another one that has the same body.</summary>
    public CachedAnswer SharingBodyOf(CachedAnswer twin) => new(Status, _code, _contentType, _headers, twin._body)
    {
        AgeAtServer = AgeAtServer,
    };

    /// <param name="consistency">What the caller asked for, which is not what the cache asked for.</param>
    /// <param name="unconfirmedAge">The age of the data if the agent has lost contact with a leader; otherwise zero.</param>
    public ApiResponse ToResponse(string consistency, TimeSpan unconfirmedAge)
    {
        bool hasLostContact = unconfirmedAge > TimeSpan.Zero;
        var response = new ApiResponse { Status = Status, Code = _code, ContentType = _contentType, FixedBody = _body };
        foreach ((string name, string value) in _headers)
        {
            response.WithHeader(name, name switch
            {
                ConsistencyHeader => consistency,
                KnownLeaderHeader when hasLostContact => "false",
                LastContactHeader when hasLostContact => ((long)unconfirmedAge.TotalMilliseconds).ToString(CultureInfo.InvariantCulture),
                _ => value,
            });
        }

        return response;
    }
}
