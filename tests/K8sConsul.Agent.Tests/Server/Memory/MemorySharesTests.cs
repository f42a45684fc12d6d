using System.Reflection;
using K8sConsul.Agent.Caching;
using K8sConsul.Api.Memory;

namespace K8sConsul.Server.Tests.Memory;

/// <summary>Checks the sums that the summary of <see cref="MemoryShares"/> and the page on sizing state.</summary>
public sealed class MemorySharesTests
{
    /// <summary>The heap with a limit of 256 MiB.</summary>
    private static readonly MemoryShares _shares = new(192 * 1024 * 1024);

    [Theory]
    [InlineData(false, 119)]
    [InlineData(true, 151)]
    public void The_worst_sum_of_a_leader_with_two_followers_is_as_stated(bool withQueues, int percent)
    {
        // The log's cache, the entries that are being applied, and those on their way to each follower.
        long raft = 4 * _shares.RaftBufferBytesMax;
        long worst = Enumerable.Range(0, 101).Select(part => _shares.RestoreBytesMax * part / 100).Max(data =>
            data + Requests(data, withQueues) + raft + _shares.SubscriptionBytesMax(data) + _shares.SubscriptionSendBytesMax);

        Assert.Equal(percent, PercentOf(worst));
    }

    [Theory]
    [InlineData(false, 112)]
    [InlineData(true, 121)]
    public void The_worst_sum_of_a_client_agent_is_as_stated(bool withQueues, int percent)
    {
        var cache = new CacheOptions { FetchRate = 1, FetchBurst = 1, Limits = new(TimeSpan.Zero, TimeSpan.Zero) };
        long views = _shares.ViewBytesMax + (_shares.ViewBytesMax / 4);
        long data = views + _shares.ProxyWatchBytesMax + _shares.OtherWatchBytesMax + cache.SizeBytesMax + cache.LongQuestionBytesMax;

        Assert.Equal(percent, PercentOf(data + Requests(data, withQueues)));
    }

    /// <summary>A new share must be added to the sums above, or be a part of the data.</summary>
    [Fact]
    public void The_sums_know_every_share()
    {
        string[] summed =
            ["RaftBuffer", "EssentialWrite", "SubscriptionSend", "Subscription", "Request", "Head", "View", "ProxyWatch", "OtherWatch"];

        // Applying an entry and decoding a body take what the data leaves.
        string[] ofData =
        [
            "Data", "EssentialData", "EnlargedData", "Replacement", "Allocated", "Restore", "RestoredChecks", "KeyHistory", "Entry",
            "Decoding",
        ];
        string[] ofSubscriptions = ["UnconfirmedSubscription"];
        IEnumerable<string> shares = typeof(MemoryShares).GetMembers(BindingFlags.Public | BindingFlags.Instance)
            .Select(member => member.Name)
            .Where(name => name.EndsWith("BytesMax", StringComparison.Ordinal) && !name.StartsWith("get_", StringComparison.Ordinal));

        Assert.Equal(summed.Concat(ofData).Concat(ofSubscriptions).Select(name => name + "BytesMax").Order(), shares.Order());
    }

    /// <summary>The requests in the queue of a share hold up to half as much as the share.</summary>
    private static long Requests(long data, bool withQueues)
    {
        long admitted = (2 * _shares.RequestBytesMax(data)) + _shares.HeadBytesMax(data);
        return admitted + (withQueues ? admitted / 2 : 0) + _shares.EssentialWriteBytesMax;
    }

    private static int PercentOf(long bytes) => (int)Math.Round(100.0 * bytes / _shares.HeapBytes);
}
