using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Membership.AutoJoin;

public sealed class JoinCommandTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData("", "")]
    [InlineData(" 10.0.0.1\t10.0.0.2:8311\r\n\"10.0.0.3\"\n", "10.0.0.1 10.0.0.2:8311 10.0.0.3")]
    [InlineData("fd00::1 [fd00::2]:8311 fe80::1%3", "fd00::1 [fd00::2]:8311 fe80::1%3")]
    public void The_output_is_a_list_of_addresses(string output, string expected) =>
        Assert.Equal(expected, string.Join(' ', JoinCommand.AddressesIn(output)));

    [Theory]
    [InlineData("None")]
    [InlineData("404")]
    [InlineData("0x7f.0.0.1")]
    [InlineData("10.0.0.1:99999")]
    [InlineData("exec=id")]
    [InlineData("\"")]
    public void Another_word_fails_the_whole_output(string word) => Assert.Equal(
        "word 2 of the command's output is not an IP address",
        Assert.Throws<DiscoveryException>(() => JoinCommand.AddressesIn("10.0.0.1 " + word)).Message);

    [Fact]
    public async Task Standard_error_is_not_output() =>
        Assert.Equal(["10.0.0.1"], await RunAsync("sh", "-c", "echo 10.0.0.1; head -c 200000 /dev/zero >&2"));

    [Theory]
    [InlineData("echo $(echo)", "word 1 of the command's output is not an IP address")]
    [InlineData("/absent SECRET", "/absent: fork/exec /absent: no such file or directory")]
    [InlineData("yes 10.0.0.1", "yes: printed more than 65536 bytes")]
    public async Task A_failure_says_why(string command, string expected) =>
        Assert.Equal(expected, (await Assert.ThrowsAsync<DiscoveryException>(() => RunAsync(command.Split(' ')))).Message);

    [Fact]
    public async Task An_error_text_does_not_repeat_the_arguments()
    {
        const string Script = "echo 10.0.0.1; printf 'bad %s\\nbad %s' \"$0\" \"${1#*=}\" >&2; exit 3";
        DiscoveryException failure = await Assert.ThrowsAsync<DiscoveryException>(() => RunAsync("sh", "-c", Script, "FIRST", "-t=SECOND"));
        Assert.Equal("sh: exit status 3: bad hidden\\nbad hidden", failure.Message);
    }

    [Fact]
    public async Task A_command_that_hangs_is_killed()
    {
        Task<IReadOnlyList<string>> run = RunAsync("sleep", "600");
        await Eventually.TrueAsync(() => _time.Armed > 0, "the timeout is armed");
        _time.Advance(JoinCommand.Timeout);
        Assert.Equal("sleep: did not finish within 30s", (await Assert.ThrowsAsync<DiscoveryException>(() => run)).Message);
    }

    [Fact]
    public async Task A_descendant_that_holds_the_output_is_killed_after_its_parent_has_exited()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "reads /proc");
        string file = Path.GetTempFileName();
        try
        {
            Task<IReadOnlyList<string>> run = RunAsync("sh", "-c", "sleep 600 & echo $$ $! >\"$0\"", file);
            await Eventually.TrueAsync(() => _time.Armed > 0 && Ids() is [var shell, _] && !IsRunning(shell), "the shell exits");
            Assert.True(IsRunning(Ids()[1]));

            _time.Advance(JoinCommand.Timeout);

            await Assert.ThrowsAsync<DiscoveryException>(() => run);
            await Eventually.TrueAsync(() => !IsRunning(Ids()[1]), "the descendant is killed");
        }
        finally
        {
            File.Delete(file);
        }

        string[] Ids() => File.ReadAllText(file).Trim().Split(' ');
    }

    [Fact]
    public async Task The_status_has_the_error_of_a_lookup_beside_that_of_an_address()
    {
        SkipOnWindows();
        string closed = $"127.0.0.1:{Ports.Take()}";
        await using OurAgent agent = await OurAgent.StartAsync($"""retry_join = ["{closed}", "exec=false"]""");
        string status = string.Empty;

        await agent.UntilAsync("the join fails", async () =>
        {
            status = await agent.Http.GetStringAsync("/v1/agent/status");
            return status.Contains(closed, StringComparison.Ordinal);
        });

        Assert.Contains("false: exit status 1", status, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_API_refuses_a_lookup_without_repeating_it()
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty);

        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/agent/join/provider=aws secret_access_key=SECRET", null);

        string error = await response.Content.ReadAsStringAsync();
        Assert.StartsWith("Only an address can be joined", error, StringComparison.Ordinal);
        Assert.DoesNotContain("SECRET", error, StringComparison.Ordinal);
    }

    [Fact]
    public void The_error_of_a_join_lists_only_the_first_addresses()
    {
        var result = new JoinResult(0, [.. Enumerable.Range(1, 1000).Select(static number => $"Failed to join {number}")]);

        Assert.StartsWith("1000 errors occurred:", result.ErrorText, StringComparison.Ordinal);
        Assert.EndsWith("Failed to join 20\n\t* and 980 more\n\n", result.ErrorText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("No servers to join: servers: exit status 1: cannot decrypt the credentials", false)]
    [InlineData("exec=crypto found no address; Failed to join 127.0.0.1: connection refused", false)]
    [InlineData("exec=servers found no address; Failed to join 127.0.0.1: No installed keys could decrypt the message", true)]
    public void The_error_of_a_lookup_is_not_taken_for_a_wrong_gossip_key(string error, bool expected) =>
        Assert.Equal(expected, ErrorKinds.OfJoin(error) == ErrorKind.WrongGossipKey);

    [Fact]
    public async Task An_entry_that_fails_leaves_the_others_and_logs_no_secret()
    {
        SkipOnWindows();
        var log = new CollectingLogger<JoinTargets>();
        string[] entries = ["exec=false SECRET", "a:1", "secret_access_key=SECRET", "exec=echo 10.0.0.1", "exec=true SECRET"];

        var (addresses, errors) = await new JoinTargets(_time, log).FindAsync("LAN", entries, CancellationToken.None).InTimeAsync();

        Assert.Equal(["a:1", "10.0.0.1"], addresses);
        Assert.Equal(["false: exit status 1: ", "no provider", "exec=true hidden found no address"], errors);
        Assert.Contains(log.Lines, line => line.Contains("address=exec=false hidden ", StringComparison.Ordinal));
        Assert.DoesNotContain("SECRET", string.Concat(log.Lines));
    }

    /// <summary>A zombie does not count.</summary>
    private static bool IsRunning(string processId)
    {
        try
        {
            return !File.ReadAllText($"/proc/{processId}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static void SkipOnWindows() => Assert.SkipWhen(OperatingSystem.IsWindows(), "needs POSIX programs");

    private Task<IReadOnlyList<string>> RunAsync(params string[] command)
    {
        SkipOnWindows();
        return JoinCommand.RunAsync(command, _time, CancellationToken.None).InTimeAsync();
    }
}
