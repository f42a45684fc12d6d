using System.Collections.Concurrent;

namespace K8sConsul.EndToEnd.Tests.MeshCa;

/// <summary>Sends requests through the upstream ports of sidecars at a steady pace, and records each one that fails.</summary>
internal sealed class MeshTraffic : IAsyncDisposable
{
    /// <summary>An agent responds to this without a leader.</summary>
    public const string Path = "/v1/agent/checks";

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;
    private int _rounds;

    public MeshTraffic(HttpClient http, IReadOnlyList<int> ports) => _running = Task.Run(() => RunAsync(http, ports));

    public ConcurrentQueue<string> Failures { get; } = new();

    public int Rounds => Volatile.Read(ref _rounds);

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        _stop.Dispose();
    }

    private async Task RunAsync(HttpClient http, IReadOnlyList<int> ports)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await pace.WaitForNextTickAsync(_stop.Token))
        {
            foreach (int port in ports)
            {
                try
                {
                    await http.GetStringAsync($"http://127.0.0.1:{port}{Path}", _stop.Token);
                }
                catch (HttpRequestException failure)
                {
                    Failures.Enqueue($"{DateTime.UtcNow:T} port {port}: {failure.Message}");
                }
            }

            Interlocked.Increment(ref _rounds);
        }
    }
}
