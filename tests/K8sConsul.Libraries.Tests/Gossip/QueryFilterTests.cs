using K8sConsul.Gossip.Tests.Transcripts;
using K8sConsul.Gossip.Wire;

namespace K8sConsul.Gossip.Tests;

public sealed class QueryFilterTests
{
    /// <summary>The expression matches every text, and has about 112 states for each repetition.</summary>
    [Theory]
    [InlineData(800, true)]
    [InlineData(1000, false)]
    public void A_tag_filter_with_too_many_states_selects_no_member(int count, bool isSelected)
    {
        string nested = string.Concat(Enumerable.Repeat("(?:", 18)) + "^*" + string.Concat(Enumerable.Repeat("|$*)*", 18));
        byte[] filter = QueryFilterEncoder.ForTag("role", $"(?:{nested}){{{count}}}");
        var tags = new Dictionary<string, string>(StringComparer.Ordinal) { ["role"] = "consul" };
        Assert.Equal(isSelected, QueryFilter.Matches(filter, "node", tags));
    }
}
