using K8sConsul.Cli.Commands.Nomad;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Cli.Tests.Nomad;

public sealed class EnvoyArgumentsTests
{
    [Theory]
    [InlineData("-c a.json -l info --concurrency 1 --disable-hot-restart", LogLevel.Information, 1, 0)]
    [InlineData("--disable-hot-restart --config-path=a.json --log-level=warning --concurrency 0", LogLevel.Warning, null, 0)]
    [InlineData("-l critical -c a.json", LogLevel.Error, null, 0)]
    [InlineData("-l off -c a.json", LogLevel.None, null, 0)]
    [InlineData("--base-id 7 --use-dynamic-base-id -c a.json --config-yaml=secret", LogLevel.Information, null, 3)]
    [InlineData("secret -c a.json -l loud --concurrency many", LogLevel.Information, null, 3)]
    public void Other_options_only_cause_a_warning_without_their_values(string line, LogLevel level, int? threads, int warnings)
    {
        var parsed = EnvoyArguments.Parse(line.Split(' '));

        Assert.Equal(("a.json", level, threads, warnings), (parsed.ConfigPath, parsed.LogLevel, parsed.Concurrency, parsed.Warnings.Count));
        Assert.DoesNotContain("secret", string.Concat(parsed.Warnings), StringComparison.Ordinal);
    }
}
