using K8sConsul.Testing;

namespace K8sConsul.Chaos.Cluster;

/// <summary>A real agent on a machine of its own. It keeps its address and its data over restarts.</summary>
/// <param name="number">Of its machine in the <see cref="Network"/>.</param>
/// <param name="name">Of its log and its data directory.</param>
internal sealed class AgentProcess(int number, string name, AgentSetup setup, Network network, string reportPath) : IDisposable
{
    private static readonly TimeSpan _exitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _responseTimeout = TimeSpan.FromSeconds(10);

    private LoggedProcess? _process;
    private bool _isWanted;
    private bool _hasCrashed;
    private volatile int _starts;

    public int Number => number;

    public string Name => name;

    public string Address { get; } = network.Address(number);

    public string DataPath { get; } = Path.Combine(reportPath, "data", name);

    /// <summary>A change takes effect at the next start.</summary>
    public AgentSetup Setup { get; set; } = setup;

    /// <summary>Null if it runs on the machine's clock.</summary>
    public WallClock? Clock { get; init; }

    /// <summary>How often it was started: what an agent promises about stale reads holds between two starts.</summary>
    public int Starts => _starts;

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>It has exited although nobody asked it to. A later start does not reset this.</summary>
    public bool HasCrashed => _hasCrashed || (_isWanted && !IsRunning);

    public void Start()
    {
        Dispose();
        _starts++;
        string[] command = [.. network.Inside(number), .. Clock?.Prefix ?? [], .. Setup.Command(Address, DataPath)];
        _process = new LoggedProcess(Path.Combine(reportPath, name + ".log"), command);
        _isWanted = true;
    }

    /// <summary>Sends one request on a connection of its own.</summary>
    public async Task<HttpAnswer> SendAsync(string method, string path, string body = "")
    {
        using var port = new HttpPort(Address);
        return await port.SendAsync(method, path, body, _responseTimeout);
    }

    public Task KillAsync() => EndAsync(Signals.Kill);

    public Task TerminateAsync() => EndAsync(Signals.Terminate);

    public async Task LeaveAsync()
    {
        Release();
        await SendAsync("PUT", "/v1/agent/leave");
        await WaitForExitAsync();
    }

    /// <summary>SIGSTOP: it does not know that time passes.</summary>
    public void Pause() => Signals.Send(_process!.Id, Signals.Stop);

    public void Resume() => Signals.Send(_process!.Id, Signals.Continue);

    /// <summary>Delays each flush until the result is disposed. strace does that, and logs the calls beside the agent's log.</summary>
    public IDisposable SlowDownFlushes(TimeSpan delay) => new LoggedProcess(
        Path.Combine(reportPath, name + "-flushes.log"),
        [
            "strace", "-f", "-qq", "-e", "trace=fsync,fdatasync", "-e", "signal=none",
            "-e", FormattableString.Invariant($"inject=fsync,fdatasync:delay_enter={(long)delay.TotalMicroseconds}"),
            "-p", FormattableString.Invariant($"{_process!.Id}"),
        ]);

    /// <summary>From now until its next start, it may exit.</summary>
    public void Release()
    {
        _hasCrashed = HasCrashed;
        _isWanted = false;
    }

    public void Dispose()
    {
        Release();
        if (_process is not { } process)
        {
            return;
        }

        int id = process.Id;
        _process = null;
        process.Dispose();
        if (Clock is not null)
        {
            WallClock.CleanUp(id);
        }
    }

    private async Task EndAsync(int signal)
    {
        Release();
        if (IsRunning)
        {
            Signals.Send(_process!.Id, signal);
            await WaitForExitAsync();
        }
    }

    /// <summary>Kills an agent that takes too long.</summary>
    private async Task WaitForExitAsync()
    {
        using var timeout = new CancellationTokenSource(_exitTimeout);
        try
        {
            await _process!.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            _process!.Kill();
        }
    }
}
