using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using static K8sConsul.Controllers.Tests.Support.TestServices;

namespace K8sConsul.Controllers.Tests.Caching;

public sealed class ObjectCacheTests
{
    private readonly ObjectCache<V1Service> _cache = new();

    public ObjectCacheTests() => _cache.Replace([Create("a", 1), Create("b", 2)]);

    [Fact]
    public void A_list_tells_only_what_differs_from_the_copy()
    {
        IReadOnlyList<ObjectChange<V1Service>> changes = _cache.Replace([Create("a", 1), Create("c", 5)]);
        Assert.Equal(["b@2 -> -", "- -> c@5"], changes.Select(Text));
        Assert.Equal(["a@1", "c@5"], _cache.Objects.Values.Select(Describe));
    }

    [Theory]
    [InlineData(WatchEventType.Added, "c", 3, "c", "- -> c@3", "a@1 b@2 c@3")]
    [InlineData(WatchEventType.Modified, "a", 3, "a", "a@1 -> a@3", "a@3 b@2")]
    [InlineData(WatchEventType.Deleted, "a", 3, "a", "a@1 -> -", "b@2")]
    [InlineData(WatchEventType.Modified, "a", 1, "a", null, "a@1 b@2")] // Told twice.
    [InlineData(WatchEventType.Deleted, "c", 3, "c", null, "a@1 b@2")] // Told after the list that lacks it.
    [InlineData(WatchEventType.Deleted, "a", 3, "former a", null, "a@1 b@2")] // Another object has the name now.
    [InlineData(WatchEventType.Added, "a", 3, "next a", "a@1 -> a@3", "a@3 b@2")] // The deletion of the former one was never told.
    public void An_event_changes_the_copy_when_it_says_something_new(
        WatchEventType type, string name, long version, string uid, string? change, string copy)
    {
        ObjectChange<V1Service>? told = _cache.Apply(new WatchEvent<V1Service>(type, Create(name, version, uid)));
        Assert.Equal(change, told is { } found ? Text(found) : null);
        Assert.Equal(copy, string.Join(' ', _cache.Objects.Values.Select(Describe)));
    }

    private static string Text(ObjectChange<V1Service> change) => $"{Describe(change.Before)} -> {Describe(change.After)}";
}
