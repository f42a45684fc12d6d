using System.Security.Cryptography;
using K8sConsul.Agent.Tests.Requests;

namespace K8sConsul.EndToEnd.Tests.Pressure;

/// <summary>The values that fill the servers. The flags of a key count its versions, so that a lost write shows.</summary>
internal sealed class StoredValues(int valueBytes)
{
    public const string Prefix = "values/";

    private readonly byte[] _value = RandomNumberGenerator.GetBytes(valueBytes);

    /// <summary>The last acknowledged version of each key.</summary>
    private readonly List<long> _versions = [];
    private long _version;

    public long Bytes => (long)_versions.Count * valueBytes;

    /// <summary>How many rewrites were not acknowledged.</summary>
    public int Failures { get; private set; }

    /// <summary>Adds keys until they have this size, or until the data is full.</summary>
    public async Task FillAsync(Caller caller, long bytes, CancellationToken stop)
    {
        while (Bytes < bytes)
        {
            Reply reply = await WriteAsync(caller, _versions.Count, stop);
            if (reply.Status == 503)
            {
                return;
            }

            if (reply.IsAccepted)
            {
                _versions.Add(_version);
            }
        }
    }

    /// <summary>Tries once to give each key a new version.</summary>
    public async Task RewriteAsync(Caller caller, CancellationToken stop)
    {
        for (int key = 0; key < _versions.Count; key++)
        {
            Reply reply = await WriteAsync(caller, key, stop);
            _versions[key] = reply.IsAccepted ? _version : _versions[key];
            Failures += reply.IsAccepted ? 0 : 1;
        }
    }

    /// <summary>A write without a response may have happened, so a later version is right too.</summary>
    public async Task AssertStoredAsync(AgentProcess server, CancellationToken stop)
    {
        if (_versions.Count == 0)
        {
            return;
        }

        Dictionary<string, long> stored = await server.Http.GetFromJsonAsAsyncEnumerable<Entry>($"/v1/kv/{Prefix}?recurse&stale", stop)
            .ToDictionaryAsync(entry => entry!.Key, entry => entry!.Flags, cancellationToken: stop);
        Assert.All(_versions, (version, key) => Assert.InRange(stored.GetValueOrDefault(Prefix + key), version, _version));
    }

    private Task<Reply> WriteAsync(Caller caller, int key, CancellationToken stop) =>
        caller.SendAsync(new GeneratedRequest("PUT", $"/v1/kv/{Prefix}{key}?flags={++_version}", _value), stop);

    private sealed record Entry(string Key, long Flags);
}
