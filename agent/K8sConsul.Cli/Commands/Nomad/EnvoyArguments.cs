using System.Globalization;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Cli.Commands.Nomad;

/// <summary>Envoy's command line, as far as it means something to our proxy. Jobs add other options, which must not stop it.</summary>
internal sealed record EnvoyArguments
{
    public string? ConfigPath { get; private init; }

    public LogLevel LogLevel { get; private init; } = LogLevel.Information;

    /// <summary>The number of threads; null for the proxy's default.</summary>
    public int? Concurrency { get; private init; }

    /// <summary>The values of <c>-tls-dir</c>, which is an option of ours.</summary>
    public IReadOnlyList<string> TlsDirectories { get; private init; } = [];

    public bool WantsHelp { get; private init; }

    public bool WantsVersion { get; private init; }

    /// <summary>They name options without their values, which may be secret.</summary>
    public IReadOnlyList<string> Warnings { get; private init; } = [];

    public static EnvoyArguments Parse(IReadOnlyList<string> arguments)
    {
        var parsed = new EnvoyArguments();
        var rest = new Queue<string>(arguments);
        while (rest.TryDequeue(out string? argument))
        {
            string[] parts = argument.Split('=', 2);
            string? value = parts.ElementAtOrDefault(1);
            if (value is null && rest.TryPeek(out string? next) && !next.StartsWith('-'))
            {
                value = rest.Dequeue();
            }

            parsed = parsed.With(parts[0], value);
        }

        return parsed;
    }

    private static LogLevel? LevelOf(string? name) => name?.ToLowerInvariant() switch
    {
        "trace" => LogLevel.Trace,
        "debug" => LogLevel.Debug,
        "info" => LogLevel.Information,
        "warn" or "warning" => LogLevel.Warning,
        "error" or "critical" => LogLevel.Error,
        "off" => LogLevel.None,
        _ => null,
    };

    private EnvoyArguments With(string option, string? value) => option switch
    {
        "-c" or "--config-path" => this with { ConfigPath = value },
        "-l" or "--log-level" when LevelOf(value) is { } level => this with { LogLevel = level },
        "--concurrency" when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int threads) =>
            this with { Concurrency = threads > 0 ? threads : null },
        "-tls-dir" when value is { Length: > 0 } => this with { TlsDirectories = [.. TlsDirectories, value] },
        "-l" or "--log-level" or "--concurrency" or "-tls-dir" => WithWarning($"{option} has an invalid value and has no effect"),
        "--disable-hot-restart" => this,
        "-h" or "--help" => this with { WantsHelp = true },
        "--version" => this with { WantsVersion = true },
        ['-', ..] => WithWarning($"{option} has no effect, because this is the proxy of K8sConsul and not Envoy"),
        _ => WithWarning("an argument that belongs to no option has no effect"),
    };

    private EnvoyArguments WithWarning(string warning) => this with { Warnings = [.. Warnings, warning] };
}
