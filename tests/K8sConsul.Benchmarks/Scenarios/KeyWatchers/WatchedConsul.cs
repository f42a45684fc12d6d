using System.Globalization;
using System.Text.Json;
using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios.KeyWatchers;

/// <summary>Watchers of a prefix at a server of either program.</summary>
internal sealed class WatchedConsul : IWatchedStore, IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly AgentProcess _server;
    private readonly string _prefix;
    private readonly HttpClient _http;
    private readonly bool _asksForChanges;
    private Task<string>[] _waiting;

    /// <param name="asksForChanges">False for watchers that ask for the whole prefix with gzip, as Go's client does.</param>
    public WatchedConsul(AgentProcess server, string prefix, bool asksForChanges)
    {
        _server = server;
        _prefix = prefix;
        _asksForChanges = asksForChanges;
        _http = new HttpClient { BaseAddress = server.Http.BaseAddress, Timeout = TimeSpan.FromMinutes(5) };
        _http.DefaultRequestHeaders.Add("Accept-Encoding", asksForChanges ? "identity" : "gzip");

        // The first copy is not measured, so all watchers begin with the same one.
        string start = NextAsync(string.Empty).GetAwaiter().GetResult();
        _waiting = [.. Enumerable.Range(0, WatchMeter.Watchers).Select(_ => NextAsync(start))];
    }

    public string Address => _server.HttpAddress;

    public double CpuMs => _server.Usage.CpuMs;

    public async Task ChangeAsync(int number)
    {
        if (Array.Exists(_waiting, static watcher => watcher.IsCompleted))
        {
            await Task.WhenAny(_waiting).Unwrap();
            throw new BenchmarkException("a watcher got a response without a change");
        }

        _server.Put($"/v1/kv/{_prefix}/00000000", number.ToString(CultureInfo.InvariantCulture).PadLeft(WatchMeter.ValueBytes, 'c'));
        string[] positions = await Task.WhenAll(_waiting);
        _waiting = [.. positions.Select(NextAsync)];
    }

    public void Dispose()
    {
        _stop.Cancel();
        _http.Dispose();
        _stop.Dispose();
    }

    /// <param name="position">A cursor or an index; empty for the first copy.</param>
    private Task<string> NextAsync(string position) => _asksForChanges ? NextChangeAsync(position) : NextListAsync(position);

    private async Task<string> NextChangeAsync(string cursor)
    {
        bool isFirst = cursor.Length == 0;
        while (true)
        {
            string url = $"/v1/kv-changes/{_prefix}/?since={cursor}&limit=10000&wait=5m";
            using JsonDocument document = JsonDocument.Parse(await _http.GetByteArrayAsync(url, _stop.Token));
            JsonElement reply = document.RootElement;
            if (!isFirst && reply.GetProperty("Entries").GetArrayLength() != 1)
            {
                throw new BenchmarkException("a watcher did not get exactly the changed key");
            }

            cursor = reply.GetProperty("Cursor").GetString()!;
            if (!reply.GetProperty("More").GetBoolean())
            {
                return cursor;
            }
        }
    }

    private async Task<string> NextListAsync(string index)
    {
        using HttpResponseMessage response = await _http.GetAsync(
            $"/v1/kv/{_prefix}/?recurse&index={index}", HttpCompletionOption.ResponseHeadersRead, _stop.Token);
        await response.EnsureSuccessStatusCode().Content.CopyToAsync(Stream.Null, _stop.Token);
        return response.Headers.GetValues("X-Consul-Index").Single();
    }
}
