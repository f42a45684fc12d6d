using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.State.Tests;

public sealed class SupersededBytesTests
{
    private const int ValueBytes = 100_000;

    private readonly StateStore _store = new();
    private ulong _index;

    [Theory]
    [InlineData(KvVerb.Set, "new", 0)]
    [InlineData(KvVerb.Set, "app/a", 1)]
    [InlineData(KvVerb.Delete, "app/a", 1)]
    [InlineData(KvVerb.DeleteTree, "app/", 2)]
    public void A_change_counts_the_values_that_it_replaces_or_removes(string verb, string key, int values)
    {
        Apply(KvVerb.Set, "app/a");
        Apply(KvVerb.Set, "app/b");
        long before = _store.SupersededBytes;

        Apply(verb, key);

        Assert.Equal(values, (_store.SupersededBytes - before) / ValueBytes);
    }

    private void Apply(string verb, string key)
    {
        byte[] value = new byte[ValueBytes];
        value[0] = (byte)++_index;
        _store.Apply(_index, new KvCommand(verb, new KvRecord { Key = key, Value = value }));
        _store.Publish();
    }
}
