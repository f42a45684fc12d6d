using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Writes;

public sealed class RegistrationReserveTests
{
    /// <summary>What one registration with a large tag takes.</summary>
    private const int Unit = 200_000;

    private readonly StateStore _store = new();
    private ulong _index;

    [Theory]
    [InlineData(0, 0, 0, 0)]
    [InlineData(0, 3, 2, 3)]
    [InlineData(1, 2, 3, 2)]
    [InlineData(4, 3, 2, 0)]
    public void It_is_what_the_server_with_the_most_registrations_holds_beyond_this_one(int own, int second, int third, int expected)
    {
        var reserve = new RegistrationReserve(_store, "Own");
        Assert.Equal(0, reserve.Bytes());

        AddServer("own", own);
        AddServer("second", second);
        AddServer("third", third);
        AddInstances("client", 10);

        Assert.Equal(expected, reserve.Bytes() / Unit);
    }

    private void AddServer(string node, int instances)
    {
        Register(node, new ServiceRecord { Node = node, Id = "consul", Service = "consul" });
        AddInstances(node, instances);
    }

    private void AddInstances(string node, int count)
    {
        for (int i = 0; i < count; i++)
        {
            Register(node, new ServiceRecord { Node = node, Id = $"web{i}", Service = "web", Tags = [new string('x', Unit / 2)] });
        }
    }

    private void Register(string node, ServiceRecord service)
    {
        _store.Apply(++_index, new RegisterCommand { Node = new NodeRecord { Node = node }, Service = service });
        _store.Publish();
    }
}
