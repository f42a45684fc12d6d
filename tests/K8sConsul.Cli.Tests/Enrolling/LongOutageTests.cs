using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary>A whole cluster runs on a clock of the past, and then starts on the present one with expired certificates.</summary>
public sealed class LongOutageTests : IAsyncLifetime
{
    private readonly TestMachine[] _machines = [new("s1"), new("s2"), new("s3"), new("c1")];

    private TestMachine First => _machines[0];

    private TestMachine Client => _machines[^1];

    private string Root => First.Secrets.ManagementToken;

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        foreach (TestMachine machine in _machines)
        {
            await machine.DisposeAsync();
        }
    }

    [Fact]
    [FullTier(Part.Faults)]
    public async Task Three_servers_and_a_client_return_unattended_after_400_days()
    {
        string[] past = InThePast(days: 400);
        Array.ForEach(_machines, machine => machine.Launcher = past);
        await CreateClusterAsync();
        await Client.ReadAsync("kv put a 1", Root);
        foreach (TestMachine machine in _machines)
        {
            await machine.StopAsync();
            machine.Launcher = [];
        }

        await Task.WhenAll(_machines.Select(static machine => machine.StartProcessAsync()));

        Assert.Equal("1\n", await Client.ReadAsync("kv get a", Root));
        await WaitForVotersAsync();
    }

    private static string[] InThePast(int days)
    {
        string library = Directory.EnumerateDirectories("/usr/lib", "*-linux-gnu")
            .Select(static folder => Path.Combine(folder, "faketime", "libfaketimeMT.so.1"))
            .FirstOrDefault(File.Exists) ?? Testbed.Absent("libfaketime is not installed");
        return
        [
            "env", "LD_PRELOAD=" + library, FormattableString.Invariant($"FAKETIME=-{days}d"), "FAKETIME_DISABLE_SHM=1",
            "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1",
        ];
    }

    private async Task CreateClusterAsync()
    {
        await First.RunProcessAsync("init", $"-secrets={First.SecretsFile}");
        await First.StartProcessAsync();
        foreach (TestMachine machine in _machines[1..])
        {
            string role = machine == Client ? string.Empty : $" -server -ca-key-file={First.Machine.Paths.CaKey}";
            string created = await First.ReadAsync("cluster token create -format=json" + role, Root);
            await machine.RunProcessAsync("join", (string)JsonNode.Parse(created)!["Token"]!);
            await machine.StartProcessAsync();
        }

        await WaitForVotersAsync();
    }

    private Task WaitForVotersAsync() => Eventually.TrueAsync(
        "three servers vote and are healthy",
        async () => Regex.IsMatch((await First.RunAsync("operator autopilot state", Root)).Output, @"(?m)^Failure Tolerance: +1$"),
        static () => string.Empty);
}
