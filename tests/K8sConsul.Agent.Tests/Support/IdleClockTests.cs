using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;
using Xunit.Sdk;

namespace K8sConsul.Agent.Tests.Support;

[Collection(nameof(IdleClock))]
public sealed class IdleClockTests(IdleClock clock)
{
    [Fact]
    public async Task Computing_sending_and_saving_take_no_time()
    {
        using var directory = new TemporaryDirectory();
        using var socket = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        byte[] data = new byte[1_000_000];
        await clock.UntilAsync(static () => true, "the process is idle");
        DateTimeOffset started = clock.Time.GetUtcNow();

        for (int round = 0; round < 50; round++)
        {
            Task<UdpReceiveResult> receiving = socket.ReceiveAsync();
            byte[] hash = await Task.Run(() => SHA256.HashData(data));
            await socket.SendAsync(hash, (IPEndPoint)socket.Client.LocalEndPoint!);
            byte[] received = (await receiving.InTimeAsync()).Buffer;
            await LongWork.RunAsync(() => Save(Path.Combine(directory.Path, "file"), received), CancellationToken.None);
        }

        Assert.Equal(started, clock.Time.GetUtcNow());
    }

    [Fact]
    public async Task A_wait_ends_in_the_step_in_which_its_condition_begins_to_hold()
    {
        await clock.UntilAsync(static () => true, "the process is idle");
        DateTimeOffset started = clock.Time.GetUtcNow();
        Task delay = Task.Delay(TimeSpan.FromSeconds(3), clock.Time);

        await clock.UntilAsync(() => delay.IsCompleted, "the delay ends");

        Assert.Equal(started.AddSeconds(3), clock.Time.GetUtcNow());
    }

    [Fact]
    public async Task A_wait_that_never_ends_fails_and_says_what_it_waited_for()
    {
        FailException failure = await Assert.ThrowsAsync<FailException>(() => clock.UntilAsync(static () => false, "the impossible"));

        Assert.EndsWith("of the manual clock: the impossible", failure.Message, StringComparison.Ordinal);
    }

    private static void Save(string path, byte[] bytes)
    {
        using FileStream file = File.Create(path);
        file.Write(bytes);
        file.Flush(flushToDisk: true);
    }
}
