using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.State.Tests.Limits;

public sealed class GrowthTests
{
    [Theory]
    [InlineData(10, 0, 0)]
    [InlineData(10_000, 1, 100)]
    public void Only_a_command_that_allocates_much_lets_its_writer_pause(int instances, int pausesMin, int pausesMax)
    {
        var store = new StateStore();
        var node = new NodeRecord { Node = "n1" };
        for (int i = 1; i <= instances; i++)
        {
            var service = new ServiceRecord { Node = node.Node, Id = $"web{i}", Service = $"web{i}" };
            store.Apply((ulong)i, new RegisterCommand { Node = node, Service = service });
            store.Publish();
        }

        int pauses = 0;
        store.OnGrowth = () => pauses++;

        store.Apply((ulong)instances + 1, new DeregisterCommand(node.Node, string.Empty, string.Empty));

        Assert.InRange(pauses, pausesMin, pausesMax);
    }
}
