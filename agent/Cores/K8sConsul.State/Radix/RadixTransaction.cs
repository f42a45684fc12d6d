namespace K8sConsul.State.Radix;

/// <summary>A transaction on a tree of whatever values.</summary>
internal interface IRadixEdit
{
    object Tree();

    long MeasureKeptBytes();

    void Notify();
}

/// <summary>
/// Changes to a tree that become visible together. A node is copied on its first change and edited in place after that.
/// Belongs to one thread.
/// </summary>
/// <remarks>
/// Order matters at the end: take <see cref="Tree"/>, publish it, then call <see cref="Notify"/>. A reader that attaches
/// to a replaced node in between finds its slot fired and reads again.
/// </remarks>
public sealed class RadixTransaction<T> : IRadixEdit
    where T : class
{
    /// <summary>
    /// The list of replaced nodes keeps them alive, even those that this transaction created. Beyond this number it is given up, and
    /// <see cref="Notify"/> finds the nodes by comparing the two trees.
    /// </summary>
    private const int ReplacedMax = 1024;

    private static long _edits;

    private readonly List<RadixNode<T>> _replaced = [];
    private bool _hasReplacedTooMany;

    /// <summary>The root before the changes that <see cref="Notify"/> has not reported yet.</summary>
    private RadixBranch<T> _formerRoot;
    private long _createdBytes;
    private long _edit = Interlocked.Increment(ref _edits);
    private RadixBranch<T> _root;
    private int _count;

    internal RadixTransaction(RadixTree<T> tree)
    {
        _root = tree.Root;
        _formerRoot = tree.Root;
        _count = tree.Count;
    }

    public bool HasChanges => _replaced.Count > 0 || _hasReplacedTooMany;

    /// <summary>The memory of a value that only this tree refers to. Without it, values count for nothing.</summary>
    internal Func<T, long>? BytesOfValue { get; set; }

    public int Count => _count;

    /// <summary>The tree with all changes so far. Later changes of this transaction copy again and leave it as it is.</summary>
    public RadixTree<T> Tree()
    {
        _edit = Interlocked.Increment(ref _edits);
        return new RadixTree<T>(_root, _count);
    }

    object IRadixEdit.Tree() => Tree();

    /// <summary>A view for reading within the transaction; it is invalid after the next change.</summary>
    public RadixTree<T> Peek => new(_root, _count);

    public T? Get(ReadOnlySpan<byte> key) => RadixTree<T>.Get(_root, key, watches: null);

    /// <returns>The value that was there before, or null.</returns>
    public T? Set(ReadOnlySpan<byte> key, T value)
    {
        _createdBytes += BytesOfValue?.Invoke(value) ?? 0;
        RadixBranch<T> node = _root = Writable(_root);
        while (!key.IsEmpty)
        {
            int at = node.FindChild(key[0]);
            if (at < 0)
            {
                node.AddChild(NewLeaf(RadixNode<T>.PrefixOf(key), value));
                _count++;
                return null;
            }

            RadixNode<T> child = node.Children[at];
            int common = child.Prefix.AsSpan().CommonPrefixLength(key);
            if (common < child.Prefix.Length)
            {
                node.Children[at] = Fork(child, key, common, value);
                _count++;
                return null;
            }

            key = key[common..];
            if (child is not RadixBranch<T> branch)
            {
                var leaf = (RadixLeaf<T>)child;
                node.Children[at] = key.IsEmpty ? NewLeaf(leaf.Prefix, value) : GrowBelow(leaf, key, value);
                _count += key.IsEmpty ? 0 : 1;
                Replace(leaf);
                return key.IsEmpty ? leaf.Value : null;
            }

            branch = Writable(branch);
            node.Children[at] = branch;
            node = branch;
        }

        RadixLeaf<T>? old = node.Leaf;
        node.Leaf = NewLeaf([], value);
        if (old is null)
        {
            _count++;
            return null;
        }

        Replace(old);
        return old.Value;
    }

    /// <returns>The value that was removed, or null.</returns>
    public T? Remove(ReadOnlySpan<byte> key)
    {
        if (Get(key) is not { } removed)
        {
            return null;
        }

        _count--;
        Place place = default;
        RadixBranch<T> node = _root = Writable(_root);
        while (!key.IsEmpty)
        {
            int at = node.FindChild(key[0]);
            RadixNode<T> child = node.Children[at];
            if (child is not RadixBranch<T> branch)
            {
                Replace(child);
                node.RemoveChild(at);
                Tighten(node, place);
                return removed;
            }

            key = key[child.Prefix.Length..];
            place = new Place(node, at);
            branch = Writable(branch);
            node.Children[at] = branch;
            node = branch;
        }

        Replace(node.Leaf!);
        node.Leaf = null;
        Tighten(node, place);
        return removed;
    }

    /// <summary>Removes all keys under <paramref name="prefix"/>.</summary>
    /// <returns>Their values, as the subtree that was cut off. Later changes cannot reach it.</returns>
    public RadixRange<T> RemovePrefix(ReadOnlySpan<byte> prefix)
    {
        RadixNode<T>? top = Peek.FindPrefix(prefix, out _);
        var removed = new RadixRange<T>(top);
        if (removed.IsEmpty)
        {
            return default;
        }

        _count -= ReplaceSubtree(top!);
        if (prefix.IsEmpty)
        {
            _root = Created(new RadixBranch<T>([], _edit));
            return removed;
        }

        Place place = default;
        RadixBranch<T> node = _root = Writable(_root);
        int at = node.FindChild(prefix[0]);
        while (!ReferenceEquals(node.Children[at], top))
        {
            prefix = prefix[node.Children[at].Prefix.Length..];
            place = new Place(node, at);
            RadixBranch<T> branch = Writable((RadixBranch<T>)node.Children[at]);
            node.Children[at] = branch;
            node = branch;
            at = node.FindChild(prefix[0]);
        }

        node.RemoveChild(at);
        Tighten(node, place);
        return removed;
    }

    /// <summary>Fires the watches of all that was replaced. Call it after the new tree is published.</summary>
    public void Notify()
    {
        if (_hasReplacedTooMany)
        {
            foreach (RadixNode<T> node in RadixExclusion.NodesOnlyIn(_formerRoot, _root))
            {
                node.WatchSlot.Fire();
            }
        }

        foreach (RadixNode<T> node in _replaced)
        {
            node.WatchSlot.Fire();
        }

        _replaced.Clear();
        _hasReplacedTooMany = false;
        _formerRoot = _root;
    }

    /// <summary>The memory of all nodes and values that were created since the last call, including garbage.</summary>
    internal long TakeCreatedBytes()
    {
        long bytes = _createdBytes;
        _createdBytes = 0;
        return bytes;
    }

    /// <summary>The memory that the changes keep alive beside the former tree. It visits every node that they have created.</summary>
    long IRadixEdit.MeasureKeptBytes() =>
        ((long)_replaced.Capacity * IntPtr.Size) + _replaced.Sum(BytesOf) + RadixExclusion.NodesOnlyIn(_root, _formerRoot).Sum(BytesOf);

    private long BytesOf(RadixNode<T> node) => node.Bytes + (node is RadixLeaf<T> leaf ? BytesOfValue?.Invoke(leaf.Value) ?? 0 : 0);

    private RadixLeaf<T> NewLeaf(byte[] prefix, T value) => Created(new RadixLeaf<T>(prefix, value));

    private RadixLeaf<T> Created(RadixLeaf<T> leaf)
    {
        _createdBytes += leaf.Bytes;
        return leaf;
    }

    private RadixBranch<T> Created(RadixBranch<T> branch)
    {
        _createdBytes += branch.Bytes;
        return branch;
    }

    private void Replace(RadixNode<T> node)
    {
        if (_hasReplacedTooMany)
        {
            return;
        }

        if (_replaced.Count < ReplacedMax)
        {
            _replaced.Add(node);
            return;
        }

        _hasReplacedTooMany = true;
        _replaced.Clear();
    }

    /// <summary>A branch where a new key parts from what stands there.</summary>
    private RadixBranch<T> Fork(RadixNode<T> child, ReadOnlySpan<byte> rest, int common, T value)
    {
        var fork = new RadixBranch<T>(RadixNode<T>.PrefixOf(rest[..common]), _edit);
        fork.AddChild(Moved(child, RadixNode<T>.PrefixOf(child.Prefix.AsSpan(common))));
        if (rest.Length == common)
        {
            fork.Leaf = NewLeaf([], value);
        }
        else
        {
            fork.AddChild(NewLeaf(RadixNode<T>.PrefixOf(rest[common..]), value));
        }

        return Created(fork);
    }

    /// <summary>A branch in the place of a leaf, below which a key comes into being.</summary>
    private RadixBranch<T> GrowBelow(RadixLeaf<T> leaf, ReadOnlySpan<byte> rest, T value)
    {
        var branch = new RadixBranch<T>(leaf.Prefix, _edit) { Leaf = NewLeaf([], leaf.Value) };
        branch.AddChild(NewLeaf(RadixNode<T>.PrefixOf(rest), value));
        return Created(branch);
    }

    /// <summary>
    /// Restores the shape after a removal: a branch with nothing below it becomes a leaf, and one with a single node below
    /// it and no value becomes one with that node. The root, which has no place, stays.
    /// </summary>
    private void Tighten(RadixBranch<T> branch, Place place)
    {
        if (place.Parent is not { } parent)
        {
            return;
        }

        if (branch.Children.Length == 0)
        {
            parent.Children[place.At] = Moved(branch.Leaf!, branch.Prefix);
        }
        else if (branch.Leaf is null && branch.Children.Length == 1)
        {
            RadixNode<T> only = branch.Children[0];
            parent.Children[place.At] = Moved(only, [.. branch.Prefix, .. only.Prefix]);
        }
    }

    /// <returns>The number of its values.</returns>
    private int ReplaceSubtree(RadixNode<T> top)
    {
        int count = 0;
        var path = new Stack<RadixNode<T>>();
        path.Push(top);
        while (path.TryPop(out RadixNode<T>? node))
        {
            if (node is not RadixBranch<T> branch)
            {
                Replace(node);
                count++;
                continue;
            }

            if (branch.Edit != _edit)
            {
                Replace(branch);
            }

            for (int i = branch.Children.Length - 1; i >= 0; i--)
            {
                path.Push(branch.Children[i]);
            }

            if (branch.Leaf is { } leaf)
            {
                path.Push(leaf);
            }
        }

        return count;
    }

    /// <summary>A node with another prefix in the place of <paramref name="node"/>.</summary>
    private RadixNode<T> Moved(RadixNode<T> node, byte[] prefix)
    {
        Replace(node);
        return node is RadixBranch<T> branch
            ? Created(branch.CopyFor(_edit, prefix))
            : NewLeaf(prefix, ((RadixLeaf<T>)node).Value);
    }

    private RadixBranch<T> Writable(RadixBranch<T> branch)
    {
        if (branch.Edit == _edit)
        {
            return branch;
        }

        Replace(branch);
        return Created(branch.CopyFor(_edit));
    }

    /// <summary>Where a branch stands below another.</summary>
    private readonly record struct Place(RadixBranch<T>? Parent, int At);
}
