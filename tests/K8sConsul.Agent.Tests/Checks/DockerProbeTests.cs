using K8sConsul.Agent.Checks;
using K8sConsul.Agent.Checks.Probes;
using K8sConsul.State.Records;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Agent.Tests.Checks;

/// <summary>What an engine may answer, and what the check makes of it. RealDockerCheckTests runs programs in a real one.</summary>
public sealed class DockerProbeTests
{
    private const int OutputMax = 200;

    [Fact]
    public async Task A_program_is_run_by_three_calls()
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        foreach ((string host, string prefix) in new[] { (docker.UnixHost, ""), (docker.TcpHost, ""), (docker.TcpHost + "/below/", "/below") })
        {
            docker.Requests.Clear();
            Assert.Equal(CheckResult.Passing("output"), await RunAsync(host, "web"));
            Assert.Equal(
                [
                    $$"""POST {{prefix}}/containers/web/exec {"AttachStdout":true,"AttachStderr":true,"Cmd":["test","-e","/a b"]}""",
                    $$"""POST {{prefix}}/exec/run/start {"Detach":false,"Tty":true}""",
                    $"GET {prefix}/exec/run/json",
                ],
                docker.Requests);
        }
    }

    [Theory]
    [InlineData("../../x", "/containers/..%2F..%2Fx/exec")]
    [InlineData("..", "/containers/../exec")]
    [InlineData("a?b#c", "/containers/a%3Fb%23c/exec")]
    public async Task A_container_s_name_stays_in_its_place(string container, string path)
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        await RunAsync(docker.UnixHost, container);
        Assert.StartsWith($"POST {path} ", docker.Requests.First(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_exit_code_counts_once_the_program_has_ended()
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        int asked = 0;
        docker.Inspect = context => FakeDocker.WriteAsync(
            context, 200, ++asked < 3 ? """{"Running":true,"ExitCode":null}""" : """{"Running":false,"ExitCode":1}""");
        Assert.Equal(new CheckResult(CheckStatus.Warning, "output"), await RunAsync(docker.UnixHost));
        Assert.Equal(3, asked);
    }

    [Fact]
    public async Task A_connection_that_breaks_ends_the_output_and_not_the_check()
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        docker.Start = static context =>
        {
            // The server closes the connection, as the rest does not come.
            context.Response.ContentLength = 100;
            return context.Response.WriteAsync("begun");
        };
        Assert.Equal(CheckResult.Passing("begun"), await RunAsync(docker.UnixHost));
    }

    [Fact]
    public async Task A_program_that_takes_too_long_is_critical_with_its_output()
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        docker.Start = static async context =>
        {
            await context.Response.WriteAsync("begun");
            await context.Response.Body.FlushAsync();
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ContinueWith(static _ => { }, TaskScheduler.Default);
        };
        Assert.Equal(
            CheckResult.Critical("Timed out (5s) running check\n\nbegun"),
            await RunAsync(docker.UnixHost, timeout: CheckCases.AfterFirstOutput));
    }

    [Theory]
    [InlineData(200, """{"Running":false,"ExitCode":137}""")]
    [InlineData(404, "{}")]
    public async Task No_program_is_started_beside_one_that_took_too_long(int status, string ended)
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        var time = new ManualTime();
        using DockerProbe probe = new(docker.UnixHost, time);
        TimeSpan timeout = TimeSpan.FromMilliseconds(1);
        var check = new CheckDefinitionRecord { DockerContainerId = "web", ScriptArgs = ["sleep", "9"], Timeout = timeout };
        docker.Inspect = static context => FakeDocker.WriteAsync(context, 200, """{"Running":true,"ExitCode":null}""");
        Task<CheckResult> first = probe.RunAsync(check, OutputMax, TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(() => time.Armed == 2, "the probe waits for its timeout and for its next poll");
        time.Advance(timeout);
        Assert.Equal(CheckResult.Critical("Timed out (1ms) running check\n\noutput"), await first.InTimeAsync());

        docker.Requests.Clear();
        Assert.Equal(
            CheckResult.Critical("The program of an earlier run, which timed out, has not ended"),
            await probe.RunAsync(check, OutputMax, TestContext.Current.CancellationToken));
        Assert.Equal(["GET /exec/run/json"], docker.Requests);

        int asked = 0;
        docker.Inspect = context => asked++ == 0 ? FakeDocker.WriteAsync(context, status, ended) : FakeDocker.WriteAsync(context, 200, """{"Running":false,"ExitCode":0}""");
        Assert.Equal(CheckResult.Passing("output"), await probe.RunAsync(check, OutputMax, TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData(404, "{}", "create exec failed for unknown container web")]
    [InlineData(409, "{}", "create exec failed since container web is paused or stopped")]
    [InlineData(500, "no", "create exec failed for container web with status 500: no")]
    [InlineData(301, "", "create exec failed for container web with status 301: ")]
    [InlineData(201, "{}", "create exec response for container web cannot be parsed: ")]
    [InlineData(201, "[", "create exec response for container web cannot be parsed: ")]
    [InlineData(201, """{"Id":1}""", "create exec response for container web cannot be parsed: ")]
    public async Task An_engine_that_does_not_prepare_the_run_makes_the_check_critical(int status, string body, string output)
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        docker.Create = context => FakeDocker.WriteAsync(context, status, body);
        CheckResult result = await RunAsync(docker.UnixHost);
        Assert.Equal(CheckStatus.Critical, result.Status);
        Assert.StartsWith(output, result.Output, StringComparison.Ordinal);
        Assert.Single(docker.Requests);
    }

    [Theory]
    [InlineData(404, "{}", "start exec failed for container web: invalid exec id run")]
    [InlineData(409, "{}", "start exec failed since container web is paused or stopped")]
    [InlineData(500, "no", "start exec failed for container web with status 500: no")]
    public async Task An_engine_that_does_not_start_the_run_makes_the_check_critical(int status, string body, string output)
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        docker.Start = context => FakeDocker.WriteAsync(context, status, body);
        Assert.Equal(CheckResult.Critical(output), await RunAsync(docker.UnixHost));
    }

    [Theory]
    [InlineData(404, "{}", "inspect exec failed for container web: invalid exec id run")]
    [InlineData(500, "no", "inspect exec failed for container web with status 500: no")]
    [InlineData(200, """{"Running":false,"ExitCode":null}""", "inspect exec response for container web cannot be parsed: ")]
    public async Task An_engine_that_does_not_tell_the_exit_code_makes_the_check_critical(int status, string body, string output)
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        docker.Inspect = context => FakeDocker.WriteAsync(context, status, body);
        CheckResult result = await RunAsync(docker.UnixHost);
        Assert.Equal(CheckStatus.Critical, result.Status);
        Assert.StartsWith(output, result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Long_answers_are_cut()
    {
        await using FakeDocker docker = await FakeDocker.StartAsync();
        docker.Start = static context => FakeDocker.WriteAsync(context, 200, new string('a', 5000) + "end");
        CheckResult written = await RunAsync(docker.UnixHost);
        Assert.Equal(CheckResult.Passing($"Captured {OutputMax} of 5003 bytes\n...\n{new string('a', OutputMax - 3)}end"), written);

        docker.Create = static context => FakeDocker.WriteAsync(context, 500, new string('a', 3 << 20));
        CheckResult refused = await RunAsync(docker.UnixHost);
        Assert.StartsWith("create exec failed for container web with status 500: aaa", refused.Output, StringComparison.Ordinal);
        Assert.InRange(refused.Output.Length, OutputMax, OutputMax + 50);
    }

    [Theory]
    [InlineData("/var/run/docker.sock")]
    [InlineData("ssh://user@host")]
    [InlineData("unix://")]
    [InlineData("tcp://")]
    public async Task A_DOCKER_HOST_that_is_no_address_makes_the_check_critical(string host)
    {
        Assert.Equal(CheckResult.Critical($"unable to parse docker host `{host}`"), await RunAsync(host));
    }

    [Fact]
    public async Task An_engine_that_is_away_makes_the_check_critical()
    {
        string path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        Assert.Equal(
            CheckResult.Critical(
                $"create exec failed for container a/b: Post \"http://{Uri.EscapeDataString(path)}/containers/a%2Fb/exec\": dial unix {path}: connect: no such file or directory"),
            await RunAsync("unix://" + path, "a/b", outputMax: 4096));
    }

    private static async Task<CheckResult> RunAsync(string host, string container = "web", TimeSpan timeout = default, int outputMax = OutputMax)
    {
        using DockerProbe probe = new(host, TimeProvider.System);
        var check = new CheckDefinitionRecord { DockerContainerId = container, ScriptArgs = ["test", "-e", "/a b"], Timeout = timeout };
        return await probe.RunAsync(check, outputMax, TestContext.Current.CancellationToken);
    }
}
