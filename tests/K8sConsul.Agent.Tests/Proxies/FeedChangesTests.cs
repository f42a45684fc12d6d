using K8sConsul.Mesh;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>A proxy refuses changes that do not fit its feed. <see cref="MeshDirectoryPropertyTests"/> has those that do.</summary>
public sealed class FeedChangesTests
{
    private static readonly ProxyFeed _known = new() { Hash = "known", Upstreams = [new(), new()] };

    [Theory]
    [InlineData("other", 0, 0, 1)]
    [InlineData("known", -1, 0, 1)]
    [InlineData("known", 3, 0, 1)]
    [InlineData("known", 1, 2, 1)]
    [InlineData("known", 1, -1, 1)]
    [InlineData("known", 1, int.MaxValue, 1)]
    [InlineData("known", 0, 0, 0)]
    [InlineData("known", 0, 0, 2)]
    public void Changes_that_do_not_fit_are_refused(string since, int at, int removed, int added)
    {
        var changes = new FeedChanges { Since = since, Upstreams = [new() { At = at, Removed = removed, Added = added }] };

        Assert.Throws<MeshFormatException>(() => FeedChanges.Apply(_known, new ProxyFeed { Changes = changes, Upstreams = [new()] }));
    }
}
