using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Rules;

/// <summary>Which changes after a caller's read make <c>check-settings</c> fail its transaction.</summary>
public sealed class SettingsCheckTests
{
    private const string Session = "33333333-3333-3333-3333-333333333333";

    private static readonly Dictionary<string, Action<TestStore>> _changes = new(StringComparer.Ordinal)
    {
        ["a new value"] = static store => store.Put("app/a", "new"),
        ["new flags"] = static store => store.Put("app/a", flags: 1),
        ["a new key"] = static store => store.Put("app/deep/c"),
        ["a deletion"] = static store => store.Delete("app/a"),
        ["the deletion of a wider tree"] = static store => store.DeleteTree(string.Empty),
        ["a deletion whose tombstone is gone"] = static store => store.Apply(new TombstoneCommand(store.Delete("app/a"))),
        ["a renaming"] = static store => store.Put($"app/{store.Delete("app/a")}"),
        ["a plain write to a free lock"] = static store => store.Put("app/free"),
        ["the same value"] = static store => store.Put("app/a"),
        ["a key beside the prefix"] = static store => store.Put("apple"),
        ["a new lock"] = static store => store.Lock("app/other", Session),
        ["a free lock that is taken"] = static store => store.Lock("app/free", Session),
        ["the end of a session"] = static store => store.Destroy(Session),
        ["the deletion of a lock"] = static store => store.Delete("app/held"),
        ["a semaphore"] = static store => store.Put("app/.lock", flags: LockFlags.Semaphore),
    };

    [Theory]
    [InlineData("a new value", false)]
    [InlineData("new flags", false)]
    [InlineData("a new key", false)]
    [InlineData("a deletion", false)]
    [InlineData("the deletion of a wider tree", false)]
    [InlineData("a deletion whose tombstone is gone", false)]
    [InlineData("a renaming", false)]
    [InlineData("a plain write to a free lock", false)]
    [InlineData("the same value", true)]
    [InlineData("a key beside the prefix", true)]
    [InlineData("a new lock", true)]
    [InlineData("a free lock that is taken", true)]
    [InlineData("the end of a session", true)]
    [InlineData("the deletion of a lock", true)]
    [InlineData("a semaphore", true)]
    public void Only_a_change_of_settings_fails_it(string change, bool passes)
    {
        var store = new TestStore();
        store.Node("n");
        store.Session(Session, "n");
        store.Put("app/a");
        var check = new TxnSettingsCheck("app/", store.Put("app/b"), Count: 2);
        store.Lock("app/held", Session);
        store.Lock("app/free", Session);
        store.Unlock("app/free", Session);

        _changes[change](store);
        CommandResult result = store.Run(new TxnCommand([check, new TxnKvOperation(KvVerb.Set, TestStore.Entry("written"))]));

        Assert.Equal(passes ? [] : [new TxnError(0, "the settings under \"app/\" have changed")], result.Errors);
        Assert.Equal(passes, store.Kv("written") is not null);
    }

    [Fact]
    public void It_needs_format_version_12() =>
        Assert.Equal(FormatVersion.Release25, new TxnCommand([new TxnSettingsCheck("app/", 1, 1)]).RequiredVersion());

    /// <summary>An older leader logs the verb as given, and its own release refuses the entry.</summary>
    [Fact]
    public void As_the_verb_of_a_key_it_stays_unknown()
    {
        CommandResult result = new TestStore().Run(new TxnCommand([new TxnKvOperation(TxnSettingsCheck.Name, TestStore.Entry("app/"))]));

        Assert.Equal([new TxnError(0, "unknown KV verb \"check-settings\"")], result.Errors);
    }
}
