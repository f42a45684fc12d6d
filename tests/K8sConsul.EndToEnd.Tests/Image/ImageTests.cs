namespace K8sConsul.EndToEnd.Tests.Image;

/// <summary>The image starts as HashiCorp's does, so that a Compose file or a script written for that works with ours.</summary>
[RunsAgainIn(Part.Packages)]
public sealed class ImageTests
{
    private const string ProcessStates = "sh -c 'cat /proc/[0-9]*/status | grep ^State:'";

    [Theory]
    [InlineData("version", "Consul v1.22.0")]
    [InlineData("kv get -h", "Usage: consul kv get")]
    [InlineData("-version", "Consul v1.22.0")]
    [InlineData("/bin/consul version", "Consul v1.22.0")]
    [InlineData("consul-template -version", "consul-template v")]
    [InlineData("consul-cni install -bin-dir=/tmp", "Installed /tmp/k8sconsul-cni")]
    [InlineData("sh -c 'id -u && curl --version && jq --version'", "0\ncurl ")]
    public async Task The_command_line_and_other_programs_run(string command, string expected)
    {
        await using var containers = new Containers();
        Assert.Contains(expected, await containers.PrintAsync(command), StringComparison.Ordinal);
    }

    /// <summary>"docker run" without arguments is a development agent. A mounted folder belongs to root, who started the container and whom the agent is not.</summary>
    [Fact]
    public async Task Started_as_root_the_agent_is_another_user_and_writes_into_a_folder_of_root()
    {
        await using var containers = new Containers();
        await containers.StartAsync("dev", "", "");
        await containers.PrintsAsync($"curl -s http://{await containers.AddressAsync("dev")}:8500/v1/catalog/nodes", "\"Node\"");
        await containers.StartAsync("one", $"-v '{containers.Folder}/data:/consul/data'", "agent -server -bootstrap-expect=1");
        await containers.PrintsAsync($"docker exec {containers.Name("one")} consul kv put a b", "Success!");
        Assert.Equal("100", (await containers.ExecuteAsync("one", "sh -c 'stat -c %u /proc/$(pidof consul)'")).Trim());
        Assert.Equal("100:1000", (await containers.RunAsync($"stat -c %u:%g '{containers.Folder}/data'")).Trim());
    }

    [Fact]
    public async Task Any_user_may_run_it()
    {
        await using var containers = new Containers();
        await containers.StartAsync("one", "--user 4321:4321 -e 'CONSUL_LOCAL_CONFIG={\"datacenter\": \"dc2\"}'", "agent -server -bootstrap-expect=1");
        await containers.PrintsAsync($"docker exec {containers.Name("one")} consul kv put a b", "Success!");
        Assert.Contains("dc2", await containers.ExecuteAsync("one", "consul members"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_container_creates_a_secure_cluster_and_another_joins_it_and_stays_a_member()
    {
        await using var containers = new Containers();
        await containers.StartAsync("s1", "-e CONSUL_CLUSTER_INIT=1 -e 'CONSUL_CLUSTER_OPTIONS=-node=s1 -servers=1'", "agent");
        await containers.PrintsAsync($"! docker exec {containers.Name("s1")} consul info 2>&1", "Permission denied");
        string root = (await containers.ExecuteAsync("s1", "jq -r .ManagementToken /consul/data/secrets.json")).Trim();
        await containers.PrintsAsync($"docker exec {containers.Name("s1")} consul kv put -token={root} a stored", "Success!");
        string token = (await containers.ExecuteAsync("s1", $"consul cluster token create -token={root}")).Trim();
        string volume = $"-v '{containers.Folder}/c1:/consul/data'";

        await containers.StartAsync("c1", $"{volume} -e 'CONSUL_CLUSTER_JOIN={token}' -e CONSUL_CLUSTER_OPTIONS=-node=c1", "agent");
        await containers.PrintsAsync($"docker exec {containers.Name("c1")} consul kv get -token={root} a", "stored");
        await containers.RunAsync($"docker stop {containers.Name("c1")}");
        await containers.StartAsync("successor", volume, "agent");

        await containers.PrintsAsync($"docker exec {containers.Name("successor")} consul kv get -token={root} a", "stored");
    }

    /// <summary>A folder for nothing but reading, as ConfigMaps are, keeps its owner.</summary>
    [Fact]
    public async Task Configuration_may_be_mounted_to_be_read_only()
    {
        await using var containers = new Containers();
        await containers.RunAsync("""mkdir config && echo '{"datacenter": "dc3"}' >config/a.json""");
        await containers.StartAsync("one", $"-v '{containers.Folder}/config:/consul/config:ro'", "agent -dev");
        await containers.PrintsAsync($"docker exec {containers.Name("one")} consul members", "dc3");
        Assert.Equal("0", (await containers.RunAsync("stat -c %u config")).Trim());
    }

    [Fact]
    public async Task Addresses_come_from_interfaces()
    {
        await using var containers = new Containers();
        await containers.StartAsync("one", "-e CONSUL_BIND_INTERFACE=eth0 -e CONSUL_CLIENT_INTERFACE=eth0", "agent -dev");
        string address = await containers.AddressAsync("one");
        await containers.PrintsAsync($"docker exec -e CONSUL_HTTP_ADDR={address}:8500 {containers.Name("one")} consul members", address + ":8301");
    }

    /// <summary>Process 1 gets the orphans: of script checks that start programs of their own, and of "docker exec".</summary>
    [Fact]
    public async Task Orphans_are_reaped_and_a_stopped_container_leaves_in_time()
    {
        await using var containers = new Containers();
        await containers.StartAsync("one", "", "agent -dev");
        await containers.PrintsAsync($"docker exec {containers.Name("one")} consul members", "alive");
        await containers.ExecuteAsync("one", "sh -c 'sh -c \"sleep 0.1 &\"'");
        await containers.PrintsAsync($"docker exec {containers.Name("one")} sh -c 'pidof sleep || echo exit $?'", "exit 1\n");
        Assert.DoesNotContain("zombie", await containers.ExecuteAsync("one", ProcessStates), StringComparison.Ordinal);
        await containers.RunAsync($"docker stop -t 30 {containers.Name("one")}");
        Assert.DoesNotContain("137", await containers.RunAsync("docker inspect -f '{{.State.ExitCode}}' " + containers.Name("one")), StringComparison.Ordinal);
    }
}
