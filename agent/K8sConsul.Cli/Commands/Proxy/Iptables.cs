using System.Net.Sockets;
using K8sConsul.Posix;
using K8sConsul.Proxy.Redirection;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Installs rules, atomically for each address family, with the first backend that the kernel supports.</summary>
/// <param name="netns">Null for the namespace of this process.</param>
internal sealed class Iptables(NetworkNamespace? netns, Terminal terminal)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    /// <exception cref="IOException">No backend took the rules.</exception>
    public async Task ApplyAsync(RedirectRules rules)
    {
        try
        {
            await ApplyAsync(rules, "ip6tables", AddressFamily.InterNetworkV6);
        }
        catch (IOException failure) when (!CanUseIPv6())
        {
            terminal.Error($"==> IPv6 is not redirected, and no interface has an IPv6 address: {failure.Message}");
        }

        // Last, so that the marker, which is a rule of IPv4, stands for both families.
        await ApplyAsync(rules, "iptables", AddressFamily.InterNetwork);
    }

    /// <summary>A link-local address counts, because it reaches the other pods of a bridge.</summary>
    private static bool HasAddress(string table) =>
        File.Exists(table) && File.ReadLines(table).Any(static line => !line.EndsWith(" lo", StringComparison.Ordinal));

    private bool CanUseIPv6() =>
        netns?.Run(static () => HasAddress("/proc/thread-self/net/if_inet6")) ?? HasAddress("/proc/net/if_inet6");

    private async Task ApplyAsync(RedirectRules rules, string tool, AddressFamily family)
    {
        // Invalid values are reported before any program runs.
        _ = rules.Render(family, string.Empty);
        List<string> errors = [];
        foreach (string backend in new[] { $"{tool}-nft", $"{tool}-legacy", tool })
        {
            try
            {
                string current = await RunAsync($"{backend}-save", ["--table=nat"], string.Empty);

                // Older releases take the node's lock whatever the environment says. Those without the suffix may lack the option.
                string[] options = backend == $"{tool}-legacy" ? ["--noflush", "--wait=5"] : ["--noflush"];
                await RunAsync($"{backend}-restore", options, rules.Render(family, current));
                return;
            }
            catch (IOException failure)
            {
                errors.Add(failure.Message);
            }
        }

        throw new IOException(string.Join("; ", errors));
    }

    private async Task<string> RunAsync(string name, string[] options, string text)
    {
        string path = Programs.LookUp(name) ?? Array.Find([$"/usr/sbin/{name}", $"/sbin/{name}"], File.Exists)
            ?? throw new IOException($"{name} is not installed");

        // The legacy backend creates its lock file, which fails in a read-only container. Without the file nobody holds the lock.
        // In another namespace, the lock of this one protects nothing.
        IReadOnlyList<string> environment = netns is null && File.Exists("/run/xtables.lock")
            ? SpawnRequest.OwnEnvironment()
            : SpawnRequest.OwnEnvironmentWith("XTABLES_LOCKFILE", "/dev/null");
        using var timeout = new CancellationTokenSource(_timeout, terminal.Clock);
        var request = new SpawnRequest([path, .. options]) { Environment = environment };
        return await ProgramOutput.ReadAsync(request, text, netns, timeout.Token);
    }
}
