namespace K8sConsul.State.Radix;

/// <summary>Compares two versions of a tree. It skips the subtrees that they share, so its cost follows the changes between them.</summary>
public static class RadixDifference
{
    /// <summary>Returns the values that only one of the trees has. A value that was replaced appears in both of its versions.</summary>
    /// <remarks>No two keys of one tree may have equal values.</remarks>
    public static HashSet<T> Between<T>(RadixTree<T> before, RadixTree<T> after, IEqualityComparer<T>? comparer = null)
        where T : class
    {
        var difference = new HashSet<T>(comparer);
        Compare(before.Root, after.Root, difference);
        return difference;
    }

    /// <param name="before">A node of either tree, since the difference is symmetric.</param>
    /// <param name="after">The node at the same place in the other tree.</param>
    /// <param name="difference">Gets the values.</param>
    /// <param name="skipped">How much of the prefix of <paramref name="before"/> lies above that place.</param>
    private static void Compare<T>(RadixNode<T>? before, RadixNode<T>? after, HashSet<T> difference, int skipped = 0)
        where T : class
    {
        if (ReferenceEquals(before, after))
        {
            return;
        }

        if (before is RadixBranch<T> left && after is RadixBranch<T> right)
        {
            ReadOnlySpan<byte> prefix = left.Prefix.AsSpan(skipped);
            int common = prefix.CommonPrefixLength(right.Prefix);
            if (common == prefix.Length && common == right.Prefix.Length)
            {
                CompareChildren(left, right, difference);
                return;
            }

            if (common == right.Prefix.Length)
            {
                CompareWithFork(left, skipped + common, right, difference);
                return;
            }

            if (common == prefix.Length)
            {
                CompareWithFork(right, common, left, difference);
                return;
            }
        }

        // The shapes differ here. A value that is below both nodes is added and removed again.
        Toggle(before, difference);
        Toggle(after, difference);
    }

    /// <summary>One tree has a branch within the prefix of the other's <paramref name="node"/>, after that many bytes.</summary>
    private static void CompareWithFork<T>(RadixBranch<T> node, int skipped, RadixBranch<T> fork, HashSet<T> difference)
        where T : class
    {
        int match = fork.FindChild(node.Prefix[skipped]);
        Compare(node, match < 0 ? null : fork.Children[match], difference, skipped);
        Toggle(fork.Leaf, difference);
        for (int at = 0; at < fork.Children.Length; at++)
        {
            if (at != match)
            {
                Toggle(fork.Children[at], difference);
            }
        }
    }

    private static void CompareChildren<T>(RadixBranch<T> left, RadixBranch<T> right, HashSet<T> difference)
        where T : class
    {
        Compare(left.Leaf, right.Leaf, difference);
        for (int at = 0; at < left.Children.Length; at++)
        {
            int match = right.FindChild(left.Labels[at]);
            Compare(left.Children[at], match < 0 ? null : right.Children[match], difference);
        }

        for (int at = 0; at < right.Children.Length; at++)
        {
            if (left.FindChild(right.Labels[at]) < 0)
            {
                Toggle(right.Children[at], difference);
            }
        }
    }

    private static void Toggle<T>(RadixNode<T>? top, HashSet<T> difference)
        where T : class
    {
        foreach (T value in new RadixRange<T>(top))
        {
            if (!difference.Remove(value))
            {
                difference.Add(value);
            }
        }
    }
}
