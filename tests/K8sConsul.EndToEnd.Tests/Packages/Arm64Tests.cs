namespace K8sConsul.EndToEnd.Tests.Packages;

/// <summary>Runs the program of <c>.ci/release --cross-arm64</c> under QEMU, which does not reproduce ARM's weak memory ordering.</summary>
[FullTier(Part.Packages)]
public sealed class Arm64Tests
{
    [Fact]
    public async Task A_cluster_with_encrypted_gossip_and_ACLs_keeps_a_write_when_its_leader_is_killed()
    {
        string qemu = Testbed.Program("qemu-aarch64-static");
        string folder = Checkout.File("artifacts/release-arm64");
        if (!File.Exists(Path.Combine(folder, "SHA256SUMS")))
        {
            Testbed.Absent("no program for arm64 is built: .ci/release --cross-arm64");
        }

        using var shell = new Shell(AgentProcess.Program);
        string key = await ReleaseTests.RunAsync(shell, $"""
            tar -xzf '{folder}'/k8s-consul_*_linux_arm64.tar.gz consul
            printf '#!/bin/sh\nexec %s -L %s/arm64 %s/consul "$@"\n' '{qemu}' '{Testbed.Folder}' "$PWD" >emulated
            chmod +x emulated
            ./emulated keygen
            """);
        string program = Path.Combine(shell.Directory, "emulated");
        await using Cluster cluster = await Cluster.StartWithAclsAsync(program, servers: 3, clients: 1, "-encrypt=" + key.Trim());
        await cluster.WaitForVotersAsync();
        AgentProcess client = cluster.Clients[0];
        await client.PutKeyAsync("greeting", "hello");

        await (await cluster.LeaderAsync()).KillAsync();
        await cluster.LeaderAsync();

        string value = await Eventually.GetAsync<string>(
            "the new leader answers", async () => await client.Http.GetStringAsync("/v1/kv/greeting?raw&consistent"), () => client.Log);
        Assert.Equal("hello", value);
    }
}
