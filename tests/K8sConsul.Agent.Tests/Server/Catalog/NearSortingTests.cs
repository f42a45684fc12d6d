using K8sConsul.Server.Catalog;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

public sealed class NearSortingTests
{
    [Theory]
    [InlineData(1e18, 0, 0)]
    [InlineData(double.MaxValue, 0, 0)]
    [InlineData(double.MinValue, 0, 0)]
    [InlineData(0, double.MaxValue, 0)]
    [InlineData(double.MinValue, double.MinValue, double.MinValue)]
    [InlineData(0, 0, double.MaxValue)]
    public void An_extreme_coordinate_comes_after_all_others_and_before_a_missing_one(double height, double component, double adjustment)
    {
        string[] nodes = ["unknown", "extreme", "far", "here"];
        var here = new CoordinateRecord { Node = "here", Vec = new double[CoordinateRecord.Dimensions] };
        var extreme = new CoordinateRecord
        {
            Node = "extreme",
            Vec = [component, 0, 0, 0, 0, 0, 0, 0],
            Height = height,
            Adjustment = adjustment,
        };
        var store = new StateStore();
        ulong index = 0;
        Array.ForEach(nodes, node => store.Apply(++index, new RegisterCommand { Node = new NodeRecord { Node = node } }));
        store.Apply(++index, new CoordinateCommand([here, extreme, here with { Node = "far", Height = 60 }]));
        store.Publish();

        Assert.Equal(["here", "far", "extreme", "unknown"], NearSorting.Sort(store.Current, "here", nodes, static node => node));
        Assert.Equal("unknown", NearSorting.Sort(store.Current, "extreme", nodes, static node => node)[^1]);
    }
}
