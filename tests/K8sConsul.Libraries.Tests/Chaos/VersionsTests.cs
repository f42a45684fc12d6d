using K8sConsul.Chaos.Checks;

namespace K8sConsul.Chaos.Tests;

public sealed class VersionsTests
{
    [Fact]
    public void The_content_of_a_version_is_the_result_of_all_changes_up_to_it()
    {
        var items = new Dictionary<string, string>();
        Assert.Empty(Versions.ContentOf(0, Source.Keys));
        for (int version = 1; version < 100; version++)
        {
            items[Versions.Head] = Versions.Text(version);
            if (Versions.WrittenSlot(version) is { } written)
            {
                Assert.True(items.TryAdd(written, Versions.Text(version)));
            }

            if (Versions.DeletedSlot(version) is { } deleted)
            {
                Assert.True(items.Remove(deleted));
            }

            string content = Versions.Describe(items.Select(item => (item.Key, item.Value)));
            Assert.Equal(content, Versions.ContentOf(version, Source.Keys));
            Assert.Equal(version, Versions.Of(content));
        }
    }

    [Fact]
    public void The_catalog_shows_only_even_versions()
    {
        Assert.Equal("slot1=2 slot2=4", Versions.ContentOf(4, Source.Catalog));
        Assert.Equal("slot1=2 slot2=4", Versions.ContentOf(5, Source.Catalog));
        Assert.Equal(6, Versions.NextVisible(4, Source.Catalog));
        Assert.Equal(5, Versions.NextVisible(4, Source.Health));
    }
}
