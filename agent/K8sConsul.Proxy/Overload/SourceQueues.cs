using System.Net;

namespace K8sConsul.Proxy.Overload;

/// <summary>A queue for each <see cref="ClientSource"/>, with the longest one at hand. Its owner provides the lock.</summary>
internal sealed class SourceQueues<T>
{
    private readonly Dictionary<IPAddress, SourceQueue> _queues = [];
    private readonly SortedSet<SourceQueue> _byLength = new(Comparer<SourceQueue>.Create(
        static (left, right) => (right.Count, left.Number).CompareTo((left.Count, right.Number))));

    private long _created;

    public int Count { get; private set; }

    /// <summary>Of equally long queues, the one that has existed longest. The caller may reorder it, but not change its length.</summary>
    public LinkedList<T>? Longest => _byLength.Min;

    public int CountOf(IPAddress source) => _queues.GetValueOrDefault(source)?.Count ?? 0;

    public LinkedListNode<T> Add(IPAddress source, T item)
    {
        if (_queues.TryGetValue(source, out SourceQueue? queue))
        {
            _byLength.Remove(queue);
        }
        else
        {
            queue = new SourceQueue(source, _created++);
            _queues.Add(source, queue);
        }

        LinkedListNode<T> entry = queue.AddLast(item);
        _byLength.Add(queue);
        Count++;
        return entry;
    }

    /// <summary>Does nothing if the entry was removed before.</summary>
    public void Remove(LinkedListNode<T> entry)
    {
        if (entry.List is not SourceQueue queue)
        {
            return;
        }

        _byLength.Remove(queue);
        queue.Remove(entry);
        Count--;
        if (queue.Count > 0)
        {
            _byLength.Add(queue);
        }
        else
        {
            _queues.Remove(queue.Source);
        }
    }

    private sealed class SourceQueue(IPAddress source, long number) : LinkedList<T>
    {
        public IPAddress Source => source;

        public long Number => number;
    }
}
