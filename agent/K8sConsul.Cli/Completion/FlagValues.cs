using K8sConsul.Cli.Commands.Config;
using K8sConsul.Cli.Commands.Debugging;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Completion;

/// <summary>What flags take, where there are few words for it.</summary>
internal static class FlagValues
{
    private static readonly string[] _fileEndings = ["-file", "-dir", "-path", "client-cert", "client-key"];

    /// <returns>Null when it may be anything.</returns>
    public static IEnumerable<string>? Of(Command command, string flag) => flag switch
    {
        "bind-type" => ["role", "service"],
        "capture" => DebugTargets.All,
        "config-format" => ["hcl", "json"],
        "format" => ["json", "pretty"],
        "kind" when command is ConfigCommand => ConfigEntryKinds.Names.Where(ConfigEntryKinds.IsSupported),
        "log-level" => ["debug", "err", "info", "trace", "warn"],
        "protocol" when command is MeshCommand => ["grpc", "http", "http2", "tcp"],
        "state" => ["any", "critical", "passing", "warning"],
        "token-locality" => ["global", "local"],
        "type" => ["checks", "event", "key", "keychanges", "keyprefix", "nodes", "service", "services"],
        _ => null,
    };

    public static bool IsFile(string flag) =>
        flag == "filename" || Array.Exists(_fileEndings, ending => flag.EndsWith(ending, StringComparison.Ordinal));
}
