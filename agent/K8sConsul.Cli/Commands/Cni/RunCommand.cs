using System.Runtime.Versioning;
using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Cli.GoFlags;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>The pod of the DaemonSet.</summary>
[SupportedOSPlatform("linux")]
internal sealed class RunCommand : Command
{
    /// <summary>A waiting pod's start is delayed by up to this.</summary>
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly Flag<string> _binFolder;
    private readonly Flag<string> _configurationFolder;
    private readonly Flag<string> _netnsFolder;
    private readonly Flag<ulong> _proxyUid;

    public RunCommand(Terminal terminal)
        : base(terminal)
    {
        _binFolder = InstallCommand.DeclareBinFolder(Flags);
        _configurationFolder = Flags.String("conf-dir", "The node's folder of network configurations.", "/etc/cni/net.d");
        _netnsFolder = Flags.String("netns-dir", "The folder in which the runtime mounts network namespaces.", "/var/run/netns");
        _proxyUid = Flags.Uint("proxy-uid", "The only user that may ask for the rules of its pod.", 5995);
    }

    protected override string UsageText => """
        Usage: consul-cni run [options]

          Keeps the plugin in the node's network configuration while the runtime can
          call it, repairs its files, and redirects the traffic of pods that wait for
          it. When it is stopped, it restores the configuration. It must run as root
          in the node's network namespace.

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 0)
        {
            return Fail("Should have no non-flag arguments.");
        }

        if (_proxyUid.Value > uint.MaxValue)
        {
            return Fail("-proxy-uid is not a user ID");
        }

        using var stop = new StopSignals();
        try
        {
            RunAsync(stop.Token).GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Fail(failure.Message);
        }

        return ExitCode.Success;
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        var configuration = new NodeConfiguration(_configurationFolder.Value, _binFolder.Value);
        var files = new PluginFiles(_binFolder.Value, Terminal.Clock);
        var probation = new Probation(_netnsFolder.Value, files.CallMarker, Terminal.Clock);
        var upkeep = new PluginUpkeep(configuration, files, probation, files.InstallAsync, Terminal.Clock);
        var pods = new WaitingPods(_netnsFolder.Value, (uint)_proxyUid.Value, Terminal);
        using var timer = new PeriodicTimer(_interval, Terminal.Clock);
        string[] former = [];
        try
        {
            do
            {
                string[] lines = [await upkeep.StepAsync(), .. await pods.ServeAsync(cancellationToken)];
                foreach (string line in lines.Except(former, StringComparer.Ordinal))
                {
                    Terminal.PrintLine(line);
                }

                former = lines;
            }
            while (await timer.WaitForNextTickAsync(cancellationToken));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            Terminal.PrintLine("Stopping: removing the plugin from the network configuration");
        }
        finally
        {
            // The plugin's files stay. A runtime that has cached the configuration calls them when it deletes a pod.
            configuration.Restore();
        }
    }
}
