using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>
/// Writes one new key after the other to the cluster's Service and reads it back there. Remembers what was acknowledged and the longest time without that.
/// </summary>
internal sealed class PausedWrites : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.FromSeconds(1) }) { Timeout = TimeSpan.FromSeconds(5) };
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _acknowledged = [];
    private readonly ConcurrentQueue<string> _unread = [];
    private readonly ConcurrentQueue<string> _failures = [];
    private readonly string _address;
    private readonly Task _writer;
    private TimeSpan _longestPause;

    /// <param name="address">Such as http://10.96.1.2:8500.</param>
    /// <param name="token">Shown with every request, also where nobody asks for one.</param>
    public PausedWrites(string address, string? token = null)
    {
        if (token is not null)
        {
            _http.DefaultRequestHeaders.Add("X-Consul-Token", token);
        }

        _address = address;
        _writer = WriteAsync();
    }

    /// <summary>The time and cause of the first requests that got no response.</summary>
    public IEnumerable<string> Failures => _failures.Take(10);

    /// <summary>Ends the writing and reads everything back.</summary>
    /// <returns>How many writes there were, and the longest pause between two of them.</returns>
    public async Task<(int Count, TimeSpan LongestPause)> EndAsync()
    {
        await _stop.CancelAsync();
        await _writer;
        string[] stored = System.Text.Json.JsonSerializer.Deserialize<string[]>(await _http.GetStringAsync($"{_address}/v1/kv/load/?keys&consistent"))!;
        string[] lost = [.. _acknowledged.Except(stored, StringComparer.Ordinal)];
        Assert.True(lost.Length == 0, $"{lost.Length} of {_acknowledged.Count} acknowledged writes are lost, such as {lost.FirstOrDefault()}");
        Assert.True(_unread.IsEmpty, $"acknowledged and then not found: {string.Join(", ", _unread)}");
        return (_acknowledged.Count, _longestPause);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writer;
        _http.Dispose();
        _stop.Dispose();
    }

    private async Task WriteAsync()
    {
        long last = Stopwatch.GetTimestamp();
        using var rate = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (int n = 0; !_stop.IsCancellationRequested && await rate.WaitForNextTickAsync(CancellationToken.None); n++)
        {
            string key = string.Create(CultureInfo.InvariantCulture, $"load/{n}");
            try
            {
                using HttpResponseMessage answer = await _http.PutAsync($"{_address}/v1/kv/{key}", new StringContent(key), _stop.Token);
                if (answer.IsSuccessStatusCode && (await answer.Content.ReadAsStringAsync(_stop.Token)).Trim() == "true")
                {
                    _acknowledged.Enqueue(key);
                    TimeSpan pause = Stopwatch.GetElapsedTime(last);
                    _longestPause = pause > _longestPause ? pause : _longestPause;
                    last = Stopwatch.GetTimestamp();
                    using HttpResponseMessage read = await _http.GetAsync($"{_address}/v1/kv/{key}?raw", _stop.Token);
                    if (read.StatusCode == HttpStatusCode.NotFound || (read.IsSuccessStatusCode && await read.Content.ReadAsStringAsync(_stop.Token) != key))
                    {
                        _unread.Enqueue(key);
                    }
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException or OperationCanceledException)
            {
                // Not acknowledged: it may or may not be there.
                if (!_stop.IsCancellationRequested)
                {
                    _failures.Enqueue($"{DateTime.UtcNow:HH:mm:ss} {failure.Message}");
                }
            }
        }

        _longestPause = TimeSpan.FromTicks(Math.Max(_longestPause.Ticks, Stopwatch.GetElapsedTime(last).Ticks));
    }
}
