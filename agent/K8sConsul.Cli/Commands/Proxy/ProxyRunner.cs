using System.Text;
using System.Text.Json;
using K8sConsul.Cli.Memory;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Mesh;
using K8sConsul.Proxy;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Runs a proxy as this process: its signals, its banner, its log and its traces.</summary>
internal sealed class ProxyRunner(Terminal terminal)
{
    private readonly StringBuilder _banner = new("==> Consul Connect proxy starting...\n");

    public LogLevel LogLevel { get; set; }

    public bool LogsJson { get; set; }

    /// <summary>Adds a line to the banner.</summary>
    public void Describe(string label, string value) =>
        _banner.Append(label.PadLeft(22)).Append(": ").Append(PrintableText.Line(value)).Append('\n');

    /// <param name="prepare">Its token is cancelled by a signal to stop.</param>
    /// <returns>The message for a proxy that has failed; null for one that was stopped.</returns>
    public string? Run(Func<CancellationToken, Task<ProxyOptions>> prepare)
    {
        using var signals = new ProxySignals();
        try
        {
            RunAsync(prepare, signals).GetAwaiter().GetResult();
            return null;
        }
        catch (OperationCanceledException)
        {
            return signals.Stop.IsCancellationRequested ? null : "==> Error preparing configuration: timed out";
        }
        catch (ProxyCutOffException failure)
        {
            return $"==> The proxy has stopped: {PrintableText.Message(failure.Message)}";
        }
        catch (Exception failure)
            when (failure is ConsulException or FormatException or IOException or JsonException or MeshFormatException)
        {
            return $"==> Error preparing configuration: {PrintableText.Message(failure.Message)}";
        }
    }

    private async Task RunAsync(Func<CancellationToken, Task<ProxyOptions>> prepare, ProxySignals signals)
    {
        ProxyOptions options = await prepare(signals.Stop);
        options = options with { Output = terminal.Output, ErrorOutput = terminal.ErrorOutput, Memory = new ProcessMemory() };
        using var tracing = new ProxyTracing();
        options = options with { Identified = tracing.Identify };
        using var hub = new LogHub(LogLevel, LogsJson, terminal.Clock) { FlushTimeout = ProxyHost.LogFlushTimeout };
        var output = new StreamSink(terminal.Output);
        hub.Add(output);
        FatalExit.Register(hub);
        output.WriteRaw(LogsJson ? string.Empty : $"{_banner}\n==> Log data will now stream in as it occurs:\n\n");
        output.Open();
        using MemoryLimitWatch? limit = MemoryLimitWatch.StartForProcess(hub.CreateLogger("proxy"), terminal.Clock);
        await using (var host = new ProxyHost(options, hub.CreateLogger("proxy"), terminal.Clock))
        {
            signals.OnReload(host.Reload);
            await host.RunAsync(signals.Stop);
        }

        output.WriteRaw(LogsJson ? string.Empty : "==> Consul Connect proxy shutdown\n");
    }
}
