using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>
/// Connections that each write one new key after the other, through whichever agent answers, and remember what was
/// acknowledged.
/// </summary>
internal sealed class WriteLoad(IReadOnlyList<AgentProcess> agents, string prefix, int connections) : IAsyncDisposable
{
    /// <summary>On Kubernetes, a longer pause of all writes is an outage. An election takes a fraction of it.</summary>
    public static readonly TimeSpan Outage = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<string> _acknowledged = [];
    private readonly List<Task> _writers = [];
    private readonly ConcurrentDictionary<string, string> _lastAnswers = new(StringComparer.Ordinal);
    private long _lastAcknowledged = Stopwatch.GetTimestamp();
    private long _longestPause;
    private long _failed;

    public IReadOnlyCollection<string> Acknowledged => _acknowledged;

    public long Failed => Interlocked.Read(ref _failed);

    /// <summary>Between one acknowledgement and the next, of all writers together.</summary>
    public TimeSpan LongestPause => Stopwatch.GetElapsedTime(0, Interlocked.Read(ref _longestPause));

    public void Start()
    {
        for (int i = 0; i < connections; i++)
        {
            int number = i;
            _writers.Add(Task.Run(() => WriteAsync(number)));
        }
    }

    /// <summary>Waits for the next acknowledgement after now.</summary>
    public async Task<TimeSpan> NextAcknowledgementAsync()
    {
        long started = Stopwatch.GetTimestamp();
        await Eventually.TrueAsync("a write is acknowledged again", () => Task.FromResult(Interlocked.Read(ref _lastAcknowledged) > started), Explain);
        return Stopwatch.GetElapsedTime(started, Interlocked.Read(ref _lastAcknowledged));
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_writers);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync(int number)
    {
        using var rate = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        for (int n = 0; !_stop.IsCancellationRequested && await rate.WaitForNextTickAsync(CancellationToken.None); n++)
        {
            string key = string.Create(CultureInfo.InvariantCulture, $"{prefix}/{number}/{n}");
            AgentProcess agent = agents[(number + n) % agents.Count];
            try
            {
                using HttpResponseMessage answer = await agent.Http.PutAsync("/v1/kv/" + key, new StringContent(key), _stop.Token);
                string text = await answer.Content.ReadAsStringAsync(_stop.Token);
                _lastAnswers[agent.Name] = $"{answer.StatusCode} {text}";
                if (answer.IsSuccessStatusCode && text.Trim() == "true")
                {
                    _acknowledged.Add(key);
                    NoteAcknowledgement(Stopwatch.GetTimestamp());
                    continue;
                }
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException or OperationCanceledException)
            {
                // Not acknowledged: it may or may not be there. (A connection that ends while it is made is a SocketException as it is.)
                _lastAnswers[agent.Name] = failure.Message;
            }

            Interlocked.Increment(ref _failed);
        }
    }

    private string Explain() => string.Join('\n', agents.Select(a => $"{a.Name}: {_lastAnswers.GetValueOrDefault(a.Name)}\n{a.Log[^Math.Min(a.Log.Length, 3000)..]}"));

    private void NoteAcknowledgement(long now)
    {
        long pause = now - Interlocked.Exchange(ref _lastAcknowledged, now);
        long longest;
        while (pause > (longest = Interlocked.Read(ref _longestPause)) && Interlocked.CompareExchange(ref _longestPause, pause, longest) != longest)
        {
            // Another writer was faster.
        }
    }
}
