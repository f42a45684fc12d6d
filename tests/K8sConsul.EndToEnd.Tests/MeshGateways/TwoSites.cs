using System.Collections.Concurrent;
using System.Diagnostics;

namespace K8sConsul.EndToEnd.Tests.MeshGateways;

/// <summary>
/// Two network namespaces with one server each. The link between them passes only the ports of the servers and of the mesh gateways, so
/// a direct dial fails and cannot hide a fault. This process reaches each site over a link of its own.
/// </summary>
internal sealed class TwoSites : IAsyncDisposable
{
    private static int _created;

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-sites-").FullName;
    private readonly List<string> _namespaces = [];

    private TwoSites()
    {
        int number = Interlocked.Increment(ref _created);
        First = Create(1);
        Second = Create(2);

        Site Create(int side)
        {
            string subnet = $"10.{150 + (Environment.ProcessId % 50)}.{(2 * number) + side}";
            return new Site($"dc{side}", $"kg{Environment.ProcessId}n{number}s{side}", subnet, _directory);
        }
    }

    /// <summary>The datacenter dc1.</summary>
    public Site First { get; }

    /// <summary>The datacenter dc2.</summary>
    public Site Second { get; }

    /// <summary>The end of each process's log.</summary>
    public string Logs => First.Logs + Second.Logs;

    /// <summary>Skips the test where it cannot run.</summary>
    /// <param name="federated">Joins the second site to the first over the WAN. Otherwise each is a cluster of its own.</param>
    public static async Task<TwoSites> StartAsync(bool federated)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root");
        var sites = new TwoSites();
        try
        {
            // Datacenters talk over RPC and WAN gossip, and peers over the HTTP API.
            sites.Connect(routedPorts: federated ? "8300,8302,8443" : "8500,8443");
            string[] join = federated ? ["-hcl=primary_datacenter = \"dc1\"", "-retry-join-wan=" + sites.First.Address(1)] : [];
            await Task.WhenAll(sites.First.StartServerAsync([]), sites.Second.StartServerAsync(join));
            return sites;
        }
        catch
        {
            await sites.DisposeAsync();
            throw;
        }
    }

    /// <summary>Calls upstreams of the first site from several callers, which start before the change and go on after it.</summary>
    public async Task WithoutFailureAsync(string what, Func<Task> change, int[] ports, ITestOutputHelper output)
    {
        const int CallersForEachPort = 4;
        const int CallsAfterChange = 25;
        ConcurrentQueue<string> answers = [];
        var changed = new TaskCompletionSource();
        Task calling = Task.WhenAll(ports.SelectMany(static port => Enumerable.Repeat(port, CallersForEachPort)).Select(CallAsync));
        int during;
        try
        {
            await change();
            during = answers.Count;
        }
        finally
        {
            changed.SetResult();
            await calling;
        }

        string[] failed = [.. answers.Where(static answer => !answer.StartsWith("200"))];
        output.WriteLine($"{what}: {failed.Length} of {answers.Count} calls failed; {during} ended before the change was complete");
        Assert.True(failed.Length == 0, $"during {what}: {string.Join(", ", failed.Distinct())}{Logs}");

        async Task CallAsync(int port)
        {
            for (int after = 0; after < CallsAfterChange; after += changed.Task.IsCompleted ? 1 : 0)
            {
                answers.Enqueue(await First.CallAsync(port));
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await First.DisposeAsync();
        await Second.DisposeAsync();
        _namespaces.ForEach(static name => Ip($"netns del {name}"));
        Directory.Delete(_directory, recursive: true);
    }

    private static void Ip(string arguments)
    {
        var start = new ProcessStartInfo("ip", arguments) { UseShellExecute = false, RedirectStandardError = true };
        using Process process = Process.Start(start)!;
        string error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"ip {arguments}: {error}");
    }

    private void Connect(string routedPorts)
    {
        foreach (Site site in (Site[])[First, Second])
        {
            string name = site.Namespace;
            Ip($"netns add {name}");
            _namespaces.Add(name);
            Ip($"link add {name} type veth peer name eth0 netns {name}");
            Ip($"address add {site.HostAddress}/24 dev {name}");
            Ip($"link set {name} up");
            Ip($"-n {name} link set lo up");
            Ip($"-n {name} link set eth0 up");
            for (int number = 1; number <= Site.AddressCount; number++)
            {
                Ip($"-n {name} address add {site.Address(number)}/24 dev eth0");
            }
        }

        Ip($"-n {First.Namespace} link add wan type veth peer name wan netns {Second.Namespace}");
        foreach ((Site site, Site other) in ((Site, Site)[])[(First, Second), (Second, First)])
        {
            string filter = $"netns exec {site.Namespace} {Testbed.Program("iptables")} -A INPUT -i wan -p tcp --syn";
            Ip($"{filter} -m multiport ! --dports {routedPorts} -j REJECT --reject-with tcp-reset");
            Ip($"-n {site.Namespace} link set wan up");
            Ip($"-n {site.Namespace} route add {other.Subnet}.0/24 dev wan");
        }
    }
}
