using System.Diagnostics;
using System.Globalization;
using LoggedProcess = K8sConsul.Testing.LoggedProcess;

namespace K8sConsul.Benchmarks.Contestants;

/// <summary>Members of etcd with data directories and default settings, so each flushes every write to its log.</summary>
internal sealed class EtcdCluster : IDisposable
{
    private static readonly TimeSpan _waitTimeout = TimeSpan.FromSeconds(30);

    private readonly List<(LoggedProcess Process, int ClientPort)> _members = [];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };

    /// <exception cref="BenchmarkException">There is no such program.</exception>
    public EtcdCluster(string? program, string directory, int members = 3)
    {
        if (!File.Exists(program))
        {
            throw new BenchmarkException($"nothing to run at {program ?? "(no path)"}: say where etcd is with --etcd");
        }

        (string Name, string PeerUrl)[] peers =
        [
            .. Enumerable.Range(1, members).Select(i => (string.Create(CultureInfo.InvariantCulture, $"etcd{i}"), UrlOf(Ports.Take()))),
        ];
        foreach ((string name, string peerUrl) in peers)
        {
            int port = Ports.Take();
            string[] command =
            [
                program, "--name=" + name, "--data-dir=" + Path.Combine(directory, name),
                "--listen-client-urls=" + UrlOf(port), "--advertise-client-urls=" + UrlOf(port),
                "--listen-peer-urls=" + peerUrl, "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=" + string.Join(',', peers.Select(peer => $"{peer.Name}={peer.PeerUrl}")),
            ];
            _members.Add((new LoggedProcess(Path.Combine(directory, name + ".log"), command), port));
        }
    }

    public double CpuMs => _members.Sum(static member => ProcessUsage.Of(member.Process.Id).CpuMs);

    /// <summary>Waits until all members have joined, and returns the client port of the leader.</summary>
    public int LeaderPort()
    {
        long started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started) < _waitTimeout && !_members.Exists(member => member.Process.HasExited))
        {
            if (_members.TrueForAll(member => HasMetric(member.ClientPort, "etcd_server_has_leader 1"))
                && _members.FindIndex(member => HasMetric(member.ClientPort, "etcd_server_is_leader 1")) is >= 0 and int leader)
            {
                return _members[leader].ClientPort;
            }

            Thread.Sleep(20);
        }

        throw new BenchmarkException("etcd has ended, or has elected no leader");
    }

    public void Dispose()
    {
        _members.ForEach(member => member.Process.Dispose());
        _http.Dispose();
    }

    private static string UrlOf(int port) => string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}");

    private bool HasMetric(int port, string line)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, UrlOf(port) + "/metrics");
            using HttpResponseMessage response = _http.Send(request);
            using var reader = new StreamReader(response.Content.ReadAsStream());
            return reader.ReadToEnd().Contains($"\n{line}\n", StringComparison.Ordinal);
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }
}
