using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Debugging;

internal sealed class DebugCommand : ClientCommand
{
    private static readonly TimeSpan DurationMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(5);

    private readonly Flag<bool> _archive;
    private readonly ListFlag<string> _capture;
    private readonly Flag<TimeSpan> _duration;
    private readonly Flag<TimeSpan> _interval;
    private readonly Flag<string> _output;
    private readonly Flag<TimeSpan> _since;

    public DebugCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        _archive = Flags.Bool(
            "archive", "Pack the files into an archive. With -archive=false they stay in a directory.", defaultValue: true);
        _capture = Flags.Strings("capture", $"What to collect: {string.Join(", ", DebugTargets.All)}. Repeatable. Everything by default.");
        _duration = Flags.Duration("duration", "How long to collect, at least 10s.", TimeSpan.FromMinutes(2));
        _interval = Flags.Duration(
            "interval", "The interval at which metrics, logs and profiles are captured, at least 5s.", TimeSpan.FromSeconds(30));
        _output = Flags.String(
            "output",
            "The path of the archive without .tar.gz, or of the directory. Default: consul-debug-TIMESTAMP.",
            DefaultOutput(terminal));
        _since = Flags.Duration("since", "Also collect the agent's log files of this past period. Run the command on the agent's machine.");
    }

    protected override string UsageText => """
        Usage: consul debug [options]

          Collects diagnostics from an agent: its configuration, metrics and log, host
          information and the cluster's members. The log is collected at the level
          DEBUG, regardless of the agent's log level:

              $ consul debug -duration=1m -interval=10s

          Secrets are left out, but names and addresses are not. Review the files
          before you share them.

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 0)
        {
            return Fail("==> debug: Too many arguments provided, expected 0");
        }

        if (MistakeInTimes() is { } mistake)
        {
            return Fail($"==> Capture validation failed: {mistake}");
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TryAsk(client, out GoJsonValue? self))
        {
            return ExitCode.Failure;
        }

        IReadOnlyList<string> targets = _capture.Values.Count > 0 ? _capture.Values : DebugTargets.All;
        if (targets.FirstOrDefault(static target => !DebugTargets.All.Contains(target, StringComparer.Ordinal)) is { } unknown)
        {
            return Fail($"==> Capture validation failed: target not found: {unknown}");
        }

        if (targets.Contains(DebugTargets.Profiles, StringComparer.Ordinal) && !self["DebugConfig"]["EnableDebug"].Bool)
        {
            Terminal.Error("[WARN] Unable to capture pprof. Set enable_debug to true on target agent to enable profiling.");
            targets = [.. targets.Where(static target => target != DebugTargets.Profiles)];
        }

        if (!TryCreateFolder(out string error))
        {
            return Fail($"==> Capture validation failed: {error}");
        }

        string version = self["Config"]["Version"].Text;
        Describe(version, targets);
        if (_since.Value > TimeSpan.Zero && PastLogs.Copy(self, _since.Value, _output.Value, Terminal.Clock.GetUtcNow()) is { } problem)
        {
            Terminal.Error($"[WARN] Unable to capture past logs: {problem}");
        }

        using var signals = new StopSignals();
        var plan = new DebugPlan(version, _interval.Value, _duration.Value, targets);
        CollectAsync(new DebugCollector(client, plan, _output.Value, Terminal), signals.Token).GetAwaiter().GetResult();
        return Save();
    }

    protected override void OnRefused(string error) => Terminal.Error($"==> Error parsing flags: {error}");

    protected override void OnHelpFlag() => OnRefused("flag: help requested");

    private static string DefaultOutput(Terminal terminal) =>
        string.Create(CultureInfo.InvariantCulture, $"consul-debug-{terminal.Clock.GetUtcNow().ToUnixTimeSeconds()}");

    private string? MistakeInTimes()
    {
        return _duration.Value < DurationMin ? $"duration must be longer than {GoDuration.Format(DurationMin)}"
            : _since.Value < TimeSpan.Zero ? "since must not be negative"
            : _interval.Value < IntervalMin ? "interval must be longer than 10s"
            : _duration.Value < _interval.Value ? $"duration ({GoDuration.Format(_duration.Value)}) must be longer than interval ({GoDuration.Format(_interval.Value)})"
            : null;
    }

    private bool TryAsk(ConsulClient client, [NotNullWhen(true)] out GoJsonValue? self)
    {
        try
        {
            self = GoJsonParser.Parse(client.Send(AgentApi.Raw("self")).Value);
            return true;
        }
        catch (Exception failure) when (failure is ConsulException or GoJsonException)
        {
            Terminal.Error($"==> Capture validation failed: error querying target agent: {failure.Message}. verify connectivity and agent address");
            self = null;
            return false;
        }
    }

    private bool TryCreateFolder(out string error)
    {
        error = string.Empty;
        string folder = _output.Value;
        if (Path.Exists(folder))
        {
            error = $"output directory already exists: {folder}";
            return false;
        }

        try
        {
            OwnerWritable.CreateDirectory(folder);
            return true;
        }
        catch (ArgumentException)
        {
            error = "could not create output directory: mkdir : no such file or directory";
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            error = $"could not create output directory: mkdir {folder}: {GoErrors.OfFile(failure)}";
        }

        return false;
    }

    private void Describe(string version, IReadOnlyList<string> targets)
    {
        Terminal.Print($"""
            ==> Starting debugger and capturing static information...
                 Agent Version: '{version}'
                      Interval: '{GoDuration.Format(_interval.Value)}'
                      Duration: '{GoDuration.Format(_duration.Value)}'
                        Output: '{ArchivePath}'
                       Capture: '{string.Join(", ", targets)}'
            """);
    }

    private string ArchivePath => _archive.Value ? _output.Value + ".tar.gz" : _output.Value;

    /// <summary>What has been collected when something goes wrong is kept.</summary>
    private async Task CollectAsync(DebugCollector collector, CancellationToken stop)
    {
        try
        {
            await collector.RunAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            Terminal.Error("==> Error encountered during collection: stopping collection due to shutdown signal");
        }
        catch (Exception failure) when (failure is ConsulException || GoErrors.IsFileFailure(failure))
        {
            Terminal.Error($"==> Error encountered during collection: {failure.Message}");
        }
    }

    private int Save()
    {
        try
        {
            if (_archive.Value)
            {
                DebugArchive.Pack(_output.Value, ArchivePath);
            }
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            return Fail($"Archive creation failed: {failure.Message}");
        }

        Terminal.Print($"    Saved debug archive: {ArchivePath}");
        return ExitCode.Success;
    }
}
