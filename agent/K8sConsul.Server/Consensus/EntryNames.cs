using System.Collections.Frozen;
using System.Globalization;
using K8sConsul.MessagePack;
using K8sConsul.Raft;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Consensus;

/// <summary>
/// Lists what an entry is about, for an operator. Only the names and operations that are listed here are shown, so a new field or command
/// cannot reveal a secret. The IDs of sessions and prepared queries grant access, and are not listed.
/// </summary>
internal static class EntryNames
{
    private const int CountMax = 20;
    private const int TextLengthMax = 200;

    /// <summary>The kind of the entry, and the keys of the nested maps. They are read from the bytes, which need not decode.</summary>
    private static readonly FrozenSet<string> _shown = FrozenSet.Create(
        StringComparer.Ordinal,
        "AclAuthMethodSet.Name", "AclBindingRuleSet.ID", "AclBootstrap.Token.AccessorID", "AclPolicySet.Name", "AclRoleSet.Name",
        "AclTokenSet.AccessorID", "Deregister.CheckID", "Deregister.Node", "Deregister.ServiceID", "Kv.DirEnt.Key", "Kv.Op", "KvPurge.Key",
        "KvRetention.Rule.Prefix", "Peering.Peering.Name", "PreparedQuery.Op", "PreparedQuery.Query.Name", "Register.Checks.CheckID",
        "Register.Node", "Register.Service.ID", "Register.Service.Service", "Session.Op", "Session.Session.Name", "Session.Session.Node",
        "Enrolment.Application.Node", "JoinToken.Token.ID");

    /// <param name="entry">Any entry.</param>
    /// <param name="command">Its command; null if it has none, or cannot be decoded.</param>
    public static List<(string Field, string Value)> Of(RaftEntry entry, StateCommand? command)
    {
        List<(string Field, string Value)> names = command switch
        {
            TxnCommand txn => [.. txn.Operations.Select(static operation => ("Operation", Describe(operation)))],
            ConfigEntryCommand config =>
                [.. config.Changes.Select(static change => (change.IsDeletion ? "Delete" : "Write", NameOf(change)))],
            RestoreCommand restore => [("Step", restore.Restore.Length == 0 ? "Abandon" : restore.Step.ToString())],
            _ => ReadFields(entry),
        };
        List<(string Field, string Value)> shown = [.. names.Take(CountMax).Select(static name => (name.Field, Shorten(name.Value)))];
        if (names.Count > CountMax)
        {
            shown.Add(("Not shown", string.Create(CultureInfo.InvariantCulture, $"{names.Count - CountMax} more")));
        }

        return shown;
    }

    private static string NameOf(ConfigEntryChange change) => $"{change.Entry.Kind}/{change.Entry.Name}";

    private static string Describe(TxnOperation operation) => operation switch
    {
        TxnKvOperation kv => $"{kv.Verb} key {kv.Entry.Key}",
        TxnSettingsCheck settings => $"{settings.Verb} prefix {settings.Prefix}",
        TxnNodeOperation node => $"{node.Verb} node {node.Node.Node}",
        TxnServiceOperation service => $"{service.Verb} service {service.Service.Id}",
        TxnCheckOperation check => $"{check.Verb} check {check.Check.CheckId}",
        _ => operation.Verb,
    };

    private static string Shorten(string text) => text.Length > TextLengthMax ? text[..TextLengthMax] + "..." : text;

    private static List<(string Field, string Value)> ReadFields(RaftEntry entry)
    {
        List<(string Field, string Value)> names = [];
        if (entry.Type != EntryType.Command || StoppedEntry.CommandOf(entry, out _) is not [_, .. ReadOnlySpan<byte> body])
        {
            return names;
        }

        try
        {
            var reader = new MsgPackReader(body);
            if (reader.PeekKind() == MsgPackKind.Map)
            {
                ReadMap(ref reader, StoppedEntry.KindOf(entry), names);
            }
        }
        catch (MsgPackFormatException)
        {
            // The names before the damage are still useful.
        }

        return names;
    }

    /// <summary>It enters only the maps on the way to a listed field, which also bounds the recursion.</summary>
    private static void ReadMap(ref MsgPackReader reader, string path, List<(string Field, string Value)> names)
    {
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            string field = $"{path}.{reader.ReadText()}";
            if (reader.PeekKind() == MsgPackKind.Text && _shown.Contains(field))
            {
                string value = reader.ReadText();
                if (value.Length > 0)
                {
                    names.Add((field[(field.IndexOf('.', StringComparison.Ordinal) + 1)..], value));
                }
            }
            else if (_shown.Any(shown => shown.StartsWith(field + ".", StringComparison.Ordinal)))
            {
                ReadMaps(ref reader, field, names);
            }
            else
            {
                reader.Skip();
            }
        }
    }

    /// <summary>Reads one map, or a list of maps.</summary>
    private static void ReadMaps(ref MsgPackReader reader, string path, List<(string Field, string Value)> names)
    {
        for (int left = reader.PeekKind() == MsgPackKind.List ? reader.ReadListHeader() : 1; left > 0; left--)
        {
            ReadMap(ref reader, path, names);
        }
    }
}
