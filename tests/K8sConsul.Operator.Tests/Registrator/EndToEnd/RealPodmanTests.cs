using System.Text.Json.Nodes;

namespace K8sConsul.Registrator.Tests.EndToEnd;

/// <summary>The registrator beside a real Podman, which <c>tests/testbed/podman-engine</c> keeps apart from the machine.</summary>
[FullTier(Part.Controllers)]
public sealed class RealPodmanTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-podman-").FullName;

    private string Socket => Path.Combine(_folder, "socket");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_container_of_a_pod_is_registered_like_one_outside_of_it()
    {
        string podman = Testbed.Program("podman");
        await using var engine = new BackgroundProcess(Checkout.File("tests/testbed/podman-engine"), [_folder]);
        await engine.WaitUntilAsync("Podman listens", () => Task.FromResult(File.Exists(Socket)));
        await using var consul = new AgentProcess("host", _folder, "-server", "-bootstrap-expect=1");
        await consul.StartWithLeaderAsync();
        await RunAsync("pod create --name shop --share net --share-parent=false -p 8090:80 -p 127.0.0.1:8091:81");
        await RunAsync("run -d --pull never --pod shop -e SERVICE_80_NAME=web busybox sleep 3600");
        await RunAsync("run -d --pull never --pod shop -e SERVICE_81_NAME=admin busybox sleep 3600");
        await RunAsync("run -d --pull never -p 8092:80 -e SERVICE_80_NAME=solo busybox sleep 3600");

        await using (RegistratorProcess registrator = Start(consul, "-internal"))
        {
            await ExpectAsync(consul, registrator, "admin=10.88.0.2:81 solo=10.88.0.3:80 web=10.88.0.2:80");
        }

        await using (RegistratorProcess registrator = Start(consul, "-ip=192.0.2.1"))
        {
            await ExpectAsync(consul, registrator, "admin=192.0.2.1:8091 solo=192.0.2.1:8092 web=192.0.2.1:8090");
            await RunAsync("pod rm --force --time 0 shop");
            await ExpectAsync(consul, registrator, "solo=192.0.2.1:8092");
        }

        async Task RunAsync(string arguments)
        {
            await using var client = new BackgroundProcess(podman, [$"--url=unix://{Socket}", .. arguments.Split(' ')]);
            Assert.True(await client.WaitForExitAsync() == 0, client.Log + engine.Log);
        }
    }

    private RegistratorProcess Start(AgentProcess consul, string flag) => new(
        new Dictionary<string, string>(StringComparer.Ordinal) { ["DOCKER_HOST"] = $"unix://{Socket}" },
        "-explicit",
        flag,
        $"consul://127.0.0.1:{consul.HttpPort}");

    private static Task ExpectAsync(AgentProcess consul, RegistratorProcess registrator, string expected)
    {
        string seen = string.Empty;
        return Eventually.TrueAsync(
            $"the agent has {expected}",
            async () =>
            {
                JsonObject services = JsonNode.Parse(await consul.Http.GetStringAsync("/v1/agent/services"))!.AsObject();
                IEnumerable<string> places = services.Select(static one => one.Value!)
                    .Select(static service => $"{service["Service"]}={service["Address"]}:{service["Port"]}");
                seen = string.Join(' ', places.Order(StringComparer.Ordinal));
                return seen == expected;
            },
            () => $"{seen}\n{registrator.Log}");
    }
}
