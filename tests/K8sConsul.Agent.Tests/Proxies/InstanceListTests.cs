using System.Text;
using System.Text.Json;
using K8sConsul.Agent.Proxies;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Tests.Proxies;

public sealed class InstanceListTests
{
    [Fact]
    [Searched]
    public void The_changes_give_the_new_list_also_if_items_repeat_or_move()
    {
        var random = new Random(FreshSeed.Or(1));
        for (int round = 0; round < 1000; round++)
        {
            string[] before = Items();
            string[] after = Items();

            var (splices, added) = ListOf(after).ChangesSince(ListOf(before).Digests);

            string[] parsed = [.. added.Select(static json => Encoding.UTF8.GetString(json.Span).Trim('"'))];
            Assert.Equal(after, FeedChanges.Splice(before, splices, parsed));
            Assert.Equal(before.SequenceEqual(after), ListOf(before).Hash == ListOf(after).Hash);
        }

        string[] Items() => [.. Enumerable.Range(0, random.Next(6)).Select(_ => $"i{random.Next(6)}")];
    }

    [Fact]
    public void The_agent_forgets_the_lists_that_no_proxy_asks_for()
    {
        var sent = new SentInstanceLists();
        sent.Add("watched", [1]);
        sent.Add("gone", [2]);

        for (int version = 0; version < 12; version++)
        {
            sent.Add($"v{version}", new UInt128[SentInstanceLists.DigestsMax / 4]);
            Assert.NotNull(sent.Find("watched"));
        }

        Assert.Null(sent.Find("gone"));
    }

    private static InstanceList ListOf(string[] items) => InstanceList.Of(JsonSerializer.SerializeToUtf8Bytes(items));
}
