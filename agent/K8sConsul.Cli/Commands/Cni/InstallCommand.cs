using System.Runtime.Versioning;
using K8sConsul.Cli.GoFlags;

namespace K8sConsul.Cli.Commands.Cni;

[SupportedOSPlatform("linux")]
internal sealed class InstallCommand : Command
{
    private readonly Flag<string> _binFolder;

    public InstallCommand(Terminal terminal)
        : base(terminal)
    {
        _binFolder = DeclareBinFolder(Flags);
    }

    protected override string UsageText => """
        Usage: consul-cni install [options]

          Copies the plugin to the node, with its libraries and /bin/busybox. It does
          not change the node's network configuration.

        """;

    public static Flag<string> DeclareBinFolder(FlagSet flags) =>
        flags.String("bin-dir", "The node's folder of CNI plugins, mounted at the same path.", "/opt/cni/bin");

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 0)
        {
            return Fail("Should have no non-flag arguments.");
        }

        var files = new PluginFiles(_binFolder.Value, Terminal.Clock);
        try
        {
            files.InstallAsync().GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Fail($"Cannot install the plugin: {failure.Message}");
        }

        Terminal.PrintLine($"Installed {files.Launcher}");
        return ExitCode.Success;
    }
}
