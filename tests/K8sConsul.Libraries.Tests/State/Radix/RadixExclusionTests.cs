using K8sConsul.State.Radix;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Radix;

/// <summary>A large transaction gives up its list of replaced nodes. It must wake the same watchers as a small one.</summary>
public sealed class RadixExclusionTests
{
    [Theory]
    [SearchedData(1, 2, 10)]
    [SearchedData(2, 2, 5000)]
    [SearchedData(3, 4, 5000)]
    [SearchedData(4, 40, 5000)]
    public void Exactly_the_nodes_that_the_new_tree_lacks_are_fired(ulong seed, int alphabet, int changes)
    {
        var random = new SeededRandom(seed);
        RadixTransaction<string> first = RadixTree<string>.CreateEmpty().Edit();
        for (int i = 0; i < 5000; i++)
        {
            first.Set(Key(shortest: 0), "old");
        }

        RadixTree<string> before = first.Tree();
        RadixTransaction<string> edit = before.Edit();
        for (int i = 0; i < changes; i++)
        {
            Change(edit);
        }

        RadixTree<string> after = edit.Tree();
        edit.Notify();

        HashSet<RadixNode<string>> replaced = [.. Nodes(before.Root).Except(Nodes(after.Root))];
        Assert.NotEmpty(replaced);
        Assert.True(replaced.SetEquals(RadixExclusion.NodesOnlyIn(before.Root, after.Root)));
        Assert.True(replaced.SetEquals(Nodes(before.Root).Where(IsFired)));
        Assert.DoesNotContain(Nodes(after.Root), IsFired);

        byte[] Key(int shortest) => [.. Enumerable.Range(0, shortest + random.Next(14)).Select(_ => (byte)random.Next(alphabet))];

        void Change(RadixTransaction<string> tree)
        {
            switch (random.Next(20))
            {
                case 0:
                    tree.RemovePrefix(Key(shortest: 4));
                    break;
                case 1:
                    // As a scan does when it freezes the tree.
                    tree.Tree();
                    break;
                case < 10:
                    tree.Remove(Key(shortest: 0));
                    break;
                default:
                    tree.Set(Key(shortest: 0), "new");
                    break;
            }
        }
    }

    private static bool IsFired(RadixNode<string> node) => ReferenceEquals(node.WatchSlot.Watch(), Watching.Watch.Fired);

    private static IEnumerable<RadixNode<string>> Nodes(RadixNode<string>? node) => node switch
    {
        null => [],
        RadixBranch<string> branch => [branch, .. Nodes(branch.Leaf), .. branch.Children.SelectMany(Nodes)],
        _ => [node],
    };
}
