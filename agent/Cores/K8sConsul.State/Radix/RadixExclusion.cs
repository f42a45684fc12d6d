namespace K8sConsul.State.Radix;

/// <summary>Finds the nodes that one version of a tree does not share with another. It skips the subtrees that they share.</summary>
internal static class RadixExclusion
{
    /// <remarks>A node that two versions share ends at the same key in both, so both are descended along the same bytes.</remarks>
    public static IEnumerable<RadixNode<T>> NodesOnlyIn<T>(RadixBranch<T> root, RadixBranch<T> otherRoot)
        where T : class
    {
        var pending = new Stack<(RadixNode<T> Node, Position<T> InOther)>();
        pending.Push((root, new Position<T>(otherRoot, Matched: 0)));
        while (pending.TryPop(out (RadixNode<T> Node, Position<T> InOther) next))
        {
            RadixNode<T>? counterpart = next.InOther.NodeEndingHere;
            if (ReferenceEquals(next.Node, counterpart))
            {
                continue;
            }

            yield return next.Node;
            if (next.Node is not RadixBranch<T> branch)
            {
                continue;
            }

            if (branch.Leaf is { } leaf && !ReferenceEquals(leaf, (counterpart as RadixBranch<T>)?.Leaf))
            {
                yield return leaf;
            }

            foreach (RadixNode<T> child in branch.Children)
            {
                pending.Push((child, next.InOther.Advance(child.Prefix)));
            }
        }
    }

    /// <summary>Where a key ends in a tree: after <paramref name="Matched"/> bytes of a node's prefix.</summary>
    /// <param name="Node">Null if no key of the tree begins with that key.</param>
    private readonly record struct Position<T>(RadixNode<T>? Node, int Matched)
        where T : class
    {
        public RadixNode<T>? NodeEndingHere => Node?.Prefix.Length == Matched ? Node : null;

        public Position<T> Advance(ReadOnlySpan<byte> bytes)
        {
            RadixNode<T>? node = Node;
            int matched = Matched;
            while (node is not null)
            {
                int common = node.Prefix.AsSpan(matched).CommonPrefixLength(bytes);
                matched += common;
                bytes = bytes[common..];
                if (bytes.IsEmpty)
                {
                    return new Position<T>(node, matched);
                }

                if (matched < node.Prefix.Length || node is not RadixBranch<T> branch)
                {
                    break;
                }

                int at = branch.FindChild(bytes[0]);
                node = at < 0 ? null : branch.Children[at];
                matched = 0;
            }

            return default;
        }
    }
}
