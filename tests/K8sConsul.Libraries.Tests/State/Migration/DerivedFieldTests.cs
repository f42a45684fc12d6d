using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.State.Tests.Migration;

public sealed class DerivedFieldTests
{
    [Theory]
    [InlineData("proxy-defaults", "http", "http", false)]
    [InlineData("proxy-defaults", "http", "HTTP", false)]
    [InlineData("proxy-defaults", "http", "tcp", true)]
    [InlineData("proxy-defaults", "http", "", true)]
    [InlineData("service-defaults", "http", "http", true)]
    public void A_protocol_is_a_loss_unless_proxy_defaults_derive_it(string kind, string protocol, string config, bool isLoss)
    {
        var entry = new Fields { ["Kind"] = kind, ["Name"] = "global", ["Config"] = new Fields { ["protocol"] = config } };
        var restored = new Inventory([StateRecord.Of(CommandType.ConfigEntry, entry)]);
        entry["Protocol"] = protocol;
        var source = new Inventory([StateRecord.Of(CommandType.ConfigEntry, entry)]);

        Assert.Equal(isLoss, source.NotIn(restored).Any());
    }
}
