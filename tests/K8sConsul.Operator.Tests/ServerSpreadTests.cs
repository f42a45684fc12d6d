using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

/// <summary>Each word is a server: the number of its node, and the letter of its zone if that is known.</summary>
public sealed class ServerSpreadTests
{
    [Theory]
    [InlineData("1 2 3", 3, null)]
    [InlineData("1 1 2", 3, "the node 1 has 2 of the 3 servers")]
    [InlineData("1 1 1", 3, "the node 1 has 3 of the 3 servers")]
    [InlineData("1 1 1", 1, null)]
    [InlineData("1 1", 3, null)]
    [InlineData("1 1 2 2 3", 3, null)]
    [InlineData("1a 2a 3b", 3, "the zone a has 2 of the 3 servers")]
    [InlineData("1a 2a 3a", 3, null)]
    public void A_place_with_a_majority_is_named_if_there_is_another(string servers, int nodes, string? expected)
    {
        (string, string?)[] places = [.. servers.Split(' ').Select(static word => (word[..1], word.Length > 1 ? word[1..] : null))];

        Assert.Equal(expected, ServerSpread.Of(places, nodes)?.Split(',')[0]);
    }
}
