using System.Globalization;

namespace K8sConsul.Chaos.Cluster;

/// <summary>
/// A namespace per machine, joined by a bridge whose own address the callers use. What is dropped is dropped where it arrives, by
/// the machine it comes from; callers are always let through.
/// </summary>
internal sealed class Network : IAsyncDisposable
{
    /// <summary>Guests take the addresses after those of the members in turn, so that nobody still tries to reach a new guest.</summary>
    private const int GuestAddresses = 200;

    private readonly HashSet<int> _machines = [];
    private readonly string _bridge = Name("br");
    private readonly string _subnet = string.Create(CultureInfo.InvariantCulture, $"10.{200 + (Environment.ProcessId % 50)}.{Environment.ProcessId / 50 % 250}");
    private int _guests;

    private Network(int members, bool hasNetem)
    {
        Members = members;
        HasNetem = hasNetem;
    }

    /// <summary>How many machines the cluster has.</summary>
    public int Members { get; }

    /// <summary>The kernel can delay, reorder and duplicate.</summary>
    public bool HasNetem { get; }

    public static string? WhyAbsent()
    {
        if (!string.Equals(Environment.UserName, "root", StringComparison.Ordinal))
        {
            return "network namespaces need root";
        }

        string? missing = Array.Find(["ip", "iptables", "tc"], program => !Command.IsInstalled(program));
        return missing is null ? null : "network namespaces need iproute2 and iptables: there is no " + missing;
    }

    /// <summary>Root in a container may still have no right to make one.</summary>
    public static async Task<string?> WhyRefusedAsync()
    {
        string probe = Name("try");
        (int code, string text) = await Command.TryAsync("ip", "netns", "add", probe);
        if (code != 0)
        {
            return "network namespaces cannot be made here: " + text;
        }

        (code, text) = await Command.TryAsync("ip", "netns", "exec", probe, "iptables", "-w", "-L", "-n");
        await Command.RunAsync("ip", "netns", "del", probe);
        return code == 0 ? null : "iptables does not work here: " + text;
    }

    public static async Task<Network> CreateAsync(int members)
    {
        string probe = Name("probe");
        await Command.RunAsync("ip", "netns", "add", probe);
        (int code, _) = await Command.TryAsync("ip", "netns", "exec", probe, "tc", "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms");
        await Command.RunAsync("ip", "netns", "del", probe);

        var network = new Network(members, hasNetem: code == 0);
        try
        {
            await network.BuildAsync();
            return network;
        }
        catch (ChaosException)
        {
            await network.DisposeAsync();
            throw;
        }
    }

    private async Task BuildAsync()
    {
        await Command.RunAsync("ip", "link", "add", _bridge, "type", "bridge");
        await Command.RunAsync("ip", "addr", "add", _subnet + ".1/24", "dev", _bridge);
        await Command.RunAsync("ip", "link", "set", _bridge, "up");
        for (int machine = 0; machine < Members; machine++)
        {
            await AddAsync(machine);
        }
    }

    public string Address(int machine) => string.Create(CultureInfo.InvariantCulture, $"{_subnet}.{10 + machine}");

    /// <summary>What starts a program at a machine's place and becomes it.</summary>
    public IEnumerable<string> Inside(int machine) => ["ip", "netns", "exec", Space(machine)];

    /// <summary>Nothing of <paramref name="from"/> arrives at <paramref name="to"/>, or only a share.</summary>
    public Task DropAsync(int from, int to, double share = 1) => share >= 1
        ? IptablesAsync(to, "-A", "INPUT", "-s", Address(from), "-j", "DROP")
        : IptablesAsync(
            to, "-A", "INPUT", "-s", Address(from), "-m", "statistic", "--mode", "random", "--probability",
            share.ToString("0.00", CultureInfo.InvariantCulture), "-j", "DROP");

    /// <summary>Only the packets up to a size arrive, and the sender is not told, as behind a tunnel with a wrong MTU.</summary>
    public Task DropLargeAsync(int from, int to, int bytesMax) => IptablesAsync(
        to, "-A", "INPUT", "-s", Address(from), "-m", "length", "--length", FormattableString.Invariant($"{bytesMax + 1}:"), "-j", "DROP");

    public Task ShapeAsync(int machine, params string[] netem) =>
        Command.RunAsync("ip", ["netns", "exec", Space(machine), "tc", "qdisc", "replace", "dev", "eth0", "root", "netem", .. netem]);

    public Task UnshapeAsync(int machine) => Command.RunAsync("ip", "netns", "exec", Space(machine), "tc", "qdisc", "del", "dev", "eth0", "root");

    /// <summary>Everything arrives everywhere again.</summary>
    public Task HealAsync() => Task.WhenAll(Enumerable.Range(0, Members).Select(machine => IptablesAsync(machine, "-F", "INPUT")));

    /// <returns>The number of a new machine, which no fault of the network affects.</returns>
    public async Task<int> AddGuestAsync()
    {
        int machine = Members + (_guests++ % GuestAddresses);
        await AddAsync(machine);
        return machine;
    }

    public async Task RemoveAsync(int machine)
    {
        _machines.Remove(machine);

        // The kernel keeps a namespace and its link until its last socket has timed out, and the next run needs the link's name.
        await Command.TryAsync("ip", "link", "del", Link(machine));
        await Command.TryAsync("ip", "netns", "del", Space(machine));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (int machine in _machines.ToList())
        {
            await RemoveAsync(machine);
        }

        await Command.TryAsync("ip", "link", "del", _bridge);
    }

    private async Task AddAsync(int machine)
    {
        _machines.Add(machine);
        string space = Space(machine);
        string outside = Link(machine);
        await Command.RunAsync("ip", "netns", "add", space);
        await Command.RunAsync("ip", "link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", space);
        await Command.RunAsync("ip", "link", "set", outside, "master", _bridge, "up");
        await Command.RunAsync("ip", "-n", space, "addr", "add", Address(machine) + "/24", "dev", "eth0");
        await Command.RunAsync("ip", "-n", space, "link", "set", "eth0", "up");
        await Command.RunAsync("ip", "-n", space, "link", "set", "lo", "up");
    }

    private Task IptablesAsync(int machine, params string[] rule) =>
        Command.RunAsync("ip", ["netns", "exec", Space(machine), "iptables", "-w", .. rule]);

    private static string Space(int machine) => Name("s" + machine);

    private static string Link(int machine) => Name("v" + machine);

    /// <summary>Short, since interfaces have names of up to 15 characters; by process, so that runs do not meet.</summary>
    private static string Name(string part) => string.Create(CultureInfo.InvariantCulture, $"kc{Environment.ProcessId}{part}");
}
