using System.IO.Compression;
using System.Security.Cryptography;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Memory;

public sealed class SharedResponseTests
{
    private const int MiB = 1024 * 1024;
    private const int Transfers = 20;

    /// <summary>Reads get 25 MiB of it, and shared bodies half of those.</summary>
    private readonly MemoryBudget _budget = new(new FakeHeap(100 * MiB), new ManualTime());

    private int _renderings;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(900, false, 1)]
    [InlineData(900, true, 1)]
    [InlineData(5_000, false, 2)]
    [InlineData(5_000, true, 2)]
    public async Task A_body_is_encoded_and_counted_once_for_all_transfers(int kilobytes, bool compresses, int renderings)
    {
        (SharedResponse shared, byte[] expected) = Share(kilobytes);

        ResponseTransfer[] transfers = await AdmitAsync(shared, Transfers, compresses);

        // The first rendering only finds out whether the body is large.
        Assert.Equal(renderings, _renderings);
        long sentBytes = transfers[0].Length!.Value;
        long sharedBytes = _budget.Reads.UsedBytes - (Transfers * ResponseTransfer.OnePieceBytesMax);
        Assert.InRange(sharedBytes, sentBytes, sentBytes + (2 * MiB));
        foreach (ResponseTransfer transfer in transfers)
        {
            Assert.Equal(expected, await SendAsync(transfer, compresses));
        }

        Assert.Equal((renderings, 0L), (_renderings, _budget.Reads.UsedBytes));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_room_for_the_body_each_transfer_encodes_its_own(bool compresses)
    {
        (SharedResponse shared, byte[] expected) = Share(kilobytes: 4_000);
        ResponseTransfer other = (await AdmitAsync(Share(kilobytes: 11_000).Shared, count: 1, compresses: false))[0];
        Assert.NotNull(other.Length);

        ResponseTransfer[] transfers = await AdmitAsync(shared, count: 3, compresses);

        other.Dispose();
        Assert.InRange(_budget.Reads.UsedBytes, 1, 4 * MiB);
        foreach (ResponseTransfer transfer in transfers)
        {
            Assert.Null(transfer.Length);
            Assert.Equal(expected, await SendAsync(transfer, compresses));
        }

        Assert.Equal(0, _budget.Reads.UsedBytes);
    }

    [Fact]
    public async Task A_transfer_that_is_not_admitted_leaves_the_body()
    {
        (SharedResponse shared, _) = Share(kilobytes: 100);
        using MemoryLease others = _budget.Reads.Acquire(_budget.Reads.CapacityBytes - 200_000);
        long before = _budget.Reads.UsedBytes;

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ResponseTransfer
            .AdmitAsync(_budget, shared.NewResponse(), "GET", compresses: false, new CancellationToken(canceled: true)).InTimeAsync());

        Assert.Equal(before, _budget.Reads.UsedBytes);
    }

    [Fact]
    public void A_caller_in_the_process_gets_a_large_body_whole()
    {
        (SharedResponse shared, byte[] expected) = Share(kilobytes: 2_000);
        using ApiResponse response = shared.NewResponse();

        Assert.False(response.TryGetBody(MiB, out _));
        Assert.True(response.TryGetBody(4 * MiB, out _));
        Assert.Equal(expected, response.Body.ToArray());
    }

    private static async Task<byte[]> SendAsync(ResponseTransfer transfer, bool compresses)
    {
        using var sent = new MemoryStream();
        using (transfer)
        {
            await transfer.SendAsync(sent.WriteAsync).InTimeAsync();
        }

        if (!compresses)
        {
            return sent.ToArray();
        }

        sent.Position = 0;
        using var unpacked = new MemoryStream();
        await using var gzip = new GZipStream(sent, CompressionMode.Decompress);
        await gzip.CopyToAsync(unpacked, Stop);
        return unpacked.ToArray();
    }

    private Task<ResponseTransfer[]> AdmitAsync(SharedResponse shared, int count, bool compresses) => Task.WhenAll(Enumerable
        .Range(0, count)
        .Select(_ => ResponseTransfer.AdmitAsync(_budget, shared.NewResponse(), "GET", compresses, Stop).InTimeAsync()));

    private (SharedResponse Shared, byte[] Body) Share(int kilobytes)
    {
        string[] items = [.. Enumerable.Range(0, kilobytes).Select(static _ => Convert.ToHexString(RandomNumberGenerator.GetBytes(500)))];
        using ApiResponse alone = Render();
        _renderings = 0;
        return (new SharedResponse(Render), alone.Body.ToArray());

        ApiResponse Render()
        {
            Interlocked.Increment(ref _renderings);
            return ApiResponse.Json(
                TestServer.Request("GET", "/"), json => RecordJson.WriteList(json, items, static (json, item) => json.String(item)));
        }
    }
}
