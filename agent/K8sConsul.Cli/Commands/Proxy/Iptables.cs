using System.Net.Sockets;
using System.Text;
using K8sConsul.Posix;
using K8sConsul.Proxy.Redirection;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Installs rules, atomically for each address family, with the first backend that the kernel supports.</summary>
/// <param name="netns">Empty for the namespace of this process.</param>
internal sealed class Iptables(string netns, Terminal terminal)
{
    private const string IPv6Addresses = "/proc/net/if_inet6";

    /// <exception cref="IOException">No backend took the rules.</exception>
    public async Task ApplyAsync(RedirectRules rules)
    {
        await ApplyAsync(rules, "iptables", AddressFamily.InterNetwork);
        try
        {
            await ApplyAsync(rules, "ip6tables", AddressFamily.InterNetworkV6);
        }
        catch (IOException failure) when (!CanUseIPv6())
        {
            terminal.Error($"==> IPv6 is not redirected, and no interface has an IPv6 address: {failure.Message}");
        }
    }

    /// <summary>A link-local address counts, because it reaches the other pods of a bridge.</summary>
    private bool CanUseIPv6() => File.Exists(IPv6Addresses)
        && (netns.Length > 0 || File.ReadLines(IPv6Addresses).Any(static line => !line.EndsWith(" lo", StringComparison.Ordinal)));

    private async Task ApplyAsync(RedirectRules rules, string tool, AddressFamily family)
    {
        // Invalid values are reported before any program runs.
        _ = rules.Render(family, string.Empty);
        List<string> errors = [];
        foreach (string backend in new[] { $"{tool}-nft", $"{tool}-legacy", tool })
        {
            try
            {
                string current = await RunAsync($"{backend}-save", "--table=nat", string.Empty);
                await RunAsync($"{backend}-restore", "--noflush", rules.Render(family, current));
                return;
            }
            catch (IOException failure)
            {
                errors.Add(failure.Message);
            }
        }

        throw new IOException(string.Join("; ", errors));
    }

    private async Task<string> RunAsync(string name, string argument, string text)
    {
        string path = Programs.LookUp(name) ?? Array.Find([$"/usr/sbin/{name}", $"/sbin/{name}"], File.Exists)
            ?? throw new IOException($"{name} is not installed");
        using var input = new InputPipe();
        using var output = new OutputPipe();
        string[] command = netns.Length == 0 ? [path, argument] : ["nsenter", $"--net={netns}", "--", path, argument];
        var program = SpawnedProgram.Start(new SpawnRequest(command)
        {
            // The legacy backend creates its lock file, which fails in a read-only container. Without the file nobody holds the lock.
            Environment = File.Exists("/run/xtables.lock")
                ? SpawnRequest.OwnEnvironment()
                : SpawnRequest.OwnEnvironmentWith("XTABLES_LOCKFILE", "/dev/null"),
            Input = input.ReadingEnd,
            Output = output.WritingEnd,
        });
        input.CloseReadingEnd();
        output.CloseWritingEnd();
        using var reader = new StreamReader(output.Reader);
        Task<string> printed = reader.ReadToEndAsync();
        await Task.WhenAll(input.WriteAsync(Encoding.ASCII.GetBytes(text)), printed);
        ExitStatus status = await program.Ended;
        return status.IsSuccess ? await printed : throw new IOException($"{name}: {status}: {(await printed).Trim()}");
    }
}
