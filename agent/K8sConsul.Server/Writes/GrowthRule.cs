using K8sConsul.Api.Memory;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Joining;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Writes;

/// <summary>
/// Says which commands may be refused for lack of memory. A full cluster must keep working with the data that it has, so deletes and
/// certificates never are, and sessions, logins and locks only when the heap itself is nearly full. The same holds for a check's result if
/// it is longer than the one before, which only a rehearsal shows.
/// </summary>
internal static class GrowthRule
{
    /// <summary>Each lock takes a row of an index, and a reserve for its release. So many of them add up to a few mebibytes.</summary>
    private const int FreeLocksMax = 4096;

    /// <param name="entryBytes">The size of the encoded command.</param>
    /// <param name="enlargementBytes">See <see cref="State.Limits.RehearsalResult.EnlargementBytes"/>.</param>
    public static GrowthKind KindOf(StateCommand command, WriteOrigin origin, int entryBytes, long enlargementBytes, StateSnapshot state)
    {
        if (origin == WriteOrigin.Leader)
        {
            return GrowthKind.NeverRefused;
        }

        if (AddsData(command, entryBytes, state))
        {
            return GrowthKind.NewData;
        }

        if (SetsKeys(command))
        {
            return GrowthKind.Replacement;
        }

        if (enlargementBytes > MemoryShares.SmallGrowthBytesMax || AddsEssentialData(command, state))
        {
            return GrowthKind.Essential;
        }

        return enlargementBytes > 0 ? GrowthKind.Enlargement : GrowthKind.NeverRefused;
    }

    private static bool AddsData(StateCommand command, int entryBytes, StateSnapshot state) => command switch
    {
        KvCommand kv => AddsData(kv.Verb, kv.Entry, state),
        RegisterCommand register => AddsData(register, entryBytes, state),
        TxnCommand txn => txn.Operations.Any(operation => AddsData(operation, entryBytes, state)),
        AclSetCommand { Record: TokenRecord token } => token.AuthMethod.Length == 0,
        AclSetCommand => true,
        ConfigEntryCommand entries => entries.Changes.Any(change => AddsData(change, entryBytes, state)),
        PreparedQueryCommand query => query.Operation != PreparedQueryOperation.Delete,
        PeeringCommand peering => peering is { IsDeletion: false, ExpectedIndex: 0 },
        EnrolCommand enrol => state.Enrolment(enrol.Application.Node) is null,
        _ => false,
    };

    /// <summary>Of the commands that a full cluster accepts, those with which a client could add data without end.</summary>
    private static bool AddsEssentialData(StateCommand command, StateSnapshot state) => command switch
    {
        SessionCommand session => !session.Destroy,
        AclSetCommand => true,
        KvCommand kv => GrowsLocks(kv.Verb, kv.Entry, state),
        TxnCommand txn => txn.Operations.OfType<TxnKvOperation>().Any(kv => GrowsLocks(kv.Verb, kv.Entry, state)),
        _ => false,
    };

    /// <summary>Values can be replaced much faster than a snapshot is written, and the snapshot keeps the old ones.</summary>
    private static bool SetsKeys(StateCommand command) => command switch
    {
        KvCommand kv => kv.Verb is KvVerb.Set or KvVerb.Cas,
        TxnCommand txn => txn.Operations.Any(static operation => operation is TxnKvOperation { Verb: KvVerb.Set or KvVerb.Cas }),
        _ => false,
    };

    /// <summary>The holder of a lock writes a value when it acquires or releases it, so a small value may replace a smaller one.</summary>
    private static bool AddsData(string verb, KvRecord entry, StateSnapshot state)
    {
        if (verb is not (KvVerb.Set or KvVerb.Cas or KvVerb.Lock or KvVerb.Unlock))
        {
            return false;
        }

        if (state.KvGet(entry.Key).Entry is not { } present)
        {
            return verb != KvVerb.Unlock;
        }

        bool isSmallLock = verb is KvVerb.Lock or KvVerb.Unlock && entry.Value.Length <= MemoryShares.SmallGrowthBytesMax;
        return Grows(present, entry, state) && !isSmallLock;
    }

    /// <summary>A value that is replaced stays in the key's history. Once the rule has no room for it, older versions make way.</summary>
    private static bool Grows(KvRecord present, KvRecord entry, StateSnapshot state)
    {
        if (entry.Value.Length > present.Value.Length)
        {
            return true;
        }

        return state.KvRetentionOf(entry.Key) is { KeepsHistory: true } rule
            && (long)state.KvHistoryBytes(rule) + present.Value.Length <= rule.MaxBytes
            && (entry.Flags != present.Flags || !entry.Value.AsSpan().SequenceEqual(present.Value));
    }

    private static bool GrowsLocks(string verb, KvRecord entry, StateSnapshot state)
    {
        if (verb is not (KvVerb.Lock or KvVerb.Unlock) || state.KvGet(entry.Key).Entry is not { } present)
        {
            return false;
        }

        bool addsLock = verb == KvVerb.Lock && present.Session.Length == 0;
        return Grows(present, entry, state) || (addsLock && state.LockCount >= FreeLocksMax);
    }

    /// <summary>An agent sends the result of a check as a registration of its node, with the check and its service.</summary>
    private static bool AddsData(RegisterCommand register, int entryBytes, StateSnapshot state)
    {
        string node = register.Node.Node;
        return state.Node(node) is null
            || (register.Service is { } service && AddsService(register, service, entryBytes, state))
            || register.Checks.Any(check => state.Check(node, check.CheckId) is null);
    }

    /// <summary>A service that exists counts only if it changes and is large itself, whatever the size of the results of its checks.</summary>
    private static bool AddsService(RegisterCommand register, ServiceRecord service, int entryBytes, StateSnapshot state) =>
        state.Service(register.Node.Node, service.Id) is not { } present
        || (IsLarge(entryBytes) && !present.IsSame(service) && IsLarge((register with { Checks = [] }).Encode().Length));

    private static bool AddsData(TxnOperation operation, int entryBytes, StateSnapshot state) => operation switch
    {
        TxnKvOperation kv => AddsData(kv.Verb, kv.Entry, state),
        { Verb: not (CatalogVerb.Set or CatalogVerb.Cas) } => false,
        TxnNodeOperation { Node: var node } => state.Node(node.Node) is null,
        TxnServiceOperation { Service: var service } => IsLarge(entryBytes) || state.Service(service.Node, service.Id) is null,
        TxnCheckOperation { Check: var check } => state.Check(check.Node, check.CheckId) is null,
        _ => true,
    };

    /// <summary>Deleting one intention, or denying a caller, rewrites an entry that exists.</summary>
    private static bool AddsData(ConfigEntryChange change, int entryBytes, StateSnapshot state) =>
        !change.IsDeletion && (IsLarge(entryBytes) || state.ConfigEntry(change.Entry.Kind, change.Entry.Name).Entry is null);

    private static bool IsLarge(int entryBytes) => entryBytes > MemoryBudget.SmallBytesMax;
}
